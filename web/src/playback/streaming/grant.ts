// Private playback: signed URL prefixes that expire, and are renewed during playback.

import { encode, request } from "../../api/client";
import type { components } from "../../api/generated";

export type Grant = components["schemas"]["Grant"];

/**
 * A third of the shortest life of a grant. Unlike `renew_at`, a fixed interval also works with a wrong clock, after the
 * computer has slept, and after a new password has replaced the session that a grant belongs to.
 */
export const RENEW_MS = 20_000;

export const requestGrant = (video: string) => request<Grant>("POST", `/videos/${encode(video)}/grant`);

/** Replaces the prefix of a plain URL, or of one with an older grant. The steering manifest belongs to no video. */
export function withGrant(url: string, prefix: string): string {
  const match = /^(?:https?:\/\/[^/]+)?(?:\/[^?#]*?)??\/hls\/(?:s\/[^/]+\/)?([^/?]+\/.+)$/.exec(url);
  return match ? `${prefix}${match[1]}` : url;
}

/** Renews a grant until it is stopped. */
export class GrantRenewal {
  /** Called when the prefix has changed. */
  onRenew: (() => void) | null = null;
  private prefix: string;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private stopped = false;

  constructor(
    private readonly video: string,
    grant: Grant,
  ) {
    this.prefix = grant.prefix;
    this.schedule();
  }

  url(url: string): string {
    return withGrant(url, this.prefix);
  }

  stop() {
    this.stopped = true;
    clearTimeout(this.timer);
  }

  private schedule() {
    this.timer = setTimeout(() => void this.renew(), RENEW_MS);
  }

  private async renew() {
    // After a failure, the current grant is still valid.
    const { prefix } = (await requestGrant(this.video).catch(() => null)) ?? { prefix: this.prefix };
    if (this.stopped) return;

    this.schedule();
    if (prefix === this.prefix) return;
    this.prefix = prefix;
    this.onRenew?.();
  }
}
