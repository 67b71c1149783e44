// German terms and plurals that the subjects share.

import { numbersFor } from "./numbers";

export const { count: n, grouped, plural } = numbersFor("de");
export const videos = (value: number) => n(value, "Video", "Videos");
export const files = (value: number) => n(value, "Datei", "Dateien");
export const frames = (value: number) => n(value, "Frame", "Frames");
export const events = (value: number) => n(value, "Event", "Events");
export const subclips = (value: number) => n(value, "Subclip", "Subclips");
export const jobs = (value: number) => n(value, "Job", "Jobs");
export const nodes = (value: number) => n(value, "Knoten", "Knoten");
export const voters = (value: number) => n(value, "Voter", "Voter");
export const on = (names: readonly string[]) =>
  names.length > 2 ? `auf ${nodes(names.length)}` : `auf ${names.join(" und ")}`;

export const READY = "Fertig";
export const FAILED = "Fehlgeschlagen";
export const RENDERING = "Wird gerendert";
export const QUEUED = "In Warteschlange";
export const JOB_WORDS = {
  waiting: QUEUED,
  running: "Läuft",
  done: "Abgeschlossen",
  failed: FAILED,
  cancelled: "Abgebrochen",
};
export const ROLES = { viewer: "Betrachter", reviewer: "Reviewer", editor: "Bearbeiter", manager: "Manager" };
