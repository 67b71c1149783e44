// The comments on a string-out's frames, at their timeline positions. They are stored on the source videos.

import { useLayoutEffect, useRef, useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useHasLevel } from "../../access/projectRole";
import type { StringoutItem, StringoutSource } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { useNow } from "../../lib/hooks";
import { hasKeyboard } from "../../lib/keyboard";
import { navigate } from "../../lib/router";
import type { Playhead } from "../../playback/player/playhead";
import { placeText, UNMARKED } from "../../playback/timeline/marks";
import { placeUrl } from "../../playback/video-page/deepLink";
import type { Editor } from "../../playback/video-page/useEditor";
import { CommentForm } from "../../review/comments/CommentForm";
import { useMarkerUpdate } from "../../review/comments/queries";
import { COMMENTS as M } from "../../review/comments/strings";
import { Thread } from "../../review/comments/Thread";
import { useWriter } from "../../review/comments/useWriter";
import { QueuedMessage } from "../../review/outbox/QueuedMessage";
import { submit } from "../../review/outbox/sender";
import { useOutbox } from "../../review/outbox/store";
import { OUTBOX } from "../../review/outbox/strings";
import { Avatar } from "../../ui/Avatar";
import { notify } from "../../ui/notify";
import type { Engine } from "./player/Engine";
import { saveFrame } from "./player/useEngine";
import { STRINGOUTS as S } from "./strings";
import { offsetOf } from "./timeline";
import type { Workspace } from "./useWorkspace";

export function Comments({ workspace }: { workspace: Workspace }) {
  const { stringout, comments, cutComments, shownComment, engine, can, item, source } = workspace;
  const user = { id: useWriter().id, isManager: useHasLevel(stringout.project, "manager") };
  const update = useMarkerUpdate();
  const now = useNow(30_000);
  const unsent = useOutbox().filter(
    ({ video }) =>
      stringout.items.some((each) => each.source?.video_id === video) ||
      cutComments.some(({ marker }) => marker.video_id === video),
  );
  const [hideResolved, setHideResolved] = useState(false);
  const open = comments.filter(({ resolved_at }) => resolved_at === null);
  const shown = hideResolved ? open : comments;
  const openCut = cutComments.filter(({ marker }) => marker.resolved_at === null);
  const shownCut = hideResolved ? openCut : cutComments;
  const total = comments.length + cutComments.length;
  const list = useRef<HTMLDivElement>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: a new comment may be outside the visible part.
  useLayoutEffect(() => {
    list.current?.querySelector("[aria-current=true]")?.scrollIntoView({ block: "nearest" });
  }, [shownComment, total]);
  return (
    <section className="comments" aria-label={M.title}>
      <div className="panel-scroll" ref={list}>
        {open.length + openCut.length < total && (
          <div className="comments-filters">
            <label className="check">
              <input type="checkbox" checked={hideResolved} onChange={() => setHideResolved(!hideResolved)} />
              {M.hideResolved}
            </label>
          </div>
        )}
        {shown.length + shownCut.length + unsent.length === 0 && (
          <p className="panel-empty hint">
            {total > 0 ? M.allResolved : can.comment && hasKeyboard() ? M.none : M.noneToRead}
          </p>
        )}
        <ul>
          {shown.map(({ id, original, in_frame, out_frame }) => (
            <Thread
              key={id}
              marker={original}
              unsent={unsent.filter(({ thread }) => thread === original.id)}
              user={can.comment ? user : null}
              place={placeText({ in: in_frame, out: out_frame }, workspace.label)}
              isStill={false}
              isShown={id === shownComment || original.id === shownComment}
              now={now}
              update={update}
              playhead={playheadIn(engine, original.video_id, original.in_frame)}
              onGo={() => {
                workspace.setShownComment(id);
                engine.show(in_frame);
              }}
            />
          ))}
          {unsent
            .filter(({ thread }) => thread === null)
            .map((queued) => (
              <li key={queued.key} className="thread">
                <Avatar name={queued.body.author} />
                <QueuedMessage item={queued} />
              </li>
            ))}
        </ul>
        {shownCut.length > 0 && (
          <>
            <h2 className="stringout-cut-comments">{S.cutComments(shownCut.length)}</h2>
            <ul>
              {shownCut.map(({ marker, filename }) => (
                <Thread
                  key={marker.id}
                  marker={marker}
                  unsent={unsent.filter(({ thread }) => thread === marker.id)}
                  user={can.comment ? user : null}
                  place={filename}
                  isStill={false}
                  isShown={marker.id === shownComment}
                  now={now}
                  update={update}
                  playhead={playheadIn(engine, marker.video_id, marker.in_frame)}
                  onGo={() => {
                    saveFrame(engine);
                    navigate(placeUrl(marker.video_id, { kind: "comment", id: marker.id }));
                  }}
                />
              ))}
            </ul>
          </>
        )}
      </div>
      {can.comment &&
        (item && source ? (
          <Composer key={source.video_id} workspace={workspace} item={item} source={source} />
        ) : (
          <p className="composer hint">{S.noCommentInGap}</p>
        ))}
    </section>
  );
}

interface ComposerProps {
  workspace: Workspace;
  item: StringoutItem;
  source: StringoutSource;
}

/** The source video's comment form, labelled with timeline positions. */
function Composer({ workspace, item, source }: ComposerProps) {
  const { engine, stringout, drawing, field, setField } = workspace;
  const client = useQueryClient();
  const video = source.video_id;
  useLayoutEffect(() => {
    if (field === "comment") setField(null);
  }, [field, setField]);
  const placed = (frame: number) =>
    frame === engine.sourceFrame
      ? engine.state.frame
      : item.start_frame + offsetOf(source, stringout.frame_rate, frame);
  // A draft stays on the frame where it was started, which may be outside this item.
  const label = (frame: number) =>
    frame >= source.in_frame && frame < source.out_frame
      ? workspace.label(placed(frame))
      : S.sourceAt(workspace.sourceLabel(frame));
  const addMarker: Editor["addMarker"] = async (range, options) => {
    try {
      const body = { ...options, in_frame: range.in, out_frame: range.out };
      const marker = await submit(client, { video, thread: null, body });
      if (marker) workspace.setShownComment(`${item.id}:${marker.id}`);
      else notify(OUTBOX.queued);
      // Comments are loaded only for items that are known to have some.
      void client.invalidateQueries({ queryKey: ["stringout", stringout.id] });
      return null;
    } catch (error) {
      return messageOf(error);
    }
  };
  return (
    <CommentForm
      video={video}
      label={label}
      editor={{
        playhead: playheadIn(engine, video, source.in_frame),
        marks: UNMARKED,
        asked: field === "comment" ? { tab: "comments" } : null,
        drawing,
        first: 0,
        isStill: false,
        isAudio: source.is_audio,
        addMarker,
      }}
      player={{
        current: {
          show: (frame) => engine.show(placed(frame)),
          pause: () => engine.play(0),
          focus: workspace.focusPlayer,
        },
      }}
    />
  );
}

/** The playhead in a source video's frames. It is at `otherwise` while another video is shown. */
function playheadIn(engine: Engine, video: string, otherwise: number): Playhead {
  return {
    frame: () => (engine.item?.source?.video_id === video ? engine.sourceFrame : otherwise),
    subscribe: engine.subscribe,
    rest: () => undefined,
  };
}
