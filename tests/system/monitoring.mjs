// Checks the Prometheus rules, the dashboard and the metrics of a node. Then breaks a small cluster, and looks whether
// a real Prometheus alerts.
//
//   node tests/system/monitoring.mjs PROGRAM [--quick]
//
// With --quick it breaks no cluster. Needs `prometheus` and `promtool`, see scripts/setup.sh.
//
// @setup test monitoring
// @args --quick

import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, renameSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { fetchJson, isOk, uploadRequest } from "../support/api.mjs";
import { readArguments } from "../support/arguments.mjs";
import { TestCluster, TestNode } from "../support/node.mjs";
import { freePort, run, start, temporaryFolder } from "../support/process.mjs";
import { eventually, until } from "../support/wait.mjs";
import { alerts, dashboard, rulesFile } from "../../scripts/monitoring.mjs";

const [{ quick }, program] = readArguments("monitoring.mjs PROGRAM [--quick]", { quick: false });
const root = fileURLToPath(new URL("../..", import.meta.url));
process.env.PATH = `${root}target/prometheus/usr/bin:${process.env.PATH}`;
const work = temporaryFolder("monitoring");
let failures = 0;
const complain = (text) => {
  failures += 1;
  console.error(`FAILED: ${text}`);
};

/** Series of one sample a minute. A number stays; a text is in the notation of promtool. */
const A = 'job="reelmesh", instance="a"';
const B = 'job="reelmesh", instance="b"';

/** For each alert, series with which it fires, and series with which it is silent, after `minutes`. */
const CASES = {
  ReelmeshNodeDown: {
    minutes: 5,
    fires: { [`up{${A}}`]: 1, [`up{${B}}`]: 0 },
    silent: { [`up{${A}}`]: 1, 'up{job="another"}': 0 },
  },
  ReelmeshNoLeader: {
    minutes: 5,
    fires: {
      [`reelmesh_raft_is_leader{${A}}`]: 0,
      [`reelmesh_raft_is_leader{${B}}`]: 0,
    },
    silent: {
      [`reelmesh_raft_is_leader{${A}}`]: 0,
      [`reelmesh_raft_is_leader{${B}}`]: 1,
    },
  },
  ReelmeshWorkerCannotPublish: {
    minutes: 10,
    // Every voter reports the worker, which causes one alert.
    fires: {
      [`reelmesh_worker_publish_problem{${A}, worker="w"}`]: 1,
      [`reelmesh_worker_publish_problem{${B}, worker="w"}`]: 1,
    },
    // The worker is switched off after three minutes.
    silent: { [`reelmesh_worker_publish_problem{${A}, worker="w"}`]: "1x3 0x7" },
  },
};

// The nodes check the other conditions themselves.
for (const [name, alert] of Object.entries(alerts)) {
  if (!alert.expr.includes("reelmesh_alert")) continue;
  const minutes = Number.parseInt(alert.for, 10) * { m: 1, h: 60, d: 1440 }[alert.for.at(-1)] + 1;
  const series = `reelmesh_alert{${A}, name="${name}", subject="a"}`;
  CASES[name] = { minutes, fires: { [series]: 3 }, silent: { [series]: 0 } };
}

/** Runs `promtool` and complains with its output if it fails. */
const promtool = (what, args, input) => {
  const { status, stdout, stderr, error } = spawnSync("promtool", args, {
    input,
    encoding: "utf8",
  });
  if (error)
    throw new Error("promtool is missing; run scripts/setup.sh monitoring", {
      cause: error,
    });
  // `check metrics` ends with 0 in spite of some complaints.
  if (status !== 0 || (args[1] === "metrics" && stderr)) complain(`${what}: ${stdout}${stderr}`);
  else console.log(`ok: ${what}`);
};

const testRules = () => {
  const rules = join(root, "monitoring/reelmesh.rules.yml");
  promtool("the rules are valid", ["check", "rules", rules]);
  for (const name of Object.keys(alerts)) if (!CASES[name]) complain(`${name} has no series in this test`);
  const files = Object.entries(CASES).map(([name, { minutes, ...series }]) => {
    const tests = Object.entries(series).map(([kind, values]) => ({
      name: `${name} ${kind}`,
      interval: "1m",
      input_series: Object.entries(values).map(([series, value]) => ({
        series,
        values: typeof value === "number" ? `${value}x${minutes}` : value,
      })),
      promql_expr_test: [
        {
          expr: `count(ALERTS{alertname="${name}", alertstate="firing"}) or vector(0)`,
          eval_time: `${minutes}m`,
          exp_samples: [{ labels: "{}", value: kind === "silent" ? 0 : 1 }],
        },
      ],
    }));
    // Without the other rules, which would be evaluated for each minute of two days too.
    const rule = join(work, `${name}.yml`);
    writeFileSync(rule, rulesFile({ [name]: alerts[name] }));
    // JSON is YAML too.
    const file = join(work, `${name}.json`);
    writeFileSync(file, JSON.stringify({ rule_files: [rule], evaluation_interval: "1m", tests }));
    return file;
  });
  promtool("each alert fires when it must, and only then", ["test", "rules", ...files]);
};

/** Names of our metrics in `text`, without what Prometheus appends to the name of a histogram. */
const metricsIn = (text) =>
  new Set(
    [...text.matchAll(/\b(?:reelmesh|http_server)_[a-z_]+/g)].map(([name]) =>
      name.replace(/_(bucket|count|sum)$/, ""),
    ),
  );

