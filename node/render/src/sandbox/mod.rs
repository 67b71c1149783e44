//! The worker sandbox, which the child enters before it reads any media.
//!
//! The child does all of the setup itself, while it is single-threaded and before it opens any
//! user's file. So the parent runs no code between fork and exec.
//!
//! The layers are, in order: resource limits, dropped capabilities, the parent-death signal,
//! Landlock and seccomp. None of them can be undone. The seccomp filter allows new threads but no
//! new processes.
//!
//! A policy can name a program that replaces the child. It inherits the whole sandbox, and Landlock
//! lets it execute only itself and the dynamic linker.

mod landlock;
mod limits;
mod seccomp;

use std::io::Write as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::gpu::Api;
use serde::{Deserialize, Serialize};

pub use self::limits::Limits;

/// The environment variable that carries the [`Policy`] to the child, as JSON.
pub const POLICY_VAR: &str = "REELMESH_WORKER_POLICY";

/// Exit status of a worker that could not enter the sandbox, and so did no work.
pub const EXIT_UNCONFINED: u8 = 78;

/// The files, devices and resources that a worker can use.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Policy {
    pub enforcement: Enforcement,
    /// Readable files and folders. Paths that do not exist are ignored.
    pub read: Vec<PathBuf>,
    /// The only writable folder, if any.
    pub write: Option<PathBuf>,
    /// Accessible device files and folders of them. Paths that do not exist are ignored.
    pub devices: Vec<PathBuf>,
    /// Whether the worker can do what CUDA needs in order to start: listen on an abstract Unix
    /// socket, without accepting connections, and name its threads through `/proc`.
    pub cuda: bool,
    pub limits: Limits,
    /// Process id of the node. The worker exits if its parent has a different id.
    pub parent: u32,
    pub purpose: Purpose,
    /// The program that replaces the worker once it is sandboxed.
    pub program: Option<Program>,
}

/// A dynamically or statically linked binary, and its arguments. A script can't be started.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Program {
    pub path: PathBuf,
    pub arguments: Vec<String>,
    /// Added to its environment.
    #[serde(default)]
    pub variables: Vec<(String, String)>,
}

/// Why a worker is started.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Purpose {
    /// To process an untrusted file.
    #[default]
    Work,
    /// To print the sandbox status as JSON on standard output, and exit.
    Check,
}

/// How to proceed if the kernel cannot sandbox a worker.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Enforcement {
    /// Refuse to render without Landlock and seccomp.
    #[default]
    Required,
    /// Render anyway, and report the missing features.
    BestEffort,
}

/// The sandbox status of a process.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confinement {
    /// Names of the features that this kernel lacks. Empty if the sandbox is complete.
    pub missing: Vec<String>,
}

impl Confinement {
    pub fn is_full(&self) -> bool {
        self.missing.is_empty()
    }
}

impl std::fmt::Display for Confinement {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.is_full() {
            f.write_str("full")
        } else {
            write!(f, "without {}", self.missing.join(", "))
        }
    }
}

/// Why a process could not be sandboxed. The process must exit.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("{POLICY_VAR} is not set: workers are started by a node and cannot be run directly")]
    NoPolicy,
    #[error("{POLICY_VAR} cannot be read: {0}")]
    BadPolicy(#[from] serde_json::Error),
    #[error("the node that started this worker has exited")]
    Orphaned,
    #[error(
        "the process already has {0} threads; it must enter the sandbox while it is single-threaded"
    )]
    Threads(usize),
    #[error("cannot set {what}: {source}")]
    System {
        what: &'static str,
        source: std::io::Error,
    },
    #[error("{}: {source}", path.display())]
    Path {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("landlock: {0}")]
    Landlock(String),
    #[error("seccomp: {0}")]
    Seccomp(String),
}

impl Policy {
    /// Paths that every worker needs: libraries, fonts, and CPU and memory information.
    const COMMON: [&str; 14] = [
        "/usr",
        "/lib",
        "/lib64",
        "/etc/ld.so.cache",
        "/etc/fonts",
        "/etc/localtime",
        "/proc/self",
        "/proc/cpuinfo",
        "/proc/meminfo",
        "/proc/stat",
        "/sys/devices/system/cpu",
        "/dev/null",
        "/dev/urandom",
        "/dev/random",
    ];

    /// A policy for a child of this process that can only read the common system paths.
    pub fn new(enforcement: Enforcement, limits: Limits) -> Self {
        Self {
            enforcement,
            read: Self::COMMON.iter().map(PathBuf::from).collect(),
            write: None,
            devices: Vec::new(),
            cuda: false,
            limits,
            parent: std::process::id(),
            purpose: Purpose::Work,
            program: None,
        }
    }

    /// Paths that all GPU drivers read.
    const DRIVERS: [&str; 6] = [
        "/sys/bus",
        "/sys/class",
        "/sys/dev",
        "/sys/devices",
        "/proc/devices",
        "/proc/modules",
    ];
    /// Paths that NVIDIA's driver also reads.
    const NVIDIA: [&str; 5] = [
        "/proc/driver/nvidia",
        "/proc/driver/nvidia-uvm",
        "/proc/sys/vm/mmap_min_addr",
        "/sys/module/nvidia",
        "/sys/module/nvidia_uvm",
    ];

