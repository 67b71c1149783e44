// Replaces the deadlines in a snapshot with checks, because downtime and restores postpone them.

/** From format level 5, the time for which a single node was stopped doesn't count towards these. */
const DEADLINES = new Set(["kept_until", "locked_until", "due_at"]);

/** An upper limit for the age of a release's backup when it was restored for `restored.json`. */
const BACKUP_AGE_MS = 3600 * 1000;

/** Copies `snapshot`, and replaces each deadline with the result of `replace(key, date)`. */
const mapDeadlines = (snapshot, replace) =>
  JSON.parse(JSON.stringify(snapshot), (key, value) => (DEADLINES.has(key) && value ? replace(key, value) : value));

/** Accepts `date`, postponed by at most the time since the last entry in the snapshot's audit log. */
function postponed(snapshot, date) {
  const entries = snapshot.level5 ? snapshot.history : Object.values(snapshot["audit log"] ?? {});
  if (entries.length === 0) return date;

  const recorded = Math.max(...entries.map(({ at }) => Date.parse(at)));
  return (found) => {
    const delay = Date.parse(found) - Date.parse(date);
    return delay >= 0 && delay <= Date.now() - recorded + BACKUP_AGE_MS;
  };
}

export const afterDowntime = (snapshot) => mapDeadlines(snapshot, (_, date) => postponed(snapshot, date));

/**
 * A restore also gives the trash a whole new period. 585cf39e adds the age of the backup to that period, so a correct
 * date can be earlier than the recorded one by that much.
 */
export function afterRestore(snapshot) {
  const tolerance = snapshot.level5 ? BACKUP_AGE_MS : 0;
  const restarted = (date) => (found) => Date.parse(found) >= Date.parse(date) - tolerance;
  return mapDeadlines(snapshot, (key, date) => (key === "kept_until" ? restarted(date) : postponed(snapshot, date)));
}
