// Tests real nginx and Varnish caches in front of a node, with the sample configurations of docs/cdn: hit
// rates, a single request for many waiting viewers, service while the node is down, and signed paths. The
// same video is played from a folder, an S3 server (moto) and the Azure emulator (Azurite), with and without
// signed paths, and decoded completely by ffmpeg.
//
//     node tests/system/long/playback/cdn.mjs target/release/reelmesh [folder,growing,keys,tls,s3,azure] [--short]
//
// With --short, there are fewer viewers, and the video is smaller and simpler.
//
// @setup cdn azurite moto
// @required
// @short --short
// @seconds 200
// @covers docs/cdn node/api/src/playback node/auth/src/signed_url node/storage/src/edge node/storage/src/origin
// @covers crates/media/src/hls node/cli/src/playback/signing_keys.rs

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { createHmac } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { Agent, get as httpGet } from "node:http";
import { join, resolve } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { makeReel, withOneKeyframe } from "../../../support/files.mjs";
import { TestNode } from "../../../support/node.mjs";
import { freePort, run, start, stop, temporaryFolder } from "../../../support/process.mjs";
import { createCertificate, nginxCacheConfig, startNginx } from "../../../support/proxy.mjs";
import { pause, until } from "../../../support/wait.mjs";
import { lint } from "../../../../scripts/hls/rules.mjs";
import { makeNumbered } from "../../../../web/e2e/support/numbered.mjs";

const [options, given = "target/release/reelmesh", only = "folder,growing,keys,tls,s3,azure"] = readArguments("cdn.mjs", { short: false });
const program = resolve(given);
const wanted = only.split(",");
const work = temporaryFolder("cdn");
const agent = new Agent({ keepAlive: true, maxSockets: 64 });
const VIEWERS = options.short ? 50 : 1000;
const say = (text) => console.log(`cdn: ${text}`);

function fetchRaw(url, headers = {}) {
  return new Promise((done, fail) => {
    const request = httpGet(url, { agent, headers }, (response) => {
      const parts = [];
      response.on("data", (part) => parts.push(part));
      response.on("end", () => done({ status: response.statusCode, headers: response.headers, bytes: Buffer.concat(parts) }));
      response.on("error", fail);
    });
    // A server may close a connection at the moment of its reuse; nginx does so after 1000 requests.
    const closed = ["ECONNRESET", "EPIPE"];
    request.on("error", (error) =>
      request.reusedSocket && closed.includes(error.code) ? fetchRaw(url, headers).then(done, fail) : fail(error),
    );
    request.setTimeout(30_000, () => request.destroy(new Error(`${url} does not answer`)));
  });
}

/** Waits until `url` is answered with `status`. */
const answered = (url, status) =>
  until(`${url} is answered ${status}`, async () => (await fetchRaw(url).catch(() => null))?.status === status);

/** Starts a node with one video that is ready; `node.host` is its address for the caches. */
async function startNode(name, delivery, reel, store = FOLDER, fields = {}) {
  const settings = `[origin]\n${store.section}\n[delivery]\n${delivery}`;
  const node = await TestNode.create(program, name, { settings, env: STORE_KEYS, ...fields });
  await node.start();
  if (reel) await run(program, ["upload", reel, "--server", node.url, "--wait"]);
  node.host = new URL(node.url).host;
  node.video = (await fetchJson(`${node.url}/api/v1/videos`)).items[0];
  return node;
}

// --- stores ---

/** Default account of the Azure emulator, with its published key. */
const ACCOUNT = "devstoreaccount1";
const ACCOUNT_KEY = "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";
const STORE_KEYS = { AWS_ACCESS_KEY_ID: "A", AWS_SECRET_ACCESS_KEY: "S", AZURE_STORAGE_ACCOUNT_KEY: ACCOUNT_KEY };
const FOLDER = { name: "a folder", section: "" };

async function s3() {
  const listen = await freePort();
  const child = start("target/tools/moto/bin/moto_server", ["-H", "127.0.0.1", "-p", `${listen}`]);
  const base = `http://127.0.0.1:${listen}`;
  const make = () => fetch(`${base}/films`, { method: "PUT" }).catch(() => null);
  await until("the bucket is there", async () => (await make())?.ok);
  return { name: "S3", child, section: `url = "s3://films/a/prefix"\nendpoint = "${base}"\nconditional_put = "etag"` };
}

