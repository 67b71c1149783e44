// Somebody at a page, in any browser: looks before each step, and needs the time for it that people need.

import assert from "node:assert/strict";
import { eventually, pause, until } from "../../../tests/support/wait.mjs";

/** A thought before each step, one key of an average typist, and the way of the hand to a thing on the screen. */
const THOUGHT_MS = 1200;
const KEY_MS = 250;
const REACH_MS = 1100;

export class Person {
  /** Keys and clicks; a text counts as one. */
  steps = 0;

  /** `page`: of Playwright, or of `firefox.mjs`. */
  constructor(page) {
    this.page = page;
  }

  async press(...keys) {
    for (const key of keys) {
      await this.#step(KEY_MS);
      await this.page.keyboard.press(key);
    }
  }

  async type(text) {
    await this.#step(0);
    for (const letter of text) {
      await pause(KEY_MS);
      await this.page.keyboard.press(letter === " " ? "Space" : letter);
    }
  }

  /** Clicks the link, button, field or menu item whose name contains `name`; `share` is how far from its left side. */
  async click(name, share = 0.5) {
    await this.#step(REACH_MS);
    const place = await eventually(() => this.page.evaluate(placeOf, [name, share]), 20);
    assert.ok(place, `there is no "${name}" to click`);
    await this.page.mouse.move(...place);
    await this.page.mouse.click(...place);
  }

  async #step(ms) {
    this.steps += 1;
    await pause(THOUGHT_MS + ms);
  }

  /** Waits until the page shows a text. */
  sees(text) {
    return until(`the page shows "${text}"`, () =>
      // biome-ignore lint/performance/useDomNodeTextContent: only what is visible counts.
      this.page.evaluate((text) => document.body.innerText.includes(text), text),
    );
  }
}

/** Where a thing can be clicked, or `null`; runs in the page. */
function placeOf([name, share]) {
  for (const thing of document.querySelectorAll(
    "a, button, input, textarea, [role=menuitem], [role=slider]",
  )) {
    const own = thing.ariaLabel ?? thing.labels?.[0]?.textContent ?? thing.textContent;
    if (!own.includes(name)) continue;
    const { left, top, width, height } = thing.getBoundingClientRect();
    const place = [left + width * share, top + height / 2];
    if (thing.contains(document.elementFromPoint(...place))) return place;
  }
  return null;
}
