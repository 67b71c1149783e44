// The audit log of changes and sign-ins, newest first.

import { useState } from "react";
import { useInfiniteQuery } from "@tanstack/react-query";
import { useMe } from "../api";
import { listHistory, type HistoryFilter } from "../settingsApi";
import { ago, dayAndTime } from "../../lib/format";
import { useNow } from "../../lib/hooks";
import { Link } from "../../lib/router";
import { ACCESS } from "../strings";
import { Notice } from "../../ui/states";
import { LoadFailed } from "../../ui/LoadFailed";
import { Avatar } from "../../ui/Avatar";
import { Select } from "../../ui/Select";
import { NameCell, Table } from "../../ui/Table";
import { Settings } from "../Settings";
import { ACTIVITY as H } from "./strings";
import { VerificationDialog } from "./Verification";

const FILTERS: readonly HistoryFilter[] = ["all", "changes", "signIns"];

export default function AuditLog() {
  const isAdmin = useMe().data?.is_admin;
  const [filter, setFilter] = useState<HistoryFilter>("all");
  const [verifying, setVerifying] = useState(false);
  const now = useNow(60_000);
  const query = useInfiniteQuery({
    queryKey: ["history", filter],
    queryFn: ({ pageParam, signal }) => listHistory(filter, pageParam, signal),
    initialPageParam: null as string | null,
    getNextPageParam: (last) => last.next_cursor,
    staleTime: 0,
  });
  const entries = query.data?.pages.flatMap((page) => page.items) ?? [];
  return (
    <Settings
      title={ACCESS.activity}
      hint={H.hint}
      actions={
        isAdmin && (
          <>
            <Select
              aria-label={H.filter}
              value={filter}
              onChange={(event) => setFilter(event.currentTarget.value as HistoryFilter)}
            >
              {FILTERS.map((choice) => (
                <option key={choice} value={choice}>
                  {H.filters[choice]}
                </option>
              ))}
            </Select>
            <button className="button" type="button" onClick={() => setVerifying(true)}>
              {H.verifyLog}
            </button>
          </>
        )
      }
    >
      <LoadFailed query={query} />
      {query.data && entries.length === 0 && (
        <Notice icon="clock" title={H.empty}>
          <p>{filter === "signIns" ? H.noSignIns : H.emptyHint}</p>
        </Notice>
      )}
      <Table
        label={ACCESS.activity}
        rows={entries}
        keyOf={({ number }) => number}
        columns={[
          {
            name: H.change,
            cell: ({ who, username, text, video }) => (
              <NameCell image={<Avatar name={username ? who : undefined} />} detail={username ?? undefined}>
                {video ? <Link to={`/videos/${video}`}>{text}</Link> : text}
              </NameCell>
            ),
          },
          {
            name: ACCESS.time,
            kind: "number",
            cell: ({ at }) => (
              <time dateTime={at} title={dayAndTime(at)}>
                {ago(at, now)}
              </time>
            ),
          },
        ]}
      />
      {query.hasNextPage && (
        <button
          className="button settings-more"
          type="button"
          disabled={query.isFetchingNextPage}
          onClick={() => void query.fetchNextPage()}
        >
          {H.more}
        </button>
      )}
      {verifying && <VerificationDialog onClose={() => setVerifying(false)} />}
    </Settings>
  );
}
