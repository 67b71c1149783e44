// Pure: the sessions of the upload queue. Changing or scheduling one takes the same time however many there are.

import { isActive, type Session } from "../session";

/** During an outage, further files stay queued instead of all failing and being retried. */
const CURRENT_MAX = 32;

export class SessionTable {
  readonly #all = new Map<string, Session>();
  /** Queued sessions that have never been started, paused or resumed. */
  readonly #fresh = new Map<string, Session>();
  /** The other active sessions. */
  readonly #current = new Map<string, Session>();

  get size(): number {
    return this.#all.size;
  }

  get activeCount(): number {
    return this.#fresh.size + this.#current.size;
  }

  get(key: string): Session | undefined {
    return this.#all.get(key);
  }

  /** In the order in which they were added. */
  list(): Session[] {
    return [...this.#all.values()];
  }

  put(session: Session) {
    const { key } = session;
    const group = this.#all.has(key) ? this.#current : this.#fresh;
    this.#all.set(key, session);
    this.#fresh.delete(key);

    if (isActive(session)) group.set(key, session);
    else this.#current.delete(key);
  }

  delete(key: string) {
    for (const group of [this.#all, this.#fresh, this.#current]) group.delete(key);
  }

  /** The sessions that are under way, followed by the next ones in the queue. */
  front(): Session[] {
    const front = [...this.#current.values()];
    for (const session of this.#fresh.values()) {
      if (front.length >= CURRENT_MAX) break;
      front.push(session);
    }
    return front;
  }
}
