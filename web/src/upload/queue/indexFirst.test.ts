import { describe, expect, it } from "vitest";
import { chunksAhead, findIndex, NODE_CHUNK_BYTES } from "./indexFirst";

/** A box with an empty content, behind a header of 8 or 16 bytes. */
function box(kind: string, bytes: number, isLarge = false): Blob {
  const header = new DataView(new ArrayBuffer(isLarge ? 16 : 8));
  header.setUint32(0, isLarge ? 1 : bytes);
  for (const at of [0, 1, 2, 3]) header.setUint8(4 + at, kind.charCodeAt(at));
  if (isLarge) header.setBigUint64(8, BigInt(bytes));
  return new Blob([header.buffer, new Uint8Array(bytes - header.byteLength)]);
}

describe("the index of a film", () => {
  it("is found behind the pictures", async () => {
    const film = new Blob([box("ftyp", 20), box("mdat", 100, true), box("moov", 30)]);
    expect(await findIndex(film)).toEqual({ start: 120, end: 150 });
    expect(await findIndex(film.slice(0, 119))).toBeNull();
    expect(await findIndex(new Blob(["just some text in a file"]))).toBeNull();
  });

  it("is sent ahead only if it comes late", async () => {
    const [head, pictures] = [box("ftyp", 20), box("mdat", 3 * NODE_CHUNK_BYTES - 30)];
    const index = box("moov", 100);
    expect(await chunksAhead(new Blob([head, pictures, index]))).toEqual([2, 3]);
    expect(await chunksAhead(new Blob([head, index, pictures]))).toEqual([]);
  });
});
