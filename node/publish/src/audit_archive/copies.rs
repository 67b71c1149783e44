//! Keeps copies of the audit log's archive while the origin is on one node's disk.
//!
//! The archive can't be rendered again, and it is small. So every other voter and learner has all of
//! it, and puts back the files that the origin lacks. A copy is deleted only if it has expired, or if
//! the origin has the file and needs no copies.

use std::time::Duration;

use bytes::Bytes;
use catalog::cluster::node::Role;
use coordinator::raft::Handle;
use node_base::runtime::blocking;
use node_storage::origin::{self, AUDIT_FOLDER, Origin};
use node_storage::renditions::Renditions;
use protocol::time::Span;
use tokio_util::sync::CancellationToken;

use super::{Archived, FILE_MAX_BYTES};
use crate::origin_marker;

const CHECK_EVERY: Duration = Duration::from_secs(5);

/// The service. It runs on every node with a replica.
#[derive(Debug)]
pub struct Service {
    pub catalog: Handle,
    pub origin: origin::Handle,
    pub renditions: Renditions,
    /// How long the audit log keeps its entries; `None`: always.
    pub kept_for: Option<Span>,
}

impl Service {
    pub async fn run(self, shutdown: CancellationToken) {
        let round = || async {
            match self.synchronise(&self.origin.current()).await {
                // An outage of the origin has an alert of its own.
                Err(error) if error.downcast_ref().is_some_and(origin::Error::is_outage) => Ok(()),
                result => result,
            }
        };
        let work = health::repeat("copies of the audit log's archive", CHECK_EVERY, round);
        shutdown.run_until_cancelled(work).await;
    }

    pub(super) async fn synchronise(&self, origin: &Origin) -> anyhow::Result<()> {
        let me = self.catalog.node();
        let (role, is_moving) = self.catalog.read(|catalog| {
            let role = catalog.node(me).map_or(Role::Worker, |node| node.role);
            (role, catalog.origin().moving.is_some())
        });
        let host = self.renditions.origin_host();
        let keeps_copies = role != Role::Worker && host.is_some_and(|host| host != me);

        let store = self.renditions.store().clone();
        let own = blocking(move || store.audit_keys()).await?;
        let is_idle = !keeps_copies && (own.is_empty() || role == Role::Worker);
        if is_idle || !origin_marker::is_mounted(&self.catalog, origin).await? {
            return Ok(());
        }
        let stored = origin.list(AUDIT_FOLDER).await?;

        for key in &own {
            let is_stored = stored.contains_key(key);
            let (store, file) = (self.renditions.store().clone(), key.clone());
            if !is_stored && !self.has_expired(key) {
                let bytes = blocking(move || store.read_audit_file(&file)).await?;
                origin.put(key, Bytes::from(bytes)).await?;
            } else if !is_stored || !(keeps_copies || is_moving) {
                blocking(move || store.remove_audit_file(&file)).await?;
            }
        }

        let missing = stored.into_keys().filter(|key| !own.contains(key));
        for file in missing.filter(|_| keeps_copies).filter_map(Archived::of) {
            let bytes = origin.get(&file.key, FILE_MAX_BYTES).await?;
            let store = self.renditions.store().clone();
            blocking(move || store.write_audit_file(&file.key, &bytes)).await?;
        }
        Ok(())
    }

    fn has_expired(&self, key: &str) -> bool {
        let file = Archived::of(key.to_owned()).zip(self.kept_for);
        self.catalog.is_clock_confirmed()
            && file.is_some_and(|(file, kept_for)| file.until + kept_for < self.catalog.now())
    }
}
