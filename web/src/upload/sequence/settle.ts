// Holds back frames that were preallocated and may still be being written, as with DPX over SMB.

import { hashOf } from "../queue/hash";

const SETTLE_MS = 60_000;
/** More than the padding that scanners append. */
const TAIL_BYTES = 64 * 1024;
/** DPX and TIFF, which have no end marker. */
const SIGNATURES = ["SDPX", "XPDS", "II*\0", "II+\0", "MM\0*", "MM\0+"];

/** Waits once for all recent frames that end in zeros, and returns those that changed. */
export async function changingFrames(frames: readonly File[], onWait: () => void): Promise<Set<File>> {
  const changing = new Set<File>();
  const suspects = new Map<File, string | null>();
  let newestMs = 0;
  for (const frame of frames) {
    if (Date.now() - frame.lastModified >= SETTLE_MS) continue;
    try {
      if (!(await endsInZeros(frame))) continue;
      suspects.set(frame, await hashOf(frame));
      newestMs = Math.max(newestMs, frame.lastModified);
    } catch {
      // Most browsers refuse to read a file that has changed since it was chosen.
      changing.add(frame);
    }
  }
  if (suspects.size === 0) return changing;

  onWait();
  // The file server's clock may be ahead.
  const waitMs = Math.min(SETTLE_MS, newestMs + SETTLE_MS - Date.now());
  await new Promise((resolve) => setTimeout(resolve, waitMs));

  for (const [frame, before] of suspects) {
    // A slice bypasses the cached hash.
    if (before === null || before !== (await hashOf(frame.slice()))) changing.add(frame);
  }
  return changing;
}

/** Must agree with `ends_in_zeros` in the `protocol` crate. It is also true if the last rows are pure black. */
async function endsInZeros(frame: File): Promise<boolean> {
  if (!SIGNATURES.includes(await frame.slice(0, 4).text())) return false;

  const tail = frame.slice(frame.size - Math.min(TAIL_BYTES, Math.floor(frame.size / 4)));
  return new Uint8Array(await tail.arrayBuffer()).every((byte) => byte === 0);
}
