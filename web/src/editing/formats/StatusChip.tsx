// The status of the file of a subclip or a proxy.

import type { Clip, ClipStatus } from "../../api/types";
import { percent } from "../../lib/format";
import type { IconName } from "../../ui/Icon";
import { Chip, type Tone, UNKNOWN_STYLE } from "../../ui/StateChip";
import { OUTPUT } from "./strings";

const STYLES: Record<ClipStatus, [Tone, IconName]> = {
  virtual: ["idle", "film"],
  queued: ["idle", "clock"],
  rendering: ["busy", "progress"],
  ready: ["good", "check"],
  failed: ["bad", "alert"],
};

interface StatusChipProps {
  file: Pick<Clip, "status" | "progress_permille" | "outdated">;
  names: Partial<Record<ClipStatus, string>>;
}

export function StatusChip({ file: { status, progress_permille, outdated }, names }: StatusChipProps) {
  if (outdated && status === "ready")
    return (
      <Chip tone="warn" icon="alert">
        {OUTPUT.outdated}
      </Chip>
    );

  const [tone, icon] = STYLES[status] ?? UNKNOWN_STYLE;
  return (
    <Chip tone={tone} icon={icon}>
      {names[status] ?? status}
      {status === "rendering" && <span className="numeric"> {percent(progress_permille)}</span>}
    </Chip>
  );
}
