// Exports a video's subclips and comments for an NLE or as a PDF, its transcript, and its current frame as a still.

import { useState } from "react";
import type { Video } from "../../api/types";
import { Link } from "../../lib/router";
import { useRestingFrame } from "../../playback/player/playhead";
import { PLAYER } from "../../playback/strings";
import type { Editor } from "../../playback/video-page/useEditor";
import { VideoTranscriptRows } from "../../transcript/ExportRows";
import { Dialog } from "../../ui/dialogs/Dialog";
import { SUBCLIPS } from "../subclips/strings";
import { exportVideo } from "./api";
import { EXPORT } from "./dialogStrings";
import { ExportRow, FormatRows } from "./ExportRow";
import { hasLogging } from "./logging";
import { stemOf } from "./names";
import { StillButton } from "./StillButton";

interface ExportDialogProps {
  video: Video;
  editor: Editor;
  /** The curve or LUT that the player applies. */
  lut: string | null;
  onClose: () => void;
}

export default function ExportDialog({ video, editor, lut, onClose }: ExportDialogProps) {
  const frame = useRestingFrame(editor.playhead);
  // Shown in the dialog, which would cover a notification.
  const [error, setError] = useState<string | null>(null);
  const isMarked = editor.clips.length + editor.markers.length + (video.verdicts ?? []).length > 0;
  const isEmpty = !isMarked && !hasLogging(video);
  return (
    <Dialog title={SUBCLIPS.export} onClose={onClose}>
      {!video.is_still && (
        <div>
          <p className="hint">{isEmpty ? SUBCLIPS.exportNone : EXPORT.hint}</p>
          <FormatRows
            stem={stemOf(video.filename)}
            disabled={isEmpty}
            request={(format, params) => exportVideo(video.id, format, params)}
            onDone={onClose}
            onError={setError}
          />
        </div>
      )}
      <div>
        <ExportRow name={EXPORT.comments}>
          <Link className="button button-small" to={`/videos/${video.id}/notes`}>
            {EXPORT.print}
          </Link>
        </ExportRow>
        {video.transcripts_revision && (
          <VideoTranscriptRows video={video.id} editor={editor} onDone={onClose} onError={setError} />
        )}
        {!video.is_still && (
          <ExportRow name={EXPORT.frame}>
            <StillButton video={video} frame={frame} lut={lut} onDone={onClose} onError={setError} />
          </ExportRow>
        )}
      </div>
      {error && (
        <p className="bad" role="alert">
          {error}
        </p>
      )}
      <div className="dialog-actions">
        <button className="button" type="button" onClick={onClose}>
          {PLAYER.close}
        </button>
      </div>
    </Dialog>
  );
}
