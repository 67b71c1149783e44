// A review with a real node: an editor sends a link, two guests on phones write and draw, the editor and a reviewer answer,
// a new version comes with the open notes, one guest and the reviewer approve it, the notes go to the edit suite, and the
// link ends.
//
//     node web/e2e/guests.mjs PROGRAM
//
// It starts a node of its own, and needs ffmpeg for the videos.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { makeFilm } from "../../scripts/common/files.mjs";
import { TestNode } from "../../scripts/common/node.mjs";
import { choosePassword } from "../../scripts/common/people.mjs";
import { until } from "../../scripts/common/wait.mjs";
import { openBrowser } from "./browser.mjs";
import { complaintsOf, screenshot } from "./page.mjs";

const [program = "target/debug/reelmesh"] = process.argv.slice(2);
const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

const node = await TestNode.create(program, "guests");
await node.start();
const env = { ...process.env, REELMESH_URL: node.url, HOME: node.folder };
const cli = (words, input) =>
  execFileSync(node.program, words, { env, input, stdio: ["pipe", "pipe", "inherit"] })
    .toString()
    .trim();
const upload = async (name, grade = "") => {
  const file = await makeFilm(join(node.folder, name), `testsrc2=s=320x180:r=25:d=4${grade}`, 25);
  cli(["upload", file, "--wait"]);
};
await upload("cut_v3.mp4");
cli(["cluster", "raise"]);
const invite = (name, ...words) =>
  choosePassword(cli(["people", "add", name, "--full-name", ...words]), "correct horse battery");
const cookie = await invite("ana@studio.example", "Ana Sá", "--admin");
const cookieOfBen = await invite("ben@studio.example", "Ben Ito");
cli(["projects", "member", "Library", "ben@studio.example", "reviewer"]);
// Uploads need an account from now on.
env.REELMESH_TOKEN = cli(["token", "create", "--api", "--name", "edit bay"]).split("\n").at(-1);
const api = async (method, path, body) => {
  const answer = await fetch(`${node.url}/api/v1${path}`, {
    method,
    headers: { cookie: `reelmesh_token=${cookie}`, "content-type": "application/json" },
    ...(body && { body: JSON.stringify(body) }),
  });
  assert.ok(answer.ok, `${method} ${path}: ${answer.status} ${await answer.clone().text()}`);
  return answer;
};
const show = (name) => JSON.parse(cli(["--json", "show", name]));

const link = cli(
  ["share", "cut_v3.mp4", "--newest", "--title", "Spot", "--passphrase", "--ends-in", "14d"],
  "open sesame\n",
);
assert.match(link, /\/r\/[0-9a-f]{64}$/);

const browser = await openBrowser();
const pages = [];
const complaints = [];
/** Opens the link on the phone of somebody who has the passphrase. */
const open = async () => {
  const context = await browser.newContext(PHONE);
  const page = await context.newPage();
  pages.push(page);
  complaints.push(complaintsOf(page));
  await page.goto(link);
  const passphrase = page.getByLabel("Passphrase");
  await passphrase.waitFor();
  assert.ok(!(await page.content()).includes("cut_v3"), "nothing is told before the passphrase");
  await passphrase.fill("open sesame");
  await page.getByRole("button", { name: "Open" }).click();
  await page.getByText("cut_v3.mp4").first().waitFor();
  return page;
};
/** Opens a video at the desk of somebody who has signed in. */
const atDesk = async (secret, video) => {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 } });
  await context.addCookies([{ name: "reelmesh_token", value: secret, url: node.url }]);
  const page = await context.newPage();
  pages.push(page);
  await page.goto(`${node.url}/videos/${video}`);
  await page.getByRole("button", { name: "Approve" }).waitFor();
  return page;
};
const reply = async (page, to, text, isShared) => {
  await page.getByRole("button", { name: `Reply to ${to}` }).click();
  await page.keyboard.type(text);
  const note = page.getByRole("listitem").filter({ hasText: to });
  if (!isShared) await note.getByRole("checkbox", { name: "Visible to guests" }).uncheck();
  await note.getByRole("button", { name: isShared ? "Send to guests" : "Send internally" }).click();
  await note.locator(".thread-text", { hasText: text }).waitFor();
};
const giveName = async (page, name) => {
  await page.getByRole("textbox", { name: "Your name" }).fill(name);
  await page.getByRole("button", { name: "Continue" }).click();
};

