// The subclips of all videos, with search and sorting. The URL contains the view.

import "./subclip-list.css";
import { useEffect, useRef, useState } from "react";
import { useMe } from "../../access/api";
import { SHELL } from "../../app/strings";
import { useDebounced, usePageTitle } from "../../lib/hooks";
import { hasKeyboard } from "../../lib/keyboard";
import { Link, navigate, useSearch } from "../../lib/router";
import { useDeletedIds } from "../../lib/undoableDelete";
import { Icon } from "../../ui/Icon";
import { Select } from "../../ui/Select";
import { Failed, Notice } from "../../ui/states";
import { FILTERS } from "../search/strings";
import { LIBRARY } from "../strings";
import { usePlainKeys } from "../usePlainKeys";
import { SORTS, useSubclips } from "./api";
import { SUBCLIP_LIST as S } from "./strings";
import { SubclipList } from "./SubclipList";

function setParameter(name: string, value: string): void {
  const parameters = new URLSearchParams(location.search);
  if (value) parameters.set(name, value);
  else parameters.delete(name);
  navigate(`/subclips?${parameters}`.replace(/\?$/, ""), { replace: true });
}

export default function SubclipsPage() {
  const heading = usePageTitle(SHELL.pages.subclips);
  const parameters = new URLSearchParams(useSearch());
  const text = parameters.get("q") ?? "";
  const q = useDebounced(text.trim(), 80);
  const project = parameters.get("project") ?? "";
  const sort = SORTS.find((known) => known === parameters.get("sort")) ?? SORTS[0];
  const query = useSubclips({ q, project, sort });
  const projects = useMe().data?.projects ?? [];
  const hidden = useDeletedIds();
  const loaded = query.data?.pages.flatMap((page) => page.items) ?? [];
  const items = loaded.filter(({ id, clip }) => !hidden.has(id) && !hidden.has(clip.video_id));
  const total = (query.data?.pages.at(-1)?.total ?? 0) - (loaded.length - items.length);
  const isCurrent = query.isSuccess && !query.isPlaceholderData && q === text.trim();
  const isEmpty = isCurrent && total === 0 && !q && !project;

  const field = useRef<HTMLInputElement>(null);
  usePlainKeys(({ key }) => {
    if (key === "/") field.current?.focus();
    return key === "/";
  });
  // Enter moves the focus to the results, once they have arrived.
  const [isLeaving, setLeaving] = useState(false);
  useEffect(() => {
    if (!isLeaving || !isCurrent) return;
    document.querySelector<HTMLElement>(".cell a[tabindex='0']")?.focus();
    setLeaving(false);
  }, [isLeaving, isCurrent]);

  return (
    <section className="subclip-list">
      <div className="library-head">
        <h1 ref={heading} tabIndex={-1}>
          {SHELL.pages.subclips}
          <span className="library-count numeric" role="status">
            {query.data && !isEmpty && LIBRARY.subclips(total)}
          </span>
        </h1>
        {!isEmpty && (
          <search className="filters">
            <div className="search">
              <Icon name="search" />
              <input
                ref={field}
                type="search"
                aria-label={S.search}
                placeholder={S.searchable}
                value={text}
                spellCheck="false"
                autoComplete="off"
                onChange={(event) => setParameter("q", event.target.value)}
                onKeyDown={({ key }) => setLeaving(key === "Enter" || key === "ArrowDown")}
              />
            </div>
            {projects.length > 1 && (
              <Select
                aria-label={FILTERS.project}
                value={project}
                onChange={(event) => setParameter("project", event.target.value)}
              >
                <option value="">{S.allProjects}</option>
                {projects.map(({ id, name }) => (
                  <option key={id} value={id}>
                    {name}
                  </option>
                ))}
              </Select>
            )}
            <Select
              aria-label={LIBRARY.order}
              value={sort}
              onChange={(event) => setParameter("sort", event.target.value)}
            >
              {SORTS.map((each) => (
                <option key={each} value={each}>
                  {each === "source" ? S.bySource : LIBRARY.orders[each === "name" ? "filename" : each]}
                </option>
              ))}
            </Select>
          </search>
        )}
      </div>
      {items.length > 0 && (
        <SubclipList
          query={query}
          items={items}
          total={total}
          projects={project || projects.length < 2 ? undefined : projects}
        />
      )}
      {query.isError ? (
        <Failed what={S.loadFailed} error={query.error} onRetry={() => void query.refetch()} />
      ) : isEmpty ? (
        <Notice icon="subclip" title={S.empty}>
          <p>{hasKeyboard() ? S.emptyHint : S.emptyTouchHint}</p>
          <Link className="button" to="/">
            {SHELL.toLibrary}
          </Link>
        </Notice>
      ) : (
        query.data &&
        total === 0 && (
          <Notice icon="search" title={S.noMatches}>
            <p>{LIBRARY.noMatchesHint}</p>
          </Notice>
        )
      )}
    </section>
  );
}
