// The tabs beside the player: comments, subclips and information.

import "./panel.css";
import { lazy, Suspense, type KeyboardEvent, type RefObject } from "react";
import { useHasLevel } from "../../access/projectRole";
import { EXPORT_FORMATS, type ExportFormat, type Video } from "../../api/types";
import { exportVideo } from "../../editing/timeline-export/api";
import { download } from "../../lib/download";
import { useDelay } from "../../lib/hooks";
import { waitingText } from "../../render/waiting";
import { Icon } from "../../ui/Icon";
import { hasPointerFocus } from "../../lib/pointerFocus";
import { notify } from "../../ui/notify";
import { Comments } from "../../review/comments/Comments";
import type { PlayerHandle } from "../player/Player";
import { Subclips } from "../../editing/subclips/Subclips";
import { timecodeAt } from "../timecode";
import type { Editor, Tab } from "./useEditor";
import { SUBCLIPS } from "../../editing/subclips/strings";
import { FORMATS } from "../../editing/timeline-export/strings";
import { TABS } from "./strings";
import { ActionMenu } from "../../ui/ActionMenu";
import { Question as SoundQuestion } from "../../editing/audio-sync/Question";
import { LeftNotes } from "../../review/versions/EarlierComments";
import { NextVersion } from "../../review/versions/NextVersion";
import { Verdicts } from "../../review/approvals/Approvals";
import { isPlayable } from "./Stage";
import { OriginalNote } from "../../library/originals/OriginalNote";
import { Warnings } from "./Warnings";
import { OtherTracks } from "../../editing/audio-sync/OtherTracks";

const Info = lazy(() => import("../../library/video-info/Info"));

export interface PanelProps {
  video: Video;
  editor: Editor;
  player: RefObject<PlayerHandle | null>;
}

function tabsOf(video: Video): readonly Tab[] {
  // Before it can be played, there are no frames to mark.
  if (!isPlayable(video)) return ["info"];
  return video.is_still ? ["comments", "info"] : ["comments", "subclips", "info"];
}

export function Panel({ video, editor, player }: PanelProps) {
  const mayEdit = useHasLevel(video.project, "editor");
  const tabs = tabsOf(video);
  const tab = tabs.includes(editor.tab) ? editor.tab : "info";
  const counts = { comments: editor.markers.length, subclips: editor.clips.length, info: 0 };
  const label = (frame: number) =>
    video.frame_rate && !video.sequence
      ? timecodeAt(frame, video.frame_rate, video.start_timecode)
      : String(editor.first + frame);
  const onKeyDown = (event: KeyboardEvent) => {
    const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    // After a click, the arrow keys move the video.
    if (by === undefined || hasPointerFocus()) return;
    event.preventDefault();
    const next = tabs[(tabs.indexOf(tab) + by + tabs.length) % tabs.length];
    if (next) editor.showTab(next);
    event.currentTarget.querySelector<HTMLElement>(`[data-tab="${next}"]`)?.focus();
  };
  return (
    <aside className="panel" aria-label={TABS.label}>
      <OriginalNote video={video} />
      <Warnings video={video} />
      {isPlayable(video) && video.waiting_because.length > 0 && <WaitingNote video={video} />}
      {mayEdit && !video.waiting_to_sync && <NextVersion video={video} />}
      <SoundQuestion video={video} onListen={() => player.current?.pause()} />
      {isPlayable(video) && !video.waiting_to_sync && <Verdicts video={video} />}
      <div className="panel-head">
        <div className="tabs" role="tablist" aria-label={TABS.label} onKeyDown={onKeyDown}>
          {tabs.map((each) => (
            <button
              key={each}
              id={`tab-${each}`}
              data-tab={each}
              type="button"
              role="tab"
              aria-selected={each === tab}
              aria-controls="panel"
              tabIndex={each === tab ? 0 : -1}
              onClick={() => editor.showTab(each)}
            >
              {TABS[each]} {counts[each] > 0 && <span className="hint numeric">{counts[each]}</span>}
            </button>
          ))}
        </div>
        {tabs.includes("subclips") && <Export video={video} editor={editor} />}
      </div>
      <div className="panel-body" id="panel" role="tabpanel" aria-labelledby={`tab-${tab}`}>
        {tab === "comments" && (
          <>
            <LeftNotes video={video} />
            <Comments
              video={video.id}
              project={video.project}
              editor={editor}
              player={player}
              label={label}
            />
          </>
        )}
        {tab === "subclips" && <OtherTracks video={video.id} />}
        {tab === "subclips" && <Subclips video={video} editor={editor} player={player} label={label} />}
        {tab === "info" && (
          <Suspense fallback={null}>
            <Info video={video} />
          </Suspense>
        )}
      </div>
    </aside>
  );
}

/** Appears after a delay, so that a short gap between two jobs doesn't move the panel. */
function WaitingNote({ video }: { video: Video }) {
  const isShown = useDelay(2000);
  return (
    <div role="status">
      {isShown && (
        <p className="panel-waiting">
          <Icon name="clock" />
          {waitingText(video, Date.now())}
        </p>
      )}
    </div>
  );
}

function Export({ video, editor }: { video: Video; editor: Editor }) {
  const exportAs = async (format: ExportFormat) => {
    if (editor.clips.length + editor.markers.length + (video.verdicts ?? []).length === 0)
      return notify(SUBCLIPS.exportNone);
    try {
      const { name, blob, remarks } = await exportVideo(video.id, format);
      download(blob, name ?? `${video.filename.replace(/\.[^.]+$/, "")}.${format}`);
      if (remarks) notify(remarks);
    } catch (error) {
      notify(error instanceof Error ? error.message : String(error), { tone: "bad" });
    }
  };
  return (
    <ActionMenu
      label={SUBCLIPS.exportLabel}
      text={SUBCLIPS.export}
      icon="export"
      buttonRef={editor.exportButton}
      down
      items={EXPORT_FORMATS.map((format) => ({
        key: format,
        name: FORMATS[format].name,
        note: FORMATS[format].note,
        run: () => void exportAs(format),
      }))}
    />
  );
}
