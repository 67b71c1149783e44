// The status of a node or a pool worker as a chip.

import type { Node } from "../api/types";
import { Chip } from "../ui/StateChip";
import { statusOf } from "./nodeStatus";

export function NodeChip({ node }: { node: Node }) {
  const { tone, icon, text } = statusOf(node);
  return (
    <Chip tone={tone} icon={icon}>
      {text}
    </Chip>
  );
}
