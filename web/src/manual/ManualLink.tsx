// Links from the web UI to the manual. They open a new tab, so that uploads continue.

import { SHELL } from "../app/strings";
import { withBase } from "../lib/basePath";

/** `page` is the path in the repository, which the link check of `xtask` verifies. */
export function ManualLink({ page, anchor }: { page: `docs/${string}.md`; anchor: string }) {
  const path = page.replace(/^docs(.*)md$/, "/manual$1html");
  return (
    <a href={withBase(`${path}#${anchor}`)} target="_blank" rel="noreferrer">
      {SHELL.learnMore}
    </a>
  );
}
