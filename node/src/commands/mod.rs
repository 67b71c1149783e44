//! The CLI commands that run on a node's own machine.

mod backup;
mod cluster;
mod doctor;
mod extract;
mod found;
mod https_ca;
mod machine;
mod origin;
mod pause;
mod recover;
mod recovery_key;
#[cfg(test)]
mod reference;
#[cfg(test)]
mod result_tests;
mod rotate_ca;
mod serve;
mod setup;
#[cfg(test)]
mod tests;
mod upgrade_preview;
mod work;
mod worker;

use std::process::ExitCode;

use clap::Subcommand;
use cluster::Cluster;
use coordinator::raft::OpenError;
use node_cli::output::interruptible;
use node_cli::{Error, Kind, NodeCommands, Shared, block_on, examples};
use protocol::cluster::join::ParseTokenError;

use crate::app::TooNew;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Create or join a cluster with HTTPS, sign-in and backups, and start the service.
    ///
    /// Run it with sudo on the first machine, after you have installed the package. It asks for
    /// missing values, and prints the command for each other machine. Run it again to continue after
    /// a failure. It never replaces a cluster or an edited file.
    #[command(after_help = examples!("setup", "setup --nodes node-1,node-2,node-3 --origin /mnt/reelmesh --admin ana", "setup --join \"$TOKEN\"", "setup --add node-4 --role worker"))]
    Setup(Box<setup::Args>),
    /// Checks the machine as the service's user. Started by `setup`.
    #[command(name = "__setup-check", hide = true)]
    SetupCheck(setup::check::Args),
    /// Run a node.
    #[command(after_help = examples!("serve", "serve --config cluster.toml --node node-1"))]
    Serve(serve::Args),
    /// Render as a pool worker, for example in a render farm job.
    ///
    /// The worker needs only a pool token and outgoing UDP connections to the cluster's nodes. On
    /// SIGTERM, SIGINT or SIGHUP it hands back its jobs and leaves the cluster.
    ///
    /// Exit codes: 0 after a signal, when idle, or if the pool stayed full; 1 if this machine can't
    /// render; 2 for invalid options; 4 if the cluster stayed unreachable; 5 if the cluster rejected
    /// the worker, for example because its token was revoked.
    #[command(after_help = examples!("work --join \"$TOKEN\"", "work --join-file /etc/reelmesh/pool-token --exit-when-idle 2m", "work --join-file pool-token --when \"19:00-07:00 local\""))]
    Work(work::Args),
    /// Pause rendering on this machine, and wait until its jobs have been handed back.
    ///
    /// This applies to your own workers and nodes, or to all of them if you are root, including
    /// those that start later. It needs no token, and succeeds if nothing is running. To control
    /// only some workers, set `REELMESH_PAUSE_DIR` to the same folder for them and for this command.
    #[command(after_help = examples!("pause", "pause --id slurm-4711"))]
    Pause(pause::PauseArgs),
    /// Resume rendering on this machine after `reelmesh pause`.
    #[command(after_help = examples!("resume", "resume --id slurm-4711", "resume --all"))]
    Resume(pause::ResumeArgs),
    /// Create or recover a cluster, finalise an upgrade, or rotate the cluster's CA.
    #[command(subcommand, after_help = examples!("cluster init --config cluster.toml --node node-1"))]
    Cluster(Cluster),
    /// Join this machine to a cluster.
    #[command(after_help = examples!("join --config cluster.toml --node node-2 --token \"$TOKEN\""))]
    Join(cluster::JoinArgs),
    /// Apply a configuration file to the running cluster.
    ///
    /// Keys that the file omits return to their defaults, but a security or retention setting is
    /// loosened only if the file sets it. A file without any key, or one that lists none of the
    /// cluster's nodes, is refused.
    #[command(after_help = examples!("apply cluster.toml", "apply cluster.toml --dry-run"))]
    Apply(cluster::ApplyArgs),
    /// Back up the cluster's database to a file.
    ///
    /// Run this command on a running node.
    #[command(after_help = examples!("backup catalogue.backup"))]
    Backup(backup::BackupArgs),
    /// Restore the cluster's database from a backup into an empty data folder.
    #[command(after_help = examples!("restore catalogue.backup --config cluster.toml --node node-1", "restore --archive nas --recovery-key recovery.key --config cluster.toml"))]
    Restore(backup::RestoreArgs),
    /// Create the key for encrypted backups in archives.
    #[command(subcommand, after_help = examples!("recovery-key create recovery.key"))]
    RecoveryKey(recovery_key::RecoveryKey),
    /// Recover originals under their names from a data folder, without a catalogue or a node.
    ///
    /// Each original is verified and written to `PROJECT/NAME` or `PROJECT/CARD/PATH`. Run the
    /// command again to resume, or to add the data folder of another node.
    #[command(after_help = examples!("extract /var/lib/reelmesh -o /mnt/raid/recovered"))]
    Extract(extract::Args),
    /// List, import or delete the originals on this node that are not in the catalogue.
    ///
    /// A node sets them aside in its `found` folder, for example after a restore from a backup.
    #[command(after_help = examples!("found", "found import --config cluster.toml --node node-1"))]
    Found(found::Args),
    /// Check or clean up the origin (the bucket or folder that stores rendered files).
    #[command(subcommand, after_help = examples!("origin check --config cluster.toml"))]
    Origin(origin::Origin),
    /// Check that this machine can run a node, and suggest fixes.
    #[command(after_help = examples!("doctor", "doctor --gpu", "doctor --config cluster.toml --node node-1"))]
    Doctor(doctor::Args),
    /// Media worker: reads one job from standard input. Started by the node, not by hand.
    #[command(name = "__worker", hide = true)]
    Worker(worker::Args),
    /// Writes a short test video, for `make run`.
    #[command(name = "__reel", hide = true)]
    Reel(worker::ReelArgs),
}

