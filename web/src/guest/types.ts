// The bodies of the routes behind a link: short names for the generated types.

import type { Body } from "../api/types";

export type Decision = Body<"Decision">;
export type Lead = Body<"Lead">;
export type Leading = Body<"Leading">;
export type NewNote = Pick<Body<"NewNote">, "name" | "text" | "strokes"> & {
  in_frame: number;
  out_frame?: number;
  revision?: string | undefined;
};
export type NewStroke = Body<"NewStroke">;
export type Review = Omit<Body<"Review">, "videos"> & { videos: ReviewVideo[] };
export type ReviewComment = Body<"ReviewComment">;
export type ReviewNote = Body<"ReviewNote">;
export type ReviewVerdict = Body<"ReviewVerdict">;
export type ReviewVideo = Body<"ReviewVideo">;
