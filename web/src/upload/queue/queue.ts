// The uploads of this tab, over tus. They continue when the user leaves the upload page, and can resume after a reload.
//
// The state machine is in `session.ts`. This module adds the clock, the network and local storage.

import { useSyncExternalStore } from "react";
import { defaultOptions, DetailedError, Upload, type HttpResponse, type PreviousUpload } from "tus-js-client";
import { ApiError, UPLOADS_URL } from "../../api/client";
import { at, loadEndpoints, type Endpoint } from "../../api/endpoint";
import type { Problem } from "../../api/types";
import { UPLOAD } from "../strings";
import { addToCard, addUpload, expectRecording, placeOf, refreshPlace, type Place } from "../cards";
import { applyFirstFrame, firstFrames, typed } from "../firstFrame";
import { fileProjects } from "../project";
import { sendAhead } from "./indexFirst";
import { totalOf } from "./progress";
import { findResumable } from "./resumable";
import { withOrigin, nextEndpoint } from "./nodes";
import {
  isNodeGone,
  isRetryable,
  isStalled,
  isActive,
  openSession,
  startable,
  step,
  type Event,
  type Session,
} from "../session";
import { findDuplicate, hashOf, type Search } from "./duplicates";
import { clearSkipped, reportSkipped } from "../skipped";
import { onPendingFiles, publishSummary, takePendingFiles } from "../summary";
import { dropNearest } from "../../api/nearest";
import { handOver } from "./handOver";
import { sendFolder } from "../sequence/audio";
import { sequenceOf, type FoundSequence } from "../sequence/find";
import { tar, totalSize } from "../sequence/pack";
import { planUpload, type Plan } from "../sequence/plan";

/** One upload can fill the connection; the second one keeps it busy while the first one finishes. */
const PARALLEL_UPLOADS = 2;
/** Size of a request. Only limits what proxies buffer: after an interruption, the node knows its own offset. */
const CHUNK_BYTES = 32 * 1024 * 1024;
/** For proxies that reject larger requests: the default limit of nginx is 1 MiB. */
const SMALL_CHUNK_BYTES = 960 * 1024;
const TICK_MS = 500;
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

interface Entry {
  file: File;
  /** For a sequence, the upload of its current pack. */
  upload: Upload;
  /** The keys of the versions of this file that were added before it. */
  earlier: readonly string[];
  /** Set for a sequence, once the node has been asked for its frames. */
  plan: Plan | null;
  /** Number of starts. Work that began before the latest one is discarded. */
  starts: number;
  /** Where a new upload is created. */
  endpoint: string;
  search: Search | null;
  /** Whether the upload is at the nearest node instead of the page's. */
  isAtNearest: boolean;
}

let queue: Queue = { sessions: [], unfinished: [] };
const entries = new Map<string, Entry>();
/** The hashes of files that continue an earlier upload, whose data may have come from a faulty copy. */
const resumedHashes = new WeakMap<Upload, Promise<string | null>>();
/** Local storage may still list these uploads, which no longer exist. */
const goneUrls = new Set<string>();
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
  return queue.sessions;
}

export function placeOfSession(key: string): Place | null {
  const file = entries.get(key)?.file;
  return file ? placeOf(file) : null;
}

export function sequenceOfSession(key: string): FoundSequence | null {
  const file = entries.get(key)?.file;
  return file ? sequenceOf(file) : null;
}

/** Adds files to the queue. Returns the number of added files. */
export function addFiles(files: Iterable<File>): number {
  let added = 0;
  for (const file of files) {
    const place = placeOf(file);
    if (place && file.size === 0) {
      // Nothing to upload: the card only lists it.
      void addToCard(place, null).then((isAdded) => {
        if (!isAdded) reportSkipped([[`${place.name}/${place.path}`, "notAdded"]]);
      });
      continue;
    }
    firstFrames.set(file, typed.firstFrame);
    addFile(file, null);
    added += 1;
  }
  if (added > 0) void loadEndpoints();
  void schedule();
  return added;
}

/** Resumes an unfinished upload. Returns false if `file` is a different file. */
export async function resumeWith(unfinished: Unfinished, file: File): Promise<boolean> {
  if (file.name !== unfinished.filename || file.size !== unfinished.sizeBytes) return false;
  void loadEndpoints();
  const previous = await newUpload(file, "").findPreviousUploads();
  const match = previous.find(({ uploadUrl }) => uploadUrl === unfinished.previous.uploadUrl);
  if (!match) return false;
  addFile(file, match, unfinished.offsetBytes ?? 0);
  void schedule();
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
  entries.get(key)?.search?.stop();
  void entries.get(key)?.upload.abort();
  void schedule();
}

