// Runs an ingest: gets its plan from the node, sends the batches, and queues the other files and the shots.

import { fetchMe } from "../../access/api";
import { ApiError } from "../../api/client";
import { messageOf } from "../../lib/errors";
import { finishTrashing } from "../../lib/undoableDelete";
import { fetchFolder } from "../../library/folders/queries";
import { applyFirstFrame } from "../firstFrame";
import { uploadProjects } from "../project";
import { addFinished, addJobs, type Job } from "../queue/queue";
import { changingFrames } from "../sequence/settle";
import { isRetryable, retryDelayMs } from "../session";
import { reportSkipped } from "../skipped";
import { UPLOAD } from "../strings";
import { onPendingSources, takePendingSources, type Source } from "../summary";
import { sendBatches } from "./batch";
import { conflictingShots } from "./conflict";
import type { Listing } from "./listing";
import { cancelSuperseded, takeTurn } from "./order";
import {
  describePlan,
  fetchPlan,
  metadataOf,
  plannedFiles,
  withoutSystemFolders,
  type Plan,
  type Planned,
} from "./plan";
import {
  addIngest,
  addWarning,
  changeIngest,
  folderKey,
  ingests,
  isBusy,
  removeIngests,
  type Ingest,
} from "./store";

/** Shows the current step. It throws if the user has cancelled the ingest. */
type Report = (status: string) => void;

/** Shortest interval between progress updates, each of which renders the upload list. */
const PROGRESS_MS = 200;

export const startIngest = (source: Source) => runIngest(addIngest(source));

/** A retry counts as the newest drop. */
export function retryIngest(ingest: Ingest) {
  void startIngest(ingest);
  removeIngests(({ key }) => key === ingest.key);
}

/** Continues all ingests that are waiting for a project. */
export function chooseProject(project: string) {
  for (const ingest of ingests().filter(({ phase }) => phase === "asking"))
    void runIngest({ ...ingest, options: { ...ingest.options, project } });
}

function runIngest(ingest: Ingest) {
  const { wait, release } = takeTurn(ingest.listing);
  return runInTurn(ingest, wait).finally(release);
}

/** Like an upload, an ingest is retried for as long as the node is unreachable. */
async function runInTurn(ingest: Ingest, waitForTurn: (onWait: () => void) => Promise<void>) {
  const { key } = ingest;
  const { project } = ingest.options;
  const report: Report = (status) => {
    const current = ingests().find((each) => each.key === key);
    if (!current) throw new Error("The ingest was cancelled.");
    if (current.status !== status) changeIngest(key, { status });
  };
  changeIngest(key, { phase: "working", options: ingest.options });

  for (let failures = 1; ; failures += 1) {
    try {
      report(UPLOAD.planning);
      const projects = project ? [] : uploadProjects(await fetchMe());
      if (projects.length > 1)
        return changeIngest(key, { phase: "asking", projects, status: UPLOAD.chooseProject });

      await waitForTurn(() => report(UPLOAD.waitingForEarlier));
      report(UPLOAD.planning);

      // A video whose deletion can still be undone would count as stored, and then go to the trash.
      await finishTrashing();

      const own = await ownFolder(ingest);
      const into = own ? (own.ancestors.slice(1).at(-1) ?? null) : ingest.options.into;
      const options = { ...ingest.options, into };
      const listing = await withoutSystemFolders(ingest.listing, options);
      const onProgress = progress(report, UPLOAD.comparing);
      const conflicts = ingest.replaces ? [] : await conflictingShots(listing, options, onProgress);
      report(UPLOAD.planning);
      if (conflicts.length > 0) return changeIngest(key, { phase: "failed", conflicts });

      const prepare = () => fetchPlan("prepare", listing, options, onProgress);
      let plan = await prepare();
      report(UPLOAD.planning);
      if (await cancelSuperseded(listing, plan)) plan = await prepare();
      if (own) plan.destination += `/${own.name}`;

      await follow({ ...ingest, listing, options }, plan, report);
      return changeIngest(key, { phase: "queued", status: "" });
    } catch (error) {
      const status = describeFailure(error);
      const retryable = error instanceof ApiError && error.status !== 409 && isRetryable(error.status);
      if (!retryable) return changeIngest(key, { phase: "failed", status });

      changeIngest(key, { status: `${status} ${UPLOAD.retrying}` });
      await new Promise((resolve) => setTimeout(resolve, retryDelayMs(failures)));
    }
  }
}

/** The destination, if it has the dropped folder's name. The drop then updates it instead of nesting inside it. */
async function ownFolder({ listing: { name }, options: { project, into } }: Ingest) {
  if (!name || !project || !into) return null;

  const { folder } = await fetchFolder(project, into);
  return folderKey(folder.name) === folderKey(name) ? folder : null;
}

