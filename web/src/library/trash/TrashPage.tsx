// Deleted videos and comments, which can be restored.

import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import {
  deleteForGood,
  listTrash,
  restoreVideo,
  listTrashedComments,
  purgeComment,
  restoreComment,
} from "./api";
import type { TrashedComment } from "../../api/types";
import { bytes } from "../../lib/format";
import { Link } from "../../lib/router";
import { ACCESS } from "../../access/strings";
import { TRASH as T } from "./strings";
import { COMMENTS } from "../../review/comments/strings";
import { Notice } from "../../ui/states";
import { LoadFailed } from "../../ui/LoadFailed";
import { Team } from "../../access/Team";
import { TrashRow } from "./TrashRow";

const EXCERPT_LENGTH = 100;

export default function Trash() {
  const videoQuery = useQuery({
    queryKey: ["trash"],
    queryFn: ({ signal }) => listTrash(signal),
    staleTime: 0,
  });
  const commentQuery = useInfiniteQuery({
    queryKey: ["trash", "comments"],
    queryFn: ({ pageParam, signal }) => listTrashedComments(pageParam, signal),
    initialPageParam: null as string | null,
    getNextPageParam: (last) => last.next_cursor,
    staleTime: 0,
  });
  const videos = videoQuery.data?.items;
  const comments = commentQuery.data?.pages.flatMap((page) => page.items);
  return (
    <Team title={ACCESS.trash}>
      <LoadFailed query={videoQuery.error ? videoQuery : commentQuery} />
      {videos?.length === 0 && comments?.length === 0 && (
        <Notice icon="trash" title={T.empty}>
          <p>{T.emptyHint}</p>
        </Notice>
      )}
      {videos && videos.length > 0 && (
        <section className="team-box" aria-labelledby="trashed-videos">
          <h2 id="trashed-videos">{T.videos}</h2>
          <ul className="team-rows">
            {videos.map((video) => (
              <TrashRow
                key={video.id}
                item={video}
                name={video.filename}
                heldBecause={video.held_because}
                amount={bytes(video.size_bytes)}
                restoredText={T.restored(video.filename)}
                purgeHint={T.purgeHint}
                restore={restoreVideo}
                purge={(id) => deleteForGood(id, video.held_because !== null)}
              />
            ))}
          </ul>
        </section>
      )}
      {comments && comments.length > 0 && (
        <section className="team-box" aria-labelledby="trashed-comments">
          <h2 id="trashed-comments">{COMMENTS.title}</h2>
          <ul className="team-rows">
            {comments.map((comment) => (
              <CommentRow key={comment.id} comment={comment} />
            ))}
          </ul>
        </section>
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
    </Team>
  );
}

function CommentRow({ comment }: { comment: TrashedComment }) {
  const { text, author, video_id, filename, replies } = comment;
  const letters = [...text];
  const excerpt = letters.length > EXCERPT_LENGTH ? `${letters.slice(0, EXCERPT_LENGTH).join("")}…` : text;
  return (
    <TrashRow
      item={comment}
      name={excerpt ? T.quoted(excerpt) : COMMENTS.untitled}
      detail={
        <>
          {author || COMMENTS.anonymous} · <Link to={`/videos/${video_id}`}>{filename}</Link>
        </>
      }
      amount={replies > 0 ? COMMENTS.replies(replies) : ""}
      restoredText={T.commentRestored(filename)}
      purgeHint={T.commentPurgeHint}
      restore={restoreComment}
      purge={purgeComment}
    />
  );
}
