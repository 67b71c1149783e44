// The renditions in the player that make up its default mix. With synced audio, they are those of the recording.

import { useSyncedSound } from "../../editing/audio-sync/api";
import { useVideo } from "../../library/useVideo";
import { isOfRecorder, type AudioTrack } from "../streaming/useHls";

const NONE: readonly number[] = [];

export function useMixParts(video: string, tracks: readonly AudioTrack[]): readonly number[] {
  const synced = useSyncedSound(video).data?.items.find((item) => item.is_used && item.video.id === video);
  const owner = tracks.some(({ url }) => isOfRecorder(url)) ? synced?.recording.id : video;
  const { data } = useVideo(owner ?? video);
  // The camera's renditions come last, so the others keep their positions.
  const parts = owner ? data?.audio_selection?.mix_renditions : undefined;
  return parts?.every((index) => index < tracks.length) ? parts : NONE;
}
