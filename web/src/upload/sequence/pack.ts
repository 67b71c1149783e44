// Pure: packs, which are tar files of frames (POSIX.1-2017, `pax`). A pack refers to its files and copies none of them.

const BLOCK_BYTES = 512;
const NAME_BYTES = 100;
/** A frame that is larger gets a pack of its own. */
export const PACK_BYTES = 256 * 1024 * 1024;

const encode = (text: string) => new TextEncoder().encode(text);
const padding = (size: number) => new Uint8Array((BLOCK_BYTES - (size % BLOCK_BYTES)) % BLOCK_BYTES);

export const totalSize = (files: readonly { size: number }[]) =>
  files.reduce((sum, { size }) => sum + size, 0);

/** Divides files, in their order, into the contents of packs. */
export function batches<Item extends { size: number }>(files: readonly Item[]): Item[][] {
  const all: Item[][] = [];
  let free = 0;
  for (const file of files) {
    const size = file.size + 2 * BLOCK_BYTES;
    if (size > free) {
      all.push([]);
      free = PACK_BYTES;
    }
    all.at(-1)?.push(file);
    free -= size;
  }
  return all;
}

export function tar(files: readonly File[]): Blob {
  const members = files.flatMap((file) => [...header(file), file, padding(file.size)]);
  return new Blob([...members, new Uint8Array(2 * BLOCK_BYTES)]);
}

function header({ name, size, lastModified }: File): Uint8Array<ArrayBuffer>[] {
  const plain = block(name, "0", size, Math.max(0, Math.floor(lastModified / 1000)));
  if (name.length <= NAME_BYTES && encode(name).length === name.length) return [plain];
  // The length of a pax record includes its own digits.
  const text = ` path=${name}\n`;
  const { length } = encode(text);
  const record = encode(`${length + String(length + String(length).length).length}${text}`);
  return [block("PaxHeader", "x", record.length, 0), record, padding(record.length), plain];
}

function block(name: string, kind: string, size: number, modifiedS: number): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(BLOCK_BYTES);
  const octal = (offset: number, digits: number, value: number) =>
    bytes.set(encode(`${value.toString(8).padStart(digits, "0")}\0`), offset);
  bytes.set(encode(name).subarray(0, NAME_BYTES));
  // Mode, owner, group, size and time.
  octal(100, 7, 0o644);
  octal(108, 7, 0);
  octal(116, 7, 0);
  octal(124, 11, size);
  octal(136, 11, Math.min(modifiedS, 8 ** 11 - 1));
  bytes.set(encode(kind), 156);
  bytes.set(encode("ustar\u000000"), 257);
  // The checksum counts its own field as spaces.
  bytes.fill(0x20, 148, 156);
  const checksum = bytes.reduce((sum, byte) => sum + byte, 0);
  octal(148, 7, checksum);
  return bytes;
}
