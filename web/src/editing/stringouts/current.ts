// The current string-out of each project: the one that was last opened or added to in this browser.

import type { Stringout } from "../../api/types";

const PREFIX = "reelmesh-stringout:";

export function currentStringout(project: string): string | null {
  try {
    return localStorage.getItem(PREFIX + project);
  } catch {
    return null;
  }
}

export function setCurrentStringout({ id, project }: Pick<Stringout, "id" | "project">): void {
  try {
    localStorage.setItem(PREFIX + project, id);
  } catch {
    // Storage is blocked, so the user is asked each time.
  }
}
