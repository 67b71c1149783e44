// The icon before the name of a video that has warnings.

import type { Video } from "../../api/types";
import { Icon } from "../../ui/Icon";
import { LIBRARY } from "../strings";
import { warningsOf } from "../warnings";

export function WarningMark({ video }: { video: Video }) {
  const warnings = warningsOf(video);
  if (warnings.length === 0) return null;
  return (
    <span
      className="warning-mark warn"
      role="img"
      aria-label={LIBRARY.warnings(warnings.length)}
      title={warnings.join("\n")}
    >
      <Icon name="alert" />
    </span>
  );
}
