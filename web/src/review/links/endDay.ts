// Pure: the last day of a link as a field for dates has it, and as the moment at which the link ends.

import { dayStart } from "../../library/search/filter";
import { dayText } from "../../lib/format";

const DEFAULT_EXPIRY_MS = 30 * 86_400_000;

/** The last day of a new link. The node has the same default. */
export const defaultLastDay = () => dayText(new Date(Date.now() + DEFAULT_EXPIRY_MS).toISOString());

/** The end of that day here. An empty text, or one that is no day, has no end. */
export function endOf(day: string): string | null {
  return dayStart(day, 1)?.toISOString() ?? null;
}

/** The last day on which a link that ends at this moment is open. */
export function lastDay(endsAt: string | null): string {
  return endsAt === null ? "" : dayText(new Date(Date.parse(endsAt) - 1).toISOString());
}
