// The menu that archives, restores or verifies the originals of the project, card, bin or search that the library shows.

import { useMe } from "../access/api";
import { hasRole } from "../access/projectRole";
import type { Video } from "../api/types";
import { isArchived } from "../library/search/filter";
import type { View } from "../library/search/viewUrl";
import { ActionMenu } from "../ui/menus/ActionMenu";
import { selectionOf } from "./figures";
import { STORAGE as S } from "./strings";
import { useOriginalActions } from "./useOriginalActions";

export default function ViewActions({ view, videos: placed }: { view: View; videos: readonly Video[] }) {
  // The list has gaps where nothing is loaded.
  const videos = placed.filter(Boolean);
  const me = useMe().data;
  const selection = selectionOf(view);
  const has = (role: "manager" | "editor") => videos.some(({ project }) => hasRole(me, role, project));
  const { items, dialog, usesArchives } = useOriginalActions({
    selection: selection ?? {},
    name: S.inView,
    role: has("manager") ? "manager" : has("editor") ? "editor" : null,
    omitsVersions:
      Boolean(selection?.search?.includes("versions=newest")) && videos.some((it) => it.versions > 1),
    // Videos that aren't loaded yet may be archived too.
    ...(videos.some(isArchived) && { hasArchived: true }),
  });
  return (
    <>
      {selection && usesArchives && (
        <ActionMenu
          label={S.originalsOf(S.inView)}
          text={S.kinds.originals}
          icon="archive"
          down
          items={items}
        />
      )}
      {dialog}
    </>
  );
}
