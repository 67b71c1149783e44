// Names a transcript's language in the language of the web UI.

export function languageName(tag: string, locale: string = document.documentElement.lang || "en"): string {
  try {
    return new Intl.DisplayNames(locale, { type: "language" }).of(tag) ?? tag;
  } catch {
    // `Intl` refuses some tags that files can have.
    return tag;
  }
}
