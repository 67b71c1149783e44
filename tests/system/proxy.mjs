// Tests real nginx, Caddy, haproxy and keepalived in front of real nodes, with the configurations that `reelmesh
// address` prints. A browser opens the page under its public address, uploads, receives events, makes a change and
// plays a video. Then the node that serves it is killed while it works, and it must go on at the same address.
//
//     node tests/system/proxy.mjs PROGRAM [--only nginx,nginx-default-host,nginx-subpath,caddy,haproxy,keepalived] [--quick yes]
//
// `quick`: a single node, which is not killed. keepalived needs root, and runs in network namespaces.
//
// @setup test
// @seconds 25
// @args --quick yes --only nginx-subpath

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { randomFillSync } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { join } from "node:path";
import { openBrowser } from "../../web/e2e/support/browser.mjs";
import { complaintsOf, limitUpload, screenshot } from "../../web/e2e/support/page.mjs";
import { fetchJson } from "../support/api.mjs";
import { readArguments } from "../support/arguments.mjs";
import { makeNumberedVideo } from "../support/farm/frames.mjs";
import { randomFile } from "../support/files.mjs";
import { TestCluster, TestNode } from "../support/node.mjs";
import { atExit, freePort, killNow, run, start, step, temporaryFolder } from "../support/process.mjs";
import { createCertificate, startNginx } from "../support/proxy.mjs";
import { pause, until } from "../support/wait.mjs";

const NAME = "reels.example";
const SUBPATH = "/tools/reelmesh";
const NODES = ["north-1", "north-2", "north-3"];
const SETTINGS = `[render]\nladder = [{ height = 360, video_kbps = 400 }]\n[limits]\ndisk_reserve = "64MiB"\n`;

const usage =
  "proxy.mjs [PROGRAM] [--only nginx,nginx-default-host,nginx-subpath,caddy,haproxy,keepalived] [--quick yes]";
// `network`: "own" if this process runs in a network namespace made for it.
const defaults = {
  only: "nginx,nginx-default-host,nginx-subpath,caddy,haproxy,keepalived",
  quick: "no",
  network: "shared",
};
const [{ only, quick, network }, program = "target/release/reelmesh"] = readArguments(usage, defaults);
const work = temporaryFolder("proxy");
const reel = join(work, "reel.mp4");
const say = (text) => console.log(`proxy-test: ${text}`);

/** What `reelmesh address` prints for the cluster file `config`, with the changes that an administrator makes. */
async function configuration(kind, config, words, changes = []) {
  let text = (await run(program, ["address", kind, "--config", config, ...words])).stdout;
  for (const [from, to] of changes) {
    assert.ok(text.includes(from), `the configuration of ${kind} has no ${from}`);
    text = text.replaceAll(from, to);
  }
  return text;
}

const HERE = ["--address", "127.0.0.1"];

/** Starts each proxy; `config` is the file of the cluster, whose `public_url` has the port. */
const PROXIES = {
  nginx: (config) => nginx(config, []),
  // The simplest configuration: only `proxy_pass`, so the node receives its own address as `Host`.
  "nginx-default-host": (config, [node]) =>
    nginx(config, [
      ["  proxy_set_header Host $http_host;\n", ""],
      ["  proxy_set_header X-Forwarded-For $remote_addr;\n", ""],
      ["proxy_pass http://reelmesh;", `proxy_pass ${node.url};`],
    ]),
  // Under a path, which this proxy strips. Every request outside the path gets a 404.
  "nginx-subpath": (config) =>
    nginx(config, [
      [`location ${SUBPATH}/ { proxy_pass http://reelmesh; }`, `location ${SUBPATH}/ { proxy_pass http://reelmesh/; }`],
      ["location = /metrics { return 404; }", `location = ${SUBPATH}/metrics { return 404; }`],
    ]),
  caddy: async (config) => {
    const site = await configuration("caddy", config, HERE, [
      ["\tbind 127.0.0.1\n", `\tbind 127.0.0.1\n\ttls ${work}/cert.pem ${work}/key.pem\n`],
    ]);
    writeFileSync(join(work, "Caddyfile"), `{\n\tadmin off\n\tauto_https disable_redirects\n}\n${site}`);
    const env = { ...process.env, XDG_DATA_HOME: work, XDG_CONFIG_HOME: work };
    return start("caddy", ["run", "--config", join(work, "Caddyfile"), "--adapter", "caddyfile"], { env });
  },
  haproxy: async (config) => {
    const both = ["cert.pem", "key.pem"].map((name) => readFileSync(join(work, name), "utf8"));
    writeFileSync(join(work, "both.pem"), both.join(""));
    const changes = [[`/etc/haproxy/${NAME}.pem`, join(work, "both.pem")]];
    writeFileSync(join(work, "haproxy.cfg"), await configuration("haproxy", config, HERE, changes));
    return start("haproxy", ["-db", "-f", join(work, "haproxy.cfg")]);
  },
};

