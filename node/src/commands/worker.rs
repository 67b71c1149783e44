//! Hidden commands that load GStreamer: the media worker and the test video generator.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

use node_cli::Error;
use node_render::sandbox;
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
    /// Load GStreamer first, then read the sandbox policy from standard input.
    #[arg(long)]
    spare: bool,
}

/// Runs the media worker, which enters the sandbox before it opens any user file.
pub(crate) fn run(args: &Args) -> Result<ExitCode, Error> {
    // The process is started through `/proc`, so it would otherwise be named `exe`.
    let _named = rustix::thread::set_name(c"reelmesh");
    // The sandbox sets this too, but a spare worker enters it only when it gets a job.
    let _tied = rustix::process::set_parent_process_death_signal(Some(Signal::KILL));
    if args.prepare {
        ::worker::prepare().map_err(|error| super::failure(error.into()))?;
        return Ok(ExitCode::SUCCESS);
    }
    let confined = if args.spare {
        let Some(policy) = ::worker::stand_by() else {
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
    ::worker::demo_video::write(&args.file, args.seconds).map_err(super::failure)?;
    Ok(ExitCode::SUCCESS)
}
