// The parts that comments and replies share: the byline and the toolbar.

import { useState, type ReactNode } from "react";
import type { Marker } from "../../api/types";
import { ago, dayAndTime } from "../../lib/format";
import { Icon } from "../../ui/Icon";
import { COMMENTS as M } from "./strings";

export type Badge = "guest" | "visible" | "allLinks" | "internal" | null;

interface BylineProps {
  item: Pick<Marker, "author" | "created_at" | "edited_at"> &
    Partial<Pick<Marker, "carried_from" | "carried_from_version">>;
  badge: Badge;
  now: number;
}

export function Byline({ item, badge, now }: BylineProps) {
  const { author, created_at, edited_at, carried_from, carried_from_version } = item;
  return (
    <div className="thread-head">
      <span className="thread-author">{author || M.anonymous}</span>
      {badge && (
        <span className="thread-badge" data-badge={badge}>
          {M[badge]}
        </span>
      )}
      {carried_from && <span className="thread-badge">{M.fromVersion(carried_from_version)}</span>}
      <time className="hint" dateTime={created_at} title={dayAndTime(created_at)}>
        {ago(created_at, now)}
        {edited_at === null ? "" : `, ${M.edited}`}
      </time>
    </div>
  );
}

/** Appears on hover and focus. A touch screen has neither, so it gets a button that opens the toolbar. */
export function Tools({ name, children }: { name: string; children: ReactNode }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button
        className="icon-button thread-more"
        type="button"
        aria-label={M.actions(name)}
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        <Icon name="dots" />
      </button>
      <span className="thread-toolbar">{children}</span>
    </>
  );
}

interface ToolProps {
  title: string;
  /** For screen readers, with the comment's text. */
  label?: string;
  pressed?: boolean;
  onPress: () => void;
  children: ReactNode;
}

export function Tool({ title, label = title, pressed, onPress, children }: ToolProps) {
  return (
    <button
      className="icon-button"
      type="button"
      aria-label={label}
      aria-pressed={pressed}
      title={title}
      onClick={onPress}
    >
      {children}
    </button>
  );
}

export function VisibilityTool({
  name,
  shared,
  onPress,
}: {
  name: string;
  shared: boolean;
  onPress: () => void;
}) {
  return (
    <Tool
      title={shared ? M.makeInternal : M.makeVisible}
      label={M.visibleLabel(name)}
      pressed={shared}
      onPress={onPress}
    >
      <Icon name={shared ? "eye" : "eyeOff"} />
    </Tool>
  );
}