async function nginx(config, more) {
  const site = await configuration("nginx", config, HERE, [
    [`/etc/ssl/${NAME}.pem`, join(work, "cert.pem")],
    [`/etc/ssl/${NAME}.key`, join(work, "key.pem")],
    ...more,
  ]);
  return startNginx(join(work, "nginx"), site);
}

const baseOf = (name) => (name === "nginx-subpath" ? SUBPATH : "");

/** Runs `task` with a proxy in front of `nodes`, which listens on `port`. */
async function behind(name, port, nodes, task) {
  const proxy = await PROXIES[name](nodes[0].config, nodes);
  const isReached = async () =>
    (await ask(port, "GET", `${baseOf(name)}/readyz`).catch(() => null))?.status === 200;
  await until("the proxy reaches a node", isReached);
  await task();
  await killNow(proxy);
}

/** Sends a request to the proxy like a program, not a browser; `body` may be written in parts. */
function ask(port, method, path, headers = {}, write = (out) => out.end()) {
  return new Promise((done, fail) => {
    const options = {
      host: "127.0.0.1",
      port,
      servername: NAME,
      rejectUnauthorized: false,
      method,
      path,
    };
    const out = request({ ...options, headers: { host: `${NAME}:${port}`, ...headers } }, (answer) => {
      const parts = [];
      answer.on("data", (part) => parts.push(part));
      answer.on("end", () =>
        done({
          status: answer.statusCode,
          headers: answer.headers,
          text: Buffer.concat(parts).toString(),
        }),
      );
    });
    out.on("error", fail);
    write(out);
  });
}

/** Request data must reach the node while the request is still running, whatever its size. */
async function passesOnWhatComes(port, base, node) {
  const size = 24 << 20;
  const tus = { "tus-resumable": "1.0.0" };
  const made = await ask(port, "POST", `${base}/api/v1/uploads`, {
    ...tus,
    "upload-length": size,
  });
  assert.equal(made.status, 201, made.text);
  const path = made.headers.location;
  assert.ok(path.startsWith(`${base}/api/v1/uploads/`), `an address that holds behind any name: ${path}`);
  const half = randomFillSync(Buffer.alloc(size / 2));
  const headers = {
    ...tus,
    "upload-offset": 0,
    "content-type": "application/offset+octet-stream",
    "content-length": size,
  };
  const sent = await ask(port, "PATCH", path, headers, async (out) => {
    out.write(half);
    await until("the first half is on the node", async () => {
      const { items } = await fetchJson(`${node}/api/v1/uploads`);
      return items.find(({ url }) => base + url === path)?.received_bytes >= 8 << 20;
    });
    out.end(half);
  });
  assert.equal(sent.status, 204, sent.text);
}

/** Checks which requests may change something through the proxy. */
async function guards(port, base) {
  const bin = async (origin, site) => {
    const headers = {
      "content-type": "application/json",
      origin,
      ...(site && { "sec-fetch-site": site }),
    };
    const body = JSON.stringify({ name: `bin ${Math.random()}` });
    return (await ask(port, "POST", `${base}/api/v1/bins`, headers, (out) => out.end(body))).status;
  };
  assert.equal(await bin(`https://${NAME}:${port}`, "same-origin"), 201, "the page may change things");
  assert.equal(await bin("https://evil.example", "cross-site"), 403, "a foreign page may not");
  assert.equal(await bin("null", "cross-site"), 403, "nor one that hides where it comes from");
  assert.equal(await bin(`http://${NAME}`, "cross-site"), 403, "nor one of the same name without TLS");
  assert.equal((await ask(port, "GET", `${base}/metrics`)).status, 404, "figures are not for the public");
  assert.equal((await ask(port, "GET", `${base}/docs`)).status, 200);
}

