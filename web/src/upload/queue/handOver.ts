// Moves a new upload to the nearest node before its first byte. It is created at the page's node, which has the session.

import { dropNearest, nearestNode, type Measured } from "../../api/nearest";
import { withOrigin } from "./nodes";

const TIMEOUT_MS = 2000;

/** Returns the node that has taken the upload over; `null` if it stays at the page's node. */
export async function handOver(url: string, headers: Record<string, string>): Promise<Measured | null> {
  const nearest = nearestNode();
  if (!nearest?.acceptsUploads) return null;
  const response = await fetch(withOrigin(url, nearest.origin), {
    method: "HEAD",
    headers: { "Tus-Resumable": "1.0.0", ...headers },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch(() => null);
  if (response?.ok) return nearest;
  // A node that responds may just not know the new upload yet.
  if (!response) dropNearest(nearest.origin);
  return null;
}
