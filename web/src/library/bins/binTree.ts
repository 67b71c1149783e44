// Pure: arranges bins as a tree, and names each by its path, such as `Day 1 / A cam`.

import type { Bin } from "../../api/types";
import { compareNames } from "../../lib/text/compareNames";

export interface PlacedBin extends Bin {
  /** Names it among all bins, not only beside its neighbours. */
  path: string;
  /** The bins in it. */
  inner: readonly PlacedBin[];
}

/**
 * The bins at the top in alphabetical order, without `hidden` ones and all that is in those. Bins of two projects may
 * have the same name; the name of the project then tells them apart.
 */
export function binTree(
  bins: readonly Bin[],
  projects: readonly { id: string; name: string }[] = [],
  hidden: ReadonlySet<string> = new Set(),
): PlacedBin[] {
  const byParent = new Map<string | null, Bin[]>();
  for (const bin of bins) {
    if (hidden.has(bin.id)) continue;
    const parent = bin.parent ?? null;
    byParent.set(parent, [...(byParent.get(parent) ?? []), bin]);
  }
  const top = byParent.get(null) ?? [];
  const titleOf = ({ id, name, project }: Bin) => {
    const hasTwin = top.some((other) => other.id !== id && other.name === name);
    const home = hasTwin && projects.find((each) => each.id === project)?.name;
    return home ? `${name} (${home})` : name;
  };
  const place = (bin: Bin, path: string): PlacedBin => ({
    ...bin,
    path,
    inner: sorted(byParent.get(bin.id)).map((each) => place(each, `${path} / ${each.name}`)),
  });
  return sorted(top).map((bin) => place(bin, titleOf(bin)));
}

const sorted = (bins: readonly Bin[] = []) => bins.toSorted((a, b) => compareNames(a.name, b.name));

/** Each bin, followed by those in it. */
export function flat(tree: readonly PlacedBin[]): PlacedBin[] {
  return tree.flatMap((bin) => [bin, ...flat(bin.inner)]);
}

/** The bins into which `bin` can be moved: not those in it, nor where it is already. */
export function targetsOf(bin: PlacedBin, all: readonly PlacedBin[]): PlacedBin[] {
  const within = new Set(flat([bin]).map(({ id }) => id));
  return all.filter(({ id, project }) => !within.has(id) && id !== bin.parent && project === bin.project);
}
