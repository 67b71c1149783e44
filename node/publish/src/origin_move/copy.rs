//! Copies the files of generations into an origin, from another origin or from their second copies.
//!
//! Files are written in the order of publishing: a unit's media, its manifest, and the playlists
//! last. Those that are there already are skipped, so a copy can stop and resume at any point.

use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use catalog::render::generation::{Generation, Stage};
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use media::hls::{manifest, names};
use node_storage::origin::{self, Origin, folder_of, key_of};
use node_storage::playlists::is_published;
use node_storage::renditions::Renditions;
use protocol::id::BlobHash;
use protocol::job::Unit;
use protocol::media::manifest::Object;

use crate::service::{self, Error};
use crate::uploader;

/// Number of files of one unit that are copied concurrently.
const FILES_AT_ONCE: usize = 4;

/// The largest playlist, index or file of the audit log's archive.
const FILE_MAX_BYTES: u64 = 256 << 20;

/// Where the files come from.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Source<'a> {
    Origin(&'a Origin),
    SecondCopies(&'a Renditions),
}

type Body = BoxStream<'static, io::Result<Bytes>>;

/// Copies the published units of `generation`, and the playlists if it is published. Returns false
/// if the source lacks a file or has a damaged one; the playlists are then not written.
///
/// # Errors
/// The source or the target fails.
pub(crate) async fn generation(
    source: Source<'_>,
    target: &Origin,
    generation: &Generation,
) -> Result<bool, Error> {
    let copy = Copy {
        present: target.list(&folder_of(generation)).await?,
        source,
        target,
        generation,
    };

    let mut is_complete = true;
    for &unit in generation.units.keys() {
        if is_published(generation, unit) {
            is_complete &= Box::pin(copy.unit(unit)).await?;
        }
    }
    if is_complete && generation.stage == Stage::Published && generation.has_playlists() {
        Box::pin(copy.playlists()).await?;
    }
    Ok(is_complete)
}

/// Copies the files of the audit log's archive that `target` lacks.
///
/// # Errors
/// The source or the target fails.
pub(super) async fn audit_archive(source: &Origin, target: &Origin) -> Result<(), Error> {
    let present = target.list(origin::AUDIT_FOLDER).await?;
    for (key, size_bytes) in source.list(origin::AUDIT_FOLDER).await? {
        if present.get(&key) != Some(&size_bytes) {
            let bytes = source.get(&key, FILE_MAX_BYTES).await?;
            target.put(&key, bytes).await?;
        }
    }
    Ok(())
}

struct Copy<'a> {
    source: Source<'a>,
    target: &'a Origin,
    generation: &'a Generation,
    /// The keys and sizes of the generation's files in the target, before the copy.
    present: BTreeMap<String, u64>,
}

