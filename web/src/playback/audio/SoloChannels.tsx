// The button for a track with more than two channels. It plays as a stereo downmix, so soloing one needs a render.

import { lazy, Suspense, useState } from "react";
import { useHasLevel } from "../../access/projectRole";
import { useVideo } from "../../library/useVideo";
import "../audio-choice/audio-choice.css";
import { AUDIO_CHOICE } from "../audio-choice/strings";

const ChoiceDialog = lazy(() => import("../audio-choice/ChoiceDialog"));

export function SoloChannels({ id }: { id: string }) {
  const video = useVideo(id).data;
  const canEdit = useHasLevel(video?.project ?? "", "editor") && !video?.waiting_to_sync;
  const [isOpen, setOpen] = useState(false);
  if (!canEdit || !video?.audio_selection || video.audio_tracks.every(({ channels }) => channels <= 2))
    return null;
  return (
    <>
      <button className="track-switch" type="button" aria-haspopup="dialog" onClick={() => setOpen(true)}>
        {AUDIO_CHOICE.solo}…
      </button>
      {isOpen && (
        <Suspense fallback={null}>
          <ChoiceDialog video={video} saved={video.audio_selection.choice} onClose={() => setOpen(false)} />
        </Suspense>
      )}
    </>
  );
}
