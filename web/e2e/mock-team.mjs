// Stories of somebody who manages projects on the mock.

import assert from "node:assert/strict";
import { fetchJson } from "../../scripts/common/api.mjs";
import { until } from "../../scripts/common/wait.mjs";
import { axeViolations, screenshot } from "./page.mjs";
import { choose, send } from "./visit.mjs";

export function teamStories(visit) {
  const withTeam = (story) => () => visit({ MOCK_TEAM: "1" }, story, { bypassCSP: true });
  return {
    projectSettings: withTeam(projectSettings),
    move: withTeam(move),
    sealing: withTeam(sealing),
    groups: withTeam(groups),
    membersByKeys: withTeam(membersByKeys),
    company: withTeam(company),
    rules: withTeam(rules),
    signOut: () => visit({ MOCK_TEAM: "1" }, signOut, {}, /503/),
  };
}

/** A project gets a limit and a preset, which then comes first where edit proxies are created. */
async function projectSettings(page, url) {
  await page.goto(`${url}/projects`);
  const project = page.getByRole("region", { name: "Library" });
  await project.getByText("Storage and rendering").click();
  await project.getByLabel("Space for originals, in GB").fill("2500");
  await project.getByLabel("Copies of each original").fill("3");
  await project.getByLabel("Preset for edit proxies").selectOption("prores-lt");
  await project.getByLabel("Originals locked until").fill("2099-12-31");
  await project.getByRole("button", { name: "Save" }).click();
  await project.getByText("1.2 TB of 2.5 TB").waitFor();
  const { items } = await fetchJson(`${url}/api/v1/projects`);
  const { quota_bytes, copies, share, preset } = items.find(({ name }) => name === "Library");
  assert.deepEqual([quota_bytes, copies, share, preset], [2_500_000_000_000, 3, 10, "prores-lt"]);
  assert.equal(await project.getByRole("button", { name: "Save" }).isDisabled(), true, "nothing is left");

  const videos = await fetchJson(`${url}/api/v1/videos?q=A003`);
  await page.goto(`${url}/videos/${videos.items[0].id}`);
  await page.getByRole("button", { name: "Download", exact: true }).click();
  await page.getByRole("button", { name: "Create edit proxy" }).press("Enter");
  await page.getByRole("menuitem", { name: /project default/ }).waitFor();
  await page.keyboard.press("Enter");
  await page.getByText("Creating an edit proxy with prores-lt.").waitFor();
}

/** A move that affects a bin and a review link asks first, from the menu and after dragging. */
async function move(page, url) {
  const post = (path, body) => send("POST", `${url}/api/v1${path}`, body);
  const [{ id, project: source }] = (await fetchJson(`${url}/api/v1/videos?limit=1`)).items;
  const isMoved = async () => (await fetchJson(`${url}/api/v1/videos/${id}`)).project !== source;
  await post("/labels", { videos: [id], add_bins: [(await post("/bins", { name: "Selects" })).id] });
  await post("/shares", { title: "Cut 3 for Carla", items: [{ video: id }] });
  await page.goto(url);
  const dialog = page.getByRole("dialog", { name: "Move 1 video to Coast?" });
  await page
    .locator("a.card")
    .first()
    .dragTo(page.getByRole("link", { name: "Coast", exact: true }));
  await dialog.getByText("Selects").waitFor();
  await screenshot(page, "move-dragged");
  await dialog.getByRole("button", { name: "Cancel" }).click();
  assert.equal(await isMoved(), false);

  await choose(page, 1);
  await page.getByRole("button", { name: "Move to another project" }).click();
  await page.getByRole("menuitem", { name: "Coast" }).click();
  await dialog.getByText("Cut 3 for Carla").waitFor();
  assert.deepEqual(await axeViolations(page), []);
  await screenshot(page, "move");
  const confirm = dialog.getByRole("button", { name: "Move" });
  const { color, backgroundColor } = await confirm.evaluate((button) => {
    const { color, backgroundColor } = getComputedStyle(button);
    return { color, backgroundColor };
  });
  assert.notEqual(color, backgroundColor, "the selection bar doesn't restyle the dialog's buttons");
  await confirm.click();
  await page.getByText("1 video moved to Coast.").waitFor();
  assert.equal(await isMoved(), true);
  await page.getByRole("button", { name: "Undo" }).click();
  await until("it is back", async () => !(await isMoved()));
}