async function inTheBrowser(name, browser, port) {
  const context = await browser.newContext({
    ignoreHTTPSErrors: true,
    viewport: { width: 1280, height: 800 },
  });
  const page = await context.newPage();
  const complaints = complaintsOf(page);
  const base = `https://${NAME}:${port}${baseOf(name)}`;
  const outside = [];
  context.on("request", (sent) => {
    if (sent.url().startsWith("https:") && !`${sent.url()}/`.startsWith(`${base}/`)) outside.push(sent.url());
  });
  await page.goto(base);
  await page.getByRole("heading", { name: "All items" }).waitFor();
  // Another tab receives the events.
  const events = await context.newPage();
  await events.goto(`${base}/docs`);
  await events.evaluate(async () => {
    globalThis.seen = new Set();
    const source = new EventSource("api/v1/events");
    for (const name of ["video", "marker"]) source.addEventListener(name, () => seen.add(name));
    await new Promise((resolve) => source.addEventListener("open", resolve));
  });

  await page.getByRole("link", { name: "Upload" }).first().click();
  await page.getByTestId("file-picker").setInputFiles(reel);
  await page.locator(".upload-row[data-phase=done][data-video]").waitFor({ timeout: 60_000 });
  const id = await page.locator(".upload-row").first().getAttribute("data-video");
  await screenshot(page, `${name}-uploaded`);

  await page.getByTestId("open-video").first().click();
  await page.getByText("Ready", { exact: true }).first().waitFor({ timeout: 120_000 });
  await page.getByRole("button", { name: "Play" }).first().click();
  await until("it plays", () => page.evaluate(() => document.querySelector("video")?.currentTime > 0.5));
  await page.evaluate(() => document.querySelector("video").pause());

  await marker(page);
  // The comment's event is the last one, so a proxy that buffers would hold it back.
  await until("the events of the upload and the comment arrive", () => events.evaluate(() => seen.size === 2));
  await screenshot(page, `${name}-changed`);

  assert.ok(page.url().startsWith(`${base}/videos/${id}`), page.url());
  await page.reload();
  await page.getByText("Behind a proxy").first().waitFor();
  await playsReviewLink(context, base, id);
  assert.deepEqual(outside, [], "all requests are under the public URL");
  assert.deepEqual(complaints, [], "the console stays silent");
  await context.close();
  return id;
}

/** Creates a review link for a video, and checks that its page loads the video's segments. */
async function playsReviewLink(context, base, video) {
  const page = await context.newPage();
  await page.goto(`${base}/docs`);
  const link = await page.evaluate(
    async (body) => {
      const headers = { "content-type": "application/json" };
      return (await fetch("api/v1/shares", { method: "POST", headers, body })).json();
    },
    JSON.stringify({ title: "Behind a proxy", items: [{ video }] }),
  );
  assert.ok(link.url?.startsWith(`${base}/r/`), JSON.stringify(link));
  const segment = page.waitForResponse((response) => response.url().includes(".m4s") && response.ok());
  await page.goto(link.url);
  await page.getByRole("button", { name: "Play" }).first().click();
  await segment;
}

/** One node, with everything that a user does. */
async function alone(name, browser) {
  const port = await freePort();
  const settings = `${SETTINGS}[http]\npublic_url = "https://${NAME}:${port}${baseOf(name)}"\n`;
  const node = await TestNode.create(program, "proxied", { settings });
  await node.start();
  await behind(name, port, [node], async () => {
    await guards(port, baseOf(name));
    await passesOnWhatComes(port, baseOf(name), node.url);
    await inTheBrowser(name, browser, port);
  });
  await node.remove();
  say(`${name}: the page uploads, hears, changes and plays under its public name`);
}

