// Requests for bins.

import { encode, request } from "../../api/client";
import type { Bin } from "../../api/types";

/** `parent`: the bin that contains it. A bin at the top belongs to `project`. */
export function createBin(bin: { name: string; project?: string; parent?: string }) {
  return request<Bin>("POST", "/bins", { body: bin });
}

export function renameBin(id: string, name: string) {
  return request<Bin>("PATCH", `/bins/${encode(id)}`, { body: { name } });
}

/** Moves a bin into another one, or to the top. */
export function moveBin(id: string, parent: string | null, expected?: string) {
  return request<Bin>("PUT", `/bins/${encode(id)}/parent`, { body: { parent }, query: { expected } });
}

export function deleteBin(id: string, keepalive = false) {
  return request<void>("DELETE", `/bins/${encode(id)}`, { keepalive });
}
