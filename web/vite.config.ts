import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { defineConfig, type Plugin } from "vite";
import { mockApi } from "./mock-api/plugin.ts";

/** A running node to speak to; without one, dev and preview answer from `mock-api`. */
const node = process.env["REELMESH_URL"];

/** What the page may load: nothing from elsewhere, no script and no style that is not its own. */
const policy = (styleHashes: readonly string[]) =>
  [
    "default-src 'self'",
    "script-src 'self'",
    ["style-src 'self'", ...styleHashes].join(" "),
    "worker-src 'self' blob:",
    // The other nodes and the company's directory too: only a node knows them, and its own policy names them.
    "img-src * data: blob:",
    "media-src * blob:",
    "connect-src *",
    "form-action *",
    "object-src 'none'",
    "base-uri 'none'",
  ].join("; ");

/** Nearly all of these is run to draw a first page: Chromium compiles it while it comes, not when it is called. */
const EAGER = /\/(react|base|parts|player|index|Video)-[^/]+\.js$/;

/**
 * Puts the small style sheet of the first screen into the page, so that nothing blocks its first paint, and the
 * policy that allows just this sheet. A node sends a policy of its own; a browser obeys both.
 */
function inlineStyles(): Plugin {
  /** Files that are no more, and the script of the page, which is there already when a chunk asks for them. */
  const gone: string[] = [];
  let entry = "";
  return {
    name: "inline-styles",
    apply: "build",
    enforce: "post",
    generateBundle(_options, bundle) {
      const page = bundle["index.html"];
      if (page?.type !== "asset") return;
      const hashes: string[] = [];
      const html = String(page.source).replace(
        /<link rel="stylesheet"[^>]*href="\/([^"]+\.css)"[^>]*>/g,
        (tag, file: string) => {
          const sheet = bundle[file];
          if (sheet?.type !== "asset") return tag;
          delete bundle[file];
          gone.push(file);
          const style = String(sheet.source).trim();
          hashes.push(`'sha256-${createHash("sha256").update(style).digest("base64")}'`);
          return `<style>${style}</style>`;
        },
      );
      const meta = `<meta http-equiv="Content-Security-Policy" content="${policy(hashes)}" />`;
      // The node draws the first screen, which is seen before a script is needed.
      page.source = html
        .replace("<meta charset", `${meta}\n    <meta charset`)
        .replace(/<(script type="module"|link rel="modulepreload")/g, '$& fetchpriority="low"');
      entry = /<script[^>]+src="\/([^"]+\.js)"/.exec(html)?.[1] ?? "";
    },
    // Chunks that share a part of that sheet would ask for it as a file, and the page for itself anew.
    writeBundle({ dir = "" }, bundle) {
      for (const file of Object.keys(bundle).filter((each) => each.endsWith(".js"))) {
        const path = join(dir, file);
        const source = readFileSync(path, "utf8");
        const mended = gone.reduce((text, sheet) => text.replaceAll(`"${sheet}"`, `"${entry}"`), source);
        writeFileSync(path, EAGER.test(file) ? `//# allFunctionsCalledOnLoad\n${mended}` : mended);
      }
    },
  };
}

// A node refuses what another site asks for; what is asked for through here is its own page's.
const proxy = node
  ? Object.fromEntries(
      ["/api", "/hls", "/docs"].map((path) => [
        path,
        { target: node, changeOrigin: true, headers: { origin: node } },
      ]),
    )
  : {};

/**
 * Writes down which files a page needs beyond those of every page, so that the node can have them fetched with it:
 * else the browser would find out one after another.
 */
