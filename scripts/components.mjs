// Lists what a release consists of and needs, with versions and licences: crates, parts of the page, and
// GStreamer's packages. With --notices, prints the licence texts of everything in the binary instead.
//
//     node scripts/components.mjs [--notices]
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { machine } from "node:os";
import { dirname } from "node:path";
import { notices } from "./notices.mjs";

const program = "reelmesh";
process.chdir(new URL("..", import.meta.url).pathname);

const print = (title, components) => {
  console.log(`\n${title}\n`);
  const lines = components.map(([name, version, licence]) => `${name} ${version}`.padEnd(42) + (licence ?? "not stated"));
  console.log([...new Set(lines)].sort().join("\n"));
};

const platform = ["--filter-platform", `${machine()}-unknown-linux-gnu`];
const { packages, resolve } = JSON.parse(
  execFileSync("cargo", ["metadata", "--locked", "--format-version", "1", ...platform], { maxBuffer: 1 << 30 }),
);
const crates = new Map(packages.map((crate) => [crate.id, crate]));
const nodes = new Map(resolve.nodes.map((node) => [node.id, node]));
const isMacro = (id) => crates.get(id).targets.some((target) => target.kind.includes("proc-macro"));

// Only what is linked in: neither macros nor what builds and tests the program.
const linked = new Set();
const add = (id) => {
  if (linked.has(id) || isMacro(id)) return;
  linked.add(id);
  for (const { pkg, dep_kinds: kinds } of nodes.get(id).deps) {
    if (kinds.some(({ kind }) => kind === null)) add(pkg);
  }
};
const root = packages.find((crate) => crate.name === program && crate.source === null);
if (!root) throw new Error(`the workspace has no package ${program}`);
add(root.id);
const foreign = [...linked].map((id) => crates.get(id)).filter((crate) => crate.source !== null);

const lock = JSON.parse(readFileSync("web/package-lock.json", "utf8"));
const page = Object.entries(lock.packages).filter(([path, { dev, peer }]) => path && !dev && !peer);
const npmName = (path) => path.split("node_modules/").pop();

if (process.argv.includes("--notices")) {
  const text = notices([
    ...foreign.map((crate) => ({ ...crate, folder: dirname(crate.manifest_path) })),
    ...page.map(([path, found]) => ({ ...found, name: npmName(path), folder: `web/${path}` })),
  ]);
  await new Promise((resolve) => process.stdout.write(text, resolve));
  process.exit(0);
}

console.log(`Reelmesh ${root.version}: ${root.license}`);
print("Crates in the program", foreign.map((crate) => [crate.name, crate.version, crate.license]));
print("Packages in the page", page.map(([path, { version, license }]) => [npmName(path), version, license]));

print("Algorithms and constants (see LICENSE-THIRD-PARTY)", [
  ["ACES output transform", "1.3", "AMPAS"],
  ["ACES output transform", "2.0", "Apache-2.0"],
]);

// Debian's builds; those of another system may have other licences.
print("Needed on the machine, and not part of the release", [
  ["GStreamer", "1.22 or newer", "LGPL-2.1-or-later"],
  ["GStreamer plugins: base, good, bad, ugly", "", "LGPL-2.1-or-later"],
  ["GStreamer plugin x264, with the library x264", "", "GPL-2.0-or-later"],
  ["GStreamer plugin libav, with FFmpeg", "", "GPL-2.0-or-later"],
  ["GLib", "", "LGPL-2.1-or-later"],
  ["DejaVu fonts", "", "Bitstream-Vera"],
]);