/** Three nodes, of which the one that serves the browser is killed. */
async function together(name, browser) {
  const port = await freePort();
  const settings = `${SETTINGS}[ingest]\ncopies = 2\n[http]\npublic_url = "https://${NAME}:${port}"`;
  const cluster = await TestCluster.start(program, NODES, settings);
  await behind(name, port, cluster.nodes, async () => {
    const work = await atWork(browser, `https://${NAME}:${port}`);
    await cluster.node(work.node).kill();
    const origins = await work.goesOn();
    assert.deepEqual(origins, [`https://${NAME}:${port}`], "always under the public name");
    say(`${name}: ${work.node} died while a browser used it, which went on behind the same name`);
  });
  await cluster.remove();
}

/**
 * Opens a video in one tab and uploads a file in another. Returns the `node` that serves both, and `goesOn`, which
 * checks that the work continues without that node. The page may only note that it goes on elsewhere.
 */
async function atWork(browser, base) {
  const context = await browser.newContext({
    ignoreHTTPSErrors: true,
    viewport: { width: 1280, height: 800 },
  });
  await context.addInitScript(() => {
    globalThis.errors = new Set();
    const look = () => {
      for (const { textContent } of document.querySelectorAll("[role=alert], .toast-bad, .line-note p"))
        globalThis.errors.add(textContent);
    };
    new MutationObserver(look).observe(document, {
      childList: true,
      subtree: true,
      characterData: true,
    });
  });
  const [page, uploads] = [await context.newPage(), await context.newPage()];
  const asked = new Set();
  context.on("request", (sent) => sent.method() === "PATCH" && asked.add(new URL(sent.url()).origin));

  await page.goto(`${base}/upload`);
  await page.getByTestId("file-picker").setInputFiles(reel);
  await page.locator(".upload-row[data-phase=done][data-video]").waitFor({ timeout: 60_000 });
  await page.getByTestId("open-video").first().click();
  await page.getByText("Ready", { exact: true }).first().waitFor({ timeout: 180_000 });
  const nodes = await page.evaluate(async () => (await (await fetch("/api/v1/nodes")).json()).items);
  // A node lists watched folders only for itself.
  const { name: node } = nodes.find(({ watches }) => watches !== null);

  const size = 96 << 20;
  await uploads.goto(`${base}/upload`);
  const limit = await limitUpload(uploads);
  await limit(size / 12);
  await uploads.getByTestId("file-picker").setInputFiles(randomFile(work, "noise.bin", size).path);
  const bar = uploads.locator(".upload-row [role=progressbar]").first();
  await until("half of it is sent", async () => Number(await bar.getAttribute("aria-valuenow")) >= 50, 120);

  const goesOn = async () => {
    await limit(-1);
    await marker(page);
    await page.getByRole("button", { name: "Play" }).first().click();
    await until("it plays", () => page.evaluate(() => document.querySelector("video")?.currentTime > 0.5));
    await page.getByRole("link", { name: "Library" }).first().click();
    await page.getByRole("link", { name: "Nodes" }).first().click();
    await page.getByText(node).first().waitFor();
    await page.getByRole("link", { name: "Library" }).first().click();
    await page.getByRole("heading", { name: "All items" }).waitFor();
    await uploads.locator(".upload-row[data-phase=done]").waitFor({ timeout: 180_000 });
    for (const tab of [page, uploads])
      assert.deepEqual(await tab.evaluate(() => [...globalThis.errors]), [], "no errors are shown");
    await context.close();
    return [...asked];
  };
  return { node, goesOn };
}

/** Comments on the current frame. */
async function marker(page) {
  const change = page.waitForResponse(
    (answer) => answer.request().method() === "POST" && answer.url().endsWith("/markers"),
  );
  await page.keyboard.press("m");
  await page.locator("#comment:focus").waitFor();
  await page.keyboard.type("Behind a proxy");
  await page.keyboard.press("Enter");
  assert.equal((await change).status(), 201, "the page may set a marker");
}

const ip = (...words) => execFileSync("ip", words, { stdio: "pipe" });

