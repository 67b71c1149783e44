// The dialog that creates a review link and copies its URL.

import "./share.css";
import { useRef, useState } from "react";
import type { Share, ShareItem } from "../../api/types";
import { copyText } from "../../lib/copy";
import { Link } from "../../lib/router";
import { REVIEW_LINKS as S } from "./strings";
import { FormDialog } from "../../ui/FormDialog";
import { CreatedLink } from "./CreatedLink";
import { enteredShare, ShareFields } from "./ShareFields";
import { createShare, useHasOptions } from "./api";

interface ShareDialogProps {
  /** Name of what the link shows. */
  name: string;
  items: readonly ShareItem[];
  stringouts?: readonly string[];
  onClose: () => void;
}

export default function ShareDialog({ name, items, stringouts, onClose }: ShareDialogProps) {
  const hasOptions = useHasOptions();
  const [made, setMade] = useState<{ share: Share; isCopied: boolean } | null>(null);
  // The form closes itself after it has created the link, but the link is shown next.
  const isCreated = useRef(false);
  const create = async (fields: FormData) => {
    const share = await createShare({
      ...enteredShare(fields, items, hasOptions),
      ...(stringouts && { stringouts: [...stringouts] }),
    });
    setMade({ share, isCopied: await copyText(share.url) });
    isCreated.current = true;
  };
  return made ? (
    <CreatedLink
      title={S.dialog(name)}
      status={made.isCopied ? S.createdCopied : S.createdOnly}
      url={made.share.url}
      label={S.address}
      onClose={onClose}
    >
      <Link className="button button-quiet" to="/links">
        {S.all}
      </Link>
    </CreatedLink>
  ) : (
    <FormDialog
      title={S.dialog(name)}
      action={S.create}
      refetch={["shares"]}
      onSubmit={create}
      onClose={() => isCreated.current || onClose()}
    >
      <ShareFields title={name} items={items} share={null} hasOptions={hasOptions} />
    </FormDialog>
  );
}
