//! List of originals that are damaged on this node's disk, kept until they are repaired.
//!
//! The list survives a restart: otherwise the damage would be found again only weeks later, or by a
//! user who gets an error.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use protocol::id::BlobHash;
use tokio::sync::watch;
use tracing::warn;

/// Handle to the list. Cheap to clone.
#[derive(Debug, Clone)]
pub(super) struct Damage {
    file: PathBuf,
    found: Arc<watch::Sender<BTreeSet<BlobHash>>>,
}

impl Damage {
    pub(super) fn open(file: PathBuf) -> io::Result<Self> {
        let text = match fs::read_to_string(&file) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
            Err(error) => return Err(error),
        };
        let found = text.lines().filter_map(|line| line.parse().ok()).collect();
        Ok(Self {
            file,
            found: Arc::new(watch::Sender::new(found)),
        })
    }

    pub(super) fn watch(&self) -> watch::Receiver<BTreeSet<BlobHash>> {
        self.found.subscribe()
    }

    pub(super) fn contains(&self, hash: &BlobHash) -> bool {
        self.found.borrow().contains(hash)
    }

    /// Records whether `hash` is damaged; returns whether that changed.
    pub(super) fn record(&self, hash: &BlobHash, is_damaged: bool) -> bool {
        self.found.send_if_modified(|found| {
            let is_news = if is_damaged {
                found.insert(*hash)
            } else {
                found.remove(hash)
            };
            // Write the file while holding the lock, so that an older list cannot overwrite a newer
            // one.
            if is_news && let Err(error) = write(&self.file, found) {
                // Not fatal: the damage will be detected again.
                warn!(%error, "cannot write the list of damaged originals");
            }
            is_news
        })
    }
}

fn write(file: &Path, found: &BTreeSet<BlobHash>) -> io::Result<()> {
    let lines: Vec<String> = found.iter().map(BlobHash::to_string).collect();
    fs::write(file, lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_list_survives_a_restart() {
        let dir = tempfile::tempdir().unwrap();
        let open = || Damage::open(dir.path().join("damaged")).unwrap();
        let (one, two) = (BlobHash::of(b"1"), BlobHash::of(b"2"));
        let damage = open();
        assert!(
            damage.record(&one, true) && damage.record(&two, true) && !damage.record(&one, true)
        );
        assert!(damage.record(&one, false));
        let again = open();
        assert!(again.contains(&two) && !again.contains(&one));
    }
}
