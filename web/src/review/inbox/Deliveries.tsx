// The upload links that have received files recently.

import { useUploadLinks } from "../../access/upload-links/api";
import { ReceivedFiles } from "../../access/upload-links/ReceivedFiles";
import { UPLOAD_LINKS as U } from "../../access/upload-links/strings";
import { ago } from "../../lib/format";

const RECENT_MS = 7 * 24 * 3_600_000;

export function Deliveries({ nowMs }: { nowMs: number }) {
  const recent = (useUploadLinks().data?.items ?? []).flatMap((link) => {
    const at = link.recent_files[0]?.created_at;
    return at && nowMs - Date.parse(at) < RECENT_MS ? [{ link, at }] : [];
  });
  if (recent.length === 0) return null;
  return (
    <div className="settings-card inbox-deliveries">
      {recent.map(({ link, at }) => (
        <ReceivedFiles key={link.id} link={link}>
          {U.arrived(link.files, link.title)} <span className="hint">· {ago(at, nowMs)}</span>
        </ReceivedFiles>
      ))}
    </div>
  );
}
