// Browser tests against real nodes. REELMESH names the binary, and LONG=1 runs the tests tagged @long instead.
// The default set must fit CI's time limit (see CONTRIBUTING.md), so less central tests are tagged too.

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

export default defineConfig({
  testDir: "e2e",
  testMatch: "**/*.spec.ts",
  ...(isLong ? { grep: /@long/ } : { grepInvert: /@long/ }),
  forbidOnly: true,
  retries: 0,
  fullyParallel: true,
  workers: isLong ? 1 : 2,
  // Many steps wait for a background render, which gets only the CPU time that concurrent tests leave.
  timeout: isLong ? 900_000 : 300_000,
  expect: { timeout: 90_000 },
  reporter: "list",
  use: {
    launchOptions: launchOptions([`--disable-features=${DISABLED_FEATURES}`]),
    viewport: { width: 1440, height: 900 },
    actionTimeout: 90_000,
    screenshot: "only-on-failure",
    // DOM snapshots would make every test a quarter slower. `--trace on` records them.
    trace: { mode: "retain-on-failure", screenshots: false, snapshots: false },
  },
});
