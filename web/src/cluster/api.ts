// Requests for nodes, join tokens and the format level.

import { encode, request } from "../api/client";
import type { ClusterAlert, ClusterLevel, JoinToken, Node, Page } from "../api/types";

/** Validity of join tokens created on the page. */
const TOKEN_VALID_S = 3600;

export function createToken(role: string) {
  return request<JoinToken>("POST", "/tokens", { body: { role, valid_for_s: TOKEN_VALID_S } });
}

export function fetchNode(name: string, signal?: AbortSignal) {
  return request<Node>("GET", `/nodes/${encode(name)}`, { signal });
}

export function drainNode(name: string, draining: boolean) {
  return request<Node>("POST", `/nodes/${encode(name)}/drain`, { body: { draining } });
}

/** `isLost`: gives up the originals that only this node has. */
export function removeNode(name: string, isLost: boolean) {
  return request<void>("DELETE", `/nodes/${encode(name)}`, { query: { lost: isLost || null } });
}

export function listNodes(signal?: AbortSignal) {
  return request<Page<Node>>("GET", "/nodes", { signal });
}

export function listAlerts(signal?: AbortSignal) {
  return request<Page<ClusterAlert>>("GET", "/alerts", { signal });
}

export function fetchLevel(signal?: AbortSignal) {
  return request<ClusterLevel>("GET", "/cluster/level", { signal });
}
