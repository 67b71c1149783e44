//! Keeps what this node has rendered in the disk cache, so that it never comes back over a link.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Range;
use std::path::Path;

use bytes::Bytes;
use catalog::render::generation::{Generation, Stage};
use futures::stream::{BoxStream, StreamExt as _, TryStreamExt as _};
use media::hls::{manifest, names, waveform};
use node_base::runtime::blocking;
use protocol::id::{BlobHash, GenerationId};
use protocol::job::Unit;
use protocol::media::manifest::Manifest;

use super::disk_cache::DiskCache;
use super::index::Name;
use super::{Edge, Error};
use crate::origin::key_of;
use crate::playlists;
use crate::renditions::OpenFile;

impl Edge {
    /// Keeps the unit in the outbox folder `from`, which has just been written to the origin. Large
    /// files are kept only if the origin is far away.
    pub async fn keep_unit(
        &self,
        generation: &Generation,
        unit: Unit,
        from: &Path,
    ) -> io::Result<()> {
        let renditions = self.renditions.as_deref();
        let is_allowed = renditions.is_none_or(|it| it.can_keep(generation.id));
        let disk_tier = self.inner.disk_tier.clone();
        let Some(disk_tier) = disk_tier.filter(|_| is_allowed && !generation.is_of_pieces()) else {
            return Ok(());
        };

        let bytes = tokio::fs::read(from.join(Manifest::FILE_NAME)).await?;
        let manifest = manifest::parse(unit, &bytes).map_err(io::Error::other)?;
        let is_far = self.is_origin_far();
        let links: Vec<_> = manifest
            .objects()
            .filter(|it| is_far || it.size_bytes <= self.inner.object_max_bytes)
            .filter(|it| disk_tier.can_hold(it.size_bytes))
            .map(|it| {
                let name = Name::of_link(&key_of(generation, &it.name));
                (name, from.join(&it.name), it.size_bytes)
            })
            .collect();

        if is_far {
            let key = key_of(generation, &names::unit_manifest(unit));
            disk_tier.write(Name::of_object(&key), bytes.into()).await;
            self.inner.without_playlists.lock().insert(generation.id);
        }
        blocking(move || {
            for (name, path, size_bytes) in links {
                disk_tier.link(name, &path, size_bytes);
            }
        })
        .await;
        Ok(())
    }

    /// Opens `range` of a file that this node has rendered. A read of the whole file is verified.
    pub(super) async fn open_rendered(&self, key: &str, range: Range<u64>) -> Option<OpenFile> {
        let (disk_tier, name) = (self.inner.disk_tier.clone()?, Name::of_link(key));
        let (file, size_bytes) = disk_tier.open_link(name).await?;
        let is_whole = range.start == 0 && range.end >= size_bytes;

        let mut file = OpenFile::of_file(file, size_bytes, range).ok()?;
        if let Some(hash) = names::hash_in(key).filter(|_| is_whole) {
            file.stream = verified(file.stream, size_bytes, hash.to_owned(), (disk_tier, name));
        }
        Some(file)
    }

    /// Caches what the published ones of `generations` need to play during an outage: the playlists,
    /// and the audio and stills that another site has rendered. Returns the ones to try again.
    pub(super) async fn fetch_playlists(
        &self,
        generations: BTreeSet<GenerationId>,
    ) -> BTreeSet<GenerationId> {
        let mut left = BTreeSet::new();
        let mut is_failing = false;
        for id in generations {
            let generation = self.renditions.as_ref().and_then(|it| it.generation(id));
            let Some(generation) = generation.filter(|it| it.has_playlists()) else {
                continue;
            };

            if generation.stage == Stage::Published && !is_failing {
                let fetched = self.fetch_playlists_of(&generation).await;
                is_failing = matches!(fetched, Err(Error::Unavailable(_)));
            }
            if is_failing || generation.stage == Stage::Building {
                left.insert(id);
            }
        }
        left
    }

    async fn fetch_playlists_of(&self, generation: &Generation) -> Result<(), Error> {
        let mut manifests = BTreeMap::new();
        for &unit in generation.units.keys() {
            let key = key_of(generation, &names::unit_manifest(unit));
            let parsed = manifest::parse(unit, &self.get(&key).await?);
            manifests.insert(unit, parsed.map_err(|_| Error::NotFound)?);
        }

        let playlists = playlists::whole(generation, &manifests).map_err(|_| Error::NotFound)?;
        let waveforms = waveform::list(&manifests).into_iter().map(|it| it.name);
        let playlists = playlists.into_iter().map(|(name, _)| name);
        let small_units = manifests
            .iter()
            .filter(|(unit, _)| matches!(unit, Unit::Audio(_) | Unit::Stills | Unit::Subtitles));
        let files = small_units.flat_map(|(_, manifest)| manifest.objects());
        let names = files.map(|it| it.name.clone()).chain(waveforms);

        let keys = names.chain(playlists).map(|name| key_of(generation, &name));
        for key in keys.filter(|key| !self.is_on_disk(key)).collect::<Vec<_>>() {
            let fetched = self.get(&key).await;
            if let Err(error @ Error::Unavailable(_)) = fetched {
                return Err(error);
            }
        }
        Ok(())
    }

    fn is_on_disk(&self, key: &str) -> bool {
        let disk_tier = self.inner.disk_tier.as_ref();
        disk_tier.is_some_and(|it| it.has(Name::of_link(key)) || it.has(Name::of_object(key)))
    }
}

/// Fails before the last chunk, and removes the entry, if the file doesn't have `hash`.
fn verified(
    mut chunks: BoxStream<'static, io::Result<Bytes>>,
    size_bytes: u64,
    hash: String,
    (disk_tier, name): (DiskCache, Name),
) -> BoxStream<'static, io::Result<Bytes>> {
    let stream = async_stream::try_stream! {
        let mut hasher = Box::new(blake3::Hasher::new());
        while let Some(chunk) = chunks.try_next().await? {
            hasher.update(&chunk);
            if hasher.count() == size_bytes && BlobHash::from(hasher.finalize()).short() != hash {
                let disk_tier = disk_tier.clone();
                blocking(move || disk_tier.remove(name)).await;
                Err(io::Error::other("the cached copy is damaged"))?;
            }
            yield chunk;
        }
    };
    stream.boxed()
}
