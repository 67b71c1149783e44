//! Detects that an upgrade has replaced the binary on disk, so the node can restart into it.

use std::fs::Metadata;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::process::Command;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

/// The binary that this process runs, even if an upgrade has replaced it.
pub(crate) const OWN: &str = "/proc/self/exe";

/// Poll interval. A file must be unchanged across two polls, so that a partly copied binary is not
/// started.
const PAUSE: Duration = Duration::from_secs(5);
/// Time limit for a binary to print its version.
const VERSION_TIMEOUT: Duration = Duration::from_secs(10);

/// File metadata that is compared to detect a replaced or modified binary.
type FileStamp = (u64, u64, i64, i64, u64);

fn mark(file: &Metadata) -> FileStamp {
    let (dev, ino) = (file.dev(), file.ino());
    (dev, ino, file.mtime(), file.mtime_nsec(), file.size())
}

/// Path of the installed binary: that of this process, without the " (deleted)" suffix that the
/// kernel adds once the file is replaced.
pub(crate) fn installed() -> Option<PathBuf> {
    let path = std::env::current_exe().ok()?;
    let text = path.to_str()?;
    Some(text.strip_suffix(" (deleted)").unwrap_or(text).into())
}

/// Polls the installed binary until `shutdown`. `found` holds its version while it differs from the
/// running one.
pub(super) async fn watch(found: watch::Sender<Option<String>>, shutdown: CancellationToken) {
    let (Some(path), Ok(own)) = (installed(), std::fs::metadata(OWN)) else {
        return shutdown.cancelled().await;
    };
    let work = async {
        let (own, mut seen, mut known) = (mark(&own), None, None);
        loop {
            tokio::time::sleep(PAUSE).await;
            // The binary can be missing for a moment while it is being replaced.
            let Ok(file) = tokio::fs::metadata(&path).await else {
                continue;
            };
            let now = mark(&file);
            if seen.replace(now) != Some(now) || known == Some(now) {
                continue;
            }
            known = Some(now);
            if now == own {
                found.send_replace(None);
                continue;
            }
            let version = version(&path).await;
            if let Some(version) = &version {
                info!(
                    version,
                    "a different version has been installed; waiting for this node to be restarted"
                );
            } else {
                warn!(path = %path.display(), "the newly installed binary does not start; this node keeps running the current version");
            }
            found.send_replace(version);
        }
    };
    shutdown.run_until_cancelled(work).await;
}

/// The version that a binary prints, as in `reelmesh 0.2.0`.
async fn version(program: &Path) -> Option<String> {
    let mut command = Command::new(program);
    command.arg("--version").kill_on_drop(true);
    let answer = tokio::time::timeout(VERSION_TIMEOUT, command.output());
    let answer = answer.await.ok()?.ok()?;
    let text = String::from_utf8(answer.stdout).ok()?;
    let version = text.trim().strip_prefix("reelmesh ")?;
    answer.status.success().then(|| version.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_a_program_that_starts_has_a_version() {
        let dir = tempfile::tempdir().unwrap();
        let program = |name: &str, text: &str| {
            use std::os::unix::fs::PermissionsExt as _;
            let path = dir.path().join(name);
            std::fs::write(&path, format!("#!/bin/sh\n{text}\n")).unwrap();
            std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
            path
        };
        let good = program("good", "echo reelmesh 0.9.1");
        assert_eq!(version(&good).await.as_deref(), Some("0.9.1"));
        assert_eq!(version(&program("other", "echo hello")).await, None);
        assert_eq!(version(&program("broken", "exit 1")).await, None);
        assert_eq!(version(&dir.path().join("missing")).await, None);
    }
}