const testMetrics = async () => {
  const node = await TestNode.create(program, "monitored");
  await node.start();
  const answer = await (await fetch(`${node.url}/metrics`)).text();
  await node.stop();
  promtool("the metrics of a node are well-formed", ["check", "metrics"], answer);
  // A node leaves out what has not happened yet, such as an upload.
  const source = readFileSync(join(root, "node/telemetry/src/metrics.rs"), "utf8");
  const known = metricsIn(answer + source);
  const expressions = [
    ...Object.values(alerts).map(({ expr }) => expr),
    ...dashboard.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr)),
  ];
  const unknown = [...metricsIn(expressions.join("\n"))].filter((name) => !known.has(name));
  if (unknown.length > 0) complain(`no node has these metrics: ${unknown.join(", ")}`);
  else console.log("ok: nodes have all metrics of the rules and the dashboard");
};

/** Starts a Prometheus that reads `nodes` every two seconds, and returns its URL. */
const startPrometheus = async (nodes, names) => {
  const address = `127.0.0.1:${await freePort()}`;
  const soon = names.map((name) => [name, { ...alerts[name], for: "8s" }]);
  writeFileSync(join(work, "rules.yml"), rulesFile(Object.fromEntries(soon)));
  const config = {
    global: { scrape_interval: "2s", evaluation_interval: "2s" },
    rule_files: [join(work, "rules.yml")],
    scrape_configs: [
      {
        job_name: "reelmesh",
        static_configs: [{ targets: nodes.map(({ http }) => http) }],
      },
    ],
  };
  writeFileSync(join(work, "prometheus.yml"), JSON.stringify(config));
  start("prometheus", [
    `--config.file=${join(work, "prometheus.yml")}`,
    `--storage.tsdb.path=${join(work, "data")}`,
    `--web.listen-address=${address}`,
  ]);
  await until("Prometheus is ready", () => isOk(`http://${address}/-/ready`));
  return `http://${address}`;
};

/** A node whose data folder is a file system of its own, which is gone with the node. Needs root. */
const onSmallDisk = (node) => {
  const mount = 'mount -t tmpfs -o size=256m tmpfs "$0" && exec "$@"';
  mkdirSync(node.data);
  node.through = ["unshare", "--mount", "--propagation", "private", "sh", "-c", mount, node.data];
};

const breakCluster = async () => {
  const cluster = await TestCluster.create(program, ["a", "b", "c"], '[limits]\ndisk_reserve = "1MiB"');
  const [a, b, c] = cluster.nodes;
  const hasDisk = spawnSync("unshare", ["--mount", "true"]).status === 0;
  if (hasDisk) onSmallDisk(c);
  await cluster.form();
  await a.encoders();

  /** How each alert is caused, and the node that it names. The last ones take the cluster apart. */
  const faults = {
    ReelmeshJobsFail: async () => {
      for (let index = 0; index < 8; index += 1) {
        const body = `not a video ${index}`;
        await fetch(`${a.url}/api/v1/uploads`, uploadRequest(`${index}.mov`, body.length, body));
      }
    },
    ReelmeshDiskNearlyFull:
      hasDisk &&
      (() => {
        const folder = `/proc/${c.child.pid}/root${c.data}`;
        const { bavail, bsize } = statfsSync(folder);
        writeFileSync(join(folder, "filler"), Buffer.alloc(bavail * bsize - (8 << 20)));
        return c;
      }),
    // As if its storage were not mounted.
    ReelmeshOriginDown: () => {
      const origin = join(cluster.folder, "origin");
      renameSync(origin, `${origin}-away`);
      mkdirSync(origin);
      return a;
    },
    ReelmeshNodeDown: async () => {
      await c.kill();
      return c;
    },
    ReelmeshNoLeader: () => b.kill(),
  };
  const names = Object.keys(faults);
  const url = await startPrometheus(cluster.nodes, names);
  const isFiring = async (name, node) => {
    const { data } = await fetchJson(`${url}/api/v1/alerts`);
    const found = data.alerts.filter(({ labels, state }) => labels.alertname === name && state === "firing");
    const broken = found.find(({ annotations }) => /error|no value/.test(annotations.summary));
    if (broken) complain(`${name} has a broken text: ${broken.annotations.summary}`);
    return found.some(({ labels }) => !node || labels.instance === node.http);
  };
  const hasSamples = async () => {
    const query = encodeURIComponent('count_over_time(reelmesh_jobs{state="failed"}[1m]) > 10');
    return (await fetchJson(`${url}/api/v1/query?query=${query}`)).data.result.length === 3;
  };
  await until("Prometheus has read the nodes for 20 s", hasSamples, 60);
  for (const [name, cause] of Object.entries(faults)) {
    if (!cause) {
      console.log(`!! SKIPPED: ${name} needs root`);
      continue;
    }
    // The disk of this machine may be nearly full too, and on a busy machine a node may answer late.
    const isSilent = async () => name === "ReelmeshDiskNearlyFull" || !(await isFiring(name));
    if (!(await eventually(isSilent, 60, 250))) complain(`${name} fires without a cause`);
    const since = performance.now();
    const node = await cause();
    await until(`${name} fires`, () => isFiring(name, node), 120, 250).then(
      () => console.log(`ok: ${name} fires after ${Math.round((performance.now() - since) / 1000)} s`),
      (error) => complain(error.message),
    );
  }
};

await run(process.execPath, [join(root, "scripts/monitoring.mjs"), "--check"]).catch(({ stderr }) =>
  complain(stderr),
);
testRules();
await testMetrics();
if (!quick) await breakCluster();
process.exit(failures > 0 ? 1 : 0);
