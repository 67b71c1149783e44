// What this device remembers of a review. Without storage, it is remembered until the page is closed.

const PREFIX = "reelmesh-review:";
const NAME = `${PREFIX}name`;
const meanwhile = new Map<string, string>();

function read(key: string): string | null {
  try {
    return localStorage.getItem(key) ?? meanwhile.get(key) ?? null;
  } catch {
    return meanwhile.get(key) ?? null;
  }
}

function write(key: string, value: string | null) {
  if (value === null) meanwhile.delete(key);
  else meanwhile.set(key, value);
  try {
    if (value === null) localStorage.removeItem(key);
    else localStorage.setItem(key, value);
  } catch {
    // Blocked or full.
  }
}

/** The name beside what this person writes, for all links. */
export const readName = () => read(NAME) ?? "";
export const saveName = (name: string) => write(NAME, name);

/** A value of one link. `null` if there is none, or if it cannot be read. */
export function load<T>(link: string, what: string): T | null {
  try {
    return JSON.parse(read(`${PREFIX}${link}:${what}`) ?? "null") as T | null;
  } catch {
    return null;
  }
}

export function store(link: string, what: string, value: unknown) {
  write(`${PREFIX}${link}:${what}`, value === null ? null : JSON.stringify(value));
}
