// The list of subclips: play, sort, rename, render, download and delete.

import "./subclips.css";
import { lazy, Suspense, useState, type DragEvent, type KeyboardEvent, type RefObject } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { cacheClip, changeVideo, withClip } from "../../api/events";
import { orderClips, deleteClip, renameClip, renderClip } from "./api";
import type { Clip, Video } from "../../api/types";
import { hasKeyboard } from "../../lib/keyboard";
import { messageOf } from "../../lib/errors";
import { bytes } from "../../lib/format";
import { totalBytes } from "../../library/parts";
import { moveToTrash } from "../../library/trash/moveToTrash";
import { TimeLeft } from "../../render/estimates/TimeLeft";
import { STORAGE } from "../../storage/strings";
import { notify } from "../../ui/notify";
import { SUBCLIPS } from "./strings";
import { PLAYER } from "../../playback/strings";
import { addToStringout } from "../stringouts/add";
import { Icon } from "../../ui/Icon";
import { NameField } from "../../ui/NameField";
import type { PlayerHandle } from "../../playback/player/Player";
import type { Editor } from "../../playback/video-page/useEditor";
import { hasChosenFormat, otherWarnings } from "../formats/choice";
import { FormatNote } from "../formats/FormatNote";
import { choiceLabel } from "../formats/label";
import { Outdated } from "../formats/Outdated";
import { StatusChip } from "../formats/StatusChip";
import { DownloadLink } from "./DownloadLink";
import { SubclipMenu } from "./SubclipMenu";

const RenderSubclipDialog = lazy(() => import("./RenderSubclipDialog"));

interface SubclipsProps {
  video: Video;
  editor: Editor;
  player: RefObject<PlayerHandle | null>;
  /** The source timecode of a frame. */
  label: (frame: number) => string;
}

export default function Subclips({ video, editor, player, label }: SubclipsProps) {
  const { clips, chosen, can } = editor;
  const onPlay = (clip: Clip) => {
    editor.choose(clip);
    player.current?.play({ in: clip.in_frame, out: clip.out_frame });
  };
  const client = useQueryClient();
  const [dragged, setDragged] = useState<string | null>(null);
  const [dropTarget, setDropTarget] = useState<string | null>(null);
  const [announcement, setAnnouncement] = useState("");
  /** Optimistic, and rolled back if the node rejects the order. An empty `ids` restores the order by time. */
  const saveOrder = async (order: readonly Clip[], ids: readonly string[]) => {
    const old = clips;
    changeVideo(client, video.id, (cached) => ({ ...cached, clips: [...order] }));
    try {
      const { items } = await orderClips(video.id, ids);
      // Only the order is taken from the response, because an event may have brought a later status.
      changeVideo(client, video.id, (cached) => ({
        ...cached,
        clips: items.map((item) => cached.clips?.find(({ id }) => id === item.id) ?? item),
      }));
    } catch (error) {
      changeVideo(client, video.id, (cached) => ({ ...cached, clips: [...old] }));
      notify(`${SUBCLIPS.orderFailed} ${error instanceof Error ? error.message : ""}`, { tone: "bad" });
    }
  };
  const move = (id: string, to: number) => {
    const from = clips.findIndex((clip) => clip.id === id);
    const clip = clips[from];
    if (!clip || to < 0 || to >= clips.length || to === from) return;
    const order = clips.toSpliced(from, 1).toSpliced(to, 0, clip);
    setAnnouncement(SUBCLIPS.moved(clip.name, to + 1, clips.length));
    void saveOrder(
      order,
      order.map((each) => each.id),
    );
  };
  const byTime = [...clips].sort((a, b) => a.in_frame - b.in_frame || a.out_frame - b.out_frame);
  const isArranged = byTime.some((clip, index) => clips[index]?.in_frame !== clip.in_frame);
  const drag = (clip: Clip, index: number): Drag => ({
    movable: can.edit && clips.length > 1,
    state: dragged === clip.id ? "carried" : dropTarget === clip.id ? "over" : null,
    onMove: (by) => move(clip.id, index + by),
    onDrag: (active) => {
      setDragged(active ? clip.id : null);
      setDropTarget(null);
    },
    onDragOver: () => dragged !== null && setDropTarget(clip.id),
    onDrop: () => {
      if (dragged !== null) move(dragged, index);
      setDragged(null);
      setDropTarget(null);
    },
  });
  return (
    <>
      <span className="sr-only" role="status">
        {announcement}
      </span>
      <div className="panel-scroll">
        {can.edit && video.archive?.is_cold && (
          <p className="panel-empty hint">{STORAGE.renderRestores(bytes(totalBytes(video)))}</p>
        )}
        {can.edit && isArranged && (
          <button
            className="button button-small button-quiet"
            type="button"
            onClick={() => {
              setAnnouncement(SUBCLIPS.sorted);
              void saveOrder(byTime, []);
            }}
          >
            {SUBCLIPS.sortByTime}
          </button>
        )}
        {clips.length === 0 ? (
          <p className="panel-empty hint">
            {can.edit && hasKeyboard() ? SUBCLIPS.none : SUBCLIPS.noneToView}
          </p>
        ) : (
          <ul>
            {clips.map((clip, index) => (
              <ClipRow
                key={clip.id}
                clip={clip}
                can={can}
                project={video.project}
                isAudio={editor.isAudio}
                label={label}
                chosen={clip.id === chosen}
                drag={drag(clip, index)}
                onPlay={onPlay}
                onAdd={
                  editor.addToStringout &&
                  (() => addToStringout(client, { clips: [{ id: clip.id, project: video.project }] }, true))
                }
              />
            ))}
          </ul>
        )}
      </div>
    </>
  );
}

