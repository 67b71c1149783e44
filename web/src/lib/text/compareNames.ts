// Pure: natural sort order, in which `reel2` comes before `reel10`.

import { searched } from "./folded";

/** Must agree with `protocol::name::natural_key`, which explains the encoding. */
function naturalKey(name: string): string {
  return searched(name).replace(/\d+/g, (number) => {
    const digits = number.replace(/^0+/, "");
    return `${"9".repeat(Math.floor(digits.length / 9))}${digits.length % 9}${digits}`;
  });
}

/** Compares numbers by value, and ignores case, accents and leading zeros. */
export function compareNames(a: string, b: string): number {
  const [one, other] = [naturalKey(a), naturalKey(b)];
  return Number(one > other) - Number(one < other);
}
