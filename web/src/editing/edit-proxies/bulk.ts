// Edit proxies of many videos. Requests run one after the other, to limit the load on the node.

import { createProxy } from "./api";
import type { Video } from "../../api/types";
import { messageOf } from "../../lib/errors";

/** Returns how many were requested, and the first refusal. */
export async function createProxies(videos: readonly Video[], preset: string) {
  let requested = 0;
  let problem: string | null = null;
  for (const { id } of videos) {
    try {
      await createProxy(id, preset);
      requested += 1;
    } catch (error) {
      problem ??= messageOf(error);
    }
  }
  return { requested, problem };
}
