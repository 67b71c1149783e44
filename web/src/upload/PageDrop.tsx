// Makes the whole page a drop zone, for videos, timelines and subtitles.

import { useLayoutEffect, useState } from "react";
import { useMe } from "../access/api";
import { canUpload } from "../access/projectRole";
import { loadChunk } from "../app/chunks";
import { SHELL } from "../app/strings";
import { Icon } from "../ui/Icon";
import { notify } from "../ui/notify";
import { dropTarget, isSubtitleFile, uploadOptions, uploadTarget } from "./project";

const loadDropped = () => import("./dropped");

export function PageDrop() {
  const [isOver, setOver] = useState(false);
  const me = useMe().data;
  const isAllowed = canUpload(me);
  useLayoutEffect(() => {
    // `dragenter` of a child comes before `dragleave` of its parent. The pointer is outside when the depth is 0.
    let depth = 0;
    const hasFiles = (event: DragEvent) => event.dataTransfer?.types.includes("Files") ?? false;
    const onDragEnter = (event: DragEvent) => {
      if (!hasFiles(event) || !isAllowed) return;
      event.preventDefault();
      depth += 1;
      setOver(true);
      void loadDropped().catch(() => undefined);
    };
    const onDragLeave = (event: DragEvent) => {
      if (!hasFiles(event)) return;
      depth = Math.max(0, depth - 1);
      if (depth === 0) setOver(false);
    };
    const onDragOver = (event: DragEvent) => {
      if (!hasFiles(event) || event.defaultPrevented) return;
      // Also cancelled for a user who can't upload, or the browser would leave the page to open the file.
      event.preventDefault();
    };
    const onDrop = (event: DragEvent) => {
      if (!hasFiles(event)) return;
      const options = { ...uploadOptions(), ...dropTarget.folder };
      const isHandled = event.defaultPrevented && !dropTarget.folder;
      dropTarget.folder = null;
      // The timeline import page handles its own drops.
      if (!isAllowed && !isHandled) notify(SHELL.dropNotAllowed, { tone: "bad" });
      event.preventDefault();
      depth = 0;
      setOver(false);
      const data = event.dataTransfer;
      if (!data || !isAllowed) return;
      // The entries are readable only during this event, so this part cannot be in the lazy-loaded module.
      const entries = [...data.items].map((item) => item.webkitGetAsEntry?.() ?? null);
      const files = [...data.files];
      const { importSubtitles } = uploadTarget;
      if (importSubtitles && files.every(({ name }) => isSubtitleFile(name)))
        return void importSubtitles(files);
      void loadChunk(loadDropped).then(
        ({ takeEntries, takeFiles }) =>
          entries.some((entry) => entry?.isDirectory)
            ? takeEntries(
                entries.filter((entry) => entry !== null),
                options,
              )
            : takeFiles(files, options),
        () => notify(SHELL.reloadHint, { tone: "bad" }),
      );
    };
    addEventListener("dragenter", onDragEnter);
    addEventListener("dragleave", onDragLeave);
    addEventListener("dragover", onDragOver);
    addEventListener("drop", onDrop);
    return () => {
      removeEventListener("dragenter", onDragEnter);
      removeEventListener("dragleave", onDragLeave);
      removeEventListener("dragover", onDragOver);
      removeEventListener("drop", onDrop);
    };
  }, [isAllowed]);
  if (!isOver || !isAllowed) return null;

  const project = me?.projects.find(({ id }) => id === uploadTarget.project);
  const destination = [project?.name, uploadTarget.path].filter(Boolean).join("/");
  return (
    <div className="page-drop">
      <div>
        <Icon name="upload" />
        <p>{SHELL.drop}</p>
        {uploadTarget.importSubtitles && <p>{SHELL.dropSubtitles}</p>}
        {destination && <p>{SHELL.destination(destination)}</p>}
      </div>
    </div>
  );
}
