// Pure: drawings on a frame as SVG paths, and a line drawn by hand as few points.
//
// Points are relative to the displayed picture, 0 to 65535 from the left and from the top, so that a drawing stays in
// place at every size. A canvas is as wide as that and as high as the picture's shape demands: on it, a circle is round.

export type Shape = "pen" | "arrow" | "box";
export type Point = readonly number[];

export interface Stroke {
  shape: Shape;
  colour: string;
  /** Width of the line, in the unit of the points' x. */
  width: number;
  points: readonly Point[];
}

/** Width and height of the displayed picture, in any unit. */
export interface Aspect {
  width: number;
  height: number;
}

export const LAST = 65_535;
/** Points of one line at most. A note has room for 8000. */
const POINTS_MAX = 400;
/** Deviation from the drawn line that nobody sees: a pixel of a picture 2000 pixels wide. */
const TOLERANCE = 32;
/** A shorter arrow or smaller box was a slip of the finger. */
const SIZE_MIN = 800;

export function canvasHeight({ width, height }: Aspect): number {
  return Math.round((LAST * height) / Math.max(1, width));
}

/** The path of a drawing on a canvas of this height. */
export function pathOf({ shape, width, points }: Stroke, height: number): string {
  const onCanvas = points.map(([x = 0, y = 0]) => [x, Math.round((y * height) / LAST)] as const);
  const first = onCanvas[0];
  const last = onCanvas.at(-1);
  if (!first || !last) return "";
  const [x, y] = first;
  const [toX, toY] = last;
  if (shape === "box") return `M${x} ${y}H${toX}V${toY}H${x}Z`;
  // A line without length is a dot, whose ends are round.
  if (shape === "pen")
    return `M${onCanvas.map((point) => point.join(" ")).join("L")}${onCanvas.length === 1 ? "h1" : ""}`;
  const length = Math.hypot(toX - x, toY - y);
  const head = Math.min(length / 2, 1200 + 4 * width);
  const angle = Math.atan2(toY - y, toX - x);
  const end = (side: number) =>
    `${Math.round(toX - head * Math.cos(angle + side))} ${Math.round(toY - head * Math.sin(angle + side))}`;
  return `M${x} ${y}L${toX} ${toY}M${end(0.5)}L${toX} ${toY}L${end(-0.5)}`;
}

/** A place on the canvas as a point. A finger may leave the picture. */
export function pointAt(x: number, y: number, height: number): Point {
  const inside = (value: number) => Math.max(0, Math.min(LAST, Math.round(value)));
  return [inside(x), inside((y * LAST) / Math.max(1, height))];
}

/** The points to keep of those that the pointer passed; `null` if this was no drawing but a slip. */
export function finished(shape: Shape, points: readonly Point[]): readonly Point[] | null {
  const [first, last] = [points[0], points.at(-1)];
  if (!first || !last) return null;
  if (shape !== "pen") return distance(first, last) < SIZE_MIN ? null : [first, last];
  let tolerance = TOLERANCE;
  let kept = simplified(points, tolerance);
  while (kept.length > POINTS_MAX) {
    tolerance *= 2;
    kept = simplified(kept, tolerance);
  }
  return kept;
}

/** A line that looks about 3 pixels wide on a picture of this width in pixels. */
export function lineWidth(pixels: number): number {
  return Math.max(250, Math.min(600, Math.round((3 * LAST) / Math.max(1, pixels))));
}

const distance = ([ax = 0, ay = 0]: Point, [bx = 0, by = 0]: Point) => Math.hypot(bx - ax, by - ay);

/** The algorithm of Ramer, Douglas and Peucker, without recursion. */
function simplified(points: readonly Point[], tolerance: number): Point[] {
  const keep = new Set([0, points.length - 1]);
  const spans: [from: number, to: number][] = [[0, points.length - 1]];
  for (let span = spans.pop(); span; span = spans.pop()) {
    const [from, to] = span;
    let farthest = from;
    let most = tolerance;
    for (let at = from + 1; at < to; at += 1) {
      const away = deviation(points[at] ?? [], points[from] ?? [], points[to] ?? []);
      if (away > most) [farthest, most] = [at, away];
    }
    if (farthest === from) continue;
    keep.add(farthest);
    spans.push([from, farthest], [farthest, to]);
  }
  return points.filter((_, at) => keep.has(at));
}

/** The distance of a point from the line between two others. */
function deviation(point: Point, from: Point, to: Point): number {
  const [x = 0, y = 0] = point;
  const [ax = 0, ay = 0] = from;
  const [bx = 0, by = 0] = to;
  const length = (bx - ax) ** 2 + (by - ay) ** 2;
  if (length === 0) return distance(point, from);
  const share = Math.max(0, Math.min(1, ((x - ax) * (bx - ax) + (y - ay) * (by - ay)) / length));
  return distance(point, [ax + share * (bx - ax), ay + share * (by - ay)]);
}
