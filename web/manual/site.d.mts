// The types that the tests in `src/manual` need.

import type { Section } from "../src/manual/search";

interface Page {
  source: string;
  url: string;
  html: string;
}

export function collect(): { pages: Page[]; files: { source: string; url: string }[] };
export function searchEntries(pages: Page[]): Section[];
