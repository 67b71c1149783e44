//! Restricts a worker's file access with Landlock.
//!
//! A worker can read libraries and its input, and write to one folder. It cannot execute anything
//! but the policy's program, create symbolic links or sockets, or open devices other than
//! `/dev/null`, `/dev/random`, `/dev/urandom` and those in the policy.
//!
//! Since Linux 6.7, Landlock also denies TCP. Since 6.12, it denies sending signals to other
//! processes and connecting to their sockets. On older kernels, only the seccomp filter denies
//! these.

use std::path::Path;

use landlock::{
    ABI, Access as _, AccessFs, AccessNet, BitFlags, LandlockStatus, PathBeneath, PathFd, Ruleset,
    RulesetAttr as _, RulesetCreated, RulesetCreatedAttr as _, RulesetError, RulesetStatus, Scope,
};
use rustix::fs::{Mode, OFlags};

use super::{Enforcement, Error, Policy};

/// The newest Landlock ABI that this module was tested with.
const ABI_KNOWN: ABI = ABI::V6;

/// The dynamic linkers of glibc, which the kernel executes together with a program.
const LINKERS: [&str; 2] = ["/lib64/ld-linux-x86-64.so.2", "/lib/ld-linux-aarch64.so.1"];

/// Restricts this process, and returns the Landlock features that the kernel lacks.
pub(super) fn restrict(policy: &Policy) -> Result<Vec<String>, Error> {
    match enforce(policy) {
        Ok(abi) => Ok(missing(abi)),
        Err(Error::Landlock(_)) if policy.enforcement == Enforcement::BestEffort => {
            Ok(missing(ABI::Unsupported))
        }
        Err(error) => Err(error),
    }
}

/// Applies the policy, and returns the ABI whose rules the kernel enforces.
fn enforce(policy: &Policy) -> Result<ABI, Error> {
    let (mut rules, accepted_abi) = negotiate(ruleset).map_err(refused)?;
    let read: BitFlags<AccessFs> = AccessFs::ReadFile | AccessFs::ReadDir;
    for path in &policy.read {
        if path.exists() {
            rules = allow(rules, path, read)?;
        }
    }
    rules = allow(rules, Path::new("/dev/null"), AccessFs::WriteFile.into())?;
    for path in policy.devices.iter().filter(|path| path.exists()) {
        rules = allow(rules, path, read | AccessFs::WriteFile | AccessFs::IoctlDev)?;
    }
    if let Some(program) = &policy.program {
        let linkers = LINKERS.into_iter().map(Path::new).filter(|it| it.exists());
        for path in linkers.chain([program.path.as_path()]) {
            rules = allow(rules, path, AccessFs::ReadFile | AccessFs::Execute)?;
        }
    }
    if policy.cuda {
        // CUDA writes `TID/comm` for threads that don't exist yet, so the rule covers the folder.
        let threads = Path::new("/proc/self/task");
        // Keep the folder open: procfs would otherwise be free to replace the inode of the rule.
        // Without the close-on-exec flag, it also stays open in the policy's program.
        let flags = OFlags::RDONLY | OFlags::DIRECTORY;
        std::mem::forget(rustix::fs::open(threads, flags, Mode::empty()));
        rules = allow(rules, threads, AccessFs::WriteFile | AccessFs::Truncate)?;
    }
    if let Some(folder) = &policy.write {
        let write = read
            | AccessFs::WriteFile
            | AccessFs::Truncate
            | AccessFs::MakeReg
            | AccessFs::MakeDir
            | AccessFs::RemoveFile
            | AccessFs::RemoveDir
            | AccessFs::Refer;
        rules = allow(rules, folder, write)?;
    }
    let status = rules.restrict_self().map_err(refused)?;
    let enforced = status.ruleset != RulesetStatus::NotEnforced;
    match status.landlock {
        LandlockStatus::Available { effective_abi, .. } if enforced => {
            Ok(effective_abi.min(accepted_abi))
        }
        _ => {
            let release = std::fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
            let reason = unavailable_reason(&status.landlock, release.trim());
            Err(Error::Landlock(reason))
        }
    }
}

/// The first Linux release with Landlock.
const SINCE: (u32, u32) = (5, 13);

/// The kernel build of RHEL 9.6, the first release that has Landlock.
const SINCE_RHEL_BUILD: u32 = 570;

/// Explains why Landlock is unavailable. A container runtime that blocks it returns the same errors
/// as a kernel without it, so the kernel version decides.
fn unavailable_reason(status: &LandlockStatus, release: &str) -> String {
    if *status == LandlockStatus::NotEnabled {
        return "it is disabled on this machine: add landlock to lsm= on the kernel command line"
            .to_owned();
    }
    let mut numbers = release.split(['.', '-']).map(str::parse::<u32>);
    let version = numbers.next().zip(numbers.next());
    match version {
        Some((Ok(major), Ok(minor))) if (major, minor) < SINCE => {
            format!("Linux {release} does not support it; 5.13 or later is required")
        }
        _ if rhel_9_build(release).is_some_and(|build| build < SINCE_RHEL_BUILD) => format!(
            "Linux {release} does not support it; update RHEL, Rocky Linux or AlmaLinux to 9.6 or later"
        ),
        _ => format!(
            "its system calls are blocked, although Linux {release} may support it: in a container, use a newer container runtime, or a seccomp profile that allows landlock_create_ruleset, landlock_add_rule and landlock_restrict_self"
        ),
    }
}

