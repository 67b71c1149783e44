// Actions on many videos. Requests run one after the other, to limit the load on the node.

import { zipSync } from "fflate";
import type { ExportFormat, Video } from "../../api/types";
import { EXPORT_VIDEOS_MAX, exportVideo, exportVideos } from "../../editing/timeline-export/api";
import { hasLogging } from "../../editing/timeline-export/logging";
import { listJobs, retryJob } from "../../render/api";
import { download } from "../../lib/download";

/** Whether a video has subclips, open comments or logging to export. */
export function isExportable(video: Video): boolean {
  return (video.clips ?? []).length > 0 || video.open_markers > 0 || hasLogging(video);
}

/**
 * Exports subclips as one file, or as an archive if there are too many videos for one file.
 * Returns what the format could not hold.
 */
export async function exportSubclips(videos: readonly Video[], format: ExportFormat): Promise<string> {
  // A list of markers is for the timeline of one video.
  const isForOne = format.endsWith("-markers");
  if (videos.length > 1 && videos.length <= EXPORT_VIDEOS_MAX && !isForOne) {
    const ids = videos.map(({ id }) => id);
    const { name, blob, remarks } = await exportVideos(ids, format);
    download(blob, name ?? `subclips.${format}`);
    return remarks;
  }
  const files: Record<string, Uint8Array> = {};
  const said = new Set<string>();
  for (const video of videos) {
    const { name, blob, remarks } = await exportVideo(video.id, format);
    if (remarks) said.add(remarks);
    const filename = name ?? `${video.filename.replace(/\.[^.]+$/, "")}.${format}`;
    if (videos.length === 1) {
      download(blob, filename);
      return remarks;
    }
    files[uniqueName(filename, files)] = new Uint8Array(await blob.arrayBuffer());
  }
  const bytes = zipSync(files, { level: 6 });
  download(new Blob([bytes as BlobPart], { type: "application/zip" }), `subclips-${format}.zip`);
  return [...said].join(" ");
}

/** Appends a number to names that are taken: cameras often use the same file names. */
export function uniqueName(name: string, taken: Record<string, unknown>): string {
  if (!(name in taken)) return name;
  const dot = name.lastIndexOf(".");
  const [stem, ending] = dot > 0 ? [name.slice(0, dot), name.slice(dot)] : [name, ""];
  for (let number = 2; ; number += 1) {
    const next = `${stem}-${number}${ending}`;
    if (!(next in taken)) return next;
  }
}

/** Retries the failed jobs of these videos and returns their number. */
export async function retryFailedJobs(videos: readonly Video[]): Promise<number> {
  let started = 0;
  for (const video of videos) {
    const { items } = await listJobs({ video: video.id, state: "failed" }, 200, null);
    for (const { id } of items.filter(({ failure }) => failure?.class !== "input")) {
      await retryJob(id);
      started += 1;
    }
  }
  return started;
}