impl NodeCommands for Command {
    const OFFLINE: &[&str] = &[
        "setup", "serve", "extract", "work", "pause", "resume", "doctor",
    ];

    fn run(self, shared: &Shared) -> Result<ExitCode, Error> {
        match self {
            Self::Setup(args) => block_on(setup::run(shared, *args)),
            Self::SetupCheck(args) => setup::check::run(shared, &args),
            Self::Serve(args) => serve::run(args),
            Self::Work(args) => work::run(args),
            Self::Pause(args) => pause::pause(shared, &args),
            Self::Resume(args) => pause::resume(shared, &args),
            Self::Cluster(Cluster::Init(args)) => {
                cluster::init(shared, &args).map(|()| ExitCode::SUCCESS)
            }
            Self::Cluster(Cluster::Secret(args)) => {
                cluster::print_secret(shared, &args).map(|()| ExitCode::SUCCESS)
            }
            Self::Cluster(Cluster::Recover(args)) => block_on(recover::run(shared, args)),
            Self::Cluster(Cluster::RotateCa(args)) => block_on(rotate_ca::run(shared, args)),
            Self::Cluster(Cluster::HttpsCa) => block_on(https_ca::run(shared)),
            Self::Cluster(Cluster::Finalise) => block_on(cluster::finalise(shared)),
            Self::Join(args) => block_on(cluster::join(shared, args)),
            Self::Apply(args) => block_on(cluster::apply(shared, args)),
            Self::Backup(args) => block_on(interruptible(backup::backup(shared, args))),
            Self::Restore(args) => block_on(backup::restore(shared, args)),
            Self::RecoveryKey(action) => {
                recovery_key::run(shared, &action).map(|()| ExitCode::SUCCESS)
            }
            Self::Extract(args) => extract::run(shared, &args).map(|()| ExitCode::SUCCESS),
            Self::Found(args) => block_on(found::run(shared, args)),
            Self::Origin(action) => block_on(origin::run(shared, action)),
            Self::Doctor(args) => {
                let runtime = serve::runtime()?;
                let result = runtime.block_on(doctor::run(shared, &args));
                // Don't wait for threads that are stuck in a hung mount.
                runtime.shutdown_background();
                result.map(|()| ExitCode::SUCCESS)
            }
            Self::Worker(args) => worker::run(&args),
            Self::Reel(args) => worker::reel(&args),
        }
    }
}

/// Chooses the exit code for a failure. Those that a restart can't fix count as usage errors, so
/// that systemd doesn't retry.
#[expect(clippy::needless_pass_by_value, reason = "used with `map_err`")]
fn failure(error: anyhow::Error) -> Error {
    let is_newer =
        error.is::<TooNew>() || matches!(error.downcast_ref(), Some(OpenError::Newer { .. }));
    let kind = if is_newer || error.is::<ParseTokenError>() {
        Kind::Usage
    } else {
        Kind::Failed
    };
    Error::new(kind, health::message_of(&error))
}
