// A comment with its replies: go to it, reply, resolve, edit, delete, copy its link.

import { useState, type KeyboardEvent } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { changeComment, changeMarker, deleteComment, deleteMarker, setCommentShared } from "./api";
import type { Marker } from "../../api/types";
import { author } from "./author";
import { messageOf } from "../../lib/errors";
import { readDraft, saveDraftText } from "../../lib/drafts";
import { deleteWithUndo, unhide, useDeletedIds } from "../../lib/undoableDelete";
import { MentionText } from "../mentions/MentionText";
import { COMMENTS as M } from "./strings";
import { SHELL } from "../../app/strings";
import { LINKS } from "../../playback/video-page/strings";
import { Icon } from "../../ui/Icon";
import { copyLink } from "../../playback/video-page/copyLink";
import { Carried } from "./Carried";
import {
  canEditText,
  canModerate,
  keepsReplies,
  sharesReplyByDefault,
  type CommentUser,
} from "./commentRules";
import type { Playhead } from "../../playback/player/playhead";
import { Avatar } from "../../ui/Avatar";
import { Byline, Tool, Tools, VisibilityTool, type Badge } from "./ThreadParts";
import { ReplyForm, TextForm } from "./ThreadForms";
import { QueuedMessage } from "../outbox/QueuedMessage";
import { submit } from "../outbox/sender";
import type { Queued } from "../outbox/store";
import { notify } from "../../ui/notify";

type Reply = Marker["comments"][number];

interface ThreadProps {
  marker: Marker;
  /** The user's replies that haven't been sent. */
  unsent: readonly Queued[];
  /** `null` if the user can't comment. */
  user: CommentUser | null;
  /** The timecode of the frame, or those of the range. */
  place: string;
  /** Whether the player went to it last. */
  isShown: boolean;
  isStill: boolean;
  now: number;
  playhead: Playhead;
  update: (old: Marker, next: Marker, send: () => Promise<Marker>) => Promise<boolean>;
  onGo: () => void;
}

