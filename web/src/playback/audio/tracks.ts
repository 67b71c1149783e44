// Pure: which audio tracks are heard, by solo and mute.

export interface TrackSwitches {
  solo: ReadonlySet<number>;
  muted: ReadonlySet<number>;
}

export const ALL_ON: TrackSwitches = { solo: new Set(), muted: new Set() };

/**
 * The renditions that play together. `parts` are those that make up the first one, and is empty if that isn't a known
 * mix. Any other rendition, such as another language or the camera's audio, plays only if it is soloed.
 */
export function heardTracks(parts: readonly number[], { solo, muted }: TrackSwitches): number[] {
  const wanted = solo.size > 0 ? [...solo].sort((a, b) => a - b) : parts.length > 0 ? parts : [0];
  const heard = wanted.filter((index) => !muted.has(index));
  const isWholeMix =
    parts.length > 0 && heard.length === parts.length && parts.every((index) => heard.includes(index));
  return isWholeMix ? [0] : heard;
}

export function switched(switches: TrackSwitches, what: keyof TrackSwitches, index: number): TrackSwitches {
  const next = new Set(switches[what]);
  if (!next.delete(index)) next.add(index);
  return { ...switches, [what]: next };
}
