// The texts of the team UI, by language and the name of their object. Load this file with Vite's `runnerImport`.

export { default as de } from "../../src/i18n/de";
export { default as fr } from "../../src/i18n/fr";
export const en = Object.assign(
  {},
  ...Object.values(import.meta.glob("../../src/**/strings.ts", { eager: true })),
);
