// The inbox: recent comments, replies and mentions in the user's projects.

import "./inbox.css";
import { useLayoutEffect } from "react";
import { useMe } from "../../access/api";
import { canUpload } from "../../access/projectRole";
import { useChange } from "../../api/useChange";
import { SHELL } from "../../app/strings";
import { useNow } from "../../lib/hooks";
import { navigate, restoreScroll, useSearch } from "../../lib/router";
import { useDeletedIds } from "../../lib/undoableDelete";
import { Icon } from "../../ui/Icon";
import { PageHeader } from "../../ui/PageHeader";
import { Failed, Notice } from "../../ui/states";
import { markInbox, useInbox, useUnread, VIEWS, type InboxChange } from "./api";
import { Deliveries } from "./Deliveries";
import { InboxRow } from "./InboxRow";
import { INBOX as I } from "./strings";

export default function InboxPage() {
  const wanted = new URLSearchParams(useSearch()).get("show");
  const view = VIEWS.find((known) => known === wanted) ?? "all";
  const query = useInbox(view);
  const newest = useUnread()?.items[0];
  const me = useMe().data;
  const hidden = useDeletedIds();
  const nowMs = useNow(30_000);
  const { run } = useChange("inbox");
  const mark = (change: InboxChange) => void run(() => markInbox(change));
  const items = (query.data?.pages ?? [])
    .flatMap((page) => page.items)
    .filter(({ id, marker_id, video_id }) => ![id, marker_id, video_id].some((each) => hidden.has(each)));
  // Among the mentions, "all" must not include comments that aren't shown.
  const unread = items.filter(({ read }) => !read).map(({ id }) => id);
  const all =
    view === "mentions" ? unread.length > 0 && { read: unread } : newest && { read_until: newest.created_at };
  useLayoutEffect(restoreScroll, []);
  return (
    <div className="inbox">
      <PageHeader
        title={SHELL.pages.inbox}
        actions={
          <>
            <fieldset className="segments" aria-label={SHELL.show}>
              {VIEWS.map((each) => (
                <button
                  key={each}
                  type="button"
                  aria-pressed={each === view}
                  onClick={() =>
                    navigate(each === "all" ? "/inbox" : `/inbox?show=${each}`, { replace: true })
                  }
                >
                  {I.views[each]}
                </button>
              ))}
            </fieldset>
            <button className="button" type="button" aria-disabled={!all} onClick={() => all && mark(all)}>
              <Icon name="check" />
              {I.markAll}
            </button>
          </>
        }
      />
      {view === "all" && me && canUpload(me) && <Deliveries nowMs={nowMs} />}
      {items.length > 0 && (
        <ul className="settings-card">
          {items.map((item) => (
            <InboxRow key={item.id} item={item} nowMs={nowMs} onMark={mark} />
          ))}
        </ul>
      )}
      {query.isError && (
        <Failed what={I.loadFailed} error={query.error} onRetry={() => void query.refetch()} />
      )}
      {query.isSuccess && items.length === 0 && (
        <Notice icon="inbox" title={I.empty[view]}>
          <p>{I.emptyHint}</p>
        </Notice>
      )}
      {query.hasNextPage && (
        <button className="button inbox-more" type="button" onClick={() => void query.fetchNextPage()}>
          {I.more}
        </button>
      )}
    </div>
  );
}
