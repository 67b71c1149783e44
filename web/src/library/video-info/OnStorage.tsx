// Where an original lies that stays on a studio's storage, and what is wrong there.

import type { Video } from "../../api/types";
import { dayAndTime } from "../../lib/format";
import { PathLink } from "../folders/PathLink";
import { FACTS as F } from "./factStrings";
import { VIDEO } from "../../playback/video-page/strings";

export function OnStorage({ place }: { place: NonNullable<Video["in_place"]> }) {
  const { folder, path, state, missing_since: since } = place;
  const time = since === null ? "" : dayAndTime(since);
  return (
    <>
      <div>
        {folder}: <PathLink storage={folder} path={path} />
      </div>
      {state === "listed" && <div className="hint">{VIDEO.fileListed}</div>}
      {state === "away" && <div className="hint">{F.storageAway}</div>}
      {state === "missing" && <div className="hint">{F.fileMissing(time)}</div>}
      {state === "replaced" && <div className="hint">{F.fileReplaced(time)}</div>}
    </>
  );
}
