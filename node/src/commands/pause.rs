//! `reelmesh pause` and `resume`: stop and restart rendering on this machine.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use node_cli::{Error, Kind, Shared};

use crate::app::pause::Folders;

/// How long `pause` waits for the jobs to be handed back.
const WAIT_MAX: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Debug, clap::Args)]
pub(crate) struct PauseArgs {
    /// Name of this pause, such as the ID of a farm job. Rendering continues once every pause has
    /// been resumed.
    #[arg(long, value_name = "ID", default_value = "default", value_parser = id)]
    id: String,
}

#[derive(Debug, clap::Args)]
pub(crate) struct ResumeArgs {
    /// Name of the pause to end.
    #[arg(long, value_name = "ID", default_value = "default", value_parser = id)]
    id: String,
    /// End all your pauses, whatever their names.
    #[arg(long, conflicts_with = "id")]
    all: bool,
}

/// Checks the name of a pause, which becomes part of a file name.
fn id(text: &str) -> Result<String, &'static str> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    if (1..=128).contains(&text.len()) && text.bytes().all(is_allowed) {
        return Ok(text.to_owned());
    }
    Err("use 1 to 128 letters, digits, dots, hyphens and underscores")
}

pub(crate) fn pause(shared: &Shared, args: &PauseArgs) -> Result<ExitCode, Error> {
    let folders = Folders::of_this_user();
    folders
        .pause(&args.id)
        .map_err(|error| Error::new(Kind::Failed, format!("cannot pause rendering: {error}")))?;
    let began = Instant::now();
    while folders.is_rendering() {
        if began.elapsed() > WAIT_MAX {
            let message = "a worker on this machine has not handed back its jobs after 10 s";
            return Err(Error::new(Kind::Failed, message)
                .hint("the pause stays in effect; check whether the worker is suspended"));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    print_state(shared, &folders);
    Ok(ExitCode::SUCCESS)
}

pub(crate) fn resume(shared: &Shared, args: &ResumeArgs) -> Result<ExitCode, Error> {
    let folders = Folders::of_this_user();
    folders
        .resume((!args.all).then_some(args.id.as_str()))
        .map_err(|error| Error::new(Kind::Failed, format!("cannot resume rendering: {error}")))?;
    print_state(shared, &folders);
    Ok(ExitCode::SUCCESS)
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn print_state(shared: &Shared, folders: &Folders) {
    let pauses = folders.pauses();
    if shared.json {
        let state = serde_json::json!({ "paused": !pauses.is_empty(), "pauses": pauses });
        println!("{state}");
    } else if pauses.is_empty() {
        println!("Rendering on this machine is not paused.");
    } else {
        let names = pauses.join(", ");
        println!("Rendering on this machine is paused ({names}).");
    }
}
