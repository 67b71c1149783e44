// Pure: finds the audio renditions that make up a video's default mix.
//
// The API names the tracks of the mix, but not their renditions. This module relies on the order and the names that
// `protocol/src/media/audio_plan` gives them: the default, other mixes, each track by itself, and then the solos.

import type { Video } from "../../api/types";

/** The generated name of a rendition that has several tracks, or only some channels of one. */
const NOT_ONE_TRACK = /^(Tracks \d|Track \d+ channel \d)/;

/**
 * The positions in `names` of the renditions that together equal the first one. Empty if that isn't a mix, or if any
 * part is uncertain. `names` are those of the video's own renditions, in playlist order.
 */
export function mixParts(
  names: readonly string[],
  { audio_selection, audio_tracks }: Pick<Video, "audio_selection" | "audio_tracks">,
): number[] {
  // Until a choice is applied, the playlist has the earlier audio.
  if (audio_selection?.status !== "applied" || names[0] !== "Mix") return [];
  const { default_tracks, choice } = audio_selection;
  if (default_tracks.length < 2) return [];

  const singles = names.flatMap((name, index) => (index === 0 || NOT_ONE_TRACK.test(name) ? [] : [index]));
  const hasTrackSolo = choice.solo.some(
    ({ track, channel }) => channel === null || audio_tracks[track]?.channels === 1,
  );
  const isInOrder = singles.length === audio_tracks.length && !hasTrackSolo;
  const trackNames = audio_tracks.map(({ label }, track) => label ?? `Track ${track + 1}`);

  const renditionOf = (track: number): number | undefined => {
    // The rendition of a whole track would add the channels that the mix leaves out.
    const isPartial =
      audio_tracks[track]?.channels !== 1 &&
      (choice.default.some((source) => source.track === track && source.channel !== null) ||
        (choice.default.length === 0 &&
          choice.solo.some((source) => source.track === track && source.channel === null)));
    if (isPartial) return undefined;
    if (isInOrder) return singles[track];
    const name = trackNames[track];
    const isUnique = trackNames.filter((other) => other === name).length === 1;
    return isUnique ? singles.find((index) => names[index] === name) : undefined;
  };
  const parts = default_tracks.map(renditionOf);
  return parts.every((index) => index !== undefined) ? parts : [];
}
