// Pure: which sound tracks are heard, by solo and mute.

export interface TrackSwitches {
  solo: ReadonlySet<number>;
  muted: ReadonlySet<number>;
}

export const ALL_ON: TrackSwitches = { solo: new Set(), muted: new Set() };

/** A track of the player. `isCamera`: the video plays with the sound of a recorder, and this is that of its camera. */
export interface SoundTrack {
  name: string;
  isCamera?: boolean;
}

/** Whether the first track is a mix of the others. If not, they are alternatives, such as languages. */
export function hasMix(tracks: readonly SoundTrack[]): boolean {
  return tracks.length > 1 && /mix/i.test(tracks[0]?.name ?? "");
}

/**
 * The tracks that are heard together. The mix alone stands for all tracks. The sound of the camera is heard only by itself:
 * with that of the recorder it would be an echo.
 */
export function heardTracks(tracks: readonly SoundTrack[], { solo, muted }: TrackSwitches): number[] {
  const isMixed = hasMix(tracks);
  const isOffered = (index: number) => !tracks[index]?.isCamera || solo.has(index);
  const single = tracks
    .map((_, index) => index)
    .slice(isMixed ? 1 : 0)
    .filter(isOffered);
  const wanted = solo.size > 0 ? single.filter((index) => solo.has(index)) : isMixed ? single : [0];
  const heard = wanted.filter((index) => !muted.has(index));
  return isMixed && heard.length === single.length ? [0] : heard;
}

export function switched(switches: TrackSwitches, what: keyof TrackSwitches, index: number): TrackSwitches {
  const next = new Set(switches[what]);
  if (!next.delete(index)) next.add(index);
  return { ...switches, [what]: next };
}
