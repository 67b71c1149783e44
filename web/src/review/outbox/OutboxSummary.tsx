// Sends the outbox from any page, and lists it in the banner, also if a message's video no longer exists.

import { useEffect } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useConnection } from "../../api/connection";
import { useClusterConnection } from "../../cluster/sites/api";
import { Link } from "../../lib/router";
import { QueuedMessage } from "./QueuedMessage";
import { flush } from "./sender";
import { useOutbox, type Queued } from "./store";
import { OUTBOX as O } from "./strings";

const RETRY_MS = 3000;

export function OutboxSummary() {
  const items = useOutbox();
  const waiting = items.filter(({ refusal }) => refusal === null);
  useSender(waiting[0]?.user);
  if (items.length === 0) return null;
  const refused = items.length - waiting.length;
  return (
    <section className="banner-outbox" aria-label={O.title}>
      <details>
        <summary>
          {waiting.length > 0 && O.waiting(waiting.length)}
          {refused > 0 && <span className="bad"> {O.refused(refused)}</span>}
        </summary>
        <ul>
          {items.map((item) => (
            <li key={item.key}>
              <QueuedMessage item={item}>
                <Link to={`/videos/${encodeURIComponent(item.video)}`}>{O.openVideo}</Link>
              </QueuedMessage>
            </li>
          ))}
        </ul>
      </details>
    </section>
  );
}

/** `user` is `undefined` while nothing is waiting. */
function useSender(user: Queued["user"] | undefined) {
  const client = useQueryClient();
  const isDisconnected = useClusterConnection()?.connected === false;
  const isLive = useConnection() === "live";
  // biome-ignore lint/correctness/useExhaustiveDependencies: sends at once when the event stream is back.
  useEffect(() => {
    if (user === undefined || isDisconnected) return;
    let isStopped = false;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const run = async () => {
      await flush(client, user);
      if (!isStopped) timer = setTimeout(() => void run(), RETRY_MS);
    };
    void run();
    return () => {
      isStopped = true;
      clearTimeout(timer);
    };
  }, [client, user, isDisconnected, isLive]);
}