async function azure() {
  const listen = await freePort();
  const folder = join(work, "azurite");
  const main = "target/tools/azurite/node_modules/azurite/dist/src/blob/main.js";
  const args = ["--silent", "--skipApiVersionCheck", "--location", folder, "--blobHost", "127.0.0.1", "--blobPort", `${listen}`];
  const child = start(process.execPath, [main, ...args]);
  const base = `http://127.0.0.1:${listen}/${ACCOUNT}`;
  const make = () => {
    const headers = { "x-ms-date": new Date().toUTCString(), "x-ms-version": "2021-08-06" };
    const told = Object.entries(headers).map(([name, value]) => `${name}:${value}\n`);
    const text = `PUT${"\n".repeat(12)}${told.join("")}/${ACCOUNT}/${ACCOUNT}/films\nrestype:container`;
    const signature = createHmac("sha256", Buffer.from(ACCOUNT_KEY, "base64")).update(text).digest("base64");
    headers.authorization = `SharedKey ${ACCOUNT}:${signature}`;
    return fetch(`${base}/films?restype=container`, { method: "PUT", headers }).catch(() => null);
  };
  await until("the container is there", async () => [201, 409].includes((await make())?.status));
  return { name: "Azure", child, section: `url = "az://films/a/prefix"\nendpoint = "${base}"` };
}

/** Decodes the whole video through a cache, like a viewer. */
async function plays(front, master, pictures) {
  const args = ["-v", "error", "-nostdin", "-i", front.base + master, "-map", "0:v:0", "-map", "0:a:0"];
  const { stdout, stderr } = await run("ffmpeg", [...args, "-progress", "pipe:1", "-f", "null", "-"]);
  assert.equal(stderr, "", "ffmpeg complains of nothing");
  assert.equal(Number([...stdout.matchAll(/^frame=\s*(\d+)$/gm)].at(-1)?.[1]), pictures);
}

/** Number of requests for media and playlists that the node has answered. */
async function asked(node) {
  const text = (await fetchRaw(`${node.url}/metrics`)).bytes.toString();
  let sum = 0;
  for (const line of text.split("\n")) {
    if (!line.startsWith("http_server_request_duration_seconds_count") || !line.includes('route="/hls/')) continue;
    sum += Number(line.slice(line.lastIndexOf(" ") + 1));
  }
  return sum;
}

/** Number of objects that the node has fetched from its origin. */
async function fetched(node) {
  const text = (await fetchRaw(`${node.url}/metrics`)).bytes.toString();
  const line = text.split("\n").find((line) => /^reelmesh_edge_reads_total\{.*"origin"/.test(line));
  return Number(line?.slice(line.lastIndexOf(" ") + 1) ?? 0);
}

async function nginx(node, isPrivate = false, edit = (site) => site) {
  const listen = await freePort();
  const folder = join(work, `nginx-${listen}`);
  const child = startNginx(folder, edit(nginxCacheConfig(folder, listen, node.host)));
  const base = `http://127.0.0.1:${listen}`;
  await answered(`${base}/`, 404);
  // Like a cron job.
  const renew = async () => {
    const env = {
      ...process.env,
      REELMESH: `${program} --server ${node.url}`,
      REELMESH_KEYS: join(folder, "keys.map"),
      RELOAD: `nginx -p ${folder} -c ${folder}/nginx.conf -s reload`,
    };
    await run("docs/cdn/nginx-keys.sh", [], { env });
    // Old workers continue for a moment.
    await pause(1000);
  };
  if (isPrivate) await renew();
  return { name: "nginx", child, base, renew };
}

async function varnish(node) {
  const listen = await freePort();
  const folder = join(work, `varnish-${listen}`);
  mkdirSync(folder);
  let vcl = readFileSync("docs/cdn/varnish.vcl", "utf8");
  assert.ok(vcl.includes('.port = "8080";'));
  const [host, port] = node.host.split(":");
  vcl = vcl.replace('.port = "8080";', `.port = "${port}";`).replace('.host = "127.0.0.1";', `.host = "${host}";`);
  const file = join(work, `varnish-${listen}.vcl`);
  writeFileSync(file, vcl);
  const args = ["-F", "-n", folder, "-f", file, "-a", `127.0.0.1:${listen}`, "-s", "malloc,256m", "-p", "thread_pool_min=200"];
  // As root, Varnish drops its privileges and could not read the folder, so turn its sandbox off.
  if (process.getuid() === 0) args.unshift("-j", "none");
  const child = start("varnishd", args);
  const base = `http://127.0.0.1:${listen}`;
  await answered(`${base}/`, 404);
  return { name: "varnish", child, base };
}

const path = (url) => url.replace(/^https?:\/\/[^/]+/, "");

/** Names of all files that a viewer of one rendition requests, playlists first. */
async function journey(base, master, rendition = "720p") {
  const folder = master.replace(/master\.m3u8$/, "");
  const lists = [master, `${folder}${rendition}/media.m3u8`, `${folder}audio/media.m3u8`];
  const files = [];
  for (const list of lists.slice(1)) {
    const text = (await fetchRaw(base + list)).bytes.toString();
    const here = list.replace(/media\.m3u8$/, "");
    const map = /EXT-X-MAP:URI="([^"]+)"/g;
    for (const [, name] of text.matchAll(map)) files.push(here + name);
    for (const line of text.split("\n")) if (line && !line.startsWith("#")) files.push(here + line);
  }
  return { lists, files };
}

