import { expect, test } from "vitest";
import type { Share, ShareItem } from "../../api/types";
import { downloadChoices, kindsOf } from "./downloads";

test("a link offers only the downloads that its items have", () => {
  const choices = (...given: Parameters<typeof downloadChoices>) => downloadChoices(...given).map(String);
  expect(choices([{ video: "a" }], true)).toEqual(["", "mp4", "mp4,proxy", "mp4,proxy,original"]);
  expect(choices([], true)).toEqual(["", "mp4"]);
  expect(choices([{ clip: "a" }], true)).toEqual(["", "mp4"]);
  expect(choices([{ clip: "a" }], false)).toEqual(["", "subclip"]);
  expect(choices([{ clip: "a" }], false, true)).toEqual(["", "subclip", "subclip,original"]);
  expect(choices([{ clip: "a" }], true, true)).toEqual(["", "mp4"]);
  const kinds = (items: ShareItem[]) =>
    String(
      kindsOf({
        items: items as Share["items"],
        download: ["original", "subclip"],
        download_mp4: true,
        restrict_subclips: true,
      }),
    );
  expect([[{ video: "a" }], [{ clip: "a" }], []].map(kinds)).toEqual(["mp4,subclip,original", "mp4", "mp4"]);
});
