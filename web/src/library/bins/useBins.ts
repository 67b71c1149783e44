// The bins as a tree, and what can be done with them.

import { useMemo } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useMe } from "../../access/api";
import { createBin, deleteBin, moveBin, renameBin } from "./api";
import { useFacets } from "../tags/queries";
import { messageOf } from "../../lib/errors";
import { notify } from "../../ui/notify";
import { deleteWithUndo, useDeletedIds } from "../../lib/undoableDelete";
import { BINS } from "./strings";
import { SHELL } from "../../app/strings";
import { binTree, flat, type PlacedBin } from "./binTree";

/** `all` has each bin followed by those in it. */
export function useBins(enabled = true) {
  const bins = useFacets(enabled).data?.bins;
  const projects = useMe().data?.projects;
  const hidden = useDeletedIds();
  return useMemo(() => {
    const tree = binTree(bins ?? [], projects, hidden);
    return { tree, all: flat(tree) };
  }, [bins, projects, hidden]);
}

export function useBinActions() {
  const client = useQueryClient();
  /** Returns `undefined` if the node rejects the change. */
  const run = async <T>(change: () => Promise<T>): Promise<T | undefined> => {
    try {
      const result = await change();
      await client.invalidateQueries({ queryKey: ["facets"] });
      return result;
    } catch (error) {
      notify(messageOf(error), { tone: "bad" });
      return undefined;
    }
  };
  const put = (bin: PlacedBin, parent: string | null, expected?: string) =>
    run(async () => {
      const moved = await moveBin(bin.id, parent, expected);
      void client.invalidateQueries({ queryKey: ["videos"] });
      return moved;
    });
  return {
    create: (bin: Parameters<typeof createBin>[0]) => run(() => createBin(bin)),
    rename: (bin: PlacedBin, name: string) => run(() => renameBin(bin.id, name)),
    /** `into`: `null` for the top. */
    async move(bin: PlacedBin, into: PlacedBin | null) {
      if (await put(bin, into?.id ?? null))
        notify(into ? BINS.moved(bin.name, into.path) : BINS.movedToTop(bin.name), {
          action: { name: SHELL.undo, run: () => void put(bin, bin.parent, into?.id ?? "none") },
        });
    },
    remove(bin: PlacedBin, onUndo: () => void) {
      deleteWithUndo({
        ids: [bin.id],
        send: deleteBin,
        text: bin.inner.length > 0 ? BINS.deletedWithInner(bin.name) : BINS.deleted(bin.name),
        undo: SHELL.undo,
        failed: BINS.deleteFailed,
        onUndo,
      });
    },
  };
}
