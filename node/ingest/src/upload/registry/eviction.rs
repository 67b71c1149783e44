//! Evicts finished uploads from memory, and reloads one when a client asks for it.
//!
//! A node answers for a finished upload until it expires, and a migration finishes millions by then.

use std::sync::Arc;

use protocol::id::UploadId;
use tracing::warn;

use super::{Entry, Handle};
use crate::upload::Error;
use crate::upload::active_upload::ActiveUpload;
use crate::upload::session::{Meta, Stage};

impl Handle {
    /// Evicts the finished uploads that need no more work and aren't in use. Blocks on the disk.
    pub(crate) fn evict_finished(&self) -> Result<(), Error> {
        let settled: Vec<_> = self
            .loaded()
            .iter()
            .map(|live| live.meta())
            .filter(|meta| is_settled(meta) && !self.has_item(meta.video))
            .map(|meta| (meta.upload, meta.key))
            .collect();
        if settled.is_empty() {
            return Ok(());
        }

        for (upload, key) in &settled {
            let _moving = self.inner.moving.lock();
            let key = key.filter(|key| self.inner.uploads.lock().by_key.get(key) == Some(upload));
            if let Some(key) = key {
                self.inner.spool.link_key(&key, *upload)?;
            }
        }
        self.inner.spool.sync_keys()?;

        settled
            .into_iter()
            .try_for_each(|(upload, _)| self.evict(upload))
    }

    fn evict(&self, upload: UploadId) -> Result<(), Error> {
        let _moving = self.inner.moving.lock();
        let Some(entry) = self.take_unused(upload) else {
            return Ok(());
        };

        if let Err(error) = self.inner.spool.evict(upload) {
            self.inner.uploads.lock().by_id.insert(upload, entry);
            return Err(error.into());
        }
        Ok(())
    }

    /// Removes a settled upload from the registry, unless a request could still write to its folder.
    fn take_unused(&self, upload: UploadId) -> Option<Entry> {
        let mut uploads = self.inner.uploads.lock();
        let live = &uploads.by_id.get(&upload)?.live;
        if Arc::strong_count(live) > 1 {
            return None;
        }

        let meta = Some(live.meta()).filter(is_settled)?;
        uploads.remove(upload, meta.key)
    }

    /// Loads an evicted upload. Its key isn't indexed, because a newer upload can have it by now.
    pub(super) fn reload(&self, upload: UploadId) -> Option<Arc<ActiveUpload>> {
        let _moving = self.inner.moving.lock();
        if let Some(live) = self.find_loaded(upload) {
            return Some(live);
        }

        let (meta, session, folder) = self
            .inner
            .spool
            .reload(upload)
            .inspect_err(|error| warn!(%upload, %error, "cannot load a finished upload"))
            .ok()??;
        let is_announced = !meta.shape.is_private();
        Some(self.insert_by_id(meta, session, folder, is_announced))
    }
}

/// Whether the upload is finished, and has no termination that the catalogue must still record.
const fn is_settled(meta: &Meta) -> bool {
    matches!(meta.stage, Stage::Finished(_)) && !meta.is_terminated
}
