// The dropped folders and files: their plan, their destination, and whether a folder is safe to erase.

import { SHELL } from "../app/strings";
import { Link } from "../lib/router";
import { CardSafety, CardStatus } from "../library/originals/CardSafety";
import { COPIES } from "../library/originals/copyStrings";
import { LiveCardLine } from "../render/estimates/CardLine";
import { Icon } from "../ui/Icon";
import { nextName } from "./ingest/listing";
import { retryIngest } from "./ingest/run";
import { removeIngests, useHasPendingDrop, useIngests, type Ingest } from "./ingest/store";
import { unfinishedCards } from "./queue/queue";
import type { Session } from "./session";
import { UPLOAD } from "./strings";

export function IngestList({ sessions }: { sessions: readonly Session[] }) {
  const ingests = useIngests();
  if (ingests.length === 0) return null;

  // The node may not know of the newest files yet, and would describe an earlier upload of the card.
  const openCards = unfinishedCards(sessions);
  // A card's status says nothing about an earlier drop, whose files may have been replaced.
  const lastDrops = new Map(ingests.map(({ key, outline }) => [outline?.card, key]));
  return (
    <ul className="upload-cards" aria-label={UPLOAD.sources}>
      {ingests.toReversed().map((ingest) => (
        <Row
          key={ingest.key}
          ingest={ingest}
          isUploaded={!openCards.has(ingest.outline?.card)}
          isLast={lastDrops.get(ingest.outline?.card) === ingest.key}
        />
      ))}
    </ul>
  );
}

function Row({ ingest, isUploaded, isLast }: { ingest: Ingest; isUploaded: boolean; isLast: boolean }) {
  const { key, listing, phase, status, outline, warnings, conflicts } = ingest;
  const isPending = useHasPendingDrop(listing.name);
  const name = listing.name ?? UPLOAD.fileCount(listing.files.length);
  return (
    <li data-ingest={phase}>
      {(listing.name !== null || !outline) && (
        <span className="upload-card-name">
          <Icon name={outline?.isCameraCard ? "card" : listing.name === null ? "file" : "folder"} />
          {name}
        </span>
      )}
      {outline && (
        <span className="hint" role="status">
          {outline.summary} · {SHELL.destination(outline.destination)}
        </span>
      )}
      {[...new Set(warnings)].map((warning) => (
        <span key={warning} className="warn">
          {warning}
        </span>
      ))}
      {phase !== "queued" && (
        <div className="upload-foot">
          {conflicts.length > 0 ? (
            <Conflict ingest={ingest} name={name} />
          ) : phase === "failed" ? (
            <span className="bad" role="alert">
              {status}
            </span>
          ) : (
            <span className="hint numeric">{status}</span>
          )}
          <span className="upload-actions">
            {phase === "failed" && conflicts.length === 0 && (
              <button
                className="icon-button"
                type="button"
                aria-label={UPLOAD.retry(name)}
                onClick={() => retryIngest(ingest)}
              >
                <Icon name="retry" />
              </button>
            )}
            <button
              className="icon-button"
              type="button"
              aria-label={UPLOAD.cancel(name)}
              onClick={() => removeIngests((each) => each.key === key)}
            >
              <Icon name="cancel" />
            </button>
          </span>
        </div>
      )}
      {outline?.card &&
        (!isLast ? (
          <span className="hint">{UPLOAD.superseded}</span>
        ) : isUploaded && !isPending ? (
          <>
            <LiveCardLine card={outline.card} canEdit />
            <CardSafety id={outline.card} />
          </>
        ) : (
          <CardStatus isSafe={false} detail={COPIES.cardIncomplete} />
        ))}
    </li>
  );
}

/** Asks whether a folder updates the one with its name. With several shots, the queue then asks about each. */
function Conflict({ ingest, name }: { ingest: Ingest; name: string }) {
  const [shot, other] = ingest.conflicts;
  if (!shot) return null;

  const overlaps = ingest.conflicts.every(({ replaced_frames }) => replaced_frames > 0);
  const replacesShot = overlaps && !other;
  const update = () => retryIngest({ ...ingest, replaces: replacesShot ? [shot.video] : [] });
  const keepBoth = () => retryIngest({ ...ingest, listing: { ...ingest.listing, name: nextName(name) } });
  return (
    <>
      <span role="status">
        {overlaps ? UPLOAD.framesExist : UPLOAD.folderExists}{" "}
        {other ? (
          UPLOAD.shotCount(ingest.conflicts.length)
        ) : (
          <Link to={`/videos/${shot.video}`}>{shot.pattern}</Link>
        )}
        .
      </span>
      <button className="button button-small" type="button" onClick={update}>
        {replacesShot ? UPLOAD.replaceFrames : UPLOAD.updateFolder}
      </button>
      <button className="button button-small" type="button" onClick={keepBoth}>
        {UPLOAD.keepBoth}
      </button>
    </>
  );
}
