// The dialog that creates a review link and copies its URL.

import "./share.css";
import { useRef, useState } from "react";
import type { Share, ShareItem } from "../../api/types";
import { copyText } from "../../lib/copy";
import { Link } from "../../lib/router";
import { REVIEW_LINKS as S } from "./strings";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { CopyButton, CreatedLink } from "./CreatedLink";
import { enteredShare, ShareFields } from "./ShareFields";
import { createShare, useHasOptions, useShares } from "./api";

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
      <ActiveLinks ids={[...idsOf(items), ...(stringouts ?? [])]} />
      <ShareFields title={name} items={items} share={null} hasOptions={hasOptions} />
    </FormDialog>
  );
}

const idsOf = (items: readonly ShareItem[]): string[] =>
  items.flatMap(({ video, newest_of, clip, bin }) => video ?? newest_of ?? clip ?? bin ?? []);

/** The links that already show all of these items. */
function ActiveLinks({ ids }: { ids: readonly string[] }) {
  const links = (useShares().data?.items ?? []).filter(({ is_open, items, stringouts = [] }) => {
    const shown = new Set([...idsOf(items), ...stringouts]);
    return is_open && ids.every((id) => shown.has(id));
  });
  if (links.length === 0) return null;
  return (
    <section className="share-active" aria-label={S.existing}>
      <Link to="/links">{S.existing}</Link>
      {links.map(({ id, title, url }) => (
        <p key={id}>
          <span>{title}</span>
          {url && <CopyButton title={title} url={url} />}
        </p>
      ))}
    </section>
  );
}
