// Booted systemd containers for the three-node guide. Use them only inside the guides' private namespaces.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync } from "node:fs";
import { join } from "node:path";
import { atExit, isRunning, run, start } from "../process.mjs";
import { until } from "../wait.mjs";
import { Machine } from "./machine.mjs";

const STORE_HOST = "10.0.0.254";
const STORE = `http://${STORE_HOST}:9000`;

const ip = (line) => run("ip", line.split(" "));
const outputOf = async (command, args) => (await run(command, args).catch((error) => error)).stdout.trim();

/** `folder` has the root file system and the list of cgroups, from three-nodes.sh. */
export async function bootContainer(name, folder) {
  // Like a new export, which the service can't write to yet.
  chmodSync("/run/nas", 0o755);
  const nspawn = start("bash", [join(import.meta.dirname, "container.sh"), name, folder]);
  const pid = await until(`${name} starts systemd`, () => {
    assert(isRunning(nspawn), `systemd-nspawn cannot boot ${name}`);
    return outputOf("pgrep", ["--parent", String(nspawn.pid), "--exact", "systemd"]);
  });

  await ip(`link add ${name} type veth peer name eth0 netns ${pid}`);
  await ip(`link set ${name} master switch up`);
  for (const line of [`address add 10.0.0.${/\d+$/.exec(name)}/24 dev eth0`, "link set eth0 up"])
    await run("nsenter", ["--target", pid, "--net", "ip", ...line.split(" ")]);

  const machine = new Machine();
  machine.enter = ["--target", pid, "--mount", "--net", "--uts", "--ipc", "--pid"];
  const state = () => outputOf("nsenter", [...machine.enter, "systemctl", "is-system-running"]);
  await until(`${name} boots`, async () => /running|degraded/.test(await state()), 120, 500);

  const printLog = [...machine.enter, "journalctl", "--no-pager", "--lines=20", "--unit=reelmesh"];
  atExit((hasFailed) => hasFailed && spawnSync("nsenter", printLog, { stdio: "inherit" }));
  return machine;
}

/** Starts a mock of S3 on the machines' switch. */
export async function startBucket() {
  await ip("link set lo up");
  await ip(`address add ${STORE_HOST}/24 dev switch`);
  start("target/tools/moto/bin/moto_server", ["-H", STORE_HOST, "-p", "9000"]);
  const create = () => fetch(`${STORE}/videos`, { method: "PUT" }).catch(() => null);
  await until("the bucket exists", async () => (await create())?.ok, 60, 500);
}

/** Changes a command of the guide to use that mock. */
export const withBucket = (command) =>
  command
    .replace("--origin /mnt/reelmesh", `--origin s3://videos --endpoint ${STORE}`)
    .replace("sudo reelmesh setup", "sudo AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test reelmesh setup");

/** Repeats and interrupts `reelmesh setup` in the guide's cluster. `check` runs a command as in a `console` block. */
export async function checkSetup(check) {
  const setup = (name, options, text, mode) => check(name, `sudo reelmesh setup ${options}`, `…\n…${text}…\n…`, mode);

  const state =
    "(sudo stat -c '%n %y' /etc/reelmesh/*; systemctl show -p MainPID reelmesh; sudo reelmesh tokens ls | wc -l)";
  for (const [name, options] of [
    ["node-1", "--origin /mnt/reelmesh --admin ana@studio.example"],
    ["node-2", "--join rmj-FIRST…"],
  ]) {
    await check(name, `${state} >before`);
    await setup(name, options, "Nothing was changed");
    await setup(name, "--origin /mnt/other", "--origin differs", "fails");
    await check(name, `${state} | diff before -`);
  }

  // A fourth machine joins with one token, after three failures.
  await check("node-2", "sudo reelmesh setup --add node-4.studio.example", "…\nsudo reelmesh setup --join rmj-THIRD…");
  await check("node-4", "sudo apt install ./reelmesh_*.deb");
  await setup("node-4", "--join rmj-FIRST…", "used, expired or revoked", "fails");

  await check("node-4", "echo '# edited' | sudo tee -a /etc/reelmesh/cluster.toml");
  await setup("node-4", "--join rmj-THIRD…", "was edited", "fails");
  await check("node-4", "grep edited /etc/reelmesh/cluster.toml; sudo rm /etc/reelmesh/cluster.toml");

  await check("node-4", "sudo mount -t tmpfs tmpfs /mnt/reelmesh");
  await setup("node-4", "--join rmj-THIRD…", "not the one that the cluster uses", "fails");

  await check("node-4", "sudo umount /mnt/reelmesh; sudo systemctl mask reelmesh");
  await setup("node-4", "--join rmj-THIRD…", "cannot start the service", "fails");
  await check("node-4", "sudo systemctl unmask reelmesh");
  await setup("node-4", "--join rmj-THIRD…", "is running as a learner");
  await setup("node-2", "--add 10.0.0.3", "already listed", "fails");

  // A restored node has keys, but no saved name.
  await check("node-4", "sudo systemctl stop reelmesh; sudo sed -i /REELMESH_NODE/d /etc/reelmesh/environment");
  await setup("node-4", "", "Saved its name");
  await setup("node-4", "", "Nothing was changed");

  await check("node-1", "sudo systemctl stop reelmesh; sudo find /var/lib/reelmesh -mindepth 1 -delete");
  await setup("node-1", "--admin ana", "already used by cluster", "fails");
  await check("node-1", "sudo test ! -e /var/lib/reelmesh/tls");
}
