// A video's proxies in a dialog.

import type { Video } from "../../api/types";
import { PLAYER } from "../../playback/strings";
import { Dialog } from "../../ui/dialogs/Dialog";
import Proxies from "./Proxies";
import { useEditProxies } from "./useEditProxies";

export default function ProxyDialog({ video, onClose }: { video: Video; onClose: () => void }) {
  const proxies = useEditProxies(video, true);
  return (
    <Dialog title={video.filename} onClose={onClose}>
      <Proxies {...proxies} />
      <div className="dialog-actions">
        <button className="button" type="button" onClick={onClose}>
          {PLAYER.close}
        </button>
      </div>
    </Dialog>
  );
}
