// The comments on a video, with the field for a new one below them.

import "./comments.css";
import { useLayoutEffect, useRef, useState, type RefObject } from "react";
import { useHasLevel } from "../../access/projectRole";
import type { Marker } from "../../api/types";
import { useNow } from "../../lib/hooks";
import { hasKeyboard } from "../../lib/keyboard";
import { useMarkerUpdate } from "./queries";
import { COMMENTS as M } from "./strings";
import { Icon } from "../../ui/Icon";
import { CommentForm } from "./CommentForm";
import type { PlayerHandle } from "../../playback/player/Player";
import { placeText } from "../../playback/timeline/marks";
import { useThread } from "./useThread";
import { Avatar } from "../../ui/Avatar";
import type { Editor } from "../../playback/video-page/useEditor";
import { useWriter } from "./useWriter";
import { QueuedMessage } from "../outbox/QueuedMessage";
import type { Queued } from "../outbox/store";

/** Whose comments are listed: all, those that only the team sees, or those that guests see too. */
const READERS = ["all", "team", "guests"] as const;
type Readers = (typeof READERS)[number];

interface CommentsProps {
  video: string;
  project: string;
  editor: Editor;
  player: RefObject<PlayerHandle | null>;
  /** The source timecode of a frame. */
  label: (frame: number) => string;
}

export function Comments({ video, project, editor, player, label }: CommentsProps) {
  const Thread = useThread();
  const update = useMarkerUpdate();
  const user = { id: useWriter().id, isManager: useHasLevel(project, "manager") };
  const canComment = editor.can.comment;
  const now = useNow(30_000);
  const [hideResolved, setHideResolved] = useState(false);
  const list = useRef<HTMLUListElement>(null);
  const { markers, unsent, shownComment } = editor;
  const open = markers.filter(({ resolved_at }) => resolved_at === null);
  const [readers, setReaders] = useState<Readers>("all");
  const hasGuests = markers.some(({ shared }) => shared) && markers.some(({ shared }) => !shared);
  const shown = (hideResolved ? open : markers).filter(
    ({ shared }) => !hasGuests || readers === "all" || shared === (readers === "guests"),
  );
  // A reply whose comment is hidden or deleted is listed by itself.
  const unlisted = unsent.filter(({ thread }) => !shown.some(({ id }) => id === thread));
  const rows = [...shown, ...unlisted].sort((a, b) => frameOf(a) - frameOf(b));
  // biome-ignore lint/correctness/useExhaustiveDependencies: a new comment may stand outside the visible part.
  useLayoutEffect(() => {
    list.current?.querySelector("[aria-current=true]")?.scrollIntoView({ block: "nearest" });
  }, [shownComment, markers.length, Thread]);
  return (
    <section className="comments" aria-label={M.title}>
      <div className="panel-scroll">
        <div className="comments-filters">
          {hasGuests && (
            <label className="select">
              <span className="sr-only">{M.readersLabel}</span>
              <select value={readers} onChange={(event) => setReaders(event.target.value as Readers)}>
                {READERS.map((each) => (
                  <option key={each} value={each}>
                    {M.readers[each]}
                  </option>
                ))}
              </select>
              <Icon name="chevronDown" />
            </label>
          )}
          {open.length < markers.length && (
            <label className="check">
              <input
                type="checkbox"
                checked={hideResolved}
                onChange={(event) => setHideResolved(event.target.checked)}
              />
              {M.hideResolved}
            </label>
          )}
        </div>
        {markers.length + unsent.length === 0 ? (
          <p className="panel-empty hint">
            {!canComment || !hasKeyboard() ? M.noneToRead : editor.isStill ? M.noneOnImage : M.none}
          </p>
        ) : rows.length === 0 ? (
          <p className="panel-empty hint">{open.length === 0 ? M.allResolved : M.noneOfThese}</p>
        ) : (
          <ul ref={list}>
            {rows.map((row) =>
              "key" in row ? (
                <li key={row.key} className="thread">
                  <Avatar name={row.body.author} />
                  <QueuedMessage item={row}>
                    {row.thread === null ? (
                      !editor.isStill && (
                        <button
                          className="thread-place numeric"
                          data-colour={row.body.colour}
                          type="button"
                          aria-label={M.goTo(label(row.body.in_frame))}
                          onClick={() => player.current?.show(row.body.in_frame)}
                        >
                          {label(row.body.in_frame)}
                        </button>
                      )
                    ) : (
                      <span className="thread-author">{M.reply}</span>
                    )}
                  </QueuedMessage>
                </li>
              ) : (
                Thread && (
                  <Thread
                    key={row.id}
                    marker={row}
                    unsent={unsent.filter(({ thread }) => thread === row.id)}
                    user={canComment ? user : null}
                    place={placeText({ in: row.in_frame, out: row.out_frame }, label)}
                    isStill={editor.isStill}
                    isShown={row.id === shownComment}
                    now={now}
                    update={update}
                    playhead={editor.playhead}
                    onGo={() => {
                      editor.showComment(row.id);
                      player.current?.show(row.in_frame);
                    }}
                  />
                )
              ),
            )}
          </ul>
        )}
      </div>
      {canComment && <CommentForm video={video} editor={editor} player={player} label={label} />}
    </section>
  );
}

function frameOf(row: Marker | Queued): number {
  if (!("key" in row)) return row.in_frame;
  return row.thread === null ? row.body.in_frame : Number.MAX_SAFE_INTEGER;
}
