// The button in a video's bar that opens its downloads.

import { lazy, Suspense } from "react";
import { VIDEO } from "../../playback/video-page/strings";
import { Popover } from "../../ui/menus/Popover";
import { isFootage } from "../parts";
import type { DownloadProps } from "./DownloadMenu";

const DownloadMenu = lazy(() => import("./DownloadMenu"));

export function Download(props: DownloadProps) {
  if (!props.editor.can.originals && !isFootage(props.video)) return null;
  return (
    <Popover label={VIDEO.download} icon="download">
      <Suspense fallback={null}>
        <DownloadMenu {...props} />
      </Suspense>
    </Popover>
  );
}
