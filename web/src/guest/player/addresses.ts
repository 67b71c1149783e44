// Pure: addresses of media that are valid for a while, and are replaced while a film plays.

/** The permission to play, which ends, and the path behind it, which stays. */
const PARTS = /^(.*?\/hls\/(?:s\/[^/]+\/)?)(.+)$/;

/** The addresses of one film, as they are below its newest address. */
export class Addresses {
  private prefix = "";
  private path = "";

  constructor(url: string) {
    this.take(url);
  }

  /** Takes a newer address. Returns false if it is not that of the same film. */
  renew(url: string): boolean {
    const { prefix, path } = this;
    this.take(url);
    if (this.path !== path) return false;
    // A public video moves to the CDN when it is finished, but the CDN may not have its on-demand segments.
    if ([prefix, this.prefix].every((each) => each.endsWith("/hls/"))) this.prefix = prefix;
    return true;
  }

  valid(url: string): string {
    const path = PARTS.exec(url)?.[2];
    return path ? this.prefix + path : url;
  }

  private take(url: string) {
    const [, prefix = "", path = url] = PARTS.exec(url) ?? [];
    this.prefix = prefix;
    this.path = path;
  }
}
