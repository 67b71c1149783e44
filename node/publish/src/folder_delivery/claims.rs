//! Tracks the files that other nodes are writing, and takes over from stalled nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use node_base::delivery_journal::record::Subject;
use node_base::delivery_journal::{Claim, Journals, claims};
use protocol::time::{Span, Timestamp};

use super::folder::Folder;
use super::write::settle;

/// A node counts as stalled if its file does not grow for this long. The second, shorter limit
/// applies if it has also stopped reporting to the cluster.
const STALLED: Span = Span::from_secs(300);
const STALLED_AND_SILENT: Span = Span::from_secs(20);

/// The claims of other nodes.
#[derive(Debug, Default)]
pub(super) struct PeerClaims {
    seen: BTreeMap<String, ObservedClaim>,
}

#[derive(Debug, PartialEq, Eq)]
struct ObservedClaim {
    claim: Claim,
    size_bytes: u64,
    since: Timestamp,
    is_settled: bool,
}

impl PeerClaims {
    /// Returns the files that other nodes are currently writing. Also cleans up claims left by a
    /// crash of this node, or by stalled nodes. `stopped` are the nodes that no longer report to
    /// the cluster.
    ///
    /// # Errors
    /// The disk fails or is full.
    pub(super) fn inspect(
        &mut self,
        folder: &Folder,
        journals: &mut Journals,
        stopped: &BTreeSet<String>,
        now: Timestamp,
    ) -> io::Result<BTreeSet<Subject>> {
        let mut before = std::mem::take(&mut self.seen);
        let mut busy = BTreeSet::new();
        for (node, claim) in claims(&folder.own)? {
            if node == folder.node {
                settle(folder, journals, &claim)?;
                continue;
            }
            let size_bytes = size(folder, &claim)?;
            let known = before.remove(&node);
            let known = known.filter(|seen| seen.claim == claim && seen.size_bytes == size_bytes);
            let mut seen = known.unwrap_or(ObservedClaim {
                claim,
                size_bytes,
                since: now,
                is_settled: false,
            });
            let patience = if stopped.contains(&node) {
                STALLED_AND_SILENT
            } else {
                STALLED
            };
            if now.since(seen.since) < patience {
                busy.insert(seen.claim.file.subject.clone());
            } else if !seen.is_settled {
                settle(folder, journals, &seen.claim)?;
                seen.is_settled = true;
            }
            self.seen.insert(node, seen);
        }
        Ok(busy)
    }
}

/// Size of the temporary file of a claim; 0 if it does not exist.
fn size(folder: &Folder, claim: &Claim) -> io::Result<u64> {
    let above = claim.path.rsplit_once('/').map_or("", |(above, _)| above);
    match folder.root.below(above) {
        Ok(parent) => {
            let found = parent.inspect(&claim.temporary)?;
            Ok(found.map_or(0, |found| found.len()))
        }
        Err(_) => Ok(0),
    }
}
