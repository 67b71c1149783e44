// Texts about cards.

import { texts } from "../../i18n/language";

export const CARD = texts("CARD", {
  title: "Card",
  /** Links to the other parts follow. */
  part: (number: number, total: number) => `Part ${number} of ${total} of this recording. Other parts:`,
} as const);
