//! Command line: one module per command.

mod address;
mod backup;
mod cards;
mod client;
mod clip;
mod clips;
mod cluster;
mod delivery;
mod doctor;
mod download;
mod exit;
mod export;
mod filter;
mod generate;
mod import;
mod jobs;
mod login;
mod look;
mod ls;
mod machine;
mod markers;
mod nodes;
mod origin;
mod output;
mod people;
mod progress;
mod projects;
mod prompt;
mod proxy;
mod recover;
mod render;
mod rm;
mod rules;
mod secret;
mod serve;
mod share;
mod show;
mod sound;
mod table;
mod token;
mod trash;
mod upload;
mod webhooks;
mod worker;

use std::ffi::OsStr;
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use protocol::access::Secret;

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
struct Cli {
    #[command(flatten)]
    shared: Shared,
    #[command(subcommand)]
    command: Command,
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
    /// Run a node.
    Serve(serve::Args),
    /// Upload files. Run it again with the same file to resume an interrupted upload.
    Upload(upload::Args),
    /// List the library.
    Ls(ls::Args),
    /// Show one video.
    Show(show::Args),
    /// Download the originals or edit proxies of many videos as one ZIP archive.
    Download(download::Args),
    /// Delete videos. They can be restored from the trash for 30 days.
    Rm(rm::Args),
    /// List or restore deleted videos.
    Trash(trash::Args),
    /// List cards, which are folders uploaded as a whole. With `-o`, download one.
    Cards(cards::Args),
    /// Mark a subclip. With `-o`, render it to a file and download it.
    Clip(clip::Args),
    /// Make subclips from the cut lists of edit software.
    #[command(subcommand)]
    Clips(clips::Action),
    /// Find the cuts of a list from edit software, and make subclips, files or a new list of them.
    Import(import::Args),
    /// Put markers from edit software onto a video.
    #[command(subcommand)]
    Markers(markers::Action),
    /// Create or list edit proxies, or check whether edit software accepts one.
    Proxy(proxy::Args),
    /// Have edit proxies made by rule, such as for everything that comes from one camera.
    #[command(subcommand)]
    Rules(rules::Rules),
    /// Show which recording is the sound of which video, and change it.
    Sound(sound::Args),
    /// Choose how log footage is shown, or list the looks.
    Look(look::Args),
    /// Export subclips for edit software.
    Export(export::Args),
    /// Render finished videos again, or only what is missing from the origin.
    Render(render::Args),
    /// List jobs and why they are waiting; retry or cancel one.
    Jobs(jobs::Args),
    /// List the nodes of the cluster; drain or remove one.
    Nodes(nodes::Args),
    /// List or rotate the keys that sign private playback.
    #[command(subcommand)]
    Delivery(delivery::Action),
    /// Create a cluster, or recover one that has lost most of its nodes.
    #[command(subcommand)]
    Cluster(cluster::Cluster),
    /// Manage tokens for joining the cluster and for API access.
    #[command(subcommand)]
    Token(token::TokenAction),
    /// Manage the people who sign in.
    #[command(subcommand)]
    People(people::People),
    /// Manage projects: videos with the people who may use them.
    #[command(subcommand)]
    Projects(projects::Projects),
    /// Make a link by which people without an account watch, comment and approve.
    Share(share::Args),
    /// Tell other programs what happens.
    #[command(subcommand)]
    Webhooks(webhooks::Webhooks),
    /// Sign in, so that commands on this machine act on your behalf.
    Login(login::Args),
    /// Sign out.
    Logout,
    /// List who changed what.
    Trail(trash::TrailArgs),
    /// Join this machine to the cluster that issued the token.
    Join(cluster::JoinArgs),
    /// Make the running cluster match its configuration file.
    Apply(cluster::ApplyArgs),
    /// Print a configuration for keepalived or a reverse proxy, so that users need a single address
    /// while any node may fail.
    Address(address::Args),
    /// Back up the catalogue to a file while the node is running. Run it on a machine of the
    /// cluster.
    Backup(backup::BackupArgs),
    /// Restore a catalogue backup into an empty data folder.
    Restore(backup::RestoreArgs),
    /// Check or clean up the origin, the store of all rendered files.
    #[command(subcommand)]
    Origin(origin::Origin),
    /// Check that this machine has everything a node needs, and say how to fix each failure.
    Doctor(doctor::Args),
    /// Media worker: reads one job from standard input. Started by the node, not by hand.
    #[command(name = "__worker", hide = true)]
    Worker(worker::Args),
    /// Writes a short test reel, for `make run`.
    #[command(name = "__reel", hide = true)]
    Reel(worker::ReelArgs),
    /// Writes manual pages and shell completions, for packages.
    #[command(name = "__man", hide = true)]
    Man(generate::Args),
}

/// Parses the command line, runs the command and returns its exit code.
pub fn main() -> ExitCode {
    end_quietly_without_reader();
    let matches = secret::without_empty_variables(definition(), is_empty).try_get_matches();
    let Cli { shared, command } = match matches.and_then(|matches| Cli::from_arg_matches(&matches))
    {
        Ok(cli) => cli,
        Err(error) if error.use_stderr() && has_json_flag() => {
            return Error::from(error).report_as(true);
        }
        Err(error) => error.exit(),
    };
    // One TLS provider for every library that does not bring its own.
    drop(rustls::crypto::ring::default_provider().install_default());
    match run(&shared, command) {
        Ok(code) => code,
        Err(error) => error.report(&shared),
    }
}

