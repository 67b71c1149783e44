// Pure: plurals and digit grouping by the rules of a language.

export interface Numbers {
  /** Formats `12345` as `12,345`. */
  grouped: (value: number) => string;
  /** Chooses the singular or the plural. English and German use the singular for 1, French for 0 and 1. */
  plural: (value: number, one: string, other: string) => string;
  /** Formats `3` and `frame` as `3 frames`. Give `other` if the plural is not the singular with an s. */
  count: (value: number, one: string, other?: string) => string;
}

const cache = new Map<string, Numbers>();

/** The `Intl` objects are created on first use, because loading their locale data is slow on phones. */
export function numbersFor(locale: string): Numbers {
  const cached = cache.get(locale);
  if (cached) return cached;
  let format: Intl.NumberFormat | undefined;
  let rules: Intl.PluralRules | undefined;
  const grouped = (value: number) => {
    if (value < 1000) return String(value);
    format ??= new Intl.NumberFormat(locale);
    return format.format(value);
  };
  const plural = (value: number, one: string, other: string) => {
    rules ??= new Intl.PluralRules(locale);
    return rules.select(value) === "one" ? one : other;
  };
  const count = (value: number, one: string, other = `${one}s`) =>
    `${grouped(value)} ${plural(value, one, other)}`;
  const numbers = { grouped, plural, count };
  cache.set(locale, numbers);
  return numbers;
}
