// Pure: the form in which names are compared: without case, and with composed letters, since macOS may write `é` as two.

/** Must agree with `protocol::name::folded`. */
export const folded = (name: string): string =>
  name
    .toLowerCase()
    .replace(/[\ufe0e\ufe0f]/g, "")
    .replaceAll("ς", "σ")
    .normalize("NFC");

/** The form in which texts are searched: also without accents. Must agree with `protocol::name::searched`. */
export const searched = (text: string): string =>
  folded(text)
    .normalize("NFD")
    .replace(/[\u0300-\u036f]/g, "")
    .normalize("NFC");
