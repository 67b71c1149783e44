// The drawings of the comments on the visible frame, or the board while one draws.

import { lazy, Suspense } from "react";
import { Drawings } from "./Drawings";
import type { Aspect, Stroke } from "./strokes";
import type { Editor } from "../../playback/video-page/useEditor";

const NoteBoard = lazy(() => import("./CommentBoard"));

interface NoteDrawingsProps {
  editor: Pick<Editor, "drawing" | "markers" | "unsent" | "shownComment">;
  frame: number;
  paused: boolean;
  aspect: Aspect;
}

export function NoteDrawings({ editor, frame, paused, aspect }: NoteDrawingsProps) {
  const { drawing, markers, unsent, shownComment } = editor;
  if (drawing.range && frame >= drawing.range.in && frame < drawing.range.out)
    return (
      <Suspense fallback={null}>
        <NoteBoard drawing={drawing} aspect={aspect} />
      </Suspense>
    );
  const comments = [
    ...markers.filter(({ id, resolved_at }) => resolved_at === null || id === shownComment),
    ...unsent.flatMap((item) => (item.thread === null ? [item.body] : [])),
  ];
  const strokes = comments
    .filter(({ in_frame, out_frame }) => frame >= in_frame && frame < out_frame)
    // While the video plays, a single frame would only flash.
    .filter(({ in_frame, out_frame }) => paused || out_frame - in_frame > 1)
    .flatMap((comment): readonly Stroke[] => comment.strokes);
  return strokes.length > 0 ? (
    <div className="stage-layer">
      <Drawings strokes={strokes} aspect={aspect} />
    </div>
  ) : null;
}
