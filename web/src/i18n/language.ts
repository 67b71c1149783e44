// Texts in the language of the browser. Each feature has its English texts. Every other language is one script,
// which is loaded before the page is drawn.

/** Texts by the name of their object. Each subject types its own in `translation.ts`. */
export type Pack = Record<string, object>;

const LANGUAGES: Record<string, () => Promise<{ default: Pack }>> = {
  de: () => import("./de"),
  fr: () => import("./fr"),
};

const registered = new Map<string, object>();
let pack: Pack | null = null;

/** Registers English texts, and returns them in the language of the page, also if that is loaded later. */
export function texts<T extends object>(name: string, english: T): T {
  registered.set(name, english);
  const translated = pack?.[name];
  if (translated) replace(english, translated);
  return english;
}

/** Pure: the first language of the browser that there is; `null` for English. */
export function languageFor(wanted: readonly string[], known: readonly string[]): string | null {
  for (const tag of wanted) {
    const language = tag.toLowerCase().split("-")[0] ?? "";
    if (language === "en") return null;
    if (known.includes(language)) return language;
  }
  return null;
}

/** Replaces all texts by those in the language of the browser. If that cannot be loaded, they stay English. */
export async function loadLanguage(): Promise<void> {
  const language = languageFor(navigator.languages, Object.keys(LANGUAGES));
  if (language === null) return;
  try {
    pack = (await LANGUAGES[language]?.())?.default ?? null;
  } catch {
    return;
  }
  for (const [name, english] of registered) replace(english, pack?.[name] ?? {});
  document.documentElement.lang = language;
}

/** Pure but for its first argument, whose texts it replaces in place: other modules hold on to the objects. */
export function replace(english: object, translated: object) {
  for (const [key, value] of Object.entries(translated)) {
    const old = (english as Record<string, unknown>)[key];
    if (typeof old === "object" && old !== null) replace(old, value as object);
    else (english as Record<string, unknown>)[key] = value;
  }
}