async function throng(count, task) {
  let next = 0;
  const one = async () => {
    while (next < count) {
      next += 1;
      await task();
    }
  };
  await Promise.all(Array.from({ length: 64 }, one));
}

async function lintThrough(front, master) {
  const report = await lint(front.base + master, ranged);
  assert.deepEqual(report.must, [], "through the cache as without it");
  return report.checks;
}

/** Checks that apply to every cache in front of a node. */
async function common(front, node, master, viewers = VIEWERS) {
  const { lists, files } = await journey(node.url, master);
  const [before, beforeOrigin] = [await asked(node), await fetched(node)];
  const crowd = await Promise.all(Array.from({ length: 60 }, () => fetchRaw(front.base + files.at(-1))));
  for (const { status, bytes } of crowd) assert.equal(status, 200, bytes.toString().slice(0, 300));
  const segment = (await asked(node)) - before;
  assert.equal(segment, 1, `60 viewers of one cold segment: ${segment} requests at the node`);
  let answers = 0;
  await throng(viewers, async () => {
    for (const name of [...lists, ...files]) {
      const { status } = await fetchRaw(front.base + name);
      assert.equal(status, 200, name);
      answers += 1;
    }
  });
  const origin = (await asked(node)) - before;
  // Playlists may expire and be requested again; segments must not.
  assert.ok(origin <= (lists.length + files.length) * 2, `${origin} requests at the node`);
  say(
    `${front.name}: ${viewers} viewers, ${answers} answers, ${origin} requests at the node for ` +
      `${lists.length + files.length} objects, ${(await fetched(node)) - beforeOrigin} at its origin; hit rate ${(100 - (100 * origin) / answers).toFixed(2)} %`,
  );
  const checks = await lintThrough(front, master);
  await plays(front, master, node.video.duration_frames);
  say(`${front.name}: ffmpeg decodes all ${node.video.duration_frames} pictures and the sound`);
  const name = front.base + files.at(-1);
  const whole = await fetchRaw(name);
  const part = await fetchRaw(name, { range: "bytes=100-199" });
  assert.equal(part.status, 206);
  assert.deepEqual(part.bytes, whole.bytes.subarray(100, 200));
  const suffix = await fetchRaw(name, { range: "bytes=-77" });
  assert.deepEqual(suffix.bytes, whole.bytes.subarray(-77));
  assert.equal((await fetchRaw(name, { range: `bytes=${whole.bytes.length}-` })).status, 416);
  const again = await fetchRaw(name, { "if-none-match": whole.headers.etag });
  assert.equal(again.status, 304);
  assert.equal(whole.headers["access-control-allow-origin"], "*");
  const packed = await fetchRaw(front.base + master, { "accept-encoding": "gzip" });
  const plain = await fetchRaw(front.base + master);
  assert.equal(packed.headers["content-encoding"], "gzip");
  assert.equal(plain.headers["content-encoding"], undefined);
  say(`${front.name}: ${checks} checks of HLS hold; ranges, validators, CORS and both encodings are right`);
  return { lists, files };
}

