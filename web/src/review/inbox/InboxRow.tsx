// One item of the inbox. It opens the video at the comment's frame.

import { ago, dayAndTime } from "../../lib/format";
import { Link } from "../../lib/router";
import { SmallPoster } from "../../library/video-list/SmallPoster";
import { timecodeAt } from "../../playback/timecode";
import { placeUrl } from "../../playback/video-page/deepLink";
import { Avatar } from "../../ui/Avatar";
import { Icon } from "../../ui/Icon";
import { Badge } from "../../ui/Table";
import { APPROVALS } from "../approvals/strings";
import { COMMENTS } from "../comments/strings";
import type { InboxChange, InboxItem } from "./api";
import { INBOX as I } from "./strings";

interface InboxRowProps {
  item: InboxItem;
  nowMs: number;
  onMark: (change: InboxChange) => void;
}

export function InboxRow({ item, nowMs, onMark }: InboxRowProps) {
  const { id, read, created_at, stringout } = item;
  const timecode = stringout ? timecodeAt(stringout.frame, stringout.frame_rate, null) : item.timecode;
  const name = item.author || COMMENTS.anonymous;
  const toggleName = read ? I.markUnread : I.markRead;
  const onOpen = () => read || onMark({ read: [id] });
  return (
    <li className="inbox-item" data-unread={!read || undefined}>
      <Link
        to={
          stringout
            ? `/stringouts/${stringout.id}?frame=${stringout.frame}&comment=${item.marker_id}`
            : placeUrl(item.video_id, { kind: "comment", id: item.marker_id })
        }
        onClick={onOpen}
        onAuxClick={({ button }) => button === 1 && onOpen()}
      >
        <Avatar name={item.author} />
        <span className="inbox-body">
          <span className="inbox-head">
            {!read && <span className="sr-only">{I.views.unread}</span>}
            <strong>{item.guest ? APPROVALS.guest(name) : name}</strong>
            {item.mentioned ? (
              <Badge tone="accent">{I.mentioned}</Badge>
            ) : (
              <span>{item.reply ? I.replied : I.commented}</span>
            )}
            <time dateTime={created_at} title={dayAndTime(created_at)}>
              {ago(created_at, nowMs)}
            </time>
            {item.resolved && <Badge>{I.resolved}</Badge>}
          </span>
          <span className="inbox-text">{item.text || I.drawing}</span>
          <span className="inbox-place numeric">
            {[stringout?.name, timecode, item.filename].filter(Boolean).join(" · ")}
          </span>
        </span>
        <SmallPoster url={item.thumbnail_url} />
      </Link>
      <button
        className="icon-button"
        type="button"
        aria-label={toggleName}
        title={toggleName}
        onClick={() => onMark(read ? { unread: [id] } : { read: [id] })}
      >
        <Icon name={read ? "inbox" : "check"} />
      </button>
    </li>
  );
}
