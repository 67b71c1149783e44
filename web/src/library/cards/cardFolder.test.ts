import { expect, test } from "vitest";
import type { Video } from "../../api/types";
import { cardOfFolder, folderOfCard } from "./cardFolder";

const card = { id: "c", name: "A001" };
const item = (folder_path: string, project = "p") =>
  ({ project, folder_path, sequence: null, cards: [{ card: "c", name: "A001" }] }) as Video;

test("a folder stands for a card only if it has its name and nothing from elsewhere", () => {
  const items = [item("A001/CLIP")];
  expect(cardOfFolder("A001", [card], items)).toBe(card);
  expect(cardOfFolder("CLIP", [card], items)).toBeNull();
  expect(cardOfFolder("A001", [card, { id: "d", name: "A001" }], items)).toBeNull();
  expect(cardOfFolder("A001", [card], [...items, { ...item("A001"), cards: [] }])).toBeNull();
});

test.each([
  ["as it was uploaded", [item("Day 1/A001/CLIP"), item("Day 1/A001")], { project: "p", path: "Day 1/A001" }],
  ["in a renamed folder", [item("Camera A/CLIP")], null],
  ["with a moved item", [item("A001"), item("A001 selects")], null],
  ["with an item in another project", [item("A001"), item("A001", "q")], null],
  ["without items", [], null],
])("the folder of a card %s", (_, items, folder) => {
  expect(folderOfCard("c", items)).toEqual(folder);
});
