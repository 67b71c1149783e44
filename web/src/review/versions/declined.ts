// The videos that are no next version of another one, as somebody said in this browser.

const KEY = "reelmesh-no-version";
const KEPT_MAX = 500;

function read(): string[] {
  try {
    return localStorage.getItem(KEY)?.split(",") ?? [];
  } catch {
    return [];
  }
}

export function isDeclined(video: string): boolean {
  return read().includes(video);
}

export function decline(video: string) {
  try {
    localStorage.setItem(KEY, [...read(), video].slice(-KEPT_MAX).join(","));
  } catch {
    // Storage is blocked: the question comes again on the next visit.
  }
}
