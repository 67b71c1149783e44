import { readdirSync, readFileSync } from "node:fs";
import { mergeConfig } from "vite";
import config from "./vite.config.ts";

// Browser tests in `e2e` run with Playwright.
const files: string[] = readdirSync("src", { recursive: true, encoding: "utf8" })
  .filter((name) => /\.test\.tsx?$/.test(name))
  .map((name) => `src/${name}`);

// Loading every module again for each file takes most of the time, so only files with mocks get their own copy.
const usesMocks = (file: string): boolean => /\bvi\./.test(readFileSync(file, "utf8"));

export default mergeConfig(config, {
  test: {
    projects: [
      { extends: true, test: { name: "mocked", include: files.filter(usesMocks) } },
      {
        extends: true,
        test: { name: "plain", include: files.filter((file) => !usesMocks(file)), isolate: false },
      },
    ],
    // Threads start faster than processes, and by default one core would stay idle.
    pool: "threads",
    maxWorkers: "100%",
    reporters: ["default", ["junit", { outputFile: "../target/test-logs/web.xml" }]],
  },
});