/** Three machines on a bridge, in network namespaces; this process is a fourth one beside them. */
async function machines() {
  ip(..."link set lo up".split(" "));
  ip(..."link add lan type bridge".split(" "));
  ip(..."addr add 10.77.0.9/24 dev lan".split(" "));
  ip(..."link set lan up".split(" "));
  const cluster = await TestCluster.create(program, NODES, SETTINGS, "shared = true");
  for (const [index, node] of cluster.nodes.entries()) {
    const [place, address] = [`reelmesh-${process.pid}-${index + 1}`, `10.77.0.${index + 1}`];
    ip("netns", "add", place);
    atExit(() => spawnSync("ip", ["netns", "del", place]));
    ip("link", "add", node.name, "type", "veth", "peer", "name", "eth0", "netns", place);
    ip("link", "set", node.name, "master", "lan", "up");
    ip("-n", place, "link", "set", "lo", "up");
    ip("-n", place, "link", "set", "eth0", "up");
    ip("-n", place, "addr", "add", `${address}/24`, "dev", "eth0");
    Object.assign(node, {
      http: "0.0.0.0:8080",
      quic: "0.0.0.0:7443",
      through: ["ip", "netns", "exec", place],
    });
    node.section += `\npeer = "${address}:7443"`;
    Object.defineProperty(node, "url", { value: `http://${address}:8080` });
  }
  // Commands for administrators work only on the machine of a node.
  const [first] = cluster.nodes;
  cluster.run = async (...words) => {
    const local = words.map((word) => (word === first.url ? "http://127.0.0.1:8080" : word));
    const [command, ...before] = first.through;
    return (await run(command, [...before, cluster.program, ...local])).stdout.trim();
  };
  await cluster.form();
  return cluster;
}

/** keepalived on three machines: the address leaves a machine whose node is killed, and one that falls silent. */
async function moving() {
  const cluster = await machines();
  const address = "10.77.0.100";
  const daemons = [];
  for (const { name, config, folder, through } of cluster.nodes) {
    const file = join(folder, `${name}.keepalived.conf`);
    writeFileSync(file, await configuration("keepalived", config, ["--node", name, "--address", address]));
    const pids = ["-p", `${file}.pid`, "-r", `${file}.vrrp.pid`];
    const words = ["keepalived", "--dont-fork", "--log-console", "-f", file, ...pids];
    daemons.push(start(through[0], [...through.slice(1), ...words]));
  }
  const base = `http://${address}:8080`;
  const holder = async () => {
    const answer = fetch(`${base}/api/v1/nodes`, { signal: AbortSignal.timeout(1000) });
    const nodes = await answer.then((answer) => answer.json()).catch(() => null);
    return nodes?.items.find(({ watches }) => watches !== null)?.name;
  };
  await until("a machine has the address", holder);
  const browser = await openBrowser();
  const away = {
    killed: (name) => cluster.node(name).kill(),
    "cut off": (name) => ip("link", "set", name, "down"),
  };
  for (const [index, [how, strike]] of Object.entries(away).entries()) {
    // Another film each time: the page does not send one that the library has.
    await makeNumberedVideo(reel, 2 + index, 6);
    const work = await atWork(browser, base);
    const began = Date.now();
    await strike(work.node);
    const next = await until("another machine has the address", holder, 30);
    const seconds = ((Date.now() - began) / 1000).toFixed(1);
    assert.notEqual(next, work.node);
    await work.goesOn();
    say(`keepalived: ${work.node} was ${how}, and ${next} had its address after ${seconds} s`);
    if (how !== "killed") continue;
    await cluster.node(work.node).start();
    await pause(8000);
    assert.equal(await holder(), next, "the address stays when a machine comes back");
  }
  await browser.close();
  await Promise.all(daemons.map(killNow));
  await cluster.remove();
}

const names = only.split(",");
const proxies = names.filter((name) => PROXIES[name]);
if (proxies.length > 0) {
  createCertificate(work, `DNS:${NAME}`);
  await makeNumberedVideo(reel, 1, 6);
  // The public name resolves to this machine, and no other name resolves at all.
  const browser = await openBrowser(["--host-resolver-rules=MAP * 127.0.0.1"]);
  for (const name of proxies) {
    await alone(name, browser);
    // The variants of the nginx configuration are for one node.
    if (quick !== "yes" && !name.startsWith("nginx-")) await together(name, browser);
  }
  await browser.close();
}
if (names.includes("keepalived") && quick !== "yes") {
  if (network === "own") {
    await moving();
  } else if (process.getuid() === 0) {
    const words = [process.argv[1], program, "--only", "keepalived", "--network", "own"];
    await step("unshare", ["--net", process.execPath, ...words]);
  } else say("SKIPPED: keepalived needs root for its network namespaces");
}
