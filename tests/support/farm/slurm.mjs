// A Slurm cluster of one machine with two CPUs, from the packages that scripts/setup.sh unpacks. It has no
// authentication, so it runs only inside the namespaces of a test.

import assert from "node:assert/strict";
import { chmodSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run, start, stop, temporaryFolder } from "../process.mjs";
import { until } from "../wait.mjs";
import { HOST_NAME } from "./namespaces.mjs";

const configuration = (folder) => `ClusterName=test
SlurmctldHost=${HOST_NAME}(127.0.0.1)
SlurmUser=root
AuthType=auth/none
CredType=cred/none
ProctrackType=proctrack/pgid
TaskPlugin=task/none
MpiDefault=none
MailProg=/bin/true
CommunicationParameters=NoCtldInAddrAny,NoInAddrAny
SlurmdParameters=config_overrides
StateSaveLocation=${folder}/state
SlurmdSpoolDir=${folder}/spool
SlurmctldPidFile=${folder}/slurmctld.pid
SlurmdPidFile=${folder}/slurmd.pid
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SchedulerParameters=batch_sched_delay=0,sched_interval=1
PreemptType=preempt/partition_prio
PreemptMode=REQUEUE
ReturnToService=2
NodeName=${HOST_NAME} NodeAddr=127.0.0.1 CPUs=2
PartitionName=spare Nodes=ALL PriorityTier=1 Default=YES
PartitionName=urgent Nodes=ALL PriorityTier=2 PreemptMode=OFF
`;

export class Slurm {
  static async start() {
    assert.ok(process.env.REELMESH_FARM_INSIDE, "call enterNamespaces first");
    const slurm = new Slurm();
    slurm.folder = temporaryFolder("slurm");
    chmodSync(slurm.folder, 0o1777);

    // Slurm has the paths of its plug-ins and of slurmstepd compiled in, so its files must appear in /usr.
    const links = join(slurm.folder, "links");
    mkdirSync(join(links, "sbin"), { recursive: true });
    for (const name of readdirSync("target/slurm/usr/sbin").filter((name) => name.endsWith("-wlm")))
      symlinkSync(name, join(links, "sbin", name.replace(/-wlm$/, "")));
    const layers = `lowerdir=${links}:target/slurm/usr:/usr`;
    await run("mount", ["--no-canonicalize", "-t", "overlay", "-o", layers, "overlay", "/usr"]);
    writeFileSync(join(slurm.folder, "hosts"), `127.0.0.1 localhost ${HOST_NAME}\n`);
    await run("mount", ["--bind", join(slurm.folder, "hosts"), "/etc/hosts"]);
    // Slurm resolves addresses with AI_ADDRCONFIG, which needs an address other than 127.0.0.1.
    await run("ip", ["address", "add", "10.0.0.1/32", "dev", "lo"]);

    process.env.SLURM_CONF = join(slurm.folder, "slurm.conf");
    writeFileSync(process.env.SLURM_CONF, configuration(slurm.folder));
    for (const name of ["state", "spool"]) mkdirSync(join(slurm.folder, name));
    slurm.startController();
    start("/usr/sbin/slurmd", ["-D"]);
    const isIdle = async () => (await slurm.run("sinfo", "--noheader", "--format=%T").catch(() => "")) === "idle";
    await until("Slurm's node is idle", isIdle, 60, 200);
    return slurm;
  }

  startController() {
    this.controller = start("/usr/sbin/slurmctld", ["-D"]);
  }

  stopController() {
    return stop(this.controller);
  }

  async run(command, ...args) {
    return (await run(command, args, { cwd: this.folder })).stdout.trim();
  }

  /** The IDs of the jobs called `name` that are in one of `states`. */
  async jobs(name, states) {
    const ids = await this.run("squeue", "--noheader", "--format=%i", `--name=${name}`, `--states=${states}`);
    return ids.split("\n").filter(Boolean);
  }

  waitForJobs(name, states, count) {
    const hasCount = async () => (await this.jobs(name, states)).length === count;
    return until(`${count} jobs of ${name} are ${states}`, hasCount, 90, 200);
  }

  /** Submits a job that preempts all others and keeps the machine until it is cancelled. Returns its ID. */
  occupy() {
    const options = ["--parsable", "--job-name=urgent", "--partition=urgent", "--cpus-per-task=2"];
    return this.run("sbatch", ...options, "--wrap=exec sleep infinity");
  }
}
