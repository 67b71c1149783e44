// Collects the licence texts that must be distributed with the binary. Used by components.mjs.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const LICENCE_FILE = /^(licen[cs]e|copying|copyright|notice|unlicense)(?!.*\.(rs|js|ts)$)/i;
/** Folders whose code doesn't end up in the binary. */
const SKIPPED = new Set(["node_modules", "test", "tests", "examples", "benches"]);
const RULE = "=".repeat(80);

const read = (path) => readFileSync(path, "utf8").replaceAll("\r", "").trim();

/** The licence files of a package, including those of the libraries that it bundles. */
function licenceFiles(folder) {
  const entries = readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
  return entries.flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return SKIPPED.has(entry.name) ? [] : licenceFiles(path);
    return LICENCE_FILE.test(entry.name) || /^licenses$/i.test(folder.split("/").pop()) ? [path] : [];
  });
}

/** The text for a package that is published without a licence file. */
function standardText({ name, license, authors = [] }) {
  const offers = (id) => license?.split(/\/| OR /).includes(id);
  if (offers("Apache-2.0")) return read("LICENSE-APACHE");
  const holders = authors.join(", ") || `the authors of ${name}`;
  if (offers("MIT")) return read("LICENSE-MIT").replace(/^Copyright .*$/m, `Copyright (c) ${holders}`);
  return `Copyright ${holders}. The package has no licence file; see its README.`;
}

/** Returns each distinct text once, below the packages that it belongs to. */
export function notices(packages) {
  const standardLibrary = "The Rust standard library (MIT OR Apache-2.0)";
  const owners = new Map([[read("LICENSE-APACHE"), new Set([standardLibrary])]]);
  for (const one of packages.toSorted((a, b) => (`${a.name} ${a.version}` < `${b.name} ${b.version}` ? -1 : 1))) {
    // Some repositories publish the licence file with only one of their packages.
    const siblings = packages.filter(({ repository }) => repository && repository === one.repository);
    const files = [one, ...siblings].reduce(
      (found, { folder }) => (found.length > 0 ? found : licenceFiles(folder)),
      [],
    );
    const texts = files.map(read);
    // The Mozilla Public License requires a pointer to the source code.
    const source = one.license?.includes("MPL") ? `, source code at ${one.repository}` : "";
    for (const text of texts.length > 0 ? texts : [standardText(one)]) {
      if (!owners.has(text)) owners.set(text, new Set());
      owners.get(text).add(`${one.name} ${one.version} (${one.license ?? "see below"})${source}`);
    }
  }
  const sections = [...owners].map(([text, names]) => [RULE, ...names, RULE, "", text].join("\n"));
  return `${[read("LICENSE-THIRD-PARTY"), ...sections].join("\n\n\n")}\n`;
}
