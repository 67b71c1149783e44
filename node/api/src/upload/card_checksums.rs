//! Finds the files that a card's checksum files (MHL) list, but that its folder didn't have.
//!
//! Nothing is stored, so a warning disappears as soon as its files arrive. Files in the manifest are
//! left out: they may still be uploading, and the card is unsafe without them anyway.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use catalog::Catalog;
use catalog::upload::manifest::ManifestEntry;
use ingest_plan::is_system_file;
use media::checksum::mhl;
use node_base::checksum_files::{ChecksumFiles, base};
use node_base::listing::frames::split;
use node_base::runtime::blocking;
use node_render::sidecar;
use node_storage::sequence::Reader;
use protocol::id::{BlobHash, CardId};
use protocol::name::composed;
use protocol::sequence::list::{Frame, FrameList};
use protocol::sequence::name::Pattern;
use protocol::upload::Detect;
use tokio::time::timeout;

use crate::access::permissions::Access;
use crate::state::Api;

/// The checksum files and frame lists may be on a node that doesn't respond.
const READ_WITHIN: Duration = Duration::from_secs(10);

/// The paths that a card has or expects, in Unicode NFC.
#[derive(Default)]
struct Paths {
    files: BTreeSet<String>,
    /// By directory.
    shots: BTreeMap<String, Vec<Shot>>,
}

struct Shot {
    pattern: Pattern,
    /// `None` until the shot is confirmed, or if the caller can't see it.
    frames: Option<Arc<FrameList>>,
}

pub(super) async fn warnings(api: &Api, access: &Access, card: CardId) -> Vec<String> {
    let reason = match timeout(READ_WITHIN, Box::pin(missing(api, access, card))).await {
        Ok(Ok(warnings)) => return warnings,
        Ok(Err(reason)) => reason,
        Err(_) => "reading them took too long".to_owned(),
    };
    vec![format!(
        "The checksum files couldn't be checked for missing files: {reason}."
    )]
}

/// An error is a clause.
async fn missing(api: &Api, access: &Access, card: CardId) -> Result<Vec<String>, String> {
    let sources = api.catalog.read(|all| checksum_files(all, access, card));
    if sources.is_empty() {
        return Ok(Vec::new());
    }
    if sources
        .iter()
        .map(|(.., size_bytes)| size_bytes)
        .sum::<u64>()
        > mhl::BYTES_MAX as u64
    {
        return Err("they are too large".to_owned());
    }

    let mut contents = Vec::new();
    for (path, blob, size_bytes) in sources {
        let bytes = Box::pin(sidecar::read(&api.originals, blob, size_bytes)).await;
        contents.push((path, bytes.map_err(|error| error.to_string())?));
    }
    let paths = Paths::of(api, access, card).await?;

    let compare = move || {
        let mut lists = ChecksumFiles::default();
        let mut warnings = Vec::new();
        for (path, bytes) in contents {
            if let Err(clause) = lists.insert(&path, &bytes) {
                warnings.push(format!(
                    "The checksum file {} cannot be used: {clause}.",
                    path.display()
                ));
            }
        }

        warnings.extend(lists.missing(&|path| paths.contains(&composed(path))));
        warnings
    };
    Ok(blocking(compare).await)
}

/// The path, hash and size of each checksum file that can be read without restoring it.
fn checksum_files(
    catalog: &Catalog,
    access: &Access,
    card: CardId,
) -> Vec<(PathBuf, BlobHash, u64)> {
    catalog
        .files_of_card(card)
        .filter(|(path, file)| {
            base(Path::new(path)).is_some()
                && file.detects(Detect::CHECKSUMS)
                && access.0.sees(file.project)
                && !file.is_only_in_archives()
        })
        .filter_map(|(path, file)| Some((PathBuf::from(path), file.blob?, file.size_bytes)))
        .collect()
}

impl Paths {
    async fn of(api: &Api, access: &Access, card: CardId) -> Result<Self, String> {
        let mut paths = Self::default();
        let entries: Vec<ManifestEntry> = api.catalog.read(|all| {
            let stored = all.files_of_card(card).map(|(path, _)| path);
            let empty = all.card(card).into_iter().flat_map(|card| &card.empty);
            let files = stored.chain(empty.map(String::as_str));
            paths
                .files
                .extend(files.map(|path| composed(path).into_owned()));
            all.manifest(card)
                .map(|record| record.entry.clone())
                .collect()
        });

        let reader = Reader::new(api.originals.clone());
        for mut entry in entries {
            entry.path = composed(&entry.path).into_owned();
            if let Some(pattern) = entry.pattern() {
                let visible = api.catalog.read(|all| {
                    let video = all.confirmed_sequence(&entry)?;
                    access.0.sees(video.project).then_some(video.id)
                });
                let frames = match visible {
                    Some(video) => Some(
                        Box::pin(reader.list(video))
                            .await
                            .map_err(|error| error.to_string())?,
                    ),
                    None => None,
                };

                let directory = split(&entry.path).0.to_owned();
                paths
                    .shots
                    .entry(directory)
                    .or_default()
                    .push(Shot { pattern, frames });
            }
            paths.files.insert(entry.path);
        }
        Ok(paths)
    }

    fn contains(&self, path: &str) -> bool {
        let (directory, name) = split(path);
        let mut shots = self.shots.get(directory).into_iter().flatten();

        self.files.contains(path)
            || path.split('/').any(is_system_file)
            || shots.any(|shot| shot.contains(name))
    }
}

impl Shot {
    fn contains(&self, name: &str) -> bool {
        self.pattern.number_of(name).is_some_and(|number| {
            self.frames
                .as_ref()
                .is_none_or(|list| list.get(number).is_some_and(Frame::has_file))
        })
    }
}
