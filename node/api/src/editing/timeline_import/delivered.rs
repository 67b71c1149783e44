//! Finds the edit proxies of videos in the delivery folders of this node.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use node_base::delivery_journal::dir::Dir;
use node_base::delivery_journal::record::Subject;
use node_base::delivery_journal::{FOLDER, Journals};
use protocol::id::VideoId;
use tracing::debug;

/// Returns the paths of the delivered proxies, as NLEs at this site see them. Does blocking disk
/// I/O.
pub(super) fn proxies(
    folders: &[PathBuf],
    videos: &BTreeSet<VideoId>,
) -> BTreeMap<VideoId, String> {
    let mut paths = BTreeMap::new();
    for folder in folders {
        match journals(folder) {
            Ok(journals) => {
                for (path, file) in journals.delivered().files() {
                    if let Subject::Proxy { video, .. } = &file.subject
                        && videos.contains(video)
                    {
                        let path = folder.join(path).to_string_lossy().into_owned();
                        paths.entry(*video).or_insert(path);
                    }
                }
            }
            // Not fatal: the export refers to the proxies in this folder by file name only.
            Err(error) => {
                debug!(folder = %folder.display(), %error, "cannot read a delivery folder");
            }
        }
    }
    paths
}

fn journals(folder: &Path) -> std::io::Result<Journals> {
    let own = Dir::open(folder)?.folder(FOLDER)?;
    let mut journals = Journals::default();
    journals.refresh(&own)?;
    Ok(journals)
}
