// The area in which a still is zoomed and panned. Its children, the image and the drawings, all fill the same box.

import "./still.css";
import { useLayoutEffect, type CSSProperties, type ReactNode } from "react";
import type { Zoom } from "./useZoom";

export function StillView({ zoom, label, children }: { zoom: Zoom; label: string; children: ReactNode }) {
  return (
    <div className="still" data-zoomed={zoom.size ? "" : undefined}>
      <section
        ref={zoom.view}
        className="still-scroll"
        aria-label={label}
        tabIndex={zoom.size ? 0 : -1}
        {...zoom.handlers}
        // The player's shortcuts would prevent scrolling.
        onKeyDown={(event) => /^(Arrow|Home|End)/.test(event.key) && event.stopPropagation()}
      >
        <Canvas zoom={zoom}>{children}</Canvas>
      </section>
    </div>
  );
}

interface FollowerViewProps {
  zoom: Zoom;
  view: "side" | "wipe";
  style: CSSProperties;
  children: ReactNode;
}

/** Shows the same area of a compared version. */
export function FollowerView({ zoom, view, style, children }: FollowerViewProps) {
  useLayoutEffect(zoom.follow);
  return (
    <div
      className="still still-follower"
      data-view={view}
      data-zoomed={zoom.size ? "" : undefined}
      style={style}
    >
      <div ref={zoom.follower} className="still-scroll" tabIndex={-1}>
        <Canvas zoom={zoom}>{children}</Canvas>
      </div>
    </div>
  );
}

function Canvas({ zoom: { size }, children }: { zoom: Zoom; children: ReactNode }) {
  return (
    <div
      className="still-canvas"
      style={size ? { width: `${size.width}px`, height: `${size.height}px` } : {}}
    >
      {children}
    </div>
  );
}
