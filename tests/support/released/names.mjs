// Checks that the commands, options, configuration keys and metrics of the last release still exist.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../process.mjs";
import { untilPasses } from "../wait.mjs";
import { assertDeliberate, baseline } from "./baseline.mjs";

const missing = (then, now) => [...new Set(then)].filter((name) => !now.includes(name));

/** Lists the options in a command's help: the short and the long name, and each value that the help lists. */
function options(help) {
  return help.split(/^(?= {2}-\w| {6}--)/m).flatMap((text) => {
    const [, short, long, value] = /^ {2}(?:(-\w), | {4})(--[\w-]+)( <)?/.exec(text) ?? [];
    const inline = /\[possible\s+values:\s([^\]]+)\]/.exec(text)?.[1].split(/,\s+/) ?? [];
    const described = text.match(/(?<=^ {10}- )[\w-]+/gm) ?? [];
    const names = [short, long].filter(Boolean).map((name) => (value ? `${name} VALUE` : name));
    return long ? [...names, ...[...inline, ...described].map((choice) => `${long} ${choice}`)] : [];
  });
}

export async function checkCommands(program) {
  const breaks = [];
  const [, ...pages] = baseline("help.txt").split(/^\$ /m);
  for (const page of pages) {
    const command = page.split("\n")[0].replace(/ --help$/, "");
    const help = await run(program, [...command.split(" ").slice(1), "--help"]).catch(() => undefined);

    if (help) breaks.push(...missing(options(page), options(help.stdout)).map((name) => `${command}: lost ${name}`));
    else breaks.push(`${command}: was removed`);
  }
  assertDeliberate("cli", breaks);
}

/** Lists the keys of a `cluster.toml`, including the optional ones, which are commented out. */
function configKeys(text) {
  const keys = [];
  let section;
  for (const [, heading, key] of text.matchAll(/^(?:# )?(?:\[+([\w.]+)\]+$|(\w+) = )/gm)) {
    if (heading) section = heading;
    else keys.push(`${section}.${key}`);
  }
  return keys;
}

/** Compares with the documented `cluster.toml`, whose keys a Rust test parses. */
export function checkConfigKeys() {
  const current = readFileSync(join(import.meta.dirname, "../../../cluster.toml"), "utf8");
  assertDeliberate("config", missing(configKeys(baseline("cluster.toml")), configKeys(current)));
}

/** Lists each metric with its type, and with the name of each of its labels. */
function metrics(text) {
  const types = text.match(/(?<=^# TYPE ).*/gm) ?? [];
  const labels = [...text.matchAll(/^(\w+)\{(.*)\}/gm)].flatMap(([, name, pairs]) =>
    [...pairs.matchAll(/(\w+)="/g)].map(([, label]) => `${name}{${label}}`),
  );
  return [...types, ...labels];
}

/** The node of `reader` must have the release's data, because some metrics need a pool, an archive or an alert. */
export function checkMetrics(reader) {
  const then = metrics(baseline("metrics.txt"));
  const hasAll = async () =>
    assertDeliberate("metrics", missing(then, metrics(String(await reader.bytes("/metrics")))));
  return untilPasses(hasAll, 60, 500);
}
