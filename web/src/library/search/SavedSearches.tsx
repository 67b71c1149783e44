// Saved searches in the column of places, and the form that saves the current one.

import { useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useMe } from "../../access/api";
import { deleteSearch, saveSearch } from "./api";
import type { SavedSearch } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { notify } from "../../ui/notify";
import { deleteWithUndo, useDeletedIds } from "../../lib/undoableDelete";
import { SEARCHES as S } from "../sidebar/strings";
import { SHELL } from "../../app/strings";
import { Icon } from "../../ui/Icon";
import { hasRole } from "../../access/projectRole";
import { NameForm } from "../sidebar/NameForm";
import { PlaceLink } from "../sidebar/SidebarLink";
import { countFilters, DEFAULT_VIEW, parseView, urlOf, type View } from "./viewUrl";

interface SavedSearchesProps {
  view: View;
  /** The address of the current view. */
  here: string;
  searches: readonly SavedSearch[];
}

export function SavedSearches({ view, here, searches }: SavedSearchesProps) {
  const client = useQueryClient();
  const me = useMe().data;
  const hidden = useDeletedIds();
  const [isNaming, setNaming] = useState(false);
  const mayEdit = (project?: string) => hasRole(me, "editor", project);
  const urlOfSearch = ({ query }: SavedSearch) => urlOf({ ...parseView(query), layout: view.layout });
  const shown = searches.filter(({ id }) => !hidden.has(id));
  // An open folder is not a search. Offering to save it would move the folder tree under the pointer.
  const isSearch = view.q !== "" || countFilters({ ...view, project: null, in_folder: null }) > 0;
  const isKnown = shown.some((search) => urlOfSearch(search) === here);
  const maySave = isSearch && !isKnown && mayEdit();
  const save = async (name: string) => {
    const query = urlOf({ ...view, layout: DEFAULT_VIEW.layout }).replace(/^\/\??/, "");
    const project = view.project !== null && mayEdit(view.project) ? view.project : null;
    try {
      await saveSearch({ name, query, project });
      await client.invalidateQueries({ queryKey: ["facets"] });
      setNaming(false);
      return true;
    } catch (error) {
      notify(messageOf(error), { tone: "bad" });
      return false;
    }
  };
  if (shown.length === 0 && !maySave) return null;
  return (
    <>
      <div className="places-head">
        <h2>{S.title}</h2>
      </div>
      <ul>
        {shown.map((search) => (
          <li key={search.id} className="bin-row">
            <PlaceLink to={urlOfSearch(search)} here={here} icon="search" name={search.name} />
            {mayEdit(search.project) && (
              <span className="menu">
                <button
                  className="icon-button"
                  type="button"
                  aria-label={S.delete(search.name)}
                  title={S.delete(search.name)}
                  onClick={() =>
                    deleteWithUndo({
                      ids: [search.id],
                      send: deleteSearch,
                      text: S.deleted(search.name),
                      undo: SHELL.undo,
                      failed: S.deleteFailed,
                    })
                  }
                >
                  <Icon name="cancel" />
                </button>
              </span>
            )}
          </li>
        ))}
      </ul>
      {maySave &&
        (isNaming ? (
          <NameForm label={S.name} action={S.save} onSave={save} onCancel={() => setNaming(false)} />
        ) : (
          <button className="button button-small button-quiet" type="button" onClick={() => setNaming(true)}>
            {S.saveThis}
          </button>
        ))}
    </>
  );
}
