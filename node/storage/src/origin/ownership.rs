//! Keeps a node from changing the files of another cluster.
//!
//! Every write and delete passes through [`Origin::admit`]. It acts on the result of the last check
//! of the markers, which needs the catalogue and is therefore in the publishing service.

use std::collections::BTreeSet;
use std::time::Duration;

use protocol::id::ClusterId;
use protocol::time::Timestamp;
use tokio::time::Instant;

use super::{Error, Origin};
use crate::folders::Guard;

/// Folder with one subfolder of markers for each cluster.
const FOLDER: &str = "nodes";

/// Interval between listings of the markers. A bucket charges for them, so it is listed less often,
/// unless an operator is expected to remove another cluster's markers.
const LIST_EVERY: Duration = Duration::from_secs(10);
const BUCKET_LIST_EVERY: Duration = Duration::from_mins(5);

/// The result of the last successful check of the markers.
#[derive(Debug, Default)]
pub(super) struct Ownership {
    is_unverified: bool,
    /// The clusters that have markers next to this cluster's.
    others: BTreeSet<ClusterId>,
    listed_at: Option<Instant>,
    /// Refuses deletions while the origin's folder overlaps with another one.
    guard: Guard,
}

/// The objects that a handle is used for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    Any,
    /// Objects that no other cluster can refer to.
    OwnFiles,
    /// The markers, which are changed to make the origin this cluster's.
    Markers,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    Write,
    Delete,
}

impl Origin {
    /// Refuses a change unless the origin is this cluster's. If it is shared with another cluster,
    /// only deletes of this cluster's own files are allowed.
    pub(super) fn admit(&self, change: Change) -> Result<(), Error> {
        if self.scope == Scope::Markers {
            return Ok(());
        }
        let is_unverified = self.inner.ownership.lock().is_unverified;
        let unverified = || format!("the origin at {} has not been verified yet", self.url());
        let may_be_foreign = change == Change::Delete && self.scope == Scope::Any;
        let reason = self
            .doubt()
            .or_else(|| is_unverified.then(unverified))
            .or_else(|| self.shared_warning().filter(|_| may_be_foreign))
            .or_else(|| self.overlap().filter(|_| change == Change::Delete));
        reason.map_or(Ok(()), |text| Err(Error::NotOurs { text }))
    }

    fn overlap(&self) -> Option<String> {
        let refusal = self.inner.ownership.lock().guard.admit().err();
        refusal.map(|error| error.to_string())
    }

    /// `guard` must have no marker, because it is asked without leaving the async runtime.
    pub(crate) fn guarded_by(self, guard: Guard) -> Self {
        self.inner.ownership.lock().guard = guard;
        self
    }

    /// Makes this origin and its clones read-only until [`Self::set_verified`].
    #[must_use]
    pub fn unverified(self) -> Self {
        self.inner.ownership.lock().is_unverified = true;
        self
    }

    /// Records that this is the cluster's origin, and which other clusters have markers in it.
    pub fn set_verified(&self, others: BTreeSet<ClusterId>) {
        let mut ownership = self.inner.ownership.lock();
        ownership.is_unverified = false;
        ownership.others = others;
        ownership.listed_at = Some(Instant::now());
    }

    /// Whether the markers were listed recently enough to rely on the result.
    pub fn is_recently_verified(&self) -> bool {
        let ownership = self.inner.ownership.lock();
        let every = if self.is_folder() || !ownership.others.is_empty() {
            LIST_EVERY
        } else {
            BUCKET_LIST_EVERY
        };
        ownership.listed_at.is_some_and(|at| at.elapsed() < every)
    }

    /// Makes the next check list the markers again.
    pub fn expire_verification(&self) {
        self.inner.ownership.lock().listed_at = None;
    }

