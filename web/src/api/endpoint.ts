// The node that answers this page: its own, or another one while that does not respond.
//
// Only a page that was opened at a node's own address changes. Behind a proxy, the proxy chooses the node.

import { useSyncExternalStore } from "react";
import type { Node, Page } from "./types";
import { withBase } from "../lib/basePath";

/** An origin that answers requests of this page. */
export interface Endpoint {
  /** `null` for the origin of this page, behind which can be any node. */
  node: string | null;
  origin: string;
}

export interface Answering extends Endpoint {
  /** A node that responds while none answers this page, because the browser is not signed in there. */
  signIn: Endpoint | null;
}

/** Every node can answer this, from memory. */
const PROBE_URL = withBase("/api/v1/nodes");
const PROBE_MS = 3000;
/** Nothing waits for the list of nodes, and it isn't loaded again until the page reconnects. */
const LOAD_MS = 60_000;
/** How often a page that went to another node looks for its own. */
const RETURN_MS = 15_000;

const home: Endpoint = { node: null, origin: globalThis.location?.origin ?? "" };
let others: readonly Endpoint[] = [];
let remote: readonly Endpoint[] = [];
let isDirect = false;
let retries: typeof import("./retries") | undefined;
let current: Answering = { ...home, signIn: null };
let search: Promise<boolean> | null = null;
let returning: ReturnType<typeof setInterval> | undefined;
const listeners = new Set<() => void>();
/** Aborts the requests that wait for the current node. */
const waiting = new Set<() => void>();

export function otherEndpoints(): readonly Endpoint[] {
  return others;
}

/** Online nodes at other sites, which may be nearer to the browser. Behind a proxy, there are none. */
export function remoteEndpoints(): readonly Endpoint[] {
  return isDirect ? remote : [];
}

