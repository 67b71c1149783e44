// Compares the wall time of `reelmesh upload` on loopback, including hash and fsync, with dd and fsync.
//
//   node bench/scripts/upload.mjs PROGRAM
//
// @build release

import { join } from "node:path";
import { readArguments } from "../../tests/support/arguments.mjs";
import { TestNode } from "../../tests/support/node.mjs";
import { run } from "../../tests/support/process.mjs";

const [, program] = readArguments("upload.mjs PROGRAM");
const node = await TestNode.create(program, "bench");
await node.start();

const milliseconds = async (command, ...args) => {
  const began = performance.now();
  await run(command, args);
  return Math.floor(performance.now() - began);
};
const cell = (value, width) => String(value).padStart(width);
for (const size of [10, 1024]) {
  const [file, copy] = [join(node.folder, `file-${size}.bin`), join(node.folder, "copy.bin")];
  await run("sh", ["-c", `head -c ${size}M /dev/urandom > ${file}`]);
  const upload = await milliseconds(program, "upload", "--to", node.url, file);
  const copied = await milliseconds("dd", `if=${file}`, `of=${copy}`, "bs=4M", "conv=fsync", "status=none");
  const rate = Math.floor((size * 1000) / Math.max(1, upload));
  console.log(
    `  ${cell(size, 5)} MiB  upload ${cell(upload, 6)} ms (${rate} MiB/s)   dd with fsync ${cell(copied, 6)} ms`,
  );
}
await node.remove();
