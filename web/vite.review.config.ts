// Builds the guest page (`review.html`). It shares no output file with the team UI, so guests load only what they need,
// and it runs on Preact without the React compatibility layer.

import { defineConfig, type Plugin } from "vite";

/** Puts the style sheet into the page, so that nothing blocks its first paint. */
function inlineStyles(): Plugin {
  return {
    name: "inline-styles",
    apply: "build",
    enforce: "post",
    generateBundle(_options, bundle) {
      const page = bundle["review.html"];
      if (page?.type !== "asset") return;
      page.source = String(page.source).replace(
        /<link rel="stylesheet"[^>]*href="\/([^"]+\.css)"[^>]*>/g,
        (tag, file: string) => {
          const sheet = bundle[file];
          if (sheet?.type !== "asset") return tag;
          delete bundle[file];
          return `<style>${String(sheet.source).trim()}</style>`;
        },
      );
    },
  };
}

/** Removes files that nothing asks for, such as the languages of the other pages. */
function onlyNeeded(): Plugin {
  return {
    name: "only-needed",
    apply: "build",
    generateBundle(_options, bundle) {
      const chunks = Object.values(bundle).filter((each) => each.type === "chunk");
      const needed = new Set(
        chunks.flatMap(({ imports, dynamicImports }) => [...imports, ...dynamicImports]),
      );
      for (const { fileName, isEntry } of chunks)
        if (!isEntry && !needed.has(fileName)) delete bundle[fileName];
    },
  };
}

export default defineConfig({
  resolve: {
    alias: [
      { find: /^react\/jsx(-dev)?-runtime$/, replacement: "preact/jsx-runtime" },
      { find: /^react$/, replacement: "preact/hooks" },
    ],
  },
  plugins: [inlineStyles(), onlyNeeded()],
  // Scripts load other files relative to their own URL, which also works under a base path.
  experimental: {
    renderBuiltUrl: (_file, { hostType }) => (hostType === "js" ? { relative: true } : undefined),
  },
  build: {
    target: "es2022",
    emptyOutDir: false,
    assetsInlineLimit: 0,
    cssCodeSplit: false,
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    chunkSizeWarningLimit: 700,
    rolldownOptions: {
      input: "review.html",
      // Code that lazy modules share with the page would otherwise become a second script.
      output: { codeSplitting: { groups: [{ name: "review", tags: ["$initial"] }] } },
    },
  },
});
