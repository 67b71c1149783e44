import { makeFilm } from "../../../tests/support/files.mjs";
import { Client } from "../support/client.mjs";
import { expect, poll, clusterTest as test } from "../support/fixtures.mjs";
import { limitDownload, playable } from "../support/page.mjs";
import {
  button,
  chooseFromMenu,
  enter,
  expectText,
  heading,
  openLibrary,
  pollVideo,
  press,
} from "../support/ui.mjs";

const SECONDS = 40;

test("the web UI fails over to another node during playback, and returns", async ({
  page,
  cluster,
  errors,
}) => {
  test.slow();
  const [home, other] = cluster.nodes;
  errors.allow(/net::ERR_|503/);
  const api = new Client(other.url);
  const file = await makeFilm(`${cluster.folder}/reel.mp4`, `testsrc2=s=480x270:r=25:d=${SECONDS}`, 50);
  const { id } = await api.waitForVideo(await api.upload(file));

  // On a busy machine, the node at the other site can seem nearer, and would serve the video from the start.
  await page.addInitScript(() =>
    localStorage.setItem("reelmesh-nearest", JSON.stringify({ nearest: null, atMs: Date.now() })),
  );
  const servedElsewhere = [];
  page.on("response", (response) => {
    if (response.ok() && !response.url().startsWith(home.url) && !response.url().endsWith("/ping"))
      servedElsewhere.push(`${response.request().method()} ${response.url()}`);
  });
  const navigate = (name) => page.getByRole("link", { name, exact: true }).click();

  // The UI loads all its scripts in the background, so that every page still opens once its node is gone.
  const { all: files } = await (await fetch(`${home.url}/routes.json`)).json();
  await openLibrary(page);
  const last = `${home.url}/${files.at(-1)}`;
  await page.waitForFunction(
    (url) => performance.getEntriesByName(url).some(({ initiatorType }) => initiatorType === "fetch"),
    last,
  );

  // The limit keeps the player from buffering the whole video.
  const limit = await limitDownload(page);
  await limit(100_000);
  await page.locator("a.card").click();
  await playable(page);
  await button(page, "Play").first().click();
  await pollVideo(page, "currentTime").toBeGreaterThan(1);
  expect(await page.$eval("video", ({ buffered }) => buffered.end(buffered.length - 1))).toBeLessThan(
    SECONDS - 5,
  );
  expect(servedElsewhere).toEqual([]);

  await home.kill();
  await limit(-1);
  await expectText(page, "Switched to north-2");
  await page.$eval("video", (video) => {
    video.playbackRate = 8;
  });
  await pollVideo(page, "ended").toBe(true);
  expect(servedElsewhere).toContainEqual(expect.stringMatching(/GET .*\.m4s$/));

  await test.step("changes and events go through the other node", async () => {
    await chooseFromMenu(page, "More actions", "Rename");
    await press(page, "Control+A");
    await enter(page, "Renamed here.mp4");
    await poll(() => servedElsewhere).toContainEqual(expect.stringMatching(/^PATCH/));
    await poll(() => api.get(`/videos/${id}`)).toMatchObject({ filename: "Renamed here.mp4" });
    await api.patch(`/videos/${id}`, { filename: "Renamed there.mp4" });
    await expect(heading(page, "Renamed there.mp4")).toBeVisible();
  });

  await test.step("other pages open", async () => {
    await navigate("Library");
    await expectText(page.locator("a.card"), "Renamed there.mp4");
    await poll(() => page.locator("img.poster").evaluate((image) => image.naturalWidth)).toBeGreaterThan(0);
    for (const name of ["Jobs", "Nodes"]) {
      await navigate(name);
      await expect(heading(page, name)).toBeVisible();
    }
    await expectText(page.getByRole("region", { name: "Alerts" }), "north-1 is offline");
  });

  await home.start();
  await expect(page.getByText("Switched to north-2")).toHaveCount(0);
  await expect(page.getByText("north-1 is offline")).toHaveCount(0);
  servedElsewhere.length = 0;
  await navigate("Library");
  await expect(page.locator("a.card")).toBeVisible();
  expect(servedElsewhere).toEqual([]);
});
