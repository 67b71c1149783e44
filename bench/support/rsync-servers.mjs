// Starts the receiving end of rsync on loopback. Each function returns the `server` process, and as `destination` the
// arguments that make rsync copy into `output`.

import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { freePort, run, start, temporaryFolder } from "../../tests/support/process.mjs";
import { until } from "../../tests/support/wait.mjs";

const SSHD = resolve("target/sshd/usr/sbin/sshd");
const isRoot = process.getuid() === 0;

const untilListing = (destination) =>
  until("rsync can connect", () => run("rsync", ["--list-only", ...destination]).catch(() => false));

/** rsync's own daemon, which doesn't encrypt. */
export async function startDaemon(output) {
  const [config, port] = [join(temporaryFolder("rsyncd"), "rsyncd.conf"), await freePort()];
  const owner = isRoot ? "uid = 0\ngid = 0\n" : "";
  writeFileSync(config, `use chroot = no\n${owner}[copy]\npath = ${output}\nread only = no\n`);

  const words = ["--daemon", "--no-detach", "--address=127.0.0.1", `--port=${port}`, `--config=${config}`];
  const server = start("rsync", words, { stdio: "ignore" });
  const destination = [`rsync://127.0.0.1:${port}/copy`];
  await untilListing(destination);
  return { server, destination };
}

/** OpenSSH, with its default cipher unless `cipher` names one. It accepts only a key that is made for this run. */
export async function startSshServer(output, cipher) {
  const [folder, port] = [temporaryFolder("sshd"), await freePort()];
  const [hostKey, userKey, knownHosts] = ["host", "user", "known_hosts"].map((name) => join(folder, name));
  for (const key of [hostKey, userKey]) await run("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
  writeFileSync(knownHosts, `[127.0.0.1]:${port} ${readFileSync(`${hostKey}.pub`, "utf8")}`);

  const settings = [
    `ListenAddress=127.0.0.1:${port}`,
    `HostKey=${hostKey}`,
    `AuthorizedKeysFile=${userKey}.pub`,
    "AuthenticationMethods=publickey",
    "PidFile=none",
    // The keys are below the temporary folder, which every user can write to.
    "StrictModes=no",
  ];
  const sshd = [SSHD, "-D", "-e", "-f", "/dev/null", ...settings.map((setting) => `-o${setting}`)];
  const [command, ...words] = isRoot ? [...withSshdUser(folder), ...sshd] : sshd;
  const server = start(command, words, { stdio: "ignore" });

  const ssh = `ssh -F none -p ${port} -i ${userKey} -oBatchMode=yes -oUserKnownHostsFile=${knownHosts}`;
  const destination = ["--rsh", cipher ? `${ssh} -c ${cipher}` : ssh, `127.0.0.1:${output}`];
  await untilListing(destination);
  return { server, destination };
}

/**
 * The start of a command that runs with a user `sshd` and the folder `/run/sshd`. As root, sshd needs both, and only
 * the installation of its package would create them. A mount namespace keeps them from the rest of the machine.
 */
function withSshdUser(folder) {
  const users = join(folder, "passwd");
  writeFileSync(users, `${readFileSync("/etc/passwd", "utf8")}sshd:x:65533:65534::/run/sshd:/usr/sbin/nologin\n`);

  const script = 'mount --bind "$0" /etc/passwd && mount -t tmpfs none /run && mkdir -m 755 /run/sshd && exec "$@"';
  return ["unshare", "--mount", "sh", "-c", script, users];
}
