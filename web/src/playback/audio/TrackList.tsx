// The audio tracks below the timeline, each with solo, mute and its waveform, and the left and right solo.

import "./tracks.css";
import { useEffect } from "react";
import { useCommands } from "../../app/command-palette/commands";
import { TRACKS } from "../strings";
import { SoloChannels } from "./SoloChannels";
import { TRACK_LIST } from "./strings";
import { useMixParts } from "./useMixParts";
import type { Tracks } from "./useTracks";
import { TrackWaveform, type TrackWaveformProps } from "./TrackWaveform";

const WAVEFORM_PX = 26;

interface TrackListProps extends Omit<TrackWaveformProps, "track" | "height"> {
  id: string;
  tracks: Tracks;
}

export default function TrackList({ id, tracks, ...waveform }: TrackListProps) {
  const { all, switches, heard, toggle, channel, setChannel, setParts } = tracks;
  const parts = useMixParts(tracks.videoId, all);
  useEffect(() => setParts(parts), [parts, setParts]);
  // Only this list shows that a channel is soloed.
  useEffect(() => () => setChannel(undefined), [setChannel]);
  const shown = parts.length > 0 ? all.slice(1) : all;
  const isHeard = (index: number) => heard.includes(index) || (heard[0] === 0 && parts.includes(index));
  useCommands(
    shown.flatMap(({ index, name }) => [
      { name: TRACK_LIST.solo(name), run: () => toggle("solo", index) },
      { name: TRACK_LIST.mute(name), run: () => toggle("muted", index) },
    ]),
  );
  return (
    <ul className="tracks" id={id} aria-label={TRACKS.label}>
      {shown.map(({ index, name, folder }) => (
        <li key={index} className={isHeard(index) ? "track" : "track track-silent"}>
          <span className="track-name">{name}</span>
          <button
            type="button"
            className="track-switch"
            aria-pressed={switches.solo.has(index)}
            aria-label={TRACK_LIST.solo(name)}
            title={TRACK_LIST.solo(name)}
            onClick={() => toggle("solo", index)}
          >
            {TRACK_LIST.soloSign}
          </button>
          <button
            type="button"
            className="track-switch"
            aria-pressed={switches.muted.has(index)}
            aria-label={TRACK_LIST.mute(name)}
            title={TRACK_LIST.mute(name)}
            onClick={() => toggle("muted", index)}
          >
            {TRACK_LIST.muteSign}
          </button>
          <TrackWaveform {...waveform} track={folder} height={WAVEFORM_PX} />
        </li>
      ))}
      <li className="track-channels">
        {[TRACK_LIST.left, TRACK_LIST.right].map((name, index) => (
          <button
            key={name}
            type="button"
            className="track-switch"
            aria-pressed={channel === index}
            onClick={() => setChannel(channel === index ? undefined : index)}
          >
            {name}
          </button>
        ))}
        <SoloChannels id={tracks.videoId} />
      </li>
    </ul>
  );
}
