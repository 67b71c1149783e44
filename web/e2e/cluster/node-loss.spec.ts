import { makeFilm } from "../../../tests/support/files.mjs";
import { Client } from "../support/client.mjs";
import { expect, poll, clusterTest as test } from "../support/fixtures.mjs";
import { playable } from "../support/page.mjs";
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

/** Holds back a node's segments after the first, until the returned function is called. `page.route` would disable the cache. */
async function holdLaterSegments(page, node) {
  const session = await page.context().newCDPSession(page);
  session.once("Fetch.requestPaused", ({ requestId }) =>
    session.send("Fetch.continueRequest", { requestId }),
  );
  await session.send("Fetch.enable", { patterns: [{ urlPattern: `${node.url}/*.m4s` }] });
  return () => session.send("Fetch.disable");
}

test("the web UI fails over to another node during playback, and returns", async ({
  page,
  cluster,
  errors,
}) => {
  const [home, other] = cluster.nodes;
  errors.allow(/net::ERR_|503/);
  const api = new Client(other.url);
  const file = await makeFilm(`${cluster.folder}/reel.mp4`, "testsrc2=s=160x90:r=25:d=14", 50);
  const { id } = await api.waitForVideo(await api.upload(file));

  // On a busy machine, the node at the other site can seem nearer, and would serve the video from the start.
  await page.addInitScript(() => {
    const choice = { nearest: null, atMs: Date.now(), keepMs: 600_000 };
    localStorage.setItem("reelmesh-nearest", JSON.stringify(choice));
    // By default, the browser lists only the first 250 requests.
    performance.setResourceTimingBufferSize(10_000);
  });
  const servedElsewhere = [];
  page.on("response", (response) => {
    if (response.ok() && !response.url().startsWith(home.url) && !response.url().endsWith("/ping"))
      servedElsewhere.push(`${response.request().method()} ${response.url()}`);
  });
  const follow = (name) => page.getByRole("link", { name, exact: true }).first().click();

  // The UI loads all its scripts in the background, so that every page still opens once its node is gone.
  const { all: files } = await (await fetch(`${home.url}/routes.json`)).json();
  await openLibrary(page);
  const last = `${home.url}/${files.at(-1)}`;
  await page.waitForFunction(
    (url) => performance.getEntriesByName(url).some(({ initiatorType }) => initiatorType === "fetch"),
    last,
  );

  const release = await holdLaterSegments(page, home);
  await page.locator("a.card").click();
  await playable(page);
  await button(page, "Play").first().click();
  await pollVideo(page, "currentTime").toBeGreaterThan(1);
  expect(await page.$eval("video", ({ buffered }) => buffered.end(buffered.length - 1))).toBeLessThan(7);
  expect(servedElsewhere).toEqual([]);

  await home.kill();
  await release();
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
    await follow("Library");
    await expectText(page.locator("a.card"), "Renamed there.mp4");
    await poll(() => page.locator("img.poster").evaluate((image) => image.naturalWidth)).toBeGreaterThan(0);
    for (const name of ["Jobs", "Nodes"]) {
      await follow(name);
      await expect(heading(page, name)).toBeVisible();
    }
    await expectText(page.getByRole("region", { name: "Alerts" }), "north-1 is not responding");
  });

  await home.start();
  await expect(page.getByText("Switched to north-2")).toHaveCount(0);
  await expect(page.getByText("north-1 is not responding")).toHaveCount(0);
  servedElsewhere.length = 0;
  await follow("Library");
  await expect(page.locator("a.card")).toBeVisible();
  expect(servedElsewhere).toEqual([]);
});
