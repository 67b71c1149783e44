// Pure: the filter of a list of videos.

import { folded, searched } from "../../lib/text/folded.ts";
import { fieldOf } from "../fields/fieldOf.ts";
import type { Bin, Body, FrameRate, ReviewState, Video, VideoStatus } from "../../api/types";

export const VIDEO_SORTS = [
  "-created_at",
  "created_at",
  "filename",
  "-filename",
  "duration",
  "-duration",
  "timecode",
  "-timecode",
  "size",
  "-size",
  "recorded_at",
  "-recorded_at",
] as const;
export type VideoSort = (typeof VIDEO_SORTS)[number];
export const VIDEO_STATUSES: readonly VideoStatus[] = [
  "uploading",
  "probing",
  "rendering",
  "ready",
  "failed",
];

export const KINDS: readonly Body<"MediaKind">[] = ["video", "audio", "still", "sequence", "document"];

export const REVIEW_STATES: readonly ReviewState[] = ["waiting", "needs_changes", "approved"];

/** `unsafe` means any of the others. */
export const ORIGINAL_FILTERS = ["unsafe", "at_risk", "unreachable", "lost"] as const;
export type OriginalFilter = (typeof ORIGINAL_FILTERS)[number];

export interface VideoFilter {
  status: VideoStatus | null;
  kind: Body<"MediaKind"> | null;
  q: string;
  sort: VideoSort;
  /** A video must have all of them; case is ignored. */
  tags: readonly string[];
  /** Such as `shot=sh010`. A video must have all of them; case is ignored. */
  fields: readonly string[];
  /** Id of a bin. */
  bin: string | null;
  /** Id of a card. */
  card: string | null;
  /** A folder of a storage, such as `san/Day 4`, or of `card`. */
  folder: string | null;
  /** Such as `25` or `30000/1001`. */
  rate: string | null;
  site: string | null;
  original: OriginalFilter | null;
  /** Only videos whose original is in an archive, and no longer on the nodes. */
  archived: true | null;
  /** Id of a project. */
  project: string | null;
  /** Id of a folder of `project`. Its subfolders are included. */
  in_folder: string | null;
  /** First and last day on which the video was added, in local time, such as `2026-11-24`. */
  from: string | null;
  to: string | null;
  /** Maker and model. */
  camera: string | null;
  reel: string | null;
  /** Day of the recording, such as `2026-11-24`. */
  shot: string | null;
  hdr: boolean | null;
  /** Bits of each colour. */
  bits: number | null;
  /** At least this many stars; 0 for unrated videos. */
  rating: number | null;
  /** What all verdicts come to. */
  review: ReviewState | null;
  /** Id or name of somebody whose verdict is missing, or `me`. */
  waits_for: string | null;
  /** Every matching version, instead of the newest match of each stack. */
  versions: "all" | null;
}

export const NO_FILTER: VideoFilter = {
  status: null,
  kind: null,
  q: "",
  sort: "-created_at",
  tags: [],
  fields: [],
  bin: null,
  card: null,
  folder: null,
  rate: null,
  site: null,
  original: null,
  archived: null,
  project: null,
  in_folder: null,
  from: null,
  to: null,
  camera: null,
  reel: null,
  shot: null,
  hdr: null,
  bits: null,
  rating: null,
  review: null,
  waits_for: null,
  versions: null,
};

/** The day of the recording, in the time zone of the camera. */
export function shotOn({ recorded_at }: Pick<Video, "recorded_at">): string | null {
  return recorded_at?.slice(0, 10) ?? null;
}

export function rateText({ num, den }: FrameRate): string {
  return den === 1 ? String(num) : `${num}/${den}`;
}

/** Local midnight at the start of `day`, or `daysLater` days after it. */
export function dayStart(day: string, daysLater = 0): Date | null {
  const [year, month, date] = day.split("-").map(Number);
  const start = new Date(year ?? NaN, (month ?? NaN) - 1, (date ?? NaN) + daysLater);
  return Number.isNaN(start.getTime()) ? null : start;
}

/** A newer version supersedes an older one's failure, approval and missing rating. */
const isAboutProgress = ({ status, review, waits_for, rating }: VideoFilter): boolean =>
  Boolean(status || review || waits_for) || rating === 0;

/** The query parameters of a filter. */
export function parametersOf(filter: VideoFilter) {
  const { tags, fields, from, to, ...rest } = filter;
  return {
    ...rest,
    versions: filter.versions ? null : isAboutProgress(filter) ? "newest" : "newest_match",
    tags: tags.join(","),
    field: fields,
    from: from && dayStart(from)?.toISOString(),
    to: to && dayStart(to, 1)?.toISOString(),
  };
}

