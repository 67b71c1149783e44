// A root file system in which commands run as an unprivileged user. Call `enterNamespaces` first.

import assert from "node:assert/strict";
import { existsSync, mkdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { writeInFolder } from "../files.mjs";
import { run } from "../process.mjs";

export class Root {
  /** Starts with the files in the folder `image`. The mounts disappear with the test's namespace. */
  static async create(name, image) {
    assert.ok(process.env.REELMESH_FARM_INSIDE, "a root needs a private mount namespace");
    // Not in a temporary folder, whose removal would descend into the mounts.
    const root = Object.assign(new Root(), { path: `/run/roots/${name}` });
    await root.bind(image, "/");

    const mount = (target, ...options) => run("mount", ["--mkdir", ...options, join(root.path, target)]);
    for (const folder of ["/dev", "/proc", "/sys"]) await mount(folder, "--rbind", folder);
    for (const folder of ["/tmp", "/var/tmp"]) await mount(folder, "-t", "tmpfs", "-o", "size=100g", "tmpfs");
    return root;
  }

  async bind(source, target, { isReadOnly = false } = {}) {
    const path = join(this.path, target);
    if (statSync(source).isDirectory()) mkdirSync(path, { recursive: true });
    else if (!existsSync(path)) writeInFolder(path, "");
    await run("mount", ["--bind", ...(isReadOnly ? ["--read-only"] : []), source, path]);
  }

  /** The program and arguments that run `words` with the numeric `user` and only the given `NAME=VALUE` variables. */
  command(words, { user, variables = [], folder = "/" }) {
    const priority = `REELMESH_TEST_SHARED_MACHINE=${process.env.REELMESH_TEST_SHARED_MACHINE ?? 1}`;
    const env = ["/usr/bin/env", "-i", `--chdir=${folder}`, priority, ...variables];
    return ["chroot", [`--userspec=${user}:${user}`, "--groups=", this.path, ...env, ...words]];
  }
}
