// German texts of `src/app`.

import { FAILED, JOB_WORDS, n, READY, RENDERING } from "../terms.de";
import type { Translation } from "./translation";

export default {
  TIME: {
    justNow: "gerade eben",
    minutesAgo: (minutes) => `vor ${minutes} Min.`,
    hoursAgo: (hours) => `vor ${hours} Std.`,
    yesterday: "gestern",
    fewSeconds: "wenige Sekunden",
    days: (days) => n(days, "Tag", "Tage"),
    locale: "de",
    decimal: ",",
    mono: "mono",
    stereo: "stereo",
    channels: (number) => n(number, "Kanal", "Kanäle"),
  },
  APPROVAL_WORDS: {
    approved: "Freigegeben",
    needs_changes: "Änderungen angefordert",
    waiting: "Freigabe ausstehend",
    waitingFor: ([first, second, ...others]) =>
      others.length > 0
        ? `Wartet auf ${first} und ${n(others.length + 1, "weiteren", "weitere")}`
        : second === undefined
          ? `Wartet auf ${first}`
          : `Wartet auf ${first} und ${second}`,
  },
  SHELL: {
    skip: "Zum Inhalt springen",
    home: "Reelmesh: zur Bibliothek",
    main: "Hauptmenü",
    pages: {
      library: "Bibliothek",
      subclips: "Subclips",
      stringouts: "String-outs",
      inbox: "Posteingang",
      jobs: "Jobs",
      nodes: "Knoten",
    },
    account: "Konto und Einstellungen",
    commands: "Befehle",
    upload: "Hochladen",
    uploading: "Upload läuft",
    dropNotAllowed:
      "Sie haben keine Berechtigung, Dateien hinzuzufügen. Wenden Sie sich an die Projektleitung.",
    dropSubtitles: "SRT- oder WebVTT-Datei ablegen, um diesem Video Untertitel hinzuzufügen",
    drop: "Videos zum Hochladen oder eine Timeline zum Importieren ablegen",
    tryAgain: "Erneut versuchen",
    notifications: "Benachrichtigungen",
    dismiss: "Schließen",
    told: {
      asked: (author, video) => `${author} hat Ihre Freigabe für ${video} angefordert.`,
      mentioned: (author, video) => `${author} hat Sie in einem Kommentar zu ${video} erwähnt.`,
      replied: (author, video) => `${author} hat auf Ihren Kommentar zu ${video} geantwortet.`,
      guest: (author, video) => `${author} hat ${video} kommentiert.`,
      approved: (author, video) => `${author} hat ${video} freigegeben.`,
      needs_changes: (author, video) => `${author} hat Änderungen an ${video} angefordert.`,
    },
    someone: "Jemand",
    show: "Anzeigen",
    undo: "Rückgängig",
    redo: "Wiederholen",
    search: "Suchen oder Befehl ausführen",
    searchKey: /mac/i.test(globalThis.navigator?.platform ?? "") ? "⌘K" : "Strg K",
    reconnecting: "Verbindung wird wiederhergestellt",
    elsewhere: (node) => `Zu ${node} gewechselt`,
    elsewhereHint: (node) =>
      `Der Knoten, von dem diese Seite geladen wurde, antwortet nicht. Bis er wieder erreichbar ist, wird ${node} verwendet.`,
    signIn: (node) => `Bei ${node} anmelden`,
    offline:
      "Sie sind offline. Diese Seite ist möglicherweise nicht aktuell, bis die Verbindung wieder besteht.",
    notResponding:
      "Der Knoten antwortet nicht, daher ist diese Seite möglicherweise nicht aktuell. Alle paar Sekunden folgt ein neuer Versuch.",
    notANode: "Der Server unter dieser Adresse ist kein Reelmesh-Knoten.",
    unreachable:
      "Der Knoten antwortet nicht. Möglicherweise startet er gerade, wurde gestoppt oder ist nicht erreichbar.",
    rejected: (status) => `Der Knoten hat die Anfrage abgelehnt (${status}).`,
    loading: "Wird geladen",
    notFound: "Seite nicht gefunden",
    notFoundTitle: "Diese Seite existiert nicht",
    notFoundHint: "Prüfen Sie die URL auf Tippfehler. Möglicherweise wurde die Seite auch gelöscht.",
    toLibrary: "Zur Bibliothek",
    loadFailed: "Die Seite konnte nicht geladen werden",
    reloadHint:
      "Ein Teil der Weboberfläche konnte nicht geladen werden. Laden Sie die Seite neu, sobald Ihre Uploads abgeschlossen sind.",
    reload: "Neu laden",
    menu: "Menü",
  },
  STATUS_WORDS: {
    uploading: "Upload läuft",
    probing: "Wird analysiert",
    rendering: RENDERING,
    ready: READY,
    failed: FAILED,
    kept: "Gespeichert",
  },
  JOB_WORDS,
  PALETTE: {
    title: "Suchen oder Befehl ausführen",
    placeholder: "Videos, Seiten und Befehle suchen",
    commands: "Befehle",
    page: "Auf dieser Seite",
    videos: "Videos",
    library: "Zur Bibliothek",
    list: "Zur Bibliothek (Listenansicht)",
    trash: "Zum Papierkorb",
    settings: (page) => `Einstellungen: ${page}`,
    jobs: "Zu den Jobs",
    nodes: "Zu den Knoten",
    audioSync: "Zu Audio-Sync",
    upload: "Videos hochladen",
    importTimeline: "Timeline importieren (EDL, XML, ALE, OTIO, CSV)",
    failedVideos: "Fehlgeschlagene Videos anzeigen",
    renderingVideos: "Videos anzeigen, die gerendert werden",
    failedJobs: "Fehlgeschlagene Jobs anzeigen",
    waitingJobs: "Jobs in der Warteschlange anzeigen",
    runningJobs: "Laufende Jobs anzeigen",
    docs: "Dokumentation der HTTP-API öffnen",
    searchLibrary: (text) => `„${text}“ in der Bibliothek suchen`,
    subclips: "Zu den Subclips",
    stringouts: "Zu den String-outs",
    inbox: "Zum Posteingang",
  },
} satisfies Translation;
