// Pure: the frame of a string-out that a URL points to.

/** `frame` also counts next to `comment`, which only selects a thread. */
export function linkedFrame(search: string): number {
  const text = new URLSearchParams(search).get("frame") ?? "";
  return /^\d{1,12}$/.test(text) ? Number(text) : 0;
}
