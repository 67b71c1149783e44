// The actions that archive, restore and verify originals, with their dialogs.

import { lazy, Suspense, useState } from "react";
import { useArchives, type Direction, type OriginalSelection } from "./api";
import { STORAGE as S } from "./strings";

const TransferDialog = lazy(() => import("./TransferDialog"));
const VerifyDialog = lazy(() => import("./VerifyDialog"));

export interface Originals {
  selection: OriginalSelection;
  /** Names the selection in the dialogs. */
  name: string;
  /** The user's highest role that applies to the whole selection. */
  role: "manager" | "editor" | null;
  /** Whether some are on the nodes, and whether some are only in archives. Leave these out if they are unknown. */
  hasLocal?: boolean;
  hasArchived?: boolean;
  /** Whether a video has other versions that may not be selected. */
  omitsVersions?: boolean;
}

/** `items` lists only the actions that the role allows. The caller renders `dialog`. */
export function useOriginalActions(originals: Originals) {
  const { selection, role, hasLocal = true, hasArchived } = originals;
  // A dialog keeps the selection with which it was opened.
  const [open, setOpen] = useState<(Originals & { action: Direction | "verify" }) | null>(null);
  const isManager = role === "manager";
  const archives = useArchives(isManager);
  const hasArchives = isManager && archives.length > 0;
  const offered = {
    archive: hasArchives && hasLocal,
    restore: role !== null && (hasArchived ?? hasArchives),
    verify: isManager || (role !== null && selection.videos !== undefined),
  };
  const items = (["archive", "restore", "verify"] as const)
    .filter((action) => offered[action])
    .map((action) => ({
      key: action,
      name: `${S.titles[action]}…`,
      run: () => setOpen({ ...originals, action }),
    }));
  const shared = {
    name: open?.name ?? "",
    isManager: open?.role === "manager",
    onClose: () => setOpen(null),
  };
  const dialog = open && (
    <Suspense fallback={null}>
      {open.action === "verify" ? (
        <VerifyDialog {...shared} target={{ selection: open.selection }} />
      ) : (
        <TransferDialog
          {...shared}
          direction={open.action}
          selection={open.selection}
          archives={archives}
          omitsVersions={open.omitsVersions ?? false}
        />
      )}
    </Suspense>
  );
  return { items, dialog, usesArchives: hasArchives || offered.restore };
}