type Places = readonly Pick<Bin, "id" | "parent">[];

/** Whether a bin is `outer` or inside it, at any depth. */
export function isWithin(bins: Places, bin: string, outer: string): boolean {
  if (bin === outer) return true;
  const parent = bins.find(({ id }) => id === bin)?.parent;
  return parent ? isWithin(bins, parent, outer) : false;
}

/**
 * Whether all words are in what the page knows of a video. The API also finds them in comments and subclips, so this
 * says nothing about a video that it has found.
 */
function hasWords(video: Video, q: string): boolean {
  const { filename, tags, camera, reel, description } = video;
  const text = searched([filename, ...(tags ?? []), camera, reel, description, shotOn(video)].join("\n"));
  return searched(q)
    .split(/\s+/)
    .every((word) => text.includes(word));
}

/** Whether the original is under a folder of a storage or of `card`. */
function isBelow({ in_place: place, cards = [] }: Video, folder: string, card: string | null): boolean {
  const isInside = (path: string) => path.normalize().startsWith(folder.normalize().replace(/\/?$/, "/"));
  const isOnCard = cards.some((each) => each.card === card && isInside(each.path));
  return isOnCard || Boolean(place && isInside(`${place.folder}/${place.path}`));
}

function hasField(video: Video, field: string): boolean {
  const [name = ""] = field.split("=");
  return folded(`${name}=${fieldOf(video, name)}`) === folded(field);
}

function hasOriginal({ original }: Video, wanted: OriginalFilter): boolean {
  const state = original?.state;
  return wanted === "unsafe" ? ORIGINAL_FILTERS.some((each) => each === state) : state === wanted;
}

/** Whether a file of the original has left the nodes. `state` describes only the file that needs the most attention. */
export function isArchived({ archive, copies }: Video): boolean {
  if (!archive) return false;
  return archive.state === "archived" || archive.state === "restoring" || copies.length === 0;
}

/**
 * Must agree with the filter of the API, apart from `in_folder`, which needs the folder's path.
 * `bins`: all that are known, since a bin has what is in the bins inside it.
 * `isListed`: the API has found the search terms, which may be in a comment or a transcript.
 */
export function matches(video: Video, filter: VideoFilter, bins: Places = [], isListed = false): boolean {
  const { status, q, tags = [], bin, card, rate, site, project, from, to, rating = null } = filter;
  const { camera, reel, shot, hdr = null, bits = null, review, waits_for, folder, original } = filter;
  const own = (video.tags ?? []).map(folded);
  const created = Date.parse(video.created_at);
  const start = from ? dayStart(from)?.getTime() : undefined;
  const end = to ? dayStart(to, 1)?.getTime() : undefined;
  return (
    !video.part_of &&
    // A sidecar file of a camera card.
    (video.status !== "kept" || video.kind === "document") &&
    (!status || status === video.status) &&
    (!filter.kind || filter.kind === video.kind) &&
    (filter.fields ?? []).every((field) => hasField(video, field)) &&
    (isListed || hasWords(video, q)) &&
    tags.every((tag) => own.includes(folded(tag))) &&
    (!bin || (video.bins ?? []).some((own) => isWithin(bins, own, bin))) &&
    (!card || (video.cards ?? []).some((place) => place.card === card)) &&
    (!folder || isBelow(video, folder, card)) &&
    (!rate || (video.frame_rate !== null && rateText(video.frame_rate) === rate)) &&
    (!site || (video.copies ?? []).some((copy) => copy.site === site)) &&
    (!original || hasOriginal(video, original)) &&
    (!filter.archived || isArchived(video)) &&
    (!project || video.project === project) &&
    (!camera || video.camera === camera) &&
    (!reel || video.reel === reel) &&
    (!shot || shotOn(video) === shot) &&
    // A video that is not analysed yet counts as not HDR.
    (hdr === null || Boolean(video.hdr) === hdr) &&
    (bits === null || video.bit_depth === bits) &&
    (rating === null || (rating === 0 ? !video.rating : video.rating >= rating)) &&
    (!review || video.review === review) &&
    // Only the API knows who `me` is.
    (!waits_for || (video.waits_for ?? []).length > 0) &&
    (!isAboutProgress(filter) || Boolean(filter.versions) || video.version === video.versions) &&
    (start === undefined || created >= start) &&
    (end === undefined || created < end)
  );
}
