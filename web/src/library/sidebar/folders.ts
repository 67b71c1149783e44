// The folders of a studio's storage.

import { encode, request } from "../../api/client";
import type { Folders } from "../../api/types";

/** The folders in a folder such as `san/Day 4`; all storages for `null`. */
export function listFolders(within: string | null, signal: AbortSignal): Promise<Folders> {
  return request<Folders>("GET", within === null ? "/folders" : `/folders?within=${encode(within)}`, {
    signal,
  });
}
