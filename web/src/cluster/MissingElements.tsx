// The GStreamer elements that a node or a pool worker lacks, with what needs them.

import type { Node } from "../api/types";
import { NODES } from "./strings";

interface MissingElementsProps {
  elements: Node["missing_elements"];
}

export function MissingElements({ elements = [] }: MissingElementsProps) {
  if (elements.length === 0) return null;

  const described = elements.map(({ name, needed_for }) => `${name} (${needed_for.join(", ")})`);
  return <p className="node-note warn">{NODES.missingElements(described.join(", "))}</p>;
}
