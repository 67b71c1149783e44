// The uploads of this tab, over tus. They continue when the user leaves the upload page, and can resume after a reload.
//
// The state machine is in `session.ts`. This module adds the clock, the network and local storage.

import { useSyncExternalStore } from "react";
import { defaultOptions, DetailedError, Upload, type HttpResponse, type PreviousUpload } from "tus-js-client";
import { ApiError, UPLOADS_URL } from "../../api/client";
import { at, loadEndpoints, type Endpoint } from "../../api/endpoint";
import type { Problem, Video } from "../../api/types";
import { UPLOAD } from "../strings";
import { applyFirstFrame } from "../firstFrame";
import { sendAhead } from "./indexFirst";
import { totalOf } from "./progress";
import { findResumable } from "./resumable";
import { SessionTable } from "./table";
import { withOrigin, nextEndpoint } from "./nodes";
import {
  isNodeGone,
  isRetryable,
  isStalled,
  openSession,
  startable,
  step,
  type Event,
  type Session,
} from "../session";
import { hashOf, UNREADABLE_HASH } from "./hash";
import { clearSkipped } from "../skipped";
import { publishSummary } from "../summary";
import { dropNearest } from "../../api/nearest";
import { handOver } from "./handOver";
import { batches, tar, totalSize } from "../sequence/pack";
import { confirmShot, openShot, type Shot } from "../sequence/shot";
import { messageOf } from "../../lib/errors";

/** One upload can fill the connection; the second one keeps it busy while the first one finishes. */
const PARALLEL_UPLOADS = 2;
/** Size of a request. Only limits what proxies buffer: after an interruption, the node knows its own offset. */
const CHUNK_BYTES = 32 * 1024 * 1024;
/** For proxies that reject larger requests: the default limit of nginx is 1 MiB. */
const SMALL_CHUNK_BYTES = 960 * 1024;
const TICK_MS = 500;
/** The progress of a longer queue is shown once per tick, because that reads every session. */
const SHORT_QUEUE_MAX = 200;
/** The endpoint of this page, used until it stops responding. */
const HOME_ENDPOINT = new URL(UPLOADS_URL, location.href).href;
/** Authorises the upload at other nodes, where this browser is not signed in. */
const TICKET_HEADER = "Reelmesh-Upload-Ticket";
/** The node discards an upload that ends with another hash. */
const HASH_HEADER = "Reelmesh-Blake3";

/** An unfinished upload from an earlier visit. */
export interface Unfinished {
  key: string;
  filename: string;
  sizeBytes: number;
  /** Bytes stored on the node; `null` until it responds. */
  offsetBytes: number | null;
  previous: PreviousUpload;
}

export interface Queue {
  sessions: readonly Session[];
  unfinished: readonly Unfinished[];
}

/** A file or a shot that a plan says to send. */
export interface Job {
  /** For a shot, its unsent frames back to back. */
  file: File;
  /** The tus metadata that says where it goes. */
  metadata: Record<string, string>;
  /** The name of the dropped folder that it is in. */
  folder?: string | null;
  /** The ID of its card. */
  card?: string | null;
  /** The folder that it was dropped into. */
  into?: string | null;
  firstFrame?: number;
  shot?: Shot;
}

interface Sequence {
  video: string;
  /** The frames of each pack that is still to be sent. */
  packs: File[][];
  /** Size of the frames that have been sent. */
  storedBytes: number;
}

interface Entry extends Job {
  /** For a sequence, the upload of its current pack. */
  upload: Upload;
  /** Set for a shot, once it has been opened. */
  sequence: Sequence | null;
  /** Number of starts. Work that began before the latest one is discarded. */
  starts: number;
  /** Where a new upload is created. */
  endpoint: string;
  /** Whether the upload is at the nearest node instead of the page's. */
  isAtNearest: boolean;
}