function progress(report: Report, text: (done: number, all: number) => string) {
  let reportedMs = -Infinity;
  return (done: number, all: number) => {
    if (done < all && Date.now() - reportedMs < PROGRESS_MS) return;
    reportedMs = Date.now();
    report(text(done, all));
  };
}

function describeFailure(error: unknown): string {
  if (error instanceof ApiError && error.status === 413 && error.code === "unknown") return UPLOAD.tooLarge;
  return messageOf(error);
}

async function follow(ingest: Ingest, plan: Plan, report: Report) {
  const { key, listing, options } = ingest;
  const all = plannedFiles(listing, plan);
  const files = all.filter(({ shot }) => shot === null);
  const outline = {
    summary: describePlan(plan),
    destination: plan.destination,
    card: plan.card?.id ?? null,
    isCameraCard: plan.camera_cards.includes(""),
  };
  report(UPLOAD.planning);
  changeIngest(key, { outline, warnings: plan.warnings });
  reportSkipped(skippedIn(listing, all));

  const small = files.filter(({ action }) => action === "batch");
  const batched = await sendBatches(plan, small, progress(report, UPLOAD.batching));
  const listed = [...batched].filter(([{ role }]) => role !== "sidecar");
  addFinished(listed.map(([{ file }, video]) => ({ file, video, isDuplicate: false })));
  changeIngest(key, { sidecars: batched.size - listed.length });

  // The stored files of a folder are only counted.
  const stored = files.filter(({ action }) => action === "stored");
  if (listing.name === null)
    addFinished(stored.map(({ file, video }) => ({ file, video, isDuplicate: true })));

  const jobs = files
    .filter((planned) => planned.action === "send" || (planned.action === "batch" && !batched.has(planned)))
    .map((planned): Job => ({
      file: planned.file,
      metadata: metadataOf(plan, planned),
      folder: listing.name,
      card: outline.card,
      into: options.into,
      firstFrame: planned.role === "media" ? options.firstFrame : 0,
    }));
  report(UPLOAD.planning);
  addJobs(jobs);
  addJobs(await shotJobs(ingest, plan, all, report));

  for (const { file, video, role } of stored)
    if (video && role === "media") await applyFirstFrame(file.name, video, options.firstFrame);
  ingest.onQueued?.();
}

async function shotJobs(
  { key, listing, options, replaces = [] }: Ingest,
  plan: Plan,
  all: readonly Planned[],
  report: Report,
): Promise<Job[]> {
  const framesOf = plan.shots.map((): Planned[] => []);
  for (const planned of all) if (planned.shot !== null) framesOf[planned.shot]?.push(planned);

  const toSend = (frames: readonly Planned[]) =>
    frames.filter(({ action }) => action === "send").map(({ file }) => file);
  const changing = await changingFrames(toSend(framesOf.flat()), () => report(UPLOAD.settling));
  report(UPLOAD.planning);
  reportSkipped(
    all
      .filter(({ file }) => changing.has(file))
      .map(({ path }) => [fullPath(listing, path), UPLOAD.incomplete] as const),
  );

  const jobs: Job[] = [];
  for (const [index, planned] of plan.shots.entries()) {
    const frames = (framesOf[index] ?? []).sort((a, b) => (a.frame_number ?? 0) - (b.frame_number ?? 0));
    const unsent = toSend(frames).filter((file) => !changing.has(file));
    const isComplete = frames.every(({ action, file }) => action !== "skip" && !changing.has(file));
    const needs_confirmation = planned.needs_confirmation && isComplete;
    if (unsent.length === 0 && !needs_confirmation) continue;

    const onWarning = (warning: string) => addWarning(key, warning);
    const canReplace = replaces.includes(planned.video);
    jobs.push({
      file: new File(unsent, planned.pattern),
      metadata: { project: plan.project },
      folder: listing.name,
      card: plan.card?.id ?? null,
      shot: { ...planned, needs_confirmation, listing, options, plan, frames, unsent, canReplace, onWarning },
    });
  }
  return jobs;
}

const fullPath = ({ name }: Listing, path: string) => (name === null ? path : `${name}/${path}`);

function skippedIn(listing: Listing, files: readonly Planned[]): Map<string, string> {
  const skipped = new Map<string, string>();
  for (const path of listing.unreadable) skipped.set(fullPath(listing, path), UPLOAD.unreadable);

  for (const { path, action, reason, detail } of files) {
    if (action !== "skip" || reason === "system") continue;
    // A hidden folder is reported once.
    if (reason === "hidden")
      skipped.set(fullPath(listing, path.replace(/((?:^|\/)\.[^/]*)\/.*/, "$1")), UPLOAD.hidden);
    else skipped.set(fullPath(listing, path), UPLOAD.skippedBecause(detail ?? reason ?? ""));
  }
  return skipped;
}

function startPending() {
  for (const source of takePendingSources()) void startIngest(source);
}
onPendingSources(startPending);
startPending();

addEventListener("beforeunload", (event) => {
  if (ingests().some(isBusy)) event.preventDefault();
});
