// Asks whether a file that was dropped on a video's page is its next version.

import { useQueryClient } from "@tanstack/react-query";
import type { Video } from "../../api/types";
import { Dialog } from "../../ui/dialogs/Dialog";
import { useIngests } from "../../upload/ingest/store";
import { useQueue } from "../../upload/queue/queue";
import { sessionOf, stackWhenUploaded } from "./newVersion";
import { VERSIONS as V } from "./strings";

export default function DropDialog({
  video,
  file,
  onClose,
}: {
  video: Video;
  file: File;
  onClose: () => void;
}) {
  const client = useQueryClient();
  const session = sessionOf(useQueue().sessions, file);
  // Until the file is queued, the session could be that of an earlier file with the same name.
  const isQueued = useIngests().at(-1)?.phase === "queued";
  // A folder or an EDL has no upload of its own.
  if (!session || !isQueued) return null;
  return (
    <Dialog title={V.question(video.filename)} onClose={onClose}>
      <p className="break">{V.dropped(file.name)}</p>
      <div className="dialog-actions">
        <button className="button" type="button" onClick={onClose}>
          {V.keepSeparate}
        </button>
        <button
          className="button button-primary"
          type="button"
          onClick={() => {
            stackWhenUploaded(client, video, session.key);
            onClose();
          }}
        >
          {V.add}
        </button>
      </div>
    </Dialog>
  );
}
