// The layer, channel and exposure controls of the frame inspector.

import { hasPointerFocus } from "../../lib/input/pointerFocus";
import { CHANNELS, type Inspection } from "./api";
import { INSPECT as S } from "./strings";

/** The slider's range in each direction. */
const STOPS = 8;

interface InspectControlsProps {
  value: Inspection;
  layers: readonly string[];
  /** Whether the files can have alpha and depth channels that can be shown. */
  isExr: boolean;
  onChange: (value: Inspection) => void;
  /** Gives the keyboard back to the player. */
  refocus: () => void;
}

export function InspectControls({ value, layers, isExr, onChange, refocus }: InspectControlsProps) {
  const stops = value.exposure.toLocaleString(document.documentElement.lang || undefined, {
    signDisplay: "exceptZero",
    minimumFractionDigits: 2,
  });
  return (
    <>
      {layers.length > 1 && (
        <select
          aria-label={S.layer}
          title={S.layer}
          value={value.layer}
          onChange={({ currentTarget }) => {
            onChange({ ...value, layer: currentTarget.value, channel: "rgb" });
            // A focused list would take the arrow keys, which step through the frames.
            if (hasPointerFocus()) refocus();
          }}
        >
          {layers.map((name) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </select>
      )}
      <fieldset className="player-group" aria-label={S.channel}>
        {CHANNELS.filter((channel) => isExr || "rgb".includes(channel)).map((channel) => (
          <button
            key={channel}
            className="control"
            type="button"
            title={S.channels[channel]}
            aria-label={`${channel.toUpperCase()}: ${S.channels[channel]}`}
            aria-pressed={channel === value.channel}
            onClick={() => onChange({ ...value, channel })}
          >
            {channel.toUpperCase()}
          </button>
        ))}
      </fieldset>
      <div className="player-group">
        <input
          type="range"
          min={-STOPS}
          max={STOPS}
          step={0.25}
          value={value.exposure}
          title={S.exposure}
          aria-label={S.exposure}
          aria-valuetext={`${stops} EV`}
          onChange={({ currentTarget }) => onChange({ ...value, exposure: currentTarget.valueAsNumber })}
        />
        <button
          className="control inspect-stops numeric"
          type="button"
          title={S.resetExposure}
          aria-label={`${stops} EV: ${S.resetExposure}`}
          onClick={() => onChange({ ...value, exposure: 0 })}
        >
          {stops} EV
        </button>
      </div>
    </>
  );
}
