// Says how a recording was found, and where it begins.

import type { SyncedSound } from "../../api/types";
import { AUDIO_SYNC as S } from "./strings";
import { exactTime } from "./start";

export function foundText({ found_by, start_ns }: SyncedSound, startNs = start_ns): string {
  const begins = startNs < 0 ? S.before : S.after;
  return `${S.foundBy[found_by] ?? found_by}, ${begins(exactTime(startNs))}`;
}
