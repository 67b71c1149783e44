// Edit proxies of many videos. Requests run one after the other, to limit the load on the node.

import { createProxy } from "./api";
import type { Video } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { keep } from "../../lib/undoableDelete";

/** Returns how many were requested, and the first refusal. */
export async function createProxies(videos: readonly Video[], preset: string) {
  let requested = 0;
  let problem: string | null = null;
  for (const { id } of videos) {
    try {
      keep((await createProxy(id, preset)).id);
      requested += 1;
    } catch (error) {
      problem ??= messageOf(error);
    }
  }
  return { requested, problem };
}
