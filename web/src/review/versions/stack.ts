// Stacks videos as versions of one film and takes them apart, with undo.

import type { QueryClient } from "@tanstack/react-query";
import type { Video } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { navigate } from "../../lib/router";
import { notify } from "../../ui/notify";
import { SHELL } from "../../app/strings";
import { VERSIONS as V } from "./strings";
import { inOrder } from "./order";
import { addVersion, fetchVersions, removeVersion } from "./versions";

interface Named {
  id: string;
  filename: string;
}

/** Runs a change of versions, and reports what was refused. */
async function run(client: QueryClient, change: () => Promise<void>) {
  try {
    await change();
  } catch (error) {
    notify(messageOf(error), { tone: "bad" });
  }
  for (const key of ["versions", "videos", "video"]) void client.invalidateQueries({ queryKey: [key] });
}

const idsOf = async (video: string) => (await fetchVersions(video)).versions.map((version) => version.video);

/** Makes `newer`, with its own versions, the next version after `older`. */
export function stack(client: QueryClient, older: Named, newer: Named) {
  return run(client, async () => {
    const coming = await idsOf(newer.id);
    const stacked = (await addVersion(older.id, newer.id)).versions.map((version) => version.video);
    const undo = async () => {
      for (const [index, id] of coming.entries()) {
        const left = stacked.filter((each) => !coming.slice(0, index).includes(each));
        await removeVersion(id, left[left.indexOf(id) - 1] ?? "none");
      }
      for (const [index, id] of coming.entries()) {
        const before = coming[index - 1];
        if (before) await addVersion(before, id, "none");
      }
    };
    notify(V.stacked(newer.filename, older.filename), {
      action: { name: SHELL.undo, run: () => void run(client, undo) },
    });
  });
}

/** Makes an uploaded video the latest version of `video`, and opens it if `canLeave` then allows that. */
export function stackOnLatest(client: QueryClient, video: string, uploaded: Named, canLeave: () => boolean) {
  return run(client, async () => {
    const latest = (await fetchVersions(video)).versions.findLast((each) => each.video !== uploaded.id);
    if (!latest) return;
    await addVersion(latest.video, uploaded.id);
    const [message, to] = [V.stacked(uploaded.filename, latest.filename), `/videos/${uploaded.id}`];
    if (!canLeave()) return notify(message, { link: { name: V.open, to } });
    navigate(to, { replace: true });
    notify(message);
  });
}

export async function stackSelected(client: QueryClient, [first, second]: readonly Video[]) {
  if (first && second) await stack(client, ...inOrder(first, second));
}

/** Makes a version a film of its own. */
export function takeOut(client: QueryClient, video: Named) {
  return run(client, async () => {
    const all = await idsOf(video.id);
    const at = all.indexOf(video.id);
    const [before, after] = [all[at - 1], all[at + 1]];
    await removeVersion(video.id);
    const undo = async () => {
      if (before) await addVersion(before, video.id, "none");
      // The others come along behind it.
      else if (after) await addVersion(video.id, after, "none");
    };
    notify(V.unstacked(video.filename), {
      action: { name: SHELL.undo, run: () => void run(client, undo) },
    });
  });
}
