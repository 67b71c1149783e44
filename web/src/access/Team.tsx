// The heading of the pages about the team, with links between them.

import "./access.css";
import type { ReactNode } from "react";
import { useMe } from "./api";
import { usePageTitle } from "../lib/hooks";
import { Link, usePath } from "../lib/router";
import { ACCESS } from "./strings";

const PAGES = [
  ["/account", "account"],
  ["/projects", "projects"],
  ["/people", "users"],
  ["/links", "links"],
  ["/trash", "trash"],
  ["/history", "activity"],
  ["/rules", "rules"],
  ["/webhooks", "webhooks"],
] as const;

export function Team({ title, children }: { title: string; children: ReactNode }) {
  const heading = usePageTitle(title);
  const path = usePath();
  const me = useMe().data;
  const isManager = me?.projects.some(({ level }) => level === "manager") ?? false;
  const canShare = me?.projects.some(({ level }) => level === "manager" || level === "editor") ?? false;
  const isShown = (name: (typeof PAGES)[number][1]) => {
    if (name === "trash" || name === "account") return true;
    if (name === "webhooks") return me?.is_admin || isManager;
    if (!me?.has_people) return name === "links" || name === "rules";
    if (name === "links" || name === "rules") return me.is_admin || canShare;
    return name === "projects" || me.is_admin || (name === "activity" && isManager);
  };
  return (
    <section className="page team">
      <div className="library-head">
        <h1 ref={heading} tabIndex={-1}>
          {title}
        </h1>
      </div>
      <nav className="team-pages" aria-label={ACCESS.menu}>
        {PAGES.filter(([, name]) => isShown(name)).map(([to, name]) => (
          <Link key={to} to={to} aria-current={path === to ? "page" : undefined}>
            {ACCESS[name]}
          </Link>
        ))}
      </nav>
      {children}
    </section>
  );
}
