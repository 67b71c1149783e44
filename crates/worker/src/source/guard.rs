//! Prevents a task from rejecting a file that changed or became unreadable while it ran.
//!
//! Demuxers and parsers open the input several times, and many report a failed read as bad data. A
//! failure of class `Input` is permanent, so it is only reported if the file was not replaced or
//! repaired in the meantime.

use std::fs::File;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::SystemTime;

use protocol::failure::{Failure, FailureClass};

use crate::source::check::source_unreadable;
use crate::source::original;

/// Runs `task`. If it rejects its `inputs` and one of them has changed, returns a retryable
/// failure instead.
pub(crate) fn run<T>(
    inputs: &[&Path],
    task: impl FnOnce() -> Result<T, Failure>,
) -> Result<T, Failure> {
    let identities = || -> io::Result<Vec<_>> { inputs.iter().copied().map(identity).collect() };
    let before = identities().ok();
    task().map_err(|failure| {
        if failure.class != FailureClass::Input {
            return failure;
        }
        match identities() {
            Ok(now) if before.as_ref() == Some(&now) => failure,
            Ok(_) => source_unreadable("the file changed while it was being read"),
            Err(error) => source_unreadable(error),
        }
    })
}

/// Returns the inode and modification time. The file is opened because that fails in the sandbox if
/// the inode was replaced.
fn identity(path: &Path) -> io::Result<(u64, Option<SystemTime>)> {
    let metadata = File::open(path)?.metadata()?;
    // Ignore the modification time while the node is still writing chunks to the file.
    let modified = metadata
        .modified()
        .ok()
        .filter(|_| !original::is_arriving());
    Ok((metadata.ino(), modified))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn only_an_unchanged_file_is_blamed() {
        let dir = tempfile::tempdir().unwrap();
        let (input, copy) = (dir.path().join("input"), dir.path().join("copy"));
        let code = |meanwhile: &dyn Fn() -> io::Result<()>| {
            fs::write(&input, "video").unwrap();
            fs::write(&copy, "video").unwrap();
            let failed = run::<()>(&[Path::new("/"), &input], || {
                meanwhile().unwrap();
                Err(crate::source::check::Refusal::Damaged.into())
            });
            failed.unwrap_err().code.to_string()
        };
        let repair = || File::open(&input)?.set_modified(SystemTime::UNIX_EPOCH);
        assert_eq!(code(&|| Ok(())), "damaged");
        assert_eq!(code(&|| fs::rename(&copy, &input)), "source_unreadable");
        assert_eq!(code(&|| fs::remove_file(&input)), "source_unreadable");
        assert_eq!(code(&repair), "source_unreadable");
    }
}
