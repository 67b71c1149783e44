// Pure: reads the form with the settings of a project, and finds what was changed in it.

import { dayStart } from "../../library/search/filter";
import type { Project, ProjectChange } from "../../api/types";
import { dayText } from "../../lib/format";

const BYTES_PER_GB = 1_000_000_000;

/** The fields of the form. An empty one means no limit, as in the cluster, or none. */
export interface SettingsFields {
  quota_gb: string;
  copies: string;
  share: string;
  preset: string;
  /** Such as `2026-12-31`. */
  locked_until: string;
}

export function fieldsOf(project: Project): SettingsFields {
  const text = (value: number | null) => (value === null ? "" : String(value));
  return {
    quota_gb: text(project.quota_bytes && project.quota_bytes / BYTES_PER_GB),
    copies: text(project.copies),
    share: text(project.share),
    preset: project.preset ?? "",
    locked_until: project.locked_until ? dayText(project.locked_until) : "",
  };
}

/** Only the changed settings, since a lock that is sent again may count as shortened. */
export function changeOf(project: Project, fields: SettingsFields): ProjectChange {
  const old = fieldsOf(project);
  const change: ProjectChange = {};
  if (fields.quota_gb !== old.quota_gb)
    change.quota_bytes = Math.round(Number(fields.quota_gb) * BYTES_PER_GB);
  if (fields.copies !== old.copies) change.copies = Number(fields.copies);
  if (fields.share !== old.share) change.share = Number(fields.share);
  if (fields.preset !== old.preset) change.preset = fields.preset;
  // The day itself is locked too.
  const end = fields.locked_until === old.locked_until ? null : dayStart(fields.locked_until, 1);
  if (end) change.locked_until = new Date(end.getTime() - 1000).toISOString();
  return change;
}
