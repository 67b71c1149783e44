// The warnings about a video or a string-out, above the tabs.

import type { Video } from "../../api/types";
import { warningsOf } from "../../library/warnings";
import { Icon } from "../../ui/Icon";
import { VIDEO } from "./strings";

export function Warnings({ video }: { video: Pick<Video, "warnings"> }) {
  const warnings = warningsOf(video);
  if (warnings.length === 0) return null;
  return (
    <ul className="warnings" aria-label={VIDEO.warnings} tabIndex={0}>
      {warnings.map((warning) => (
        <li key={warning}>
          <Icon name="alert" />
          {warning}
        </li>
      ))}
    </ul>
  );
}
