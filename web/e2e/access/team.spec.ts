// A team in a real browser: the first administrator signs in, plays a private video and invites an editor, who sees one
// project, uploads into it, deletes, restores, and is shut out. The administrator moves a version stack and seals a project.
//
//     node web/e2e/team.mjs PROGRAM
//
// It starts a node of its own, and needs ffmpeg for the videos.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { makeFilm } from "../../scripts/common/files.mjs";
import { TestNode } from "../../scripts/common/node.mjs";
import { until } from "../../scripts/common/wait.mjs";
import { openBrowser } from "./browser.mjs";
import { choosePassword, playable, screenshot } from "./page.mjs";

const [program = "target/debug/reelmesh"] = process.argv.slice(2);
const PASSWORD = "correct horse battery";

const node = await TestNode.create(program, "team");
await node.start();
const env = { ...process.env, REELMESH_URL: node.url, HOME: node.folder };
const cli = (...words) =>
  execFileSync(node.program, words, { env, stdio: ["ignore", "pipe", "ignore"] }).toString();
const film = (name, source) => makeFilm(join(node.folder, name), `${source}=s=320x180:r=25:d=4`, 25);
cli("upload", await film("before.mp4", "testsrc2"), "--wait");
// A cluster that has videos waits an hour before it begins what older programs cannot read, such as people.
cli("cluster", "raise");
const link = cli("people", "add", "ana@studio.example", "--admin").trim();

const browser = await openBrowser();
const pages = [];
/** Signs somebody in by the link of an invitation, in a browser of their own. */
async function signIn(link) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 } });
  const page = await context.newPage();
  pages.push(page);
  await page.goto(node.url);
  assert.match(page.url(), /\/sign-in$/, "a stranger gets nothing but the sign-in page");
  await choosePassword(page, link, PASSWORD);
  return page;
}

/** Calls the API as the user of a page. */
async function api(page, method, path, body) {
  const { status, text } = await page.evaluate(
    async ([method, path, body]) => {
      const headers = { "content-type": "application/json" };
      const answer = await fetch(`/api/v1${path}`, { method, headers, body: JSON.stringify(body) });
      return { status: answer.status, text: await answer.text() };
    },
    [method, path, body],
  );
  assert.ok(status < 300, `${method} ${path}: ${status} ${text}`);
  return text ? JSON.parse(text) : null;
}

