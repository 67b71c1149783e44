// Pure: the initials of a user's name.

/** `Ana Sá` gives `AS`, and `kim.lee@studio.example` gives `KL`. */
export function initials(name: string): string {
  const [first = "", ...others] = name.replace(/@.*/, "").match(/[\p{L}\p{N}][\p{L}\p{M}\p{N}'’-]*/gu) ?? [];
  return [first, others.at(-1) ?? ""]
    .map(([letter]) => letter)
    .join("")
    .toUpperCase();
}
