// Requests and queries for string-outs.

import { useQuery, type QueryClient } from "@tanstack/react-query";
import { ApiError, BASE, encode, newIdempotencyKey, request } from "../../api/client";
import { usePolling } from "../../api/queries";
import type { NewStringoutItem, Page, Stringout, StringoutChange, Video } from "../../api/types";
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
export const trashStringout = (id: string) => request<void>("DELETE", pathOf(id));
export const restoreStringout = (id: string) => request<Stringout>("POST", `/trash${pathOf(id)}/restore`);
export const purgeStringout = (id: string) => request<void>("DELETE", `/trash${pathOf(id)}`);
export const renderStringout = (id: string) => request<Stringout>("POST", `${pathOf(id)}/render`);
export const saveAsVideo = (id: string) => request<Video>("POST", `${pathOf(id)}/video`);
export const downloadUrl = (id: string) => `${BASE}${pathOf(id)}/download`;
export const addItems = (
  id: string,
  items: NewStringoutItem[],
  before: number | null = null,
  idempotencyKey: string = newIdempotencyKey(),
) => request<Stringout>("POST", `${pathOf(id)}/items`, { body: { items, before }, idempotencyKey });

/** With the same `idempotencyKey`, items are added only once. */
export async function sendEdit(id: string, edit: Edit, idempotencyKey?: string): Promise<Stringout> {
  const path = `${pathOf(id)}/items`;
  switch (edit.kind) {
    case "change":
      return request("PATCH", `${path}/${edit.ids[0]}`, { body: edit.change });
    case "move":
      return request("POST", `${path}/move`, { body: { items: edit.ids, before: edit.before } });
    case "remove":
      return request("POST", `${path}/remove`, { body: { items: edit.ids } });
    case "restore":
      return addItems(id, edit.items, edit.before, idempotencyKey);
    case "pin":
      await addItems(id, edit.items, edit.ids[0], idempotencyKey);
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
