//! Hidden commands that load GStreamer: the media worker and the test video generator.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

use node_cli::Error;
use node_render::process::fork_server::{self, Role};
use node_render::sandbox;
use protocol::worker::read_frame;
use rustix::process::Signal;

#[derive(Debug, clap::Args)]
pub(crate) struct ReelArgs {
    /// MP4 file to write.
    file: PathBuf,
    /// Length in seconds.
    #[arg(long, default_value_t = 20)]
    seconds: u32,
}

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Only let GStreamer write its plug-in registry, without a job, media or a sandbox.
    #[arg(long)]
    prepare: bool,
    /// Load GStreamer, then fork a worker whenever the node asks for one.
    #[arg(long)]
    fork_server: bool,
}

/// Runs the media worker, which enters the sandbox before it opens any user file.
pub(crate) fn run(args: &Args) -> Result<ExitCode, Error> {
    // The process is started through `/proc`, so it would otherwise be named `exe`.
    let _named = rustix::thread::set_name(c"reelmesh");
    // The sandbox sets this too, but the fork server never enters it.
    let _tied = rustix::process::set_parent_process_death_signal(Some(Signal::KILL));
    if args.prepare {
        ::worker::prepare().map_err(|error| super::failure(error.into()))?;
        return Ok(ExitCode::SUCCESS);
    }
    let confined = if args.fork_server {
        ::worker::base::preload::run();
        let role = fork_server::serve().map_err(|error| super::failure(error.into()))?;
        let policy = (role == Role::Worker).then(|| read_frame::<String>(&mut std::io::stdin()));
        // Without a policy, the node no longer needs this process.
        let Some(Ok(Some(policy))) = policy else {
            return Ok(ExitCode::SUCCESS);
        };
        sandbox::enter_with_policy(&policy)
    } else {
        sandbox::enter()
    };
    Ok(match confined {
        Ok(_) => ::worker::main(),
        Err(error) => {
            // The parent process logs this text and knows the exit status; if it is gone, the text
            // is lost.
            drop(writeln!(
                std::io::stderr(),
                "cannot enter the worker sandbox: {error}"
            ));
            ExitCode::from(sandbox::EXIT_UNCONFINED)
        }
    })
}

pub(crate) fn reel(args: &ReelArgs) -> Result<ExitCode, Error> {
    ::worker::jobs::demo_video::write(&args.file, args.seconds).map_err(super::failure)?;
    Ok(ExitCode::SUCCESS)
}
