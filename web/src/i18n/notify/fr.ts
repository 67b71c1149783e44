// French texts of `src/notify`.

import { n, QUEUED } from "../terms.fr";
import type { Translation } from "./translation";

export default {
  WEBHOOKS: {
    hint: "Les webhooks signalent des événements à d’autres services en envoyant une requête HTTP signée à une URL.",
    add: "Ajouter un webhook",
    url: "URL de destination",
    project: "Projet",
    allProjects: "Tous les projets",
    format: "Format",
    formats: { standard: "Standard (JSON signé)", slack: "Slack", teams: "Microsoft Teams" },
    kinds: "Événements",
    kind: {
      "video.ready": "Vidéo prête",
      "video.failed": "Vidéo en échec",
      "comment.created": "Commentaire ajouté",
      "comment.resolved": "Commentaire résolu",
      "verdict.set": "Validation ou demande de modifications",
      "version.added": "Version ajoutée",
      "share.opened": "Lien de révision ouvert",
      "webhook.test": "Test",
    },
    secret: (host) => `Secret de signature pour ${host}`,
    secretHint:
      "Utilisez ce secret pour vérifier les signatures. Copiez-le maintenant, car il ne sera plus affiché.",
    newSecret: "Renouveler le secret",
    newSecretNote: "L’ancien secret reste valide pendant 24 heures.",
    test: "Envoyer un événement de test",
    turnOn: "Activer",
    turnOff: "Désactiver",
    turnOffNote: "Les envois en attente sont abandonnés.",
    actions: (host) => `Actions pour ${host}`,
    off: {
      by_hand: "Désactivé",
      gone: "Désactivé, car le destinataire a répondu 410 Gone",
      failing: "Désactivé après trois jours d’envois en échec",
      restored: "Désactivé, car le cluster a été restauré à partir d’une sauvegarde",
    },
    failing: (since) => `Les envois échouent depuis le ${since}. De nouvelles tentatives sont en cours.`,
    waiting: (number) => `${n(number, "envoi", "envois")} en attente`,
    dropped: (number) => n(number, "abandonné", "abandonnés"),
    removed: (host) => `Webhook pour ${host} supprimé.`,
    removeFailed: "Impossible de supprimer le webhook.",
    deliveries: "Envois récents",
    noDeliveries: "Aucun envoi pour le moment",
    state: { waiting: QUEUED, sent: "Remis", dropped: "Abandonné" },
    again: "Renvoyer",
    againLabel: (name) => `Renvoyer : ${name}`,
    none: "Aucun webhook pour le moment",
    receiver: "Destinataire",
    event: "Événement",
    allKinds: "Tous les événements",
    on: "Activé",
    deliveriesTo: (host) => `Envois récents à ${host}`,
  },
} satisfies Translation;
