// The actions, the progress and the erase status of the card that the library shows.

import "./cards.css";
import { useState } from "react";
import { useQuery } from "@tanstack/react-query";
import { useMe } from "../../access/api";
import { usePermissions } from "../../access/permissions";
import { hasRole } from "../../access/projectRole";
import type { Video } from "../../api/types";
import { useChange } from "../../api/useChange";
import { useBulkProxies } from "../../editing/edit-proxies/useBulkProxies";
import { PULL } from "../../editing/pulls/strings";
import VideoPullDialog from "../../editing/pulls/VideoPullDialog";
import { LiveCardLine } from "../../render/estimates/CardLine";
import { Icon } from "../../ui/Icon";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { cardArchiveUrl } from "../api";
import { FOLDERS } from "../folders/strings";
import { cardQuery } from "../originals/api";
import { CardSafety } from "../originals/CardSafety";
import { isFootage } from "../parts";
import { inPlayOrder } from "../playOrder";
import { FILTERS } from "../search/strings";
import type { View } from "../search/viewUrl";
import { SELECTION } from "../selection/strings";
import { LIBRARY } from "../strings";

/** The items that the library lists. */
export interface ListedItems {
  view: View;
  /** Those that are loaded, with gaps. */
  videos: readonly Video[];
  total: number;
  /** Whether they are still those of the previous view. */
  isStale: boolean;
  load: (from: number, to: number) => Promise<readonly Video[] | null>;
}

/** Proxies and pulls apply to the listed videos, so a search narrows them. */
export function CardHeader({ card, view, videos, total, isStale, load }: ListedItems & { card: string }) {
  const projects = videos.flatMap(({ project }) => project);
  const can = usePermissions(projects);
  const canEdit = hasRole(useMe().data, "editor", view.project) && can.edit;
  // `CardSafety` loads it.
  const details = useQuery({ ...cardQuery(card), enabled: false }).data;

  const loadFootage = async () => {
    const all = await load(0, total);
    if (!all) throw new Error(LIBRARY.moreFailed);
    return inPlayOrder(all.filter(isFootage));
  };
  const proxies = useBulkProxies(projects, loadFootage);
  const { busy, run } = useChange();
  const [pulled, setPulled] = useState<readonly Video[] | null>(null);
  const hasFootage = videos.some(isFootage);

  return (
    <div className="card-header">
      <div className="card-actions">
        {hasFootage && can.download && (
          <ActionMenu
            label={SELECTION.proxies}
            text={SELECTION.proxies}
            icon="proxy"
            isPrimary
            down
            disabled={isStale || proxies.isBusy}
            items={proxies.items}
          />
        )}
        {hasFootage && can.originals && (
          <button
            className="button button-small"
            type="button"
            disabled={isStale}
            onClick={() => busy || void run(async () => setPulled(await loadFootage()))}
          >
            <Icon name="pull" />
            {PULL.open}
          </button>
        )}
        {canEdit && can.originals && (!view.folder || total > 0) && (
          <a className="button button-small" href={cardArchiveUrl(card, view.folder)} download>
            <Icon name="download" />
            {view.folder || !details?.is_camera_card ? FOLDERS.download : FILTERS.downloadCard}
          </a>
        )}
      </div>
      {/* A card is not found once the user can see none of its files. */}
      {total > 0 && <LiveCardLine card={card} canEdit={canEdit} />}
      {canEdit && <CardSafety key={card} id={card} />}
      {pulled && (
        <VideoPullDialog
          name={details?.name ?? SELECTION.videos(pulled.length)}
          videos={pulled}
          onClose={() => setPulled(null)}
        />
      )}
    </div>
  );
}