/** Sealing warns an administrator who is not a member, and so does leaving a sealed project. */
async function sealing(page, url) {
  await page.goto(`${url}/projects`);
  const project = page.getByRole("region", { name: "Coast" });
  const dialog = page.getByRole("dialog");
  const seal = project.getByRole("button", { name: "Seal project", exact: true });
  await seal.click();
  await dialog.getByText("You will lose access").waitFor();
  await dialog.getByText("The project will have no manager").waitFor();
  assert.deepEqual(await axeViolations(page), []);
  await screenshot(page, "seal-warning");
  await dialog.getByRole("button", { name: "Cancel" }).click();

  await project.getByLabel("Add a person or group").selectOption({ label: "Ana Sá (ana@studio.example)" });
  await project.getByRole("button", { name: "Add", exact: true }).click();
  const leave = project.getByRole("button", { name: "Remove ana@studio.example" });
  await leave.waitFor();
  await seal.click();
  await dialog.getByText("Administrators who are not members").waitFor();
  assert.equal(await dialog.locator(".warn").count(), 0);
  await dialog.getByRole("button", { name: "Seal project" }).click();
  await project.getByText("Sealed", { exact: true }).waitFor();
  assert.deepEqual(await axeViolations(page), []);
  await screenshot(page, "sealed");

  await leave.click();
  await dialog.getByText("You will lose access").waitFor();
  await screenshot(page, "sealed-leave");
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await project.getByRole("button", { name: "Unseal project" }).click();
  await dialog.getByRole("button", { name: "Unseal project" }).click();
  await seal.waitFor();
  await leave.waitFor();
}

