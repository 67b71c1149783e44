// What became of a line: its subclip, and the file of it.

import { useVideo } from "../../library/useVideo";
import { clipUrl } from "../subclips/api";
import { Chip } from "../../ui/StateChip";
import { bytes, percent } from "../../lib/format";
import { Link } from "../../lib/router";
import { placeUrl } from "../../playback/video-page/deepLink";
import { IMPORT as I } from "./strings";
import { SUBCLIPS } from "../subclips/strings";
import { Icon } from "../../ui/Icon";
import type { Made } from "./lists";

export function MadeState({ made, tabIndex }: { made: Made; tabIndex: number }) {
  const { outcome, clip_id, video_id, reason } = made;
  const clip = useVideo(video_id).data?.clips?.find(({ id }) => id === clip_id);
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
      {clip?.status === "ready" && (
        <a
          className="cut-made"
          href={clipUrl(clip.id)}
          download
          tabIndex={tabIndex}
          aria-label={SUBCLIPS.downloadLabel(clip.name, clip.size_bytes)}
        >
          <Icon name="download" />
          {clip.size_bytes === null ? SUBCLIPS.download : bytes(clip.size_bytes)}
        </a>
      )}
      {(clip?.status === "queued" || clip?.status === "rendering") && (
        <Chip tone="busy" icon="progress">
          {SUBCLIPS.states[clip.status]}
          {clip.status === "rendering" && (
            <span className="numeric"> {percent(clip.progress_permille ?? 0)}</span>
          )}
        </Chip>
      )}
      {problem && <span className="cut-reason bad">{problem}</span>}
    </>
  );
}
