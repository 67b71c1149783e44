// What several tests do with a page.

import { mkdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { until } from "../../../tests/support/wait.mjs";

/** Returns a list to which errors of the page and its console are added. */
export function complaintsOf(page) {
  const complaints = [];
  page.on("pageerror", (error) => complaints.push(`page: ${error.message}`));
  page.on("console", (message) => {
    // With the address of what could not be loaded.
    const { url } = message.location();
    if (message.type() === "error") complaints.push(`console: ${message.text()} ${url}`.trim());
  });
  return complaints;
}

/** What axe finds wrong with the page. */
export async function axeViolations(page, options = {}) {
  const file = createRequire(import.meta.url).resolve("axe-core/axe.min.js");
  if (!(await page.evaluate(() => "axe" in globalThis))) await page.evaluate(readFileSync(file, "utf8"));
  // The whole report would be expensive to transfer.
  return page.evaluate(async (options) => {
    const { violations } = await globalThis.axe.run(document, options);
    return violations.flatMap(({ id, nodes }) =>
      nodes.map(({ target, failureSummary }) => `${id} at ${target.join(" ")}: ${failureSummary}`),
    );
  }, options);
}

/** Returns a function that sets how many bytes a second the page may send; -1 for no limit. */
export async function limitUpload(page) {
  const session = await page.context().newCDPSession(page);
  await session.send("Network.enable");
  const free = { offline: false, latency: 0, downloadThroughput: -1 };
  return (uploadThroughput) =>
    session.send("Network.emulateNetworkConditions", { ...free, uploadThroughput });
}

/** Waits until the player has a picture. It loads on the first movement of the mouse. */
export async function playable(page) {
  await page.locator(".seek").waitFor({ state: "attached" });
  await page.mouse.move(2, 2);
  await page.mouse.move(3, 3);
  await until("something to play", () =>
    page.evaluate(() => (document.querySelector("video")?.readyState ?? 0) >= 2),
  );
}

/** The frame number below the picture. */
export async function shownFrame(page) {
  const text = await page.locator(".player-frames span").first().textContent();
  return Number(/frame ([\d,]+)/.exec(text ?? "")?.[1]?.replaceAll(",", "") ?? NaN);
}

/** Chooses a password by the link of an invitation, which signs the browser in. */
export async function choosePassword(page, link, password) {
  await page.goto(link);
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.getByLabel("Confirm password").fill(password);
  await page.getByRole("button", { name: "Save and sign in" }).click();
  await page.getByRole("heading", { name: "All items" }).waitFor();
}

/** Saves a picture of the page in the folder SCREENSHOTS, if that is set. */
export async function screenshot(page, name) {
  const folder = process.env.SCREENSHOTS;
  if (!folder) return;
  mkdirSync(folder, { recursive: true });
  await page.screenshot({ path: join(folder, `${name}.png`) }).catch(() => undefined);
}
