// Pure: the columns of the list, and which of them fit.

/** In the order of the list, after the thumbnail, the name and any fields. */
const WIDTHS_PX = {
  state: 146,
  timecode: 84,
  duration: 64,
  format: 200,
  size: 60,
  camera: 118,
  reel: 76,
  shot: 90,
  hdr: 66,
  added: 84,
} as const;
const FIELD_PX = 120;
export type BuiltInColumn = keyof typeof WIDTHS_PX;
export type FieldColumn = `field:${string}`;
export type Column = BuiltInColumn | FieldColumn;
export const COLUMNS = Object.keys(WIDTHS_PX) as BuiltInColumn[];

export const isField = (column: string): column is FieldColumn => column.startsWith("field:");
export const fieldName = (column: FieldColumn): string => column.slice("field:".length);
const widthOf = (column: Column): number => (isField(column) ? FIELD_PX : WIDTHS_PX[column]);

/** The one that was chosen last stands last, and is the last to be left out of a narrow list. */
export const DEFAULT_COLUMNS: readonly Column[] = [
  "format",
  "timecode",
  "size",
  "added",
  "duration",
  "state",
];

const GAP_PX = 14;
const PICTURE_PX = 72;
const NAME_MIN_PX = 180;
/** Padding of a row, picture, name, and a scrollbar that may appear later. Must match `.row` in `list.css`. */
const TAKEN_PX = 46 + 40 + PICTURE_PX + GAP_PX + NAME_MIN_PX + 16;
/** From this width on, the columns share the room with the name. */
const WIDE_PX = 1500;

/** The chosen columns that fit into a list of this width. `text`: how much larger the texts are than usual. */
export function fitting(chosen: readonly Column[], widthPx: number, text = 1): Column[] {
  let room = widthPx - TAKEN_PX;
  const shown = [...chosen].reverse().filter((column) => {
    const needed = widthOf(column) * text + GAP_PX;
    if (needed > room) return false;
    room -= needed;
    return true;
  });
  return [...chosen.filter(isField), ...COLUMNS].filter((column) => shown.includes(column));
}

/** The value of `grid-template-columns`. */
export function templateOf(columns: readonly Column[], widthPx: number, text = 1): string {
  const isWide = widthPx >= WIDE_PX;
  const widths = columns.map((column) => {
    const width = widthOf(column) * text;
    return isWide ? `minmax(${width}px, ${width}fr)` : `${width}px`;
  });
  return [`${PICTURE_PX}px`, `minmax(0, ${isWide ? "600fr" : "1fr"})`, ...widths].join(" ");
}

export function toggledColumn(chosen: readonly Column[], column: Column): Column[] {
  const others = chosen.filter((each) => each !== column);
  return others.length < chosen.length ? others : [...others, column];
}

/** Reads a stored choice. Unknown columns are left out. */
export function parseColumns(stored: string | null): readonly Column[] {
  if (stored === null) return DEFAULT_COLUMNS;
  const names: readonly string[] = [...new Set(stored.split(","))];
  return names.filter((name): name is Column => isField(name) || Object.hasOwn(WIDTHS_PX, name));
}
