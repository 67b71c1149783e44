// The author name for comments, stored in the browser since there are no accounts.

const KEY = "author";

export function author(): string {
  try {
    return localStorage.getItem(KEY) ?? "";
  } catch {
    return "";
  }
}

export function setAuthor(name: string) {
  try {
    localStorage.setItem(KEY, name.trim().slice(0, 80));
  } catch {
    // Without storage, the name must be typed each time.
  }
}
