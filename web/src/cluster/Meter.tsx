// A labelled bar that shows how much of a resource is in use.

import { ProgressBar } from "../ui/ProgressBar";

interface MeterProps {
  name: string;
  value: string;
  permille: number;
  warnAt?: number;
}

export function Meter({ name, value, permille, warnAt = 1001 }: MeterProps) {
  return (
    <div>
      <span>{name}</span>
      <span className="meter-value">{value}</span>
      <ProgressBar permille={permille} tone={permille >= warnAt ? "bad" : "busy"} label={name} />
    </div>
  );
}

export function permilleOf(part: number | null, whole: number | null): number | null {
  return part === null || whole === null || whole === 0 ? null : Math.floor((part * 1000) / whole);
}
