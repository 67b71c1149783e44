// Two-factor authentication with oathtool's codes, on a voter, a learner and a worker: used codes, enrolment in a
// terminal, an outage, where the secrets are stored, and a restored backup.
//
// @setup oathtool
// @seconds 25
// @covers node/api/src/access/session node/api/src/access/offline_sign_in.rs node/cli/src/access/login.rs
// @covers crates/catalog/src/access/users/totp.rs node/cli/src/access/totp.rs crates/api-types/src/access/totp.rs
// @covers node/auth/src/totp node/cluster/src/totp_secrets node/api/src/error/totp.rs

import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { TestCluster } from "../../../support/node.mjs";
import { choosePassword } from "../../../support/people.mjs";
import { isRunning, jsonLines, run, start } from "../../../support/process.mjs";
import { until } from "../../../support/wait.mjs";

/** @typedef {import("../../../support/node.mjs").TestNode} TestNode */

const [, program = "target/debug/reelmesh"] = readArguments("totp.mjs [PROGRAM]", {});
const say = (text) => console.log(`totp: ${text}`);

const PASSWORD = "correct horse battery";
const SETTINGS = '[auth]\noffline_sign_in = "1h"\n';

const cluster = await TestCluster.create(program, ["north-1", "south-1", "north-2"], SETTINGS);
const [voter, learner, worker] = cluster.nodes;
learner.role = "learner";
worker.role = "worker";
worker.section += '\ncatalogue = "all"';
await cluster.form();

const cli = (...words) => cluster.run(...words, "--server", voter.url);
// Only `login` gets this folder, so the other commands keep using the node's socket.
const env = { ...process.env, XDG_CONFIG_HOME: join(cluster.folder, "config") };

const oathtool = async (...words) => (await run("oathtool", ["--totp", "--base32", ...words])).stdout.trim();
/** Nodes also accept the next step's code, so each user can sign in once after enrolment without waiting. */
const nextCode = (secret) => oathtool(`--now=@${Math.floor(Date.now() / 1000) + 30}`, secret);

/** @type {(node: TestNode, path: string, body: object) => Promise<any>} */
async function post(node, path, body) {
  const options = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  return (await fetch(`${node.url}/api/v1${path}`, options)).json();
}

/**
 * Returns "ok" or the error code.
 * @type {(node: TestNode, name: string, code?: string) => Promise<string>}
 */
async function signIn(node, name, code) {
  const answer = await post(node, "/session", { name, password: PASSWORD, code, token_name: "test" });
  return answer.token ? "ok" : answer.code;
}

/** @type {(name: string) => Promise<{ secret: string, recoveryCodes: string[] }>} */
async function enrol(name) {
  const { secret } = await post(voter, "/session/totp", { name });
  const code = await oathtool(secret);
  const answer = await post(voter, "/session", { name, password: PASSWORD, totp_secret: secret, code });
  assert.equal(answer.recovery_codes?.length, 10, JSON.stringify(answer));
  return { secret, recoveryCodes: answer.recovery_codes };
}

/**
 * Runs `reelmesh login` on a pseudo-terminal, mistypes the first code, and returns the secret.
 * @type {(name: string) => Promise<string>}
 */
async function enrolInTerminal(name) {
  const command = `"$PROGRAM" login ${name} --server ${voter.url}`;
  const options = { stdio: "pipe", env: { ...env, PROGRAM: cluster.program } };
  const child = start("script", ["-qec", `tty && ${command}`, "/dev/null"], options);
  let output = "";
  child.stdout.on("data", (text) => {
    output += text;
  });
  const shown = (pattern) =>
    until(
      () => `${pattern} in ${output}`,
      () => pattern.exec(output),
    );

  // Turning the echo off discards earlier input.
  const [, terminal] = await shown(/(\/dev\/pts\/\d+).*Password:/s);
  await until("the echo is off", async () => /-echo\s/.test((await run("stty", ["-a", "-F", terminal])).stdout));
  child.stdin.write(`${PASSWORD}\n`);

  const [, secret] = await shown(/enter this key: (\w+)\s+Authentication code:/);
  child.stdin.write("12345\n");
  await shown(/Authentication code:.*Authentication code:/s);
  child.stdin.write(`${await oathtool(secret)}\n`);

  await shown(/Signed in as/);
  assert.equal(output.match(/\w{5}(-\w{5}){3}/g).length, 10, output);
  await until("the CLI exits", () => !isRunning(child));
  assert.equal(child.exitCode, 0);
  return secret;
}

