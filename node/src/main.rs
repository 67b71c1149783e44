//! The `reelmesh` binary: a node and the CLI, or only the CLI without the `server` feature.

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

/// Messages between nodes are allocated on one thread and freed on another. jemalloc handles that
/// better than glibc: commits take a fifth less time.
#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> ExitCode {
    node_cli::main::<Command>(option_env!("REELMESH_COMMIT"))
}