async function outage(front, node, { lists, files }, unseen) {
  await node.kill();
  await pause(3000);
  let served = 0;
  for (const name of [...lists, ...files]) {
    const { status } = await fetchRaw(front.base + name);
    assert.equal(status, 200, `${name} while the node is away`);
    served += 1;
  }
  const { status } = await fetchRaw(front.base + unseen);
  assert.ok(status >= 502 && status <= 504, `an unseen segment while the node is away: ${status}`);
  say(`${front.name}: the node is dead: ${served} of ${served} objects that were seen are served, an unseen one answers ${status}`);
}

async function publicPlayback(reel) {
  const node = await startNode("public", "", reel);
  for (const open of [nginx, varnish]) {
    if (open === varnish) await node.start();
    const front = await open(node);
    const seen = await common(front, node, node.video.hls_url);
    const unseen = (await journey(node.url, node.video.hls_url, "360p")).files[0].replace(/-[0-9a-f]+\./, "-0123456789abcdef.");
    await outage(front, node, seen, unseen);
    await stop(front.child);
  }
}

async function grantFor(node) {
  const response = await fetch(`${node.url}/api/v1/videos/${node.video.id}/grant`, { method: "POST" });
  assert.equal(response.status, 200);
  return response.json();
}

/** The node signs only when its keys are ready. */
const firstGrant = (node) => until("a grant is given", () => grantFor(node).catch(() => null));

async function privatePlayback(reel) {
  const node = await startNode("private", 'private = true\nsignature = "nginx-md5"\ngrant_life = "1min"', reel);
  assert.equal((await fetchRaw(node.url + node.video.hls_url)).status, 403);
  const grant = await firstGrant(node);
  for (const open of [nginx, varnish]) {
    const front = await open(node, true);
    const master = path((await grantFor(node)).hls_url);
    await common(front, node, master);
    assert.equal((await fetchRaw(front.base + node.video.hls_url)).status, 403, "without a grant");
    const forged = master.replace(/\.[\w-]+\/(?=[0-9a-f-]{36})/, ".AAAAAAAAAAAAAAAAAAAAAA/");
    assert.notEqual(forged, master);
    assert.equal((await fetchRaw(front.base + forged)).status, 403, "with a forged grant");
    const later = master.replace(/s\/(\d+)\.(\d+)\./, (_, kid, exp) => `s/${kid}.${Number(exp) + 60}.`);
    assert.equal((await fetchRaw(front.base + later)).status, 403, "with an expiry that was not signed");
    say(`${front.name}: signed paths play; without, forged and prolonged are refused`);
    await stop(front.child);
  }
  const fronts = [await nginx(node, true), await varnish(node)];
  const old = path(grant.hls_url);
  const wait = Date.parse(grant.expires_at) - Date.now() + 1500;
  for (const front of fronts) if (wait > 1500) await fetchRaw(front.base + old);
  if (wait > 0) await pause(wait);
  for (const front of fronts) {
    assert.equal((await fetchRaw(front.base + old)).status, 403, `${front.name}: a grant that has lapsed`);
    await stop(front.child);
  }
  say("a grant that has lapsed opens nothing any more, also where it was cached");
  await node.stop();
  return node.data;
}

