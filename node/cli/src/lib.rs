//! The CLI commands that need only HTTP and QUIC, grouped by subject.

mod access;
pub mod client;
pub mod cluster;
mod editing;
mod exit;
mod library;
mod man_pages;
mod notify;
pub mod output;
mod playback;
pub mod progress;
mod prompt;
mod render;
mod review;
pub mod secret;
pub mod table;
mod upload;

use std::ffi::OsStr;
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use protocol::api_token::Secret;

pub use exit::{Error, Kind};
use output::interruptible;

/// Turns a handful of machines into one video proxy and subclip platform.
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

/// Options that every command accepts.
#[derive(Debug, Clone, clap::Args)]
pub struct Shared {
    /// Print JSON, one value per line, for scripts.
    #[arg(long, global = true)]
    pub json: bool,
    /// Node to connect to.
    #[arg(
        help = "Node to connect to, or several with commas between them [env: REELMESH_URL, else http://127.0.0.1:8080]",
        long,
        global = true,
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
    /// API token, if the node requires one.
    #[arg(
        long = "api-token",
        global = true,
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

#[derive(Debug, Subcommand)]
enum Command {
    /// Upload files. Run it again with the same file to resume an interrupted upload.
    Upload(upload::Args),
    /// List the library.
    Ls(library::ls::Args),
    /// Show one video.
    Show(library::show::Args),
    /// Download the originals or edit proxies of many videos as one ZIP archive.
    Download(library::download::Args),
    /// Delete videos. They can be restored from the trash for 30 days.
    Rm(library::rm::Args),
    /// List or restore deleted videos.
    Trash(library::trash::Args),
    /// List cards, which are folders uploaded as a whole. With `-o`, download one.
    Cards(upload::cards::Args),
    /// Mark a subclip. With `-o`, render it to a file and download it.
    Clip(editing::subclip::Args),
    /// Create subclips from a timeline exported by an NLE.
    #[command(subcommand)]
    Clips(editing::timeline_import::one_step::Action),
    /// Import a timeline from an NLE, and turn its events into subclips, files or a new timeline.
    Import(editing::timeline_import::Args),
    /// Import markers from an NLE into a video.
    #[command(subcommand)]
    Markers(editing::marker_import::Action),
    /// Create or list edit proxies, or check whether NLEs can relink one.
    Proxy(editing::proxy::Args),
    /// Manage rules that create edit proxies automatically, such as for all videos from one camera.
    #[command(subcommand)]
    Rules(editing::proxy_rules::Rules),
    /// Show or change which audio recording is synced to which video.
    Sound(editing::audio_sync::Args),
    /// Choose the LUT or colour transform for log footage, or list the available ones.
    Look(editing::colour_transform::Args),
    /// Export subclips for an NLE.
    Export(editing::export::Args),
    /// Render finished videos again, or only what is missing from the origin.
    Render(render::rerender::Args),
    /// List jobs and why they are waiting; retry or cancel one.
    Jobs(render::jobs::Args),
    /// List the nodes of the cluster; drain or remove one.
    Nodes(cluster::nodes::Args),
    /// List or rotate the keys that sign private playback.
    #[command(subcommand)]
    Delivery(playback::signing_keys::Action),
    /// Manage tokens for joining the cluster and for API access.
    #[command(subcommand)]
    Token(access::token::TokenAction),
    /// Manage users.
    #[command(subcommand)]
    People(access::users::People),
    /// Manage projects and their members.
    #[command(subcommand)]
    Projects(access::projects::Projects),
    /// Create a review link, with which guests can watch, comment and approve without an account.
    Share(review::review_link::Args),
    /// Manage webhooks, which notify other services of events.
    #[command(subcommand)]
    Webhooks(notify::webhooks::Webhooks),
    /// Sign in, so that commands on this machine act on your behalf.
    Login(access::login::Args),
    /// Sign out.
    Logout,
    /// Show the audit log: who changed what.
    #[command(visible_alias = "trail")]
    Audit(access::audit_log::Args),
    /// Print a configuration for keepalived or a reverse proxy, which gives users a single address
    /// that keeps working if any node fails.
    Address(cluster::address::Args),
}

/// Parses the command line, runs the command and returns its exit code.
pub fn main<N: NodeCommands>() -> ExitCode {
    end_quietly_without_reader();
    let matches = secret::without_empty_variables(definition::<N>(), is_empty).try_get_matches();
    let Cli { shared, command } =
        match matches.and_then(|matches| Cli::<N>::from_arg_matches(&matches)) {
            Ok(cli) => cli,
            Err(error) if error.use_stderr() && has_json_flag() => {
                return Error::from(error).report_as(true);
            }
            Err(error) => error.exit(),
        };
    // One TLS provider for every library that does not bring its own.
    drop(rustls::crypto::ring::default_provider().install_default());
    let result = match command {
        AnyCommand::Client(command) => run(&shared, *command),
        AnyCommand::Node(command) => command.run(&shared),
        AnyCommand::Man(args) => man_pages::run(&args, &definition::<N>()),
    };
    match result {
        Ok(code) => code,
        Err(error) => error.report(&shared),
    }
}

/// Whether `--json` is among arguments that could not be parsed.
fn has_json_flag() -> bool {
    let mut options = std::env::args_os().take_while(|argument| argument != "--");
    options.any(|argument| argument == "--json")
}

/// Builds the CLI definition. Commands that only work locally hide the connection options.
fn definition<N: NodeCommands>() -> clap::Command {
    let all = Cli::<N>::command();
    let connection: Vec<clap::Arg> = (all.get_arguments())
        .filter(|argument| ["to", "api_token"].contains(&argument.get_id().as_str()))
        .map(|argument| argument.clone().hide(true))
        .collect();
    N::OFFLINE.iter().fold(all, |all, name| {
        all.mut_subcommand(name, |local| local.args(connection.clone()))
    })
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

fn run(shared: &Shared, command: Command) -> Result<ExitCode, Error> {
    match command {
        Command::Upload(args) => block_on(upload::run(shared, args)),
        Command::Ls(args) => block_on(library::ls::run(shared, args)),
        Command::Show(args) => block_on(library::show::run(shared, args)),
        Command::Download(args) => block_on(interruptible(library::download::run(shared, args))),
        Command::Rm(args) => block_on(library::rm::run(shared, args)),
        Command::Trash(args) => block_on(library::trash::run(shared, args)),
        Command::People(action) => block_on(access::users::run(shared, action)),
        Command::Projects(action) => block_on(access::projects::run(shared, action)),
        Command::Share(args) => block_on(review::review_link::run(shared, args)),
        Command::Webhooks(action) => block_on(notify::webhooks::run(shared, action)),
        Command::Login(args) => block_on(access::login::run(shared, args)),
        Command::Logout => block_on(access::login::logout(shared)),
        Command::Audit(args) => block_on(access::audit_log::run(shared, args)),
        Command::Cards(args) => block_on(interruptible(upload::cards::run(shared, args))),
        Command::Sound(args) => block_on(editing::audio_sync::run(shared, args)),
        Command::Look(args) => {
            block_on(interruptible(editing::colour_transform::run(shared, args)))
        }
        Command::Clip(args) => block_on(editing::subclip::run(shared, args)),
        Command::Clips(action) => block_on(editing::timeline_import::one_step::run(shared, action)),
        Command::Import(args) => block_on(editing::timeline_import::run(shared, args)),
        Command::Markers(action) => block_on(editing::marker_import::run(shared, action)),
        Command::Proxy(args) => block_on(editing::proxy::run(shared, args)),
        Command::Rules(action) => block_on(editing::proxy_rules::run(shared, action)),
        Command::Export(args) => block_on(editing::export::run(shared, args)),
        Command::Render(args) => block_on(render::rerender::run(shared, args)),
        Command::Jobs(args) => block_on(render::jobs::run(shared, args)),
        Command::Nodes(args) => block_on(cluster::nodes::run(shared, args)),
        Command::Delivery(action) => block_on(playback::signing_keys::run(shared, action)),
        Command::Token(action) => block_on(access::token::run(shared, action)),
        Command::Address(args) => cluster::address::run(shared, &args).map(|()| ExitCode::SUCCESS),
    }
}

/// Client commands talk to one node, so a single-threaded runtime is enough.
pub fn block_on(command: impl Future<Output = Result<(), Error>>) -> Result<ExitCode, Error> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| Error::new(Kind::Failed, format!("cannot start: {error}")))?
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
