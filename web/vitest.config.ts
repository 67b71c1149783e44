import { mergeConfig } from "vite";
import config from "./vite.config.ts";

// Browser tests in `e2e` run with Playwright.
export default mergeConfig(config, {
  test: {
    include: ["src/**/*.test.{ts,tsx}"],
    reporters: ["default", ["junit", { outputFile: "../target/test-logs/web.xml" }]],
  },
});
