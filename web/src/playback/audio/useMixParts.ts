// The renditions in the player that make up its default mix. With synced audio, they are those of the recording.

import { useMemo } from "react";
import { useSyncedSound } from "../../editing/audio-sync/api";
import { useVideo } from "../../library/useVideo";
import { isOfRecorder, type AudioTrack } from "../streaming/useHls";
import { mixParts } from "./mixParts";

export function useMixParts(video: string, tracks: readonly AudioTrack[]): readonly number[] {
  const synced = useSyncedSound(video).data?.items.find((item) => item.is_used && item.video.id === video);
  const owner = tracks.some(({ url }) => isOfRecorder(url)) ? synced?.recording.id : video;
  const { data } = useVideo(owner ?? video);
  return useMemo(() => {
    // The camera's renditions come last, so the others keep their positions.
    const names = tracks.filter(({ isCamera }) => !isCamera).map(({ name }) => name);
    return owner && data ? mixParts(names, data) : [];
  }, [tracks, owner, data]);
}
