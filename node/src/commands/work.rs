//! `reelmesh work`: runs a pool worker until it is idle or receives a signal to stop.

use std::num::NonZeroU16;
use std::path::PathBuf;
use std::process::ExitCode;
use std::str::FromStr;
use std::time::Duration;

use node_base::config::{self, ByteSize, Config, Span, Work};
use node_cli::{Error, Kind, secret};
use node_cluster::membership::pool_join;
use protocol::cluster::join::Token;

use super::serve;
use crate::app::pool_worker;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Pool token from `reelmesh tokens create --pool NAME`. Other users of the machine can see
    /// command lines, so prefer the environment variable or --join-file.
    #[arg(
        long,
        value_name = "TOKEN",
        env = "REELMESH_JOIN_TOKEN",
        hide_env_values = true,
        default_value = "",
        hide_default_value = true,
        value_parser = secret::Parser::<PoolToken>::new()
    )]
    join: secret::OptionalArg<PoolToken>,
    /// File that contains the pool token. Takes precedence over --join.
    #[arg(long, value_name = "FILE", env = "REELMESH_JOIN_TOKEN_FILE")]
    join_file: Option<PathBuf>,
    /// Host and QUIC port of a voter, to try in addition to those in the token. Use it if the voters
    /// were replaced after the token was created. Separate several addresses with commas.
    #[arg(long, value_name = "HOST:PORT", env = "REELMESH_JOIN_ADDRESS", value_delimiter = ',', value_parser = address)]
    address: Vec<String>,
    /// Exit after this long without a job, such as 30s or 2m. Also limits how long the worker tries
    /// to join.
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    exit_when_idle: Option<Duration>,
    /// Folder in which the worker creates its temporary folder [default: the farm manager's job
    /// folder, or TMPDIR].
    #[arg(long, value_name = "DIR", env = "REELMESH_SCRATCH")]
    scratch: Option<PathBuf>,
    /// Disk space to keep free in the scratch folder.
    #[arg(long, value_name = "SIZE", default_value = "256MiB")]
    disk_reserve: ByteSize,
    /// Number of jobs to render at once [default: from the available CPU cores and memory].
    #[arg(long, value_name = "N", value_parser = slots)]
    slots: Option<NonZeroU16>,
    /// Name of the worker, to which the cluster adds a unique suffix [default: the host name].
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// When to render: always, idle, or daily hours such as "22:00-06:00" (UTC), "22:00-06:00
    /// local" or "22:00-06:00 Europe/Berlin".
    #[arg(long, value_name = "WHEN", default_value = "always", value_parser = work)]
    when: Work,
    /// What to do if the kernel doesn't fully support the sandbox (Landlock and seccomp): strict
    /// exits, and best-effort renders anyway. Use best-effort only if you trust the uploaded files.
    #[arg(long, value_name = "MODE", env = "REELMESH_SANDBOX", default_value = "strict", value_parser = ["strict", "best-effort"])]
    sandbox: String,
    /// Render only on the CPU, even if a GPU is available.
    #[arg(long)]
    no_gpu: bool,
    /// Virtual memory limit of each render process [default: derived from each job].
    #[arg(long, value_name = "SIZE")]
    worker_memory: Option<ByteSize>,
    /// Keep the recording location in the metadata of the videos that this worker probes. Set it if
    /// the cluster has `render.keep_location`.
    #[arg(long)]
    keep_location: bool,
    /// The speech engine: a folder with faster-whisper, or a whisper-cli [default: found where
    /// `reelmesh transcripts setup` installs it, or on the PATH].
    #[arg(long, value_name = "PATH")]
    whisper: Option<PathBuf>,
}

/// A token whose parse error says how to create one for a pool.
#[derive(Debug, Clone)]
struct PoolToken(Token);

impl FromStr for PoolToken {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse().map(Self).or(Err(
            "this is not a pool token; copy the whole line that `reelmesh tokens create --pool NAME` printed",
        ))
    }
}