/// The build number of a RHEL 9 kernel, such as 503 for `5.14.0-503.14.1.el9_5.x86_64`.
fn rhel_9_build(release: &str) -> Option<u32> {
    let (build, _) = release.strip_prefix("5.14.0-")?.split_once(".el9")?;
    build.split('.').next()?.parse().ok()
}

/// Creates a ruleset, without the scopes of ABI 6 if the kernel rejects them.
///
/// RHEL 9.7 reports ABI 6, but fails with EINVAL for the signal scope (RHEL-125143).
fn negotiate<T, E>(create: impl Fn(ABI) -> Result<T, E>) -> Result<(T, ABI), E> {
    let attempt = |abi| create(abi).map(|rules| (rules, abi));
    attempt(ABI_KNOWN).or_else(|_| attempt(ABI::V5))
}

fn ruleset(abi: ABI) -> Result<RulesetCreated, RulesetError> {
    let mut rules = Ruleset::default()
        .handle_access(AccessFs::from_all(abi))?
        .handle_access(AccessNet::from_all(abi))?;

    let scopes = Scope::from_all(abi);
    if !scopes.is_empty() {
        rules = rules.scope(scopes)?;
    }
    rules.create()
}

fn allow(
    rules: RulesetCreated,
    path: &Path,
    access: BitFlags<AccessFs>,
) -> Result<RulesetCreated, Error> {
    let failed = |source| Error::Path {
        path: path.to_owned(),
        source,
    };
    let is_file = !path.metadata().map_err(failed)?.is_dir();
    let access = if is_file {
        access & AccessFs::from_file(ABI_KNOWN)
    } else {
        access
    };
    let handle = PathFd::new(path).map_err(|error| failed(std::io::Error::other(error)))?;
    rules
        .add_rule(PathBeneath::new(handle, access))
        .map_err(refused)
}

fn missing(abi: ABI) -> Vec<String> {
    [
        (ABI::V1, "file rules"),
        (ABI::V3, "truncate rules"),
        (ABI::V4, "TCP rules"),
        (ABI::V5, "device rules"),
        (ABI::V6, "signal rules"),
    ]
    .into_iter()
    .filter(|(since, _)| abi < *since)
    .map(|(_, name)| name.to_owned())
    .collect()
}

#[expect(
    clippy::needless_pass_by_value,
    reason = "the shape that map_err asks for"
)]
fn refused(error: RulesetError) -> Error {
    Error::Landlock(error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Regression test: the message blamed the kernel, so users tried to upgrade it.
    #[test]
    fn a_container_that_refuses_landlock_is_named() {
        let said = |status, release| unavailable_reason(&status, release);
        let refused = said(LandlockStatus::NotImplemented, "6.1.0-13-amd64");
        assert!(refused.contains("container runtime"), "{refused}");
        let old = said(LandlockStatus::NotImplemented, "5.10.0-8-amd64");
        assert!(old.starts_with("Linux 5.10.0-8-amd64 does not"), "{old}");
        let off = said(LandlockStatus::NotEnabled, "6.1.0");
        assert!(off.contains("lsm="), "{off}");
    }

    #[test]
    fn an_old_rhel_kernel_is_not_blamed_on_a_container() {
        for (release, advice) in [
            ("5.14.0-503.14.1.el9_5.x86_64", "9.6 or later"),
            ("5.14.0-70.el9.aarch64", "9.6 or later"),
            ("5.14.0-570.12.1.el9_6.x86_64", "container runtime"),
            ("5.14.0-2-amd64", "container runtime"),
            ("4.18.0-553.el8_10.x86_64", "5.13 or later"),
        ] {
            let reason = unavailable_reason(&LandlockStatus::NotImplemented, release);
            assert!(reason.contains(advice), "{reason}");
        }
    }

    #[test]
    fn a_kernel_that_rejects_scopes_keeps_all_other_rules() {
        let accepted = |newest: ABI| negotiate(|abi| (abi <= newest).then_some(()).ok_or("EINVAL"));
        assert_eq!(accepted(ABI_KNOWN), Ok(((), ABI_KNOWN)));
        assert_eq!(accepted(ABI::V5), Ok(((), ABI::V5)));
        assert_eq!(accepted(ABI::Unsupported), Err("EINVAL"));

        assert_eq!(missing(ABI::V5), ["signal rules"]);
        assert_eq!(AccessFs::from_all(ABI::V5), AccessFs::from_all(ABI_KNOWN));
        ruleset(ABI::V5).expect("a ruleset needs no scopes");
    }

    #[test]
    fn an_old_kernel_is_described() {
        assert!(missing(ABI_KNOWN).is_empty());
        assert_eq!(missing(ABI::V4), ["device rules", "signal rules"]);
        assert_eq!(missing(ABI::Unsupported).len(), 5);
    }
}
