// Sends and times requests that are written as `[USER: ]METHOD PATH[ BODY][ => NAME=FIELD ...]`.
//
// `$name` is a variable, and `=> bin=id` sets `$bin` to a field of the response. USER names the variable that has the
// token; the default is `admin`, and `guest` has none. `machine` uses the node's Unix socket, `$socket`, as the CLI
// does on the node's machine. Paths are relative to /api/v1, except those in ROOT_PATHS.

import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { buffer } from "node:stream/consumers";
import { sum } from "../../../tests/support/statistics.mjs";

const SYNTAX = /^(?:(\w+): )?([A-Z]+) (\S+)(?: (?!=> )(.*?))?(?: => (.*))?$/s;
const ROOT_PATHS = /^\/(r\/|hls\/|healthz|readyz|metrics)/;
const GUEST_COOKIE = "reelmesh_guest=0123456789abcdef0123456789abcdef.";

export class Client {
  constructor(node, variables) {
    this.node = node;
    this.variables = { ...variables };
  }

  /** Returns the response's `status`, `ok`, `headers`, `text` and `json`, and its latency in `ms`. */
  async send(request, overrides = {}) {
    const { user, method, path, body, saves } = parseRequest(request);
    const headers = {
      ...(user === "guest" && { cookie: GUEST_COOKIE }),
      ...(this.variables[user] && { authorization: `Bearer ${this.variables[user]}` }),
      ...(body && { "content-type": body.startsWith("{") ? "application/json" : "application/octet-stream" }),
      ...overrides.headers,
    };
    const options = { method, headers, body: overrides.body ?? (body && this.#expand(body)), redirect: "manual" };

    const url = this.node.url + this.#expand(path);
    const started = performance.now();
    const response = await (user === "machine" ? fetchLocal(this.variables.socket, url, options) : fetch(url, options));
    const type = response.headers.get("content-type") ?? "";
    // An event stream never ends, so only its headers count.
    const text = type.includes("event-stream") ? ((await response.body.cancel()) ?? "") : await response.text();
    const ms = performance.now() - started;

    const ok = response.status < 400;
    const json = text && /[/+]json/.test(type) ? JSON.parse(text) : undefined;
    for (const [name, field] of saves) {
      this.variables[name] = ok ? field.split(".").reduce((value, key) => value?.[key], json) : undefined;
    }
    return { status: response.status, ok, headers: response.headers, text, json, ms };
  }

  /** Returns the JSON of a request that has to succeed. */
  async must(request, overrides) {
    const { ok, status, text, json } = await this.send(request, overrides);
    if (!ok) throw new Error(`${request.slice(0, 200)} returned ${status}: ${text}`);
    return json;
  }

  /** Adds `cpuMs`, the node's CPU time during `work`, to the result of `work`. */
  async withCpu(work) {
    const before = threadTimesNs(this.node.child.pid);
    const result = await work();
    const used = [...threadTimesNs(this.node.child.pid)].map(([thread, ns]) => ns - (before.get(thread) ?? 0));
    return { ...result, cpuMs: sum(used) / 1e6 };
  }

  #expand(text) {
    return text.replace(/\$(\w+)/g, (_, name) => this.variables[name] ?? `unset-${name}`);
  }
}

export function parseRequest(request) {
  const [, user = "admin", method, path, body, saves] = SYNTAX.exec(request);
  return {
    user: path.startsWith("/r/") ? "guest" : user,
    method,
    path: ROOT_PATHS.test(path) ? path : `/api/v1${path}`,
    body,
    saves: saves?.split(" ").map((save) => save.split("=")) ?? [],
  };
}

async function fetchLocal(socketPath, url, { method, headers, body }) {
  const [response] = await once(httpRequest(url, { socketPath, method, headers }).end(body), "response");
  const bytes = await buffer(response);
  return new Response(bytes.length > 0 ? bytes : null, { status: response.statusCode, headers: response.headers });
}

/** A process's own counter has steps of 10 ms, which is longer than most requests. */
function threadTimesNs(pid) {
  const times = new Map();
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      times.set(thread, Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "latin1"), 10));
    } catch (error) {
      // The thread may have just ended.
      if (!["ENOENT", "ESRCH"].includes(error.code)) throw error;
    }
  }
  return times;
}
