// Installs npm packages that only a test or benchmark needs.

import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { step } from "./process.mjs";

/** Installs `packages`, such as `@uppy/tus@5`, into `folder`, unless the last of them is there. */
export const installPackages = async (folder, ...packages) => {
  const name = packages.at(-1).replace(/@[\d.]+$/, "");
  if (existsSync(join(folder, "node_modules", name))) return;
  console.log(`Installing ${packages.join(", ")} from npm into ${folder}`);
  mkdirSync(folder, { recursive: true });
  const description = join(folder, "package.json");
  if (!existsSync(description)) writeFileSync(description, '{ "private": true }\n');
  await step("npm", ["install", "--prefix", folder, "--no-audit", "--no-fund", "--silent", ...packages]);
};
