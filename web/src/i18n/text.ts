// The type of a translation of English texts.

export type Text<T> = T extends string
  ? string
  : T extends (...parameters: infer Parameters) => unknown
    ? (...parameters: Parameters) => string
    : { readonly [Key in keyof T]: Text<T[Key]> };