/** @type {(name: string, ...words: string[]) => Promise<{ stdout: string }>} */
function loginFromScript(name, ...words) {
  const script = `echo "${PASSWORD}" | "$@"`;
  return run("sh", ["-c", script, "sh", cluster.program, "login", name, ...words, "--server", voter.url], { env });
}

/**
 * Whether a file in `folder` has the secret, as bytes or as text.
 * @type {(folder: string, secret: string) => Promise<boolean | undefined>}
 */
async function hasSecret(folder, secret) {
  const [, hex] = /Hex secret: (\w+)/.exec(await oathtool("--verbose", secret));
  const bytes = Buffer.from(hex, "hex");
  const forms = [secret, hex, bytes, bytes.toString("base64")];
  try {
    return readdirSync(folder, { recursive: true })
      .map((name) => join(folder, name))
      .filter((file) => statSync(file).isFile())
      .map((file) => readFileSync(file))
      .some((content) => forms.some((form) => content.includes(form)));
  } catch (error) {
    // A running node hasn't created the folder yet, or has just renamed a file.
    if (error.code === "ENOENT") return undefined;
    throw error;
  }
}

const learnerHas = (secret) => until("the learner has the secret", () => hasSecret(join(learner.data, "totp"), secret));

for (const [name, ...options] of [["kim", "--admin"], ["ana"], ["ben"]])
  await choosePassword(await cli("users", "create", name, ...options), PASSWORD);

const ana = await enrol("ana");
await learnerHas(ana.secret);
await assert.rejects(loginFromScript("ana"), { stderr: /--code/ });
const used = await nextCode(ana.secret);
await loginFromScript("ana", "--code", used);
assert.equal(await signIn(learner, "ana", used), "totp_used");

const race = await Promise.all([voter, learner].map((node) => signIn(node, "ana", ana.recoveryCodes[0])));
assert.match(race.toSorted().join(), /^ok,totp_(used|incorrect)$/);
say("a second node refuses a used code");

cluster.settings = cluster.settings.replace(SETTINGS, `${SETTINGS}require_totp = "administrators"\n`);
cluster.configure();
await cluster.apply();
assert.equal(await signIn(voter, "kim"), "totp_enrolment_required");
const kim = { secret: await enrolInTerminal("kim") };
say("an administrator has to enrol, and does so in a terminal");

const ben = await enrol("ben");
await learnerHas(ben.secret);
await until("the learner knows of the enrolment", async () => {
  const user = await cluster.run("users", "show", "ben", "--json", "--server", learner.url);
  return JSON.parse(user).has_totp;
});
await voter.stop();
const signInPage = async () => (await fetch(`${learner.url}/api/v1/sign-in`)).text();
await until("the learner is disconnected", async () => (await signInPage()).includes("You can still sign in"), 120);

const offline = await nextCode(ben.secret);
assert.equal(await signIn(learner, "ben"), "totp_required");
assert.equal(await signIn(learner, "ben", offline), "ok");
assert.equal(await signIn(learner, "ben", offline), "totp_used");
assert.equal(await signIn(learner, "ben", ben.recoveryCodes[0]), "ok");

// Items sync in order, so this later sign-in shows that the first recovery code has been merged.
assert.equal(await signIn(learner, "ben", ben.recoveryCodes[1]), "ok");

await voter.start();
const areMerged = async () => {
  const entries = jsonLines(await cli("audit", "--sign-ins", "--json"));
  return entries.filter((entry) => entry.sign_in.offline_at).length === 3;
};
await until("the offline sign-ins are in the audit log", areMerged, 120, 500);
assert.match(await signIn(voter, "ben", ben.recoveryCodes[0]), /^totp_(used|incorrect)$/);
await cli("audit", "--verify");
say("a node without a majority checks codes, and merges its sign-ins and used codes");

await cli("users", "reset-totp", "ben");
assert.equal(await signIn(voter, "ben"), "ok");

const backup = join(cluster.folder, "backup");
await cli("backup", backup);
await Promise.all(cluster.nodes.map((node) => node.stop()));
for (const { secret } of [ana, kim]) {
  assert.equal(await hasSecret(voter.data, secret), true);
  assert.equal(await hasSecret(worker.data, secret), false);
}
say("the worker's data folder has no secret");

const restored = await TestCluster.create(program, ["north-1"], SETTINGS);
const [founder] = restored.nodes;
restored.configure();
await restored.run("restore", backup, "--keep-access", "--config", restored.config, "--node", founder.name);
await founder.start();
assert.equal(await signIn(founder, "kim"), "totp_required");
assert.equal(await signIn(founder, "kim", await nextCode(kim.secret)), "ok");
assert.equal(await signIn(founder, "ana", ana.recoveryCodes[1]), "ok");
await founder.stop();
say("codes work after a restore");
