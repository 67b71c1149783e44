// Stories of links for guests on the mock: made from a video, a selection, a bin and a subclip; changed, ended, opened again.

import assert from "node:assert/strict";
import { fetchJson } from "../../scripts/common/api.mjs";
import { until } from "../../scripts/common/wait.mjs";
import { axeViolations, screenshot } from "./page.mjs";
import { choose, openVideo, press, send } from "./visit.mjs";

const CLIPBOARD = { permissions: ["clipboard-read", "clipboard-write"], bypassCSP: true };

export function shareStories(visit) {
  return {
    shareByKeys: () => visit({}, shareByKeys, CLIPBOARD),
    restrictedLink: () => visit({}, restrictedLink),
    shareEverything: () => visit({}, shareEverything, CLIPBOARD),
  };
}

const sharesAt = async (url) => (await fetchJson(`${url}/api/v1/shares`)).items;

/** A link is made, copied, changed, ended and brought back, by keyboard. */
async function shareByKeys(page, url) {
  const id = await openVideo(page, url);
  await page.getByRole("button", { name: "Share", exact: true }).press("Enter");
  await page.getByRole("menuitem", { name: /^Share with guests/ }).press("Enter");
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Title").fill("Cut 3 for Carla");
  await dialog.getByLabel("Always the newest version").check();
  await dialog.getByLabel("Download edit proxies").check();
  await dialog.getByLabel("Passphrase").fill("harbour");
  await dialog.getByLabel("Last day").fill("2099-03-31");
  assert.deepEqual(await axeViolations(page), []);
  await screenshot(page, "share-dialog");
  await dialog.getByLabel("Title").press("Enter");
  await dialog.getByText("The link is copied.").waitFor();
  const [share] = await sharesAt(url);
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), share.url);
  assert.deepEqual(share.items, [{ newest_of: id }]);
  assert.deepEqual([share.has_passphrase, share.comments, share.download], [true, true, ["proxy"]]);
  await screenshot(page, "share-made");

  await dialog.getByRole("link", { name: "All links" }).press("Enter");
  await page.getByRole("heading", { name: "Links", exact: true }).waitFor();
  const row = page.getByRole("listitem").filter({ hasText: "Cut 3 for Carla" }).first();
  await row.getByText("Opened by 1 person").click();
  await row.getByText(/64 % watched|64% watched/).waitFor();
  assert.deepEqual(await axeViolations(page), []);
  await screenshot(page, "links");

  await row.getByRole("button", { name: "Actions for Cut 3 for Carla" }).press("Enter");
  await page.getByRole("menuitem", { name: "Change" }).press("Enter");
  assert.equal(await dialog.getByLabel("Last day").inputValue(), "2099-03-31");
  await dialog.getByLabel("Remove the passphrase").check();
  await dialog.getByLabel("Comment and draw").uncheck();
  await dialog.getByLabel("Title").press("Enter");
  await dialog.waitFor({ state: "detached" });
  const [changed] = await sharesAt(url);
  assert.deepEqual(
    [changed.has_passphrase, changed.comments, changed.ends_at],
    [false, false, share.ends_at],
  );

  await row.getByRole("button", { name: "End link: Cut 3 for Carla" }).press("Enter");
  await page.getByText("Link “Cut 3 for Carla” ended.").waitFor();
  assert.equal((await sharesAt(url))[0].is_open, false);
  await press(page, "Control+z");
  await until("it is open again", async () => (await sharesAt(url))[0].is_open);
}

/** A link whose URL the node hides can only be ended or deleted. */
async function restrictedLink(page, url) {
  const [{ id }] = (await fetchJson(`${url}/api/v1/videos?limit=1`)).items;
  await send("POST", `${url}/api/v1/shares`, {
    title: "Masters",
    items: [{ video: id }],
    download: ["original"],
    url: "",
  });
  await page.goto(`${url}/links`);
  await page.getByText("This link offers originals").waitFor();
  await screenshot(page, "link-restricted");
  await page.getByRole("button", { name: "Actions for Masters" }).click();
  await page.getByRole("menuitem", { name: /^Delete/ }).waitFor();
  assert.equal(await page.getByRole("menuitem").count(), 1);
  await press(page, "Escape");
  const unavailable = page.getByRole("button", { name: /^(Copy link|Open again|Undo)/ });
  assert.equal(await unavailable.count(), 0);
  await page.getByRole("button", { name: "End link: Masters" }).click();
  await page.getByRole("heading", { name: "Ended" }).waitFor();
  assert.equal(await unavailable.count(), 0);
}

/** A selection, a bin and a subclip can be shared too. */
async function shareEverything(page, url) {
  const post = (path, body) => send("POST", `${url}/api/v1${path}`, body);
  const dialog = page.getByRole("dialog");
  const make = async () => {
    await dialog.getByRole("button", { name: "Create link" }).click();
    await dialog.getByText("The link is copied.").waitFor();
    await dialog.getByRole("button", { name: "Done" }).click();
    await dialog.waitFor({ state: "detached" });
    return (await sharesAt(url))[0];
  };
  const bin = await post("/bins", { name: "Day 4" });
  await page.goto(url);
  await page.locator("a.card").first().waitFor();
  await choose(page, 2);
  await page.getByRole("toolbar").getByRole("button", { name: "Share" }).click();
  const many = await make();
  assert.deepEqual([many.title, many.items.length], ["2 videos", 2]);
  await press(page, "Escape");

  await page.getByRole("button", { name: "Actions for Day 4" }).click();
  await page.getByRole("menuitem", { name: "Share with guests" }).click();
  assert.deepEqual((await make()).items, [{ bin: bin.id }]);

  const id = await openVideo(page, url);
  const clip = await post(`/videos/${id}/clips`, { name: "Harbour", in_frame: 10, out_frame: 60 });
  await page.getByRole("tab", { name: /^Subclips/ }).click();
  await page.getByRole("button", { name: "Share Harbour with guests" }).click();
  assert.deepEqual((await make()).items, [{ clip: clip.id }]);
}
