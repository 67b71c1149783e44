// The downloads of a video: the original, its checksum file, MP4 files and edit proxies.

import { lazy, Suspense } from "react";
import { usePermissions } from "../../access/permissions";
import { VIDEO } from "../../playback/video-page/strings";
import { Popover } from "../../ui/menus/Popover";
import type { StillProps } from "./DownloadMenu";

const DownloadMenu = lazy(() => import("./DownloadMenu"));
const ProxyCommands = lazy(() => import("../../editing/edit-proxies/ProxyCommands"));

export function Download(props: StillProps) {
  const { video } = props;
  const hasProxies = video.duration_frames !== null && !video.is_still;
  const can = usePermissions([video.project]);
  if (!can.originals && !hasProxies) return null;
  return (
    <>
      <Popover label={VIDEO.download} icon="download">
        <Suspense fallback={null}>
          <DownloadMenu {...props} hasProxies={hasProxies} />
        </Suspense>
      </Popover>
      <Suspense fallback={null}>{hasProxies && <ProxyCommands video={video} />}</Suspense>
    </>
  );
}
