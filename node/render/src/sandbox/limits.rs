//! Sets a worker's resource limits, capabilities, priority and parent-death signal.
//!
//! `RLIMIT_NPROC` is not used: it counts all processes of the user, so workers would fail on a busy
//! machine. The seccomp filter forbids new processes instead. Neither is `RLIMIT_CPU`, because the
//! node ends a worker that stalls or exceeds its time limit.

use catalog::render::budget::Budget;
use rustix::process::{DumpableBehavior, Pid, Resource, Rlimit, Signal};
use rustix::thread::{CapabilitySet, CapabilitySets};
use serde::{Deserialize, Serialize};

use super::Error;
use crate::cpu_policy::CpuPolicy;

/// A worker's resource limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    /// Virtual address space. This is far more than the memory in use, because every thread
    /// reserves some.
    pub address_space_bytes: u64,
    /// Maximum size of a written file.
    pub file_bytes: u64,
    pub open_files: u64,
    /// Added to the niceness, so that workers never starve the node itself. At
    /// the maximum of 19, the worker also gets the idle scheduling policy. A negative value counts
    /// as zero.
    pub nice: i32,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            address_space_bytes: Budget::SMALLEST.address_space_limit_bytes,
            file_bytes: Budget::SMALLEST.file_limit_bytes,
            // A spanned recording can have 256 files, and each audio track has one more.
            open_files: 1024,
            nice: 10,
        }
    }
}

/// The highest niceness.
const NICEST: i32 = 19;

pub(super) fn apply(limits: &Limits) -> Result<(), Error> {
    set("the core dump limit", Resource::Core, 0)?;
    let Limits {
        address_space_bytes,
        file_bytes,
        open_files,
        nice,
    } = *limits;
    set("the address space limit", Resource::As, address_space_bytes)?;
    set("the file size limit", Resource::Fsize, file_bytes)?;
    set("the open file limit", Resource::Nofile, open_files)?;
    if nice >= NICEST {
        CpuPolicy::Idle.apply();
    }
    system("the process priority", rustix::process::nice(nice.max(0))).map(drop)
}

fn set(what: &'static str, resource: Resource, limit: u64) -> Result<(), Error> {
    // Keep an existing hard limit that is lower than ours: only a privileged process could raise
    // it.
    let standing = rustix::process::getrlimit(resource).maximum;
    let limit = Some(standing.map_or(limit, |standing| standing.min(limit)));
    let limit = Rlimit {
        current: limit,
        maximum: limit,
    };
    system(what, rustix::process::setrlimit(resource, limit))
}

/// Drops all capabilities, so that workers are unprivileged even if the node runs as root.
pub(super) fn drop_capabilities() -> Result<(), Error> {
    let none = CapabilitySets {
        effective: CapabilitySet::empty(),
        permitted: CapabilitySet::empty(),
        inheritable: CapabilitySet::empty(),
    };
    system(
        "an empty capability set",
        rustix::thread::set_capabilities(None, none),
    )
}

/// Makes this process non-dumpable, so that its files in `/proc` belong to root. Unless it runs as
/// root, it then cannot open its own `mem` file. The kernel still lets it name its threads.
pub(super) fn protect_memory_file() -> Result<(), Error> {
    system(
        "the dumpable flag",
        rustix::process::set_dumpable_behavior(DumpableBehavior::NotDumpable),
    )
}

/// Makes the kernel kill this process when the thread that spawned it exits.
pub(super) fn die_with(parent: u32) -> Result<(), Error> {
    system(
        "the parent-death signal",
        rustix::process::set_parent_process_death_signal(Some(Signal::KILL)),
    )?;
    // Check this after setting the signal, to catch a parent that had already exited.
    let found = rustix::process::getppid().map(Pid::as_raw_nonzero);
    if found.and_then(|pid| u32::try_from(pid.get()).ok()) == Some(parent) {
        Ok(())
    } else {
        Err(Error::Orphaned)
    }
}

fn system<T>(what: &'static str, result: rustix::io::Result<T>) -> Result<T, Error> {
    result.map_err(|errno| Error::System {
        what,
        source: errno.into(),
    })
}
