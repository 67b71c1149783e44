// Texts about cards.

import { texts } from "../../i18n/language";

export const CARD = texts("CARD", {
  title: "Uploaded from",
  /** Links to the other parts follow. */
  part: (number: number, total: number) => `Spanned clip, part ${number} of ${total}. Other parts:`,
} as const);