/** Requests a video with growing playlists before it is complete: the cache must not keep serving that state. */
async function growingPlayback(reel) {
  for (const open of [nginx, varnish]) {
    const node = await startNode(`growing-${open.name}`, "", null);
    const front = await open(node);
    await run(program, ["upload", reel, "--server", node.url]);
    const video = async () => (await fetchJson(`${node.url}/api/v1/videos`)).items[0];
    const growing = await until("it plays", async () => ((await video()).hls_url ? video() : null), 120);
    assert.notEqual(growing.status, "ready", "it is still rendered");
    assert.equal(growing.seekable, false);
    const lists = [growing.hls_url, growing.hls_url.replace("master.m3u8", "720p/media.m3u8")];
    const early = await Promise.all(lists.map((list) => onceRendered(front.base + list)));
    for (const { status, bytes } of early) assert.equal(status, 200, bytes.toString());
    assert.ok(!early[1].bytes.includes("ENDLIST"), "it grows");
    const report = await lint(front.base + growing.hls_url, ranged, { growing: true });
    assert.deepEqual(report.must, [], "while it grows");
    // Simulate a user who opens a link too early.
    const later = growing.hls_url.replace("master.m3u8", "clips/0-30/master.m3u8");
    assert.equal((await fetchRaw(front.base + later)).status, 404);
    await until("it is ready", async () => (await video()).status === "ready", 120);
    // Longer than any of these caches may keep a growing playlist.
    await pause(12_000);
    assert.equal((await fetchRaw(front.base + later)).status, 200, `${front.name}: a 404 that is served for ever`);
    const [master, media] = await Promise.all(lists.map((list) => fetchRaw(front.base + list)));
    const own = (await fetchRaw(node.url + growing.hls_url)).bytes;
    assert.ok(media.bytes.includes("ENDLIST"), `${front.name}: a playlist of its first piece`);
    assert.deepEqual(master.bytes, own, `${front.name}: a multivariant playlist of its first piece`);
    assert.ok(media.bytes.toString().startsWith(early[1].bytes.toString()), "nothing of it changed but its end");
    say(`${front.name}: the first viewer of a finished video gets all of it, whatever was asked for before`);
    await stop(front.child);
    await node.stop();
  }
}

/** Repeats a request after a 503, as a player does. */
const onceRendered = (url, headers) =>
  until(`${url} is rendered`, () => fetchRaw(url, headers).then((answer) => answer.status !== 503 && answer), 120);

async function ranged(url, range) {
  const headers = range ? { range: `bytes=${range.offset}-${range.offset + range.length - 1}` } : {};
  const answer = await onceRendered(url, headers);
  assert.equal(answer.status, range ? 206 : 200, url);
  return answer;
}

/** Rotates the keys; nginx must have the next key before it signs, if nginx-keys.sh runs regularly. */
async function rotation(reel) {
  const node = await startNode("rotation", 'private = true\nsignature = "nginx-md5"', reel);
  await firstGrant(node);
  const front = await nginx(node, true);
  const plays = async () => (await fetchRaw(front.base + path((await grantFor(node)).hls_url))).status;
  const rotate = (...how) => run(program, ["signing-keys", "rotate", "--server", node.url, ...how]);
  const before = path((await grantFor(node)).hls_url);
  assert.equal(await plays(), 200);
  await rotate("--use-next");
  assert.equal(await plays(), 200, "nginx knows the next key before it signs");
  assert.equal((await fetchRaw(front.base + before)).status, 200, "a grant that is older stays valid");
  await rotate();
  assert.equal(await plays(), 403, "a key that nobody knew counts at once");
  await front.renew();
  assert.equal(await plays(), 200, "nginx-keys.sh brings it");
  say("nginx: the key that comes next is there before it signs, and one made by hand after nginx-keys.sh");
  await stop(front.child);
  await node.stop();
}

/**
 * Tests both caches in front of a node with a certificate, from an address other than loopback. The address
 * belongs to a network namespace, which is removed after this part.
 */
async function withCertificate(reel) {
  if (!process.env.REELMESH_OWN_NETWORK) {
    const network = "ip link set lo up && ip address add 192.0.2.1/32 dev lo && exec \"$@\"";
    const args = ["-rn", "sh", "-c", network, "sh", process.execPath, process.argv[1], program, "tls"];
    if (options.short) args.push("--short");
    const env = { ...process.env, REELMESH_OWN_NETWORK: "1" };
    const inside = spawnSync("unshare", args, { stdio: "inherit", env });
    assert.equal(inside.status, 0, "the part with a certificate");
    return;
  }
  createCertificate(work, "DNS:node.example");
  const certificate = join(work, "cert.pem");
  const section = `certificate = "${certificate}"\nprivate_key = "${work}/key.pem"\n`;
  // The node listens on all addresses: this test connects over loopback, the caches over the other address.
  const port = await freePort();
  const node = await startNode("secured", "", reel, FOLDER, { http: `0.0.0.0:${port}`, section });
  node.host = `192.0.2.1:${port}`;
  const master = node.video.hls_url;
  const browser = await fetchRaw(`http://${node.host}${master}`);
  assert.equal(browser.status, 308, "a browser in plain text is sent to https");
  const encrypted = (site) => {
    assert.ok(site.includes("default http://reelmesh;"));
    const verified = site.replace("default http://reelmesh;", "default https://reelmesh;").replaceAll("  # proxy_ssl_", "  proxy_ssl_");
    return verified.replace("/etc/ssl/certs/ca-certificates.crt", certificate).replace("reelmesh.example.com", "node.example");
  };
  const fronts = [await nginx(node), await varnish(node), await nginx(node, false, encrypted)];
  for (const [index, front] of fronts.entries()) {
    await answered(front.base + master, 200);
    await lintThrough(front, master);
    say(`${front.name} in front of a node with a certificate${index === 2 ? ", in TLS and with its name checked" : ""}: it plays`);
    await stop(front.child);
  }
  await node.stop();
}