/// An empty text is accepted, because job templates often set variables that they don't need.
fn address(text: &str) -> Result<String, String> {
    let text = text.trim();
    let is_valid = text.rsplit_once(':').is_some_and(|(host, port)| {
        !host.is_empty() && !host.contains('/') && port.parse::<u16>().is_ok()
    });
    if is_valid || text.is_empty() {
        return Ok(text.to_owned());
    }
    Err("expected a voter's host and QUIC port, such as node-1:7443".to_owned())
}

fn slots(text: &str) -> Result<NonZeroU16, String> {
    text.parse()
        .map_err(|_| format!("expected a number from 1 to {}", u16::MAX))
}

/// Parses a duration as in `cluster.toml`, and also accepts `m` for minutes.
fn duration(text: &str) -> Result<Duration, String> {
    let minutes = text.strip_suffix('m').map(|number| format!("{number}min"));
    let span = minutes.and_then(|text| text.parse::<Span>().ok());
    let span = span.map_or_else(|| text.parse::<Span>(), Ok);
    span.map(Duration::from).map_err(|error| error.to_string())
}

fn work(text: &str) -> Result<Work, String> {
    Work::try_from(text.to_owned())
}

pub(crate) fn run(args: Args) -> Result<ExitCode, Error> {
    let mut config = Config::default();
    config.limits.disk_reserve = args.disk_reserve;
    config.render.worker_memory = args.worker_memory;
    config.render.keep_location = args.keep_location;
    config.render.whisper = args.whisper.clone().unwrap_or_default();
    if args.sandbox == "best-effort" {
        config.render.sandbox = config::Sandbox::BestEffort;
    }
    if args.no_gpu || !pool_worker::allows_gpus() {
        config.render.hardware = config::Hardware::Never;
    }
    config
        .check()
        .map_err(|error| Error::new(Kind::Usage, error.to_string()))?;
    let mut token = token(&args)?.0;
    let given = args.address.into_iter();
    token.addresses.extend(given.filter(|it| !it.is_empty()));
    let options = pool_worker::Options {
        token,
        name: args.name,
        exit_when_idle: args.exit_when_idle,
        scratch: args.scratch,
        slots: args.slots,
        work: args.when,
        config,
    };
    serve::start_logging()?;
    pool_worker::run(serve::runtime()?, &options).map_err(|error| failure(&error))?;
    Ok(ExitCode::SUCCESS)
}

fn token(args: &Args) -> Result<PoolToken, Error> {
    let Some(path) = &args.join_file else {
        return args.join.clone().ok_or_else(|| {
            Error::new(Kind::Usage, "a pool token is required")
                .hint("create one with `reelmesh tokens create --pool NAME`, and pass it in REELMESH_JOIN_TOKEN, with --join-file or with --join")
        });
    };
    let invalid = |why: &dyn std::fmt::Display| {
        let path = path.display();
        Error::new(
            Kind::Usage,
            format!("cannot read a pool token from {path}: {why}"),
        )
    };
    let text = node_base::text_file::read(path).map_err(|error| invalid(&error))?;
    text.parse::<PoolToken>().map_err(|error| invalid(&error))
}

fn failure(error: &anyhow::Error) -> Error {
    let kind = match error.downcast_ref::<pool_join::Error>() {
        Some(pool_join::Error::Refused(_)) => Kind::Refused,
        Some(pool_join::Error::Unreachable(_)) => Kind::Unreachable,
        _ => Kind::Failed,
    };
    Error::new(kind, format!("{error:#}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn minutes_can_be_written_as_m() {
        assert_eq!(duration("2m"), Ok(Duration::from_mins(2)));
        assert_eq!(duration("2min"), Ok(Duration::from_mins(2)));
        assert_eq!(duration("500ms"), Ok(Duration::from_millis(500)));
        assert!(duration("1.5m").unwrap_err().contains("\"1.5m\""));
    }

    #[test]
    fn invalid_values_say_what_is_expected() {
        assert_eq!(slots("0").unwrap_err(), "expected a number from 1 to 65535");
        assert_eq!(address("[::1]:7443").as_deref(), Ok("[::1]:7443"));
        assert!(address("node-1").is_err() && address("http://node-1:8080").is_err());
        let error = "garbage".parse::<PoolToken>().unwrap_err();
        assert!(error.contains("tokens create --pool"), "{error}");
    }
}
