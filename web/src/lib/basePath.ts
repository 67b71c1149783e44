// The path under which a reverse proxy serves the web UI, such as `/reelmesh`. Routes and the API's paths omit it.

/** Empty at the root of a host. The node declares it in the page. */
export const BASE_PATH =
  globalThis.document?.querySelector?.('meta[name="base-path"]')?.getAttribute("content") ?? "";

/** Adds the base path to an absolute path. Other URLs stay as they are. */
export function withBase(url: string, base = BASE_PATH): string {
  return url.startsWith("/") && !url.startsWith("//") ? base + url : url;
}

/** The page's path without the base path, which is optional at a node's own address. */
export function routePath(pathname = location.pathname, base = BASE_PATH): string {
  return pathname.startsWith(`${base}/`) ? pathname.slice(base.length) : pathname;
}

const URL_FIELD = /(^|_)url$/;
const NODE_PATH = /^\/(api\/v1|hls|r)\//;

/** Parses JSON from a node, and adds the base path to its URLs. */
export function parseResponse(text: string, base = BASE_PATH): unknown {
  if (!base) return JSON.parse(text);
  return JSON.parse(text, (key, value: unknown) =>
    typeof value === "string" && URL_FIELD.test(key) && NODE_PATH.test(value) ? base + value : value,
  );
}

/** Like `response.json()`, with the base path added to the URLs. */
export async function readResponse(response: Response): Promise<unknown> {
  return BASE_PATH ? parseResponse(await response.text()) : response.json();
}
