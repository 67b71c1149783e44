//! Copies the files of generations into an origin, from another origin or from their second copies.
//!
//! Files are written in the order of publishing: a unit's media, its manifest, and the playlists
//! last. Those that are there already are skipped, so a copy can stop and resume at any point.

use std::collections::BTreeMap;
use std::io;

use bytes::Bytes;
use catalog::render::generation::{Generation, Stage, UnitState};
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use media::hls::{manifest, names};
use node_storage::origin::{self, Origin, folder_of, key_of};
use node_storage::renditions::Renditions;
use protocol::job::Unit;
use protocol::media::manifest::Object;

use crate::service::{self, Error};
use crate::uploader;

/// Number of units of one generation, and of files of one unit, that are copied concurrently.
const UNITS_AT_ONCE: usize = 4;
const FILES_AT_ONCE: usize = 4;

/// The largest playlist, index or file of the audit log's archive.
const FILE_MAX_BYTES: u64 = 256 << 20;

/// Where the files come from.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Source<'a> {
    Origin(&'a Origin),
    SecondCopies(&'a Renditions),
}

/// Gets the number of bytes that have just been copied.
pub(crate) type OnCopied<'a> = &'a (dyn Fn(u64) + Sync);

type Body = BoxStream<'static, io::Result<Bytes>>;

/// Copies the published units of `generation`, and the playlists if it is published. Returns false
/// if the source lacks a file or has a damaged one; the playlists are then not written.
///
/// `copied` is an earlier state of the generation that the target has completely.
///
/// # Errors
/// The source or the target fails.
pub(crate) async fn generation(
    source: Source<'_>,
    target: &Origin,
    generation: &Generation,
    copied: Option<&Generation>,
    on_copied: OnCopied<'_>,
) -> Result<bool, Error> {
    // For a few new units, a listing of a long video would take longer than their copy.
    let is_begun = copied.is_some_and(|it| new_units(it, None).next().is_some());
    let present = if is_begun {
        BTreeMap::new()
    } else {
        target.list(&folder_of(generation)).await?
    };
    let copy = Copy {
        source,
        target,
        generation,
        present,
        on_copied,
    };

    let units = new_units(generation, copied).map(|(unit, _)| Box::pin(copy.unit(unit)));
    let units = stream::iter(units.collect::<Vec<_>>()).buffer_unordered(UNITS_AT_ONCE);
    let is_complete = !units.try_collect::<Vec<bool>>().await?.contains(&false);
    if is_complete && generation.stage == Stage::Published && generation.has_playlists() {
        Box::pin(copy.playlists()).await?;
    }
    Ok(is_complete)
}

/// The published units of `generation` that its earlier state `copied` lacks, with their sizes.
pub(super) fn new_units<'a>(
    generation: &'a Generation,
    copied: Option<&'a Generation>,
) -> impl Iterator<Item = (Unit, u64)> + 'a {
    generation.units.iter().filter_map(move |(unit, state)| {
        let UnitState::Published { totals } = state else {
            return None;
        };
        let is_new = copied.is_none_or(|it| it.units.get(unit) != Some(state));
        is_new.then_some((*unit, totals.size_bytes))
    })
}

/// Copies the files of the audit log's archive that `target` lacks.
///
/// # Errors
/// The source or the target fails.
pub(super) async fn audit_archive(source: &Origin, target: &Origin) -> Result<(), Error> {
    let folder = origin::AUDIT_FOLDER;
    let (found, present) = tokio::try_join!(source.list(folder), target.list(folder))?;
    for (key, size_bytes) in found {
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
    /// The keys and sizes of the files that the target is known to have.
    present: BTreeMap<String, u64>,
    on_copied: OnCopied<'a>,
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
        let Some((_, body)) = found.filter(|(size, _)| *size == object.size_bytes) else {
            return Ok(false);
        };

        // A small file is read before the target can refuse it, so it counts only afterwards.
        let is_large = object.size_bytes > self.target.part_bytes();
        let body = body.inspect_ok(|chunk| {
            if is_large {
                (self.on_copied)(chunk.len() as u64);
            }
        });
        let written = uploader::put_if_intact(self.target, &key, object, body.boxed()).await?;
        if !is_large {
            (self.on_copied)(object.size_bytes);
        }
        Ok(written.is_some())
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
