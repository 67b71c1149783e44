//! Lists the in-place media in a locally mounted folder.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;

use catalog::library::in_place::FileState;
use node_base::listing;
use node_base::listing::deliveries::Deliveries;
use node_base::listing::stable_files::{self, StabilityTracker};
use node_base::runtime::blocking;
use node_core::blob::in_place::clamped;
use protocol::time::{Span, Timestamp};
use protocol::upload::card::Clips;

use super::compare::{ListedFile, Listing};
use super::{FILES_MAX, is_entry};

/// A new file is added once it has been unchanged for this long.
const STABLE_FOR: Span = Span::from_secs(10);

/// A folder that is mounted on this machine.
#[derive(Debug)]
pub struct Folder {
    pub(super) root: PathBuf,
    /// Maximum read rate for hashing, in bytes per second.
    pub(super) speed_bytes: u64,
    steady: StabilityTracker,
    deliveries: Deliveries,
}

impl Folder {
    pub fn new(root: PathBuf, speed_bytes: u64) -> Self {
        Self {
            root,
            speed_bytes,
            steady: StabilityTracker::default(),
            deliveries: Deliveries::default(),
        }
    }

    /// Whether the folder has any entries. An unmounted mount point has none.
    pub(super) async fn has_entries(&self) -> io::Result<bool> {
        let root = self.root.clone();
        let first = blocking(move || std::fs::read_dir(root)?.next().transpose());
        Ok(first.await?.is_some())
    }

    /// Lists the videos that are currently in the folder.
    pub(super) async fn list(&mut self, now: Timestamp) -> io::Result<Listing> {
        let root = self.root.clone();
        let mut deliveries = std::mem::take(&mut self.deliveries);
        let mut steady = std::mem::take(&mut self.steady);
        let listed;
        (listed, self.deliveries, self.steady) = blocking(move || {
            let listed = listing::list(&root, FILES_MAX, &mut deliveries).map(|mut found| {
                let clips = Clips::of(found.files.keys().filter_map(|path| path.to_str()));
                found.files.retain(|path, look| {
                    let path = path.to_str();
                    look.size_bytes > 0 && path.is_some_and(|path| is_entry(&clips, path))
                });
                listing_of(found, &mut steady, now)
            });
            (listed, deliveries, steady)
        })
        .await;
        listed
    }
}

fn listing_of(found: listing::Listing, steady: &mut StabilityTracker, now: Timestamp) -> Listing {
    let listing::Listing {
        files, unreadable, ..
    } = found;
    let state = |look: &stable_files::FileStamp| FileState {
        size_bytes: look.size_bytes,
        modified_ns: clamped(look.modified_ns),
    };
    let text = |path: PathBuf| path.into_os_string().into_string().ok();
    let mut found: BTreeMap<String, ListedFile> = BTreeMap::new();
    for (path, look) in &files {
        let one = ListedFile {
            state: state(look),
            is_steady: false,
        };
        found.extend(text(path.clone()).map(|path| (path, one)));
    }
    for (path, _) in steady.handle(now, STABLE_FOR, files) {
        if let Some(one) = text(path).and_then(|path| found.get_mut(&path)) {
            one.is_steady = true;
        }
    }
    Listing {
        files: found,
        unreadable: unreadable.into_iter().filter_map(text).collect(),
        read: BTreeMap::new(),
    }
}
