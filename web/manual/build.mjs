// Builds the manual in `dist/manual`: the pages with Eleventy, and their script and styles with Vite.

import { cpSync, writeFileSync } from "node:fs";
import Eleventy from "@11ty/eleventy";
import { build } from "vite";
import { layout } from "./layout.mjs";
import { collect, ROOT, searchEntries } from "./site.mjs";

const OUTPUT = "dist/manual";
const { pages, files } = collect();

await build({
  configFile: false,
  publicDir: false,
  logLevel: "warn",
  build: {
    outDir: OUTPUT,
    target: "es2022",
    rolldownOptions: {
      input: "src/manual/main.ts",
      output: { entryFileNames: "manual.js", assetFileNames: "manual[extname]" },
    },
  },
});

const eleventy = new Eleventy("manual", OUTPUT, {
  quietMode: true,
  configPath: false,
  config(config) {
    config.addGlobalData("navigation", pages[0].groups);
    config.addTemplate("_includes/page.11ty.js", { render: layout });
    for (const { url, title, headings, html } of pages) {
      const data = { layout: "page.11ty.js", permalink: url, templateEngineOverride: false };
      config.addTemplate(url, html, { ...data, url, title, headings });
    }
  },
});
await eleventy.write();

for (const { source, url } of files) cpSync(ROOT + source, `${OUTPUT}/${url}`);
cpSync("public/favicon.svg", `${OUTPUT}/favicon.svg`);
cpSync("src/app/theme/restore.js", `${OUTPUT}/theme.js`);

// `node/build.rs` expects this to be the last output.
writeFileSync(`${OUTPUT}/search.json`, JSON.stringify(searchEntries(pages)));
