// Says why the file of a subclip or a proxy is outdated, and offers to render it again.

import type { Clip } from "../../api/types";
import { OUTPUT } from "./strings";

interface OutdatedProps {
  file: Pick<Clip, "status" | "outdated" | "changed_inputs">;
  /** `null` if the user can't render the file. */
  onUpdate: (() => void) | null;
}

export function Outdated({ file, onUpdate }: OutdatedProps) {
  if (!file.outdated || file.status !== "ready") return null;
  const reasons: Record<string, string> = OUTPUT.changedInputs;
  return (
    <span className="warn">
      {file.changed_inputs.map((input) => reasons[input] ?? reasons.source).join(" ")}{" "}
      {onUpdate && (
        <button className="link" type="button" onClick={onUpdate}>
          {OUTPUT.update}
        </button>
      )}
    </span>
  );
}
