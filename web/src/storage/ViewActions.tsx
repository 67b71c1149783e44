// The menu that archives, restores or verifies the originals of the project, card, bin or search that the library shows.

import { useMe } from "../access/api";
import { hasRole } from "../access/projectRole";
import type { Video } from "../api/types";
import { useCardOfFolder } from "../library/cards/queries";
import { isArchived } from "../library/search/filter";
import { DEFAULT_VIEW, type View } from "../library/search/viewUrl";
import { ActionMenu } from "../ui/menus/ActionMenu";
import { selectionOf } from "./figures";
import { STORAGE as S } from "./strings";
import { useOriginalActions } from "./useOriginalActions";

interface ViewActionsProps {
  view: View;
  videos: readonly Video[];
  isWholeFolder: boolean;
}

export default function ViewActions({ view, videos: placed, isWholeFolder }: ViewActionsProps) {
  // The list has gaps where nothing is loaded.
  const videos = placed.filter(Boolean);
  const me = useMe().data;
  // Unlike its folder, a card includes the sidecar files.
  const card = useCardOfFolder(view, videos);
  const wholeCard = isWholeFolder ? card : null;
  const selection = selectionOf(wholeCard ? { ...DEFAULT_VIEW, card: wholeCard.id } : view);
  const name = wholeCard?.name ?? S.inView;
  const has = (role: "manager" | "editor") => videos.some(({ project }) => hasRole(me, role, project));
  const { items, dialog, usesArchives } = useOriginalActions({
    selection: selection ?? {},
    name,
    role: has("manager") ? "manager" : has("editor") ? "editor" : null,
    omitsVersions:
      Boolean(selection?.search?.includes("versions=newest")) && videos.some((it) => it.versions > 1),
    // Videos that aren't loaded yet may be archived too.
    ...(videos.some(isArchived) && { hasArchived: true }),
  });
  return (
    <>
      {selection && usesArchives && (
        <ActionMenu label={S.originalsOf(name)} text={S.kinds.originals} icon="archive" down items={items} />
      )}
      {dialog}
    </>
  );
}
