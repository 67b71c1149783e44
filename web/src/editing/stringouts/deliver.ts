// Renders a string-out if necessary, and then downloads it or saves it as a video.

import type { QueryClient } from "@tanstack/react-query";
import { at } from "../../api/endpoint";
import type { Stringout } from "../../api/types";
import { VIDEO } from "../../playback/video-page/strings";
import { notify } from "../../ui/notify";
import { cacheStringout, downloadUrl, fetchStringout, isMissing, renderStringout, saveAsVideo } from "./api";
import { STRINGOUTS as S } from "./strings";

export type Purpose = "download" | "saveAsVideo";

const POLL_MS = 1000;

const running = new Map<string, Promise<void>>();

/** Continues after its dialog is closed. A second call meanwhile joins the first, so nothing is saved twice. */
export function deliver(client: QueryClient, stringout: Stringout, purpose: Purpose): Promise<void> {
  const key = `${purpose} ${stringout.id}`;
  const result = running.get(key) ?? run(client, stringout, purpose).finally(() => running.delete(key));
  running.set(key, result);
  return result;
}

async function run(client: QueryClient, { id, status }: Stringout, purpose: Purpose): Promise<void> {
  if (status !== "ready") await render(client, id);
  if (purpose === "download") {
    Object.assign(document.createElement("a"), { href: at(downloadUrl(id)), download: "" }).click();
    return;
  }
  const video = await saveAsVideo(id);
  notify(S.saved(video.filename), { link: { name: S.open, to: `/videos/${video.id}` } });
}

async function render(client: QueryClient, id: string): Promise<void> {
  let latest = await renderStringout(id);
  cacheStringout(client, latest);
  while (latest.status !== "ready") {
    if (latest.status === "failed") throw new Error(latest.error?.message ?? VIDEO.renderFailed);
    if (latest.status === "virtual") throw new Error(S.changed);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    // Rendering continues while this node is unreachable.
    latest = await fetchStringout(id).catch((error: unknown) =>
      isMissing(error) ? Promise.reject(error) : latest,
    );
  }
}
