// Recognises the changes that are never sent twice. Only pages that can move to another node load it.

import { ONCE_ONLY } from "./onceOnly";

/** Whether a node can ignore the request's `Idempotency-Key`. */
export const isOnceOnly = (method: string, path: string): boolean =>
  ONCE_ONLY.some((route) => RegExp(`^${route.replaceAll("*", "[^/]+")}(\\?|$)`).test(`${method} ${path}`));