function routeFiles(): Plugin {
  const routes = { video: "/src/playback/video-page/VideoPage.tsx" };
  return {
    name: "route-files",
    apply: "build",
    enforce: "post",
    generateBundle(_options, bundle) {
      const chunks = Object.values(bundle).filter((each) => each.type === "chunk");
      const entry = chunks.find(({ isEntry }) => isEntry);
      const byName = new Map(chunks.map((chunk) => [chunk.fileName, chunk]));
      const needed = (file: string, seen: Set<string>) => {
        if (seen.has(file) || file === entry?.fileName) return;
        seen.add(file);
        for (const next of byName.get(file)?.imports ?? []) needed(next, seen);
      };
      const written = Object.entries(routes).map(([name, module]) => {
        const chunk = chunks.find(({ facadeModuleId }) => facadeModuleId?.endsWith(module));
        const files = new Set<string>();
        if (chunk) needed(chunk.fileName, files);
        const styles = [...files].flatMap((file) => [
          ...((byName.get(file) as { viteMetadata?: { importedCss?: Set<string> } } | undefined)?.viteMetadata
            ?.importedCss ?? []),
        ]);
        return [name, [...files, ...styles.filter((file) => file in bundle)]];
      });
      // `src/app/cacheScripts.ts` loads them before a node can fail.
      written.push(["all", Object.keys(bundle).filter((file) => /\.(js|css)$/.test(file))]);
      this.emitFile({
        type: "asset",
        fileName: "routes.json",
        source: JSON.stringify(Object.fromEntries(written)),
      });
    },
  };
}

export default defineConfig({
  resolve: {
    // Written as React, run by Preact, which is a tenth of its size.
    alias: [
      { find: /^react-dom(\/client)?$/, replacement: "preact/compat$1" },
      { find: /^react\/jsx(-dev)?-runtime$/, replacement: "preact/jsx-runtime" },
      { find: /^react$/, replacement: "preact/compat" },
    ],
  },
  plugins: [inlineStyles(), routeFiles(), ...(node ? [] : [mockApi()])],
  build: {
    target: "es2022",
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    chunkSizeWarningLimit: 700,
    rolldownOptions: {
      // Marks for servers that render; there is none.
      onLog: (level, log, tell) => log.code !== "MODULE_LEVEL_DIRECTIVE" && tell(level, log),
      output: {
        codeSplitting: {
          groups: [
            // Two files come sooner than one of their size: a connection begins slowly.
            { name: "react", priority: 3, test: /node_modules\/preact\// },
            // What the first page needs and others too stays with the first page.
            {
              name: "base",
              priority: 2,
              test: /preload-helper|node_modules\/@tanstack\/(query-core|react-query)|src\/(api\/(access|client|connection|endpoint|filter|queries)|lib\/(firstInteraction|format|hooks|undoableDelete|router|rows|selection|singleKeys|toasts)|components\/(Poster|ProgressBar|StateChip)|ui\/(Icon|states)|strings\/(shell|states|library))\b/,
            },
            // What several other pages need, as one file rather than ten.
            {
              name: "parts",
              priority: 1,
              test: /src\/(api\/(events|notes|proxies|types|useNotes|useVideo|useWork|videos|work)|components\/(Job|jobTime)|lib\/download|palette\/commands|strings\/selection|styles\/(comments|dialog|labels|menu|work)|ui\/(ActionMenu|Dialog)|(drawing\/drawing|synced\/synced|versions\/versions)\.css)/,
            },
            // What a video's page and others need. On their own they would be 17 files of about 1 kB, and a browser asks a
            // node for six at a time.
            {
              name: "player",
              priority: 0,
              test: /src\/(access\/useChange|api\/(grants|level|looks|syncedSound)|lib\/copy|drawing\/(Drawings|strokes)|looks\/(cube|footage|luts)|player\/(grant|shuttle|timecode|useHls|useShuttle|useVideoState)|proxies\/usePresetsFor|share\/LazyShareDialog|strings\/(comments|player|proxies|synced|versions)|synced\/settle|ui\/(NameField|Select)|versions\/(declined|NextVersion|order|stack|versions))\.tsx?$/,
            },
          ],
        },
      },
    },
  },
  server: { host: "127.0.0.1", port: 5173, proxy },
  preview: { host: "127.0.0.1", port: 4173, proxy },
});
