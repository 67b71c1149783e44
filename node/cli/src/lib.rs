//! The CLI commands that need only HTTP and QUIC, grouped by subject.

mod access;
pub mod client;
pub mod cluster;
mod command;
mod editing;
mod exit;
pub mod help;
mod library;
mod man_pages;
pub mod manual;
mod missing;
mod notify;
pub mod output;
mod playback;
mod position;
pub mod progress;
pub mod prompt;
mod render;
mod review;
pub mod secret;
mod stall;
mod storage;
pub mod table;
mod transcripts;
mod upload;

use std::ffi::{OsStr, OsString};
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use futures::future::LocalBoxFuture;
use protocol::api_token::Secret;

use client::unknown::json;
use command::Command;
pub use exit::{Error, Kind};
pub use prompt::require_confirmation;
pub use upload::found;

/// A self-hosted render cluster for video proxies, subclips and review.
#[derive(Debug, Parser)]
#[command(
    name = "reelmesh",
    version,
    max_term_width = 100,
    disable_help_subcommand = true
)]
struct Cli<N: Subcommand> {
    #[command(flatten)]
    shared: Shared,
    #[command(subcommand)]
    command: AnyCommand<N>,
}

#[derive(Debug, Subcommand)]
enum AnyCommand<N: Subcommand> {
    #[command(flatten)]
    Client(Box<Command>),
    #[command(flatten)]
    Node(N),
    /// Show help for a command, or list all commands.
    #[command(after_help = examples!("help --all", "help subclips create"))]
    Help {
        /// Command to show help for.
        #[arg(value_name = "COMMAND")]
        path: Vec<String>,
        /// List all commands.
        #[arg(short, long, conflicts_with = "path")]
        all: bool,
    },
    /// Print the version, the commit and the format level.
    #[command(after_help = examples!("version"))]
    Version,
    /// Print a shell completion script.
    #[command(alias = "completion", after_help = examples!("completions bash > ~/.local/share/bash-completion/completions/reelmesh", "completions fish > ~/.config/fish/completions/reelmesh.fish"))]
    Completions {
        /// Shell to print the script for.
        shell: clap_complete::Shell,
    },
    /// Writes manual pages and shell completions, for packages.
    #[command(name = "__man", hide = true)]
    Man(man_pages::Args),
}

/// The commands that a binary adds to those of the client.
pub trait NodeCommands: Subcommand {
    /// Commands that never connect to a node; their help omits the connection options.
    const OFFLINE: &[&str];

    fn run(self, shared: &Shared) -> Result<ExitCode, Error>;
}

// The client-only binary adds no commands.
#[derive(Debug, Subcommand)]
pub enum ClientOnly {}

impl NodeCommands for ClientOnly {
    const OFFLINE: &[&str] = &[];

    fn run(self, _: &Shared) -> Result<ExitCode, Error> {
        match self {}
    }
}

const GLOBAL_OPTIONS: &str = "Global options";

/// Options that every command accepts.
#[derive(Debug, Clone, clap::Args)]
pub struct Shared {
    /// Print JSON, one value per line, for scripts.
    #[arg(long, global = true, help_heading = GLOBAL_OPTIONS)]
    pub json: bool,
    /// Node to connect to.
    #[arg(
        help = "URL of a node, or several separated by commas [env: REELMESH_URL] [default: http://127.0.0.1:8080]",
        long = "server",
        global = true,
        help_heading = GLOBAL_OPTIONS,
        value_name = "URL"
    )]
    pub to: Option<String>,
    /// Node URL from the environment, or the default.
    #[arg(
        long = "__url",
        hide = true,
        env = "REELMESH_URL",
        hide_env = true,
        default_value = "http://127.0.0.1:8080"
    )]
    pub usual: String,
    /// API token to use instead of signing in.
    #[arg(
        long = "api-token",
        global = true,
        help_heading = GLOBAL_OPTIONS,
        value_name = "TOKEN",
        env = "REELMESH_TOKEN",
        hide_env_values = true,
        default_value = "",
        hide_default_value = true,
        value_parser = secret::Parser::<Secret>::new()
    )]
    pub api_token: secret::OptionalArg<Secret>,
}

impl Shared {
    /// URL of the node to connect to.
    pub fn url(&self) -> &str {
        client::addresses(self).next().unwrap_or_default()
    }
}

