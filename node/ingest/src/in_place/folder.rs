//! Lists the in-place media in a locally mounted folder.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use node_base::listing;
use node_base::listing::deliveries::Deliveries;
use node_base::listing::filter::Filter;
use node_base::listing::stable_files::StabilityTracker;
use node_base::runtime::blocking;
use node_storage::blob::in_place;
use protocol::time::{Span, Timestamp};
use protocol::upload::FileState;

use super::FILES_MAX;
use super::compare::{ListedFile, Listing};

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

    /// Returns the files that are readable and still in their listed state, and the unreadable ones.
    ///
    /// NFS clients cache attributes for up to a minute, so a growing file can look unchanged in a
    /// listing. Opening the file revalidates them (close-to-open consistency).
    pub(super) async fn open(
        &self,
        mut files: Vec<(String, FileState)>,
    ) -> (Vec<(String, FileState)>, BTreeSet<String>) {
        let root = self.root.clone();
        blocking(move || {
            let mut unreadable = BTreeSet::new();
            files.retain(|(path, state)| {
                match File::open(root.join(path)).and_then(|file| file.metadata()) {
                    Ok(found) => in_place::state(&found).matches(*state),
                    Err(error) => {
                        unreadable.extend((!is_gone(&error)).then(|| path.clone()));
                        false
                    }
                }
            });
            (files, unreadable)
        })
        .await
    }

    /// Lists the files that are currently in the folder. The paths in `kept` bypass the filter.
    pub(super) async fn list(
        &mut self,
        now: Timestamp,
        filter: Filter,
        kept: BTreeSet<String>,
    ) -> io::Result<Listing> {
        let root = self.root.clone();
        let mut deliveries = std::mem::take(&mut self.deliveries);
        let mut steady = std::mem::take(&mut self.steady);
        let listed;
        (listed, self.deliveries, self.steady) = blocking(move || {
            let listed =
                listing::list(&root, FILES_MAX, &mut deliveries, &filter).map(|mut found| {
                    found.files.retain(|_, stamp| stamp.size_bytes > 0);
                    add_kept(&root, kept, &mut found);
                    listing_of(found, &filter, &mut steady, now)
                });
            (listed, deliveries, steady)
        })
        .await;
        listed
    }
}

fn is_gone(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::NotFound | io::ErrorKind::NotADirectory
    )
}

fn add_kept(root: &Path, kept: BTreeSet<String>, found: &mut listing::Listing) {
    for path in kept {
        match fs::symlink_metadata(root.join(&path)) {
            Ok(metadata) if metadata.is_file() => {
                found.files.insert(path.into(), listing::stamp(&metadata));
            }
            Err(error) if !is_gone(&error) => found.unreadable.push(path.into()),
            Ok(_) | Err(_) => {}
        }
    }
}

fn listing_of(
    found: listing::Listing,
    filter: &Filter,
    steady: &mut StabilityTracker,
    now: Timestamp,
) -> Listing {
    let mut files: BTreeMap<String, ListedFile> = BTreeMap::new();
    for (path, stamp) in &found.files {
        let file = ListedFile {
            state: stamp.state(),
            is_steady: false,
            is_old: filter.backlog.is_old(stamp.arrived_ns()),
        };
        files.extend(path.to_str().map(|path| (path.to_owned(), file)));
    }
    for (path, _) in steady.handle(now, STABLE_FOR, found.files) {
        if let Some(file) = path.to_str().and_then(|path| files.get_mut(path)) {
            file.is_steady = true;
        }
    }
    let unreadable = found.unreadable.iter().filter_map(|path| path.to_str());
    Listing {
        files,
        unreadable: unreadable.map(str::to_owned).collect(),
        ..Listing::default()
    }
}
