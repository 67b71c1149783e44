// The setting for single-letter shortcuts. Users of speech input can limit them to the focused component (WCAG 2.1.4).

const KEY = "reelmesh-single-keys";

export function keysEverywhere(): boolean {
  try {
    return localStorage.getItem(KEY) !== "focused";
  } catch {
    // Storage is blocked: use the default.
    return true;
  }
}

export function setKeysEverywhere(everywhere: boolean) {
  try {
    if (everywhere) localStorage.removeItem(KEY);
    else localStorage.setItem(KEY, "focused");
  } catch {
    // Storage is blocked: the setting cannot be saved.
  }
}
