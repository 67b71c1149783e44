import { expect, test } from "vitest";
import { offered, pieces } from "./find";

const PEOPLE = [
  { name: "ana@studio.example", full_name: "Ana" },
  { name: "maria", full_name: "Ana Maria" },
  { name: "élodie", full_name: "" },
];

test.each([
  ["@Ana: look", ["@Ana"]],
  ["see @ana maria, please", ["@ana maria"]],
  ["@ana marian", ["@ana"]],
  ["(@E\u0301LODIE) @maria", ["@ÉLODIE", "@maria"]],
  ["@ana@studio.example", ["@ana@studio.example"]],
  ["write to me@maria or post@ana", []],
  ["@anabel, @ ana, @", []],
])("mentions in %s", (text, expected) => {
  const found = pieces(text, PEOPLE);
  expect(found.filter(({ isMention }) => isMention).map((piece) => piece.text)).toEqual(expected);
  expect(found.map((piece) => piece.text).join("")).toBe(text.normalize("NFC"));
});

test.each([
  ["@", ["Ana", "Ana Maria", ""]],
  ["look @a", ["Ana", "Ana Maria"]],
  ["look @mar", ["Ana Maria"]],
  ["@ana m", ["Ana Maria"]],
  // Enter now sends the comment.
  ["@ana ", null],
  ["@ana look", null],
  ["@ ", null],
  ["me@a", null],
  ["a", null],
  ["", null],
])("people offered for %s", (text, expected) => {
  const found = offered(text, text.length, PEOPLE);
  expect(found?.people.map(({ full_name }) => full_name) ?? null).toEqual(expected);
});
