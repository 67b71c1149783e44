import { mergeConfig } from "vite";
import config from "./vite.config.ts";

// Browser tests in `e2e` run with Playwright.
export default mergeConfig(config, {
  test: {
    include: ["src/**/*.test.{ts,tsx}"],
    // Threads start faster than processes, and by default one core would stay idle.
    pool: "threads",
    maxWorkers: "100%",
    reporters: ["default", ["junit", { outputFile: "../target/test-logs/web.xml" }]],
  },
});
