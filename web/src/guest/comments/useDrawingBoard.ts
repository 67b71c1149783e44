// Loads the drawing tools after the poster, so that they also work if the connection is lost later.

import { useEffect, useState } from "react";
import { posterPainted } from "../../lib/posterPainted";
import { W } from "../i18n";
import { tell } from "../toast";
import type { Pen } from "./DrawingBoard";

/** `null` unless the guest is drawing and the tools are loaded. */
export function useDrawingBoard(isDrawing: boolean) {
  const [board, setBoard] = useState<typeof import("./DrawingBoard") | null>(null);
  const [pen, setPen] = useState<Pen>({ shape: "pen", colour: "red" });
  useEffect(() => {
    posterPainted()
      .then(() => import("./DrawingBoard"))
      .then(setBoard, () => isDrawing && tell(W.failedOnce, null, true));
  }, [isDrawing]);

  if (!isDrawing || !board) return null;
  return { ...board, pen, setPen: (part: Partial<Pen>) => setPen({ ...pen, ...part }) };
}
