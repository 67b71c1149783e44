// The images of the manual: a small production on three nodes, with shots from the trailer of Big Buck Bunny.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { choosePassword } from "../../tests/support/people.mjs";
import { killNow, run } from "../../tests/support/process.mjs";
import { until } from "../../tests/support/wait.mjs";
import { startPoolWorker } from "./support/pools.mjs";
import { Client } from "./support/client.mjs";
import { loadPlayer } from "./support/guest.mjs";
import { playable } from "./support/page.mjs";
import { PASSWORD } from "./support/seeds.mjs";
import { uploadFrames } from "./support/sequence.mjs";
import {
  button,
  chooseFromMenu,
  dropFiles,
  enter,
  expectFrame,
  expectText,
  expectVideoCount,
  openVideo,
  pollVideo,
  press,
} from "./support/ui.mjs";

/** The videos on the card: their start in the trailer in seconds, and their timecode. */
const SHOTS = [
  [23, "09:12:04:00"],
  [26, "09:20:41:00"],
  [29, "09:34:18:00"],
  [36, "10:05:52:00"],
  [38.5, "11:16:30:00"],
  [41.2, "11:48:07:00"],
  [44, "13:22:45:00"],
  [14.2, "14:03:12:00"],
];
/** The frame of the cut that most images show. */
const FRAME = 100;
const LINK_TITLE = "Trailer for approval";

/** Fills the cluster. Returns the screens, as in `screens.mjs`, and the session cookie of the editor. */
export async function stageManual(cluster, trailer) {
  const [node] = cluster.nodes;
  const invite = (name, fullName) =>
    choosePassword(node.command(["users", "create", name, "--full-name", fullName, "--admin"]), PASSWORD);
  const session = await invite("ana@studio.example", "Ana Silva");
  const ana = new Client(node.url, session);
  const ben = new Client(node.url, await invite("ben@studio.example", "Ben Ito"));

  const cut = async (path, start, seconds, timecode, ...more) => {
    const input = ["-v", "error", "-ss", String(start), "-t", String(seconds), "-i", trailer];
    const codecs = "-c:v libx264 -preset veryfast -crf 18 -g 24 -c:a aac -ar 48000".split(" ");
    const colour = "-colorspace bt709 -color_primaries bt709 -color_trc bt709".split(" ");
    await run("ffmpeg", [...input, ...codecs, ...colour, "-timecode", timecode, ...more, path]);
    return path;
  };

  const card = join(cluster.folder, "A001");
  mkdirSync(card);
  for (const [index, [start, timecode]] of SHOTS.entries())
    await cut(join(card, `A001C00${index + 1}.mov`), start, 2, timecode, "-metadata:s:v", "reel_name=A001");
  node.command(["upload", card], session);
  const edit = await cut(join(cluster.folder, "trailer_v1.mov"), 22.5, 8, "01:00:00:00");
  const { id } = await ana.waitForVideo(await ana.upload(edit));
  await until(
    "all videos are ready",
    async () => (await ana.countVideos("status=ready")) > SHOTS.length,
    300,
  );
  const [shot] = await ana.list("/videos?q=A001C003");
  const proxy = await ana.post(`/videos/${shot.id}/proxies`, { preset: "prores-proxy" });

  const subclip = (name, from, to, render) =>
    ana.post(`/videos/${id}/clips`, { name, in_frame: from, out_frame: to, render });
  await subclip("Burrow", 6, 54, false);
  const teaser = await subclip("Teaser", 72, 144, true);
  await subclip("Look around", 150, 186, false);
  for (const path of [`/proxies/${proxy.id}`, `/clips/${teaser.id}`])
    await until(`${path} is ready`, async () => (await ana.get(path)).status === "ready", 120);

  const comment = (user, colour, text, from, to) =>
    user.post(`/videos/${id}/markers`, { colour, text, in_frame: from, out_frame: to });
  await comment(ben, "green", "Good opening. Keep this shot.", 12, 48);
  const hold = await comment(ben, "yellow", "Hold this shot for 12 more frames", FRAME);
  await ana.post(`/markers/${hold.id}/comments`, { text: "Will do, in the next version." });
  await comment(ana, "red", "Match the greens to the previous shot.", 150, 180);

  const shots = await ana.list("/videos?q=A001C&sort=filename");
  const items = shots
    .map((video, index) => ({ video: video.id, in_frame: (index % 3) * 8 }))
    .toSpliced(2, 0, { clip: teaser.id });
  const stringout = await ana.post("/stringouts", { name: "Day 1 selects", items });
  const inTeaser = stringout.items[2].start_frame + FRAME - teaser.in_frame;

  const link = await ana.post("/shares", { title: LINK_TITLE, items: [{ newest_of: id }] });
  const atComment = `/videos/${id}?comment=${hold.id}`;

  async function reviewAsGuest(page) {
    const url = `${link.url}/videos/${id}/notes`;
    const post = (data) =>
      page.request.post(url, { data: { name: "Mia Chen", ...data }, failOnStatusCode: true });
    await loadPlayer(page);
    await post({ in_frame: 30, text: "Love this opening." });
    const points = [
      [40_000, 24_000],
      [28_000, 13_500],
    ];
    const strokes = [{ shape: "arrow", colour: "red", points }];
    const created = await (
      await post({ in_frame: FRAME, text: "Can we brighten his face?", strokes })
    ).json();
    const text = "Sure, we’ll lift it in the grade.";
    await ana.post(`/markers/${created.id}/comments`, { text, shared: true });
    await page.getByText(text).waitFor();
    await button(page, /^Go to /)
      .last()
      .click();
  }

  async function showPool(page) {
    const token = node.command(["tokens", "create", "--pool", "farm", "--max-workers", "300"]);
    const workers = ["blade-1", "blade-2"].map((name) => startPoolWorker(node, token, name));
    page.once("close", () => Promise.all(workers.map(killNow)));
    await page.locator(".pool").getByText("2 workers").waitFor({ timeout: 120_000 });
  }

  async function showSequence(page) {
    page.setDefaultTimeout(120_000);
    const path = (number) => join(cluster.folder, `sh010_v002.${number}.png`);
    const output = "-frames:v 48 -start_number 1001".split(" ");
    await run("ffmpeg", ["-v", "error", "-ss", "26", "-i", trailer, ...output, path("%04d")]);
    const numbers = Array.from({ length: 48 }, (_, index) => 1001 + index);
    const rendered = numbers.filter((number) => ![1017, 1018, 1019, 1036].includes(number));
    const sequence = await ana.waitForVideo(await uploadFrames(page, rendered.map(path)));
    await ana.patch(`/videos/${sequence.id}/fields`, { shot: "sh010", artist: "Ben Ito" });
    await openVideo(page, sequence);
    await press(page, "t");
    await page.getByRole("textbox", { name: /^Frame\./ }).waitFor();
    await enter(page, "1018");
    await expectText(page, "Frame 1018 is missing.");
    await page.getByRole("tab", { name: "Info" }).click();
  }

  return {
    session,
    screens: [
      ["player", atComment, showFrame],
      ["subclips", atComment, showSubclips],
      [
        "stringout",
        `/stringouts/${stringout.id}?frame=${inTeaser}`,
        (page) => page.locator(".player[data-status=ready]").waitFor(),
      ],
      ["card", "/?sort=filename", openCardProxies],
      ["relink-check", `/videos/${shot.id}`, (page) => playable(page).then(() => openRelinkCheck(page))],
      ["pull", "/import", planPull],
      ["review-link", atComment, fillReviewLink],
      ["guest", new URL(link.url).pathname, reviewAsGuest],
      ["nodes", "/nodes", showPool],
      // Last, because it adds a video to the library.
      ["sequence", "/", showSequence],
    ],
  };
}

