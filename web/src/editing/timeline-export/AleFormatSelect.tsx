// Selects the format of the Media Composer project that imports an ALE.

import { Select } from "../../ui/Select";
import { EXPORT } from "./dialogStrings";

export const DEFAULT_ALE_FORMAT = "1080";

interface AleFormatSelectProps {
  id?: string;
  value: string;
  onChange: (value: string) => void;
}

export function AleFormatSelect({ id, value, onChange }: AleFormatSelectProps) {
  return (
    <Select
      id={id}
      aria-label={EXPORT.aleFormat}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value)}
    >
      {[DEFAULT_ALE_FORMAT, "720", "pal", "ntsc", "custom"].map((format) => (
        <option key={format} value={format}>
          {format.toUpperCase()}
        </option>
      ))}
    </Select>
  );
}