try {
  const [mia, jon] = [await open(), await open()];
  const old = show("cut_v3.mp4");
  const [ana, ben] = [await atDesk(cookie, old.id), await atDesk(cookieOfBen, old.id)];

  // The film is private, and plays by a grant that ends within ten minutes.
  const media = [];
  mia.on("request", (request) => media.push(request.url()));
  await mia.getByRole("button", { name: "Play" }).first().click();
  await until("the film plays", () => mia.$eval("video", (video) => video.currentTime > 0.4));
  const grants = media.map((url) => /\/hls\/s\/\d+\.(\d+)\./.exec(url)?.[1]).filter(Boolean);
  assert.ok(grants.length > 0, "playback is private");
  for (const expiry of grants) assert.ok(Number(expiry) * 1000 - Date.now() < 600_000, "a grant ends soon");

  // Writing pauses the film and pins the note to its frame; a drawing belongs to it.
  const box = mia.getByRole("textbox", { name: /^Note at/ });
  await box.click();
  await until("the film is paused", () => mia.$eval("video", (video) => video.paused));
  await box.fill("too bright <b>here</b>");
  await mia.getByRole("button", { name: "Draw on the picture" }).click();
  const picture = await mia.locator("video").boundingBox();
  await mia.mouse.move(picture.x + 60, picture.y + 60);
  await mia.mouse.down();
  await mia.mouse.move(picture.x + 160, picture.y + 120, { steps: 5 });
  await mia.mouse.up();
  await screenshot(mia, "guest-draws");
  await mia.getByRole("button", { name: "Send" }).click();
  await giveName(mia, "Mia");
  await jon.getByText("too bright <b>here</b>").waitFor();
  const notes = async () => {
    const { items } = await (await api("GET", `/videos/${show("cut_v3.mp4").id}/markers`)).json();
    return items;
  };
  const [note] = await notes();
  assert.equal(note.author, "Mia");
  assert.ok(note.guest && note.strokes.length === 1, "the drawing is there");

  // The team answers: one reply for the guests, one not.
  await reply(ben, note.text, "between us", false);
  await ana.getByText("between us").waitFor();
  await reply(ana, note.text, "darker in the next cut", true);
  await jon.getByText("darker in the next cut").waitFor();
  assert.equal(await jon.getByText("between us").count(), 0);
  await ana.getByText("Internal", { exact: true }).waitFor();
  for (const text of [note.text, "between us"])
    assert.equal(await ana.getByRole("button", { name: `Edit ${text}` }).count(), 0, "only the author edits");
  await screenshot(ana, "team-thread");

  // The author changes the visibility of a reply afterwards.
  const visibility = ben.getByRole("button", { name: "Visible to guests: between us" });
  await visibility.click();
  await jon.getByText("between us").waitFor();
  await visibility.click();
  await jon.getByText("between us").waitFor({ state: "detached" });

  // A guest deletes a comment: the thread stays for the team's reply.
  await box.fill("wrong logo");
  await mia.getByRole("button", { name: "Send" }).click();
  await reply(ben, "wrong logo", "we will replace it", true);
  await mia.getByRole("button", { name: "Delete: wrong logo" }).click();
  for (const page of [ana, mia])
    for (const text of ["[deleted]", "we will replace it"]) await page.getByText(text).waitFor();
  await screenshot(mia, "guest-deleted");

  // The same happens to a reviewer's comment.
  await ben.getByPlaceholder("Add a comment").fill("music is late");
  await ben.getByRole("button", { name: "Add comment" }).click();
  await ben.getByRole("button", { name: "Delete music is late" }).waitFor();
  const late = (await notes()).find(({ text }) => text === "music is late");
  await api("POST", `/markers/${late.id}/comments`, { text: "by two frames" });
  await ben.getByText("by two frames").waitFor();
  await ben.getByRole("button", { name: "Delete music is late" }).click();
  await ben.getByRole("button", { name: "Dismiss" }).last().click();
  await ben.locator(".thread", { hasText: "by two frames" }).getByText("[deleted]").waitFor();
  await screenshot(ben, "team-deleted");

  // A manager's deletion moves a whole thread to the trash.
  for (const { id, text } of await notes()) if (text === "[deleted]") await api("DELETE", `/markers/${id}`);
  await api("DELETE", `/markers/${note.id}`);
  await jon.getByText(note.text).waitFor({ state: "detached" });
  await ana.goto(`${node.url}/trash`);
  await ana.getByText("2 replies").waitFor();
  await screenshot(ana, "team-trash");
  await ana.getByRole("button", { name: `Restore: “${note.text}”` }).click();
  await jon.getByText("darker in the next cut").waitFor();
  await ana.getByRole("button", { name: "Delete permanently" }).first().click();
  await ana.getByRole("dialog").getByRole("button", { name: "Delete permanently" }).click();
  await until(
    "one comment is left in the trash",
    async () => (await ana.locator(".team-rows li").count()) === 1,
  );

  // Jon leads, and Mia sees his frame.
  await jon.getByRole("button", { name: "Lead" }).click();
  await giveName(jon, "Jon");
  await mia.getByRole("button", { name: "Follow" }).click();
  for (let step = 0; step < 3; step += 1) await jon.getByRole("button", { name: "Next frame" }).click();
  const shown = (page) => page.$eval("video", (video) => Math.round(video.currentTime * 25 * 2) / 2);
  await until("both see the same frame", async () => {
    const [a, b] = [await shown(mia), await shown(jon)];
    return Math.floor(a) === Math.floor(b) && b >= 3;
  });
  await jon.getByRole("button", { name: "Stop" }).click();

  // The next version takes the place of the old one behind the same link.
  await upload("cut_v4.mp4", ",eq=brightness=-0.08");
  const next = show("cut_v4.mp4");
  const { candidates } = await (await api("GET", `/videos/${next.id}/versions`)).json();
  assert.deepEqual(
    candidates.map(({ video }) => video),
    [old.id],
  );
  await api("POST", `/videos/${old.id}/versions`, { video: next.id });
  await mia.getByText("cut_v4.mp4").first().waitFor();
  // The open note comes along to the frame that shows the same picture.
  await mia.getByText("too bright <b>here</b>").waitFor({ timeout: 60_000 });
  const { items } = await (await api("GET", `/videos/${next.id}/markers`)).json();
  assert.deepEqual(
    items.map(({ text, in_frame, carried_from }) => [text, in_frame, carried_from]),
    [[note.text, note.in_frame, note.id]],
  );
  const listed = async (filter) => {
    const { items } = await (await api("GET", `/videos?${filter}`)).json();
    return items.map(({ filename }) => filename);
  };
  assert.deepEqual(await listed("versions=newest"), ["cut_v4.mp4"], "the newest version stands for the film");
  assert.deepEqual(await listed("waits_for=Spot"), ["cut_v4.mp4"], "nobody has judged it by the link");
  await mia.getByRole("button", { name: "Approve" }).click();
  await until("the team sees the verdict", () => show("cut_v4.mp4").verdicts[0]?.decision === "approved");
  assert.deepEqual(await listed("review=approved"), ["cut_v4.mp4"]);
  assert.deepEqual(await listed("waits_for=Spot"), []);
  await ben.goto(`${node.url}/videos/${next.id}`);
  await ben.getByRole("button", { name: "Approve" }).click();
  await ana.goto(`${node.url}/videos/${next.id}`);
  await ana.getByText("Ben Ito: Approved").waitFor();
  await screenshot(mia, "guest-approves");

  // The notes go to the edit suite.
  const markers = cli(["export", "cut_v3.mp4", "--format", "resolve-markers"]);
  assert.ok(markers.includes("too bright"), markers);

  cli(["share", "end", "Spot"]);
  for (const page of [mia, jon]) await page.getByText("This link has ended.").waitFor({ timeout: 5_000 });
  assert.equal((await fetch(`${link}/review`)).status, 404);
  const wrong = complaints.flat().filter((text) => !/40[14]/.test(text));
  assert.deepEqual(wrong, []);
  console.log("guests: a link, notes, a drawing, a new version, a verdict and the end work");
} catch (error) {
  for (const [index, page] of pages.entries()) await screenshot(page, `failure-${index}`).catch(() => {});
  console.error(complaints.flat().join("\n"));
  throw error;
} finally {
  await browser.close();
}
await node.stop();
process.exit(0);
