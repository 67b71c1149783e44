// Switches a still between fitted and 100%, and pans it.

import { useLayoutEffect, useRef, useState, type MouseEvent, type PointerEvent } from "react";
import { actualSize, scrollToKeep, type Point, type Size } from "./image";

export type Zoom = ReturnType<typeof useZoom>;

const isDrawing = ({ target }: MouseEvent) => (target as Element).closest("[data-board], .stage-tools");

export function useZoom(image: Size) {
  const view = useRef<HTMLDivElement>(null);
  /** The view of a compared version, which scrolls along. */
  const follower = useRef<HTMLDivElement>(null);
  /** The scroll position right after zooming in; `null` while the image is fitted. */
  const [start, setStart] = useState<Point | null>(null);
  const grabbed = useRef<Point | null>(null);
  const size = actualSize(image, devicePixelRatio);
  const follow = () =>
    follower.current?.scrollTo(view.current?.scrollLeft ?? 0, view.current?.scrollTop ?? 0);
  useLayoutEffect(() => {
    if (start) view.current?.scrollTo(start.x, start.y);
  }, [start]);

  /** `pointer` is the position in the window to zoom in on, by default the centre of the image. */
  const set = (isZoomed: boolean, pointer?: Point) => {
    const box = view.current?.getBoundingClientRect();
    if (!box || isZoomed === (start !== null)) return;
    const point = pointer
      ? { x: pointer.x - box.left, y: pointer.y - box.top }
      : { x: box.width / 2, y: box.height / 2 };
    setStart(isZoomed ? scrollToKeep(point, box, size) : null);
  };
  const release = () => {
    grabbed.current = null;
  };

  return {
    view,
    follower,
    follow,
    /** The size of the zoomed image in CSS pixels; `null` while it is fitted. */
    size: start && size,
    set,
    handlers: {
      onScroll: follow,
      onClick: (event: MouseEvent) => {
        if (event.detail === 2 && !isDrawing(event)) set(!start, { x: event.clientX, y: event.clientY });
      },
      // Touch screens scroll by themselves.
      onPointerDown: (event: PointerEvent<HTMLElement>) => {
        if (!start || event.pointerType !== "mouse" || event.button !== 0 || isDrawing(event)) return;
        // The view itself is hit only on its scroll bars and beside a small image.
        if (event.target === event.currentTarget) return;
        const { scrollLeft, scrollTop } = event.currentTarget;
        grabbed.current = { x: scrollLeft + event.clientX, y: scrollTop + event.clientY };
        event.currentTarget.setPointerCapture(event.pointerId);
      },
      onPointerMove: ({ currentTarget, clientX, clientY }: PointerEvent<HTMLElement>) => {
        if (grabbed.current) currentTarget.scrollTo(grabbed.current.x - clientX, grabbed.current.y - clientY);
      },
      onPointerUp: release,
      onPointerCancel: release,
    },
  };
}
