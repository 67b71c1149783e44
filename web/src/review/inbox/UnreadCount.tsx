// The number of unread items, on the inbox button of the top bar.

import { useUnread } from "./api";
import { INBOX } from "./strings";

export default function UnreadCount() {
  const total = useUnread()?.total;
  if (!total) return null;
  return (
    <span className="unread-count numeric" role="img" aria-label={INBOX.unread(total)}>
      {total > 99 ? "99+" : total}
    </span>
  );
}
