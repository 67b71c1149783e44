// One item of the inbox. It opens its video or string-out, at the comment's frame if it has one.

import { ago, dayAndTime } from "../../lib/format";
import { Link } from "../../lib/router";
import { SmallPoster } from "../../library/video-list/SmallPoster";
import { FrameThumbnail } from "../../editing/timeline-import/CutPicture";
import { placeUrl } from "../../playback/video-page/deepLink";
import { Avatar } from "../../ui/Avatar";
import { Icon } from "../../ui/Icon";
import { Badge } from "../../ui/Table";
import { APPROVAL_WORDS } from "../../ui/statusStrings";
import { ICONS } from "../approvals/DecisionList";
import { APPROVALS } from "../approvals/strings";
import { COMMENTS } from "../comments/strings";
import type { InboxChange, InboxItem } from "./api";
import { INBOX as I } from "./strings";

interface InboxRowProps {
  item: InboxItem;
  nowMs: number;
  onMark: (change: InboxChange) => void;
}

/** Must match `.row-picture` in `inbox.css`. */
const THUMBNAIL_HEIGHT_PX = 63;

function urlOf({ stringout, verdict, marker_id, video_id }: InboxItem): string {
  if (!stringout) return placeUrl(video_id, verdict ? null : { kind: "comment", id: marker_id });
  return `/stringouts/${stringout.id}${verdict ? "" : `?frame=${stringout.frame}&comment=${marker_id}`}`;
}

export function InboxRow({ item, nowMs, onMark }: InboxRowProps) {
  const { id, read, created_at, stringout, verdict } = item;
  const timecode = stringout ? stringout.timecode : item.timecode;
  const name = item.author || COMMENTS.anonymous;
  const toggleName = read ? I.markUnread : I.markRead;
  const onOpen = () => read || onMark({ read: [id] });
  return (
    <li className="inbox-item" data-unread={!read || undefined}>
      <Link to={urlOf(item)} onClick={onOpen} onAuxClick={({ button }) => button === 1 && onOpen()}>
        <Avatar name={item.author} />
        <span className="inbox-body">
          <span className="inbox-head">
            {!read && <span className="sr-only">{I.views.unread}</span>}
            <strong>{item.guest ? APPROVALS.guest(name) : name}</strong>
            {verdict ? null : item.mentioned ? (
              <Badge tone="accent">{I.mentioned}</Badge>
            ) : (
              <span>{item.reply ? I.replied : I.commented}</span>
            )}
            <time dateTime={created_at} title={dayAndTime(created_at)}>
              {ago(created_at, nowMs)}
            </time>
            {item.resolved && <Badge>{I.resolved}</Badge>}
            {item.outdated && <Badge>{APPROVALS.outdated}</Badge>}
          </span>
          {verdict ? (
            <span className="inbox-decision" data-decision={item.outdated ? "outdated" : verdict}>
              <Icon name={ICONS[verdict]} />
              {APPROVAL_WORDS[verdict]}
            </span>
          ) : (
            <span className="inbox-text">{item.text || I.drawing}</span>
          )}
          <span className="inbox-place numeric">
            {verdict
              ? (stringout?.name ?? item.filename)
              : [stringout?.name, timecode, item.filename].filter(Boolean).join(" · ")}
          </span>
        </span>
        {item.timecode === null ? (
          <SmallPoster url={item.thumbnail_url} />
        ) : (
          <span className="row-picture">
            <FrameThumbnail id={item.video_id} frame={item.frame} height={THUMBNAIL_HEIGHT_PX} />
          </span>
        )}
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