const table = new SessionTable();
/** The state that is shown, which can be a tick behind `table`. */
let queue: Queue = { sessions: [], unfinished: [] };
const entries = new Map<string, Entry>();
/** The hashes of files that continue an earlier upload, whose data may have come from a faulty copy. */
const resumedHashes = new WeakMap<Upload, Promise<string | null>>();
/** The IDs of the uploads that files in this tab have used. No other file may continue them. */
const usedUploads = new Set<string | undefined>();
const listeners = new Set<() => void>();
let nextKey = 1;

export function useQueue(): Queue {
  return useSyncExternalStore(
    (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    () => queue,
  );
}

export function sessions(): readonly Session[] {
  return table.list();
}

export function jobOf(key: string): Job | undefined {
  return entries.get(key);
}

/** The IDs of the cards that still have files to upload. */
export function unfinishedCards(all: readonly Session[]): Set<Job["card"]> {
  return new Set(all.filter(({ phase }) => phase !== "done").map(({ key }) => jobOf(key)?.card));
}

/** Jobs run side by side. `ingest/order.ts` keeps two versions of a file from being queued together. */
export function addJobs(jobs: readonly Job[]) {
  if (jobs.length === 0) return;
  void loadEndpoints();

  append(jobs.map((job) => addEntry(job, null)));
  schedule();
}

/** Lists files that need no upload of their own. */
export function addFinished(files: readonly { file: File; video: string | null; isDuplicate: boolean }[]) {
  const finished = files.map(({ file, video, isDuplicate }) =>
    step(openSession(newKey(), file.name, file.size), { kind: "finish", videoId: video, isDuplicate }),
  );
  append(finished);
}

/** Resumes an unfinished upload. Returns false if `file` is a different file. */
export async function resumeWith(unfinished: Unfinished, file: File): Promise<boolean> {
  if (file.name !== unfinished.filename || file.size !== unfinished.sizeBytes) return false;
  void loadEndpoints();
  const { metadata } = unfinished.previous;
  const job = { file, metadata, folder: metadata["cardName"] ?? null };
  const previous = await newUpload(job, "").findPreviousUploads();
  const match = previous.find(({ uploadUrl }) => uploadUrl === unfinished.previous.uploadUrl);
  if (!match) return false;

  append([addEntry(job, match, unfinished.offsetBytes ?? 0)]);
  schedule();
  return true;
}

/** Deletes an unfinished upload, also on the node. */
export async function discard(unfinished: Unfinished) {
  update({ unfinished: queue.unfinished.filter(({ key }) => key !== unfinished.key) });
  await defaultOptions.urlStorage?.removeUpload(unfinished.key);
  const url = localUrl(unfinished.previous);
  if (url) await Upload.terminate(url).catch(() => undefined);
}

export function pause(key: string) {
  dispatch(key, { kind: "pause" });
  void entries.get(key)?.upload.abort();
  void schedule();
}

export function resume(key: string) {
  dispatch(key, { kind: "resume" });
  void schedule();
}

/** Removes an upload from the queue, and deletes an incomplete one on the node. */
export function remove(key: string) {
  void removeAll([key]);
}

/** Like `remove`. It resolves when the node has responded. */
export async function removeAll(keys: readonly string[]) {
  const deletions = keys.map((key) => {
    const upload = table.get(key)?.phase === "done" ? undefined : entries.get(key)?.upload;
    entries.delete(key);
    table.delete(key);
    return upload?.abort(true);
  });
  updateSoon();
  schedule();

  // An upload that can't be deleted expires.
  await Promise.allSettled(deletions);
}

export function clearDone() {
  for (const { key } of table.list().filter(({ phase }) => phase === "done")) {
    entries.delete(key);
    table.delete(key);
  }
  update();
}

/** Empties the list. Only when nothing is under way. */
export function clearAll() {
  clearDone();
  for (const { key } of table.list()) remove(key);
  clearSkipped();
}

const newKey = () => `upload-${nextKey++}`;

const idOf = (url: string | null) => url?.split("/").at(-1);

function destinationOf({ project, card, cardPath, intake }: Job["metadata"]): string {
  return JSON.stringify([project, card, cardPath, intake]);
}

/** New sessions are shown at once, so that their folder never seems complete. */
function append(added: readonly Session[]) {
  for (const session of added) table.put(session);
  update();
}

function addEntry(job: Job, previous: PreviousUpload | null, sentBytes = 0): Session {
  const key = newKey();
  const upload = newUpload(job, key);
  if (previous) resumeFrom(upload, job.file, previous);
  entries.set(key, {
    ...job,
    upload,
    sequence: null,
    starts: 0,
    endpoint: at(HOME_ENDPOINT),
    isAtNearest: false,
  });
  return openSession(key, job.file.name, job.file.size, sentBytes);
}

/** The URL at this node: every node can continue every upload. */
function localUrl({ uploadUrl }: PreviousUpload): string | null {
  return uploadUrl && withOrigin(uploadUrl, location.origin);
}

function resumeFrom(upload: Upload, file: File, previous: PreviousUpload) {
  upload.resumeFromPreviousUpload(previous);
  resumeAt(upload, file, localUrl(previous));
  update({
    unfinished: queue.unfinished.filter(({ previous: old }) => old.uploadUrl !== previous.uploadUrl),
  });
}

function resumeAt(upload: Upload, file: File, url: string | null) {
  upload.url = url;
  usedUploads.add(idOf(url));
  resumedHashes.set(upload, hashOf(file));
}

/** The hash for the request at `offset`, if that completes a resumed upload. */
async function finalHash(key: string, offset: number): Promise<string | null> {
  const entry = entries.get(key);
  const hash = entry && resumedHashes.get(entry.upload);
  if (!entry || !hash || offset + CHUNK_BYTES < entry.file.size) return null;
  // Waiting for the hash is not a stall.
  const timer = setInterval(
    () => dispatch(key, { kind: "progress", atMs: Date.now(), sentBytes: offset }),
    TICK_MS,
  );
  return (await hash.finally(() => clearInterval(timer))) ?? UNREADABLE_HASH;
}

/** With `sequence`, the file is its first pack. */
function newUpload({ file, metadata, firstFrame }: Job, key: string, sequence?: Sequence): Upload {
  let isDuplicate = false;
  let isHashSent = false;
  let videoId: string | null = null;
  let ticket: string | null = null;
  let isIndexSent = false;
  /** The node that has just taken over the new upload. */
  let nearest: Endpoint | null = null;
  // The progress of a sequence counts its frames, without the headers of the packs.
  const [storedBytes, frameBytes] = [sequence?.storedBytes ?? 0, totalSize(sequence?.packs[0] ?? [file])];
  return new Upload(file, {
    endpoint: HOME_ENDPOINT,
    // Like the default of the library, but independent of the current endpoint, which may change.
    fingerprint: ({ name, type, size, lastModified }: File) =>
      Promise.resolve(["tus-br", name, type, size, lastModified, HOME_ENDPOINT].join("-")),
    metadata: {
      filename: file.name,
      filetype: file.type || "application/octet-stream",
      ...metadata,
      ...(sequence && { sequence: sequence.video }),
    },
    // After a reload, a sequence resumes with the frames that the node lacks.
    storeFingerprintForResuming: !sequence,
    chunkSize: CHUNK_BYTES,
    // Retries are controlled by `session.ts`.
    retryDelays: null,
    removeFingerprintOnSuccess: true,
    onUploadUrlAvailable: () => {
      if (nearest) moveToNearest(key, nearest);
      nearest = null;
      const uploadId = entries.get(key)?.upload.url?.split("/").at(-1);
      usedUploads.add(uploadId);
      if (uploadId) dispatch(key, { kind: "created", uploadId });
    },
    onProgress: (sent) =>
      dispatch(key, {
        kind: "progress",
        atMs: Date.now(),
        sentBytes: storedBytes + Math.min(sent, frameBytes),
      }),
    onBeforeRequest: async (request) => {
      const url = request.getURL();
      const isElsewhere = new URL(url).origin !== location.origin;
      if (ticket && isElsewhere) request.setHeader(TICKET_HEADER, ticket);
      if (request.getMethod() !== "PATCH") return;
      const hash = await finalHash(key, Number(request.getHeader("Upload-Offset")));
      if (hash) request.setHeader(HASH_HEADER, hash);
      isHashSent ||= hash !== null;
      if (isIndexSent) return;
      isIndexSent = true;
      await sendAhead(url, file, ticket && isElsewhere ? { [TICKET_HEADER]: ticket } : {});
    },
    onAfterResponse: async (request, response: HttpResponse) => {
      videoId = response.getHeader("Reelmesh-Video-Id") || videoId;
      isDuplicate ||= response.getHeader("Reelmesh-Duplicate") === "?1";
      ticket = response.getHeader(TICKET_HEADER) || ticket;
      const isNew = request.getMethod() === "POST" && response.getStatus() === 201 && file.size > 0;
      const url = isNew && new URL(response.getHeader("Location") ?? "", request.getURL()).href;
      if (url) nearest = await handOver(url, ticket ? { [TICKET_HEADER]: ticket } : {});
    },
    onSuccess: () => {
      if (sequence) {
        sequence.packs.shift();
        sequence.storedBytes += frameBytes;
        return startPack(key, sequence);
      }

      const entry = entries.get(key);
      if (entry && resumedHashes.has(entry.upload) && !isHashSent) {
        // The earlier upload was already complete, so nothing shows that it had this file's content.
        entry.upload = newUpload(entry, key);
        return void start(key);
      }

      if (videoId) void applyFirstFrame(file.name, videoId, firstFrame);
      dispatch(key, { kind: "finish", videoId, isDuplicate });
      void schedule();
    },
    onError: (error) => {
      const request = error instanceof DetailedError ? error.originalRequest : null;
      const response = error instanceof DetailedError ? error.originalResponse : null;
      const status = response?.getStatus() ?? null;
      const message = errorDetail(response?.getBody() ?? "");
      const retryable = isRetryable(status) || isRecovered(key, request?.getMethod(), status, message);
      const problem = message ?? messageFor(status);
      dispatch(key, { kind: "broke", atMs: Date.now(), problem, retryable, answered: Boolean(status) });
      void schedule();
    },
  });
}

function moveToNearest(key: string, { node, origin }: Endpoint) {
  const entry = entries.get(key);
  if (!entry?.upload.url) return;
  entry.upload.url = withOrigin(entry.upload.url, origin);
  entry.isAtNearest = true;
  dispatch(key, { kind: "move", node });
}

/** Adapts the upload to some errors. Returns whether a retry can then succeed. */
function isRecovered(key: string, method: string | undefined, status: number | null, message: string | null) {
  const entry = entries.get(key);
  if (!entry) return false;
  const { options } = entry.upload;
  if (status === 413 && message === null && options.chunkSize !== SMALL_CHUNK_BYTES) {
    options.chunkSize = SMALL_CHUNK_BYTES;
    return true;
  }
  // The earlier data came from another file, and the node has discarded it.
  if (method === "PATCH" && (status === 404 || status === 410) && resumedHashes.has(entry.upload))
    return true;
  // The upload expired or was deleted in the meantime: start from the beginning.
  const isGone = method === "HEAD" && (status === 404 || status === 410);
  const isHere = entry.upload.url?.startsWith(HOME_ENDPOINT) ?? false;
  if (isGone && isHere) {
    resumedHashes.delete(entry.upload);
    entry.upload.url = null;
  }
  return isGone && isHere;
}

/** The error message of a node; `null` if the response is from a proxy. */
function errorDetail(body: string): string | null {
  try {
    return (JSON.parse(body) as Partial<Problem>).detail ?? null;
  } catch {
    return null;
  }
}

/** The error message if none came from a node. */
function messageFor(status: number | null): string {
  if (!status) return UPLOAD.lost;
  if (status === 413) return UPLOAD.tooLarge;
  return [502, 503, 504].includes(status) ? UPLOAD.noNode(status) : UPLOAD.rejected(status);
}

function dispatch(key: string, event: Event) {
  const old = table.get(key);
  if (!old) return;
  const next = step(old, event);
  if (next === old) return;

  table.put(next);
  updateSoon();
}

let updateTimer: ReturnType<typeof setTimeout> | undefined;

function updateSoon() {
  if (table.size <= SHORT_QUEUE_MAX) update();
  else updateTimer ??= setTimeout(() => update(), TICK_MS);
}

function update({ unfinished }: Pick<Queue, "unfinished"> = queue) {
  clearTimeout(updateTimer);
  updateTimer = undefined;

  queue = { sessions: table.list(), unfinished };
  const { permille } = totalOf(queue.sessions);
  publishSummary({ active: table.activeCount, listed: table.size, permille });
  for (const listener of listeners) listener();
}

let ticker: ReturnType<typeof setInterval> | undefined;

/** Aborts stalled uploads and starts queued ones. Runs after each change, and periodically while uploads are active. */
function schedule() {
  const nowMs = Date.now();
  for (const session of table.front()) {
    if (!isStalled(session, nowMs)) continue;
    void entries.get(session.key)?.upload.abort();
    dispatch(session.key, {
      kind: "broke",
      atMs: nowMs,
      problem: UPLOAD.stalled,
      retryable: true,
      answered: false,
    });
  }
  for (const session of startable(table.front(), nowMs, PARALLEL_UPLOADS)) {
    const { key } = session;
    if (isNodeGone(session)) moveToNextNode(key);
    dispatch(key, { kind: "start", atMs: nowMs });
    void start(key);
  }
  if (table.activeCount > 0) {
    ticker ??= setInterval(schedule, TICK_MS);
  } else {
    clearInterval(ticker);
    ticker = undefined;
  }
}

/** Continues the upload at another node, since this one does not respond. */
function moveToNextNode(key: string) {
  const entry = entries.get(key);
  if (!entry) return;
  const { upload, endpoint } = entry;
  const { origin } = new URL(upload.url ?? endpoint);
  const next = entry.isAtNearest ? { node: null, origin: location.origin } : nextEndpoint(origin);
  if (entry.isAtNearest) dropNearest(origin);
  entry.isAtNearest = false;
  if (!next) return;
  entry.endpoint = withOrigin(endpoint, next.origin);
  if (upload.url !== null) upload.url = withOrigin(upload.url, next.origin);
  dispatch(key, { kind: "move", node: next.node });
}

async function start(key: string) {
  const entry = entries.get(key);
  if (!entry) return;
  const { upload, shot } = entry;
  if (shot && !entry.sequence?.packs.length) return advanceShot(key, entry, shot);

  if (upload.url === null && !shot) {
    await resumeEarlier(entry);
    if (!isSending(key)) return;
  }
  // With both a URL and an endpoint, tus-js-client would create a new upload after any error, even one of a proxy.
  upload.options.endpoint = upload.url === null ? entry.endpoint : null;
  upload.start();
}

/** Continues an unfinished upload of a similar file to the same destination. The node verifies the whole hash. */
async function resumeEarlier({ upload, file, metadata, card, into }: Entry) {
  const isFree = (url: string | null) => !usedUploads.has(idOf(url));
  const stored = await upload.findPreviousUploads().catch((): PreviousUpload[] => []);
  const previous = stored.find(
    (each) => isFree(each.uploadUrl) && destinationOf(each.metadata) === destinationOf(metadata),
  );
  if (previous) return resumeFrom(upload, file, previous);

  const hasDestination = ({ project, cards, folder_id }: Video) =>
    project === metadata["project"] &&
    (card
      ? cards.some((slot) => slot.card === card && slot.path === metadata["cardPath"])
      : cards.length === 0 && (folder_id ?? project) === (into ?? project));
  const url = await findResumable(file, (url, video) => isFree(url) && hasDestination(video));
  if (url && isFree(url)) resumeAt(upload, file, url);
}

function isSending(key: string): boolean {
  return table.get(key)?.phase === "sending";
}

/** Opens a shot before its first pack, or finishes it after its last. */
async function advanceShot(key: string, entry: Entry, shot: Shot) {
  const starts = ++entry.starts;
  const isCurrent = () => entry.starts === starts && isSending(key);
  const { sequence } = entry;
  const onProgress = () => {
    if (!isCurrent()) throw new Error("The upload was stopped.");
    dispatch(key, { kind: "progress", atMs: Date.now(), sentBytes: sequence?.storedBytes ?? 0 });
  };

  try {
    if (sequence) {
      await confirmShot(shot, sequence.video, onProgress);
      dispatch(key, { kind: "finish", videoId: sequence.video });
    } else {
      const { video, replaces } = await openShot(shot, onProgress);
      if (!isCurrent()) return;
      // A browser doesn't reveal full paths, so these could be the frames of another shot with the same names.
      if (replaces) dispatch(key, { kind: "known", duplicate: { id: video, filename: shot.pattern } });
      if (isSending(key)) startPack(key, { video, packs: batches(shot.unsent), storedBytes: 0 });
    }
  } catch (error) {
    if (!isCurrent()) return;
    const retryable = error instanceof ApiError && error.status !== 409 && isRetryable(error.status);
    const problem = messageOf(error);
    dispatch(key, { kind: "broke", atMs: Date.now(), problem, retryable, answered: true });
  }
  schedule();
}

/** Uploads the next pack of a sequence, or finishes its session if there is none. */
function startPack(key: string, sequence: Sequence) {
  const entry = entries.get(key);
  if (!entry) return;
  entry.sequence = sequence;
  const [frames] = sequence.packs;
  if (frames) {
    const file = new File([tar(frames)], `${entry.file.name}.tar`);
    entry.upload = newUpload({ file, metadata: entry.metadata }, key, sequence);
  } else {
    // Cancelling the session must not delete the finished pack.
    entry.upload.url = null;
  }
  // Each pack is created at the endpoint, and then handed over again.
  if (entry.isAtNearest) dispatch(key, { kind: "move", node: null });
  entry.isAtNearest = false;
  if (isSending(key)) void start(key);
}

/** Loads unfinished uploads from local storage with their progress on the node, and removes expired ones. */
export async function findUnfinished() {
  const storage = defaultOptions.urlStorage;
  const stored = (await storage?.findAllUploads()) ?? [];
  const activeIds = new Set([...entries.values()].map(({ upload }) => idOf(upload.url)));
  const found = stored
    .filter(({ uploadUrl }) => uploadUrl !== null && !activeIds.has(idOf(uploadUrl)))
    .map((previous) => ({
      key: previous.urlStorageKey,
      filename: previous.metadata["filename"] ?? UPLOAD.unnamed,
      sizeBytes: previous.size ?? 0,
      offsetBytes: null,
      previous,
    }));
  update({ unfinished: found });
  await Promise.all(
    found.map(async ({ key, previous }) => {
      const response = await fetch(localUrl(previous) ?? "", {
        method: "HEAD",
        headers: { "Tus-Resumable": "1.0.0" },
      }).catch(() => null);
      if (!response) return;
      const offset = Number(response.headers.get("Upload-Offset") ?? NaN);
      const isGone = response.status === 404 || response.status === 410 || offset === previous.size;
      if (isGone) await storage?.removeUpload(key);
      update({
        unfinished: isGone
          ? queue.unfinished.filter((each) => each.key !== key)
          : queue.unfinished.map((each) =>
              each.key === key && Number.isFinite(offset) ? { ...each, offsetBytes: offset } : each,
            ),
      });
    }),
  );
}

addEventListener("beforeunload", (event) => {
  if (table.activeCount > 0) event.preventDefault();
});
// Retry at once, without waiting for the rest of the delay.
addEventListener("online", () => {
  for (const { key, phase } of table.list()) if (phase === "waiting") resume(key);
});
