// Uploads the drops of one folder or file one after the other, so that the last drop wins.
//
// A plan that is made during an earlier drop is stale: the node can compare an unfinished upload only by its size,
// and a file that it reports as stored may be about to be replaced.

import { jobOf, removeAll, sessions, type Job } from "../queue/queue";
import { isActive } from "../session";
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
 * Cancels the failed and unconfirmed jobs for the card paths of a new plan, because retrying one would replace the
 * newer file. Returns whether that changed the card, which makes the plan stale.
 */
export async function cancelSuperseded({ files }: Listing, { card, shots }: Plan): Promise<boolean> {
  if (!card) return false;

  const paths = new Set([...files.map(([path]) => path), ...shots.map(({ path }) => path)]);
  const superseded = sessions().filter(({ key, phase }) => {
    const job = jobOf(key);
    return (
      phase !== "done" && job?.card === card.id && paths.has(job.shot?.path ?? job.metadata["cardPath"] ?? "")
    );
  });
  if (superseded.length === 0) return false;

  await removeAll(superseded.map(({ key }) => key));
  return superseded.some(({ uploadId }) => uploadId !== null);
}
