//! Lists the shots of watched cards in their manifests, with the sequences that have their frames.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use api_types::upload::ingest::ConfirmedFrame;
use catalog::upload::manifest::ManifestEntry;
use node_base::listing::frames::{join, list_folder};
use node_base::listing::skipped::Reason;
use node_base::listing::stable_files::{self, FileStamp};
use node_base::runtime::blocking;
use protocol::id::CardId;
use protocol::sequence::name::Pattern;
use protocol::time::{Span, Timestamp};
use protocol::upload::card::check_path;
use tracing::debug;

use super::Service;
use super::imported_files::ImportedFiles;
use super::shot_history::Listing;
use super::shot_journal::{Shots, WatchedShot};
use crate::render_folder::Key;
use crate::render_folder::tracker::{Frames, Stamp};
use crate::sequence::stored_sequence;
use crate::upload::card_identity::stored_id;

/// Delay after a failed comparison, so that an unreachable frame list doesn't slow down every poll.
const RETRY_AFTER: Span = Span::from_secs(30);

impl Service {
    pub(super) fn lists_shots(&self) -> bool {
        self.options.cards && self.options.filter.frames.is_some()
    }

    /// Lists new shots on the cards whose other files are all imported, and confirms stored shots.
    pub(super) async fn update_shots(
        &self,
        known: &ImportedFiles,
        all: &BTreeMap<PathBuf, FileStamp>,
        now: Timestamp,
    ) -> Result<(), String> {
        let mut state = self.shots.lock().await?;
        let shots = &mut state.shots;
        let imported = imported_cards(known, all);

        let mut folders: BTreeSet<PathBuf> = shots.keys().map(|key| split(key).0.into()).collect();
        folders.extend(imported.keys().map(PathBuf::from));
        for folder in &folders {
            if let Some(&card) = imported.get(folder.as_path()) {
                self.list_on_card(shots, folder, card).await;
            } else if !self.cards.contains_key(folder) {
                self.assign(shots, folder, None).await;
            }
        }

        for (key, shot) in &mut *shots {
            let cards: Vec<CardId> = shot.history.required.keys().flatten().copied().collect();
            for card in cards {
                Box::pin(self.confirm(key, shot, card, now)).await;
            }
        }
        self.shots.save(shots).await
    }

    /// Lists the shots in `folder` on `card`. Returns whether its manifest has them all.
    pub(super) async fn list_shots(&self, folder: &Path, card: CardId) -> bool {
        // The import of sequences reports the journal's errors.
        let Ok(mut state) = self.shots.lock().await else {
            return false;
        };
        self.list_on_card(&mut state.shots, folder, card).await
            && self.shots.save(&mut state.shots).await.is_ok()
    }

    /// Adds an unmet entry for each shot that the manifest lacks.
    async fn list_on_card(&self, shots: &mut Shots, folder: &Path, card: CardId) -> bool {
        let catalogue = self.handle.catalogue();
        let card = catalogue.read(|all| stored_id(all, card, self.caller.project()));
        let mut is_complete = self.assign(shots, folder, Some(card)).await;

        // The import of sequences may not have seen every shot yet.
        let mut unseen: BTreeSet<String> = self
            .skipped
            .range(folder.to_owned()..)
            .map_while(|(path, reason)| Some((path.strip_prefix(folder).ok()?, reason)))
            .filter(|(_, reason)| **reason == Reason::Sequence)
            .map(|(inside, _)| inside.to_string_lossy().into_owned())
            .collect();
        let mut paths = Vec::new();
        for key in keys_in(shots, folder) {
            let path = path_on_card(&key);
            unseen.remove(&path);
            let required = shots[&key].history.required.get(&Some(card));
            if required.is_some_and(|it| it.listing == Listing::Confirmed || !it.frames.is_empty())
            {
                paths.push(path);
            }
        }

        let mut entries = Vec::new();
        for path in paths.into_iter().chain(unseen) {
            if check_path(&path).is_err() {
                is_complete = false;
            } else if catalogue.read(|all| all.manifest_entry(card, &path).is_none()) {
                entries.push(unmet_entry(path));
            }
        }
        (entries.is_empty() || Box::pin(self.extend_manifest(card, entries)).await) && is_complete
    }

    /// Makes the shots in `folder` count towards `card`. Returns false if one can't be read.
    async fn assign(&self, shots: &mut Shots, folder: &Path, card: Option<CardId>) -> bool {
        let catalogue = self.handle.catalogue();
        let is_new = card.is_some_and(|card| catalogue.read(|all| all.card(card).is_none()));
        let mut is_complete = true;

        for key in keys_in(shots, folder) {
            if shots[&key].history.is_assigned(card) {
                continue;
            }
            let Some(present) = self.list_frames(&key).await else {
                is_complete = false;
                continue;
            };

            if let Err(error) = self.prepare_history(shots, &key, card).await {
                debug!(folder = key.folder, %error, "cannot assign a shot to a watched card");
                is_complete = false;
                continue;
            }

            let shot = shots.entry(key).or_default();
            shot.history.assign(card, &present, self.options.put_away);
            if is_new {
                shot.history.claim();
            }
            shot.is_unsaved = true;
        }
        is_complete
    }

