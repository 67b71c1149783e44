// The theme setting. `restore.js` applies it when a page loads, and `tokens.css` has the colours.

export const THEMES = ["system", "light", "dark"] as const;
export type Theme = (typeof THEMES)[number];

export function currentTheme(): Theme {
  return THEMES.find((theme) => theme === document.documentElement.dataset["theme"]) ?? "system";
}

export function setTheme(theme: Theme) {
  document.documentElement.dataset["theme"] = theme;
  try {
    localStorage.setItem("reelmesh-theme", theme);
  } catch {
    // Storage is blocked: the theme lasts until the page is reloaded.
  }
}
