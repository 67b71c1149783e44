// What became of a line: its subclip, and the file of it.

import { useVideo } from "../../library/useVideo";
import { usePermissions } from "../../access/permissions";
import { hasChosenFormat } from "../formats/choice";
import { FormatNote } from "../formats/FormatNote";
import { choiceLabel } from "../formats/label";
import { DownloadLink } from "../subclips/DownloadLink";
import { Chip } from "../../ui/StateChip";
import { percent } from "../../lib/format";
import { Link } from "../../lib/router";
import { placeUrl } from "../../playback/video-page/deepLink";
import { IMPORT as I } from "./strings";
import { SUBCLIPS } from "../subclips/strings";
import { Icon } from "../../ui/Icon";
import type { Made } from "./lists";

export function MadeState({ made, tabIndex }: { made: Made; tabIndex: number }) {
  const { outcome, clip_id, video_id, reason } = made;
  const video = useVideo(video_id).data;
  const can = usePermissions(video ? [video.project] : []);
  const clip = video?.clips?.find(({ id }) => id === clip_id);
  if (made.isSkipped) return <span className="cut-reason hint">{I.still}</span>;
  if (outcome === "marker")
    return (
      <Chip tone="good" icon="marker">
        {I.marked}
      </Chip>
    );
  const problem = reason ?? clip?.error?.message;
  return (
    <>
      {clip_id === null ? (
        <Chip tone="bad" icon="alert">
          {I.failed}
        </Chip>
      ) : (
        <Link
          className="cut-made"
          to={placeUrl(video_id, { kind: "clip", id: clip_id })}
          tabIndex={tabIndex}
          aria-label={I.subclipLabel(clip?.name ?? "")}
        >
          <Icon name="check" />
          {I.subclip}
        </Link>
      )}
      {clip && <DownloadLink className="cut-made" clip={clip} can={can} tabIndex={tabIndex} />}
      {(clip?.status === "queued" || clip?.status === "rendering") && (
        <Chip tone="busy" icon="progress">
          {SUBCLIPS.states[clip.status] ?? clip.status}
          {clip.status === "rendering" && (
            <span className="numeric"> {percent(clip.progress_permille ?? 0)}</span>
          )}
        </Chip>
      )}
      {clip && hasChosenFormat(clip) && <FormatNote format={clip.format} label={choiceLabel(clip)} />}
      {problem && <span className="cut-reason bad">{problem}</span>}
    </>
  );
}