    /// The warning for an origin that has other clusters' markers as well, as complete sentences
    /// without the final full stop. Does not block.
    pub fn shared_warning(&self) -> Option<String> {
        let other = *self.inner.ownership.lock().others.first()?;
        Some(format!(
            "the origin at {} also has the marker of cluster {other}, whose files must not be deleted. If that cluster no longer exists, for example after a restore, run `reelmesh origin accept --config cluster.toml --node NAME` on this machine. Otherwise, give each cluster its own origin",
            self.url()
        ))
    }

    /// A handle that can delete the files of a generation that was created at `created_at`.
    ///
    /// Returns `None` if another cluster may use them too: a restored cluster has the generations
    /// of its predecessor, which are older than its own mark.
    pub fn for_generation(&self, created_at: Timestamp) -> Option<Self> {
        let is_only_cluster = self.inner.ownership.lock().others.is_empty();
        let is_after_mark = self
            .inner
            .memory
            .marked_at()
            .is_some_and(|at| at <= created_at);
        (is_only_cluster || is_after_mark).then(|| self.with_scope(Scope::OwnFiles))
    }

    /// Lists the clusters that have a marker here. Early versions wrote only those of the nodes.
    ///
    /// # Errors
    /// The store fails.
    pub async fn clusters(&self) -> Result<BTreeSet<ClusterId>, Error> {
        let keys = Box::pin(self.list(FOLDER)).await?.into_keys();
        Ok(keys.filter_map(|key| cluster_of(&key)).collect())
    }

    /// Removes the markers of all clusters except `own`, which makes their nodes stop publishing.
    /// Returns those clusters.
    pub(super) async fn remove_other_markers(
        &self,
        own: ClusterId,
    ) -> Result<BTreeSet<ClusterId>, Error> {
        let mut keys: Vec<String> = self.list(FOLDER).await?.into_keys().collect();
        keys.retain(|key| cluster_of(key).is_some_and(|cluster| cluster != own));
        let others = keys.iter().filter_map(|key| cluster_of(key)).collect();
        self.with_scope(Scope::Markers).delete_all(keys).await?;
        Ok(others)
    }

    pub(super) fn with_scope(&self, scope: Scope) -> Self {
        Self {
            scope,
            ..self.clone()
        }
    }
}

/// The cluster that the marker `nodes/CLUSTER/NAME` belongs to.
fn cluster_of(key: &str) -> Option<ClusterId> {
    key.split('/').nth(1)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use node_base::runtime::now;
    use protocol::id::NodeId;
    use protocol::time::Span;

    use super::*;
    use crate::origin::Headers;

    #[tokio::test]
    async fn only_own_files_are_deleted_from_a_shared_origin() {
        let origin = Origin::in_memory();
        let [own, other] = [1, 2].map(|id| ClusterId::from_uuid(uuid::Uuid::from_u128(id)));
        origin.write_mark(own).await.unwrap();
        origin.set_verified([other].into());
        origin.put("a", Bytes::new()).await.unwrap();
        assert!(origin.delete("a").await.is_err());
        assert!(origin.delete_all(["a".to_owned()]).await.is_err());
        assert!(origin.for_generation(Timestamp::default()).is_none());
        let handle = origin.for_generation(now() + Span::from_secs(1)).unwrap();
        handle.delete("a").await.unwrap();
    }

    #[tokio::test]
    async fn nothing_is_changed_before_the_origin_is_verified() {
        let data = tempfile::tempdir().unwrap();
        let file = data.path().join("file");
        std::fs::write(&file, "a").unwrap();
        let headers = Headers {
            content_type: "video/mp4",
            cache_control: "public",
        };
        let origin = Origin::open("file://./origin", data.path()).unwrap();
        let origin = origin.unverified();
        assert!(origin.put_file("a", &file, headers).await.is_err());
        assert!(origin.create("a", Bytes::new(), headers).await.is_err());
        assert!(origin.adopt("a", &file).await.is_err());
        assert!(origin.probe_write(NodeId(1)).await.is_err());
        assert!(origin.delete("a").await.is_err());
        origin.set_verified(BTreeSet::new());
        assert!(origin.create("a", Bytes::new(), headers).await.unwrap());
    }
}
