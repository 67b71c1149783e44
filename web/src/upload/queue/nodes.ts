// The node at which an upload continues if its own stops responding.

import { otherEndpoints, type Endpoint } from "../../api/endpoint";

/** The endpoint to try after `origin`; `null` if there is no other. */
export function nextEndpoint(origin: string): Endpoint | null {
  return endpointAfter([{ node: null, origin: location.origin }, ...otherEndpoints()], origin);
}

/** Pure: the next endpoint in the list; after the last, the first. */
export function endpointAfter(all: readonly Endpoint[], origin: string): Endpoint | null {
  const at = all.findIndex((endpoint) => endpoint.origin === origin);
  const next = all[(at + 1) % all.length];
  return next && next.origin !== origin ? next : null;
}

/** Pure: replaces the origin of an upload URL. */
export function withOrigin(url: string, origin: string): string {
  const { pathname, search } = new URL(url);
  return origin + pathname + search;
}
