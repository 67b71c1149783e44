// The headings of a page and of its sections, each with a description and actions.

import "./styles/page.css";
import { useId, type ReactNode } from "react";
import { usePageTitle } from "../lib/hooks";
import { Link } from "../lib/router";
import { Icon } from "./Icon";

interface HeaderProps {
  title: string;
  hint?: ReactNode;
  actions?: ReactNode;
}

export interface PageHeaderProps extends HeaderProps {
  /** The page that this one belongs to. */
  parent?: { name: string; to: string };
}

/** Also sets the document's title. */
export function PageHeader({ title, hint, actions, parent }: PageHeaderProps) {
  const heading = usePageTitle(title);
  return (
    <div className="page-header">
      <div>
        {parent && (
          <Link className="page-parent" to={parent.to}>
            <Icon name="chevronLeft" />
            {parent.name}
          </Link>
        )}
        <h1 ref={heading} tabIndex={-1}>
          {title}
        </h1>
        {hint && <p className="hint">{hint}</p>}
      </div>
      {actions}
    </div>
  );
}

export function Section({ title, hint, actions, children }: HeaderProps & { children: ReactNode }) {
  const id = useId();
  return (
    <section className="page-section" aria-labelledby={id}>
      <div className="page-header">
        <div>
          <h2 id={id}>{title}</h2>
          {hint && <p className="hint">{hint}</p>}
        </div>
        {actions}
      </div>
      {children}
    </section>
  );
}

/** One setting in a `.settings-card`: its name and description on the left, its control on the right. */
export function SettingRow({
  title,
  hint,
  children,
}: Omit<HeaderProps, "actions"> & { children: ReactNode }) {
  return (
    <div className="setting-row">
      <div>
        <h3>{title}</h3>
        {hint && <p className="hint">{hint}</p>}
      </div>
      {children}
    </div>
  );
}
