// The button in a video's bar that pulls the marked range, or else the whole video.

import { lazy, Suspense, useState } from "react";
import { useCommands } from "../../app/command-palette/commands";
import { TypeAhead } from "../../ui/dialogs/TypeAhead";
import { Icon } from "../../ui/Icon";
import { rangeOf } from "../timeline/marks";
import type { PanelProps } from "./Panel";
import { VIDEO } from "./strings";

const VideoPullDialog = lazy(() => import("../../editing/pulls/VideoPullDialog"));

export function Pull({ video, editor, player }: PanelProps) {
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  const open = () => {
    player.current?.pause();
    setOpen(true);
  };
  useCommands([{ name: VIDEO.pull, run: open }]);

  return (
    <>
      <button
        className="button button-small pull-button"
        type="button"
        aria-label={VIDEO.pull}
        title={VIDEO.pullHint}
        onClick={open}
      >
        <Icon name="pull" />
        <span className="button-word">{VIDEO.pull}</span>
      </button>
      {isOpen && (
        <Suspense fallback={<TypeAhead onClose={close} />}>
          <VideoPullDialog
            name={video.filename.replace(/\.[^.]+$/, "")}
            videos={[video]}
            range={rangeOf(editor.marks, video.duration_frames ?? 0)}
            onClose={close}
          />
        </Suspense>
      )}
    </>
  );
}
