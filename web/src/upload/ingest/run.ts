// Runs an ingest: gets its plan from the node, sends the batches, and queues the other files and the shots.

import { fetchMe } from "../../access/api";
import { ApiError } from "../../api/client";
import { applyFirstFrame } from "../firstFrame";
import { defaultProject, uploadProjects } from "../project";
import { addFinished, addJobs, type Job } from "../queue/queue";
import { changingFrames } from "../sequence/settle";
import { isRetryable, retryDelayMs } from "../session";
import { reportSkipped } from "../skipped";
import { UPLOAD } from "../strings";
import { onPendingSources, takePendingSources, type Source } from "../summary";
import { sendBatches } from "./batch";
import type { Listing } from "./listing";
import {
  describePlan,
  fetchPlan,
  metadataOf,
  plannedFiles,
  withoutSystemFolders,
  type Plan,
  type Planned,
} from "./plan";
import { addIngest, addWarning, changeIngest, ingests, isBusy, type Ingest } from "./store";

/** Shows the current step. It throws if the user has cancelled the ingest. */
type Report = (status: string) => void;

/** Shortest interval between progress updates, each of which renders the upload list. */
const PROGRESS_MS = 200;

export const startIngest = (source: Source) => runIngest(addIngest(source));

/** Continues all ingests that are waiting for a project. */
export function chooseProject(chosen: string) {
  for (const ingest of ingests().filter(({ phase }) => phase === "asking")) {
    // Naming the default project would keep new frames and versions from following a shot that was moved.
    const project = chosen === ingest.defaultProject ? null : chosen;
    void runIngest({ ...ingest, options: { ...ingest.options, project } });
  }
}

/** Starts or repeats an ingest. Like an upload, it is retried for as long as the node is unreachable. */
export async function runIngest(ingest: Ingest) {
  const { key, options } = ingest;
  const report: Report = (status) => {
    if (!ingests().some((each) => each.key === key)) throw new Error("The ingest was cancelled.");
    changeIngest(key, { status });
  };
  changeIngest(key, { phase: "working", options });

  for (let failures = 1; ; failures += 1) {
    try {
      report(UPLOAD.planning);
      const me = options.project || ingest.projects.length > 0 ? undefined : await fetchMe();
      const projects = uploadProjects(me);
      if (projects.length > 1)
        return changeIngest(key, {
          phase: "asking",
          projects,
          defaultProject: defaultProject(me),
          status: "",
        });

      const listing = await withoutSystemFolders(ingest.listing, options);
      const plan = await fetchPlan("prepare", listing, options, progress(report, UPLOAD.comparing));
      await follow({ ...ingest, listing }, plan, report);
      return changeIngest(key, { phase: "queued", status: "" });
    } catch (error) {
      const status = messageOf(error);
      const retryable = error instanceof ApiError && error.status !== 409 && isRetryable(error.status);
      if (!retryable) return changeIngest(key, { phase: "failed", status });

      changeIngest(key, { status: `${status} ${UPLOAD.retrying}` });
      await new Promise((resolve) => setTimeout(resolve, retryDelayMs(failures)));
    }
  }
}

function progress(report: Report, text: (done: number, all: number) => string) {
  let reportedMs = -Infinity;
  return (done: number, all: number) => {
    if (done < all && Date.now() - reportedMs < PROGRESS_MS) return;
    reportedMs = Date.now();
    report(text(done, all));
  };
}

function messageOf(error: unknown): string {
  if (error instanceof ApiError && error.status === 413 && error.code === "unknown") return UPLOAD.tooLarge;
  return error instanceof Error ? error.message : String(error);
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
      card: planned.is_off_card ? null : outline.card,
      into: options.into,
      firstFrame: planned.role === "media" ? options.firstFrame : 0,
    }));
  report(UPLOAD.planning);
  await addJobs(jobs, progress(report, UPLOAD.comparing));
  await addJobs(await shotJobs(ingest, plan, all, report), progress(report, UPLOAD.comparing));

  for (const { file, video, role } of stored)
    if (video && role === "media") await applyFirstFrame(file.name, video, options.firstFrame);
  ingest.onQueued?.();
}

async function shotJobs(
  { key, listing, options }: Ingest,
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
    jobs.push({
      file: new File(unsent, planned.pattern),
      metadata: { project: plan.project },
      card: plan.card?.id ?? null,
      shot: { ...planned, needs_confirmation, listing, options, plan, frames, unsent, onWarning },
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
