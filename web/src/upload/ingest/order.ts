// Uploads the drops of one folder or file one after the other, so that the last drop wins.
//
// A plan that is made during an earlier drop is stale: the node can compare an unfinished upload only by its size,
// and a file that it reports as stored may be about to be replaced.

import { addJobs, jobOf, removeAll, sessions, type Job } from "../queue/queue";
import type { Shot } from "../sequence/shot";
import { isActive, type Session } from "../session";
import type { Listing } from "./listing";
import type { Plan } from "./plan";
import { folderKey } from "./store";

/** Waiting drops poll the queue, so that they add no work to its events. */
const POLL_MS = 500;

/** The keys of each drop that hasn't queued all its files yet, oldest first. */
const running = new Set<ReadonlySet<string>>();

/** Puts a drop behind all earlier ones. Call `release` once it has queued its files or has stopped. */
export function takeTurn({ name, files }: Listing) {
  const keys = new Set(name === null ? files.map(([path]) => path) : [folderKey(name)]);
  running.add(keys);

  return {
    /** `onWait` throws to stop waiting. */
    async wait(onWait: () => void) {
      while (hasEarlierDrop(keys) || hasOpenJob(keys)) {
        onWait();
        await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      }
    },
    release: () => running.delete(keys),
  };
}

function hasEarlierDrop(keys: ReadonlySet<string>): boolean {
  const all = [...running];
  return all.slice(0, all.indexOf(keys)).some((earlier) => [...earlier].some((key) => keys.has(key)));
}

function hasOpenJob(keys: ReadonlySet<string>): boolean {
  return sessions().some((session) => {
    const job = (isActive(session) || session.phase === "paused") && jobOf(session.key);
    return job && keysOf(job).some((key) => keys.has(key));
  });
}

function keysOf({ folder, file, shot }: Job): string[] {
  return folder ? [folderKey(folder)] : (shot?.unsent ?? [file]).map(({ name }) => name);
}

/**
 * Cancels the failed and unconfirmed jobs for the card paths and the frames of a new plan, because continuing one would
 * replace the newer file. Returns whether that deleted an upload on the node, which makes the plan stale.
 */
export async function cancelSuperseded({ files }: Listing, plan: Plan): Promise<boolean> {
  const paths = new Set([...files.map(([path]) => path), ...plan.shots.map(({ path }) => path)]);
  const superseded: Session[] = [];
  const remainders: Job[] = [];
  for (const session of sessions()) {
    const job = session.phase !== "done" && jobOf(session.key);
    if (!job) continue;

    if (
      job.card &&
      job.card === plan.card?.id &&
      paths.has(job.shot?.path ?? job.metadata["cardPath"] ?? "")
    ) {
      superseded.push(session);
    } else if (job.shot && (session.phase === "known" || session.phase === "failed")) {
      const shot = withoutFramesOf(plan, job.shot);
      if (shot.unsent.length === job.shot.unsent.length) continue;

      superseded.push(session);
      if (shot.unsent.length > 0)
        remainders.push({ ...job, file: new File([...shot.unsent], shot.pattern), shot });
    }
  }
  if (superseded.length === 0) return false;

  await removeAll(superseded.map(({ key }) => key));
  addJobs(remainders);
  return superseded.some(({ uploadId }) => uploadId !== null);
}

/** The part of an earlier shot that a new plan has no frames for. */
function withoutFramesOf({ project, shots, files }: Plan, earlier: Shot): Shot {
  const isSame = shots.map(({ video, folder, pattern }) =>
    video && earlier.video
      ? video === earlier.video
      : project === earlier.plan.project && folder === earlier.folder && pattern === earlier.pattern,
  );
  const newer = files.filter(({ shot, action }) => shot !== null && isSame[shot] && action !== "skip");
  const numbers = new Set(newer.map(({ frame_number }) => frame_number));

  const frames = earlier.frames.filter(({ frame_number }) => !numbers.has(frame_number));
  const kept = new Set(frames.map(({ file }) => file));
  const unsent = earlier.unsent.filter((file) => kept.has(file));
  return { ...earlier, unsent, needs_confirmation: false };
}
