// Chooses the audio track or channel that the selected item plays.

import { useId } from "react";
import type { StringoutSource } from "../../../api/types";
import { Select } from "../../../ui/Select";
import { DEFAULT_AUDIO } from "../edits";
import { STRINGOUTS as S } from "../strings";
import type { Workspace } from "../useWorkspace";

export function AudioField({ workspace, source }: { workspace: Workspace; source: StringoutSource }) {
  const id = useId();
  const options = source.audio_channels.flatMap((channels, index) => optionsOf(index + 1, channels));
  return (
    <div className="stringout-audio">
      {options.length > 1 && (
        <label htmlFor={id}>
          {S.audio}
          <Select
            id={id}
            value={source.audio_track}
            disabled={!workspace.can.edit}
            onChange={({ currentTarget }) => workspace.change({ audio_track: currentTarget.value })}
          >
            <option value={DEFAULT_AUDIO}>{S.defaultAudio}</option>
            {options.map(({ value, name }) => (
              <option key={value} value={value}>
                {name}
              </option>
            ))}
          </Select>
        </label>
      )}
      {source.audio_rendition === null && <p className="hint">{S.audioOnlyRendered}</p>}
      {source.is_audio && <p className="hint">{S.overBlack}</p>}
    </div>
  );
}

/** A track, and each of its channels if it has several. */
function optionsOf(track: number, channels: number): { value: string; name: string }[] {
  if (channels === 0) return [];
  const single = Array.from({ length: channels > 1 ? channels : 0 }, (_, index) => ({
    value: `${track}:${index + 1}`,
    name: S.audioChannel(track, index + 1),
  }));
  return [{ value: String(track), name: S.audioTrack(track) }, ...single];
}
