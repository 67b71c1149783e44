// People sign in with the directory of their company: a certified OpenID Connect provider, a real browser, TLS, and two
// host names.
//
//     node tests/system/long/cluster/oidc.mjs target/debug/reelmesh
//
// @setup test
// @seconds 20
// @covers node/auth/src/oidc node/api/src/access/sso.rs node/api/src/access/session node/api/src/access/sign_in.rs
// @covers node/base/src/config/oidc.rs web/src/access
// @covers crates/catalog/src/access/users/sso.rs

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { join, resolve } from "node:path";
import { isOk } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { TestNode } from "../../../support/node.mjs";
import { installPackages } from "../../../support/packages.mjs";
import { freePort, run } from "../../../support/process.mjs";
import { createSignedCertificate, startNginx } from "../../../support/proxy.mjs";
import { until } from "../../../support/wait.mjs";
import { openBrowser } from "../../../../web/e2e/support/browser.mjs";
import { choosePassword } from "../../../../web/e2e/support/page.mjs";

const [, program = "target/debug/reelmesh"] = readArguments("oidc.mjs [PROGRAM]", {});
const PASSWORD = "correct horse battery";
const SECRET = "secret of the client: 100 %";
const packages = resolve("target/oidc");
const say = (text) => console.log(`oidc: ${text}`);

/** The groups of each person in the directory. */
const GROUPS = { ben: ["post", "colour"], ida: ["post", "it"], ana: ["post"], eve: ["sales"] };

await installPackages(packages, "oidc-provider@8.8.1");
const { default: Provider } = await import(join(packages, "node_modules/oidc-provider/lib/index.js"));

// The provider and the page are different sites for a browser.
const [tlsPort, providerPort] = [await freePort(), await freePort()];
const page = `https://localhost:${tlsPort}`;
const issuer = `https://127.0.0.1:${providerPort}`;
const back = `${page}/api/v1/sign-in/oidc/callback`;

const node = await TestNode.create(program, "company", {
  settings: `[http]
public_url = "${page}"
[oidc]
issuer = "${issuer}"
client_id = "reelmesh"
client_secret_file = "SECRET_FILE"
allowed_groups = ["post"]
admin_groups = ["it"]`,
});
const folder = join(node.folder, "nginx");
mkdirSync(folder);
const authority = createSignedCertificate(folder, "DNS:localhost,IP:127.0.0.1");
const secretFile = join(node.folder, "client-secret");
writeFileSync(secretFile, `${SECRET}\n`, { mode: 0o600 });
writeFileSync(node.config, readFileSync(node.config, "utf8").replace("SECRET_FILE", secretFile));
node.env = { SSL_CERT_FILE: authority };

const provider = new Provider(issuer, {
  clients: [
    {
      client_id: "reelmesh",
      client_secret: SECRET,
      redirect_uris: [back],
      backchannel_logout_uri: `${page}/api/v1/sign-in/oidc/logout`,
    },
  ],
  scopes: ["openid", "email", "profile", "groups"],
  claims: { openid: ["sub"], email: ["email", "email_verified"], profile: ["name"], groups: ["groups"] },
  features: { backchannelLogout: { enabled: true } },
  cookies: { keys: ["only for this test"] },
  findAccount: (_, id) => ({
    accountId: id,
    claims: () => ({ sub: id, email: `${id}@studio.example`, email_verified: true, name: id.toUpperCase(), groups: GROUPS[id] }),
  }),
});
// It tells the node about a log-out, whose certificate only this test knows.
process.env.NODE_TLS_REJECT_UNAUTHORIZED = "0";
const tls = { key: readFileSync(join(folder, "site.key")), cert: readFileSync(join(folder, "site.pem")) };
const directory = createServer(tls, provider.callback()).listen(providerPort, "127.0.0.1");

await node.start();
startNginx(
  folder,
  `server { listen 127.0.0.1:${tlsPort} ssl; ssl_certificate ${folder}/site.pem; ssl_certificate_key ${folder}/site.key;
    location / { proxy_pass ${node.url}; } }`,
);
const cli = (...words) =>
  execFileSync(node.program, [...words, "--server", node.url], { stdio: ["ignore", "pipe", "ignore"] }).toString();
const link = new URL(cli("users", "add", "ana@studio.example", "--admin").trim());

