//! Lists the shots of watched cards in their manifests, with the sequences that have their frames.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use catalog::upload::manifest::ManifestEntry;
use node_base::listing::frames::{join, list_folder};
use node_base::listing::skipped::Reason;
use node_base::listing::stable_files::{self, FileStamp};
use node_base::runtime::blocking;
use protocol::id::CardId;
use protocol::upload::card::check_path;

use super::Service;
use super::confirmations::{Confirmation, Listing, State};
use super::imported_files::ImportedFiles;
use crate::render_folder::Key;
use crate::render_folder::tracker::{Frames, Stamp};
use crate::upload::card_identity::stored_id;

/// Shots by their paths in the watched folder; `None` until their import has seen them.
pub(super) type Shots = BTreeMap<PathBuf, Option<(Key, Confirmation)>>;

/// No sequence has this revision, so the shot stays unmet until its card is copied again.
const LOST_REVISION: i64 = -1;

/// How the card of a folder was determined.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum CardSource {
    NewFiles,
    /// It is the folder's last card, so new frames may belong to the next one.
    Journal,
}

impl Service {
    /// The shots of the last listing, and those that were moved away before a card listed them.
    pub(super) fn shots(&self) -> Shots {
        if !self.options.cards || !self.handle.catalogue().level().lists_shots_on_cards() {
            return Shots::new();
        }

        let mut shots: Shots = self
            .skipped
            .iter()
            .filter(|(_, reason)| **reason == Reason::Sequence)
            .map(|(path, _)| (path.clone(), None))
            .collect();
        for (key, found) in self.confirmations.all() {
            let path = PathBuf::from(join(&key.folder, &key.pattern.to_string()));
            let is_due = self.options.put_away && found.sequence().is_some() && !found.is_recorded;
            if is_due || shots.contains_key(&path) {
                shots.insert(path, Some((key, found)));
            }
        }
        shots
    }

    /// Updates the shots of the cards whose other files are all imported.
    pub(super) async fn update_shots(
        &self,
        shots: &Shots,
        known: &ImportedFiles,
        all: &BTreeMap<PathBuf, FileStamp>,
    ) {
        if shots.is_empty() {
            return;
        }

        let imported = imported_cards(known, all);
        for (&folder, &card) in &imported {
            self.list_shots(shots, folder, card, CardSource::Journal)
                .await;
        }

        let is_card =
            |folder: &Path| imported.contains_key(folder) || self.cards.contains_key(folder);
        for (key, found) in self.confirmations.all() {
            let path = PathBuf::from(join(&key.folder, &key.pattern.to_string()));
            if !stable_files::card(&path).is_some_and(is_card) {
                self.confirmations.mark_listed(&key, &found);
            }
        }
    }

    /// Lists the shots in `folder` on `card`. Returns whether its manifest has them all.
    pub(super) async fn list_shots(
        &self,
        shots: &Shots,
        folder: &Path,
        card: CardId,
        source: CardSource,
    ) -> bool {
        let catalogue = self.handle.catalogue();
        let card = catalogue.read(|all| stored_id(all, card, self.caller.project()));
        let mut is_complete = !shots.is_empty();
        let mut entries = Vec::new();
        let mut confirmed = Vec::new();
        let mut listed: Vec<&(Key, Confirmation)> = Vec::new();

        for (path, result) in shots.range(folder.to_owned()..) {
            let Ok(inside) = path.strip_prefix(folder) else {
                break;
            };
            let Some(inside) = inside.to_str().filter(|path| check_path(path).is_ok()) else {
                is_complete = false;
                continue;
            };

            let before = catalogue.read(|all| all.manifest_entry(card, inside).cloned());
            let found = result.as_ref().map(|(_, found)| found);
            let required = required_revision(before.as_ref(), found, source);
            listed.extend(result.as_ref());

            // The size is unknown while frames arrive, but 0 would stand for an empty file.
            let mut entry = ManifestEntry {
                path: inside.to_owned(),
                size_bytes: 1,
                revision: required,
                ..Default::default()
            };
            match result.as_ref().zip(found.map(|found| found.state)) {
                Some(((key, found), State::Stored(video, revision))) => {
                    if found.is_recorded && before.is_some() {
                        // A later upload of this card may have listed other frames.
                        continue;
                    }
                    if required.is_none_or(|required| required == revision)
                        && self.is_current(key, found).await
                    {
                        entry.size_bytes = found.size_bytes();
                        entry.sequence = Some(video);
                        entry.revision = Some(revision);
                        confirmed.push((key, found));
                    }
                }
                Some((_, State::Incomplete)) => {}
                _ if before.is_some() => continue,
                _ => {}
            }

            if before.is_none_or(|before| {
                before.sequence.or(entry.sequence).is_some() || before.revision != entry.revision
            }) {
                entries.push(entry);
            }
        }

        if !entries.is_empty() && !Box::pin(self.extend_manifest(card, entries)).await {
            return false;
        }
        for (key, found) in listed {
            self.confirmations.mark_listed(key, found);
        }
        for (key, found) in confirmed {
            self.confirmations.mark_recorded(key, found);
        }
        is_complete
    }

    /// Lists the frames again, because another card may have replaced them since they were compared.
    async fn is_current(&self, key: &Key, found: &Confirmation) -> bool {
        let root = self.options.path.clone();
        let filter = self.options.filter.clone();
        let folder = key.folder.clone();

        match blocking(move || list_folder(&root, &folder, &filter)).await {
            Ok(listing) => {
                let stamps = listing.sequences.get(&key.pattern).into_iter().flatten();
                let frames: Frames = stamps
                    .map(|(number, stamp)| (*number, Stamp::from(*stamp)))
                    .collect();
                found.covers(&frames)
            }
            Err(error) => error.kind() == ErrorKind::NotFound,
        }
    }
}

/// The only revision at which a shot can be confirmed, if there is such a limit. Frames that arrive
/// without other files can add to a card's shot, but can't take the place of its frames.
fn required_revision(
    before: Option<&ManifestEntry>,
    found: Option<&Confirmation>,
    source: CardSource,
) -> Option<i64> {
    let before = before.filter(|_| source == CardSource::Journal)?;
    if found.is_some_and(|found| found.listing == Listing::Overwritten) {
        return Some(LOST_REVISION);
    }
    before.revision
}

/// The card of each top-level folder, according to the journal. A folder with a new file is left out,
/// because it may contain another card now.
fn imported_cards<'a>(
    known: &'a ImportedFiles,
    all: &BTreeMap<PathBuf, FileStamp>,
) -> BTreeMap<&'a Path, CardId> {
    // A file that is still there decides, or else the last one that was moved away.
    let mut cards: BTreeMap<&Path, _> = BTreeMap::new();
    for (path, file) in known.files() {
        let is_present = all.contains_key(path);
        if let Some((folder, card)) = stable_files::card(path).zip(file.card)
            && (is_present || file.aside.is_some())
        {
            let found = (is_present, file.gone_since, file.stamp.changed_ns, card);
            let best = cards.entry(folder).or_insert(found);
            *best = found.max(*best);
        }
    }

    cards
        .into_iter()
        .filter(|(folder, _)| {
            all.range(folder.to_path_buf()..)
                .take_while(|(path, _)| path.starts_with(folder))
                .all(|(path, stamp)| stamp.size_bytes == 0 || known.has(path, stamp))
        })
        .map(|(folder, (.., card))| (folder, card))
        .collect()
}