impl Copy<'_> {
    async fn unit(&self, unit: Unit) -> Result<bool, Error> {
        let key = key_of(self.generation, &names::unit_manifest(unit));
        let Some(bytes) = self.read(&key, manifest::BYTES_MAX).await? else {
            return Ok(false);
        };
        let Ok(manifest) = manifest::parse(unit, &bytes) else {
            return Ok(false);
        };

        // The tracks of a unit can share a file.
        let objects: BTreeMap<&str, &Object> = manifest
            .objects()
            .map(|object| (object.name.as_str(), object))
            .collect();
        let copies: Vec<_> = objects.into_values().map(|it| self.object(it)).collect();
        let copies = stream::iter(copies).buffer_unordered(FILES_AT_ONCE);
        let copied: Vec<bool> = copies.try_collect().await?;
        if copied.contains(&false) {
            return Ok(false);
        }

        self.write_unless_present(&key, bytes).await?;
        Ok(true)
    }

    /// Copies a media file, and verifies its hash before the target commits it.
    async fn object(&self, object: &Object) -> Result<bool, Error> {
        let key = key_of(self.generation, &object.name);
        if self.present.get(&key) == Some(&object.size_bytes) {
            return Ok(true);
        }
        let found = self.open(&key).await?;
        let Some((_, mut body)) = found.filter(|(size, _)| *size == object.size_bytes) else {
            return Ok(false);
        };

        let is_damaged = &AtomicBool::new(false);
        let verified = async_stream::try_stream! {
            let mut hasher = Box::new(blake3::Hasher::new());
            while let Some(chunk) = body.try_next().await? {
                hasher.update(&chunk);
                yield chunk;
            }
            if BlobHash::from(hasher.finalize()) != object.blake3 {
                is_damaged.store(true, Ordering::Relaxed);
                Err(io::Error::other("it is damaged"))?;
            }
        };
        let (size_bytes, headers) = (object.size_bytes, uploader::headers(&object.name));
        let written = self
            .target
            .put_from(&key, verified.boxed(), size_bytes, headers);

        match written.await {
            Ok(()) => Ok(true),
            Err(_) if is_damaged.load(Ordering::Relaxed) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// Copies the playlists, indexes and joined waveforms from an origin, or else writes them anew.
    async fn playlists(&self) -> Result<(), Error> {
        let Source::Origin(source) = self.source else {
            return service::write_playlists(self.target, self.generation).await;
        };

        let folder = format!("{}/", folder_of(self.generation));
        let mut keys: Vec<String> = source.list(&folder).await?.into_keys().collect();
        keys.retain(|key| {
            let name = key.strip_prefix(&folder).unwrap_or_default();
            names::is_valid(name) && names::hash_in(name).is_none() && !name.starts_with("units/")
        });
        let multivariant = origin::last_written(self.generation);
        keys.sort_by_key(|key| *key == multivariant);

        for key in keys {
            if let Some(bytes) = self.read(&key, FILE_MAX_BYTES).await? {
                self.write_unless_present(&key, bytes).await?;
            }
        }
        Ok(())
    }

    /// Writes a file with a fixed name, whose size says nothing about its content.
    async fn write_unless_present(&self, key: &str, bytes: Bytes) -> Result<(), Error> {
        let size_bytes = bytes.len() as u64;
        if self.present.get(key) == Some(&size_bytes)
            && self.target.get(key, size_bytes).await? == bytes
        {
            return Ok(());
        }

        let name = key.splitn(4, '/').nth(3).unwrap_or(key);
        let headers = uploader::headers(name);
        self.target.put_with(key, bytes, headers).await?;
        Ok(())
    }

    async fn read(&self, key: &str, max_bytes: u64) -> Result<Option<Bytes>, Error> {
        let found = self.open(key).await?;
        let Some((_, body)) = found.filter(|(size_bytes, _)| *size_bytes <= max_bytes) else {
            return Ok(None);
        };

        let chunks: Vec<Bytes> = body.try_collect().await.map_err(unreadable(key))?;
        Ok(Some(chunks.concat().into()))
    }

    /// The size and the content of a file; `None` if the source doesn't have it.
    async fn open(&self, key: &str) -> Result<Option<(u64, Body)>, Error> {
        match self.source {
            Source::Origin(origin) => match origin.open_object(key, None).await {
                Ok(object) => {
                    let body = object.stream.map_err(io::Error::other).boxed();
                    Ok(Some((object.size_bytes, body)))
                }
                Err(error) if error.is_not_found() => Ok(None),
                Err(error) => Err(error.into()),
            },
            Source::SecondCopies(renditions) => {
                let file = renditions.open_second_copy(self.generation, key).await;
                let file = file.map_err(io::Error::other).map_err(unreadable(key))?;
                Ok(file.map(|file| (file.size_bytes, file.stream)))
            }
        }
    }
}

fn unreadable(key: &str) -> impl FnOnce(io::Error) -> Error {
    let key = key.to_owned();
    |source| Error::Read { key, source }
}
