// The dialog that makes a link for guests, and copies its address.

import "./share.css";
import { useState, type FormEvent } from "react";
import { useChange } from "../../api/useChange";
import type { Share, ShareItem } from "../../api/types";
import { copyText } from "../../lib/copy";
import { Link } from "../../lib/router";
import { REVIEW_LINKS as S } from "./strings";
import { Dialog } from "../../ui/Dialog";
import { copyShare } from "./copyShare";
import { isLoopback } from "./loopback";
import { enteredShare, ShareFields } from "./ShareFields";
import { createShare } from "./api";

interface ShareDialogProps {
  /** Name of what the link shows. */
  name: string;
  items: readonly ShareItem[];
  onClose: () => void;
}

export default function ShareDialog({ name, items, onClose }: ShareDialogProps) {
  const { busy, run } = useChange("shares");
  const [made, setMade] = useState<{ share: Share; isCopied: boolean } | null>(null);
  const create = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const entered = enteredShare(event.currentTarget, items);
    const share = await run(() => createShare(entered));
    if (share) setMade({ share, isCopied: await copyText(share.url) });
  };
  return (
    <Dialog title={S.dialog(name)} onClose={onClose}>
      {made ? (
        <Made {...made} onClose={onClose} />
      ) : (
        <form className="share-form" onSubmit={(event) => void create(event)}>
          <ShareFields title={name} items={items} share={null} />
          <div className="dialog-actions">
            <button className="button" type="button" onClick={onClose}>
              {S.cancel}
            </button>
            <button className="button button-primary" type="submit" disabled={busy}>
              {busy ? S.creating : S.create}
            </button>
          </div>
        </form>
      )}
    </Dialog>
  );
}

/** Some browsers copy only after a click, so the address is there with a button of its own. */
function Made({ share, isCopied, onClose }: { share: Share; isCopied: boolean; onClose: () => void }) {
  return (
    <div className="share-form">
      <p role="status">{isCopied ? S.createdCopied : S.createdOnly}</p>
      <input
        className="text-field"
        aria-label={S.address}
        value={share.url}
        readOnly
        autoFocus
        onFocus={(event) => event.currentTarget.select()}
      />
      {isLoopback(share.url) && (
        <p className="warn" role="alert">
          {S.loopback}
        </p>
      )}
      <div className="dialog-actions">
        <Link className="button button-quiet" to="/links">
          {S.all}
        </Link>
        <button className="button" type="button" onClick={() => void copyShare(share)}>
          {S.copy}
        </button>
        <button className="button button-primary" type="button" onClick={onClose}>
          {S.done}
        </button>
      </div>
    </div>
  );
}
