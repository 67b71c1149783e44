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
    const path = this.path;
    this.take(url);
    return this.path === path;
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