/** Tests the CloudFront function with grants of a node that has `data`. */
async function atTheEdge(data) {
  const node = await startNode("private", "private = true", null, FOLDER, { data });
  const master = path((await firstGrant(node)).hls_url);
  assert.equal((await fetchRaw(node.url + master)).status, 200);
  // The command from docs/reference/hls.md.
  const renewed = `{ "${program}" signing-keys ls --for cloudfront --server ${node.url}; grep -v '^const SECRETS' docs/cdn/cloudfront.js; }`;
  const { stdout: source, stderr } = await run("sh", ["-c", renewed]);
  assert.match(source, /^const SECRETS = \{ 1: "[\w-]+", 2: "[\w-]+" \};$/m, stderr);
  const handler = new Function("require", `${source}; return handler;`)(createRequire(import.meta.url));
  const ask = (uri) => handler({ request: { uri } }).statusCode ?? 200;
  assert.equal(ask(master), 200, "a grant");
  const other = master.replace(/[0-9a-f](?=\/[^/]+\/master)/, (digit) => (digit === "0" ? "1" : "0"));
  const longer = master.replace(/s\/(\d+)\.(\d+)\./, (_, kid, exp) => `s/${kid}.${Number(exp) + 60}.`);
  const forged = master.replace(/\.[\w-]+\//, `.${"A".repeat(43)}/`);
  for (const bad of [node.video.hls_url, other, longer, forged]) {
    assert.notEqual(bad, master);
    assert.equal(ask(bad), 403, bad);
  }
  say("the function for CloudFront's edge opens what the node opens, and nothing else");
  await node.stop();
}

/** Plays the same video from another store through both caches, with and without a grant. */
async function elsewhere(open, reel) {
  const store = await open();
  for (const [mode, delivery] of [
    ["public", ""],
    ["private", 'private = true\nsignature = "nginx-md5"'],
  ]) {
    // Each cluster needs its own origin.
    const section = store.section.replace("/a/prefix", `/a/${mode}`);
    const node = await startNode(`${mode}-${store.name.toLowerCase()}`, delivery, reel, { section });
    const isPrivate = mode === "private";
    let master = node.video.hls_url;
    if (isPrivate) master = path((await firstGrant(node)).hls_url);
    for (const cache of [nginx, varnish]) {
      const front = await cache(node, isPrivate);
      await common(front, node, master, mode === "public" ? VIEWERS : VIEWERS / 10);
      if (isPrivate) assert.equal((await fetchRaw(front.base + node.video.hls_url)).status, 403, "without a grant");
      say(`${front.name} in front of ${store.name}, ${mode}: it plays`);
      await stop(front.child);
    }
    await node.stop();
  }
  await stop(store.child, "SIGKILL");
}

const reel = join(work, "reel.mp4");
if (options.short) await makeNumbered(reel, "10/1", 100, { times: 2, keys: 20, bframes: 0, seconds: 10 });
else await makeReel(program, reel, 20);
if (wanted.includes("folder")) {
  await publicPlayback(reel);
  await atTheEdge(await privatePlayback(reel));
}
if (wanted.includes("growing")) await growingPlayback(await withOneKeyframe(reel, join(work, "growing.mp4"), 60));
if (wanted.includes("keys")) await rotation(reel);
if (wanted.includes("tls")) await withCertificate(reel);
if (wanted.includes("s3")) await elsewhere(s3, reel);
if (wanted.includes("azure")) await elsewhere(azure, reel);
say("all is well");
process.exit(0);
