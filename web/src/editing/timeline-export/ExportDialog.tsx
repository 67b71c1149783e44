// Exports a video's subclips and comments for an NLE or as a PDF, and its current frame as a still.

import "./export.css";
import { useState, type ReactNode } from "react";
import type { ExportFormat, Video } from "../../api/types";
import { download } from "../../lib/download";
import { Link } from "../../lib/router";
import { useRestingFrame } from "../../playback/player/playhead";
import { PLAYER } from "../../playback/strings";
import type { Editor } from "../../playback/video-page/useEditor";
import { Dialog } from "../../ui/Dialog";
import { notify } from "../../ui/notify";
import { SUBCLIPS } from "../subclips/strings";
import { exportVideo } from "./api";
import { EXPORT } from "./dialogStrings";
import { stemOf } from "./names";
import { StillButton } from "./StillButton";
import { FORMATS } from "./strings";

/** Each NLE with the format for a timeline, and that for markers only. */
const NLES: readonly (readonly [name: string, ...formats: ExportFormat[]])[] = [
  ["DaVinci Resolve", "fcpxml-resolve", "resolve-markers"],
  ["Premiere Pro", "fcp7xml", "premiere-markers"],
  ["Media Composer", "edl", "avid-markers"],
  ["Final Cut Pro", "fcpxml"],
];
const OTHERS: readonly ExportFormat[] = ["edl", "otio", "csv"];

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
  const isEmpty = editor.clips.length + editor.markers.length + (video.verdicts ?? []).length === 0;
  const exportAs = async (format: ExportFormat) => {
    try {
      const { name, blob, remarks } = await exportVideo(video.id, format);
      download(blob, name ?? `${stemOf(video.filename)}.${format}`);
      if (remarks) notify(remarks);
      onClose();
    } catch (cause) {
      setError(cause instanceof Error ? cause.message : String(cause));
    }
  };
  const button = (format: ExportFormat) => (
    <button
      key={format}
      className="button button-small"
      type="button"
      disabled={isEmpty}
      onClick={() => void exportAs(format)}
    >
      {FORMATS[format].name}
    </button>
  );
  return (
    <Dialog title={SUBCLIPS.export} onClose={onClose}>
      {!video.is_still && (
        <div>
          <p className="hint">{isEmpty ? SUBCLIPS.exportNone : EXPORT.hint}</p>
          {NLES.map(([name, ...formats]) => (
            <Row key={name} name={name}>
              {formats.map(button)}
            </Row>
          ))}
          <Row name={EXPORT.others}>{OTHERS.map(button)}</Row>
        </div>
      )}
      <div>
        <Row name={EXPORT.comments}>
          <Link className="button button-small" to={`/videos/${video.id}/notes`}>
            {EXPORT.print}
          </Link>
        </Row>
        {!video.is_still && (
          <Row name={EXPORT.frame}>
            <StillButton video={video} frame={frame} lut={lut} onDone={onClose} onError={setError} />
          </Row>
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

function Row({ name, children }: { name: string; children: ReactNode }) {
  return (
    <fieldset className="export-row" aria-label={name}>
      <span>{name}</span>
      <span>{children}</span>
    </fieldset>
  );
}
