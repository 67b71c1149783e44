// The audio tracks below the timeline, each with solo, mute and its waveform, and the left and right solo.

import "./tracks.css";
import { useEffect, type PointerEvent } from "react";
import type { FrameRate } from "../../api/types";
import { useCommands } from "../../app/command-palette/commands";
import { TRACKS } from "../strings";
import { frameUnder, type View } from "../timeline/zoom";
import { TRACK_LIST } from "./strings";
import { useMixParts } from "./useMixParts";
import type { Tracks } from "./useTracks";
import { Waveform } from "../timeline/Waveform";

const WAVEFORM_PX = 26;

interface TrackListProps {
  id: string;
  tracks: Tracks;
  /** What the timeline shows, and its width in pixels. */
  view: View;
  width: number;
  frame: number;
  rate: FrameRate;
  peaksUrl: string | null;
  /** The id of a private video, otherwise `null`. */
  privateId: string | null;
  onSeek: (frame: number) => void;
}

export default function TrackList({ id, tracks, view, width, frame, rate, ...props }: TrackListProps) {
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
  const seek = (event: PointerEvent<HTMLElement>) => {
    const area = event.currentTarget.getBoundingClientRect();
    props.onSeek(frameUnder(view, event.clientX - area.left, area.width));
  };
  const playhead = (frame + 0.5 - view.from) / (view.to - view.from);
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
          <span className="track-sound" style={{ height: WAVEFORM_PX }} onPointerDown={seek}>
            {props.peaksUrl && width > 0 && (
              <Waveform
                url={props.peaksUrl}
                track={folder}
                privateId={props.privateId}
                view={view}
                width={width}
                height={WAVEFORM_PX}
                rate={rate}
              />
            )}
            {playhead >= 0 && playhead <= 1 && (
              <span className="track-now" style={{ left: `${playhead * 100}%` }} />
            )}
          </span>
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
      </li>
    </ul>
  );
}
