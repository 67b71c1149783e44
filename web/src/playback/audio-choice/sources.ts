// Pure: the tracks and channels of a video that users can choose.

import type { AudioSource, AudioTrack } from "../../api/types";
import { AUDIO_CHOICE as S } from "./strings";

export const wholeTrack = (track: number): AudioSource => ({ track, channel: null });

/** Each track, followed by its channels if it has several. */
export function sourcesOf(tracks: readonly AudioTrack[]): AudioSource[] {
  return tracks.flatMap(({ channels }, track) => [
    wholeTrack(track),
    ...Array.from({ length: channels > 1 ? channels : 0 }, (_, channel) => ({ track, channel })),
  ]);
}

export function nameOf(tracks: readonly AudioTrack[], { track, channel }: AudioSource): string {
  const label = tracks[track]?.label ?? tracks[track]?.language;
  const name = S.track(track + 1) + (label ? ` (${label})` : "");
  return channel === null ? name : S.channel(name, channel + 1);
}

export function includes(list: readonly AudioSource[], { track, channel }: AudioSource): boolean {
  return list.some((other) => other.track === track && other.channel === channel);
}

/** Adds or removes `source`. A whole track replaces its channels, and a channel replaces its track. */
export function toggled(list: readonly AudioSource[], source: AudioSource): AudioSource[] {
  const overlaps = ({ track, channel }: AudioSource) =>
    track === source.track && (channel === source.channel || channel === null || source.channel === null);
  const rest = list.filter((other) => !overlaps(other));
  return includes(list, source) ? rest : [...rest, source];
}
