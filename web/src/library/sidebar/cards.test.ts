import { expect, it } from "vitest";
import type { Video } from "../../api/types";
import { cardsBehind } from "./cards";

it("notices a card that was uploaded after the sidebar was loaded", () => {
  const video = { cards: [{ card: "a" }] } as Video;
  const cards = [{ id: "a", name: "A001", videos: 1 }];
  expect(cardsBehind([video], [])).toBe("a,1");
  expect(cardsBehind([video], cards)).toBe("");
  expect(cardsBehind([video, video], cards)).toBe("a,2");
});