    /// Loads the history at `key`. The frames of `card` move there if its folder was renamed.
    async fn prepare_history(
        &self,
        shots: &mut Shots,
        key: &Key,
        card: Option<CardId>,
    ) -> Result<(), String> {
        self.shots
            .load(key, shots.entry(key.clone()).or_default())
            .await?;

        let earlier = shots.iter_mut().find(|(other, shot)| {
            card.is_some()
                && other.pattern == key.pattern
                && split(other).1 == split(key).1
                && shot.history.required.contains_key(&card)
        });
        let Some((other, shot)) = earlier else {
            return Ok(());
        };

        self.shots.load(other, shot).await?;
        let required = shot.history.required.remove_entry(&card);
        shot.is_unsaved = true;

        let own = shots.entry(key.clone()).or_default();
        own.history.required.extend(required);
        Ok(())
    }

    /// Confirms a card's shot if it is stored, and withdraws the confirmation if it has changed.
    async fn confirm(&self, key: &Key, shot: &mut WatchedShot, card: CardId, now: Timestamp) {
        let required = &shot.history.required[&Some(card)];
        let listing = required.listing;
        if listing == Listing::Confirmed || required.frames.is_empty() {
            return;
        }

        let path = path_on_card(key);
        let (exists, is_confirmed) = self.handle.catalogue().read(|all| {
            let entry = all.manifest_entry(card, &path);
            (
                entry.is_some() || all.card(card).is_some(),
                entry.is_some_and(|it| it.sequence.is_some()),
            )
        });
        // An upload of the card can confirm a shot that the folder no longer has.
        if !exists || check_path(&path).is_err() || (listing == Listing::Unmet && is_confirmed) {
            return;
        }

        let (entry, next) = match self.compare_shot(key, shot, card, now).await {
            Some(entry) => (entry, Listing::Confirmed),
            None => (unmet_entry(path), Listing::Unmet),
        };
        if next != listing && Box::pin(self.extend_manifest(card, vec![entry])).await {
            shot.history.required.entry(Some(card)).or_default().listing = next;
            shot.is_unsaved = true;
        }
    }

    /// The confirmed entry, if the sequence has all frames of the card, as in `POST /ingest/confirm`.
    async fn compare_shot(
        &self,
        key: &Key,
        shot: &mut WatchedShot,
        card: CardId,
        now: Timestamp,
    ) -> Option<ManifestEntry> {
        if shot.retry_at.get(&card).is_some_and(|at| now < *at) {
            return None;
        }

        let video = shot.history.video?;
        let mut frames = Vec::new();
        for (&number, version) in &shot.history.required[&Some(card)].frames {
            let blake3 = version.hash?;
            frames.push(ConfirmedFrame { number, blake3 });
        }

        // A copy that is still running can add frames.
        let present = self.list_frames(key).await?;
        if !(present.is_empty() || (shot.is_quiet && shot.history.has_read(&present))) {
            return None;
        }

        let originals = self.handle.originals();
        let stored = Box::pin(stored_sequence(&originals, video, true)).await?;
        if stored.is_pending {
            return None;
        }

        shot.retry_at.insert(card, now + RETRY_AFTER);
        Some(ManifestEntry {
            path: path_on_card(key),
            size_bytes: stored.packed_bytes(&frames)?,
            sequence: Some(video),
            revision: Some(stored.revision),
            ..Default::default()
        })
    }

    /// The frames that are in the folder now; `None` if it can't be read.
    async fn list_frames(&self, key: &Key) -> Option<Frames> {
        let root = self.options.path.clone();
        let filter = self.options.filter.clone();
        let folder = key.folder.clone();

        match blocking(move || list_folder(&root, &folder, &filter)).await {
            Ok(listing) => {
                let stamps = listing.sequences.get(&key.pattern).into_iter().flatten();
                Some(
                    stamps
                        .map(|(number, stamp)| (*number, Stamp::from(*stamp)))
                        .collect(),
                )
            }
            Err(error) if error.kind() == ErrorKind::NotFound => Some(Frames::new()),
            Err(error) => {
                debug!(folder = key.folder, %error, "cannot list the frames of a watched card");
                None
            }
        }
    }
}

/// A shot's top-level folder, and its folder within that.
fn split(key: &Key) -> (&str, &str) {
    let folder = key.folder.as_str();
    folder.split_once('/').unwrap_or((folder, ""))
}

fn path_on_card(key: &Key) -> String {
    join(split(key).1, &key.pattern.to_string())
}

/// The shots in a top-level folder.
fn keys_in(shots: &Shots, folder: &Path) -> Vec<Key> {
    let folder: &str = &folder.to_string_lossy();
    let first = Key {
        folder: folder.to_owned(),
        pattern: Pattern {
            prefix: String::new(),
            padding: 0,
            suffix: String::new(),
        },
    };

    shots
        .range(first..)
        .map(|(key, _)| key)
        .take_while(|key| key.folder.starts_with(folder))
        .filter(|key| split(key).0 == folder)
        .cloned()
        .collect()
}

fn unmet_entry(path: String) -> ManifestEntry {
    // The size is unknown while frames arrive, but 0 would stand for an empty file.
    ManifestEntry {
        path,
        size_bytes: 1,
        ..Default::default()
    }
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
