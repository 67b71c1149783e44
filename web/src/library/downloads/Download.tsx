// The downloads of a video: the original, its hash list, and edit proxies.

import { lazy, Suspense } from "react";
import type { Video } from "../../api/types";
import { originalUrl } from "../api";
import { bytes } from "../../lib/format";
import { useCommands } from "../../app/command-palette/commands";
import { useEditProxies } from "../../editing/edit-proxies/useEditProxies";
import { presetName, PROXIES } from "../../editing/edit-proxies/strings";
import { VIDEO } from "../../playback/video-page/strings";
import { Icon } from "../../ui/Icon";
import { Popover } from "../../ui/Popover";

const Proxies = lazy(() => import("../../editing/edit-proxies/Proxies"));

export function Download({ video }: { video: Video }) {
  const hasFrames = video.duration_frames !== null;
  const editProxies = useEditProxies(video, hasFrames);
  useCommands(
    editProxies.presets.map(({ name }) => ({
      name: PROXIES.createAs(presetName(name)),
      run: () => void editProxies.create(name),
    })),
  );
  return (
    <Popover label={VIDEO.download} icon="download">
      <a className="download" href={originalUrl(video.id)} download={video.filename}>
        <Icon name="download" />
        <span>
          {VIDEO.original}
          <span className="hint">{video.filename}</span>
        </span>
        <span className="hint numeric">{bytes(video.size_bytes)}</span>
      </a>
      <a className="download" href={`${originalUrl(video.id)}.mhl`} download>
        <Icon name="download" />
        <span>
          {VIDEO.checksums}
          <span className="hint">{VIDEO.checksumsNote}</span>
        </span>
      </a>
      {hasFrames && (
        <Suspense fallback={null}>
          <Proxies {...editProxies} />
        </Suspense>
      )}
    </Popover>
  );
}
