// The field for the number of a video file's first frame, which saves when it loses the focus.

import { useQueryClient } from "@tanstack/react-query";
import { useHasLevel } from "../../access/projectRole";
import { encode, request } from "../../api/client";
import { changeVideo } from "../../api/events";
import type { Video } from "../../api/types";
import { Field } from "../../ui/Field";
import { notify } from "../../ui/notify";
import { DESCRIPTION as D } from "./descriptionStrings";

export function FirstFrame({ video }: { video: Video }) {
  const client = useQueryClient();
  const canEdit = useHasLevel(video.project, "editor") && !video.waiting_to_sync;
  if (
    !canEdit ||
    video.sequence ||
    video.is_still ||
    video.video_codec === "none" ||
    video.kind === "document"
  )
    return null;
  const saved = video.first_frame_number ?? 0;
  const save = async (input: HTMLInputElement) => {
    const body = { first_frame_number: Number(input.value) };
    const isValid = input.checkValidity();
    if (!isValid) notify(`${D.firstFrameFailed} ${D.firstFrameInvalid}`, { tone: "bad" });
    if (!isValid || body.first_frame_number === saved) {
      input.value = input.defaultValue;
      return;
    }
    try {
      const { first_frame_number, clips } = await request<Video>("PATCH", `/videos/${encode(video.id)}`, {
        body,
      });
      changeVideo(client, video.id, (old) => ({ ...old, first_frame_number, clips }));
    } catch (error) {
      input.value = input.defaultValue;
      notify(`${D.firstFrameFailed} ${(error as Error).message}`, { tone: "bad" });
    }
  };
  return (
    <Field key={`${video.id} ${saved}`} label={D.firstFrame} hint={D.firstFrameHint}>
      <input
        className="text-field"
        type="number"
        min={-999_999_999}
        max={999_999_999}
        defaultValue={saved || ""}
        onBlur={(event) => void save(event.currentTarget)}
        onKeyDown={(event) => event.key === "Enter" && event.currentTarget.blur()}
      />
    </Field>
  );
}
