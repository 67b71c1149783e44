// The downloads of a video: the original, its checksum file, and edit proxies.

import { lazy, Suspense } from "react";
import type { Video } from "../../api/types";
import { downloadArchive, originalUrl } from "../api";
import { bytes } from "../../lib/format";
import { useCommands } from "../../app/command-palette/commands";
import { useEditProxies } from "../../editing/edit-proxies/useEditProxies";
import { presetName, PROXIES } from "../../editing/edit-proxies/strings";
import { VIDEO } from "../../playback/video-page/strings";
import { Icon } from "../../ui/Icon";
import { Popover } from "../../ui/Popover";
import { notify } from "../../ui/notify";
import { filesOf, totalBytes } from "../parts";
import { OtherTracks } from "../../editing/audio-sync/OtherTracks";

const Proxies = lazy(() => import("../../editing/edit-proxies/Proxies"));

export function Download({ video }: { video: Video }) {
  const hasProxies = video.duration_frames !== null && !video.is_still;
  const editProxies = useEditProxies(video, hasProxies);
  useCommands(
    (hasProxies ? editProxies.presets : []).map(({ name }) => ({
      name: PROXIES.createAs(presetName(name)),
      run: () => void editProxies.create(name),
    })),
  );
  const { can } = editProxies;
  if (!can.originals && !hasProxies) return null;
  return (
    <Popover label={VIDEO.download} icon="download">
      {can.originals && <Original video={video} />}
      {hasProxies && (
        <Suspense fallback={null}>
          <Proxies {...editProxies} />
          <OtherTracks video={video.id} />
        </Suspense>
      )}
    </Popover>
  );
}

function Original({ video }: { video: Video }) {
  const isSpanned = filesOf(video).length > 1;
  return (
    <>
      {isSpanned ? (
        <AllFiles video={video} />
      ) : (
        <a className="download" href={originalUrl(video.id)} download={video.sequence ? "" : video.filename}>
          <Icon name="download" />
          <span>
            {VIDEO.original}
            <span className="hint">
              {video.sequence ? VIDEO.framesZip(video.sequence.files) : video.filename}
            </span>
          </span>
          <span className="hint numeric">{bytes(video.size_bytes)}</span>
        </a>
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
      notify(error instanceof Error ? error.message : String(error), { tone: "bad" });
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
