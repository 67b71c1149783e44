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
import { idsOf, isActiveFor } from "./activeLinks";
import { createShare, useShares, useStringoutsWith } from "./api";

interface ShareDialogProps {
  /** Name of what the link shows. */
  name: string;
  items: readonly ShareItem[];
  /** The project of the subclips in `items`. */
  project?: string | undefined;
  stringouts?: readonly string[];
  onClose: () => void;
}

export default function ShareDialog({ name, items, project, stringouts, onClose }: ShareDialogProps) {
  const [made, setMade] = useState<{ share: Share; isCopied: boolean } | null>(null);
  // The form closes itself after it has created the link, but the link is shown next.
  const isCreated = useRef(false);
  const create = async (fields: FormData) => {
    const share = await createShare({
      ...enteredShare(fields, items),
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
      <ActiveLinks items={items} stringouts={stringouts ?? []} />
      <ShareFields title={name} items={items} project={project} share={null} />
    </FormDialog>
  );
}

/** The links that already show all of these items. For a single video, they include links to its string-outs. */
function ActiveLinks({ items, stringouts }: { items: readonly ShareItem[]; stringouts: readonly string[] }) {
  const ids = [...idsOf(items), ...stringouts];
  const video = ids.length === 1 ? (items[0]?.video ?? items[0]?.newest_of) : undefined;
  const containing = useStringoutsWith(video ?? undefined).data?.items ?? [];
  const links = (useShares().data?.items ?? []).filter((link) => isActiveFor(link, ids, containing));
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
