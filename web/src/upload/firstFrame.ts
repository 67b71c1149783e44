// Gives uploaded video files the first frame number that was typed on the upload page.

import { encode, request } from "../api/client";
import { notify } from "../ui/notify";
import { UPLOAD } from "./strings";

export async function applyFirstFrame(filename: string, video: string, number: number | undefined) {
  if (!number) return;
  const body = { first_frame_number: number };
  await request("PATCH", `/videos/${encode(video)}`, { body }).catch((error: Error) =>
    notify(`${UPLOAD.firstFrameFailed(filename)} ${error.message}`, { tone: "bad" }),
  );
}
