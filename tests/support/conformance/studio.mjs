// A new node with folder trees beside it, the five ingest paths into it, and its library as plain data.

import assert from "node:assert/strict";
import { appendFileSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { openBrowser } from "../../../web/e2e/support/browser.mjs";
import { TestNode } from "../node.mjs";
import { isRunning, run } from "../process.mjs";
import { until, untilPasses } from "../wait.mjs";
import { shot, video, writeTree } from "./files.mjs";

const ROOT = join(import.meta.dirname, "../../..");
export const CLIENTS = ["cli", "web", "python"];
export const PATHS = [...CLIENTS, "watch", "in_place"];
export const LIMIT_SECONDS = 300;

/** A scanner that finds only duplicates shows no progress, so it gets a last folder with new items. */
export const SENTINEL = "zz_sentinel";
/** Longer than the intervals of the scanners and of pairing. */
const QUIET_MS = 6000;

export class Studio {
  /** `trees` has the entries of each tree by its name. */
  static async create(program, trees) {
    const studio = new Studio();
    studio.node = await TestNode.create(program, "studio");
    studio.roots = Object.keys(trees).map((name) => studio.root(name));
    for (const [name, entries] of Object.entries(trees)) await writeTree(studio.root(name), entries);
    return studio;
  }

  root(name) {
    return join(realpathSync(this.node.folder), "media", name);
  }

  /** Uses the default settings. A client has finished when this returns, whereas a scanner has only started. */
  async ingest(path, roots = this.roots) {
    if (path === "cli") return this.cli(roots);
    if (path === "web") return this.web(roots);
    if (path === "python") return this.python("client.upload_folder(path)", roots);
    return this.scan(path, `exclude = ["${SENTINEL}"]`);
  }

  async cli(words) {
    await this.#start();
    return run(this.node.program, ["upload", "--server", this.node.url, ...words]);
  }

  async python(call, paths) {
    await this.#start();
    const script = `import sys, reelmesh\nclient = reelmesh.Client(sys.argv[1], "")\nfor path in sys.argv[2:]: ${call}`;
    const env = { ...process.env, PYTHONPATH: join(ROOT, "clients/python/src") };
    return run(join(ROOT, "target/python/bin/python"), ["-B", "-c", script, this.node.url, ...paths], { env });
  }

  /** Chooses each folder without waiting for the uploads of the one before. */
  async web(roots) {
    await this.#start();
    const browser = await openBrowser();
    try {
      const page = await browser.newPage({ reducedMotion: "reduce" });
      page.setDefaultTimeout(LIMIT_SECONDS * 1000);
      await page.goto(`${this.node.url}/upload`);
      for (const [index, root] of roots.entries()) {
        await page.getByTestId("folder-picker").setInputFiles(root);
        await page.locator("[data-ingest]").nth(index).waitFor();
      }

      const unfinished = page.locator(
        "[data-ingest]:not([data-ingest=queued]), .upload-row[data-phase]:not([data-phase=done])",
      );
      await untilPasses(async () => {
        assert.deepEqual(await unfinished.allInnerTexts(), []);
        // A long list doesn't show all its rows.
        assert.equal(await page.locator(".upload-list-head h2").textContent(), "Uploads");
      }, LIMIT_SECONDS);
    } finally {
      await browser.close();
    }
  }

  /** Adds each tree as a `watch` or `in_place` section, and restarts the node. */
  async scan(section, settings) {
    const times = section === "watch" ? 'stable = "1s"\nrescan = "1s"\n' : "";
    for (const root of this.roots)
      appendFileSync(this.node.config, `\n[[${section}]]\nnode = "studio"\npath = "${root}"\n${times}${settings}\n`);
    await this.node.stop();
    await this.#start();
  }

  /** Like `scan`, and waits until the scanner has been through every tree. */
  async scanToEnd(section, settings = "") {
    const entries = { [`${SENTINEL}/${SENTINEL}.mp4`]: video(), [`${SENTINEL}/${SENTINEL}.####.exr`]: shot(2) };
    await this.node.stop();
    for (const root of this.roots) await writeTree(root, entries);
    await this.scan(section, settings);

    const count = this.roots.length * Object.keys(entries).length;
    const hasAll = async () => (await this.videos()).filter(isSentinel).length === count;
    await until(`${section} has scanned every tree`, hasAll, LIMIT_SECONDS, 500);
    await this.settledLibrary();
  }

  async get(route) {
    const response = await fetch(`${this.node.url}/api/v1/${route}`);
    assert.ok(response.ok, `${route}: ${response.status}`);
    return response.json();
  }

  async videos() {
    const { items, next_cursor } = await this.get("videos?limit=200");
    assert.ok(!next_cursor, "the library fits on one page");
    return items;
  }

  /** Fails with an assertion error until every item is rendered and hashed. */
  async library() {
    const videos = (await this.videos()).filter((item) => !isSentinel(item));
    const unfinished = videos.filter(
      ({ status, joining, sequence }) => !["ready", "kept"].includes(status) || joining || sequence?.is_updating,
    );
    assert.deepEqual(
      unfinished.map(({ filename, status, error }) => [filename, status, error]),
      [],
    );
    return sorted(await Promise.all(videos.map((item) => this.#describe(item))));
  }

  /** The library once it has stopped changing, for checks that have no state to wait for. */
  async settledLibrary() {
    let last;
    let since;
    const settled = async () => {
      const library = await untilPasses(() => this.library(), LIMIT_SECONDS, 1000);
      if (!isDeepStrictEqual(library, last)) [last, since] = [library, Date.now()];
      return Date.now() - since >= QUIET_MS && library;
    };
    return until("the library stops changing", settled, LIMIT_SECONDS, 2000);
  }

  async #describe(item) {
    const list = async (route) => (item.kind === "document" ? [] : (await this.get(route)).items);
    const frames = item.sequence ? await list(`videos/${item.id}/frames`) : null;
    const hashes = (frames ?? [item]).map(({ blake3 }) => blake3);
    assert.ok(hashes.every(Boolean), `${item.filename} is hashed`);

    const matches = item.sequence ? await list(`synced-sound?video=${item.id}`) : [];
    const used = matches.find(({ is_used }) => is_used);
    const audio = used && (await this.get(`videos/${used.recording.id}`));
    const transcripts = await list(`videos/${item.id}/transcripts`);
    return {
      path: pathOf(item),
      kind: item.kind,
      frames: frames?.length ?? null,
      grade: item.grade?.saturation ?? null,
      audio: audio ? pathOf(audio) : null,
      subtitles: transcripts.map(({ filename }) => filename).sort(),
      parts: (item.parts ?? []).map(({ filename }) => filename),
      version: item.versions > 1 ? `${item.version}/${item.versions}` : null,
      failsChecksum: (item.warnings ?? []).some((warning) => warning.includes("checksum file")),
      hashes: audio ? [...hashes, audio.blake3] : hashes,
    };
  }

  async #start() {
    if (!isRunning(this.node.child)) await this.node.start();
  }
}

export function sorted(items) {
  const key = ({ path, hashes = [] }) => `${path}\0${hashes}`;
  return items.toSorted((left, right) => (key(left) < key(right) ? -1 : 1));
}

const isSentinel = ({ filename }) => filename.startsWith(SENTINEL);
const pathOf = ({ folder_path, filename, sequence }) => join(folder_path ?? "", sequence?.pattern ?? filename);
