// Starts the upload of a video's next version, from a file picker or from a file that is dropped on its page.

import { lazy, useLayoutEffect, useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useHasLevel } from "../../access/projectRole";
import type { Video } from "../../api/types";
import { useCommands } from "../../app/command-palette/commands";
import { SHELL } from "../../app/strings";
import { notify } from "../../ui/notify";
import { setDestination } from "../../upload/project";
import { VERSIONS as V } from "./strings";

const DropDialog = lazy(() => import("./DropDialog"));

/** `choose` opens the file picker, and is `null` if the user can't upload a version. `dialog` can suspend. */
export function useNewVersion(video: Video) {
  const client = useQueryClient();
  const isAllowed = useHasLevel(video.project, "editor") && !video.waiting_to_sync;
  const [dropped, setDropped] = useState<File | null>(null);
  useLayoutEffect(() => {
    // The page's drop zone starts the upload.
    setDestination(video.project, video.folder_id, video.folder_path);
    if (!isAllowed) return;
    const onDrop = ({ dataTransfer }: DragEvent) => {
      if (dataTransfer?.files.length === 1) setDropped(dataTransfer.files[0] ?? null);
    };
    addEventListener("drop", onDrop);
    return () => removeEventListener("drop", onDrop);
  }, [isAllowed, video.project, video.folder_id, video.folder_path]);
  const choose = () => {
    const picker = document.createElement("input");
    picker.type = "file";
    picker.onchange = () => {
      const file = picker.files?.[0];
      if (!file) return;
      import("./newVersion").then(
        ({ uploadVersion }) => uploadVersion(client, video, file),
        () => notify(SHELL.unreachable, { tone: "bad" }),
      );
    };
    picker.click();
  };
  useCommands(isAllowed ? [{ name: V.upload, run: choose }] : []);
  return {
    choose: isAllowed ? choose : null,
    dialog: dropped && <DropDialog video={video} file={dropped} onClose={() => setDropped(null)} />,
  };
}
