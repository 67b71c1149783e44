// The words of a guest's page, in the language of the browser. Each language is one small file.

import { languageFor, replace } from "../../i18n/language";
import { TIME } from "../../i18n/time";
import { en } from "./en";

/** The same texts in another language. */
export type Words = Texts<typeof en>;
type Texts<T> = T extends string
  ? string
  : T extends (...parameters: infer Parameters) => string
    ? (...parameters: Parameters) => string
    : { readonly [Key in keyof T]: Texts<T[Key]> };

const LANGUAGES: Readonly<Record<string, () => Promise<{ default: Words }>>> = {
  de: () => import("./de"),
  fr: () => import("./fr"),
};

/** English until `loadWords` is done. */
export const W: Words = en;

/** If a language cannot be loaded, the words stay English. */
export async function loadWords(): Promise<void> {
  const language = languageFor(navigator.languages, Object.keys(LANGUAGES));
  const words = language && (await LANGUAGES[language]?.().catch(() => null))?.default;
  if (!words) return;
  replace(W, words);
  replace(TIME, words.time);
  document.documentElement.lang = language;
}
