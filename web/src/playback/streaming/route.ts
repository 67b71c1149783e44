// Sends a player's requests to the nearest node, and to the page's node after any failure.

import { at, movedTo } from "../../api/endpoint";
import { dropNearest, nearestNode } from "../../api/nearest";

/** The node is chosen once for each stream, because its playlists name that node for content steering. */
export class Route {
  private readonly origin: string | null;
  private hasFailed = false;

  /** `isPortable`: whether every node can serve the stream. */
  constructor(isPortable: boolean) {
    this.origin = isPortable ? (nearestNode()?.origin ?? null) : null;
  }

  /** URLs of a CDN stay as they are. */
  url(url: string): string {
    const { origin } = this;
    if (origin === null) return at(url);
    if (!this.hasFailed && nearestNode()?.origin === origin) return movedTo(url, location.origin, origin);
    // URLs in playlists have the origin from which these were loaded.
    return at(movedTo(url, origin, location.origin));
  }

  /** Called after a failed request. A node that didn't respond at all isn't used for other streams either. */
  fail(hasResponded: boolean) {
    if (this.origin !== null && !this.hasFailed && !hasResponded) dropNearest(this.origin);
    this.hasFailed = true;
  }
}
