// A review in Chromium and Firefox at the speed of a person: find a take by a word in its comments, comment on a range,
// copy a link to it, and go to the next take. These tests use only the part of the page API that `firefox.mjs` has.

import { openBrowser } from "../support/browser.mjs";
import { findFirefox, openFirefox } from "../support/firefox.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { makeNumbered, paintedNumber, SHAPE } from "../support/numbered.mjs";
import { complaintsOf } from "../support/page.mjs";
import { Person } from "../support/person.mjs";

/** More steps would mean that the UI has become slower to use. */
const MAX_STEPS = 13;
const WINDOW = { viewport: { width: 1440, height: 900 } };
const FRAMES = 202;
const TEXT = "Too dark";

async function withKeyboard(person) {
  await person.press("/");
  await person.type("flicker");
  await person.sees("2 items");
  await person.press("Enter", "Enter");
  await person.sees(`of ${FRAMES}`);
  await person.press("Shift+2", "i", "Shift+ArrowRight", "o", "m");
  await person.type(TEXT);
  await person.press("Enter");
  await person.sees(TEXT);
  await person.press("c");
  await person.sees("Link to the marked range copied.");
  await person.press("Shift+N");
}

async function withMouse(person) {
  await person.click("Search");
  await person.type("flicker");
  await person.sees("2 items");
  await person.click("Take 3");
  await person.sees(`of ${FRAMES}`);
  await person.click("Position", 40.5 / FRAMES);
  await person.click("Mark in");
  await person.click("Position", 65.5 / FRAMES);
  await person.click("Mark out");
  await person.click("Comment at");
  await person.type(TEXT);
  await person.click("Add comment");
  await person.sees(TEXT);
  await person.click("Share");
  await person.click("Copy link to the marked range");
  await person.sees("Link to the marked range copied.");
  await person.click("Next video");
}

/** Uploads three takes, of which the last two mention flicker. Returns the id of take 3. */
async function uploadTakes(node, api) {
  let id = "";
  for (const take of [1, 2, 3]) {
    const [file, frames] = [`${node.folder}/${take}.mp4`, FRAMES - 3 + take];
    await makeNumbered(file, "25/1", frames, { seconds: frames / 25 });
    ({ id } = await api.waitForVideo(await api.upload(file, `Take ${take}.mp4`)));
    if (take > 1) await api.post(`/videos/${id}/markers`, { in_frame: 10, text: "The lamps flicker here" });
  }
  return id;
}

test.use({ seed: "empty" });

for (const [name, launch] of [
  ["Chromium", openBrowser],
  ["Firefox", openFirefox],
])
  test.describe(`in ${name}`, { tag: "@long" }, () => {
    test.skip(
      name === "Firefox" && !findFirefox(),
      "Firefox is not installed: run scripts/setup.sh browsers",
    );
    let browser = null;
    test.beforeEach(async () => {
      browser = await launch();
    });
    test.afterEach(() => browser?.close());

    for (const [input, review] of [
      ["keyboard", withKeyboard],
      ["mouse", withMouse],
    ])
      test(`a review with the ${input} takes at most ${MAX_STEPS} steps`, async ({ node, api }) => {
        const id = await uploadTakes(node, api);
        const open = async (url) => {
          const page = await browser.newPage(WINDOW);
          const errors = complaintsOf(page);
          await page.goto(url);
          return {
            page,
            errors,
            person: new Person(page),
            painted: poll(() => page.evaluate(paintedNumber, SHAPE)),
          };
        };

        const { person, painted, errors } = await open(node.url);
        await review(person);
        await person.sees("Take 2");
        expect(person.steps).toBeLessThanOrEqual(MAX_STEPS);
        expect(await api.list(`/videos/${id}/markers`)).toMatchObject([
          {},
          { text: TEXT, in_frame: 40, out_frame: 66 },
        ]);
        await person.press("Home", "Space");
        await painted.not.toBeNull();
        await painted.toBeGreaterThan(10);
        expect(errors).toEqual([]);

        // Pasting into the search field reads the clipboard in both browsers.
        const library = await open(node.url);
        await library.person.press("/", "Control+v");
        const link = `${node.url}/videos/${id}?in=40&out=66`;
        await poll(() =>
          library.page.evaluate(() => document.querySelector("input[type=search]").value),
        ).toBe(link);

        const linked = await open(link);
        await linked.painted.toBe(40);
        await poll(() => linked.page.evaluate(() => document.querySelector(".timeline-range") !== null)).toBe(
          true,
        );
      });
  });
