// Relays the traffic between the nodes of the fault test, and drops, delays or blocks datagrams.

import { createSocket } from "node:dgram";
import { once } from "node:events";

export class Relay {
  /** Blocked directions, as `from>to` with names of nodes. */
  #blocked = new Set();
  loss = 0;
  delayMs = 0;
  jitterMs = 0;
  /** The node that sends from each port. */
  #nodeOf = new Map();

  /** `random` returns numbers from 0 to 1. */
  constructor(random) {
    this.random = random;
  }

  /** Forwards datagrams that arrive at `listen` to the QUIC port `port` of the node named `node`. */
  async open(node, listen, port) {
    this.#nodeOf.set(port, node);
    const entry = createSocket("udp4");
    const flows = new Map();
    entry.on("message", (data, sender) => {
      const from = this.#nodeOf.get(sender.port);
      let out = flows.get(sender.port);
      if (!out) {
        out = createSocket("udp4");
        flows.set(sender.port, out);
        out.on("message", (answer) =>
          this.#pass(node, from, () => entry.send(answer, sender.port, "127.0.0.1", () => {})),
        );
        out.on("error", () => {});
      }
      this.#pass(from, node, () => out.send(data, port, "127.0.0.1", () => {}));
    });
    entry.on("error", () => {});
    entry.bind(listen, "127.0.0.1");
    await once(entry, "listening");
  }

  /** Forwards a datagram now or later, or drops it. */
  #pass(from, to, send) {
    if (this.#blocked.has(`${from}>${to}`) || this.random() < this.loss) return;
    const wait = this.delayMs + this.random() * this.jitterMs;
    if (wait < 1) send();
    else setTimeout(send, wait);
  }

  block(from, to) {
    this.#blocked.add(`${from.name}>${to.name}`);
  }

  heal() {
    this.#blocked.clear();
    Object.assign(this, { loss: 0, delayMs: 0, jitterMs: 0 });
  }
}
