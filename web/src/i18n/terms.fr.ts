// French terms and plurals that the subjects share.

import { numbersFor } from "./numbers";

export const { count: n, grouped, plural } = numbersFor("fr");
export const videos = (value: number) => n(value, "vidéo", "vidéos");
export const items = (value: number) => n(value, "élément", "éléments");
export const files = (value: number) => n(value, "fichier", "fichiers");
export const frames = (value: number) => n(value, "image", "images");
export const events = (value: number) => n(value, "plan", "plans");
export const jobs = (value: number) => n(value, "tâche", "tâches");
export const nodes = (value: number) => n(value, "nœud", "nœuds");
export const voters = (value: number) => n(value, "votant", "votants");
export const on = (names: readonly string[]) =>
  names.length > 2 ? `sur ${nodes(names.length)}` : `sur ${names.join(" et ")}`;

export const READY = "Prêt";
export const FAILED = "Échec";
export const RENDERING = "Rendu en cours";
export const QUEUED = "En attente";
export const ROLES = {
  viewer: "Spectateur",
  reviewer: "Réviseur",
  editor: "Éditeur",
  manager: "Gestionnaire",
};
export const JOB_WORDS = {
  waiting: QUEUED,
  running: "En cours",
  done: "Terminée",
  failed: FAILED,
  cancelled: "Annulée",
};
