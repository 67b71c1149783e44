// Loads the scripts of all pages into the browser's cache, where they stay available when the node fails: scripts come
// only from the node of the page.

import { canMove } from "../api/endpoint";
import { withBase } from "../lib/basePath";

/** By then the first page is complete. */
const AFTER_MS = 5000;

let isDone = false;

export function cacheScripts() {
  if (isDone || !canMove()) return;
  isDone = true;
  setTimeout(() => void load().catch(() => undefined), AFTER_MS);
}

async function load() {
  const response = await fetch(withBase("/routes.json"));
  const { all } = (await response.json()) as { all: string[] };
  for (const file of all) await (await fetch(withBase(`/${file}`), { priority: "low" })).arrayBuffer();
}
