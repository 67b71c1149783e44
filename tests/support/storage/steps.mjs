// Runs a test as named steps. A failure stops only the steps that need the failed one.

export class Steps {
  #failed = [];
  #onFailure;

  /** `onFailure` is called after each failed step, for example to print logs. */
  constructor(onFailure) {
    this.#onFailure = onFailure;
  }

  /** Runs `body` if all `needs` are true, which are the results of earlier steps. Returns whether it passed. */
  async run(name, needs, body) {
    if (needs.includes(false)) {
      console.log(`not run: ${name}`);
      return false;
    }
    const began = performance.now();
    const seconds = () => ((performance.now() - began) / 1000).toFixed(1);
    try {
      await body();
      console.log(`ok: ${name} (${seconds()} s)`);
      return true;
    } catch (error) {
      this.#failed.push(name);
      console.log(`FAILED: ${name} (${seconds()} s)\n${error.stack}\n${String(error.stdout ?? "").slice(-2000)}`);
      await this.#onFailure();
      return false;
    }
  }

  /** Lists the failed steps, and ends the script. */
  finish() {
    for (const name of this.#failed) console.log(`FAILED: ${name}`);
    process.exit(this.#failed.length > 0 ? 1 : 0);
  }
}
