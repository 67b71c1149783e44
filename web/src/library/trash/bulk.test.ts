import { expect, it } from "vitest";
import { applyToAll, type TrashItem } from "./bulk";

const items = ["locked", "video", "comment"].map((id): TrashItem => ({
  id,
  project: "p",
  kind: id === "comment" ? id : "video",
}));
const action = async ({ id }: { id: string }) => {
  if (id === "locked") throw new Error("It is locked.");
};

it("continues after an error, in the order that keeps comments with their videos", async () => {
  const errors = ["It is locked."];
  expect(await applyToAll(items, "comments", action)).toEqual({ done: ["comment", "video"], errors });
  expect(await applyToAll(items, "videos", action)).toEqual({ done: ["video", "comment"], errors });
});
