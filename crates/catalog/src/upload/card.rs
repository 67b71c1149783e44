//! Pure: camera cards, which are folders uploaded as a whole with their paths preserved.
//!
//! A file on a card is a normal video, a document, or a sidecar file that is only stored. A card
//! exists as long as at least one of its files does.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use protocol::Record;
use protocol::id::{BlobHash, CardId, ProjectId, VideoId};
use protocol::time::Timestamp;
use protocol::upload::card::{self, CardLocation, Rules};

use super::manifest::ManifestPart;
use crate::Catalog;
use crate::context::Context;
use crate::index::Facet;
use crate::library::query::Scope;
use crate::library::tags::Labels;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::render::job::{Job, Kind};

/// Maximum number of cards in the library.
pub const CARDS_MAX: usize = 100_000;
/// Maximum length of a card name in characters.
pub const CARD_NAME_MAX_CHARS: usize = 255;
/// Maximum number of card paths that refer to one file, across all cards.
pub const SLOTS_PER_VIDEO_MAX: usize = 32;

/// A folder uploaded as a whole.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Card {
    pub id: CardId,
    /// Display name: the name of the folder.
    pub name: String,
    pub created_at: Timestamp,
    /// Paths of empty files: there is no content to store, only the path.
    pub empty: BTreeSet<String>,
    /// Number of files that it must have to be complete, including empty ones. `None` if the client
    /// that last added a path didn't send a count.
    #[since(3)]
    pub files: Option<u32>,
    /// The paths at which a client's folder has other content than the card, each with its hash.
    #[since(3)]
    pub expected: BTreeMap<String, BlobHash>,
}

impl Card {
    /// Whether a client has reported other content for `path` than that of `file`.
    pub fn is_outdated(&self, path: &str, file: &Video) -> bool {
        self.expected
            .get(path)
            .is_some_and(|hash| file.blob != Some(*hash))
    }

    /// Takes a client's file count into account, now that the card has `stored` files. The count
    /// never decreases, so neither the order of uploads nor a deletion can make a card complete.
    fn expect_files(&mut self, declared: Option<u32>, stored: usize) {
        if let Some(declared) = declared {
            let stored = u32::try_from(stored).unwrap_or(u32::MAX);
            self.files = self.files.max(Some(declared.max(stored)));
        }
    }
}

/// The path of a file on a card.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct Slot {
    pub card: CardId,
    /// Relative to the card's folder, separated by `/`.
    pub path: String,
}

impl Slot {
    pub(crate) fn of(location: &CardLocation) -> Self {
        Self {
            card: location.card,
            path: location.path.clone(),
        }
    }
}

/// Changes to cards. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum CardCommand {
    /// Adds a file to a card.
    File(AddFile) = 0,
    /// Removes a card. Its videos are kept, and sidecar files that are on no other card go to the
    /// trash.
    Delete { card: CardId } = 1,
    /// Renames a card, because its folder was renamed.
    #[since(3)]
    Rename(CardId, String) = 2,
    /// Adds entries to the manifest of a card, which need not exist yet.
    #[since(5)]
    Manifest(ManifestPart) = 3,
}

/// Adds a file to a card and creates the card if needed.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct AddFile {
    /// `None` for an empty file.
    pub video: Option<VideoId>,
    pub location: CardLocation,
}

impl Catalog {
    pub fn card(&self, id: CardId) -> Option<&Card> {
        self.cards.get(&id).map(AsRef::as_ref)
    }

    pub fn cards(&self) -> impl Iterator<Item = &Arc<Card>> {
        self.cards.values()
    }

    /// Number of files on a card, excluding empty files.
    pub fn count_on_card(&self, card: CardId, scope: &Scope) -> u64 {
        let facet = Facet::Card(card);
        self.index
            .videos
            .by_text
            .with(&facet)
            .map_or(0, |videos| scope.count(videos))
    }

    /// The newest `limit` cards, newest first.
    pub fn newest_cards(&self, limit: usize) -> Vec<&Arc<Card>> {
        let mut cards: Vec<_> = self.cards().collect();
        cards.sort_by_key(|card| (Reverse(card.created_at), card.id));
        cards.truncate(limit);
        cards
    }

    /// The files of a card in path order, excluding empty files.
    pub fn files_of_card(&self, card: CardId) -> impl Iterator<Item = (&str, &Arc<Video>)> {
        let first = Slot {
            card,
            path: String::new(),
        };
        let from = (Bound::Included(first), Bound::Unbounded);
        let slots = self.index.videos.by_slot.range(from);
        slots
            .take_while(move |(slot, _)| slot.card == card)
            .filter_map(|(slot, id)| Some((slot.path.as_str(), self.videos.get(id)?)))
    }

