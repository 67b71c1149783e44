// Follows a drag with a mouse, a pen or a finger. HTML drag and drop doesn't work with touch.

interface Point {
  clientX: number;
  clientY: number;
}

interface DragListener {
  /** Called on every animation frame, so that a list can scroll under a resting pointer. */
  onMove: (point: Point) => void;
  onDrop: (point: Point) => void;
  /** Called instead if the pointer was released without moving. */
  onClick?: () => void;
  /** Always called last, also when Escape cancels the drag. */
  onEnd: () => void;
}

const THRESHOLD_PX = 4;

export function startDrag(start: Point & { pointerId: number }, listener: DragListener): void {
  const stopped = new AbortController();
  const options = { signal: stopped.signal };
  let point: Point = start;
  let request = 0;
  const report = () => {
    request = requestAnimationFrame(report);
    listener.onMove(point);
  };
  const end = () => {
    stopped.abort();
    cancelAnimationFrame(request);
    listener.onEnd();
  };
  const onMove = (event: PointerEvent) => {
    if (event.pointerId !== start.pointerId) return;
    point = event;
    const distance = Math.hypot(point.clientX - start.clientX, point.clientY - start.clientY);
    if (request === 0 && distance >= THRESHOLD_PX) report();
  };
  const onUp = (event: PointerEvent) => {
    if (event.pointerId !== start.pointerId) return;
    if (request === 0) listener.onClick?.();
    else listener.onDrop(event);
    end();
  };
  addEventListener("pointermove", onMove, options);
  addEventListener("pointerup", onUp, options);
  addEventListener("pointercancel", end, options);
  addEventListener("keydown", ({ key }) => key === "Escape" && end(), options);
}
