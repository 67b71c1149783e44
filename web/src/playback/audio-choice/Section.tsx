// In the Info tab: which audio tracks a video plays by default, and why.

import "./audio-choice.css";
import { lazy, Suspense, useState } from "react";
import { useHasLevel } from "../../access/projectRole";
import type { AudioSource, Video } from "../../api/types";
import { useSyncedSound } from "../../editing/audio-sync/api";
import { Link } from "../../lib/router";
import { nameOf, wholeTrack } from "./sources";
import { AUDIO_CHOICE as S } from "./strings";

const ChoiceDialog = lazy(() => import("./ChoiceDialog"));

export function Section({ video }: { video: Video }) {
  const canEdit = useHasLevel(video.project, "editor") && !video.waiting_to_sync;
  const [isOpen, setOpen] = useState(false);
  const pairs = useSyncedSound(video.id).data?.items;
  const recording = pairs?.find((pair) => pair.is_used && pair.video.id === video.id)?.recording;
  if (!video.audio_selection) return null;
  const { choice, default_tracks, reason, status } = video.audio_selection;
  const names = (sources: readonly AudioSource[]) =>
    sources.map((source) => nameOf(video.audio_tracks, source)).join(" · ");
  const playing = choice.default.length > 0 ? choice.default : default_tracks.map(wholeTrack);
  return (
    <section className="audio-choice" aria-labelledby="audio-choice-title">
      <h2 id="audio-choice-title">{S.title}</h2>
      {recording ? (
        <Link to={`/videos/${recording.id}`}>{recording.filename}</Link>
      ) : (
        // The reason lists the tracks of a mix.
        playing.length === 1 && <p>{names(playing)}</p>
      )}
      <p className="hint">{reason}</p>
      {choice.solo.length > 0 && <p>{`${S.solo}: ${names(choice.solo)}`}</p>}
      <p className="hint" aria-live="polite">
        {status !== "applied" && S[status]}
      </p>
      {canEdit && !recording && (
        <button className="button button-small" type="button" onClick={() => setOpen(true)}>
          {S.change}
        </button>
      )}
      {isOpen && (
        <Suspense fallback={null}>
          <ChoiceDialog video={video} saved={choice} onClose={() => setOpen(false)} />
        </Suspense>
      )}
    </section>
  );
}
