//! Holds back frames whose size was set in advance, and that are still being written.
//!
//! Such a frame looks like one with black rows, so only time can tell them apart.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

use node_base::runtime::blocking;
use protocol::id::BlobHash;
use protocol::sequence::complete;

use crate::progress::Bars;
use crate::table;
use crate::upload::plan::hash_of;

/// How long a frame that ends in zeros must be unchanged.
const SETTLE_TIME: Duration = Duration::from_mins(1);

/// The hashes that doubtful frames had before the wait. Over SMB, a write may change neither a
/// file's size nor its time.
#[derive(Debug, Default)]
pub(super) struct Settled(BTreeMap<PathBuf, BlobHash>);

impl Settled {
    /// Waits once for all those of `frames` that are recent and end in zeros.
    pub(super) async fn wait(bars: &Bars, frames: Vec<PathBuf>) -> Self {
        let (settled, pause) = Self::record(frames).await;
        if !pause.is_zero() {
            let count = table::count(settled.0.len() as u64, "frame");
            let seconds = pause.as_secs() + 1;
            bars.say(&format!(
                "Waiting {seconds} s, because {count} may be only partly written."
            ));
            tokio::time::sleep(pause).await;
        }
        settled
    }

    async fn record(mut frames: Vec<PathBuf>) -> (Self, Duration) {
        let (doubtful, pause) = blocking(move || {
            frames.retain(|path| time_left(path).is_some() && ends_in_zeros(path));
            let pause = frames.iter().filter_map(|path| time_left(path)).max();
            (frames, pause.unwrap_or_default())
        })
        .await;

        let mut hashes = BTreeMap::new();
        for path in doubtful {
            if let Some(hash) = hash_of(&path).await {
                hashes.insert(path, hash);
            }
        }
        (Self(hashes), pause)
    }

    /// Whether a frame that has just been read is finished. Blocks on the disk.
    pub(super) fn accepts(&self, path: &Path, hash: BlobHash, ends_in_zeros: bool) -> bool {
        match self.0.get(path) {
            Some(before) => *before == hash,
            // A renderer may have started to replace it since the wait began.
            None => !ends_in_zeros || time_left(path).is_none(),
        }
    }
}

/// `None` for a file that is old enough, or that can't be sent anyway.
fn time_left(path: &Path) -> Option<Duration> {
    let metadata = path.metadata().ok().filter(std::fs::Metadata::is_file)?;
    // The clock of a file server can be ahead.
    let age = metadata.modified().ok()?.elapsed().unwrap_or_default();
    SETTLE_TIME.checked_sub(age)
}

fn ends_in_zeros(path: &Path) -> bool {
    // An error is reported when the frame is read.
    File::open(path)
        .and_then(complete::ends_in_zeros)
        .unwrap_or(false)
}

#[cfg(test)]
mod tests {
    use std::time::UNIX_EPOCH;

    use super::*;

    #[tokio::test]
    async fn a_recent_frame_that_ends_in_zeros_is_sent_only_if_it_stays_unchanged() {
        let dir = tempfile::tempdir().unwrap();
        let [recent, old, later] = ["1.dpx", "2.dpx", "3.dpx"].map(|name| dir.path().join(name));
        let mut bytes = b"SDPX".to_vec();
        bytes.resize(1 << 20, 0);
        for path in [&recent, &old, &later] {
            std::fs::write(path, &bytes).unwrap();
        }
        let file = File::options().write(true).open(&old).unwrap();
        file.set_modified(UNIX_EPOCH).unwrap();

        let (_, pause) = Settled::record(vec![old.clone()]).await;
        assert!(pause.is_zero());
        let (settled, pause) = Settled::record(vec![recent.clone(), old.clone()]).await;
        assert!(!pause.is_zero());

        let hash = BlobHash::of(&bytes);
        assert!(settled.accepts(&recent, hash, true));
        assert!(settled.accepts(&old, hash, true));
        assert!(!settled.accepts(&recent, BlobHash::of(b"more rows"), true));
        assert!(!settled.accepts(&later, hash, true));
    }
}
