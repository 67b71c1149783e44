// Requests and queries for string-outs.

import { useQuery, type QueryClient } from "@tanstack/react-query";
import { ApiError, BASE, encode, newIdempotencyKey, request } from "../../api/client";
import { usePolling } from "../../api/queries";
import type { Body, NewStringoutItem, Page, Stringout, StringoutChange, Video } from "../../api/types";
import type { Edit } from "./edits";

type Filter = { project?: string; video?: string; trashed?: boolean };

const pathOf = (id: string) => `/stringouts/${encode(id)}`;

export const listStringouts = (query: Filter, signal?: AbortSignal) =>
  request<Page<Stringout>>("GET", "/stringouts", { query, signal });
export const fetchStringout = (id: string, signal?: AbortSignal) =>
  request<Stringout>("GET", pathOf(id), { signal });
export const createStringout = (body: {
  name: string;
  project?: string | undefined;
  items: NewStringoutItem[];
}) => request<Stringout>("POST", "/stringouts", { body });
export const changeStringout = (id: string, body: StringoutChange) =>
  request<Stringout>("PATCH", pathOf(id), { body });
export const trashStringout = (id: string, expected?: string) =>
  request<void>("DELETE", pathOf(id), { query: { expected } });
export const restoreStringout = (id: string) => request<Stringout>("POST", `/trash${pathOf(id)}/restore`);
export const purgeStringout = (id: string) => request<void>("DELETE", `/trash${pathOf(id)}`);
export const renderStringout = (id: string) => request<Stringout>("POST", `${pathOf(id)}/render`);
export const saveAsVideo = (id: string) => request<Video>("POST", `${pathOf(id)}/video`);
export const downloadUrl = (id: string) => `${BASE}${pathOf(id)}/download`;
export const fetchCues = (id: string, language: string | null, signal?: AbortSignal) =>
  request<Page<Body<"StringoutCue">>>("GET", `${pathOf(id)}/transcript`, { query: { language }, signal });
export const addItems = (id: string, items: NewStringoutItem[]) =>
  sendEdit(id, { kind: "restore", ids: [], items, before: null });

export interface Attempt {
  /** With the same key, the edit is applied only once. */
  idempotencyKey?: string;
  /** The edit fails unless the string-out has this revision. */
  expected?: string | undefined;
}

export async function sendEdit(id: string, edit: Edit, attempt: Attempt = {}): Promise<Stringout> {
  const { idempotencyKey = newIdempotencyKey(), expected } = attempt;
  const send = (method: "POST" | "PATCH", path: string, body: unknown) =>
    request<Stringout>(method, `${pathOf(id)}/items${path}`, { body, query: { expected }, idempotencyKey });
  switch (edit.kind) {
    case "change":
      return send("PATCH", `/${edit.ids[0]}`, edit.change);
    case "move":
      return send("POST", "/move", { items: edit.ids, before: edit.before });
    case "remove":
      return send("POST", "/remove", { items: edit.ids });
    case "restore":
      return send("POST", "", { items: edit.items, before: edit.before });
    case "pin":
      await send("POST", "", { items: edit.items, before: edit.ids[0] });
      return sendEdit(id, { kind: "remove", ids: edit.ids });
  }
}

/** 400 is a malformed ID. */
export const isMissing = (error: unknown) => error instanceof ApiError && [400, 404].includes(error.status);

export function useStringouts(filter: Filter = {}) {
  return useQuery({
    queryKey: ["stringouts", filter],
    queryFn: ({ signal }) => listStringouts(filter, signal),
    refetchInterval: usePolling(),
    staleTime: 0,
  });
}

export function useStringout(id: string) {
  return useQuery({
    queryKey: ["stringout", id],
    queryFn: ({ signal }) => fetchStringout(id, signal),
    refetchInterval: usePolling(),
    staleTime: 0,
  });
}

/** Caches the response to a change. */
export function cacheStringout(client: QueryClient, stringout: Stringout): void {
  const queryKey = ["stringout", stringout.id];
  client.setQueryData(queryKey, stringout);
  // A request that started before the change could overwrite it, so restart that request.
  void client.invalidateQueries({ queryKey, fetchStatus: "fetching" });
}
