// Says which files of a take are left out, if each of its tracks was recorded to a separate file.

import "./audio-sync.css";
import { useSyncedSound } from "./api";
import { AUDIO_SYNC as S } from "./strings";

export function OtherTracks({ video }: { video: string }) {
  const used = useSyncedSound(video).data?.items.find((item) => item.is_used && item.video.id === video);
  const names = (used?.other_tracks ?? []).map(({ filename }) => filename);
  return names.length > 0 ? <p className="other-tracks hint">{S.otherTracks(names.join(", "))}</p> : null;
}
