// Texts about worker pools.

import { texts } from "../../i18n/language";
import { count, grouped, plural } from "../../lib/format";

export const POOLS = texts("POOLS", {
  title: "Worker pools",
  pool: "Pool",
  workers: (workers: number) => count(workers, "worker"),
  noWorkers: "No workers",
  noWorkersHint: "Workers appear here while they are running.",
  paused: (workers: number) => `${grouped(workers)} paused`,
  hardware: (cores: number, gpus: number) =>
    `${count(cores, "core")}${gpus > 0 ? `, ${count(gpus, "GPU")}` : ""}`,
  queued: "Queued jobs",
  wanted: "Workers wanted",
  maxWorkers: "Worker limit",
  noLimit: "No limit",
  projects: "Projects",
  allProjects: "All projects",
  noVisibleProjects: "None that you can see",
  site: "Site",
  workerList: (workers: number) => `Workers (${grouped(workers)})`,
  workersOf: (pool: string) => `Workers in ${pool}`,
  tokenList: (tokens: number) => `Tokens (${grouped(tokens)})`,
  created: (time: string) => `created ${time}`,
  expires: (time: string) => `expires ${time}`,
  expired: (time: string) => `expired ${time}`,
  outdatedToken:
    "New workers may not reach the cluster with this token, because the voters that it lists are gone. Replace it, or start the workers with --address.",
  neverExpires: "never expires",
  revoke: "Revoke",
  revokeLabel: (id: string) => `Revoke token ${id}`,
  revokeTitle: (id: string) => `Revoke token ${id}?`,
  revokeNote: "Workers will no longer be able to join with this token. This can’t be undone.",
  revoked: "Token revoked.",
  workersStop: (workers: number) =>
    `${count(workers, "running worker")} will be removed immediately. ${plural(workers, "Its", "Their")} jobs will be queued again.`,
  noWorkersStop: "No running workers are affected.",
  limits: "Edit limits",
  limitsTitle: (pool: string) => `Edit limits of ${pool}`,
  speechDemand: "Start workers for transcription",
  speechDemandHint: "The pool’s workers need the speech engine.",
  limitsNote: "Running workers stay in the pool, even if they exceed the new limit.",
  restrictedHint: "A restricted project must also allow this pool in its own settings.",
  selectProject: "Select at least one project.",
  remove: "Remove pool",
  removeLabel: (pool: string) => `Remove pool ${pool}`,
  removeTitle: (pool: string) => `Remove pool ${pool}?`,
  removeNote: "All its tokens will be revoked. This can’t be undone.",
  removed: (pool: string) => `Pool ${pool} was removed.`,
  add: "Add a worker pool",
  addHint:
    "Use a pool for machines that come and go, such as those of a render farm. Its workers share a token and need no configuration file.",
  createToken: "To create a pool token, run this on a node:",
  startWorkers: "Start any number of workers with the token:",
  allowed: "Allowed worker pools",
  allowedHint:
    "Any machine with a token for a selected pool can render this project’s videos, and downloads their originals to do so.",
  otherProjects: "(limited to other projects by an administrator)",
} as const);
