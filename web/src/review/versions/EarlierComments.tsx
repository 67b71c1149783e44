// Open notes of the last version whose picture is not in this one, or that are still looked for.

import "./versions.css";
import type { Video } from "../../api/types";
import { Link } from "../../lib/router";
import { VERSIONS as V } from "./strings";
import { useVersions } from "./versions";

export default function EarlierComments({ video }: { video: Video }) {
  const all = useVersions(video).data?.versions ?? [];
  const at = all.findIndex((version) => version.video === video.id);
  const [own, older] = [all[at], all[at - 1]];
  if (!own || !older || (own.gone_notes.length === 0 && !own.awaits_notes)) return null;
  return (
    <p className="left-notes hint" role="status">
      {own.awaits_notes ? (
        V.carryingOver(at)
      ) : (
        <>
          {V.cutComments(own.gone_notes.length)} <Link to={`/videos/${older.video}`}>{V.short(at)}</Link>
        </>
      )}
    </p>
  );
}
