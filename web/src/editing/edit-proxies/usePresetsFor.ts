// The presets of edit proxies, with the one of the project first: a menu begins there.

import { useProjects } from "../../access/api";
import { usePresets } from "./api";
import type { Preset } from "../../api/types";

const NONE: readonly Preset[] = [];

/** `projects`: those of the videos. The preset comes first only if all of them have the same. */
export function usePresetsFor(projects: readonly string[]) {
  const presets = usePresets().data?.items ?? NONE;
  const all = useProjects().data?.items ?? [];
  const names = new Set(projects.map((project) => all.find(({ id }) => id === project)?.preset));
  const [name] = names;
  const usual = names.size === 1 ? presets.find((preset) => preset.name === name) : undefined;
  return {
    /** The name of the project's own preset. */
    usual: usual?.name ?? null,
    presets: usual ? [usual, ...presets.filter((preset) => preset !== usual)] : presets,
  };
}
