// The oracle: which files must still exist. It knows only the users' actions and the true time, never the catalogue.

import { DAY_MS } from "./clock.mjs";

export const TRASH_DAYS = 30;

/**
 * A file that Reelmesh has called safe.
 * @typedef {object} SafeFile
 * @property {string} name its file name, or on a card `CARD/PATH`
 * @property {string} project
 * @property {string} hash SHA-256
 * @property {boolean} isOnCard
 * @property {number} [trashedAtMs] when a user moved it to the trash, or replaced it on its card
 * @property {boolean} [isReleased] whether it was deleted permanently, or has expired
 */

export class Ledger {
  /** @type {SafeFile[]} */
  #files = [];
  /** @type {Map<string, number>} */
  #lockedUntilMs = new Map();
  #clock;

  /** @param {{ nowMs: number }} clock */
  constructor(clock) {
    this.#clock = clock;
  }

  /** @param {SafeFile} file */
  add(file) {
    const current = this.#files.findLast(({ name }) => name === file.name);
    if (current?.hash === file.hash) return;

    if (current) current.trashedAtMs = this.#clock.nowMs;
    this.#files.push(file);
  }

  /**
   * @param {string} project
   * @param {number} days
   */
  lock(project, days) {
    // A new lock doesn't bring back the files that have already expired.
    this.#releaseExpired();
    this.#lockedUntilMs.set(project, this.#clock.nowMs + days * DAY_MS);
  }

  /**
   * The rest of a project's lock, rounded up.
   * @param {string} project
   */
  lockedDays(project) {
    const restMs = (this.#lockedUntilMs.get(project) ?? 0) - this.#clock.nowMs;
    return Math.max(0, Math.ceil(restMs / DAY_MS));
  }

  /** The files that must be recoverable now. */
  get required() {
    this.#releaseExpired();
    return this.#files.filter((file) => !file.isReleased);
  }

  #releaseExpired() {
    for (const file of this.#files) {
      if (!file.trashedAtMs || this.lockedDays(file.project) > 0) continue;
      file.isReleased ||= this.#clock.nowMs >= file.trashedAtMs + TRASH_DAYS * DAY_MS;
    }
  }
}

/** @type {(files: SafeFile[]) => string} */
export const describe = (files) =>
  files.map((file) => `${file.project}/${file.name}${file.trashedAtMs ? " (in the trash)" : ""}`).join(", ");