export function Thread(props: ThreadProps) {
  const { marker, unsent, user, place, isShown, isStill, now, playhead, update, onGo } = props;
  const hidden = useDeletedIds();
  const client = useQueryClient();
  /** What is edited, and its text when that began. */
  const [editing, setEditing] = useState<{ id: string; text: string } | null>(null);
  // A reply that was begun is open again after a reload.
  const [replying, setReplying] = useState(() => `reply:${marker.id}` in readDraft(marker.video_id).texts);
  const { id, text, colour, comments, resolved_at, resolved_by } = marker;
  const hasDrawing = marker.strokes?.length > 0;
  const name = text.split("\n")[0]?.slice(0, 60) || (isStill ? M.untitled : `${M.untitled} ${place}`);
  const toggleResolved = () => {
    const resolved = resolved_at === null;
    const next = resolved
      ? { ...marker, resolved_at: new Date().toISOString(), resolved_by: author() }
      : { ...marker, resolved_at: null, resolved_by: null };
    void update(marker, next, () => changeMarker(id, { resolved, by: author() }));
  };
  const toggle = (key: "shared" | "all_links") => {
    const change = { [key]: !marker[key] };
    void update(marker, { ...marker, ...change }, () => changeMarker(id, change));
  };
  const toggleReplyShared = (reply: Reply) => {
    const shared = !reply.shared;
    const next = comments.map((each) => (each === reply ? { ...each, shared } : each));
    void update(marker, { ...marker, comments: next }, () => setCommentShared(reply.id, shared));
  };
  /** The node knows by this that the frame is right. */
  const settle = (frame: number) => {
    const length = marker.out_frame - marker.in_frame;
    const next = { ...marker, in_frame: frame, out_frame: frame + length, is_doubtful: false };
    void update(marker, next, () => changeMarker(id, { in_frame: frame }));
  };
  const remove = () =>
    deleteWithUndo({
      usesTrash: true,
      ids: [id],
      send: async (_id, keepalive) => {
        await deleteMarker(id, keepalive);
        // The node may keep the thread for its replies, and a deleted thread can return from the trash.
        await client.invalidateQueries({ queryKey: ["markers", marker.video_id], refetchType: "all" });
        unhide([id]);
      },
      text: user && keepsReplies(user, comments) ? M.deletedKeepingReplies : M.deleted,
      undo: SHELL.undo,
      failed: M.deleteFailed,
    });
  /** Closes the field, and opens it again with what was typed if that was refused. */
  const save = async (old: { id: string; text: string }, newText: string, next: Marker) => {
    setEditing(null);
    if (newText === old.text) return;
    const isSaved = await update(marker, next, () =>
      old.id === id
        ? changeMarker(id, { text: newText, previous_text: old.text })
        : changeComment(old.id, newText, old.text),
    );
    if (isSaved) return;
    saveDraftText(marker.video_id, `edit:${old.id}`, newText);
    setEditing({ id: old.id, text: old.text });
  };
  const saveReply = (comment: Reply, newText: string) => {
    const next = comments.map((each) => (each === comment ? { ...each, text: newText } : each));
    void save(comment, newText, { ...marker, comments: next });
  };
  const sendReply = async (reply: string, by: string, shared: boolean) => {
    try {
      await submit(client, { video: marker.video_id, thread: id, body: { text: reply, author: by, shared } });
    } catch (error) {
      // The comment may have been deleted or hidden from guests.
      void client.invalidateQueries({ queryKey: ["markers", marker.video_id] });
      notify(messageOf(error), { tone: "bad" });
      return false;
    }
    return true;
  };
  /** What somebody else has made of the text that is being edited. */
  const changed = (current: string) => (editing && editing.text !== current ? current : null);
  const onKeyDown = (event: KeyboardEvent) => {
    if (!user || (event.target as HTMLElement).closest("input, textarea")) return;
    if (event.key === "F2" && canEditText(user, marker)) setEditing({ id, text });
    else if (event.key === "Delete" && canModerate(user, marker)) remove();
    else return;
    event.preventDefault();
  };
  const linkTool = (
    <Tool
      title={LINKS.copy}
      label={LINKS.copyLabel(name)}
      onPress={() => void copyLink(marker.video_id, { kind: "comment", id })}
    >
      <Icon name="link" />
    </Tool>
  );
  const shown = comments.filter((comment) => !hidden.has(comment.id));
  return (
    <li className="thread" data-resolved={resolved_at !== null} aria-current={isShown} onKeyDown={onKeyDown}>
      <Avatar name={marker.author} />
      <div className="thread-body">
        <Byline item={marker} badge={marker.all_links ? "allLinks" : badgeOf(marker)} now={now} />
        <div className="thread-message">
          {(hasDrawing || !isStill) && (
            <button
              className="thread-place numeric"
              type="button"
              data-colour={colour}
              aria-label={isStill ? M.showDrawing : hasDrawing ? M.goToDrawing(place) : M.goTo(place)}
              onClick={onGo}
            >
              {isStill ? M.showDrawing : place}
              {hasDrawing && <Icon name="draw" />}
            </button>
          )}
          {editing?.id === id ? (
            <TextForm
              video={marker.video_id}
              id={id}
              label={M.edit(name)}
              text={editing.text}
              allowEmpty
              changed={changed(text)}
              onDone={(newText) => void save(marker, newText ?? text, { ...marker, text: newText ?? text })}
            />
          ) : (
            text && (
              <p className="thread-text">
                <MentionText video={marker.video_id} text={text} />
              </p>
            )
          )}
        </div>
        {marker.is_doubtful && user && <Carried marker={marker} playhead={playhead} onSettle={settle} />}
        {resolved_at !== null && (
          <p className="thread-resolved">
            <Icon name="check" />
            {M.resolvedBy(resolved_by ?? "")}
          </p>
        )}
        {shown.length + unsent.length > 0 && (
          <ul className="thread-replies" aria-label={M.replies(shown.length + unsent.length)}>
            {shown.map((comment) => (
              <li key={comment.id}>
                <Avatar name={comment.author} />
                <div className="thread-body">
                  <Byline item={comment} badge={replyBadgeOf(comment, marker)} now={now} />
                  {editing?.id === comment.id ? (
                    <TextForm
                      video={marker.video_id}
                      id={comment.id}
                      label={M.edit(comment.text)}
                      text={editing.text}
                      changed={changed(comment.text)}
                      onDone={(newText) => (newText ? saveReply(comment, newText) : setEditing(null))}
                    />
                  ) : (
                    <p className="thread-text">
                      <MentionText video={marker.video_id} text={comment.text} />
                    </p>
                  )}
                </div>
                {user && canModerate(user, comment) && (
                  <Tools name={comment.text}>
                    {marker.shared && canEditText(user, comment) && (
                      <VisibilityTool
                        name={comment.text}
                        shared={comment.shared}
                        onPress={() => toggleReplyShared(comment)}
                      />
                    )}
                    {canEditText(user, comment) && (
                      <Tool
                        title={M.editTitle}
                        label={M.edit(comment.text)}
                        onPress={() => setEditing({ id: comment.id, text: comment.text })}
                      >
                        <Icon name="pencil" />
                      </Tool>
                    )}
                    <Tool
                      title={M.deleteTitle}
                      label={M.delete(comment.text)}
                      onPress={() =>
                        deleteWithUndo({
                          usesTrash: true,
                          ids: [comment.id],
                          send: deleteComment,
                          text: M.replyDeleted,
                          undo: SHELL.undo,
                          failed: M.deleteFailed,
                        })
                      }
                    >
                      <Icon name="trash" />
                    </Tool>
                  </Tools>
                )}
              </li>
            ))}
            {unsent.map((item) => (
              <li key={item.key}>
                <Avatar name={item.body.author} />
                <QueuedMessage item={item} />
              </li>
            ))}
          </ul>
        )}
        {replying && user && (
          <ReplyForm
            video={marker.video_id}
            id={id}
            label={M.replyTo(name)}
            mayShare={marker.shared}
            sharedByDefault={sharesReplyByDefault(marker)}
            onClose={() => setReplying(false)}
            onSend={sendReply}
          />
        )}
      </div>
      {user ? (
        <Tools name={name}>
          <Tool title={M.reply} label={M.replyTo(name)} onPress={() => setReplying((open) => !open)}>
            <Icon name="reply" />
          </Tool>
          <Tool title={resolved_at === null ? M.resolve : M.reopen} onPress={toggleResolved}>
            <Icon name={resolved_at === null ? "check" : "loop"} />
          </Tool>
          {!marker.guest && canModerate(user, marker) && (
            <VisibilityTool name={name} shared={marker.shared} onPress={() => toggle("shared")} />
          )}
          {sharesReplyByDefault(marker) && canModerate(user, marker) && (
            <Tool
              title={marker.all_links ? M.keepOnLink : M.shareWithAllLinks}
              label={M.allLinksLabel(name)}
              pressed={marker.all_links}
              onPress={() => toggle("all_links")}
            >
              <Icon name="user" />
            </Tool>
          )}
          {linkTool}
          {canEditText(user, marker) && (
            <Tool title={M.editTitle} label={M.edit(name)} onPress={() => setEditing({ id, text })}>
              <Icon name="pencil" />
            </Tool>
          )}
          {canModerate(user, marker) && (
            <Tool title={M.deleteTitle} label={M.delete(name)} onPress={remove}>
              <Icon name="trash" />
            </Tool>
          )}
        </Tools>
      ) : (
        <Tools name={name}>{linkTool}</Tools>
      )}
    </li>
  );
}

const badgeOf = ({ guest, shared }: Marker | Reply): Badge => (guest ? "guest" : shared ? "visible" : null);

/** In a thread that guests see, every reply says who sees it. In other threads, guests see no reply. */
function replyBadgeOf(reply: Reply, thread: Marker): Badge {
  if (thread.shared) return badgeOf(reply) ?? "internal";
  return reply.guest ? "guest" : null;
}