    /// Lets the child use this machine's GPUs of one kind.
    #[must_use]
    pub fn with_gpu(mut self, api: Api) -> Self {
        let (prefix, paths): (&str, &[&str]) = match api {
            Api::Nvidia => ("nvidia", &Self::NVIDIA),
            Api::Va => ("dri", &["/etc/libva.conf"]),
        };
        for entry in std::fs::read_dir("/dev").into_iter().flatten().flatten() {
            if entry.file_name().to_string_lossy().starts_with(prefix) {
                self.devices.push(entry.path());
            }
        }
        self.read.extend(Self::DRIVERS.iter().map(PathBuf::from));
        self.read.extend(paths.iter().map(PathBuf::from));
        if api == Api::Nvidia {
            self.cuda = true;
            // The driver maps all GPU memory into the address space.
            if Path::new("/dev/nvidiactl").exists() {
                self.limits.address_space_bytes = u64::MAX;
            }
        }
        self
    }

    #[must_use]
    pub fn reading(mut self, path: impl Into<PathBuf>) -> Self {
        self.read.push(path.into());
        self
    }

    #[must_use]
    pub fn writing(mut self, folder: impl Into<PathBuf>) -> Self {
        self.write = Some(folder.into());
        self
    }

    /// Serialises the policy for [`POLICY_VAR`].
    ///
    /// # Errors
    /// A path is not UTF-8.
    pub fn to_json(&self) -> Result<String, serde_json::Error> {
        serde_json::to_string(self)
    }
}

/// Sandboxes this process with the policy that its parent put in the environment.
///
/// Call this first in `main`, before a runtime, a log writer or a library starts a thread. If the
/// policy only asks for a check, this prints the sandbox status and exits. If it names a program,
/// this executes it.
///
/// # Errors
/// Any part of the policy could not be applied. The caller must exit.
pub fn enter() -> Result<Confinement, Error> {
    enter_with_policy(&std::env::var(POLICY_VAR).map_err(|_| Error::NoPolicy)?)
}

/// Sandboxes this process with a policy that is given as JSON.
///
/// # Errors
/// Same as [`enter`].
pub fn enter_with_policy(text: &str) -> Result<Confinement, Error> {
    let policy: Policy = serde_json::from_str(text)?;
    let level = confine(&policy)?;
    if policy.purpose == Purpose::Check {
        let mut stdout = std::io::stdout();
        let sent = serde_json::to_writer(&mut stdout, &level).is_ok() && stdout.flush().is_ok();
        std::process::exit(i32::from(!sent));
    }
    if let Some(program) = policy.program {
        let path = program.path;
        let mut command = Command::new(&path);
        command.args(program.arguments).envs(program.variables);
        let source = command.env_remove(POLICY_VAR).exec();
        return Err(Error::Path { path, source });
    }
    Ok(level)
}

/// Sandboxes this process permanently.
///
/// # Errors
/// See [`enter`].
pub fn confine(policy: &Policy) -> Result<Confinement, Error> {
    let threads = count_threads()?;
    if threads != 1 {
        return Err(Error::Threads(threads));
    }
    limits::apply(&policy.limits)?;
    limits::drop_capabilities()?;
    limits::die_with(policy.parent)?;
    if policy.cuda {
        limits::protect_memory_file()?;
    }

    let mut missing = landlock::restrict(policy)?;
    match seccomp::restrict(policy.cuda, policy.program.is_some()) {
        Ok(()) => {}
        Err(_) if policy.enforcement == Enforcement::BestEffort => {
            missing.push("system call filter".to_owned());
        }
        Err(error) => return Err(error),
    }
    Ok(Confinement { missing })
}

pub(crate) fn count_threads() -> Result<usize, Error> {
    let path = Path::new("/proc/self/task");
    std::fs::read_dir(path)
        .map(Iterator::count)
        .map_err(|source| Error::Path {
            path: path.to_owned(),
            source,
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn policies_travel_as_json() {
        let policy = Policy::new(Enforcement::BestEffort, Limits::default())
            .reading("/data/originals/ab")
            .writing("/data/scratch/1");
        let text = policy.to_json().expect("plain paths");
        assert_eq!(
            serde_json::from_str::<Policy>(&text).expect("just written"),
            policy
        );
    }

    #[test]
    fn a_process_with_threads_is_refused() {
        // The test harness runs each test on its own thread.
        let policy = Policy::new(Enforcement::Required, Limits::default());
        assert!(matches!(confine(&policy), Err(Error::Threads(2..))));
    }

    #[test]
    fn levels_say_what_is_missing() {
        let missing = vec!["tcp rules".to_owned()];
        assert_eq!(Confinement { missing }.to_string(), "without tcp rules");
        assert_eq!(Confinement::default().to_string(), "full");
    }
}
