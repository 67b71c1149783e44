// Lists the files that were not uploaded, each with the reason.

import { UPLOAD } from "./strings";
import { useSkipped } from "./skipped";

export function SkippedList() {
  const skipped = useSkipped();
  if (skipped.size === 0) return null;
  return (
    <details className="upload-fold" open>
      <summary className="bad">{UPLOAD.skippedFiles(skipped.size)}</summary>
      <ul>
        {[...skipped].map(([path, reason]) => (
          <li key={path} className="upload-row">
            <div className="upload-name">
              <span title={path}>{path}</span>
            </div>
            <span className="hint">{reason}</span>
          </li>
        ))}
      </ul>
    </details>
  );
}
