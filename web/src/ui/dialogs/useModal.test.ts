import { expect, test } from "vitest";

const sources = import.meta.glob<string>(["../../**/*.{ts,tsx}", "!**/*.test.*", "!**/generated.ts"], {
  query: "?raw",
  import: "default",
  eager: true,
});

// The browser tests check the focus of each dialog that they open. This covers the others.
test("every dialog opens through useModal, which focuses its text field", () => {
  // The guest page has its own components.
  const team = Object.entries(sources).filter(([path]) => !path.startsWith("../../guest"));
  const dialogs = team.filter(([, text]) => /<dialog\b|role="(alert)?dialog"|\.showModal\(/.test(text));
  expect(dialogs.map(([path]) => path)).toContain("./Dialog.tsx");
  expect(dialogs.filter(([, text]) => !text.includes("useModal()")).map(([path]) => path)).toEqual([]);
});
