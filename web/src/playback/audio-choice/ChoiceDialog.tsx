// Chooses the default audio tracks of a video, and the channels to solo.

import { useState, type FormEvent } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import type { AudioChoice, AudioSource, Video } from "../../api/types";
import { useProbe } from "../../library/video-info/useProbe";
import { Dialog } from "../../ui/dialogs/Dialog";
import { includes, nameOf, sourcesOf, speakerOf, toggled, wholeTrack } from "./sources";
import { AUDIO_CHOICE as S } from "./strings";

interface ChoiceDialogProps {
  video: Video;
  saved: AudioChoice;
  onClose: () => void;
}

export default function ChoiceDialog({ video, saved, onClose }: ChoiceDialogProps) {
  const client = useQueryClient();
  const [choice, setChoice] = useState(saved);
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const save = async (event: FormEvent, body: AudioChoice) => {
    event.preventDefault();
    setBusy(true);
    try {
      await request<Video>("PUT", `/videos/${encode(video.id)}/audio`, { body });
      await client.invalidateQueries({ queryKey: ["video", video.id] });
      onClose();
    } catch (error) {
      setProblem((error as Error).message);
      setBusy(false);
    }
  };
  const probe = useProbe(video.id, true).data;
  const automatic = video.audio_selection?.default_tracks.map(wholeTrack) ?? [];
  const playing = saved.default.length > 0 ? saved.default : automatic;
  const isApplied = video.audio_selection?.status === "applied";
  const noteOf = (list: "default" | "solo", source: AudioSource) => {
    const speaker = speakerOf(probe?.audio[source.track]?.layout ?? "", source);
    const isPlaying = isApplied && list === "default" && includes(playing, source);
    return [speaker, isPlaying && S.playing].filter(Boolean).join(" · ");
  };
  const checkboxes = (list: "default" | "solo", sources: readonly AudioSource[]) => (
    <fieldset>
      <legend>{S[list]}</legend>
      <p className="hint">{list === "solo" ? S.soloHint : S.defaultHint}</p>
      {sources.map((source) => (
        <label key={`${source.track}:${source.channel}`}>
          <input
            type="checkbox"
            checked={includes(choice[list], source)}
            onChange={() => setChoice({ ...choice, [list]: toggled(choice[list], source) })}
          />
          {nameOf(video.audio_tracks, source)}
          <span className="hint">{noteOf(list, source)}</span>
        </label>
      ))}
    </fieldset>
  );
  const sources = sourcesOf(video.audio_tracks);
  const channels = sources.filter(({ channel }) => channel !== null);
  return (
    <Dialog title={S.change} onClose={onClose}>
      <form className="audio-choice-form" onSubmit={(event) => void save(event, choice)}>
        {checkboxes("default", sources)}
        {channels.length > 0 && checkboxes("solo", channels)}
        <p>{S.note}</p>
        {problem && (
          <p className="bad" role="alert">
            {problem}
          </p>
        )}
        <div className="dialog-actions">
          <button
            className="button button-quiet"
            type="button"
            disabled={busy || saved.default.length + saved.solo.length === 0}
            onClick={(event) => void save(event, { default: [], solo: [] })}
          >
            {S.reset}
          </button>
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