/// Whether `--json` is among arguments that could not be parsed.
fn has_json_flag() -> bool {
    let mut options = std::env::args_os().take_while(|argument| argument != "--");
    options.any(|argument| argument == "--json")
}

/// The command line. Commands that work on this machine alone do not offer the options for a connection.
fn definition() -> clap::Command {
    let all = Cli::command();
    let connection: Vec<clap::Arg> = (all.get_arguments())
        .filter(|argument| ["to", "api_token"].contains(&argument.get_id().as_str()))
        .map(|argument| argument.clone().hide(true))
        .collect();
    ["serve", "doctor"].into_iter().fold(all, |all, name| {
        all.mut_subcommand(name, |local| local.args(connection.clone()))
    })
}

/// Ends the program without a backtrace when what reads its output has ended, as in `ls | head`.
fn end_quietly_without_reader() {
    let usual = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        let text = panic.payload_as_str().unwrap_or_default();
        if text.starts_with("failed printing to stdout") && text.contains("Broken pipe") {
            std::process::exit(0);
        }
        usual(panic);
    }));
}

fn run(shared: &Shared, command: Command) -> Result<ExitCode, Error> {
    match command {
        Command::Serve(args) => serve::run(args),
        Command::Upload(args) => block_on(upload::run(shared, args)),
        Command::Ls(args) => block_on(ls::run(shared, args)),
        Command::Show(args) => block_on(show::run(shared, args)),
        Command::Download(args) => block_on(interruptible(download::run(shared, args))),
        Command::Rm(args) => block_on(rm::run(shared, args)),
        Command::Trash(args) => block_on(trash::run(shared, args)),
        Command::People(action) => block_on(people::run(shared, action)),
        Command::Projects(action) => block_on(projects::run(shared, action)),
        Command::Share(args) => block_on(share::run(shared, args)),
        Command::Webhooks(action) => block_on(webhooks::run(shared, action)),
        Command::Login(args) => block_on(login::run(shared, args)),
        Command::Logout => block_on(login::logout(shared)),
        Command::Trail(args) => block_on(trash::trail(shared, args)),
        Command::Cards(args) => block_on(interruptible(cards::run(shared, args))),
        Command::Sound(args) => block_on(sound::run(shared, args)),
        Command::Look(args) => block_on(interruptible(look::run(shared, args))),
        Command::Clip(args) => block_on(clip::run(shared, args)),
        Command::Clips(action) => block_on(clips::run(shared, action)),
        Command::Import(args) => block_on(import::run(shared, args)),
        Command::Markers(action) => block_on(markers::run(shared, action)),
        Command::Proxy(args) => block_on(proxy::run(shared, args)),
        Command::Rules(action) => block_on(rules::run(shared, action)),
        Command::Export(args) => block_on(export::run(shared, args)),
        Command::Render(args) => block_on(render::run(shared, args)),
        Command::Jobs(args) => block_on(jobs::run(shared, args)),
        Command::Nodes(args) => block_on(nodes::run(shared, args)),
        Command::Delivery(action) => block_on(delivery::run(shared, action)),
        Command::Cluster(cluster::Cluster::Init(args)) => {
            cluster::init(shared, &args).map(|()| ExitCode::SUCCESS)
        }
        Command::Cluster(cluster::Cluster::Recover(args)) => block_on(recover::run(shared, args)),
        Command::Cluster(cluster::Cluster::Raise) => block_on(cluster::raise(shared)),
        Command::Token(action) => block_on(token::run(shared, action)),
        Command::Join(args) => block_on(cluster::join(shared, args)),
        Command::Apply(args) => block_on(cluster::apply(shared, args)),
        Command::Address(args) => address::run(shared, &args).map(|()| ExitCode::SUCCESS),
        Command::Backup(args) => block_on(interruptible(backup::backup(shared, args))),
        Command::Restore(args) => block_on(backup::restore(shared, args)),
        Command::Doctor(args) => block_on(doctor::run(shared, &args)),
        Command::Origin(action) => block_on(origin::run(shared, action)),
        Command::Worker(args) => worker::run(&args),
        Command::Reel(args) => worker::reel(&args),
        Command::Man(args) => generate::run(&args, &definition()),
    }
}

/// Client commands talk to one node, so a single-threaded runtime is enough.
fn block_on(command: impl Future<Output = Result<(), Error>>) -> Result<ExitCode, Error> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| Error::new(Kind::Failed, format!("cannot start: {error}")))?
        .block_on(command)
        .map(|()| ExitCode::SUCCESS)
}

/// Reads an environment variable; only the command line may do so. An empty one counts as unset.
fn environment(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Whether the variable is set to an empty value.
fn is_empty(name: &OsStr) -> bool {
    std::env::var_os(name).is_some_and(|value| value.is_empty())
}
