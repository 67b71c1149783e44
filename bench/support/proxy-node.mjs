// A node that renders the files of `proxies.mjs`, and the presets and LUTs of those files.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { TestNode } from "../../tests/support/node.mjs";
import { run } from "../../tests/support/process.mjs";
import { pause, until } from "../../tests/support/wait.mjs";
import { cpuSeconds } from "./process-usage.mjs";

/** Proxies don't use the renditions, so a small one saves time after each upload. */
const SETTINGS = '[render]\nladder = [{ height = 64, video_kbps = 50 }]\nhardware = "never"';
const IDLE_MS = 250;
const IDLE_CPU_SECONDS = 0.025;

/** The presets that are not built in. `lut` is the number of points of the LUT. */
export const PRESETS = {
  proxy: { codec: "prores_proxy", lines: 540, lut: 33 },
  "proxy-65": { codec: "prores_proxy", lines: 540, lut: 65 },
  lt: { codec: "prores_lt", lines: 1080, lut: 33 },
  "lt-plain": { codec: "prores_lt", lines: 1080 },
  dailies: { codec: "h264", lines: 1080, lut: 33, burn_in: { timecode: true, name: true } },
  "dailies-plain": { codec: "h264", lines: 1080, lut: 33 },
};

/** Writes a LUT with crosstalk and an S-curve into `folder`, and returns its path. */
export function writeLut(folder, points) {
  const lines = [`LUT_3D_SIZE ${points}`];
  for (let index = 0; index < points ** 3; index += 1) {
    const rgb = [0, 1, 2].map((axis) => (Math.floor(index / points ** axis) % points) / (points - 1));
    const mixed = rgb.map((value, axis) => value * (0.85 + 0.15 * rgb[(axis + 1) % 3]));
    lines.push(mixed.map((value) => (0.5 - 0.5 * Math.cos(Math.PI * value)).toFixed(6)).join(" "));
  }
  const path = join(folder, `lut-${points}.cube`);
  writeFileSync(path, `${lines.join("\n")}\n`);
  return path;
}

export class ProxyNode {
  #videos = new Map();

  /** Starts a node that has `PRESETS`. `luts` has the path of each LUT by its number of points. */
  static async start(binary, luts) {
    const self = new ProxyNode();
    self.node = await TestNode.create(binary, "bench", { settings: SETTINGS });
    await self.node.start();
    await self.node.encoders();
    self.pid = self.node.child.pid;

    for (const path of Object.values(luts)) self.node.command(["luts", "upload", path]);
    const uploaded = await self.#api("GET", "luts");
    for (const [name, preset] of Object.entries(PRESETS)) {
      const lut = uploaded.find(({ size }) => size === preset.lut)?.blake3;
      if (preset.lut && !lut) throw new Error(`the node has no LUT with ${preset.lut} points`);
      await self.#api("PUT", `presets/${name}`, { ...preset, lut });
    }
    return self;
  }

  async #api(method, path, body) {
    const request = { method, headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
    const response = await fetch(`${this.node.url}/api/v1/${path}`, request);
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${text}`);
    return text && JSON.parse(text);
  }

  /** Uploads `source` unless the node has it, and waits until its video is ready. */
  async upload(source) {
    if (this.#videos.has(source)) return;
    await run(this.node.program, ["upload", "--wait", "--server", this.node.url, source]);
    this.#videos.set(source, (await this.#api("GET", "videos?sort=-created_at")).items[0].id);
  }

  async waitUntilIdle() {
    await until("the node is idle", async () => {
      const before = cpuSeconds(this.pid);
      await pause(IDLE_MS);
      return cpuSeconds(this.pid) - before < IDLE_CPU_SECONDS;
    });
  }

  /** Requests one of the "proxies" or "clips" of `source`. Returns it with its `path`, once it is verified. */
  async render(source, kind, body) {
    let file = await this.#api("POST", `videos/${this.#videos.get(source)}/${kind}`, body);
    if (file.status === "ready") throw new Error(`${source} already had the file ${JSON.stringify(body)}`);

    const path = `${kind}/${file.id}`;
    while (file.status !== "ready") {
      file = await this.#api("GET", `${path}?wait=60`);
      if (file.error) throw new Error(`${source} as ${JSON.stringify(body)}: ${file.error.message}`);
    }
    return { ...file, path };
  }

  async download({ path }, to) {
    const response = await fetch(`${this.node.url}/api/v1/${path}/download`);
    if (!response.ok) throw new Error(`GET ${path}/download: ${await response.text()}`);
    writeFileSync(to, Buffer.from(await response.arrayBuffer()));
  }

  remove({ path }) {
    return this.#api("DELETE", path);
  }
}
