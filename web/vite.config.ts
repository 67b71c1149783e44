// Builds the team UI (`index.html`), and runs the development server for both pages.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { defineConfig, type Plugin, type ProxyOptions } from "vite";
import { CARD_SIZES, POSTER_SIZES } from "./src/ui/imageSizes.ts";

/** The node behind `npm run dev` and `npm run preview`. */
const NODE_URL = process.env["REELMESH_URL"] ?? "http://127.0.0.1:8080";

/** The address of a review link. The paths below it belong to the guest API. */
const GUEST_PAGE = /^\/r\/[^/]+\/?(\?|$)/;

/** The name of the video page's module and chunk. */
const VIDEO_PAGE = "VideoPage";

/** Applies in addition to the policy in the node's response header. */
const CONTENT_SECURITY_POLICY = [
  "default-src 'self'",
  "script-src 'self'",
  "style-src 'self'",
  "worker-src 'self' blob:",
  // The node's policy restricts these to the other nodes and the identity provider, which the build does not know.
  "img-src * data: blob:",
  "media-src * blob:",
  "connect-src *",
  "form-action *",
  "object-src 'none'",
  "base-uri 'none'",
].join("; ");

function contentSecurityPolicy(): Plugin {
  const attrs = { "http-equiv": "Content-Security-Policy", content: CONTENT_SECURITY_POLICY };
  return {
    name: "content-security-policy",
    apply: "build",
    transformIndexHtml: () => [{ tag: "meta", attrs, injectTo: "head-prepend" }],
  };
}

/** Adds the script that restores the theme. Vite bundles only modules, which run after the first paint. */
function themeScript(): Plugin {
  const path = "src/app/theme/restore.js";
  const source = readFileSync(new URL(path, import.meta.url), "utf8").replace(/^\s*\/\/.*\n/gm, "");
  const fileName = `assets/theme-${createHash("sha256").update(source).digest("hex").slice(0, 8)}.js`;
  return {
    name: "theme-script",
    generateBundle() {
      this.emitFile({ type: "asset", fileName, source });
    },
    transformIndexHtml: (html, { server }) =>
      html.replace("<!--theme-->", `<script src="/${server ? path : fileName}"></script>`),
  };
}

/**
 * Writes `routes.json`. The node uses it to preload posters and the files of the video page, which saves a round trip.
 * `src/app/cacheScripts.ts` loads the files under `all`.
 */
function routeFiles(): Plugin {
  return {
    name: "route-files",
    apply: "build",
    enforce: "post",
    generateBundle(_options, bundle) {
      const chunks = Object.values(bundle).filter((file) => file.type === "chunk");
      const video = chunks
        .filter(({ name }) => name === VIDEO_PAGE)
        .flatMap(({ fileName, imports, viteMetadata }) => [
          fileName,
          ...imports,
          ...(viteMetadata?.importedCss ?? []),
        ]);
      if (video.length === 0) this.error("The build has no chunk for the video page.");
      const all = Object.keys(bundle).filter((file) => /\.(js|css)$/.test(file));
      const source = JSON.stringify({ video, all, card_sizes: CARD_SIZES, poster_sizes: POSTER_SIZES });
      this.emitFile({ type: "asset", fileName: "routes.json", source });
    },
  };
}

// The node accepts a change only if `Origin` matches `Host`, so the proxy forwards both unchanged.
const proxy: Record<string, ProxyOptions> = {
  "^/(api|hls|r|docs|manual|healthz|terminal|account/(setup|invitation))(/|\\?|$)": {
    target: NODE_URL,
    bypass: ({ url = "" }) => (GUEST_PAGE.test(url) ? "/review.html" : undefined),
  },
};

export default defineConfig({
  resolve: {
    // The code is written for React and runs on Preact, which is much smaller.
    alias: [
      { find: /^react-dom(\/client)?$/, replacement: "preact/compat$1" },
      { find: /^react\/jsx(-dev)?-runtime$/, replacement: "preact/jsx-runtime" },
      { find: /^react$/, replacement: "preact/compat" },
    ],
  },
  plugins: [contentSecurityPolicy(), themeScript(), routeFiles()],
  // Scripts load other files relative to their own URL, which also works under a base path.
  experimental: {
    renderBuiltUrl: (_file, { hostType }) => (hostType === "js" ? { relative: true } : undefined),
  },
  build: {
    target: "es2022",
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    chunkSizeWarningLimit: 700,
    rolldownOptions: {
      // "use client" directives only matter for server-side rendering.
      onLog: (level, log, report) => log.code !== "MODULE_LEVEL_DIRECTIVE" && report(level, log),
      output: {
        // A group includes the static imports of its modules. Without the groups, the video page needs 40 small files.
        codeSplitting: {
          groups: [
            { name: "app", tags: ["$initial"] },
            { name: VIDEO_PAGE, test: `${VIDEO_PAGE}.tsx` },
          ],
        },
      },
    },
  },
  server: { host: "127.0.0.1", port: 5173, proxy },
  preview: { host: "127.0.0.1", port: 4173, proxy },
});
