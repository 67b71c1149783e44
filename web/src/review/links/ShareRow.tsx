// One link: what it allows, who used it; copied, ended, opened again, changed and deleted.

import { useState, type FormEvent } from "react";
import { useChange } from "../../api/useChange";
import type { Share } from "../../api/types";
import { ago, percent } from "../../lib/format";
import { useNow } from "../../lib/hooks";
import { notify } from "../../ui/notify";
import { deleteWithUndo } from "../../lib/undoableDelete";
import { REVIEW_LINKS as S } from "./strings";
import { SHELL } from "../../app/strings";
import { ActionMenu } from "../../ui/ActionMenu";
import { Dialog } from "../../ui/Dialog";
import { copyShare } from "./copyShare";
import { lastDay } from "./endDay";
import { enteredShare, ShareFields } from "./ShareFields";
import { changeShare, deleteShare } from "./api";

export function ShareRow({ share }: { share: Share }) {
  const { id, title, is_open, ended_at } = share;
  // The node hides the URL of a link that offers originals from users who can't download them.
  const isRestricted = share.url === "";
  const now = useNow(60_000);
  const { busy, run } = useChange("shares");
  const [changing, setChanging] = useState(false);
  const setEnded = (ended: boolean) => run(() => changeShare(id, { ended }));
  const end = async () => {
    const undo = { name: SHELL.undo, run: () => void setEnded(false) };
    if (await setEnded(true)) notify(S.disabled(title), { action: isRestricted ? null : undo });
  };
  const remove = () =>
    deleteWithUndo({
      ids: [id],
      send: deleteShare,
      text: S.deleted(title),
      undo: SHELL.undo,
      failed: S.deleteFailed,
    });
  const facts = [
    S.videos(share.videos),
    share.items.some(({ newest_of }) => newest_of) && S.newest,
    share.comments && S.comments,
    share.verdicts && S.approvals,
    ...share.download.map((kind) => S.downloads[kind]),
    share.has_passphrase && S.hasPassword,
    is_open && share.ends_at && S.until(lastDay(share.ends_at)),
  ].filter(Boolean);
  return (
    <li>
      <div className="team-name">
        <span>{title}</span>
        <span className="hint">{facts.join(" · ")}</span>
        <span className="hint">{S.madeBy(ago(share.created_at, now), share.created_by)}</span>
        {!is_open && <span className="warn">{whyClosed(share, now)}</span>}
        {isRestricted && <span className="hint">{S.restricted}</span>}
        <Visits share={share} now={now} />
      </div>
      {is_open && (
        <>
          {!isRestricted && (
            <button
              className="button button-small"
              type="button"
              aria-label={S.copyLabel(title)}
              onClick={() => void copyShare(share)}
            >
              {S.copy}
            </button>
          )}
          <button
            className="button button-small button-quiet"
            type="button"
            disabled={busy}
            aria-label={S.disableLabel(title)}
            onClick={() => void end()}
          >
            {S.disable}
          </button>
        </>
      )}
      {ended_at !== null && !isRestricted && (
        <button
          className="button button-small"
          type="button"
          disabled={busy}
          aria-label={S.enableLabel(title)}
          onClick={() => void setEnded(false)}
        >
          {S.enable}
        </button>
      )}
      <ActionMenu
        label={S.actions(title)}
        text=""
        icon="dots"
        down
        items={[
          ...(isRestricted ? [] : [{ key: "change", name: S.edit, run: () => setChanging(true) }]),
          { key: "delete", name: S.delete, note: S.deleteNote, run: remove },
        ]}
      />
      {changing && <ChangeDialog share={share} onClose={() => setChanging(false)} />}
    </li>
  );
}

function whyClosed({ ended_at, ends_at }: Share, now: number): string {
  if (ended_at !== null) return S.disabledWhen(ago(ended_at, now));
  return ends_at !== null && Date.parse(ends_at) <= now ? S.expired(lastDay(ends_at)) : S.projectArchived;
}

function Visits({ share: { visits }, now }: { share: Share; now: number }) {
  const last = visits[0];
  if (!last) return <span className="hint">{S.notOpened}</span>;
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

function ChangeDialog({ share, onClose }: { share: Share; onClose: () => void }) {
  const { busy, run } = useChange("shares");
  const save = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const { items, ends_at = null, ...entered } = enteredShare(event.currentTarget, share.items);
    const change = {
      ...entered,
      // A video of the link may have been deleted since: then only another choice can be saved.
      ...(JSON.stringify(items) === JSON.stringify(share.items) ? {} : { items }),
      // The command line makes links that end in the middle of a day.
      ...(lastDay(ends_at) === lastDay(share.ends_at) ? {} : { ends_at }),
    };
    if (await run(() => changeShare(share.id, change))) onClose();
  };
  return (
    <Dialog title={S.editTitle(share.title)} onClose={onClose}>
      <form className="share-form" onSubmit={(event) => void save(event)}>
        <ShareFields title={share.title} items={share.items} share={share} />
        <div className="dialog-actions">
          <button className="button" type="button" onClick={onClose}>
            {S.cancel}
          </button>
          <button className="button button-primary" type="submit" disabled={busy}>
            {S.save}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
