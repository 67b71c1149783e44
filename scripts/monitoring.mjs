// Writes the Prometheus rules and the Grafana dashboard in `monitoring`. The alerts are in alerts.json, which the nodes
// read too.
//
//   node scripts/monitoring.mjs [--check]
//
// With --check it only says whether the files are up to date.

import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

const folder = new URL("../monitoring/", import.meta.url);

/** By name; node/api/src/cluster/alerts/definition.rs describes the fields. */
export const alerts = JSON.parse(readFileSync(new URL("alerts.json", folder), "utf8"));

// The nodes check the conditions, except those that Prometheus has to see for itself.
for (const [name, alert] of Object.entries(alerts)) {
  const gauge = `reelmesh_alert{name="${name}"}`;
  alert.expr ??= alert.summary.includes("$labels.instance") ? `${gauge} > 0` : `max by (job, subject) (${gauge}) > 0`;
}

/** The rules as YAML. */
export const rulesFile = (alerts) => {
  const rules = Object.entries(alerts).map(
    ([name, alert]) => `      - alert: ${name}
        expr: |-
          ${alert.expr}
        for: ${alert.for}
        labels:
          severity: ${alert.severity}
        annotations:
          summary: ${JSON.stringify(alert.summary)}
          description: ${JSON.stringify(alert.advice)}
          runbook_url: "{{ $externalLabels.reelmesh_url }}/manual/reference/monitoring.html#${name}"
`,
  );
  return `# Written by scripts/monitoring.mjs from alerts.json.
groups:
  - name: reelmesh
    rules:
${rules.join("")}`;
};

const quantile = (metric, by) =>
  `histogram_quantile(0.95, sum by (le, ${by}) (rate(${metric}_bucket{job="$job"}[$__rate_interval])))`;
const rate = (metric, by) => `sum by (${by}) (rate(${metric}{job="$job"}[$__rate_interval]))`;

/** Rows of panels: title, unit, and queries with their legends. The catalogue's counts are the same on every node. */
const ROWS = [
  [
    ["Firing alerts", "short", ['ALERTS{job="$job", alertstate="firing"}', "{{alertname}} {{instance}}"]],
    [
      "Leader and voters",
      "short",
      ['reelmesh_raft_is_leader{job="$job"}', "{{instance}} is leader"],
      ['max(reelmesh_raft_voters{job="$job", state="up"})', "voters up"],
    ],
    [
      "Replication lag (log entries)",
      "short",
      [
        'scalar(max(reelmesh_raft_applied_index{job="$job"})) - reelmesh_raft_applied_index{job="$job"}',
        "{{instance}}",
      ],
    ],
  ],
  [
    ["Jobs", "short", ['max by (state) (reelmesh_jobs{job="$job", state!="done"})', "{{state}}"]],
    [
      "Render slots in use on scraped nodes",
      "short",
      ['reelmesh_worker_slots_busy{job="$job"}', "{{instance}}"],
      ['sum(reelmesh_worker_slots{job="$job"})', "total slots"],
    ],
    [
      "Pool workers",
      "short",
      ['max by (pool) (reelmesh_pool_workers{job="$job"})', "{{pool}}"],
      ['max by (pool) (reelmesh_pool_workers_wanted{job="$job"})', "{{pool}} wanted"],
    ],
    [
      "Failed job attempts per hour",
      "short",
      ['sum by (kind) (increase(reelmesh_job_attempts_total{job="$job", outcome="failed"}[1h]))', "{{kind}}"],
    ],
  ],
  [
    [
      "Upload and publish throughput",
      "Bps",
      [rate("reelmesh_upload_bytes_total", "job"), "uploaded"],
      [rate("reelmesh_published_bytes_total", "job"), "published"],
    ],
    [
      "HTTP latency (p95)",
      "s",
      [quantile("http_server_request_duration_seconds", "route"), "{{route}}"],
    ],
    [
      "Origin latency (p95)",
      "s",
      [quantile("reelmesh_origin_request_duration_seconds", "kind"), "{{kind}}"],
    ],
  ],
  [
    ["Cache reads by source", "reqps", [rate("reelmesh_edge_reads_total", "from"), "{{from}}"]],
    [
      "Free disk space",
      "percentunit",
      [
        'reelmesh_node_disk_free_bytes{job="$job"} / reelmesh_node_disk_total_bytes{job="$job"}',
        "{{instance}}",
      ],
    ],
    ["CPU usage", "percentunit", ['reelmesh_node_cpu_ratio{job="$job"}', "{{instance}}"]],
    ["Memory usage", "bytes", ['reelmesh_node_memory_used_bytes{job="$job"}', "{{instance}}"]],
  ],
  [
    [
      "Originals that are not safe",
      "short",
      ['max(reelmesh_originals_under_replicated{job="$job"})', "missing a copy"],
      ['min(reelmesh_originals_unreachable{job="$job"})', "unreachable"],
      ['max(reelmesh_originals_lost{job="$job"})', "lost"],
    ],
    [
      "Uploads at disconnected sites",
      "short",
      ['reelmesh_uploads_waiting_to_sync{job="$job"}', "{{instance}} waiting to sync"],
      ['max(reelmesh_uploads_held{job="$job"})', "held"],
    ],
    [
      "Site link traffic",
      "Bps",
      ['reelmesh_site_link_bytes_per_second{job="$job"}', "{{instance}} {{direction}}"],
    ],
    [
      "Site link backlog",
      "bytes",
      ['reelmesh_site_link_backlog_bytes{job="$job"}', "{{instance}} {{kind}} {{direction}}"],
    ],
  ],
];

