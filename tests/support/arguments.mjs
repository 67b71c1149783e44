// Reads the arguments of a script.

import { parseArgs } from "node:util";

/**
 * Returns the options (`--name VALUE`) and the positional arguments. An option has the type of its default: text,
 * number, boolean (without VALUE) or list (may be repeated). If one of the words before the first bracket of `usage` is
 * missing, this prints `usage` and ends the script.
 */
export const readArguments = (usage, defaults = {}) => {
  const kinds = Object.entries(defaults).map(([name, value]) => [
    name,
    { type: typeof value === "boolean" ? "boolean" : "string", multiple: Array.isArray(value) },
  ]);
  const { values, positionals } = parseArgs({
    options: Object.fromEntries(kinds),
    allowPositionals: true,
    strict: false,
  });
  const required = usage.split(/ \[/)[0].split(" ").slice(1);
  if (positionals.length < required.length) {
    console.error(`usage: ${usage}`);
    process.exit(2);
  }
  const read = ([name, value]) => [name, typeof defaults[name] === "number" ? Number(value) : value];
  return [{ ...defaults, ...Object.fromEntries(Object.entries(values).map(read)) }, ...positionals];
};