/** A group is made and put into a project; renamed, removed and brought back. */
async function groups(page, url) {
  await page.goto(`${url}/people`);
  await page.getByRole("button", { name: "New group" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Name", { exact: true }).fill("Colour");
  await dialog.getByLabel("Ben Ito").check();
  await dialog.getByLabel("Group in the company’s directory").fill("reels-colour");
  await dialog.getByRole("button", { name: "Save" }).click();
  const section = page.getByRole("region", { name: "Groups" });
  const row = (name) => section.getByRole("listitem").filter({ hasText: name });
  await row("Colour").getByText("Ben Ito").waitFor();
  await row("Colour").getByText("reels-colour in the company’s directory").waitFor();

  await row("Colour").getByRole("button", { name: "Actions for Colour" }).press("Enter");
  await page.getByRole("menuitem", { name: "Name and members" }).press("Enter");
  await dialog.getByLabel("Name", { exact: true }).fill("Grading");
  await dialog.getByLabel("Ana Sá").check();
  await page.keyboard.press("Enter");
  await row("Grading").getByText("Ana Sá, Ben Ito").waitFor();

  await page.getByRole("link", { name: "Projects", exact: true }).click();
  const project = page.getByRole("region", { name: "Library" });
  await project.getByLabel("Add a person or group").selectOption({ label: "Grading" });
  await project.getByRole("button", { name: "Add", exact: true }).click();
  await project.getByLabel("What Grading may do").selectOption("editor");

  await page.getByRole("link", { name: "People", exact: true }).click();
  await row("Grading").getByRole("button", { name: "Actions for Grading" }).press("Enter");
  await page.getByRole("menuitem", { name: /^Remove/ }).press("Enter");
  await row("Grading").waitFor({ state: "detached" });
  await page.keyboard.press("Control+z");
  await row("Grading").waitFor();
}

/** Arrow keys add nobody, a change leaves the focus where it is, and a removed member comes back by Undo. */
async function membersByKeys(page, url) {
  await page.goto(`${url}/projects`);
  const project = page.getByRole("region", { name: "Coast" });
  const members = async () => {
    const { items } = await fetchJson(`${url}/api/v1/projects`);
    return items.find(({ name }) => name === "Coast").members.map(({ name, level }) => `${name}: ${level}`);
  };
  const level = project.getByLabel("What ben@studio.example may do");
  await level.press("ArrowDown");
  await until("it is saved", async () => (await members())[0] === "ben@studio.example: manager");
  await until("the field has the focus again", () =>
    level.evaluate((element) => element === document.activeElement),
  );
  await project.getByLabel("Add a person or group").press("ArrowDown");
  await project.getByRole("button", { name: "Remove ben@studio.example" }).press("Enter");
  await page.getByText("ben@studio.example removed from Coast.").waitFor();
  assert.deepEqual(await members(), []);
  await page.keyboard.press("Control+z");
  await until("it is a member again", async () => (await members())[0] === "ben@studio.example: manager");
}

/** Whoever could not be signed out is told so, and not shown the sign-in page. */
async function signOut(page, url) {
  await page.goto(`${url}/account`);
  const problem = { code: "no_leader", detail: "The cluster has no leader." };
  await page.route("**/api/v1/session", (route) => route.fulfill({ status: 503, json: problem }));
  await page.getByRole("button", { name: "Sign out", exact: true }).click();
  await page.getByText(problem.detail).waitFor();
  assert.equal(new URL(page.url()).pathname, "/account");
}

/** An account is connected with the company's directory, which sends the browser back. */
async function company(page, url) {
  await page.goto(`${url}/account`);
  await page.getByRole("button", { name: "Connect your company account" }).click();
  await page.getByText("Your company account is connected: you can sign in with it.").waitFor();
  assert.equal(new URL(page.url()).pathname, "/account");
}

/** A search becomes a rule, which is turned off, changed and removed. */
async function rules(page, url) {
  await page.goto(`${url}/?tag=Take+1&hdr=true`);
  await page.getByRole("link", { name: "Edit proxies by rule…" }).click();
  const form = page.locator("form.rule-form");
  assert.equal(await form.getByLabel("Tag").inputValue(), "Take 1");
  await form.getByLabel("Name").fill("Selects");
  await form.getByLabel("Card").fill("A*");
  await form.getByRole("combobox", { name: "Edit proxy" }).selectOption("dnxhr-lb");
  await form.getByLabel("Also for videos that are here already").check();
  await form.getByText("Makes 412 edit proxies now: 31 h 00 min of video, about 96.0 GB.").waitFor();
  await form.getByRole("button", { name: "Add rule" }).click();
  const made = page.getByRole("region", { name: "Selects" });
  await made.getByText("Card A* · Tag Take 1 · Dynamic range HDR → dnxhr-lb").waitFor();
  const saved = async () => {
    const { items } = await fetchJson(`${url}/api/v1/rules`);
    return items.find(({ name }) => name === "Selects");
  };
  assert.deepEqual((await saved()).filter, { card: "A*", tags: "Take 1", hdr: "true" });

  const choose = async (name) => {
    await made.getByRole("button", { name: "Actions for Selects" }).click();
    await made.getByRole("menuitem", { name }).click();
  };
  await choose("Turn off");
  await made.getByText("Off", { exact: true }).waitFor();
  await choose("Change");
  await form.getByLabel("Card").fill("");
  await form.getByRole("button", { name: "Save" }).click();
  await made.getByText("Tag Take 1 · Dynamic range HDR → dnxhr-lb").waitFor();
  assert.deepEqual((await saved()).filter, { tags: "Take 1", hdr: "true" });
  await choose("Remove");
  await page.getByText("Rule Selects removed.").waitFor();
  await made.waitFor({ state: "detached" });
}
