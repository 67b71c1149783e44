// The banner below the top bar: outages, and comments that haven't been sent. It is empty in the normal state.

import { useLayoutEffect, useRef } from "react";
import type { ClusterConnection } from "../../api/types";
import { useNow } from "../../lib/hooks";
import { OutboxSummary } from "../../review/outbox/OutboxSummary";
import { Icon } from "../../ui/Icon";
import { useClusterConnection } from "./api";
import { isNormal, outageOf } from "./outage";

export function Banner() {
  const connection = useClusterConnection();
  const banner = useRef<HTMLDivElement>(null);
  // The video page fills the window, so it subtracts the banner's height.
  useLayoutEffect(() => {
    const { style } = document.documentElement;
    const observer = new ResizeObserver(([entry]) => {
      const height = entry?.contentRect.height ?? 0;
      if (height > 0) style.setProperty("--banner", `${height}px`);
      else style.removeProperty("--banner");
    });
    if (banner.current) observer.observe(banner.current);
    return () => observer.disconnect();
  }, []);
  return (
    <div className="banner" ref={banner}>
      <div role="status">{connection && !isNormal(connection) && <OutageLine connection={connection} />}</div>
      <OutboxSummary />
    </div>
  );
}

function OutageLine({ connection }: { connection: ClusterConnection }) {
  const outage = outageOf(connection, useNow(5000));
  if (!outage) return null;
  return (
    <p className="banner-line" data-tone={outage.tone}>
      <Icon name={outage.tone === "quiet" ? "info" : "alert"} />
      {outage.text}
    </p>
  );
}
