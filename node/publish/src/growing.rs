//! Writes the playlists of videos that are still being rendered to the origin.
//!
//! They serve players and CDNs that read the store directly. The leader writes them, media
//! playlists before the multivariant one, and only after a fresh read of the catalogue confirms
//! that the video is still being rendered. If the store supports conditional puts, each put is
//! conditional on the object that existed before that read. A deposed leader therefore cannot
//! overwrite a newer playlist with an older one.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::time::Duration;

use bytes::Bytes;
use catalog::render::generation::{Generation, Stage};
use coordinator::raft::Handle;
use media::hls::{manifest, names};
use node_core::origin::{Headers, Origin};
use node_core::playlists::{self, Building};
use protocol::id::{BlobHash, GenerationId};
use protocol::job::Unit;
use protocol::media::manifest::Manifest;
use tokio::time::Instant;

use super::service::Error;
use super::uploader;

/// Minimum interval between writes for one video; players do not poll more often.
const EVERY: Duration = Duration::from_secs(2);

/// Maximum number of videos whose manifests are cached in memory. Other manifests are read again.
const KEPT_MAX: usize = 32;

/// Tracks the playlists written for each video that is being rendered.
#[derive(Debug, Default)]
pub(super) struct Growing {
    of: BTreeMap<GenerationId, PlaylistState>,
}

#[derive(Debug, Default)]
struct PlaylistState {
    /// Number of units that the playlists in the origin list.
    listed: usize,
    at: Option<Instant>,
    manifests: BTreeMap<Unit, Manifest>,
    /// Hashes of the playlists in the origin, by name.
    written: BTreeMap<String, BlobHash>,
}

impl Growing {
    /// Updates the playlists of `generation`. If the update has to be postponed, returns the delay
    /// after which to call again.
    pub(super) async fn write(
        &mut self,
        generation: &Generation,
        catalog: &Handle,
        origin: &Origin,
    ) -> Result<Option<Duration>, Error> {
        let units = playlists::playable(generation);
        let keeps = self.of.len() < KEPT_MAX || self.of.contains_key(&generation.id);
        let grown = self.of.entry(generation.id).or_default();
        if units.len() <= grown.listed {
            return Ok(None);
        }
        if let Some(since) = grown.at.map(|at| at.elapsed())
            && since < EVERY
        {
            return Ok(Some(EVERY.saturating_sub(since)));
        }
        grown.at = Some(Instant::now());
        for &unit in &units {
            if let Entry::Vacant(vacant) = grown.manifests.entry(unit) {
                vacant.insert(read(generation, unit, origin).await?);
            }
        }
        let building = catalog.read(|catalog| Building::of(catalog, generation));
        let texts = playlists::growing(generation, &grown.manifests, building)?;
        if put(generation, texts, &mut grown.written, catalog, origin).await? {
            grown.listed = units.len();
        }
        if !keeps {
            grown.manifests.clear();
        }
        Ok(None)
    }

    /// The manifest of a unit, if it is cached.
    pub(super) fn manifest(&self, generation: GenerationId, unit: Unit) -> Option<&Manifest> {
        self.of.get(&generation)?.manifests.get(&unit)
    }

    /// Drops the state of generations that are no longer being rendered.
    pub(super) fn keep(&mut self, is_building: impl Fn(GenerationId) -> bool) {
        self.of.retain(|id, _| is_building(*id));
    }
}

/// Reads the manifest of a unit from the origin.
pub(super) async fn read(
    generation: &Generation,
    unit: Unit,
    origin: &Origin,
) -> Result<Manifest, Error> {
    let name = names::unit_manifest(unit);
    let key = names::key(generation.video, generation.id, &name);
    let bytes = origin.get(&key, manifest::BYTES_MAX).await?;
    manifest::parse(unit, &bytes).map_err(|source| Error::Manifest { unit, source })
}

/// Writes changed playlists. Returns whether all of them are up to date.
async fn put(
    generation: &Generation,
    texts: Vec<(String, String)>,
    written: &mut BTreeMap<String, BlobHash>,
    catalog: &Handle,
    origin: &Origin,
) -> Result<bool, Error> {
    let mut wanted = Vec::new();
    for (name, text) in texts {
        let hash = BlobHash::of(text.as_bytes());
        if written.get(&name) == Some(&hash) {
            continue;
        }
        let key = names::key(generation.video, generation.id, &name);
        let standing = if origin.has_conditional_put() {
            origin.head(&key).await?
        } else {
            None
        };
        wanted.push((name, key, hash, text, standing));
    }
    // Confirm that the video is still being rendered. This must happen after reading the existing
    // playlists and before replacing any.
    catalog.linearize().await?;
    let builds = catalog.read(|catalog| {
        let generation = catalog.generation(generation.id);
        generation.is_some_and(|generation| generation.stage == Stage::Building)
    });
    if !builds {
        return Ok(false);
    }
    for (name, key, hash, text, standing) in wanted {
        let headers = Headers {
            cache_control: names::GROWING_CACHE,
            ..uploader::headers(&name)
        };
        let done = origin.replace(&key, Bytes::from(text), headers, standing);
        if !done.await? {
            // Another node has written the playlists; check all of them again next time.
            written.clear();
            return Ok(false);
        }
        written.insert(name, hash);
    }
    Ok(true)
}
