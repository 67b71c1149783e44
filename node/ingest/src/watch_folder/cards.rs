//! Identifies the cards in a watched folder.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};

use node_base::card_manifest::id_of_key;
use node_base::card_manifest::{CardManifest, ManifestFile, file_count, is_recording};
use node_base::listing::skipped::Reason;
use node_base::listing::stable_files::FileStamp;
use node_base::runtime::blocking;
use protocol::id::{BlobHash, CardId, ProjectId};
use protocol::time::{Span, Timestamp};
use protocol::upload::card::check_path;

use super::imported_files::ImportedFiles;
use super::{Service, folder};
use crate::upload::card_identity::{CardHistory, has_footage, stored_id};

/// After a card's files are moved away, new files within this time count as part of the same copy.
const CONTINUED_WITHIN: Span = Span::from_secs(3600);

/// The card of a folder, with the files from which it was identified.
#[derive(Debug)]
pub(super) struct Identified {
    pub(super) card: CardId,
    /// Number of files that the card must have.
    pub(super) file_count: Option<u32>,
    files: BTreeMap<PathBuf, FileStamp>,
}

impl Service {
    /// Identifies the card in `folder`, unless the folder has no new or changed file.
    pub(super) async fn identify(
        &mut self,
        folder: &Path,
        project: ProjectId,
        known: &ImportedFiles,
        all: &BTreeMap<PathBuf, FileStamp>,
        now: Timestamp,
    ) {
        let files: BTreeMap<PathBuf, FileStamp> = all
            .range(folder.to_owned()..)
            .take_while(|(path, _)| path.starts_with(folder))
            .filter(|(_, stamp)| stamp.size_bytes > 0)
            .map(|(path, stamp)| (path.clone(), *stamp))
            .collect();
        let Some(before) = self.cards.get(folder) else {
            return;
        };
        if let Some(before) = before
            && files
                .iter()
                .all(|(path, stamp)| before.files.get(path) == Some(stamp))
        {
            return;
        }
        let mut history = history(folder, &files, known, all, now);
        let changed: Vec<_> = files
            .iter()
            .filter(|(path, stamp)| !known.has(path, stamp))
            .filter_map(|(path, _)| Some((self.options.path.join(path), known.get(path)?.content?)))
            .collect();
        let sizes: Vec<(String, u64)> = files
            .iter()
            .filter_map(|(path, stamp)| {
                let inside = path.strip_prefix(folder).ok()?.to_str()?;
                check_path(inside).ok()?;
                Some((inside.to_owned(), stamp.size_bytes))
            })
            .collect();
        let root = self.options.path.join(folder);
        let blobs = self.handle.inner().blobs.clone();
        let samples;
        (samples, history.incomplete) = blocking(move || {
            // A file that cannot be read is reported when its import fails.
            let samples = sizes
                .iter()
                .filter_map(|(path, size)| ManifestFile::read(&root, path, *size).ok())
                .collect();
            let incomplete = changed.into_iter().filter_map(|(path, blob)| {
                let (part, whole) = (blobs.open_blob(&blob).ok()?, File::open(path).ok()?);
                let is_part = folder::is_unfinished_copy(&part, &whole).ok()?;
                is_part.then_some(blob)
            });
            (samples, incomplete.collect())
        })
        .await;
        let manifest = CardManifest {
            name: folder.to_string_lossy().into_owned(),
            project: Some(project),
            files: samples,
        };
        let matcher = self.handle.matcher(project);
        // Audio and sidecar files don't show that the folder has the shots of an uploaded card.
        if !has_footage(&manifest) {
            let source = BlobHash::of(self.options.source_folder(folder).as_bytes());
            let candidates = matcher.candidates(&manifest.name, &history);
            history.excluded = self.handle.catalogue().read(|catalog| {
                let is_foreign = |card: &CardId| {
                    let mut sources = catalog
                        .manifest(*card)
                        .filter_map(|record| record.entry.source);
                    let mut imported = known.files().filter_map(|(_, file)| file.card);
                    sources.any(|other| other != source)
                        && !imported.any(|own| stored_id(catalog, own, project) == *card)
                };
                candidates.into_iter().filter(is_foreign).collect()
            });
        }
        let card = id_of_key(&matcher.identify(&manifest, &history).await.key);
        let identified = Identified {
            card,
            file_count: None,
            files,
        };
        self.cards.insert(folder.to_owned(), Some(identified));
    }

    /// Counts the files that the card in `folder` must have before it is safe to erase. Its shots
    /// count as missing files, unless they can be listed in its manifest.
    pub(super) async fn count_files(
        &mut self,
        folder: &Path,
        project: ProjectId,
        all: &BTreeMap<PathBuf, FileStamp>,
    ) {
        let lists_shots = match self.cards.get(folder) {
            Some(Some(identified)) if self.lists_shots() => {
                self.list_shots(folder, identified.card).await
            }
            _ => false,
        };
        // A shot that was moved away isn't among the skipped files.
        let unlisted = usize::from(self.lists_shots() && !lists_shots);

        let Some(Some(identified)) = self.cards.get_mut(folder) else {
            return;
        };
        let here: Vec<_> = all
            .range(folder.to_owned()..)
            .map_while(|(path, _)| Some(path.strip_prefix(folder).ok()?.to_string_lossy()))
            .collect();
        let skipped = self
            .skipped
            .iter()
            .filter(|(path, reason)| path.starts_with(folder) && reason.may_hold_data())
            .filter(|(_, reason)| !lists_shots || **reason != Reason::Sequence)
            .count()
            .max(unlisted);
        identified.file_count = Some(self.handle.catalogue().read(|catalog| {
            let card = stored_id(catalog, identified.card, project);
            let stored = catalog.files_of_card(card).map(|(path, _)| path);
            let empty = catalog.card(card).into_iter().flat_map(|card| &card.empty);
            let here = here.iter().map(|path| &**path);
            file_count(here.chain(stored).chain(empty.map(String::as_str)), skipped)
        }));
    }
}

/// Collects the journal's information about the card in `folder`, which now contains `files`.
fn history(
    folder: &Path,
    files: &BTreeMap<PathBuf, FileStamp>,
    known: &ImportedFiles,
    all: &BTreeMap<PathBuf, FileStamp>,
    now: Timestamp,
) -> CardHistory {
    let recordings = files
        .iter()
        .filter(|(path, _)| path.to_str().is_some_and(is_recording));
    let renamed = recordings
        .flat_map(|(_, stamp)| known.of_size(stamp.size_bytes))
        .filter(|(path, file)| {
            path.starts_with(folder) || (file.aside.is_none() && !all.contains_key(*path))
        })
        .filter_map(|(_, file)| file.card);
    let last_moved = known
        .files()
        .filter(|(path, file)| path.starts_with(folder) && file.aside.is_some())
        .filter_map(|(_, file)| Some((file.gone_since?, file.card?)))
        .max()
        .filter(|(since, _)| *since + CONTINUED_WITHIN > now);
    // Copying one card writes each path only once. If a path appears again, the files belong to a
    // new card.
    let continued = last_moved.map(|(_, card)| card).filter(|card| {
        let mut earlier = files.keys().filter_map(|path| known.get(path));
        !earlier.any(|file| file.card == Some(*card) && file.aside.is_some())
    });
    CardHistory {
        renamed: renamed.collect(),
        continued,
        ..CardHistory::default()
    }
}
