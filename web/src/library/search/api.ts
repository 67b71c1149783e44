// Requests for saved searches.

import { encode, request } from "../../api/client";
import type { NewSearch, SavedSearch } from "../../api/types";

export function saveSearch(search: NewSearch) {
  return request<SavedSearch>("POST", "/searches", { body: search });
}

export function deleteSearch(id: string, keepalive = false) {
  return request<void>("DELETE", `/searches/${encode(id)}`, { keepalive });
}
