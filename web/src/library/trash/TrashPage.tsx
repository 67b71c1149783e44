// Deleted videos, subclips, string-outs and comments, which can be restored.

import "./trash.css";
import { useState } from "react";
import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import {
  deleteForGood,
  listTrash,
  restoreVideo,
  listTrashedComments,
  listTrashedSubclips,
  purgeComment,
  restoreComment,
} from "./api";
import type { TrashedComment } from "../../api/types";
import { bytes } from "../../lib/format";
import { Link } from "../../lib/router";
import { finishTrashing } from "../../lib/undoableDelete";
import { ACCESS } from "../../access/strings";
import { TRASH as T } from "./strings";
import { COMMENTS } from "../../review/comments/strings";
import { Notice } from "../../ui/states";
import { LoadFailed } from "../../ui/LoadFailed";
import { PageHeader, Section } from "../../ui/PageHeader";
import { SHELL } from "../../app/strings";
import type { TrashItem } from "./bulk";
import { TrashBar } from "./TrashBar";
import { TrashedSubclips } from "./TrashedSubclips";
import { TrashRow } from "./TrashRow";
import { SmallPoster } from "../video-list/SmallPoster";
import { useMe } from "../../access/api";
import { hasRole } from "../../access/projectRole";
import { useStringouts } from "../../editing/stringouts/api";
import { TrashedStringouts } from "../../editing/stringouts/TrashedStringouts";

const EXCERPT_LENGTH = 100;

export default function Trash() {
  const videoQuery = useQuery({
    queryKey: ["trash"],
    queryFn: ({ signal }) => finishTrashing().then(() => listTrash(signal)),
    staleTime: 0,
  });
  const commentQuery = useInfiniteQuery({
    queryKey: ["trash", "comments"],
    queryFn: ({ pageParam, signal }) => finishTrashing().then(() => listTrashedComments(pageParam, signal)),
    initialPageParam: null as string | null,
    getNextPageParam: (last) => last.next_cursor,
    staleTime: 0,
  });
  const subclipQuery = useQuery({
    queryKey: ["trash", "subclips"],
    queryFn: ({ signal }) => finishTrashing().then(() => listTrashedSubclips(signal)),
    staleTime: 0,
  });
  const subclips = subclipQuery.data?.items ?? [];
  const me = useMe().data;
  const stringoutQuery = useStringouts({ trashed: true });
  const stringouts = (stringoutQuery.data?.items ?? []).filter(({ project }) =>
    hasRole(me, "editor", project),
  );
  const videos = videoQuery.data?.items;
  const comments = commentQuery.data?.pages.flatMap((page) => page.items);
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set());
  const selectionOf = (id: string) => ({
    isSelected: chosen.has(id),
    onToggle() {
      const next = new Set(chosen);
      if (!next.delete(id)) next.add(id);
      setChosen(next);
    },
  });
  // A held upload was never deleted by a user, so it can only be deleted on its own.
  const itemsWith = (loaded: readonly TrashedComment[] = []): TrashItem[] => [
    ...(videos ?? [])
      .filter((video) => !video.held_because)
      .map((video) => ({ ...video, kind: "video" as const })),
    ...subclips.map((subclip) => ({ ...subclip, kind: "subclip" as const })),
    ...stringouts.map((stringout) => ({ ...stringout, kind: "stringout" as const })),
    ...loaded.map((comment) => ({ ...comment, kind: "comment" as const })),
  ];
  const items = itemsWith(comments);
  const queries = [videoQuery, subclipQuery, stringoutQuery, commentQuery];
  const loadAll = async () => {
    let result: Pick<typeof commentQuery, "data" | "hasNextPage"> = commentQuery;
    while (result.hasNextPage) result = await commentQuery.fetchNextPage({ throwOnError: true });
    return itemsWith(result.data?.pages.flatMap((page) => page.items));
  };
  return (
    <div className="trash">
      <PageHeader title={ACCESS.trash} parent={{ name: SHELL.pages.library, to: "/" }} />
      <LoadFailed query={queries.find(({ error }) => error) ?? commentQuery} />
      {queries.every(({ data }) => data) &&
        videoQuery.isFetchedAfterMount &&
        videos?.length === 0 &&
        items.length === 0 && (
          <Notice icon="trash" title={T.empty}>
            <p>{T.emptyHint}</p>
          </Notice>
        )}
      {items.length > 0 && (
        <TrashBar
          items={items}
          selected={items.filter(({ id }) => chosen.has(id))}
          onSelect={setChosen}
          loadAll={loadAll}
        />
      )}
      {videos && videos.length > 0 && (
        <Section title={T.files}>
          <ul className="settings-card">
            {videos.map((video) => (
              <TrashRow
                key={video.id}
                {...selectionOf(video.id)}
                item={video}
                name={video.filename}
                thumbnail={<SmallPoster url={video.thumbnail_url} />}
                detail={video.folder_path}
                lockedUntil={video.locked_until}
                heldBecause={video.held_because}
                amount={bytes(video.size_bytes)}
                restoredText={T.restored(video.filename)}
                purgeHint={T.purgeHint}
                restore={restoreVideo}
                purge={(id) => deleteForGood(id, video.held_because !== null)}
              />
            ))}
          </ul>
        </Section>
      )}
      <TrashedSubclips subclips={subclips} selectionOf={selectionOf} />
      <TrashedStringouts stringouts={stringouts} selectionOf={selectionOf} />
      {comments && comments.length > 0 && (
        <Section title={COMMENTS.title}>
          <ul className="settings-card">
            {comments.map((comment) => (
              <CommentRow key={comment.id} comment={comment} {...selectionOf(comment.id)} />
            ))}
          </ul>
        </Section>
      )}
      {commentQuery.hasNextPage && (
        <button
          className="button"
          type="button"
          disabled={commentQuery.isFetchingNextPage}
          onClick={() => void commentQuery.fetchNextPage()}
        >
          {T.moreComments}
        </button>
      )}
    </div>
  );
}

interface CommentRowProps {
  comment: TrashedComment;
  isSelected: boolean;
  onToggle: () => void;
}

function CommentRow({ comment, ...selection }: CommentRowProps) {
  const { text, author, video_id, filename, replies, reply_to } = comment;
  const letters = [...text];
  const excerpt = letters.length > EXCERPT_LENGTH ? `${letters.slice(0, EXCERPT_LENGTH).join("")}…` : text;
  return (
    <TrashRow
      {...selection}
      item={comment}
      name={excerpt ? T.quoted(excerpt) : COMMENTS.untitled}
      detail={
        <>
          {author || COMMENTS.anonymous} · <Link to={`/videos/${video_id}`}>{filename}</Link>
        </>
      }
      amount={reply_to ? T.reply : replies > 0 ? COMMENTS.replies(replies) : ""}
      restoredText={T.commentRestored(filename)}
      purgeHint={T.commentPurgeHint}
      restore={restoreComment}
      purge={purgeComment}
    />
  );
}
