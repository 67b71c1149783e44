// Shows and copies the URL of a review link or an upload link.

import type { ReactNode } from "react";
import { copyText } from "../../lib/copy";
import { Dialog } from "../../ui/dialogs/Dialog";
import { Icon } from "../../ui/Icon";
import { notify } from "../../ui/notify";
import { isLoopback } from "./loopback";
import { REVIEW_LINKS as S } from "./strings";

interface CreatedLinkProps {
  title: string;
  status: string;
  url: string;
  /** The accessible name of the URL field. */
  label: string;
  onClose: () => void;
  /** Further actions. */
  children?: ReactNode;
}

/** Some browsers copy only after a click, so the URL has a button of its own. */
export function CreatedLink({ title, status, url, label, onClose, children }: CreatedLinkProps) {
  return (
    <Dialog title={title} onClose={onClose}>
      <div className="form-stack">
        <p role="status">{status}</p>
        <input
          className="text-field"
          aria-label={label}
          value={url}
          readOnly
          autoFocus
          onFocus={(event) => event.currentTarget.select()}
        />
        {isLoopback(url) && (
          <p className="warn" role="alert">
            {S.loopback}
          </p>
        )}
        <div className="dialog-actions">
          {children}
          <button className="button" type="button" onClick={() => void copy(url)}>
            {S.copy}
          </button>
          <button className="button button-primary" type="button" onClick={onClose}>
            {S.done}
          </button>
        </div>
      </div>
    </Dialog>
  );
}

export function CopyButton({ title, url }: { title: string; url: string }) {
  return (
    <button
      className="icon-button"
      type="button"
      aria-label={S.copyLabel(title)}
      title={S.copy}
      onClick={() => void copy(url)}
    >
      <Icon name="link" />
    </button>
  );
}

async function copy(url: string) {
  if (await copyText(url)) notify(isLoopback(url) ? `${S.copied} ${S.loopback}` : S.copied);
  else notify(S.notCopied(url), { tone: "bad" });
}
