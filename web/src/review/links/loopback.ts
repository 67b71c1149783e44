// Pure: recognises URLs that work only on the computer where they are opened.

export function isLoopback(url: string): boolean {
  return /^https?:\/\/(127(\.\d+){3}|0\.0\.0\.0|\[::1?\]|([^/]+\.)?localhost)(:\d+)?(\/|$)/i.test(url);
}
