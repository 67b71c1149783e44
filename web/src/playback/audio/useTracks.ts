// Solo and mute of the audio tracks. The video itself plays the mix or a single track. For several tracks or
// one channel it is silent, and the mixer plays them.

import { useCallback, useEffect, useMemo, useRef, useState, type RefObject } from "react";
import { fetchMedia } from "../streaming/api";
import type { Mixer } from "./mixer";
import { ALL_ON, heardTracks, switched, type TrackSwitches } from "./tracks";
import type { Stream } from "../streaming/useHls";

export type Tracks = ReturnType<typeof useTracks>;

export function useTracks(
  video: RefObject<HTMLVideoElement | null>,
  { audioTracks, chooseAudioTrack }: Stream,
  videoId: string,
  privateId: string | null,
  sound: { muted: boolean; volume: number },
) {
  const [switches, setSwitches] = useState(ALL_ON);
  /** The renditions in the default mix. The track list sets them, which keeps that code out of the first paint. */
  const [parts, setParts] = useState<readonly number[]>([]);
  const heard = useMemo(() => heardTracks(parts, switches), [parts, switches]);
  /** The soloed channel: 0 is left, and 1 is right. */
  const [channel, setChannel] = useState<number>();
  const isMixed = channel !== undefined || (audioTracks.length > 0 && heard.length !== 1);
  const [mixer, setMixer] = useState<Mixer | null>(null);
  /** What the user chose, while the video is silent. */
  const [isMuted, setMuted] = useState(false);
  const latestMuted = useRef(false);
  useEffect(() => {
    latestMuted.current = isMuted;
  }, [isMuted]);

  // Another video has other tracks.
  useEffect(() => {
    if (audioTracks.length === 0) setSwitches(ALL_ON);
  }, [audioTracks]);

  const [only] = heard;
  useEffect(() => {
    if (audioTracks.length > 1 && !isMixed && only !== undefined) chooseAudioTrack(only);
  }, [audioTracks, isMixed, only, chooseAudioTrack]);

  useEffect(() => {
    const element = video.current;
    if (!isMixed || !element) return;
    let made: Mixer | null = null;
    let isOver = false;
    setMuted(element.muted);
    element.muted = true;
    void import("./mixer").then(({ Mixer }) => {
      if (isOver) return;
      made = new Mixer(element, (url) => fetchMedia(url, privateId));
      setMixer(made);
    });
    return () => {
      isOver = true;
      made?.close();
      setMixer(null);
      element.muted = latestMuted.current;
    };
  }, [isMixed, video, privateId]);
  useEffect(() => {
    mixer?.setTracks(heard.flatMap((index) => audioTracks[index]?.url ?? []));
    mixer?.setChannel(channel);
  }, [mixer, heard, audioTracks, channel]);
  useEffect(() => {
    mixer?.setVolume(isMuted ? 0 : sound.volume / 100);
  }, [mixer, isMuted, sound.volume]);

  return {
    videoId,
    all: audioTracks,
    switches,
    heard,
    channel,
    setChannel,
    setParts,
    toggle: useCallback(
      (what: keyof TrackSwitches, index: number) => setSwitches((old) => switched(old, what, index)),
      [],
    ),
    muted: isMixed ? isMuted : sound.muted,
    mute: (next: boolean) => {
      if (isMixed) setMuted(next);
      else if (video.current) video.current.muted = next;
    },
  };
}
