// A simulated Debian machine with the Reelmesh package, for the guides. Use it only inside private namespaces.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { pluginRegistry } from "../node.mjs";
import { atExit, run } from "../process.mjs";

const PASSWORD = "correct horse battery";
const PROLOGUE = 'unset COMMANDS; cd; source .variables; set -aeo pipefail; exec <<<"$PASSWORD"';
const ENVIRONMENT = ["TERM=dumb", "NO_COLOR=1", "TZ=UTC", "REELMESH_TEST_SHARED_MACHINE=1"];
const COMMAND_TIMEOUT_MS = 120_000;
/** Switches to an ordinary user, who keeps only the capabilities that the `sudo` shim needs. */
const AS_USER = [
  ...["setpriv", "--reuid=reader", "--regid=reader", "--init-groups", "--reset-env"],
  ...["--inh-caps=+setuid,+setgid", "--ambient-caps=+setuid,+setgid"],
];

/** Creates the switch that connects the machines, and the storage that they share. */
export const prepareNetwork = () => run("bash", [join(import.meta.dirname, "boot.sh"), "network"]);

export class Machine {
  /** A name that ends in a number, such as `node-2`, gets that number in its address: 10.0.0.2. */
  static async boot(name, program) {
    const script = join(import.meta.dirname, "boot.sh");
    const address = `10.0.0.${/\d+$/.exec(name) ?? 100}`;
    const boot = ["bash", script, "machine", name, address, program, pluginRegistry(program)];
    const init = spawn("unshare", ["--mount", "--net", "--uts", ...boot], { stdio: ["ignore", "pipe", "inherit"] });
    const [message] = await Promise.race([once(init.stdout, "data"), once(init, "exit")]);
    if (!String(message).startsWith("booted")) throw new Error(`${name} did not boot`);

    const machine = new Machine();
    machine.enter = ["--target", String(init.pid), "--mount", "--net", "--uts"];
    const printLog = [...machine.enter, "tail", "--verbose", "--lines=10", "/run/reelmesh.log"];
    atExit((hasFailed) => hasFailed && spawnSync("nsenter", printLog, { stdio: "inherit" }));
    return machine;
  }

  /**
   * Runs shell commands with a terminal as output and the password as input. Variables are kept for the next call.
   * Stops early once `isComplete` accepts the output.
   */
  async run(commands, isComplete) {
    const script = `${PROLOGUE}\n${commands}\nexport -p >~/.variables`;
    const env = [`COMMANDS=${script}`, `PASSWORD=${PASSWORD}`, ...ENVIRONMENT];
    const terminal = ["script", "--quiet", "--return", "--command", 'eval "$COMMANDS"', "/dev/null"];
    const child = spawn("nsenter", [...this.enter, ...AS_USER, "env", ...env, ...terminal], {
      timeout: COMMAND_TIMEOUT_MS,
      killSignal: "SIGKILL",
    });
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (text) => {
        output += stripVTControlCharacters(text).replaceAll("\r", "");
        if (isComplete(output)) child.kill("SIGKILL");
      });
    const [code] = await once(child, "close");
    return { code, output };
  }
}
