// Requests to the HTTP API. Every failure is an `ApiError` with a message for the user.

import { canRetry, fetchAnywhere } from "./endpoint";
import { parametersOf, type VideoFilter } from "../library/search/filter";
import type { PageParam } from "./pagination";
import { checkSession } from "./session";
import type { Page, Problem, Video } from "./types";
import { SHELL } from "../app/strings";
import { quoteCommands, withLocalDeadlines, withLocalTimes } from "../lib/format";
import { queryString, type Query } from "../lib/queryString";
import { readResponse, withBase } from "../lib/basePath";

export const BASE = withBase("/api/v1");

/** A rejected or failed request. `status` is 0 if there was no response. */
export class ApiError extends Error {
  readonly status: number;
  /** Stable identifier in lower case, such as `video_not_found`. */
  readonly code: string;

  constructor(status: number, code: string, message: string) {
    super(message);
    this.name = "ApiError";
    this.status = status;
    this.code = code;
  }
}

/** Whether a request failed because its `expected` value had been changed. */
export const isConflict = (error: unknown): boolean =>
  error instanceof ApiError && error.code === "changed_meanwhile";

interface Options {
  query?: Query;
  body?: unknown;
  signal?: AbortSignal | undefined;
  /** The request completes even if the page is closed before the response. */
  keepalive?: boolean;
  /** For a change that the caller may send again. */
  idempotencyKey?: string;
}

export async function request<T>(
  method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE",
  path: string,
  { query = {}, body, signal, keepalive = false, idempotencyKey }: Options = {},
): Promise<T> {
  const response = await send(method, path, query, {
    headers: {
      accept: "application/json",
      ...(body === undefined ? {} : { "content-type": "application/json" }),
      ...(idempotencyKey === undefined ? {} : { "idempotency-key": idempotencyKey }),
    },
    body: body === undefined ? null : JSON.stringify(body),
    keepalive,
    ...(signal ? { signal } : {}),
  });
  if (response.status === 204 || response.headers.get("content-length") === "0") return undefined as T;
  const type = response.headers.get("content-type") ?? "";
  if (!type.includes("json")) {
    if (method !== "GET") return undefined as T;
    throw new ApiError(response.status, "unexpected_answer", SHELL.notANode);
  }
  return (await readResponse(response)) as T;
}

export function newIdempotencyKey(): string {
  // `randomUUID` is missing in pages without TLS.
  return Array.from(crypto.getRandomValues(new Uint32Array(4)), (part) => part.toString(36)).join("-");
}

/** With this header, a change takes effect once, at however many nodes it is tried. */
function repeatableHeaders(headers: HeadersInit | undefined): Headers {
  const all = new Headers(headers);
  if (!all.has("idempotency-key")) all.set("idempotency-key", newIdempotencyKey());
  return all;
}

/** Sends a request, and throws an `ApiError` unless the response is successful. */
export async function send(method: string, path: string, query: Query, init: RequestInit): Promise<Response> {
  const text = queryString(query);
  const isChange = method !== "GET";
  const isRepeatable = !isChange || canRetry(method, path);
  const headers = isChange && isRepeatable ? { headers: repeatableHeaders(init.headers) } : {};
  const url = `${BASE}${path}${text ? `?${text}` : ""}`;
  let response: Response;
  try {
    response = await fetchAnywhere(url, { method, ...init, ...headers }, isRepeatable);
  } catch (cause) {
    if (init.signal?.aborted) throw cause;
    throw new ApiError(0, "unreachable", SHELL.unreachable);
  }
  if (response.status === 401) void checkSession();
  if (!response.ok) throw await problemOf(response);
  return response;
}

async function problemOf(response: Response): Promise<ApiError> {
  const fallback = SHELL.rejected(`${response.status} ${response.statusText}`);
  try {
    const problem = (await response.json()) as Partial<Problem>;
    const message = quoteCommands(problem.detail || problem.title || fallback);
    return new ApiError(
      response.status,
      problem.code ?? "unknown",
      response.status === 503 ? withLocalTimes(message, Date.now()) : withLocalDeadlines(message),
    );
  } catch {
    return new ApiError(response.status, "unknown", fallback);
  }
}

export const encode = (id: string) => encodeURIComponent(id);

export function listVideos(filter: VideoFilter, limit: number, at: PageParam, signal?: AbortSignal) {
  const place = typeof at === "number" ? { offset: at } : { cursor: at };
  return request<Page<Video>>("GET", "/videos", {
    query: { ...parametersOf(filter), limit, ...place },
    signal,
  });
}

export function deleteVideo(id: string, keepalive = false) {
  return request<void>("DELETE", `/videos/${encode(id)}`, { keepalive });
}

export const EVENTS_URL = `${BASE}/events`;
export const UPLOADS_URL = `${BASE}/uploads`;