    /// The projects in which a card has files.
    pub fn projects_of_card(&self, card: CardId) -> impl Iterator<Item = ProjectId> {
        self.index.videos.card_projects.of_card(card)
    }

    /// The file at a path of a card.
    pub fn file_at(&self, slot: &Slot) -> Option<VideoId> {
        self.index.videos.by_slot.get(slot).copied()
    }

    pub(crate) fn change_cards(
        &mut self,
        context: &mut Context,
        command: CardCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            CardCommand::File(command) => self.add_file(context, command),
            CardCommand::Delete { card } => self.delete_card(context, card),
            CardCommand::Rename(card, name) => self.rename_card(context, card, name),
            CardCommand::Manifest(part) => self.extend_manifest(context, part),
        }
    }

    fn add_file(&mut self, context: &mut Context, command: AddFile) -> Result<Reply, Rejection> {
        let AddFile {
            video: id,
            location,
        } = command;
        let CardLocation {
            card,
            name,
            path,
            files: declared,
            expected,
        } = location;
        limits::check_line("the card name", &name, CARD_NAME_MAX_CHARS)?;
        check_path(&path)?;
        let slot = Slot { card, path };
        let video = id.map(|id| self.video_or_refuse(id)).transpose()?;
        let before = self.file_at(&slot);
        let is_there = match id {
            Some(_) => before == id,
            None => self
                .card(card)
                .is_some_and(|card| card.empty.contains(&slot.path)),
        };
        if is_there {
            let counted = self.raise_file_count(card, declared);
            let has_changed = self.expect_content(&slot, expected);
            return Ok(if has_changed { Reply::Done } else { counted });
        }
        // Without a video, a hash only reports a change.
        if id.is_none() && expected.is_some() && self.level.forgets_filled_files() {
            return Ok(Reply::Already);
        }
        if let Some(video) = &video {
            limits::at_most(
                "the number of times that this file appears on cards",
                count(video.slots.len() + 1),
                count(SLOTS_PER_VIDEO_MAX),
            )?;
        }
        // A local view has no limits, and counting for each file would make it slow to build.
        let stored = if self.is_local_view() {
            0
        } else {
            self.count_paths(card)
        };
        let mut updated = if let Some(known) = self.cards.get(&card) {
            limits::at_most(
                "the card's number of files",
                count(stored + 1),
                count(card::FILES_MAX),
            )?;
            (**known).clone()
        } else {
            limits::at_most(
                "the number of cards in all projects",
                count(self.cards.len() + 1),
                count(CARDS_MAX),
            )?;
            Card {
                id: card,
                name,
                created_at: context.at,
                ..Default::default()
            }
        };

        self.follow_card_file(&slot, video.as_ref());
        let replaced = before.and_then(|id| self.video(id));
        let replaces_sidecar = replaced.is_some_and(|file| !file.is_media());
        // The card was uploaded before, and this file has changed since.
        if let Some(before) = before {
            self.leave_card(context, before, &slot);
        }
        let is_new_path = !updated.empty.remove(&slot.path) && before.is_none();
        // A client that sends no count may have more new files than this one.
        if is_new_path && declared.is_none() {
            updated.files = None;
        }
        updated.expect_files(declared, stored + usize::from(is_new_path));
        updated.expected.remove(&slot.path);
        if id.is_none() {
            updated.empty.insert(slot.path.clone());
        }
        self.cards.insert(card, Arc::new(updated));
        if let Some(mut video) = video {
            video.slots.insert(slot.clone());
            let rules = self.rules_for(!video.is_media() || replaces_sidecar);
            self.apply_card_rules(context, video, rules);
            self.expect_content(&slot, expected);
            self.make_audio_sidecars(context, &slot);
            // Check now whether the file is a camera proxy. This normally happens when its upload
            // completes, but there is no upload if the cluster already has the content.
            if let Some(id) = id {
                self.proxy_arrived(context, id);
                self.card_file_changed(context, id);
            }
        }
        self.queue_subtitles_of_card(context, card);
        Ok(Reply::Done)
    }

    fn rename_card(
        &mut self,
        context: &mut Context,
        id: CardId,
        name: String,
    ) -> Result<Reply, Rejection> {
        limits::check_line("the card name", &name, CARD_NAME_MAX_CHARS)?;
        let card = self.cards.get_mut(&id);
        let Some(card) = card.filter(|card| card.name != name) else {
            return Ok(Reply::Already);
        };
        Arc::make_mut(card).name = name;
        for (_, file) in self.files_of_card(id) {
            context.wake(crate::outcome::Effect::VideoChanged(file.id));
        }
        Ok(Reply::Done)
    }

    /// Number of files on a card, including empty ones.
    pub fn count_paths(&self, card: CardId) -> usize {
        let empty = self.card(card).map_or(0, |card| card.empty.len());
        self.index.videos.files_on_card.get(&card).unwrap_or(&0) + empty
    }

    /// Applies the file count that came with a file that the card already has.
    pub(super) fn raise_file_count(&mut self, id: CardId, declared: Option<u32>) -> Reply {
        let Some(card) = self.card(id).filter(|card| card.files < declared) else {
            return Reply::Already;
        };
        let mut card = card.clone();
        card.expect_files(declared, self.count_paths(id));
        self.cards.insert(id, Arc::new(card));
        Reply::Done
    }

    /// Records whether the client's folder has other content at `slot` than the stored file. Returns
    /// whether that changed the card.
    pub(super) fn expect_content(&mut self, slot: &Slot, expected: Option<BlobHash>) -> bool {
        let is_filled = expected.is_some_and(|hash| hash != BlobHash::of(b""));
        if is_filled
            && self.level.forgets_filled_files()
            && let Some(card) = self.cards.get_mut(&slot.card)
            && card.empty.contains(&slot.path)
        {
            // The card is then incomplete until the path is added again.
            return Arc::make_mut(card).empty.remove(&slot.path);
        }
        let stored = self.file_at(slot).and_then(|id| self.video(id));
        let (Some(hash), Some(stored), Some(card)) = (expected, stored, self.card(slot.card))
        else {
            return false;
        };
        let differs = stored.blob != Some(hash);
        if card.expected.get(&slot.path) == differs.then_some(&hash) {
            return false;
        }
        let mut card = card.clone();
        if differs {
            card.expected.insert(slot.path.clone(), hash);
        } else {
            card.expected.remove(&slot.path);
        }
        self.cards.insert(slot.card, Arc::new(card));
        true
    }

    /// Whether the file at `slot` appears in the library: a video, an image, standalone audio, or
    /// a camera raw clip that has a decoder or a proxy.
    fn is_library_item(&self, slot: &Slot, rules: Rules) -> bool {
        if Rules::Level2.is_video(&slot.path) || rules.is_image(&slot.path) {
            return true;
        }
        if rules.is_video(&slot.path) {
            // A folder named `Sub` can hold proxies outside a camera's own folders too.
            return self.clips_of(slot).next().is_none();
        }
        if !self.level.imports_audio_and_raw() {
            return false;
        }
        if rules.is_audio(&slot.path) {
            let mut beside = self.files_in_same_folder(slot);
            return !beside.any(|(path, _)| rules.is_audio_of(&slot.path, path))
                || self.is_audio_of_listed_shot(slot);
        }
        card::is_raw(&slot.path) && (self.decodes_raw(&slot.path) || self.has_proxy(slot))
    }

    /// The files in the folder of `slot` and its subfolders.
    fn files_in_same_folder(&self, slot: &Slot) -> impl Iterator<Item = (&str, VideoId)> {
        let folder = slot.path.rfind('/').map_or("", |end| &slot.path[..=end]);
        let first = Slot {
            card: slot.card,
            path: folder.to_owned(),
        };
        let slots = self.index.videos.by_slot.range(first..);
        let (card, folder) = (slot.card, folder.to_owned());
        slots
            .take_while(move |(slot, _)| slot.card == card && slot.path.starts_with(&folder))
            .map(|(slot, id)| (slot.path.as_str(), *id))
    }

    /// Turns audio files that belong to `clip`, but were uploaded before it, into sidecar files.
    fn make_audio_sidecars(&mut self, context: &mut Context, clip: &Slot) {
        let rules = Rules::at(self.level());
        if !rules.is_video(&clip.path) {
            return;
        }
        let audio_files = self.files_in_same_folder(clip);
        let audio_files = audio_files.filter(|(path, _)| rules.is_audio_of(path, &clip.path));
        let audio_files: Vec<VideoId> = audio_files.map(|(_, id)| id).collect();
        for id in audio_files {
            if let Some(audio) = self.media_file(id).cloned() {
                self.reclassify_file(context, audio);
            }
        }
    }

    /// Decides whether a file is a video, a document or a sidecar file.
    pub(crate) fn reclassify_file(&mut self, context: &mut Context, video: Video) {
        let rules = self.rules_for(!video.is_media());
        self.apply_card_rules(context, video, rules);
    }

    /// The newer rules don't apply to a stored sidecar file, so that an upgrade changes none.
    fn rules_for(&self, was_stored_only: bool) -> Rules {
        if was_stored_only {
            Rules::Level2
        } else {
            Rules::at(self.level())
        }
    }

    fn apply_card_rules(&mut self, context: &mut Context, mut video: Video, rules: Rules) {
        let was_media = video.is_media();
        let is_library_item = |slot| self.is_library_item(slot, rules);
        // A file that was probed successfully stays a video.
        video.is_stored_only =
            video.is_part() || (video.probe.is_none() && !video.slots.iter().any(is_library_item));
        video.is_listed_as_document = video.is_stored_only && self.qualifies_as_document(&video);
        let (id, is_media, is_whole) = (video.id, video.is_media(), video.blob.is_some());
        if !video.is_listed() {
            video.labels = Labels::default();
        }
        if !is_media {
            video.failure = None;
            for job in self.job_ids_of_video(id) {
                self.remove_job(context, job);
            }
        }
        self.put_video(context, video);
        if !was_media && is_media && is_whole {
            let job = context.job_id();
            self.put_job(context, Job::new(job, id, Kind::Probe, context.at));
        }
    }

    fn delete_card(&mut self, context: &mut Context, id: CardId) -> Result<Reply, Rejection> {
        if self.card(id).is_none() {
            return Err(Rejection::not_found(format!("card {id}")));
        }
        let slots: Vec<(Slot, VideoId)> = self
            .files_of_card(id)
            .map(|(path, video)| {
                let path = path.to_owned();
                (Slot { card: id, path }, video.id)
            })
            .collect();
        for (slot, video) in slots {
            self.leave_card(context, video, &slot);
        }
        self.cards.remove(&id);
        self.manifests.remove(&id);
        Ok(Reply::Done)
    }

    /// Removes a file from a card. If it was stored for this card only, it goes to the trash.
    fn leave_card(&mut self, context: &mut Context, id: VideoId, slot: &Slot) {
        let Some(video) = self.videos.get(&id) else {
            return;
        };
        let mut video = (**video).clone();
        video.slots.remove(slot);
        if video.is_sidecar() && video.slots.is_empty() && !self.is_needed_without_card(id) {
            self.trash_card_file(context, id, slot.card);
        } else {
            self.put_video(context, video);
        }
    }

    /// Deletes the cards whose last file was `video`.
    pub(crate) fn forget_empty_cards(&mut self, video: &Video) {
        for slot in &video.slots {
            if self.files_of_card(slot.card).next().is_none() {
                self.cards.remove(&slot.card);
            }
        }
    }
}

