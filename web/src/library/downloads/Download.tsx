// The downloads of a video: the original, its checksum file, MP4 files and edit proxies.

import { lazy, Suspense } from "react";
import { useCommands } from "../../app/command-palette/commands";
import { useEditProxies } from "../../editing/edit-proxies/useEditProxies";
import { presetName, PROXIES } from "../../editing/edit-proxies/strings";
import { VIDEO } from "../../playback/video-page/strings";
import { Popover } from "../../ui/Popover";
import type { StillProps } from "./DownloadMenu";

const DownloadMenu = lazy(() => import("./DownloadMenu"));

export function Download(props: StillProps) {
  const { video } = props;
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
      <Suspense fallback={null}>
        <DownloadMenu {...props} proxies={editProxies} hasProxies={hasProxies} />
      </Suspense>
    </Popover>
  );
}
