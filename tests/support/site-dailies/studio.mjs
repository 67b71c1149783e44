// The cluster of outage.mjs. berlin has two voters and the origin. lyon has one voter, two delivery folders and no
// access to the origin.

import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { ONE_RENDITION } from "../farm/cluster.mjs";
import { SITE_SETTINGS, SiteCluster } from "../sites/cluster.mjs";
import { EmulatedLink } from "../sites/link.mjs";

export const PROJECTS = { open: "Feature", restricted: "Secret", excluded: "Berlin only" };
export const PRESETS = { proxy: "prores-proxy", master: "prores-hq" };
const LINK = { mbit: 50, rttMs: 30, loss: 0 };

/** Starts the cluster, with a proxy rule for every project and a master rule for the one that excludes lyon. */
export async function startStudio(program) {
  const cluster = await SiteCluster.create(program, ["berlin-1", "berlin-2", "lyon-1"]);
  const link = await EmulatedLink.start(LINK);
  const [origin, delivered] = ["origin", "delivered"].map((name) => join(cluster.folder, name));
  for (const folder of [origin, join(delivered, "all"), join(delivered, "restricted")])
    mkdirSync(folder, { recursive: true });

  // `ip netns exec` gives each command a mount namespace, so only this node loses the origin.
  const hideOrigin = ["sh", "-c", 'mount -t tmpfs -o ro tmpfs "$0" && exec "$@"', origin];
  cluster.node("lyon-1").through.push(...hideOrigin);
  cluster.settings = `${ONE_RENDITION}\n${SITE_SETTINGS}
[origin]
url = "file://${origin}"
shared = true
nodes = ["berlin-1", "berlin-2"]
[[deliver]]
site = "lyon"
path = "${delivered}/all"
[[deliver]]
site = "lyon"
path = "${delivered}/restricted"
project = "${PROJECTS.restricted}"`;
  await cluster.form();
  for (const node of cluster.nodes) await node.encoders();

  cluster.session = await cluster.addUser("ana", "--admin");
  for (const project of Object.values(PROJECTS)) await cluster.cli("projects", "create", project);
  await cluster.cli("projects", "member", PROJECTS.restricted, "ana", "manager");
  await cluster.cli("projects", "restrict", PROJECTS.restricted);
  await cluster.cli("projects", "set", PROJECTS.excluded, "--no-originals-at", "lyon");
  await cluster.cli("rules", "create", "Dailies", "--preset", PRESETS.proxy);
  await cluster.cli("rules", "create", "Secret dailies", "--preset", PRESETS.proxy, "--project", PROJECTS.restricted);
  await cluster.cli("rules", "create", "Masters", "--preset", PRESETS.master, "--project", PROJECTS.excluded);

  const setLink = (isUp) => link.set({ ...LINK, loss: isUp ? 0 : 1 });
  return { cluster, origin, delivered, cutLink: () => setLink(false), restoreLink: () => setLink(true) };
}

/** Returns `fallback` if a node has just removed the file or folder that `read` needs. */
function unlessRemoved(read, fallback) {
  try {
    return read();
  } catch (error) {
    if (error.code !== "ENOENT") throw error;
    return fallback;
  }
}

function filesIn(folder) {
  return unlessRemoved(() => readdirSync(folder, { withFileTypes: true }), []).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return filesIn(path);
    return entry.isFile() ? [path] : [];
  });
}

/** The relative paths of the files in the delivery folders, without the nodes' own records. */
export function deliveredFiles(folder) {
  const paths = filesIn(folder).map((path) => relative(folder, path));
  return paths.filter((path) => !path.includes("/.reelmesh/")).sort();
}

/**
 * The files in `folder` that contain a part of `file`, whose frames must be noise. Comparing excerpts also finds cached
 * blocks, the chunks of an upload and remuxed frames.
 */
export function filesWithPartOf(file, folder) {
  const bytes = readFileSync(file);
  const excerpts = Array.from({ length: 15 }, (_, index) => Math.floor((bytes.length * (index + 1)) / 16))
    .map((offset) => bytes.subarray(offset, offset + 256))
    // Headers and padding are the same in other files.
    .filter((excerpt) => new Set(excerpt).size > 100);
  assert.ok(excerpts.length >= 8, `${file} has too little noise to be recognised`);

  return filesIn(folder).filter((path) => {
    const content = unlessRemoved(() => readFileSync(path), Buffer.alloc(0));
    return excerpts.some((excerpt) => content.includes(excerpt));
  });
}
