// The `test` function of all specs. Each test gets a node of its own, and fails if a page reports an error.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test as base, expect } from "@playwright/test";
import { TestCluster } from "../../../tests/support/node.mjs";
import { BINARY, Client } from "./client.mjs";
import { SETTINGS, startSeeded } from "./seeds.mjs";

export { expect };

export const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };
export const CLIPBOARD = { permissions: ["clipboard-read", "clipboard-write"] };

/** Like `expect.poll`, with a shorter backoff. */
export const poll = (read, message) => expect.poll(read, { message, intervals: [50, 100, 200] });

const sessionCookie = (node, value) => ({ name: "reelmesh_token", value, url: node.url });

/** Without a GPU, blurring the page behind a dialog is the most expensive part of each frame. Runs in the page. */
function disableBlur() {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync("*, ::backdrop { backdrop-filter: none !important }");
  document.adoptedStyleSheets.push(sheet);
}

/** Logs an error if a dialog opens with a text field, and the focus is not in its form. Runs in the page. */
function checkDialogFocus() {
  const checked = new WeakSet();
  const unchecked = () => [...document.querySelectorAll("dialog[open]")].filter((each) => !checked.has(each));
  // A field that appears after the user has acted needn't take the focus.
  for (const type of ["keydown", "pointerdown", "change"])
    addEventListener(type, () => unchecked().map((dialog) => checked.add(dialog)), true);
  new MutationObserver(async () => {
    // Lets the dialog's own observer run first.
    await Promise.resolve();
    for (const dialog of unchecked()) {
      const fields = [...dialog.querySelectorAll(":is(input, textarea):read-write")];
      if (!fields.some((field) => field.checkVisibility())) continue;
      checked.add(dialog);
      const focused = document.activeElement;
      if (!dialog.contains(focused) || !focused.matches(":read-write, select"))
        console.error(`The dialog "${dialog.ariaLabel}" didn't focus its text field.`);
    }
  }).observe(document, { subtree: true, childList: true, attributeFilter: ["open"] });
}

/** Holds back the response to each change, so that its event always comes first. Runs in the page. */
function delayResponses() {
  const { fetch } = window;
  window.fetch = async (url, options) => {
    const response = await fetch(url, options);
    if ((options?.method ?? "GET") !== "GET") await new Promise((resolve) => setTimeout(resolve, 1500));
    return response;
  };
}

async function prepare(context, errors) {
  errors.watch(context);
  await context.addInitScript(disableBlur);
  await context.addInitScript(checkDialogFocus);
  if (process.env.LATE_RESPONSES === "1") await context.addInitScript(delayResponses);
}

async function attachLogs(nodes, testInfo) {
  if (testInfo.status === testInfo.expectedStatus) return;
  for (const node of nodes) {
    const path = testInfo.outputPath(`${node.name}.log`);
    writeFileSync(path, node.log);
    await testInfo.attach(`${node.name}.log`, { path });
  }
}

export const test = base.extend({
  /** The data that the node starts with: see `seeds.mjs`. */
  seed: ["library", { option: true }],

  node: [
    async ({ seed }, use, testInfo) => {
      // Playwright empties its output folder before each run. SEEDS names a folder that keeps the seeds between runs.
      const node = await startSeeded(seed, process.env.SEEDS ?? join(testInfo.project.outputDir, ".seeds"));
      await use(node);
      await attachLogs([node], testInfo);
      await node.remove();
    },
    // The first test that uses a seed also builds it.
    { timeout: 300_000 },
  ],

  baseURL: ({ node }, use) => use(node.url),
  api: ({ node }, use) => use(new Client(node.url, node.seed?.sessions?.ana)),
  /** The videos of the seed, by key. */
  videos: ({ node }, use) => use(node.seed.videos),

  /**
   * Collects uncaught errors, console errors and requests to other servers. A test that provokes a console error or such
   * a request calls `errors.allow(pattern)`. Uncaught errors are never allowed.
   */
  errors: async ({ node }, use) => {
    const [uncaught, logged] = [[], []];
    const allowed = [
      // A video can be deleted, joined or rendered again between its listing and the request for its poster.
      /404.*\/videos\/[^/]+\/thumbnail\?/,
      // The player can still be buffering when a deletion, a move or a sign-out ends its grant.
      /status of 403.*\/hls\/s\//,
    ];
    await use({
      allow: (pattern) => allowed.push(pattern),
      watch(context) {
        context.on("weberror", (error) => uncaught.push(error.error().stack || error.error().message));
        context.on("console", (message) => {
          if (message.type() === "error") logged.push(`${message.text()} ${message.location().url}`);
        });
        context.on("request", (request) => {
          const { protocol, origin } = new URL(request.url());
          if (protocol.startsWith("http") && origin !== node.url) logged.push(`request to ${origin}`);
        });
      },
    });
    const unexpected = logged.filter((text) => !allowed.some((pattern) => pattern.test(text)));
    expect([...uncaught, ...unexpected], "errors in the browser").toEqual([]);
  },

  context: async ({ context, node, errors }, use) => {
    await prepare(context, errors);
    if (node.seed?.sessions) await context.addCookies([sessionCookie(node, node.seed.sessions.ana)]);
    await use(context);
  },

  /** Opens a page in a new browser context, for a second user. `session` is that user's session cookie. */
  newPage: async ({ browser, node, errors }, use) => {
    const contexts = [];
    await use(async ({ session, ...options } = {}) => {
      const context = await browser.newContext({ baseURL: node.url, reducedMotion: "reduce", ...options });
      contexts.push(context);
      await prepare(context, errors);
      if (session) await context.addCookies([sessionCookie(node, session)]);
      return context.newPage();
    });
    for (const context of contexts) await context.close();
  },
});

/** Like `test`, with an empty cluster of three nodes at two sites. `node` is north-1. */
export const clusterTest = test.extend({
  cluster: [
    // biome-ignore lint/correctness/noEmptyPattern: Playwright reads a fixture's dependencies from this pattern.
    async ({}, use, testInfo) => {
      const cluster = await TestCluster.start(BINARY, ["north-1", "north-2", "south-1"], SETTINGS);
      await use(cluster);
      await attachLogs(cluster.nodes, testInfo);
      await cluster.remove();
    },
    { timeout: 300_000 },
  ],
  node: ({ cluster }, use) => use(cluster.nodes[0]),
  errors: ({ errors, cluster }, use) => {
    // The web UI measures its round trip to the other site, and fails over to any node.
    for (const { url } of cluster.nodes) errors.allow(new RegExp(`^request to ${url}$`));
    errors.allow(/net::ERR_.*\/api\/v1\/ping$/);
    return use(errors);
  },
});
