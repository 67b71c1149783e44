// The button in a video's bar that opens its proxies.

import { lazy, Suspense } from "react";
import type { Video } from "../../api/types";
import { VIDEO } from "../../playback/video-page/strings";
import { Popover } from "../../ui/menus/Popover";

const Proxies = lazy(() => import("./Proxies"));
const ProxyCommands = lazy(() => import("./ProxyCommands"));

export function ProxyButton({ video }: { video: Video }) {
  return (
    <>
      <Popover label={VIDEO.proxies} icon="proxy" isPrimary>
        <Suspense fallback={null}>
          <Proxies video={video} />
        </Suspense>
      </Popover>
      <Suspense fallback={null}>
        <ProxyCommands video={video} />
      </Suspense>
    </>
  );
}