export function resume(key: string) {
  dispatch(key, { kind: "resume" });
  void schedule();
}

/** Removes an upload from the queue, and deletes an incomplete one on the node. */
export function remove(key: string) {
  const session = queue.sessions.find((each) => each.key === key);
  const entry = entries.get(key);
  entry?.search?.stop();
  entries.delete(key);
  update({ sessions: queue.sessions.filter((each) => each.key !== key) });
  if (entry && session && session.phase !== "done") void entry.upload.abort(true).catch(() => undefined);
  void schedule();
}

export function clearDone() {
  for (const { key, phase } of queue.sessions) if (phase === "done") entries.delete(key);
  update({ sessions: queue.sessions.filter(({ phase }) => phase !== "done") });
}

/** Empties the list. Only when nothing is under way. */
export function clearAll() {
  for (const { key } of queue.sessions) remove(key);
  clearSkipped();
}

/** Whether two files have the same place on a card, or else the same name, size and time, as a faulty copy does. */
function isVersionOf(a: File, b: File): boolean {
  if (a.name !== b.name || sequenceOf(a)?.folder !== sequenceOf(b)?.folder) return false;

  const [first, second] = [placeOf(a), placeOf(b)];
  if (first || second) return first?.key === second?.key && first?.path === second?.path;
  return a.size === b.size && a.lastModified === b.lastModified;
}

/** Versions of a file are uploaded one after the other, so that the last one is compared with the rest and wins. */
function waitsForEarlier({ key, phase }: Session): boolean {
  const earlier = entries.get(key)?.earlier ?? [];
  if (phase !== "queued" || earlier.length === 0) return false;

  return queue.sessions.some(
    (other) => earlier.includes(other.key) && (isActive(other) || other.phase === "paused"),
  );
}

function addFile(file: File, previous: PreviousUpload | null, sentBytes = 0) {
  const key = `upload-${nextKey++}`;
  const upload = newUpload(file, key);
  if (previous) resumeFrom(upload, file, previous);
  entries.set(key, {
    file,
    upload,
    earlier: [...entries].filter(([, other]) => isVersionOf(other.file, file)).map(([key]) => key),
    plan: null,
    starts: 0,
    endpoint: at(HOME_ENDPOINT),
    search: null,
    isAtNearest: false,
  });
  update({
    sessions: [...queue.sessions, openSession(key, file.name, file.size, sentBytes)],
    unfinished: queue.unfinished.filter(
      ({ previous: old }) => old.uploadUrl !== previous?.uploadUrl || !previous,
    ),
  });
}

/** The URL at this node: every node can continue every upload. */
function localUrl({ uploadUrl }: PreviousUpload): string | null {
  return uploadUrl && withOrigin(uploadUrl, location.origin);
}

function resumeFrom(upload: Upload, file: File, previous: PreviousUpload) {
  upload.resumeFromPreviousUpload(previous);
  resumeAt(upload, file, localUrl(previous));
}

function resumeAt(upload: Upload, file: File, url: string | null) {
  upload.url = url;
  resumedHashes.set(upload, hashOf(file).hash);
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
  return await hash.finally(() => clearInterval(timer));
}

