// Private playback: signed URL prefixes that expire, and are renewed during playback.

import { encode, request } from "../../api/client";
import type { components } from "../../api/generated";

export type Grant = components["schemas"]["Grant"];

/** Shortest interval, in case the clock of this computer is fast. */
const RENEW_MIN_MS = 10_000;
const RETRY_MS = 15_000;

export const requestGrant = (video: string) => request<Grant>("POST", `/videos/${encode(video)}/grant`);

/** Replaces the prefix of a plain URL, or of one with an older grant. The steering manifest belongs to no video. */
export function withGrant(url: string, prefix: string): string {
  const match = /^(?:https?:\/\/[^/]+)?(?:\/[^?#]*?)??\/hls\/(?:s\/[^/]+\/)?([^/?]+\/.+)$/.exec(url);
  return match ? `${prefix}${match[1]}` : url;
}

/** Renews a grant until it is stopped. */
export class GrantRenewal {
  /** Called after each renewal. */
  onRenew: (() => void) | null = null;
  private prefix: string;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private stopped = false;

  constructor(
    private readonly video: string,
    grant: Grant,
  ) {
    this.prefix = grant.prefix;
    this.schedule(Date.parse(grant.renew_at) - Date.now());
  }

  url(url: string): string {
    return withGrant(url, this.prefix);
  }

  stop() {
    this.stopped = true;
    clearTimeout(this.timer);
  }

  private schedule(ms: number) {
    // Timers are limited to 24 days, but a grant lasts a week at most.
    this.timer = setTimeout(() => void this.renew(), Math.max(ms, RENEW_MIN_MS));
  }

  private async renew() {
    let wait = RETRY_MS;
    try {
      const grant = await requestGrant(this.video);
      this.prefix = grant.prefix;
      if (!this.stopped) this.onRenew?.();
      wait = Date.parse(grant.renew_at) - Date.now();
    } catch {
      // The current grant is still valid: it is renewed after half of its time.
    }
    if (!this.stopped) this.schedule(wait);
  }
}
