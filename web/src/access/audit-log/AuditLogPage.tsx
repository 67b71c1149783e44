// Who changed what, newest first.

import { useInfiniteQuery } from "@tanstack/react-query";
import { listHistory } from "../api";
import { ago } from "../../lib/format";
import { useNow } from "../../lib/hooks";
import { Link } from "../../lib/router";
import { ACCESS, ACTIVITY as H } from "../strings";
import { Notice } from "../../ui/states";
import { LoadFailed } from "../../ui/LoadFailed";
import { Team } from "../Team";

export default function History() {
  const now = useNow(60_000);
  const query = useInfiniteQuery({
    queryKey: ["history"],
    queryFn: ({ pageParam, signal }) => listHistory(pageParam, signal),
    initialPageParam: null as string | null,
    getNextPageParam: (last) => last.next_cursor,
    staleTime: 0,
  });
  const entries = query.data?.pages.flatMap((page) => page.items) ?? [];
  return (
    <Team title={ACCESS.activity}>
      <LoadFailed query={query} />
      {query.data && entries.length === 0 && (
        <Notice icon="clock" title={H.empty}>
          <p>{H.emptyHint}</p>
        </Notice>
      )}
      {entries.length > 0 && (
        <ol className="team-rows team-box">
          {entries.map((entry) => (
            <li key={entry.number}>
              <span className="team-name">
                {entry.video ? <Link to={`/videos/${entry.video}`}>{entry.text}</Link> : entry.text}
              </span>
              <time className="hint numeric" dateTime={entry.at} title={new Date(entry.at).toLocaleString()}>
                {ago(entry.at, now)}
              </time>
            </li>
          ))}
        </ol>
      )}
      {query.hasNextPage && (
        <button
          className="button"
          type="button"
          disabled={query.isFetchingNextPage}
          onClick={() => void query.fetchNextPage()}
        >
          {H.more}
        </button>
      )}
    </Team>
  );
}