/** With `plan`, the file is its first pack. */
function newUpload(file: File, key: string, plan?: Plan): Upload {
  let videoId: string | null = null;
  let ticket: string | null = null;
  let isIndexSent = false;
  /** The node that has just taken over the new upload. */
  let nearest: Endpoint | null = null;
  const place = placeOf(file);
  const project = fileProjects.get(file);
  // The progress of a sequence counts its frames, without the headers of the packs.
  const [storedBytes, frameBytes] = [plan?.storedBytes ?? 0, totalSize(plan?.packs[0] ?? [file])];
  return new Upload(file, {
    endpoint: HOME_ENDPOINT,
    // Like the default of the library, but independent of the current endpoint, which may change.
    fingerprint: ({ name, type, size, lastModified }: File) =>
      Promise.resolve(["tus-br", name, type, size, lastModified, HOME_ENDPOINT].join("-")),
    metadata: {
      filename: file.name,
      filetype: file.type || "application/octet-stream",
      // A recording that the card already has is added once its hash is known, which shows the node that it is the same.
      ...(place && !place.isStored && cardMetadata(place)),
      ...(project && { project }),
      ...(plan && { sequence: plan.video }),
    },
    // After a reload, a sequence resumes with the frames that the node lacks.
    storeFingerprintForResuming: !plan,
    chunkSize: CHUNK_BYTES,
    // Retries are controlled by `session.ts`.
    retryDelays: null,
    removeFingerprintOnSuccess: true,
    onUploadUrlAvailable: () => {
      if (nearest) moveToNearest(key, nearest);
      nearest = null;
      const uploadId = entries.get(key)?.upload.url?.split("/").at(-1);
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
      if (isIndexSent) return;
      isIndexSent = true;
      await sendAhead(url, file, ticket && isElsewhere ? { [TICKET_HEADER]: ticket } : {});
    },
    onAfterResponse: async (request, response: HttpResponse) => {
      videoId = response.getHeader("Reelmesh-Video-Id") || videoId;
      ticket = response.getHeader(TICKET_HEADER) || ticket;
      const isNew = request.getMethod() === "POST" && response.getStatus() === 201 && file.size > 0;
      const url = isNew && new URL(response.getHeader("Location") ?? "", request.getURL()).href;
      if (url) nearest = await handOver(url, ticket ? { [TICKET_HEADER]: ticket } : {});
    },
    onSuccess: async () => {
      if (plan) {
        plan.packs.shift();
        plan.storedBytes += frameBytes;
        return startPack(key, plan);
      }
      entries.get(key)?.search?.stop();
      // An upload that was created by another client may have no metadata for the card.
      if (place && videoId) await addUpload(file, place, videoId);
      if (videoId) applyFirstFrame(file, videoId);
      if (videoId) sendFolder(file, videoId);
      dispatch(key, { kind: "finish", videoId });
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

function cardMetadata({ key, name, path, files }: Place): Record<string, string> {
  return {
    card: key,
    cardName: name,
    cardPath: path,
    ...(files !== undefined && { cardFiles: String(files) }),
  };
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
    if (entry.upload.url) goneUrls.add(entry.upload.url);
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
  const at = queue.sessions.findIndex((session) => session.key === key);
  const old = queue.sessions[at];
  if (!old) return;
  const next = step(old, event);
  if (next !== old) update({ sessions: queue.sessions.with(at, next) });
}

function update(part: Partial<Queue>) {
  queue = { ...queue, ...part };
  const active = queue.sessions.filter(isActive);
  const { permille } = totalOf(queue.sessions);
  publishSummary({ active: active.length, listed: queue.sessions.length, permille });
  for (const listener of listeners) listener();
}

let ticker: ReturnType<typeof setInterval> | undefined;

/** Aborts stalled uploads and starts queued ones. Runs after each change, and periodically while uploads are active. */
function schedule() {
  const nowMs = Date.now();
  for (const session of queue.sessions) {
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
  const ready = queue.sessions.filter((session) => !waitsForEarlier(session));
  for (const session of startable(ready, nowMs, PARALLEL_UPLOADS)) {
    const { key } = session;
    if (isNodeGone(session)) moveToNextNode(key);
    dispatch(key, { kind: "start", atMs: nowMs });
    void start(key);
  }
  if (queue.sessions.some(isActive)) {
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
  const sequence = sequenceOf(entry.file);
  if (sequence && !entry.plan) return startSequence(key, entry, sequence);
  if (entry.earlier.length > 0 && entry.upload.url === null && !sequence) {
    await refreshPlace(entry.file);
    if (!isSending(key)) return;
    entry.upload = newUpload(entry.file, key);
  }
  const { upload } = entry;
  if (upload.url === null && !sequence) {
    // Resume automatically if an earlier upload of the same file is unfinished.
    const stored = await upload.findPreviousUploads().catch((): PreviousUpload[] => []);
    const previous = stored.find((each) => !goneUrls.has(localUrl(each) ?? "") && !isInUse(each.uploadUrl));
    if (!isSending(key)) return;
    if (previous) {
      resumeFrom(upload, entry.file, previous);
      update({
        unfinished: queue.unfinished.filter(({ previous: old }) => old.uploadUrl !== previous.uploadUrl),
      });
    } else {
      const url = await findResumable(entry.file);
      if (url && !isInUse(url)) resumeAt(upload, entry.file, url);
      else if (!isUploadForced(key)) await searchDuplicate(key, entry);
      if (!isSending(key)) return;
    }
  }
  // With both a URL and an endpoint, tus-js-client would create a new upload after any error, even one of a proxy.
  upload.options.endpoint = upload.url === null ? entry.endpoint : null;
  upload.start();
}

function idOf(uploadUrl: string | null): string | undefined {
  return uploadUrl?.split("/").at(-1);
}

/** Whether a file in the queue has this upload. A similar file that continued it would mix their bytes. */
function isInUse(uploadUrl: string | null): boolean {
  return [...entries.values()].some(({ upload }) => idOf(upload.url) === idOf(uploadUrl));
}

function isSending(key: string): boolean {
  return queue.sessions.find((session) => session.key === key)?.phase === "sending";
}

async function startSequence(key: string, entry: Entry, sequence: FoundSequence) {
  const starts = ++entry.starts;
  const isCurrent = () => entry.starts === starts && isSending(key);
  try {
    const plan = await planUpload(
      sequence,
      () => {
        if (!isCurrent()) throw new Error("The upload was stopped.");
        dispatch(key, { kind: "progress", atMs: Date.now(), sentBytes: 0 });
      },
      fileProjects.get(entry.file),
    );
    if (!isCurrent()) return;
    // A browser doesn't reveal full paths, so these could be the frames of another shot with the same names.
    if (plan.replaces)
      dispatch(key, { kind: "known", duplicate: { id: plan.video, filename: sequence.pattern } });
    if (isSending(key)) startPack(key, plan);
  } catch (error) {
    if (!isCurrent()) return;
    const retryable = error instanceof ApiError && error.status !== 409 && isRetryable(error.status);
    const problem = error instanceof Error ? error.message : String(error);
    dispatch(key, { kind: "broke", atMs: Date.now(), problem, retryable, answered: true });
  }
  schedule();
}

/** Uploads the next pack of a sequence, or finishes its session if there is none. */
function startPack(key: string, plan: Plan) {
  const entry = entries.get(key);
  if (!entry) return;
  const [frames] = plan.packs;
  if (!frames) {
    dispatch(key, { kind: "finish", videoId: plan.video });
    return schedule();
  }
  entry.plan = plan;
  entry.upload = newUpload(new File([tar(frames)], `${entry.file.name}.tar`), key, plan);
  // Each pack is created at the endpoint, and then handed over again.
  if (entry.isAtNearest) dispatch(key, { kind: "move", node: null });
  entry.isAtNearest = false;
  if (isSending(key)) void start(key);
}

function isUploadForced(key: string): boolean {
  return queue.sessions.find((session) => session.key === key)?.isForced ?? false;
}

/** Starts the search for a duplicate in the library, and waits for its head start. */
async function searchDuplicate(key: string, entry: Entry) {
  const search = findDuplicate(entry.file, (hash) => expectRecording(entry.file, hash));
  entry.search = search;
  const handled = search.found.then(async (duplicate) => {
    if (!duplicate || entries.get(key) !== entry) return;
    const place = placeOf(entry.file);
    // The existing video takes the place on the card. If that fails, upload the file after all.
    if (place && !(await addToCard(place, duplicate.id))) return;
    sendFolder(entry.file, duplicate.id);
    dispatch(key, { kind: "known", duplicate });
    if (queue.sessions.find((session) => session.key === key)?.phase !== "known") return;
    // Delete the uploaded part on the node.
    void entry.upload.abort(entry.upload.url !== null).catch(() => undefined);
    entry.upload = newUpload(entry.file, key);
    entry.isAtNearest = false;
    dispatch(key, { kind: "move", node: null });
    schedule();
  });
  // Adding a duplicate to its card takes a request. An upload created in the meantime would be left behind on the node.
  if (await search.headStart) await handled;
}

/** Loads unfinished uploads from local storage with their progress on the node, and removes expired ones. */
export async function findUnfinished() {
  const storage = defaultOptions.urlStorage;
  const stored = (await storage?.findAllUploads()) ?? [];
  const found = stored
    .filter(({ uploadUrl }) => uploadUrl !== null && !isInUse(uploadUrl))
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

onPendingFiles(addPendingFiles);
function addPendingFiles() {
  addFiles(takePendingFiles());
}
addPendingFiles();

addEventListener("beforeunload", (event) => {
  if (queue.sessions.some(isActive)) event.preventDefault();
});
// Retry at once, without waiting for the rest of the delay.
addEventListener("online", () => {
  for (const { key, phase } of queue.sessions) if (phase === "waiting") resume(key);
});
