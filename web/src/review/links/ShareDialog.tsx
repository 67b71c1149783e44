// The dialog that creates a review link and copies its URL.

import "./share.css";
import { useRef, useState } from "react";
import type { Share, ShareItem } from "../../api/types";
import { copyText } from "../../lib/copy";
import { Link } from "../../lib/router";
import { REVIEW_LINKS as S } from "./strings";
import { Dialog } from "../../ui/Dialog";
import { FormDialog } from "../../ui/FormDialog";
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
  const [made, setMade] = useState<{ share: Share; isCopied: boolean } | null>(null);
  // The form closes itself after it has created the link, but the link is shown next.
  const isCreated = useRef(false);
  const create = async (fields: FormData) => {
    const share = await createShare(enteredShare(fields, items));
    setMade({ share, isCopied: await copyText(share.url) });
    isCreated.current = true;
  };
  return made ? (
    <Dialog title={S.dialog(name)} onClose={onClose}>
      <Made {...made} onClose={onClose} />
    </Dialog>
  ) : (
    <FormDialog
      title={S.dialog(name)}
      action={S.create}
      refetch={["shares"]}
      onSubmit={create}
      onClose={() => isCreated.current || onClose()}
    >
      <ShareFields title={name} items={items} share={null} />
    </FormDialog>
  );
}

/** Some browsers copy only after a click, so the address is there with a button of its own. */
function Made({ share, isCopied, onClose }: { share: Share; isCopied: boolean; onClose: () => void }) {
  return (
    <div className="form-stack">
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