pub(super) fn check_path(path: &str) -> Result<(), Rejection> {
    card::check_path(path)
        .map_err(|_| Rejection::wrong_state("the path", "not a valid path to a file on a card"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Command;
    use crate::outcome::Stamp;
    use protocol::format_level::FormatLevel;

    /// Adds empty files with the given counts, and returns the card's count after each.
    fn counts(files: &[(&str, Option<u32>)]) -> Vec<Option<u32>> {
        let mut catalog = Catalog::at_level(FormatLevel::THIRD);
        let card = CardId::of_key("A001");
        let add = |(index, (path, files)): (u64, &(&str, Option<u32>))| {
            let location = CardLocation {
                card,
                name: "A001".to_owned(),
                path: (*path).to_owned(),
                files: *files,
                expected: None,
            };
            let stamp = Stamp::new(index, Timestamp::default());
            let add = CardCommand::File(AddFile {
                video: None,
                location,
            });
            catalog.apply(stamp, Command::Card(add)).reply.unwrap();
            catalog.card(card).unwrap().files
        };
        (1..).zip(files).map(add).collect()
    }

    #[test]
    fn the_file_count_never_decreases() {
        let files = [("a", Some(2)), ("a", Some(5)), ("b", Some(2)), ("b", None)];
        assert_eq!(counts(&files), [2, 5, 5, 5].map(Some));
    }

    #[test]
    fn the_file_count_includes_every_stored_file() {
        let files = [("a", Some(1)), ("b", Some(1))];
        assert_eq!(counts(&files), [1, 2].map(Some));
    }

    #[test]
    fn a_new_file_without_a_count_makes_the_count_unknown() {
        let files = [("a", Some(1)), ("b", None), ("a", Some(1))];
        assert_eq!(counts(&files), [Some(1), None, Some(2)]);
    }
}
