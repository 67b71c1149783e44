// Pure: the file names of exports.

import type { ExportFormat, FrameRate, Video } from "../../api/types";
import { timecodeAt } from "../../playback/timecode";

export const stemOf = (filename: string) => filename.replace(/\.[^.]+$/, "");

/** Several formats share an extension, so a format for one NLE adds its name, as in `A001_resolve-markers.edl`. */
export function exportName(name: string, format: ExportFormat): string {
  if (!format.includes("-")) return name;
  return name.replace(/(\.[^.]+)?$/, `_${format.replace("fcpxml-", "")}$1`);
}

/** The name has the source timecode, or the frame number in a sequence. */
export function stillName(
  { filename, start_timecode, sequence }: Pick<Video, "filename" | "start_timecode" | "sequence">,
  frame: number,
  rate: FrameRate,
): string {
  const first = sequence?.frames?.first;
  const place = first === undefined ? timecodeAt(frame, rate, start_timecode) : String(first + frame);
  return `${stemOf(filename)}_${place.replace(/[:;]/g, "-")}.png`;
}
