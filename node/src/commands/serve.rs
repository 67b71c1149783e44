//! `reelmesh serve`: runs a node until it receives a signal to stop.

use std::io::IsTerminal as _;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, ExitCode};
use std::time::Duration;

use node_cli::{Error, Kind, secret};
use node_render::cpu_policy::CpuPolicy;
use node_storage::folders::access;
use node_telemetry::logging;
use tokio::runtime::Runtime;

use super::machine;
use crate::app::{App, Ended, JoinToken, Start, binary_upgrade};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    machine: machine::Args,
    /// Join token from `reelmesh tokens create`, for a machine that has not joined yet. Ignored
    /// once the node has joined.
    #[arg(
        long,
        value_name = "TOKEN",
        env = "REELMESH_JOIN_TOKEN",
        hide_env_values = true,
        default_value = "",
        hide_default_value = true,
        value_parser = secret::Parser::<JoinToken>::new()
    )]
    join_token: secret::OptionalArg<JoinToken>,
}

/// Maximum number of threads for blocking disk I/O. A thread per client would only cost memory,
/// because no disk benefits from that much concurrency.
const DISK_THREADS: usize = 64;

/// The number of problems of the data folder that an error names. `doctor` lists them all.
const NAMED_MAX: usize = 3;

/// How long the process waits for blocking I/O when it exits. A thread that is stuck in a hung
/// mount never finishes.
const EXIT_WITHIN: Duration = Duration::from_secs(1);

pub(super) fn start_logging() -> Result<(), Error> {
    let filter = node_cli::environment(logging::FILTER_VAR);
    logging::init(logging::Format::Auto, filter.as_deref())
        .map_err(|error| Error::new(Kind::Usage, error.to_string()))
}

pub(super) fn runtime() -> Result<Runtime, Error> {
    // All threads of the node inherit this.
    CpuPolicy::Responsive.apply();
    tokio::runtime::Builder::new_multi_thread()
        .max_blocking_threads(DISK_THREADS)
        .enable_all()
        .build()
        .map_err(|error| {
            Error::new(
                Kind::Failed,
                format!("cannot start the async runtime: {error}"),
            )
        })
}

pub(crate) fn run(args: Args) -> Result<ExitCode, Error> {
    let (config, node) = args.machine.load()?;
    start_logging()?;
    let runtime = runtime()?;
    let start = Start {
        file: args.machine.config,
        token: args.join_token,
    };
    let ended = runtime.block_on(async {
        let data_dir = node.data_dir.clone();
        let app = App::load(config, node, start)
            .await
            .map_err(|error| explain(error, &data_dir))?;
        if let Some(url) = &app.url {
            print_address(url);
        }
        if let Some(url) = app.setup_url() {
            print_setup_link(&url, app.requires_token);
        }
        app.run().await.map_err(super::failure)
    });
    runtime.shutdown_timeout(EXIT_WITHIN);
    match ended? {
        Ended::Stopped => Ok(ExitCode::SUCCESS),
        Ended::Restart => Err(restart()),
    }
}

/// Adds the problems of the data folder to the error of a start. The part that fails first often
/// doesn't know the exact path, or the remedy.
fn explain(error: anyhow::Error, data_dir: &Path) -> Error {
    let error = super::failure(error);
    let problems = access::check(&std::path::absolute(data_dir).unwrap_or_default());
    let Some(first) = problems.first() else {
        return error;
    };

    let texts = problems.iter().take(NAMED_MAX).map(|it| it.text.as_str());
    let texts = texts.collect::<Vec<_>>().join("; ");
    error.hint(format!("{texts}. {}", first.remedy))
}

/// Re-executes the installed binary with the same arguments. The process id stays the same, so a
/// service manager sees no exit. Returns only on failure.
fn restart() -> Error {
    let program = binary_upgrade::installed().unwrap_or_else(|| binary_upgrade::OWN.into());
    let mut command = Command::new(&program);
    let error = command.args(std::env::args_os().skip(1)).exec();
    let program = program.display();
    Error::new(Kind::Failed, format!("cannot start {program}: {error}"))
}

/// Tells a user at a terminal where the web UI is. Log collectors get only log lines.
#[expect(clippy::print_stderr, reason = "this is the command line")]
fn print_address(url: &str) {
    if std::io::stderr().is_terminal() {
        eprintln!("\n  Reelmesh is running. Open {url} in a browser.\n");
    }
}

/// Prints the link that creates the first administrator. A cluster that requires API tokens doesn't
/// log it, because readers of the log would gain access.
#[expect(clippy::print_stderr, reason = "this is the command line")]
fn print_setup_link(url: &str, require_token: bool) {
    if std::io::stderr().is_terminal() {
        eprintln!(
            "  To turn on sign-in, create the first administrator with this setup link:\n  {url}\n"
        );
    } else if !require_token {
        tracing::info!(
            url,
            "sign-in is off; open the setup link to create the first administrator"
        );
    }
}
