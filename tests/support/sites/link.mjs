// Gives the link between the sites of network.mjs a rate, a delay and packet loss, and counts its bytes.

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { run, start, temporaryFolder } from "../process.mjs";
import { pause, until } from "../wait.mjs";
import { namespaceFile, routeLinkThrough, SITES } from "./network.mjs";

const DEVICE = "emulated";

export class EmulatedLink {
  #relay;
  #responses;
  #profile;

  /**
   * Replaces the link of `createNetwork`; `cutLink` then has no effect. A profile is `{ mbit, rttMs, loss }`, where
   * `loss` is the share of packets that are lost in each direction. TCP uses CUBIC, whatever the kernel's default is.
   */
  static async start(profile) {
    const relay = join(temporaryFolder("link"), "link");
    const flags = ["-O2", "-Wall", "-Wextra", "-Werror", "-D_GNU_SOURCE"];
    await run(process.env.CC ?? "cc", [...flags, "-o", relay, join(import.meta.dirname, "./link.c")]);

    const link = new EmulatedLink();
    link.#relay = start(relay, [DEVICE, ...SITES.map(namespaceFile)], { stdio: ["pipe", "pipe", "inherit"] });
    link.#responses = createInterface({ input: link.#relay.stdout })[Symbol.asyncIterator]();
    // A real link doesn't slow down while the nodes render.
    execFileSync("renice", ["--priority", "-15", "--pid", String(link.#relay.pid)]);
    await link.set(profile);
    link.useCongestionControl("cubic");
    return link;
  }

  async set(profile) {
    this.#profile = profile;
    await this.#counters();
  }

  /** Sets the congestion control of new TCP connections across the link, at both ends. */
  useCongestionControl(name) {
    routeLinkThrough(DEVICE, name);
  }

  /**
   * Returns a function that gives the traffic from now on, by the site that it goes to. `sentBytes` is everything that
   * entered the link, with IP headers. `dataBytes` counts only the large packets that arrived, so it leaves out
   * acknowledgements and heartbeats.
   */
  async meter() {
    const before = await this.#counters();
    return async () => {
      const [sent0, data0, sent1, data1] = (await this.#counters()).map((bytes, index) => bytes - before[index]);
      return {
        [SITES[1]]: { sentBytes: sent0, dataBytes: data0 },
        [SITES[0]]: { sentBytes: sent1, dataBytes: data1 },
      };
    };
  }

  /** Waits until no file has crossed for `seconds`. */
  async waitUntilIdle(seconds = 1) {
    const isIdle = async () => {
      const traffic = await this.meter();
      await pause(seconds * 1000);
      return Object.values(await traffic()).every(({ dataBytes }) => dataBytes < 10_000 * seconds);
    };
    await until("the link is idle", isIdle, 300, 0);
  }

  async #counters() {
    const { mbit, rttMs, loss } = this.#profile;
    this.#relay.stdin.write(`${mbit} ${rttMs} ${loss}\n`);
    const { value, done } = await this.#responses.next();
    if (done) throw new Error("the link emulator has exited");
    return value.trim().split(" ").map(Number);
  }
}
