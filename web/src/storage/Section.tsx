// In the Info tab: the archives that have a video's original, and the actions on it.

import "./storage.css";
import { usePermissions } from "../access/permissions";
import type { Video } from "../api/types";
import { dayAndTime, quoteCommands } from "../lib/format";
import { hasOriginal } from "../library/parts";
import { isArchived } from "../library/search/filter";
import { ArchiveChip } from "../ui/StateChip";
import { STORAGE as S } from "./strings";
import { useOriginalActions } from "./useOriginalActions";

export function Section({ video }: { video: Video }) {
  const { archive } = video;
  const can = usePermissions([video.project]);
  const isStored = hasOriginal(video) && !video.waiting_to_sync && !video.in_place;
  const needsManager = Boolean(archive?.is_cold) && !can.move;
  const { items, dialog } = useOriginalActions({
    selection: { videos: [video.id] },
    name: video.filename,
    role: isStored && can.edit ? (can.move ? "manager" : "editor") : null,
    hasLocal: !isArchived(video) || Boolean(archive?.is_partial),
    hasArchived: isArchived(video) && !needsManager,
    omitsVersions: video.versions > 1,
  });
  if (!archive && items.length === 0) return null;
  return (
    <section className="storage-info" aria-labelledby="storage-info-title">
      <h2 id="storage-info-title">{S.title}</h2>
      <ArchiveChip archive={archive} />
      {archive && <p>{quoteCommands(archive.detail)}</p>}
      {needsManager && archive?.state !== "restoring" && <p className="hint">{S.coldNeedsManager}</p>}
      {archive?.copies.map(({ archive: name, path, verified_at }) => (
        <p key={`${name} ${path}`} className="hint">
          {[name, path, verified_at && S.verifiedAt(dayAndTime(verified_at))].filter(Boolean).join(" · ")}
        </p>
      ))}
      <div className="storage-row">
        {items.map(({ key, name, run }) => (
          <button key={key} className="button button-small" type="button" onClick={run}>
            {name}
          </button>
        ))}
      </div>
      {dialog}
    </section>
  );
}
