// The frame of every settings page: the side navigation and the page's header.

import "./access.css";
import type { ReactNode } from "react";
import { loadPage } from "../app/routes";
import { Link, usePath } from "../lib/router";
import { Icon } from "../ui/Icon";
import { PageHeader, type PageHeaderProps } from "../ui/PageHeader";
import { Notice } from "../ui/states";
import { useMe, useProjects } from "./api";
import { settingsPages } from "./settingsPages";
import { ACCESS } from "./strings";

export function Settings({ children, ...header }: PageHeaderProps & { children: ReactNode }) {
  const path = usePath();
  const me = useMe().data;
  const pages = settingsPages(me, useProjects(me?.has_people === true && !me.is_admin).data?.items);
  const isForbidden = me?.has_people && !pages.some((page) => page.path === path);
  return (
    <div className="settings">
      <nav className="settings-nav" aria-label={ACCESS.menu}>
        <p aria-hidden="true">{ACCESS.menu}</p>
        {pages.map((page) => {
          // The navigation would disappear while the next page's code loads.
          const preload = () => void loadPage(page.path).catch(() => undefined);
          return (
            <Link
              key={page.path}
              to={page.path}
              aria-current={path === page.path ? "page" : undefined}
              onPointerEnter={preload}
              onFocus={preload}
            >
              <Icon name={page.icon} />
              {ACCESS[page.name]}
            </Link>
          );
        })}
      </nav>
      <div className="settings-page">
        <PageHeader {...(isForbidden ? { title: header.title } : header)} />
        {isForbidden ? (
          <Notice icon="info" title={ACCESS.forbidden}>
            <p>{ACCESS.forbiddenHint}</p>
          </Notice>
        ) : (
          children
        )}
      </div>
    </div>
  );
}
