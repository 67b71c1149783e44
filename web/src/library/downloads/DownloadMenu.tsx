// The entries of a video's download menu: the original, its checksum file, MP4 files and the current frame.

import { useLayoutEffect, type RefObject } from "react";
import type { Video } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { bytes } from "../../lib/format";
import { useRestingFrame } from "../../playback/player/playhead";
import type { Editor } from "../../playback/video-page/useEditor";
import type { PlayerHandle } from "../../playback/player/Player";
import { StillButton } from "../../editing/timeline-export/StillButton";
import { VIDEO } from "../../playback/video-page/strings";
import { STORAGE } from "../../storage/strings";
import { Icon } from "../../ui/Icon";
import { notify } from "../../ui/notify";
import { downloadArchive, originalUrl } from "../api";
import { filesOf, isFootage, totalBytes } from "../parts";
import { Mp4Files } from "./Mp4Files";
import { OriginalLink } from "./OriginalLink";

export interface DownloadProps {
  video: Video;
  editor: Editor;
  player: RefObject<PlayerHandle | null>;
}

export default function DownloadMenu({ video, editor, player }: DownloadProps) {
  const frame = useRestingFrame(editor.playhead);
  // On first use, the popover opens before this code has loaded.
  useLayoutEffect(
    () => document.querySelector<HTMLElement>(".popover .download")?.focus({ preventScroll: true }),
    [],
  );
  return (
    <>
      {editor.can.originals && <Original video={video} />}
      <Mp4Files video={video} />
      {isFootage(video) && video.video_codec !== "none" && (
        <StillButton
          className="download"
          video={video}
          frame={frame}
          lut={player.current?.lut?.() ?? null}
          onError={(message) => message && notify(message, { tone: "bad" })}
        />
      )}
    </>
  );
}

function Original({ video }: { video: Video }) {
  if (video.archive?.is_cold)
    return (
      <p className="download" tabIndex={-1}>
        <Icon name="archive" />
        <span>
          {VIDEO.original}
          <span className="hint">{STORAGE.coldOriginal}</span>
        </span>
      </p>
    );
  const isSpanned = filesOf(video).length > 1;
  return (
    <>
      {isSpanned ? (
        <AllFiles video={video} />
      ) : (
        <OriginalLink className="download" id={video.id} download={video.sequence ? "" : video.filename}>
          <Icon name="download" />
          <span>
            {VIDEO.original}
            <span className="hint">
              {video.sequence ? VIDEO.framesZip(video.sequence.files) : video.filename}
            </span>
          </span>
          <span className="hint numeric">{bytes(video.size_bytes)}</span>
        </OriginalLink>
      )}
      <a className="download" href={`${originalUrl(video.id)}.mhl`} download>
        <Icon name="download" />
        <span>
          {VIDEO.checksums}
          <span className="hint">{isSpanned ? VIDEO.checksumsOfFirst : VIDEO.checksumsNote}</span>
        </span>
      </a>
    </>
  );
}

/** Downloads the files of a spanned recording as a ZIP archive. */
function AllFiles({ video }: { video: Video }) {
  const start = async () => {
    try {
      const { unavailable } = await downloadArchive(
        [video.id],
        "originals",
        video.filename.replace(/\.[^.]+$/, ""),
      );
      if (unavailable.length > 0) notify(VIDEO.filesUnavailable(unavailable.join(", ")), { tone: "bad" });
    } catch (error) {
      notify(messageOf(error), { tone: "bad" });
    }
  };
  return (
    <button className="download" type="button" onClick={() => void start()}>
      <Icon name="download" />
      <span>
        {VIDEO.original}
        <span className="hint">{VIDEO.allFiles(filesOf(video).length)}</span>
      </span>
      <span className="hint numeric">{bytes(totalBytes(video))}</span>
    </button>
  );
}
