// Pure: the tracks and channels of a video that users can choose.

import type { AudioSource, AudioTrack } from "../../api/types";
import { AUDIO_CHOICE as S } from "./strings";

export const wholeTrack = (track: number): AudioSource => ({ track, channel: null });

/** Each track, followed by its channels if it has several. Data, such as Dolby E, is left out. */
export function sourcesOf(tracks: readonly AudioTrack[]): AudioSource[] {
  return tracks.flatMap(({ channels, data_channels: data = [] }, track) => {
    if (data.length >= channels) return [];
    const each = Array.from({ length: channels > 1 ? channels : 0 }, (_, channel) => ({ track, channel }));
    return [wholeTrack(track), ...each.filter(({ channel }) => !data.includes(channel))];
  });
}

const LAYOUTS: Record<string, string> = {
  mono: "",
  stereo: "L R",
  "5.1": "L R C LFE Ls Rs",
  "7.1": "L R C LFE Ls Rs Rls Rrs",
};

/** The speaker of a channel or a mono track, such as `L`, from the track's `layout` in the probe. */
export function speakerOf(layout: string, { channel }: AudioSource): string | undefined {
  const speakers = (LAYOUTS[layout] ?? layout).split(" ");
  const speaker = channel === null && speakers.length > 1 ? undefined : speakers[channel ?? 0];
  return speaker === "-" ? undefined : speaker;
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
