// Notices in place of missing content, with a way to continue.

import type { ReactNode, RefObject } from "react";
import { SHELL } from "../app/strings";
import { Icon, type IconName } from "./Icon";

interface NoticeProps {
  icon: IconName;
  title: string;
  children?: ReactNode;
  tone?: "plain" | "bad";
  /** The notice is the whole page, and this its heading. */
  heading?: RefObject<HTMLHeadingElement | null>;
}

export function Notice({ icon, title, children, tone = "plain", heading }: NoticeProps) {
  return (
    <div className={`notice notice-${tone}`} role={tone === "bad" ? "alert" : undefined}>
      <Icon name={icon} />
      {heading ? (
        <h1 ref={heading} tabIndex={-1}>
          {title}
        </h1>
      ) : (
        <h2>{title}</h2>
      )}
      {children}
    </div>
  );
}

/** A failed request, with its error message and a retry button. */
export function Failed({ what, error, onRetry }: { what: string; error: Error; onRetry: () => void }) {
  return (
    <Notice icon="alert" title={what} tone="bad">
      <p>{error.message}</p>
      <button className="button" type="button" onClick={onRetry}>
        <Icon name="retry" />
        {SHELL.tryAgain}
      </button>
    </Notice>
  );
}
