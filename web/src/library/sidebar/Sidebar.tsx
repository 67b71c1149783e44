// The library's sidebar: fixed views, saved searches, projects with their folders, and bins.

import "./sidebar.css";
import { useEffect } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useMe } from "../../access/api";
import type { Video } from "../../api/types";
import { useDebounced } from "../../lib/hooks";
import { useFacets } from "../tags/queries";
import { ACCESS } from "../../access/strings";
import { LABELS } from "../tags/strings";
import { LIBRARY } from "../strings";
import { SIDEBAR as P } from "./strings";
import { Bins } from "../bins/Bins";
import { LIBRARY_DROP } from "../folders/fileDrop";
import { FolderTree } from "../folders/FolderTree";
import { changeLabels } from "../tags/labels";
import { PlaceLink } from "./SidebarLink";
import { SavedSearches } from "../search/SavedSearches";
import { Storages } from "./ExternalStorage";
import { hasRole } from "../../access/projectRole";
import { cardsBehind } from "./cards";
import { useMove } from "../move/useMove";
import { daysAgo, DEFAULT_VIEW, urlOf, type View } from "../search/viewUrl";

export interface PlacesProps {
  view: View;
  /** The loaded videos, of which some may be dragged here. */
  videos: readonly Video[];
  onChange: (part: Partial<View>) => void;
}

export default function Places({ view, videos, onChange }: PlacesProps) {
  const client = useQueryClient();
  const { move, moveDialog } = useMove();
  const facets = useFacets().data;
  const cards = facets?.cards ?? [];
  const { data: me, isFetched } = useMe();
  // The sections below the projects wait for them, so that they don't move.
  const hasLoadedProjects = me !== undefined || isFetched;
  const person = me?.person;
  // No event reports a new card, but its videos name it.
  const behind = useDebounced(facets ? cardsBehind(videos, cards) : "", 500);
  useEffect(() => {
    if (behind) void client.invalidateQueries({ queryKey: ["facets"] });
  }, [behind, client]);
  const at = (part: Partial<View>) =>
    urlOf({ ...DEFAULT_VIEW, sort: view.sort, layout: view.layout, ...part });
  const week = daysAgo(6, Date.now());
  const here = urlOf(view);
  const dragged = (ids: readonly string[]) => videos.filter(({ id }) => ids.includes(id));
  return (
    <nav aria-label={P.label}>
      <ul>
        <li>
          <PlaceLink to={at({})} here={here} icon="grid" name={LIBRARY.title} drops={[LIBRARY_DROP]} />
        </li>
        <li>
          <PlaceLink to={at({ from: week })} here={here} icon="clock" name={P.week} />
        </li>
        {person && (
          <li>
            <PlaceLink to={at({ waits_for: "me" })} here={here} icon="check" name={LIBRARY.waiting} />
          </li>
        )}
        <li>
          <PlaceLink to={at({ status: "failed" })} here={here} icon="alert" name={LIBRARY.failed} />
        </li>
        {hasRole(me, "editor") && (
          <>
            <li>
              <PlaceLink to="/rules" here={here} icon="proxy" name={P.proxyRules} />
            </li>
            <li>
              <PlaceLink to="/import" here={here} icon="queue" name={P.importTimeline} />
            </li>
          </>
        )}
        {hasRole(me, "reviewer") && (
          <li>
            <PlaceLink to="/trash" here={here} icon="trash" name={ACCESS.trash} />
          </li>
        )}
      </ul>
      <SavedSearches view={view} here={here} searches={facets?.searches ?? []} />
      <FolderTree view={view} urlAt={at} videosOf={dragged} onMoveToProject={move} />
      {hasLoadedProjects && (
        <Bins
          here={here}
          chosen={view.bin}
          project={view.project}
          isLoaded={facets !== undefined}
          urlOfBin={(bin) => at({ bin })}
          onChoose={(bin) => onChange({ bin })}
          onVideos={(ids, bin) => {
            const change = { kind: "bin", value: bin.id, add: true } as const;
            void changeLabels(client, dragged(ids), [change], (number) => LABELS.binAdded(number, bin.name));
          }}
        />
      )}
      {hasLoadedProjects && <Storages here={here} urlOfFolder={(folder) => at({ folder })} />}
      {moveDialog}
    </nav>
  );
}
