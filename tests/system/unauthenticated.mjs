// Tests a node that requires tokens, behind a default nginx on the same machine: every route must refuse
// requests without a token, while commands on the machine itself need none.
//
//     node tests/system/unauthenticated.mjs target/debug/reelmesh [--tls]
//
// With --tls it also tests the error messages of the command line about certificates.
//
// @setup test
// @args --tls

import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { fetchJson, isOk } from "../support/api.mjs";
import { readArguments } from "../support/arguments.mjs";
import { TestNode } from "../support/node.mjs";
import { freePort, run } from "../support/process.mjs";
import { createSignedCertificate, startNginx } from "../support/proxy.mjs";
import { until } from "../support/wait.mjs";

const [{ tls }, program = "target/debug/reelmesh"] = readArguments("unauthenticated.mjs [PROGRAM] [--tls]", { tls: false });
const METHODS = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"];
const say = (text) => console.log(`stranger: ${text}`);

/** Starts nginx with the simplest configuration: only `proxy_pass`, over HTTP and HTTPS. */
async function nginx(node) {
  const [port, tlsPort] = [await freePort(), await freePort()];
  const folder = join(node.folder, "nginx");
  mkdirSync(folder);
  const authority = createSignedCertificate(folder, "DNS:localhost");
  const site = `server { listen 127.0.0.1:${port}; listen 127.0.0.1:${tlsPort} ssl;
    ssl_certificate ${folder}/site.pem; ssl_certificate_key ${folder}/site.key;
    location / { proxy_pass ${node.url}; } }`;
  startNginx(folder, site);
  const url = `http://127.0.0.1:${port}`;
  await until("nginx answers", () => isOk(`${url}/healthz`));
  return { url, authority, secure: `https://localhost:${tlsPort}` };
}

/** Output and exit code of a command. */
async function command(words, env = {}) {
  const options = { env: { ...process.env, REELMESH_TOKEN: undefined, ...env } };
  return run(node.program, words, options).then(
    ({ stdout }) => ({ code: 0, stdout: stdout.trim(), stderr: "" }),
    ({ code, stdout, stderr }) => ({ code, stdout, stderr }),
  );
}

const node = await TestNode.create(program, "closed", {
  settings: "[auth]\nrequire_token = true",
  env: { REELMESH_LOG: "info,node_api::server=debug" },
});
await node.start();
// The node can be ready before it has logged its routes.
const line = await until("the routes are logged", () => node.log.match(/^.*"closed":.*\n/m)?.[0]);
const closed = JSON.parse(line).closed.split(" ");
assert.ok(closed.length > 50, `only ${closed.length} routes were found`);
const front = await nginx(node);

/** Asks every closed route with every method, as a stranger would through nginx. */
async function askAll(state) {
  let asked = 0;
  for (const route of closed) {
    const path = route.replace(/\{[^}]+\}/g, "00000000-0000-0000-0000-000000000000");
    for (const method of METHODS) {
      const body = ["GET", "HEAD"].includes(method) ? undefined : "{}";
      const headers = body ? { "content-type": "application/json" } : {};
      const answer = await fetch(front.url + path, { method, headers, body, redirect: "manual" });
      await answer.arrayBuffer();
      assert.ok([401, 403].includes(answer.status), `${method} ${route} answers ${answer.status} to a stranger`);
      asked += 1;
    }
  }
  say(`${state}: ${closed.length} routes, ${asked} requests through nginx: all refused`);
}
await askAll("tokens are required");

// Of the routes for sites and originals, only `ping` is public. It reveals no names of sites or nodes.
for (const route of ["connection", "sites", "originals", "originals/files", "hidden-projects"])
  assert.ok(closed.includes(`/api/v1/${route}`), `/api/v1/${route} needs a token`);
assert.deepEqual(await fetchJson(`${front.url}/api/v1/ping`), { connected: true, accepts_uploads: true });

const create = ["token", "create", "--api", "--name", "edit bay 3", "--server"];
const refused = await command([...create, front.url]);
assert.equal(refused.code, 5, refused.stderr);
assert.match(refused.stderr, /--api-token.*REELMESH_TOKEN/);
const made = await command([...create, node.url]);
assert.equal(made.code, 0, made.stderr);
assert.equal((await command(["ls", "--server", node.url])).code, 0, "on the machine itself no token is needed");

// A token gives access to the API, but not the rights of a local command.
const env = { REELMESH_TOKEN: made.stdout };
assert.equal((await command(["ls", "--server", front.url], env)).code, 0);
for (const words of [["token", "ls"], ["token", "create", "--role=worker"], ["nodes", "remove", "closed"], ["signing-keys", "ls"]]) {
  const { code, stderr } = await command([...words, "--server", front.url], env);
  assert.equal(code, 5, `${words.join(" ")}: ${stderr}`);
}
say("commands on the machine work without a token; from elsewhere they need one, and those of an admin are refused");

if (tls) {
  const unknown = await command(["ls", "--server", front.secure], env);
  assert.equal(unknown.code, 5, unknown.stderr);
  assert.match(unknown.stderr, /issued by a CA that this machine does not trust[^]*SSL_CERT_FILE/);
  const trusted = await command(["ls", "--server", front.secure], { ...env, SSL_CERT_FILE: front.authority });
  assert.equal(trusted.code, 0, trusted.stderr);
  const wrong = await command(["ls", "--server", front.url.replace("http:", "https:")], env);
  assert.match(wrong.stderr, /use http:\/\/ instead/);
  say("https:// works with an authority that is trusted, and says what to do about one that is not");
}
const invited = await command(["users", "add", "ana@studio.example", "--admin", "--server", node.url]);
assert.equal(invited.code, 0, invited.stderr);
await askAll("people sign in");
const page = await fetch(`${front.url}/`, { headers: { accept: "text/html" } });
assert.match(page.url, /sign-in$/, "a browser gets the sign-in page");
process.exit(0);
