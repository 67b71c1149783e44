// Plays a video with the sound of a recording, before the cluster has put the two together.

import { useEffect, useLayoutEffect, useRef, useState, type RefObject } from "react";
import { at } from "../../api/endpoint";
import { fetchMedia } from "../../playback/streaming/api";
import type { FrameRate, Video } from "../../api/types";
import type { Mixer } from "../../playback/audio/mixer";
import { firstSound } from "../../playback/audio/segments";
import { timecodeAt } from "../../playback/timecode";
import { sourceOf, type StreamSource } from "../../playback/streaming/source";
import { useHls } from "../../playback/streaming/useHls";
import { play } from "../../playback/player/useShuttle";
import { useVideoState } from "../../playback/player/useVideoState";
import { AUDIO_SYNC as S } from "./strings";
import { Icon } from "../../ui/Icon";

const SOUNDS = ["recording", "now", "both"] as const;
type Sound = (typeof SOUNDS)[number];

interface PreviewProps {
  video: Video;
  recording: Video;
  startNs: number;
}

export function Preview({ video, recording, startNs }: PreviewProps) {
  const { duration_frames: frames, frame_rate: rate } = video;
  const [source, soundUrl] = [sourceOf(video), sourceOf(recording)?.url];
  if (source === null || frames === null || rate === null || soundUrl === undefined)
    return <p className="preview-silent">{S.notReady}</p>;
  return <Playing {...{ video, source, frames, rate, recording, soundUrl, startNs }} />;
}

interface PlayingProps extends PreviewProps {
  source: StreamSource;
  soundUrl: string;
  frames: number;
  rate: FrameRate;
}

function Playing({ video, source, frames, rate, recording, soundUrl, startNs }: PlayingProps) {
  const element = useRef<HTMLVideoElement>(null);
  const [sound, setSound] = useState<Sound>("recording");
  // Before the stream is attached, which starts where this says.
  useLayoutEffect(() => {
    if (!element.current) return;
    element.current.currentTime = Math.max(0, startNs / 1e9);
    void play(element.current);
  }, [startNs]);
  const stream = useHls(element, source, true);
  const [{ frame, paused }, { seek }] = useVideoState(element, rate, frames, source);
  const isSilent = useRecording(
    element,
    soundUrl,
    recording.private ? recording.id : null,
    startNs / 1e9,
    sound,
  );
  const toggle = () => {
    const picture = element.current;
    if (picture?.paused) void play(picture);
    else picture?.pause();
  };
  return (
    <div className="preview surround">
      {/* biome-ignore lint/a11y/useMediaCaption: it is for comparing two sounds. */}
      <video
        ref={element}
        playsInline
        preload="auto"
        aria-label={video.filename}
        poster={video.thumbnails[0] && at(video.thumbnails[0].webp_url)}
        onClick={toggle}
      />
      {(stream.problem || isSilent) && <p role="alert">{stream.problem ?? S.loadFailed}</p>}
      <div className="preview-controls">
        <button className="icon-button" type="button" aria-label={paused ? S.play : S.pause} onClick={toggle}>
          <Icon name={paused ? "play" : "pause"} />
        </button>
        <input
          type="range"
          min={0}
          max={frames - 1}
          value={frame}
          aria-label={S.position}
          aria-valuetext={timecodeAt(frame, rate, video.start_timecode)}
          onChange={(event) => seek(Number(event.currentTarget.value))}
        />
        <fieldset className="segments" aria-label={S.source}>
          {SOUNDS.map((each) => (
            <button key={each} type="button" aria-pressed={each === sound} onClick={() => setSound(each)}>
              {S.sources[each]}
            </button>
          ))}
        </fieldset>
      </div>
    </div>
  );
}

/** Plays the recording in step with the pictures, exact to the sample. Returns whether that failed. */
function useRecording(
  element: RefObject<HTMLVideoElement | null>,
  url: string,
  privateId: string | null,
  begin: number,
  sound: Sound,
) {
  const [mixer, setMixer] = useState<Mixer | null>(null);
  const [hasFailed, setFailed] = useState(false);
  useEffect(() => {
    const picture = element.current;
    if (!picture) return;
    let made: Mixer | null = null;
    let isOver = false;
    const load = (media: string) => fetchMedia(media, privateId);
    const start = async () => {
      const base = new URL(url, location.href).href;
      const [{ Mixer }, playlist] = await Promise.all([import("../../playback/audio/mixer"), load(base)]);
      const track = firstSound(await playlist.text(), base);
      if (isOver) return;
      if (track === null) return setFailed(true);
      made = new Mixer(picture, load, begin);
      made.setTracks([track]);
      setMixer(made);
    };
    start().catch(() => setFailed(true));
    return () => {
      isOver = true;
      made?.close();
    };
  }, [element, url, privateId, begin]);
  useEffect(() => {
    if (element.current) element.current.muted = sound === "recording";
    mixer?.setVolume(sound === "now" ? 0 : 1);
  }, [element, mixer, sound]);
  return hasFailed;
}
