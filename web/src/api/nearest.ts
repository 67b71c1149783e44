// The node at another site that is clearly nearer to this browser than the page's node, for uploads and playback.
//
// It is measured in the background, so nothing ever waits for it. Behind a proxy there are no candidates.

import { useSyncExternalStore } from "react";
import { currentOrigin, remoteEndpoints, type Endpoint } from "./endpoint";
import type { Ping } from "./types";
import { BASE_PATH } from "../lib/basePath";

export interface Measured extends Endpoint {
  roundTripMs: number;
  acceptsUploads: boolean;
}

interface Choice {
  /** `null` if the page's node is the best. */
  nearest: Measured | null;
  atMs: number;
  /** How long it is kept, also across page loads. */
  keepMs: number;
}

/** Another node must save at least this much, and at least half of the round trip. */
const GAIN_MIN_MS = 20;
const SAMPLES = 3;
const PING_TIMEOUT_MS = 2000;
const CHOICE_MS = 10 * 60_000;
/**
 * A page that is still loading delays responses, which hides a nearer node. A measurement that finds none is therefore
 * kept for only this long, and each later one for three times as long as the one before.
 */
const FIRST_RETRY_MS = 2000;
/** How often the chosen node is checked. */
const CHECK_MS = 15_000;
const STORAGE_KEY = "reelmesh-nearest";

let choice: Choice | null = null;
/** The chosen node, once it has responded to this page. */
let confirmed: Measured | null = null;
const listeners = new Set<() => void>();
let isBusy = false;
let isFollowing = false;

/** `null` means the page's node. */
export function nearestNode(): Measured | null {
  return confirmed && currentOrigin() === location.origin ? confirmed : null;
}

export function useNearestNode(): Measured | null {
  return useSyncExternalStore((listener) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  }, nearestNode);
}

/** Stops using a node after a failure, until the next measurement. */
export function dropNearest(origin: string) {
  if (choice?.nearest?.origin === origin) remember(null, CHOICE_MS);
}

/** Pure: the fastest candidate, if it is clearly better than the page's node. */
export function clearlyNearest(homeMs: number, candidates: readonly Measured[]): Measured | null {
  const [best] = candidates.toSorted((a, b) => a.roundTripMs - b.roundTripMs);
  return best && best.roundTripMs <= Math.min(homeMs / 2, homeMs - GAIN_MIN_MS) ? best : null;
}

/** Starts measuring. Call it when the list of nodes has been loaded. */
export function followNearest(): Promise<void> {
  if (!isFollowing && remoteEndpoints().length > 0) {
    isFollowing = true;
    setInterval(() => document.hidden || void refresh(), CHECK_MS);
  }
  return refresh();
}

async function refresh() {
  if (isBusy) return;
  isBusy = true;
  await update(remoteEndpoints());
  isBusy = false;
}

async function update(candidates: readonly Endpoint[]) {
  if (candidates.length === 0) return setConfirmed(null);
  choice ??= stored();
  const home = { node: null, origin: location.origin };
  if (choice && Math.abs(Date.now() - choice.atMs) < choice.keepMs) {
    const { nearest } = choice;
    if (!nearest) return;
    const isListed = candidates.some(({ origin }) => origin === nearest.origin);
    // A disconnected node has uploads that the other doesn't know, so both must be connected.
    const [own, other] = isListed ? await Promise.all([ping(home), ping(nearest)]) : [];
    if (choice.nearest !== nearest) return;
    setConfirmed(own && other ? { ...nearest, acceptsUploads: other.acceptsUploads } : null);
    if (confirmed) return;
  }
  // At the same time, so that a busy browser slows all measurements alike.
  const [own, ...others] = await Promise.all([home, ...candidates].map(measure));
  const responding = others.filter((other) => other !== null);
  const nearest = own ? clearlyNearest(own.roundTripMs, responding) : null;
  const retryMs = choice?.nearest === null && choice.keepMs ? 3 * choice.keepMs : FIRST_RETRY_MS;
  const keepMs = nearest ? CHOICE_MS : Math.min(retryMs, CHOICE_MS);
  remember(nearest, keepMs);
  if (keepMs < CHECK_MS) setTimeout(() => void refresh(), keepMs);
}

/** The shortest of a few round trips; the first also opens the connection. */
async function measure(endpoint: Endpoint): Promise<Measured | null> {
  let best: Measured | null = null;
  for (let sample = 0; sample < SAMPLES; sample += 1) {
    const next = await ping(endpoint);
    if (!next) return null;
    if (!best || next.roundTripMs < best.roundTripMs) best = next;
  }
  return best;
}

/** `null` unless the node responds and has a majority. */
async function ping({ node, origin }: Endpoint): Promise<Measured | null> {
  try {
    const start = performance.now();
    const signal = AbortSignal.timeout(PING_TIMEOUT_MS);
    const response = await fetch(`${origin}${BASE_PATH}/api/v1/ping`, { cache: "no-store", signal });
    const roundTripMs = performance.now() - start;
    const { connected, accepts_uploads } = (await response.json()) as Ping;
    return response.ok && connected ? { node, origin, roundTripMs, acceptsUploads: accepts_uploads } : null;
  } catch {
    return null;
  }
}

function stored(): Choice | null {
  try {
    return JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "null") as Choice | null;
  } catch {
    return null;
  }
}

function setConfirmed(node: Measured | null) {
  confirmed = node;
  for (const listener of listeners) listener();
}

function remember(nearest: Measured | null, keepMs: number) {
  setConfirmed(nearest);
  choice = { nearest, atMs: Date.now(), keepMs };
  try {
    localStorage.setItem(STORAGE_KEY, JSON.stringify(choice));
  } catch {
    // The next page measures again.
  }
}
