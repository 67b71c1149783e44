// Pure: turns selected videos, subclips, sentences or a bin into items for a string-out.

import type { NewStringoutItem, Video } from "../../api/types";
import type { Range } from "../../playback/timeline/marks";

export type FootageVideo = Pick<Video, "id" | "project" | "duration_frames" | "clips">;

export interface Sentence {
  video: string;
  project: string;
  in_frame: number;
  out_frame: number;
}

export type Footage =
  | { videos: readonly FootageVideo[]; range?: Range | null }
  | { sentences: readonly Sentence[] }
  | { clips: readonly { id: string; project: string }[] }
  | { bin: { id: string; name: string; project: string } };

export interface Addition {
  items: NewStringoutItem[];
  projects: string[];
  /** The number of files that can't be items. */
  leftOut: number;
}

export function additionOf(footage: Footage): Addition {
  if ("bin" in footage)
    return { items: [{ bin: footage.bin.id }], projects: [footage.bin.project], leftOut: 0 };
  // The words don't become the item's name, which guests would see even after a trim.
  if ("sentences" in footage)
    return {
      items: footage.sentences.map(({ video, in_frame, out_frame }) => ({ video, in_frame, out_frame })),
      projects: projectsOf(footage.sentences),
      leftOut: 0,
    };
  if ("clips" in footage)
    return {
      items: footage.clips.map(({ id }) => ({ clip: id })),
      projects: projectsOf(footage.clips),
      leftOut: 0,
    };
  const usable = footage.videos.filter((video) => video.duration_frames !== null);
  return {
    items: usable.map((video) => itemOf(video, footage.range ?? null)),
    projects: projectsOf(usable),
    leftOut: footage.videos.length - usable.length,
  };
}

/** A range that equals a subclip gets the subclip's name. */
function itemOf({ id, clips }: FootageVideo, range: Range | null): NewStringoutItem {
  if (!range) return { video: id };
  const clip = clips?.find(({ in_frame, out_frame }) => in_frame === range.in && out_frame === range.out);
  return clip ? { clip: clip.id } : { video: id, in_frame: range.in, out_frame: range.out };
}

function projectsOf(all: readonly { project: string }[]): string[] {
  return [...new Set(all.map(({ project }) => project))];
}
