// Browser tests against real nodes. REELMESH names the binary, and LONG=1 runs the tests tagged @long instead.
// The default set must fit CI's time limit (docs/internals/testing.md), so less central tests are tagged too.
// A failed test leaves a screenshot and its nodes' logs. `--trace on` also records a trace.

import { defineConfig } from "@playwright/test";
import { launchOptions } from "./e2e/support/browser.mjs";

const isLong = process.env.LONG === "1";

// Gives the nodes of each worker their own range of ports.
if (process.env.TEST_PARALLEL_INDEX) process.env.TEST_SLOT ??= process.env.TEST_PARALLEL_INDEX;

const DISABLED_FEATURES = [
  // Chromium would spend a second of CPU time per test on an address bar and a renderer that are never used.
  "WebUIOmniboxPopup",
  "WebUIOmniboxAimPopup",
  "WebUIOmniboxFullPopup",
  "InitialWebUI",
  "WebUIReloadButton",
  "SpareRendererForSitePerProcess",
  // This flag replaces Playwright's own, so the list repeats the features that matter here.
  "AimEnabled",
  "AvoidUnnecessaryBeforeUnloadCheckSync",
  "HttpsUpgrades",
  "LensOverlay",
  "MediaRouter",
  "NetworkTimeServiceQuerying",
  "OptimizationHints",
  "PaintHolding",
  "PreconnectToSearch",
];

/** Pages live for seconds, so mid-tier compilation and frequent garbage collection would not pay off. */
const V8_FLAGS = "--no-maglev --single-threaded-gc --min-semi-space-size=32";

export default defineConfig({
  testDir: "e2e",
  testMatch: "**/*.spec.ts",
  ...(isLong ? { grep: /@long/ } : { grepInvert: /@long/ }),
  forbidOnly: true,
  retries: 0,
  fullyParallel: true,
  workers: isLong ? 1 : 2,
  timeout: isLong ? 900_000 : 120_000,
  expect: { timeout: isLong ? 90_000 : 30_000 },
  reporter: [["list"], ["junit", { outputFile: "../target/test-logs/browser.xml" }]],
  use: {
    launchOptions: launchOptions([`--disable-features=${DISABLED_FEATURES}`, `--js-flags=${V8_FLAGS}`]),
    viewport: { width: 1440, height: 900 },
    // Without a GPU, each frame of an animation is painted in software.
    contextOptions: { reducedMotion: "reduce" },
    actionTimeout: isLong ? 90_000 : 30_000,
    screenshot: "only-on-failure",
  },
});
