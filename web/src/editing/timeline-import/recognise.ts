// Tells cut lists of edit software from other files.

const LISTS = /\.(edl|ale|otio|fcpxml|csv|tsv|tab)$/i;
/** Cameras and people write many other files with these endings. */
const PERHAPS = /\.(xml|txt)$/i;
const HEAD_BYTES = 8192;

export async function isCutList(file: File): Promise<boolean> {
  if (LISTS.test(file.name)) return true;
  if (!PERHAPS.test(file.name)) return false;
  const head = await file.slice(0, HEAD_BYTES).arrayBuffer();
  return beginsAsCutList(new TextDecoder("latin1").decode(head));
}

/** Pure: whether a text begins with the root element of a timeline, or has a timecode or the head of an ALE. */
export function beginsAsCutList(head: string): boolean {
  // UTF-16 has a zero in every letter of these.
  const text = head.replaceAll("\0", "");
  const isXml = /^\W*<[?!a-z]/i.test(text);
  return isXml ? /<(fcpxml|xmeml)\b/.test(text) : /\b\d\d[:;]\d\d[:;]\d\d[:;]\d\d\b|^Heading\s/m.test(text);
}
