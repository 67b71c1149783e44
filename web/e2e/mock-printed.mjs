// The page that prints notes, on the mock: every note with its frame and drawings, and a PDF in which none is torn apart.

import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../../scripts/common/api.mjs";
import { until } from "../../scripts/common/wait.mjs";
import { axeViolations, screenshot } from "./page.mjs";
import { openVideo } from "./visit.mjs";

const CIRCLE = Array.from({ length: 25 }, (_, step) => [
  Math.round(20_000 + 9_000 * Math.cos((step * Math.PI) / 12)),
  Math.round(30_000 + 16_000 * Math.sin((step * Math.PI) / 12)),
]);
const STROKES = [
  { id: "1", shape: "pen", colour: "red", width: 260, points: CIRCLE },
  {
    id: "2",
    shape: "arrow",
    colour: "yellow",
    width: 260,
    points: [
      [52_000, 52_000],
      [33_000, 36_000],
    ],
  },
];
const VERDICTS = [
  { name: "Ana", decision: "approved", at: "2026-01-05T10:00:00Z", person: null, link: "Cut 3" },
  { name: "Ben", decision: "needs_changes", at: "2026-01-05T11:00:00Z", person: null, link: null },
];

export function printedStories(visit) {
  return { printed: () => visit({}, printed, { bypassCSP: true }) };
}

async function printed(page, url) {
  // The mock keeps neither drawings nor verdicts.
  const mended = (change) => async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, json: change(await response.json()) });
  };
  await page.route(
    "**/api/v1/videos/*/markers",
    mended(({ items, ...rest }) => ({
      ...rest,
      items: items.map((note, index) => ({ ...note, strokes: index % 4 === 0 ? STROKES : [] })),
    })),
  );
  await page.route(
    /\/api\/v1\/videos\/[^/?]+$/,
    mended((video) => ({ ...video, verdicts: VERDICTS })),
  );
  const id = await openVideo(page, url);
  const post = async (path, body) => {
    const headers = { "content-type": "application/json" };
    const answer = await fetch(`${url}/api/v1${path}`, {
      method: "POST",
      headers,
      body: JSON.stringify(body),
    });
    assert.ok(answer.ok, `${path}: ${answer.status}`);
    return answer.json();
  };
  const long = "The thing on the left is too bright. ".repeat(12).trim();
  for (let number = 0; number < 9; number += 1) {
    const note = await post(`/videos/${id}/markers`, {
      in_frame: number * 20 + 3,
      out_frame: number * 20 + (number % 3 === 0 ? 28 : 4),
      text: number === 4 ? long : `Note ${number + 1}\nand its second line`,
      colour: ["red", "yellow", "green"][number % 3],
      author: "Ruth",
      shared: number < 2,
    });
    if (number % 2 === 0)
      await post(`/markers/${note.id}/comments`, { text: "I will look at it.", author: "Jan" });
  }
  await page.getByRole("button", { name: "More actions" }).click();
  await page.getByRole("menuitem", { name: "Print notes" }).click();
  await page.waitForURL(`**/videos/${id}/notes`);
  // The page before it has heard of the notes as the mock has them.
  await page.reload();
  const button = page.getByRole("button", { name: "Print or save as PDF" });
  await until("all pictures are taken", () => button.isEnabled(), 60);
  assert.equal(await page.locator(".note-picture img").count(), 9);
  assert.equal(await page.locator(".note-picture .drawings").count(), 3);
  await page.getByText("Approved by Ana").waitFor();
  assert.deepEqual(await axeViolations(page), []);
  const { items } = await fetchJson(`${url}/api/v1/videos/${id}/markers`);
  await page.getByText(items[4].in, { exact: false }).waitFor();

  for (const format of ["A4", "Letter"]) {
    const pdf = await page.pdf({ format, preferCSSPageSize: false });
    // Three or four notes fit on a page.
    const pages = pdf.toString("latin1").match(/\/Type\s*\/Page\b/g)?.length ?? 0;
    assert.ok(pages >= 2 && pages <= 5, `${pages} pages of ${format}`);
    const folder = process.env.SCREENSHOTS;
    if (!folder) continue;
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, `notes-${format}.pdf`), pdf);
  }

  await page.getByText("Internal", { exact: true }).waitFor();
  await screenshot(page, "print-all");
  await page.getByLabel("Only comments visible to guests").check();
  await until("only shared comments are left", async () => (await page.locator(".note").count()) === 2);
  assert.equal(await page.getByText("I will look at it.").count(), 0, "internal replies are left out");
  await screenshot(page, "print-shared");
}