const datasource = { type: "prometheus", uid: "${datasource}" };
/** Grafana divides the width into 24 columns. */
const COLUMNS = 24;
const HEIGHT = 8;

const panels = ROWS.flatMap((row, y) =>
  row.map(([title, unit, ...queries], x) => ({
    title,
    type: "timeseries",
    datasource,
    gridPos: {
      x: (x * COLUMNS) / row.length,
      y: y * HEIGHT,
      w: COLUMNS / row.length,
      h: HEIGHT,
    },
    fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
    options: {
      legend: { displayMode: "list", placement: "bottom" },
      tooltip: { mode: "multi" },
    },
    targets: queries.map(([expr, legendFormat], index) => ({
      refId: String.fromCharCode(65 + index),
      datasource,
      expr,
      legendFormat,
    })),
  })),
).map((panel, index) => ({ id: index + 1, ...panel }));

export const dashboard = {
  uid: "reelmesh",
  title: "Reelmesh",
  tags: ["reelmesh"],
  schemaVersion: 38,
  editable: true,
  refresh: "30s",
  time: { from: "now-6h", to: "now" },
  templating: {
    list: [
      {
        name: "datasource",
        label: "Data source",
        type: "datasource",
        query: "prometheus",
      },
      {
        name: "job",
        label: "Cluster",
        type: "query",
        datasource,
        query: {
          query: "label_values(reelmesh_build_info, job)",
          refId: "job",
        },
        refresh: 2,
        sort: 1,
      },
    ],
  },
  panels,
};

const main = (isCheck) => {
  const files = {
    "reelmesh.rules.yml": rulesFile(alerts),
    "dashboard.json": `${JSON.stringify(dashboard, null, 2)}\n`,
  };
  const read = (path) => {
    try {
      return readFileSync(path, "utf8");
    } catch {
      return undefined;
    }
  };
  for (const [name, text] of Object.entries(files)) {
    const path = new URL(name, folder);
    if (!isCheck) writeFileSync(path, text);
    else if (read(path) !== text) {
      console.error(`monitoring/${name} is out of date; run: node scripts/monitoring.mjs`);
      process.exitCode = 1;
    }
  }
};

if (process.argv[1] === fileURLToPath(import.meta.url)) main(process.argv.includes("--check"));
