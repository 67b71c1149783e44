// The table of review links, with each one's permissions, visits, status and actions.

import { useState } from "react";
import { ACCESS } from "../../access/strings";
import type { Share } from "../../api/types";
import { useChange } from "../../api/useChange";
import { SHELL } from "../../app/strings";
import { ago, percent } from "../../lib/format";
import { useNow } from "../../lib/hooks";
import { deleteWithUndo } from "../../lib/undoableDelete";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { Icon } from "../../ui/Icon";
import { notify } from "../../ui/notify";
import { Badge, NameCell, Table } from "../../ui/Table";
import { changeShare, deleteShare } from "./api";
import { CopyButton } from "./CreatedLink";
import { kindsOf } from "./downloads";
import { lastDay } from "./endDay";
import { canApprove, downloadsText, enteredShare, ShareFields } from "./ShareFields";
import { REVIEW_LINKS as S } from "./strings";

/** The node hides the URL of a link that offers originals from users who can't download them. */
const isRestricted = ({ url }: Share) => url === "";

export function LinkTable({ shares }: { shares: readonly Share[] }) {
  const now = useNow(60_000);
  const [editingId, setEditingId] = useState<string | null>(null);
  const editing = shares.find(({ id }) => id === editingId);
  return (
    <>
      <Table
        label={S.title}
        rows={shares}
        keyOf={({ id }) => id}
        columns={[
          { name: S.name, cell: (share) => <Title share={share} now={now} /> },
          { name: S.allowed, cell: (share) => <Permissions share={share} /> },
          { name: S.visits, cell: (share) => <Visits share={share} now={now} /> },
          { name: ACCESS.status, cell: (share) => <Status share={share} now={now} /> },
          {
            name: ACCESS.actions,
            kind: "actions",
            cell: (share) => <Actions share={share} onEdit={() => setEditingId(share.id)} />,
          },
        ]}
      />
      {editing && <EditDialog share={editing} onClose={() => setEditingId(null)} />}
    </>
  );
}

function Title({ share, now }: { share: Share; now: number }) {
  const { videos, items, stringouts, thumbnail, created_at, created_by } = share;
  const detail = (
    <>
      <p>
        {items.length === 0 ? S.stringouts(stringouts.length) : S.videos(videos)}
        {items.some(({ newest_of }) => newest_of) && ` · ${S.newest}`}
      </p>
      <p>{S.madeBy(ago(created_at, now), created_by)}</p>
    </>
  );
  const image = (
    <span className="share-thumbnail">
      {thumbnail ? <img src={thumbnail.webp_url} alt="" loading="lazy" /> : <Icon name="link" />}
    </span>
  );
  return (
    <NameCell image={image} detail={detail}>
      {share.title}
    </NameCell>
  );
}

function Permissions({ share }: { share: Share }) {
  const downloads = downloadsText(kindsOf(share));
  const allowed = [
    share.comments && S.comments,
    share.verdicts && canApprove(share) && S.approvals,
    downloads && S.canDownload(downloads),
  ].filter((text): text is string => Boolean(text));
  return (
    <div className="share-permissions">
      {allowed.length === 0 && <p>{S.viewOnly}</p>}
      {allowed.map((text) => (
        <p key={text}>{text}</p>
      ))}
      {share.items.some(({ clip }) => clip) &&
        (share.restrict_subclips ? <p>{S.onlySubclip}</p> : <p className="warn">{S.wholeVideo}</p>)}
      {isRestricted(share) && <p className="warn">{S.restricted}</p>}
    </div>
  );
}

function Status({ share, now }: { share: Share; now: number }) {
  if (!share.is_open) return <span className="warn">{whyClosed(share, now)}</span>;
  return (
    <div className="share-status">
      <Badge tone="accent">{S.active}</Badge>
      {share.ends_at && <p>{S.until(lastDay(share.ends_at))}</p>}
      {share.has_passphrase && <p>{S.hasPassword}</p>}
      {share.watermark && <p>{S.watermark}</p>}
    </div>
  );
}

function whyClosed({ ended_at, ends_at }: Share, now: number): string {
  if (ended_at !== null) return S.disabledWhen(ago(ended_at, now));
  return ends_at !== null && Date.parse(ends_at) <= now ? S.expired(lastDay(ends_at)) : S.projectArchived;
}

function Visits({ share: { visits }, now }: { share: Share; now: number }) {
  const last = visits[0];
  if (!last) return S.notOpened;
  return (
    <details className="share-visits">
      <summary>{S.opened(visits.length, ago(last.last_at, now))}</summary>
      <ul>
        {visits.map(({ guest, name, last_at, watched }) => (
          <li key={guest}>
            <span>
              {name || S.anonymous} <span className="hint">{ago(last_at, now)}</span>
            </span>
            {watched.length === 0 && <span className="hint">{S.notWatched}</span>}
            {watched.map(({ video, filename, permille }) => (
              <span key={video} className="hint numeric">
                {S.watched(filename, percent(permille))}
              </span>
            ))}
          </li>
        ))}
      </ul>
    </details>
  );
}

function Actions({ share, onEdit }: { share: Share; onEdit: () => void }) {
  const { id, title, is_open, ended_at } = share;
  const canEdit = !isRestricted(share);
  const { run } = useChange("shares");
  const enable = () => void run(() => changeShare(id, { ended: false }));
  const disable = async () => {
    if (await run(() => changeShare(id, { ended: true })))
      notify(S.disabled(title), { action: canEdit ? { name: SHELL.undo, run: enable } : null });
  };
  const remove = () =>
    deleteWithUndo({
      ids: [id],
      send: deleteShare,
      text: S.deleted(title),
      undo: SHELL.undo,
      failed: S.deleteFailed,
    });
  return (
    <div className="share-actions">
      {is_open && canEdit && <CopyButton {...share} />}
      <ActionMenu
        label={S.actions(title)}
        text=""
        icon="dots"
        down
        items={[
          ...(canEdit ? [{ key: "edit", name: S.edit, run: onEdit }] : []),
          ...(is_open ? [{ key: "disable", name: S.disable, run: () => void disable() }] : []),
          ...(ended_at !== null && canEdit ? [{ key: "enable", name: S.enable, run: enable }] : []),
          { key: "delete", name: S.delete, note: S.deleteNote, run: remove },
        ]}
      />
    </div>
  );
}

function EditDialog({ share, onClose }: { share: Share; onClose: () => void }) {
  const save = (fields: FormData) => {
    const { items, ends_at = null, ...entered } = enteredShare(fields, share.items);
    return changeShare(share.id, {
      ...entered,
      // The node would refuse the unchanged items if one of the videos has been deleted since.
      ...(JSON.stringify(items) === JSON.stringify(share.items) ? {} : { items }),
      // Links from the CLI can expire in the middle of a day.
      ...(lastDay(ends_at) === lastDay(share.ends_at) ? {} : { ends_at }),
    });
  };
  return (
    <FormDialog
      title={S.editTitle(share.title)}
      action={ACCESS.save}
      refetch={["shares"]}
      onSubmit={save}
      onClose={onClose}
    >
      <ShareFields title={share.title} items={share.items} project={share.project} share={share} />
    </FormDialog>
  );
}
