// Collects the manual's pages and files by following links from its index.

import { readdirSync, readFileSync, statSync } from "node:fs";
import { posix } from "node:path";
import { fileURLToPath } from "node:url";
import { parse } from "./markdown.mjs";

export const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const INDEX = "docs/README.md";
const IMAGE = /\.(jpg|png|svg|webp)$/;

const read = (path) => readFileSync(ROOT + path, "utf8");
const stat = (path) => statSync(ROOT + path, { throwIfNoEntry: false });

/** The files and folders that the manual can include. `node/build.rs` watches the same list. */
const SOURCES = read("web/manual/sources.txt").trim().split("\n");

/** The first page is the index. `files` has the images and the example files. */
export function collect() {
  const pages = [];
  const files = [];
  const sources = new Set([INDEX]);

  // The loop also visits the sources that it adds.
  for (const source of sources) {
    const url = urlOf(source);
    if (!url.endsWith(".html")) {
      files.push({ source, url });
      continue;
    }

    const isFolder = stat(source).isDirectory();
    const resolve = (link) => {
      if (/^([a-z]+:|#)/.test(link)) return link;
      const [path, anchor] = decodeURI(link).split("#");
      const target = posix.join(isFolder ? source : posix.dirname(source), path).replace(/\/$/, "");
      if (!isIncluded(target)) return null;
      sources.add(target);
      return relative(url, urlOf(target)) + (anchor ? `#${anchor}` : "");
    };
    pages.push({ source, url, ...parse(isFolder ? listing(source) : read(source), resolve) });
  }
  return { pages, files };
}

/** Links are relative, so that they work under any base path. */
export const relative = (from, to) => posix.relative(posix.dirname(`/${from}`), `/${to}`);

export const searchEntries = (pages) =>
  pages
    .filter(({ source }) => source.endsWith(".md") && source !== INDEX)
    .flatMap(({ url, title, sections }) =>
      sections.map(({ anchor, ...section }) => ({ url: `${url}#${anchor}`, page: title, ...section })),
    )
    .filter(({ text }) => text);

const isIncluded = (path) => SOURCES.some((source) => `${path}/`.startsWith(`${source}/`)) && stat(path);

function urlOf(source) {
  if (source === INDEX) return "index.html";
  const path = source.startsWith("docs/") ? source.slice("docs/".length) : `project/${source}`;
  if (stat(source).isDirectory()) return `${path}/index.html`;
  if (path.endsWith(".md")) return path.replace(/md$/, "html");
  // Browsers must show example scripts as text, and never run them.
  return IMAGE.test(path) ? path : `${path}.txt`;
}

function listing(folder) {
  const names = readdirSync(ROOT + folder).filter((name) => !name.startsWith("."));
  return [`# ${folder}`, ...names.map((name) => `- [${name}](<${name}>)`)].join("\n");
}