export function onEndpointChange(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export function useEndpoint(): Answering {
  return useSyncExternalStore(onEndpointChange, () => current);
}

export function currentOrigin(): string {
  return current.origin;
}

/** Whether requests can go to another node if this one stops responding. */
export function canMove(): boolean {
  return isDirect && others.length > 0;
}

/** Whether a change that got no response can be sent to another node. */
export function canRetry(method: string, path: string): boolean {
  return canMove() && retries?.isOnceOnly(method, path) === false;
}

/** The URL at the node that answers now. URLs of other sites stay as they are. */
export function at(url: string): string {
  return movedTo(url, home.origin, current.origin);
}

/** Pure: replaces the origin `home` of a URL, which relative ones have too. */
export function movedTo(url: string, home: string, origin: string): string {
  if (origin === home) return url;
  if (url.startsWith("/")) return origin + url;
  return url.startsWith(`${home}/`) ? origin + url.slice(home.length) : url;
}

/** Loads the list of nodes, and the rules for retrying at them, while the node of this page still responds. */
export async function loadEndpoints() {
  const answer = await probe(current, LOAD_MS).catch(() => undefined);
  // Scripts come only from the page's own node.
  if (answer === "open" && current.node === null && canMove())
    retries ??= await import("./retries").catch(() => undefined);
}

/** Whether the browser has no network and can't reach the node. A node on this machine needs no network. */
export async function isOffline(): Promise<boolean> {
  return !navigator.onLine && (await probe(current).catch(() => null)) === null;
}

/** Pure: the nodes that a page at the origin `home` may ask, without the node behind `home`; those of its site first. */
export function othersOf(nodes: readonly Node[], home: string): Endpoint[] {
  // A node lists watched folders only for itself, which identifies it. Its configured address does not, since the
  // page may have been opened under another one.
  const own = nodes.find(({ watches }) => watches !== null);
  const isFar = ({ site }: Node) => Number(site !== own?.site);
  return nodes
    .toSorted((a, b) => isFar(a) - isFar(b))
    .flatMap(({ name, role, draining, watches, page_url }) => {
      if (role === "worker" || draining || watches !== null || !page_url) return [];
      const { origin, protocol, hostname } = new URL(page_url);
      // Browsers block plain HTTP requests from pages with TLS.
      const isBlocked = home.startsWith("https:") && protocol === "http:";
      // The loopback address of another machine would be this one.
      const isElsewhere = isLoopback(hostname) && !isLoopback(new URL(home).hostname);
      return origin === home || isBlocked || isElsewhere ? [] : [{ node: name, origin }];
    });
}

/** Pure: the online nodes at other sites than the responding node's. */
function remoteNodes(nodes: readonly Node[]): Node[] {
  const own = nodes.find(({ watches }) => watches !== null);
  return nodes.filter(({ site, state }) => site !== own?.site && state === "up");
}

/** Pure: whether a page at the origin `home` was opened at the address of a node, not of a proxy. */
export function isNodeAddress(nodes: readonly Node[], home: string): boolean {
  return nodes.some(({ page_url }) => page_url && new URL(page_url).origin === home);
}

function isLoopback(hostname: string): boolean {
  return hostname === "localhost" || hostname === "[::1]" || hostname.startsWith("127.");
}

/** How a node answers: `closed` if the browser is not signed in there. */
async function probe(
  { origin }: Endpoint,
  timeoutMs: number = PROBE_MS,
): Promise<"open" | "closed" | "failed"> {
  const response = await fetch(movedTo(PROBE_URL, home.origin, origin), {
    cache: "no-store",
    signal: AbortSignal.timeout(timeoutMs),
  });
  if (response.status === 401) return "closed";
  if (!response.ok) return "failed";
  // Only its own node tells a page which node it is.
  if (origin === home.origin) {
    const { items } = (await response.json()) as Page<Node>;
    others = othersOf(items, home.origin);
    remote = othersOf(remoteNodes(items), home.origin);
    isDirect = isNodeAddress(items, home.origin);
  }
  return "open";
}

/**
 * Called when `origin` did not respond. Resolves to true if another node answers now, and to false if there is none or
 * if `origin` responds after all.
 */
export async function leave(origin: string): Promise<boolean> {
  if (origin !== current.origin) return true;
  if (!canMove() || !navigator.onLine) return false;
  search ??= findAnswering().finally(() => {
    search = null;
  });
  return search;
}

async function findAnswering(): Promise<boolean> {
  const all = [home, ...others];
  const first = all.findIndex(({ origin }) => origin === current.origin);
  // The current node again, then those after it in the list.
  const candidates = [...all.slice(first), ...all.slice(0, first)];
  const answers = candidates.map((endpoint) => probe(endpoint).catch(() => "failed" as const));
  let signIn: Endpoint | null = null;
  for (const [index, endpoint] of candidates.entries()) {
    const answer = await answers[index];
    if (answer === "open") {
      if (index === 0) return false;
      moveTo(endpoint);
      for (const abort of waiting) abort();
      return true;
    }
    if (answer === "closed") signIn ??= endpoint;
  }
  if (signIn?.origin !== current.signIn?.origin) update({ ...current, signIn });
  return false;
}

function moveTo(endpoint: Endpoint) {
  clearInterval(returning);
  if (endpoint !== home) returning = setInterval(() => void lookForHome(), RETURN_MS);
  update({ ...endpoint, signIn: null });
}

async function lookForHome() {
  if ((await probe(home).catch(() => "failed")) === "open") moveTo(home);
}

function update(next: Answering) {
  current = next;
  for (const listener of listeners) listener();
}

/**
 * Fetches a URL of the cluster, at another node if this one does not respond. A change may have taken effect without
 * a response, so it is only `repeatable` with an `Idempotency-Key`.
 */
export async function fetchAnywhere(
  url: string,
  init: RequestInit = {},
  isRepeatable = true,
): Promise<Response> {
  for (let moves = 0; ; moves += 1) {
    const { origin } = current;
    const request = new AbortController();
    const abort = () => request.abort();
    if (init.signal?.aborted) abort();
    init.signal?.addEventListener("abort", abort, { once: true });
    if (isRepeatable) waiting.add(abort);
    try {
      return await fetch(at(url), { ...withClientTime(url, init), signal: request.signal });
    } catch (cause) {
      const isHopeless = !isRepeatable || moves > others.length || init.signal?.aborted;
      if (isHopeless || !(await leave(origin))) throw cause;
    } finally {
      waiting.delete(abort);
    }
  }
}

/** Expiry dates then refer to this browser's clock. Unlike a custom header, `Accept` passes every node's CORS rules. */
function withClientTime(url: string, init: RequestInit): RequestInit {
  if (!url.startsWith(withBase("/api/"))) return init;

  const headers = new Headers(init.headers);
  headers.set("accept", `${headers.get("accept") ?? "*/*"};client-time=${Date.now()}`);
  return { ...init, headers };
}

// Links for downloads were rendered with the address of this page.
globalThis.document?.addEventListener("click", ({ target }) => {
  const link = (target as Element).closest?.("a[download]");
  if (!(link instanceof HTMLAnchorElement)) return;
  const { href } = link;
  link.href = at(href);
  setTimeout(() => {
    link.href = href;
  });
});
