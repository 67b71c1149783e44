// The rating and description of a video. Editors type straight into the field, which saves when it loses the focus.

import "./description.css";
import { useRef, useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useHasLevel } from "../../access/projectRole";
import { encode, request } from "../../api/client";
import { changeVideo } from "../../api/events";
import type { Video } from "../../api/types";
import { readDraft, saveDraftText } from "../../lib/drafts";
import { hasKeyboard } from "../../lib/keyboard";
import { notify } from "../../ui/notify";
import Stars from "../rating/Stars";
import { useStarsInBar } from "../rating/useStarsInBar";
import { DESCRIPTION as D } from "./descriptionStrings";

const DRAFT = "description";
const LENGTH_MAX = 2000;

export function Description({ video }: { video: Video }) {
  const canEdit = useHasLevel(video.project, "editor") && !video.waiting_to_sync;
  const stars = !useStarsInBar() && <Stars video={video} />;
  if (!canEdit && !video.description) return stars;
  return (
    <div className="description">
      <h2>{D.title}</h2>
      {stars}
      {canEdit ? <Field video={video} /> : <p>{video.description}</p>}
    </div>
  );
}

function Field({ video }: { video: Video }) {
  const client = useQueryClient();
  /** `null` while the field shows the saved text. */
  const [draft, setDraft] = useState<string | null>(() => readDraft(video.id).texts[DRAFT] ?? null);
  const latest = useRef(draft);
  const edit = (text: string | null) => {
    latest.current = text;
    setDraft(text);
    saveDraftText(video.id, DRAFT, text ?? "");
  };
  const save = async () => {
    const text = latest.current;
    if (text === null || text === video.description) return edit(null);
    try {
      const options = { body: { description: text }, keepalive: true };
      const { description } = await request<Video>("PATCH", `/videos/${encode(video.id)}`, options);
      changeVideo(client, video.id, (old) => ({ ...old, description }));
      if (latest.current === text) edit(null);
    } catch (error) {
      notify(`${D.failed} ${(error as Error).message}`, { tone: "bad" });
    }
  };
  return (
    <>
      <textarea
        aria-label={D.title}
        placeholder={D.placeholder}
        rows={3}
        maxLength={LENGTH_MAX}
        value={draft ?? video.description}
        onChange={(event) => edit(event.target.value)}
        onBlur={() => void save()}
        onKeyDown={(event) => {
          if (event.nativeEvent.isComposing) return;
          if (event.key === "Escape") edit(null);
          else if (event.key !== "Enter" || event.shiftKey) return;
          event.preventDefault();
          event.currentTarget.blur();
        }}
      />
      <span className="hint" role="status">
        {draft !== null && hasKeyboard() && D.unsaved}
      </span>
    </>
  );
}
