import type { Video } from "../api/types";

/** Whether the original is a file on a studio's storage whose analysis has not been queued. */
export const isListed = (video: Video) => video.status === "probing" && video.in_place?.state === "listed";