/// Parses the command line, runs the command and returns its exit code. `commit` is the Git commit
/// that the binary was built from.
pub fn main<N: NodeCommands>(commit: Option<&str>) -> ExitCode {
    end_quietly_without_reader();
    let arguments: Vec<OsString> = std::env::args_os().collect();
    let Cli { shared, command } = match parse::<N>(&arguments) {
        Ok(cli) => cli,
        Err(error) => return help::report(error, definition::<N>(), &arguments, has_json_flag()),
    };
    // One TLS provider for every library that does not bring its own.
    drop(rustls::crypto::ring::default_provider().install_default());
    let result = match command {
        AnyCommand::Client(command) => command.run(&shared),
        AnyCommand::Node(command) => command.run(&shared),
        AnyCommand::Help { all: true, .. } => Ok(help::print_all(definition::<N>(), shared.json)),
        AnyCommand::Help { path, .. } => Ok(help::print(definition::<N>(), &path, shared.json)),
        AnyCommand::Version => Ok(help::print_version(&shared, commit)),
        AnyCommand::Completions { shell } => {
            Ok(man_pages::print_completions(shell, definition::<N>()))
        }
        AnyCommand::Man(args) => man_pages::run(&args, definition::<N>()),
    };
    match result {
        Ok(code) => code,
        Err(error) if error.has_hint(client::UNREACHABLE_HINT) && N::has_subcommand("serve") => {
            let hint = "to start a node on this machine, run `reelmesh serve`";
            error.hint(hint).report(&shared)
        }
        Err(error) => error.report(&shared),
    }
}

fn parse<N: NodeCommands>(arguments: &[OsString]) -> Result<Cli<N>, clap::Error> {
    let program = secret::without_empty_variables(definition::<N>(), is_empty);
    Cli::from_arg_matches(&program.try_get_matches_from(arguments)?)
}

/// Parses a command line, including the binary's name, without running it.
pub fn check_syntax<N: NodeCommands>(arguments: &[OsString]) -> Result<(), clap::Error> {
    parse::<N>(arguments).map(drop)
}

/// Whether `--json` is among arguments that could not be parsed.
fn has_json_flag() -> bool {
    let mut options = std::env::args_os().take_while(|argument| argument != "--");
    options.any(|argument| argument == "--json")
}

/// Builds the CLI definition. Commands that only work locally hide the connection options.
pub fn definition<N: NodeCommands>() -> clap::Command {
    let all = Cli::<N>::command();
    let connection: Vec<clap::Arg> = all
        .get_arguments()
        .filter(|argument| ["to", "api_token"].contains(&argument.get_id().as_str()))
        .map(|argument| argument.clone().hide(true))
        .collect();
    let offline = ["help", "version", "completions"].iter().chain(N::OFFLINE);
    let all = offline.fold(all, |all, name| {
        all.mut_subcommand(name, |local| local.args(connection.clone()))
    });
    let all = all.mut_subcommands(manual::link_help);
    help::with_main_commands(command::with_synonyms(all))
}

/// Installs a panic hook that exits quietly on a broken pipe, as in `ls | head`.
fn end_quietly_without_reader() {
    let usual = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        let text = panic.payload_as_str().unwrap_or_default();
        // Windows translates its messages, so match `ERROR_BROKEN_PIPE` and `ERROR_NO_DATA` by code.
        let is_broken_pipe = if cfg!(windows) {
            text.ends_with("(os error 109)") || text.ends_with("(os error 232)")
        } else {
            text.contains("Broken pipe")
        };
        if text.starts_with("failed printing to stdout") && is_broken_pipe {
            std::process::exit(0);
        }
        usual(panic);
    }));
}

/// Client commands talk to one node, so a single-threaded runtime is enough.
pub fn block_on(command: impl Future<Output = Result<(), Error>>) -> Result<ExitCode, Error> {
    block_on_boxed(Box::pin(command))
}

/// Not generic, so that the runtime isn't compiled again for each command.
fn block_on_boxed(command: LocalBoxFuture<'_, Result<(), Error>>) -> Result<ExitCode, Error> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| {
            Error::new(
                Kind::Failed,
                format!("cannot start the async runtime: {error}"),
            )
        })?
        .block_on(command)
        .map(|()| ExitCode::SUCCESS)
}

/// Reads an environment variable; only the CLI is allowed to. An empty value counts as unset.
pub fn environment(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Whether the variable is set to an empty value.
fn is_empty(name: &OsStr) -> bool {
    std::env::var_os(name).is_some_and(|value| value.is_empty())
}
