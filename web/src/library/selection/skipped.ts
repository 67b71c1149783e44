// Reports the videos that a change to several videos has left out.

import type { QueryClient } from "@tanstack/react-query";
import type { Body } from "../../api/types";
import { notify } from "../../ui/notify";
import { LIBRARY } from "../strings";

export type SkippedVideos = Body<"SkippedVideos">;

export function reportSkipped(client: QueryClient, skipped: readonly string[]): void {
  if (skipped.length === 0) return;
  notify(LIBRARY.skipped(skipped.length), { tone: "bad" });
  void client.invalidateQueries({ queryKey: ["videos"] });
}
