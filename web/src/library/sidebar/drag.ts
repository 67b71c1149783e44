// What is dragged in the library, and the hook of a place on which it can be dropped.

import { useState, type DragEvent } from "react";

/** The type of the data when videos are dragged: their ids, separated by commas. */
export const DRAGGED_VIDEOS = "application/x-reelmesh-videos";
/** The type of the data when a bin is dragged: its id. */
export const DRAGGED_BIN = "application/x-reelmesh-bin";
/** The type of the data when a folder is dragged: its id. */
export const DRAGGED_FOLDER = "application/x-reelmesh-folder";

export interface Drop {
  type: string;
  /** Asked while something is over the place. Its data can only be read once it is dropped. */
  isAllowed?: () => boolean;
  onDrop: (data: string) => void;
}

export function useDrop(drops: readonly Drop[]) {
  const [isOver, setOver] = useState(false);
  const dropOf = ({ dataTransfer }: DragEvent) =>
    drops.find(({ type, isAllowed }) => dataTransfer.types.includes(type) && (isAllowed?.() ?? true));
  const handlers = {
    onDragOver(event: DragEvent) {
      if (!dropOf(event)) return;
      event.preventDefault();
      setOver(true);
    },
    onDragLeave: () => setOver(false),
    onDrop(event: DragEvent) {
      setOver(false);
      const drop = dropOf(event);
      if (!drop) return;
      event.preventDefault();
      drop.onDrop(event.dataTransfer.getData(drop.type));
    },
  };
  return { isOver, handlers };
}
