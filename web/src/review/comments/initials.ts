// Pure: the initials in an author's avatar.

/** The first letters of the first and last words. For an email address, only the part before `@` counts. */
export function initials(name: string): string {
  const [first, ...others] = name.replace(/@.*/, "").match(/[\p{L}\p{N}][\p{L}\p{N}\p{M}'’]*/gu) ?? ["?"];
  return [first, ...others.slice(-1)]
    .map(([letter]) => letter)
    .join("")
    .toUpperCase();
}