const browser = await openBrowser(["--ignore-certificate-errors"]);
const open = async () => (await browser.newContext({ viewport: { width: 1280, height: 800 } })).newPage();
const library = (one) => one.getByRole("heading", { name: "All items" }).waitFor();
/** Signs in at the provider's own pages. */
const atProvider = async (one, name) => {
  await one.locator("input[name=login]").fill(name);
  await one.locator("input[name=password]").fill("any");
  await one.locator("button[type=submit]").click();
  await one.getByRole("button", { name: "Continue" }).click();
};
const ask = (one, path, options = {}) =>
  one.evaluate(
    async ([where, how]) => {
      const answer = await fetch(`/api/v1${where}`, { headers: { "content-type": "application/json" }, ...how });
      return { status: answer.status, body: answer.status === 204 ? null : await answer.json().catch(() => null) };
    },
    [path, options],
  );

try {
  await until("nginx answers", () => isOk(`${page}/healthz`));
  const ana = await open();
  await choosePassword(ana, `${page}${link.pathname}${link.search}`, PASSWORD);
  const group = { name: "Colour", directory_name: "colour" };
  assert.equal((await ask(ana, "/groups", { method: "POST", body: JSON.stringify(group) })).status, 201);

  const ben = await open();
  await ben.goto(`${page}/jobs`);
  await ben.getByRole("link", { name: "Continue with single sign-on" }).click();
  await atProvider(ben, "ben");
  await ben.waitForURL(`${page}/jobs`);
  const me = (await ask(ben, "/me")).body;
  assert.equal(me.person.name, "ben@studio.example");
  assert.equal(me.is_admin, false);
  const groups = (await ask(ana, "/groups")).body.items;
  assert.deepEqual(groups[0].members, [me.person.id], "the directory's groups are taken over");
  say("signed in at the first try, and back at the page that was wanted");

  await ben.context().clearCookies({ name: "reelmesh_token" });
  await ben.goto(`${page}/nodes`);
  await ben.waitForURL(`${page}/nodes`);
  assert.equal((await ask(ben, "/me")).status, 200, "the directory signs in again without a question");

  const ida = await open();
  await ida.goto(page);
  await ida.getByRole("link", { name: "Continue with single sign-on" }).click();
  await atProvider(ida, "ida");
  await library(ida);
  assert.equal((await ask(ida, "/me")).body.is_admin, true, "a group of the directory makes administrators");

  for (const [name, why] of [
    ["eve", /a member of any group/],
    ["ana", /connected to single sign-on/],
  ]) {
    const other = await open();
    await other.goto(page);
    await other.getByRole("link", { name: "Continue with single sign-on" }).click();
    await atProvider(other, name);
    assert.match(await other.getByRole("alert").textContent(), why);
  }
  // The owner of the account connects the two.
  await ana.evaluate(() => {
    const form = document.createElement("form");
    Object.assign(form, { method: "post", action: "/api/v1/sign-in/oidc" });
    document.body.append(form);
    form.submit();
  });
  await atProvider(ana, "ana");
  await ana.waitForURL(`${page}/account`);
  const connected = (await ask(ana, "/me")).body;
  assert.equal(connected.person.name, "ana@studio.example");
  assert.equal(connected.is_admin, true, "an administrator made here stays one");
  say("nobody gets another's account by its name, and its owner can connect it");

  await ben.goto(`${issuer}/session/end`);
  await ben.getByRole("button", { name: /Yes/ }).click();
  await ben.goto(`${page}/healthz`);
  await until("a log-out there ends the sign-in here", async () => (await ask(ben, "/me")).status === 401);

  const doctor = async (from, to) => {
    const other = join(node.folder, "other.toml");
    writeFileSync(other, readFileSync(node.config, "utf8").replace(from, to));
    const env = { ...process.env, SSL_CERT_FILE: authority };
    const { stdout } = await run(node.program, ["doctor", "--config", other, "--node", "company"], { env }).catch((error) => error);
    return stdout.split("\n").filter((line) => line.includes("oidc") || line.includes("sign in with")).join("\n");
  };
  assert.match(await doctor("", ""), /users can sign in with/);
  assert.match(await doctor('client_id = "reelmesh"', 'client_id = "reel"'), /oidc\.client_id: /);
  writeFileSync(secretFile, "wrong\n");
  assert.match(await doctor("", ""), /oidc\.client_secret_file: /);
  assert.match(await doctor(`issuer = "${issuer}"`, `issuer = "${issuer}/x"`), /oidc\.issuer: /);
  say("doctor names the setting that is wrong");
} finally {
  await browser.close();
  directory.close();
}
say("passed");
process.exit(0);