try {
  const ana = await signIn(link);
  await ana.locator("a.card", { hasText: "before.mp4" }).click();
  await playable(ana);
  await ana.$eval("video", (video) => video.play());
  const isMoving = () => ana.$eval("video", (video) => video.currentTime > 0.5);
  await until("the private video plays", isMoving);

  await ana.goto(`${node.url}/people`);
  await ana.getByLabel("E-mail address or user name").fill("ben@studio.example");
  await ana.getByLabel("Full name").fill("Ben Ito");
  await ana.getByRole("button", { name: "Invite a person" }).click();
  const invitation = await ana.locator(".team-link pre").textContent();
  await ana.getByRole("link", { name: "Projects" }).first().click();
  await ana.getByLabel("Name", { exact: true }).fill("Coast");
  await ana.getByRole("button", { name: "New project" }).click();
  const coast = ana.locator("section.team-box", { hasText: "Coast" });
  await coast.getByLabel("Add a person").selectOption({ label: "Ben Ito (ben@studio.example)" });
  await coast.getByRole("button", { name: "Add", exact: true }).click();
  await coast.getByLabel("What ben@studio.example may do").selectOption("editor");

  const ben = await signIn(invitation.trim());
  await until("the library of Ben is empty", async () => (await ben.locator("a.card").count()) === 0);
  await ben.goto(`${node.url}/upload`);
  await ben
    .locator("input[type=file]")
    .first()
    .setInputFiles(await film("coast.mp4", "testsrc"));
  // Not by its address, which would end the upload.
  await ben.getByRole("link", { name: "Library" }).first().click();
  const card = ben.locator("a.card", { hasText: "coast.mp4" });
  await card.waitFor();
  const token = cli("token", "create", "--api", "--name", "edit bay", "--project", "Coast").trim();
  cli("--api-token", token, "upload", await film("bay.mp4", "smptebars"), "--wait");
  await ben.locator("a.card", { hasText: "bay.mp4" }).waitFor();
  assert.throws(() => cli("--api-token", token, "show", "before.mp4"), "a token sees its projects only");
  await ana.goto(node.url);
  await until("the administrator sees all", async () => (await ana.locator("a.card").count()) === 3);

  await ana.locator(".cell", { hasText: "before.mp4" }).hover();
  await ana.getByRole("checkbox", { name: /before/ }).click();
  await ana.getByRole("button", { name: "Move to another project" }).click();
  await ana.getByRole("menuitem", { name: "Coast" }).click();
  await ana.getByText("1 video moved to Coast.").waitFor();
  await ben.locator("a.card", { hasText: "before.mp4" }).waitFor();

  await until("it is ready", async () => (await card.getByText("Ready").count()) === 1, 120);
  const id = (await card.getAttribute("href")).split("/").pop();
  await api(ben, "DELETE", `/videos/${id}`);
  await ben.goto(`${node.url}/trash`);
  await ben.getByText("by Ben Ito").waitFor();
  await ben.getByRole("button", { name: "Restore: coast.mp4" }).click();
  await ben.getByText("The trash is empty").waitFor();
  await ana.goto(`${node.url}/history`);
  await ana.getByText("Ben Ito restored from the trash: coast.mp4").waitFor();

  // A move takes the whole version stack and its lock along, and Undo restores the bin and the review link.
  const { items: videos } = await api(ana, "GET", "/videos");
  const older = videos.find(({ filename }) => filename === "before.mp4");
  const project = older.project;
  await api(ana, "POST", `/videos/${older.id}/versions`, { video: id });
  const bin = await api(ana, "POST", "/bins", { name: "Selects", project });
  await api(ana, "POST", "/labels", { videos: [id], add_bins: [bin.id] });
  await api(ana, "POST", "/shares", { title: "Masters", items: [{ video: id }], download: ["original"] });
  const locked_until = new Date(Date.now() + 86_400_000).toISOString();
  await api(ana, "PATCH", `/projects/${project}`, { locked_until, editors_download_originals: false });
  await ana.goto(node.url);
  await ana.locator(".cell", { hasText: "coast.mp4" }).hover();
  await ana.getByRole("checkbox", { name: /coast/ }).click();
  await ana.getByRole("button", { name: "Move to another project" }).click();
  await ana.getByRole("menuitem", { name: "Library" }).click();
  const dialog = ana.getByRole("dialog");
  for (const text of ["Move 2 videos to Library?", "Selects", "Masters", "The deletion lock moves"])
    await dialog.getByText(text).waitFor();
  await screenshot(ana, "team-move");
  await dialog.getByRole("button", { name: "Move" }).click();
  await ana.getByText("2 videos moved to Library.").waitFor();
  assert.notEqual((await api(ana, "GET", `/videos/${older.id}`)).project, project);
  await ana.getByRole("button", { name: "Undo" }).click();
  await until("the stack is back", async () => (await api(ana, "GET", `/videos/${id}`)).project === project);
  const back = await api(ana, "GET", `/videos/${id}`);
  assert.deepEqual([back.versions, back.bins], [2, [bin.id]]);
  assert.equal((await api(ana, "GET", "/shares")).items[0].videos, 1);

  // An editor who can't download originals doesn't get the URL of a link that offers them.
  await ben.goto(`${node.url}/links`);
  await ben.getByText("This link offers originals").waitFor();
  assert.equal(await ben.getByRole("button", { name: "Copy link" }).count(), 0);
  await ben.getByRole("button", { name: "End link: Masters" }).click();
  await ben.getByRole("heading", { name: "Ended" }).waitFor();

  // Whatever somebody may do, no page asks for what they may not.
  const refused = [];
  ben.on("response", (answer) => {
    if (answer.status() === 403) refused.push(`${answer.request().method()} ${answer.url()}`);
  });
  const places = ["", "upload", "jobs", "nodes", "people", "projects", "trash", "history", "account"];
  for (const level of ["viewer", "reviewer", "editor", "manager"]) {
    cli("projects", "member", "Coast", "ben@studio.example", level);
    for (const place of [...places, `videos/${id}`]) {
      await ben.goto(`${node.url}/${place}`, { waitUntil: "networkidle" }).catch(() => {});
    }
    assert.deepEqual(refused, [], `as a ${level}`);
  }

  // An administrator who isn't a member seals the project and loses it, until its manager unseals it.
  await ana.goto(`${node.url}/projects`);
  // She became a member when she created it.
  await coast.getByRole("button", { name: "Remove ana@studio.example" }).click();
  await coast.getByLabel("What ana@studio.example may do").waitFor({ state: "detached" });
  await coast.getByRole("button", { name: "Seal project" }).click();
  await dialog.getByText("You will lose access").waitFor();
  assert.equal(await dialog.getByText("no manager").count(), 0);
  await dialog.getByRole("button", { name: "Seal project" }).click();
  await ana.getByText("Coast is sealed.").waitFor();
  await coast.waitFor({ state: "detached" });
  await ben.goto(`${node.url}/projects`);
  await ben.getByText("Sealed", { exact: true }).waitFor();
  await ben.getByRole("button", { name: "Unseal project" }).click();
  await ben.getByRole("dialog").getByRole("button", { name: "Unseal project" }).click();
  await ben.getByText("Coast is no longer sealed.").waitFor();
  await ana.reload();
  await coast.waitFor();

  cli("people", "disable", "ben@studio.example");
  await ben.goto(node.url);
  assert.match(ben.url(), /\/sign-in$/, "whoever is disabled is signed out");
  console.log("team: passed");
} catch (error) {
  for (const [index, page] of pages.entries()) await screenshot(page, `team-${index}`);
  throw error;
} finally {
  await browser.close();
}
process.exit(0);
