//! Copies the units of a published generation into the store, from this site or from the origin.

use std::collections::BTreeMap;
use std::io;

use bytes::Bytes;
use catalog::command::UnitTotals;
use catalog::render::generation::Generation;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use media::hls::{manifest, names};
use node_base::runtime::blocking;
use protocol::id::BlobHash;
use protocol::job::Unit;
use protocol::media::manifest::{Manifest, Object};
use tokio::io::AsyncWriteExt as _;
use tracing::debug;

use super::placement::room_bytes;
use super::{Folder, Renditions, WHOLE};
use crate::origin::{self, Origin};

/// Number of files that are fetched concurrently, which hides the round trips of a long link.
const AT_ONCE: usize = 4;

#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error(transparent)]
    Origin(#[from] origin::Error),
    #[error("the transfer was interrupted: {0}")]
    Interrupted(io::Error),
    #[error("cannot write to the folder of local renditions: {0}")]
    Disk(#[from] io::Error),
    #[error("not enough disk space")]
    Full,
    #[error(transparent)]
    Manifest(#[from] manifest::Error),
    #[error("{0} has the wrong size or checksum")]
    Mismatch(String),
}

impl Error {
    /// Whether other videos would fail as well.
    pub(super) fn is_outage(&self) -> bool {
        match self {
            Self::Origin(error) => error.is_outage(),
            Self::Interrupted(_) => true,
            Self::Disk(_) | Self::Full | Self::Manifest(_) | Self::Mismatch(_) => false,
        }
    }
}

/// The fetch of one generation.
pub(super) struct Fetch<'a> {
    pub renditions: &'a Renditions,
    pub origin: &'a Origin,
    pub reserve_bytes: u64,
    pub generation: &'a Generation,
}

impl Fetch<'_> {
    pub(super) fn folder(&self) -> Folder {
        self.renditions
            .store
            .folder(self.generation.video, self.generation.id)
    }

    /// Fetches the files of `unit` that are not here yet. `totals` is what the catalogue records.
    pub(super) async fn unit(&self, unit: Unit, totals: UnitTotals) -> Result<(), Error> {
        let folder = self.folder();
        let stored = blocking(move || folder.manifest(unit)).await;
        if stored.is_ok_and(|manifest| has_totals(&manifest, totals)) {
            return Ok(());
        }
        let store = self.renditions.store.clone();
        let free_bytes = blocking(move || store.free_bytes()).await?;
        if room_bytes(free_bytes, self.reserve_bytes) < totals.size_bytes {
            return Err(Error::Full);
        }
        let key = self.key(&names::unit_manifest(unit));
        let bytes = self.origin.get(&key, manifest::BYTES_MAX).await?;
        let manifest = manifest::parse(unit, &bytes)?;
        if !has_totals(&manifest, totals) {
            return Err(Error::Mismatch(key));
        }
        let objects: BTreeMap<&str, &Object> = manifest
            .objects()
            .map(|object| (object.name.as_str(), object))
            .collect();
        let fetches: Vec<_> = objects.into_values().map(|it| self.object(it)).collect();
        let fetches = stream::iter(fetches).buffer_unordered(AT_ONCE);
        fetches.try_collect::<()>().await?;
        let folder = self.folder();
        Ok(blocking(move || folder.add_manifest(unit, &manifest, &bytes)).await?)
    }

    async fn object(&self, object: &Object) -> Result<(), Error> {
        let (folder, requested) = (self.folder(), object.clone());
        if blocking(move || folder.has(&requested)).await {
            return Ok(());
        }
        let key = self.key(&object.name);
        if let Some(lookup) = self.renditions.lookup(&key)
            && let Ok(Some(file)) = self
                .renditions
                .open(&lookup.before, &key, None, WHOLE)
                .await
        {
            match self.store(object, file.stream).await {
                Ok(()) => return Ok(()),
                Err(error) => debug!(key, %error, "cannot copy a file within the site"),
            }
        }
        let stream = self.origin.open_object(&key, None).await?.stream;
        self.store(object, stream.map_err(io::Error::other).boxed())
            .await
    }

    /// Adds the file to the store if it matches `object`.
    async fn store(
        &self,
        object: &Object,
        mut stream: BoxStream<'static, io::Result<Bytes>>,
    ) -> Result<(), Error> {
        let store = self.renditions.store.clone();
        let temporary = blocking(move || store.temporary_file()).await?;
        let mut file = tokio::fs::File::from_std(temporary.as_file().try_clone()?);
        let mut hasher = Box::new(blake3::Hasher::new());
        while hasher.count() <= object.size_bytes
            && let Some(chunk) = stream.try_next().await.map_err(Error::Interrupted)?
        {
            hasher.update(&chunk);
            file.write_all(&chunk).await?;
        }
        file.flush().await?;
        if BlobHash::from(hasher.finalize()) != object.blake3 {
            return Err(Error::Mismatch(self.key(&object.name)));
        }
        let (folder, name) = (self.folder(), object.name.clone());
        Ok(blocking(move || folder.add_file(&name, temporary)).await?)
    }

    fn key(&self, name: &str) -> String {
        origin::key_of(self.generation, name)
    }
}

fn has_totals(manifest: &Manifest, totals: UnitTotals) -> bool {
    manifest.size_bytes() == totals.size_bytes
        && manifest.objects().count() as u64 == u64::from(totals.objects)
}
