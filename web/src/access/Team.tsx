// The frame of the review links and proxy rules, which are settings, and of the trash, which is part of the library.

import type { ReactNode } from "react";
import { SHELL } from "../app/strings";
import { usePath } from "../lib/router";
import { PageHeader } from "../ui/PageHeader";
import { Settings } from "./Settings";

export function Team({ title, children }: { title: string; children: ReactNode }) {
  if (usePath() !== "/trash") return <Settings title={title}>{children}</Settings>;
  return (
    <div className="team team-alone">
      <PageHeader title={title} parent={{ name: SHELL.pages.library, to: "/" }} />
      {children}
    </div>
  );
}
