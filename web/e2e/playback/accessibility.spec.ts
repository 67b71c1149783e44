import { inEachLayout, expectAccessibleWith } from "../support/accessibility.mjs";
import { test } from "../support/fixtures.mjs";
import { NODE_NAME } from "../support/seeds.mjs";
import { breakRelinkReport, button, navigate, openVideo, press } from "../support/ui.mjs";

// The tests of image sequences and sites check this page at 360 px.
inEachLayout(() => {
  test("the video page is accessible", async ({ page, api, videos, errors }) => {
    const { id } = videos.multitrack;
    await api.post(`/videos/${id}/clips`, { name: "One", in_frame: 3, out_frame: 40 });
    await api.post(`/videos/${id}/markers`, { in_frame: 3, text: "Too dark", author: "Editor" });
    await api.post(`/videos/${id}/proxies`, { preset: "h264-intra" });
    await openVideo(page, videos.multitrack);
    await expectAccessibleWith(page, ".thread");
    await press(page, "i", "Shift+ArrowRight", "o", "s");
    await expectAccessibleWith(page, ".clip");

    for (const [open, selector] of [
      [() => page.getByRole("tab", { name: "Info" }).click(), ".facts"],
      [() => button(page, /^Audio tracks/).click(), ".tracks"],
      [() => press(page, "?"), "dialog"],
      [() => press(page, "e"), ".export-row"],
    ]) {
      await open();
      await expectAccessibleWith(page, selector);
      await press(page, "Escape");
    }

    await button(page, "Download").click();
    await expectAccessibleWith(page, ".download");
    await button(page, "Proxies").click();
    await expectAccessibleWith(page, ".proxy");
    await breakRelinkReport(page);
    await button(page, /^Relink check/).click();
    await expectAccessibleWith(page, "dialog .report");

    await test.step("videos that can't be played", async () => {
      errors.allow(/404|503.*\/hls\//);
      await api.post(`/nodes/${NODE_NAME}/drain`, { draining: true });
      await api.post(`/videos/${videos.main.id}/render`, { missing: false });
      for (const [id, selector] of [
        [videos.main.id, '.page-bar .chip:has-text("Queued")'],
        [videos.failed.id, ".stage-note"],
        ["00000000-0000-7000-8000-000000000000", ".notice"],
      ]) {
        await navigate(page, `/videos/${id}`);
        await expectAccessibleWith(page, selector);
      }
    });
  });
}, 1440);
