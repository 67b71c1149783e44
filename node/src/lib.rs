//! A node and the CLI, or only the CLI without the `server` feature.
//!
//! This is a library, because Cargo can compile a library alongside its dependencies' code
//! generation, whereas a binary waits until they have all finished.

#[cfg(feature = "server")]
mod app;
#[cfg(feature = "server")]
mod backups;
#[cfg(feature = "server")]
mod commands;
#[cfg(feature = "server")]
mod legacy;

use std::process::ExitCode;

#[cfg(feature = "server")]
use commands::Command;
#[cfg(not(feature = "server"))]
use node_cli::ClientOnly as Command;

/// Runs the command that the arguments of the process name.
pub fn main() -> ExitCode {
    node_cli::main::<Command>(option_env!("REELMESH_COMMIT"))
}
