// Pure: the form for a pool's limits, and the change that it sends.

import type { Pool, PoolChange } from "../../api/types";

export interface LimitFields {
  /** Empty for no limit. */
  maxWorkers: string;
  /** `null` for all projects. */
  projects: readonly string[] | null;
  speechDemand: boolean;
}

export function fieldsOf({ max_workers, projects, speech_demand }: Pool): LimitFields {
  return { maxWorkers: String(max_workers ?? ""), projects, speechDemand: speech_demand };
}

/**
 * The fields that differ from `before`. Returns `null` if the selection of projects was changed to none, because the
 * API would take an empty list to mean all projects.
 */
export function changeOf(
  before: LimitFields,
  { maxWorkers, projects, speechDemand }: LimitFields,
): PoolChange | null {
  const change: PoolChange = {};
  if (speechDemand !== before.speechDemand) change.speech_demand = speechDemand;
  if (Number(maxWorkers) !== Number(before.maxWorkers)) change.max_workers = Number(maxWorkers);
  if (projects?.toSorted().join() !== before.projects?.toSorted().join()) {
    if (projects?.length === 0) return null;
    change.projects = [...(projects ?? [])];
  }
  return change;
}

/** Adds an item to a list, or removes it. */
export function toggled(list: readonly string[], item: string): string[] {
  return list.includes(item) ? list.filter((each) => each !== item) : [...list, item];
}
