//! Checks that all nodes publish to the same origin.
//!
//! Each node writes a marker there and checks for the markers of the other nodes. Without this
//! check, the only symptom of an unshared folder, or of a node configured with another bucket,
//! would be missing objects for some viewers.

use std::time::Duration;

use bytes::Bytes;
use coordinator::raft::Handle;
use node_storage::origin::{self, Headers, Origin, presence_key as mark};
use protocol::id::NodeId;
use tokio::sync::watch;
use tokio::time::Instant;
use tracing::warn;

/// Folder of the markers.
const FOLDER: &str = "nodes";

/// Delay between the first and second checks. The result of the first is ignored, because the other
/// nodes may still be starting.
const SECOND_AFTER: Duration = Duration::from_secs(30);

/// Time between later checks.
const EVERY: Duration = Duration::from_mins(5);

/// Time between checks of a folder while a marker is missing, so that the warning ends soon after
/// the mount is fixed. A bucket charges for requests, and uses [`SECOND_AFTER`].
const FOLDER_RECHECK_AFTER: Duration = Duration::from_secs(5);

/// HTTP headers of the markers, which only nodes read.
const HEADERS: Headers = Headers {
    content_type: "text/plain",
    cache_control: "no-store",
};

/// Tracks which other nodes have a marker in this node's origin.
#[derive(Debug)]
pub(super) struct Presence {
    checks: u32,
    at: Option<Instant>,
    nodes_with_other_origin: watch::Sender<Vec<NodeId>>,
}

impl Presence {
    pub(super) fn new() -> Self {
        Self {
            checks: 0,
            at: None,
            nodes_with_other_origin: watch::Sender::new(Vec::new()),
        }
    }

    /// Forgets the checks of an origin that has been replaced.
    pub(super) fn reset(&mut self) {
        (self.checks, self.at) = (0, None);
        self.nodes_with_other_origin.send_replace(Vec::new());
    }

    /// Members of the cluster without a marker in this node's origin.
    pub(super) fn nodes_with_other_origin(&self) -> watch::Receiver<Vec<NodeId>> {
        self.nodes_with_other_origin.subscribe()
    }

    /// Minimum time between the last check and the next one.
    fn interval(&self, is_folder: bool) -> Duration {
        let is_missing = !self.nodes_with_other_origin.borrow().is_empty();
        if is_missing && is_folder {
            FOLDER_RECHECK_AFTER
        } else if is_missing || self.checks < 2 {
            SECOND_AFTER
        } else {
            EVERY
        }
    }

    /// Writes this node's marker and lists the other markers, if a check is due.
    pub(super) async fn check(
        &mut self,
        catalog: &Handle,
        origin: &Origin,
    ) -> Result<(), origin::Error> {
        let wait = self.interval(origin.is_folder());
        if self.at.is_some_and(|at| at.elapsed() < wait) {
            return Ok(());
        }
        // Without a cluster there are no other nodes.
        let Some(cluster) = catalog.cluster() else {
            return Ok(());
        };
        self.at = Some(Instant::now());
        let me = catalog.node();
        let text = format!("Node {me} of cluster {cluster} publishes here.\n");
        origin
            .put_with(&mark(cluster, me), Bytes::from(text), HEADERS)
            .await?;
        if !crate::origin_marker::can_list(catalog, origin) {
            return Ok(());
        }

        let there = origin.list(&format!("{FOLDER}/{cluster}")).await?;
        let missing: Vec<NodeId> = catalog.read(|catalog| {
            let members = catalog.permanent_members().map(|node| node.id);
            members
                .filter(|node| !there.contains_key(&mark(cluster, *node)))
                .collect()
        });
        self.checks += 1;
        if self.checks < 2 {
            return Ok(());
        }
        self.nodes_with_other_origin.send_if_modified(|standing| {
            let changes = *standing != missing;
            if changes && !missing.is_empty() {
                warn!(nodes = ?missing, "some nodes do not publish to the same origin as this one");
            }
            *standing = missing;
            changes
        });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_marker_is_checked_again_soon() {
        let mut presence = Presence::new();
        presence.checks = 2;
        assert_eq!(presence.interval(true), EVERY);
        presence
            .nodes_with_other_origin
            .send_replace(vec![NodeId(2)]);
        assert_eq!(presence.interval(true), FOLDER_RECHECK_AFTER);
        assert_eq!(presence.interval(false), SECOND_AFTER);
    }
}