/** Reordering of a row by drag and drop or keyboard. */
interface Drag {
  movable: boolean;
  state: "carried" | "over" | null;
  onMove: (by: 1 | -1) => void;
  onDrag: (active: boolean) => void;
  onDragOver: () => void;
  onDrop: () => void;
}

interface ClipRowProps {
  clip: Clip;
  can: Editor["can"];
  project: string;
  /** The subclip of an audio-only file is always a WAV file. */
  isAudio: boolean;
  label: SubclipsProps["label"];
  chosen: boolean;
  drag: Drag;
  onPlay: (clip: Clip) => void;
  /** Adds the subclip to a string-out. */
  onAdd: (() => void) | null;
}

function ClipRow({ clip, can, project, isAudio, label, chosen, drag, onPlay, onAdd }: ClipRowProps) {
  const client = useQueryClient();
  const [renaming, setRenaming] = useState(false);
  const [isChoosingFormat, setChoosingFormat] = useState(false);
  const needsRender = clip.status === "virtual" || clip.status === "failed";
  const canReplace = can.edit && (can.originals || !clip.needs_original_permission);
  const canChangeFormat = !isAudio && canReplace;
  const set = (next: Clip) => changeVideo(client, clip.video_id, (video) => withClip(video, next));
  const showError = (error: unknown) => notify(messageOf(error), { tone: "bad" });

  // Optimistic, and rolled back if the node rejects the name.
  const rename = async (name: string) => {
    setRenaming(false);
    if (name === clip.name) return;
    set({ ...clip, name });
    try {
      await cacheClip(client, clip.video_id, renameClip(clip.id, name));
    } catch (error) {
      set(clip);
      showError(error);
    }
  };
  const renderAsIs = () => void cacheClip(client, clip.video_id, renderClip(clip.id)).catch(showError);
  const render = () => (isAudio ? renderAsIs() : setChoosingFormat(true));
  const remove = () =>
    moveToTrash("subclip", [clip.id], {
      can,
      send: deleteClip,
      text: () => SUBCLIPS.deleted(clip.name),
      failed: () => SUBCLIPS.deleteFailed,
    });
  const onKeyDown = (event: KeyboardEvent) => {
    if (!can.edit || (event.target as HTMLElement).closest("input, dialog")) return;
    if (event.altKey && drag.movable && event.key === "ArrowUp") drag.onMove(-1);
    else if (event.altKey && drag.movable && event.key === "ArrowDown") drag.onMove(1);
    else if (event.key === "F2") setRenaming(true);
    else if (event.key === "Delete") remove();
    else return;
    event.preventDefault();
  };

  return (
    <li
      className={`clip ${chosen ? "clip-chosen" : ""} ${drag.state ? `clip-${drag.state}` : ""}`}
      data-status={clip.status}
      onKeyDown={onKeyDown}
      onDragOver={(event: DragEvent) => {
        // Dropped files are uploads, which the page handles.
        if (event.dataTransfer.types.includes("Files")) return;
        event.preventDefault();
        drag.onDragOver();
      }}
      onDrop={(event: DragEvent) => {
        if (event.dataTransfer.types.includes("Files")) return;
        event.preventDefault();
        drag.onDrop();
      }}
    >
      {drag.movable ? (
        <button
          className="clip-grip"
          type="button"
          draggable
          aria-label={SUBCLIPS.move(clip.name)}
          title={SUBCLIPS.move(clip.name)}
          onDragStart={(event) => {
            event.dataTransfer.effectAllowed = "move";
            event.dataTransfer.setData("text/plain", clip.name);
            drag.onDrag(true);
          }}
          onDragEnd={() => drag.onDrag(false)}
        >
          <Icon name="more" />
        </button>
      ) : (
        <span />
      )}
      <button
        className="control clip-play"
        type="button"
        aria-label={SUBCLIPS.play(clip.name)}
        title={SUBCLIPS.play(clip.name)}
        onClick={() => onPlay(clip)}
      >
        <Icon name="play" />
      </button>
      <div className="clip-name">
        {renaming ? (
          <NameField
            className="clip-field"
            label={SUBCLIPS.nameLabel}
            name={clip.name}
            onDone={(name) => void rename(name)}
          />
        ) : (
          <span className="clip-title" onDoubleClick={() => setRenaming(can.edit)}>
            {clip.name}
          </span>
        )}
        <span className="clip-range hint numeric">
          <span>
            {label(clip.in_frame)} – {label(clip.out_frame - 1)}
          </span>
          <span>{PLAYER.frames(clip.duration_frames)}</span>
        </span>
        {(clip.status === "queued" || clip.status === "rendering") && (
          <TimeLeft video={clip.video_id} kind="subclips" id={clip.id} />
        )}
        {clip.error && <span className="bad">{clip.error.message}</span>}
        <Outdated file={clip} onUpdate={canReplace ? renderAsIs : null} />
        {hasChosenFormat(clip) && <FormatNote format={clip.format} label={choiceLabel(clip)} />}
        {otherWarnings(clip.warnings, clip.format).map((warning) => (
          <span key={warning} className="warn">
            {warning}
          </span>
        ))}
      </div>
      <StatusChip file={clip} names={SUBCLIPS.states} />
      <div className="clip-actions">
        <DownloadLink className="button button-small" clip={clip} can={can} />
        {can.edit && (needsRender || canChangeFormat) && (
          // One button for both labels, so that the dialog can return the focus to it.
          <button
            className={needsRender ? "button button-small" : "link clip-format"}
            type="button"
            aria-label={(needsRender ? SUBCLIPS.renderLabel : SUBCLIPS.changeFormatLabel)(clip.name)}
            onClick={render}
          >
            {needsRender ? SUBCLIPS.render : SUBCLIPS.changeFormat}
          </button>
        )}
        {isChoosingFormat && (
          <Suspense fallback={null}>
            <RenderSubclipDialog clip={clip} onClose={() => setChoosingFormat(false)} />
          </Suspense>
        )}
        <SubclipMenu
          clip={clip}
          can={can}
          project={project}
          onAdd={onAdd}
          onRename={() => setRenaming(true)}
          onDelete={remove}
        />
      </div>
    </li>
  );
}
