// German texts of `src/notify`.

import { grouped, n, QUEUED } from "../terms.de";
import type { Translation } from "./translation";

export default {
  WEBHOOKS: {
    hint: "Webhooks informieren andere Dienste über Ereignisse, indem sie eine signierte HTTP-Anfrage an eine URL senden.",
    add: "Webhook hinzufügen",
    url: "Payload-URL",
    project: "Projekt",
    allProjects: "Alle Projekte",
    format: "Format",
    formats: { standard: "Standard (signiertes JSON)", slack: "Slack", teams: "Microsoft Teams" },
    kinds: "Ereignisse",
    kind: {
      "video.ready": "Video fertig",
      "video.failed": "Video fehlgeschlagen",
      "comment.created": "Kommentar hinzugefügt",
      "comment.resolved": "Kommentar erledigt",
      "verdict.set": "Freigegeben oder Änderungen angefordert",
      "version.added": "Version hinzugefügt",
      "share.opened": "Review-Link geöffnet",
      "webhook.test": "Test",
    },
    secret: (host) => `Signaturschlüssel für ${host}`,
    secretHint:
      "Mit diesem Schlüssel verifizieren Sie die Signaturen. Kopieren Sie ihn jetzt, denn er wird nicht noch einmal angezeigt.",
    newSecret: "Schlüssel erneuern",
    newSecretNote: "Der alte Schlüssel bleibt 24 Stunden gültig.",
    test: "Testereignis senden",
    turnOn: "Aktivieren",
    turnOff: "Deaktivieren",
    turnOffNote: "Zustellungen in der Warteschlange werden verworfen.",
    actions: (host) => `Aktionen für ${host}`,
    off: {
      by_hand: "Deaktiviert",
      gone: "Deaktiviert, weil der Empfänger mit 410 Gone geantwortet hat",
      failing: "Deaktiviert, weil Zustellungen drei Tage lang fehlgeschlagen sind",
      restored: "Deaktiviert, weil der Cluster aus einem Backup wiederhergestellt wurde",
    },
    failing: (since) => `Zustellungen schlagen seit ${since} fehl und werden wiederholt.`,
    waiting: (number) => `${n(number, "Zustellung", "Zustellungen")} in der Warteschlange`,
    dropped: (number) => `${grouped(number)} verworfen`,
    removed: (host) => `Webhook für ${host} gelöscht.`,
    removeFailed: "Der Webhook konnte nicht gelöscht werden.",
    deliveries: "Letzte Zustellungen",
    noDeliveries: "Noch keine Zustellungen",
    state: { waiting: QUEUED, sent: "Zugestellt", dropped: "Verworfen" },
    again: "Erneut senden",
    againLabel: (name) => `Erneut senden: ${name}`,
    none: "Noch keine Webhooks",
    receiver: "Empfänger",
    event: "Ereignis",
    allKinds: "Alle Ereignisse",
    on: "Aktiviert",
    deliveriesTo: (host) => `Letzte Zustellungen an ${host}`,
  },
} satisfies Translation;