async function showFrame(page) {
  await playable(page);
  await expectFrame(page, FRAME);
  await pollVideo(page, "seeking").toBe(false);
}

async function showSubclips(page) {
  await showFrame(page);
  await page.getByRole("tab", { name: /^Subclips/ }).click();
}

async function openCardProxies(page) {
  await page
    .getByRole("link", { name: /^A001\b/ })
    .first()
    .click();
  await expectVideoCount(page, SHOTS.length);
  await button(page, "Proxies").click();
}

/** Plans the pull of a cut that has the middle second of each video on the card. */
async function planPull(page) {
  const event = ([, start], index) => {
    const source = (seconds) =>
      `${start.slice(0, 6)}${String(Number(start.slice(6, 8)) + seconds).padStart(2, "0")}:12`;
    const record = (seconds) => `01:00:0${index + seconds}:00`;
    const times = [source(0), source(1), record(0), record(1)].join(" ");
    return `00${index + 1}  A001  V  C  ${times}\n* FROM CLIP NAME: A001C00${index + 1}.mov\n`;
  };
  await dropFiles(page, [["cut.edl", `TITLE: Trailer\n${SHOTS.slice(0, 5).map(event).join("")}`]]);
  await button(page, "Pull…").click();

  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Handles").fill("8");
  await expectText(dialog, /^5 files, about /);
}

async function fillReviewLink(page) {
  await showFrame(page);
  await chooseFromMenu(page, "Share", /^Create review link/);
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Title").fill(LINK_TITLE);
  await dialog.getByLabel("Always the latest version").check();
  await dialog.getByLabel("Password").fill("meadow-acorn-42");
  await dialog.getByLabel("Expires").fill(new Date(Date.now() + 14 * 86_400_000).toISOString().slice(0, 10));
  await dialog
    .getByLabel("Welcome message")
    .fill("Hi Mia, here is the first cut. The grade isn’t final yet.");
}

export async function openRelinkCheck(page) {
  await button(page, "Proxies").click();
  await button(page, /^Relink check/).click();
}
