// Pure: the heading of a view of the library.

import type { Facets, Me } from "../../api/types";
import { projectsOf } from "../folders/projects";
import { LIBRARY } from "../strings";
import type { View } from "./viewUrl";

/** The most specific place wins, also during a search within it. */
export function titleOf(
  view: View,
  facets?: Pick<Facets, "bins" | "cards">,
  me?: Pick<Me, "has_people" | "projects">,
  folderName = "…",
) {
  const nameIn = (all: readonly { id: string; name: string }[] | undefined, id: string | null) =>
    id && (all?.find((each) => each.id === id)?.name ?? "…");
  return (
    nameIn(facets?.bins, view.bin) ||
    view.folder?.split("/").at(-1) ||
    nameIn(facets?.cards, view.card) ||
    (view.in_folder && folderName) ||
    nameIn(me && projectsOf(me), view.project) ||
    (view.q && LIBRARY.results) ||
    (view.waits_for === "me" && LIBRARY.waiting) ||
    (view.status === "failed" && LIBRARY.failed) ||
    LIBRARY.title
  );
}
