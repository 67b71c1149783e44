//! Pure: card manifests, which list the paths and hashes that a card must have.
//!
//! A client sends its listing before its files, so a manifest can exist before its card does. It
//! hashes only the files that the card already has; any other entry gets its hash when the file
//! arrives. Entries are replaced but never removed, so a lost file can't make a card complete.

use std::sync::Arc;

use imbl::OrdMap;
use protocol::Record;
use protocol::id::{BlobHash, CardId, VideoId};
use protocol::sequence::name::Pattern;
use protocol::time::{Span, Timestamp};
use protocol::upload::card::FILES_MAX;

use super::card::{CARDS_MAX, Slot, check_path};
use crate::Catalog;
use crate::access::authorize::safeguard::denied;
use crate::access::caller::Actor;
use crate::access::users::Permission;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};

/// Maximum number of files and empty folders in the manifest of a card.
pub const ENTRIES_MAX: usize = 2 * FILES_MAX;
/// Space for the entries of one part, which must fit into a log entry.
const PART_BYTES: usize = 48 << 10;
/// The most that an encoded entry needs, apart from its path.
const ENTRY_BYTES: usize = 80;
/// How long after its last change a manifest is kept without a card.
const KEPT_WITHOUT_CARD: Span = Span::from_secs(30 * 24 * 3600);

/// Entries arrive in order, which leaves the tree's leaves half empty, so they hold only pointers.
pub(crate) type ManifestTable = OrdMap<CardId, OrdMap<Box<str>, Arc<ManifestRecord>>>;

/// A file, an empty folder or a shot in a client's folder. A shot's path ends in its pattern.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ManifestEntry {
    /// Relative to the card's folder, separated by `/`.
    pub path: String,
    pub size_bytes: u64,
    /// `None` until the file has arrived or a client has hashed it.
    pub hash: Option<BlobHash>,
    pub modified_at: Option<Timestamp>,
    pub is_folder: bool,
    /// For a shot, the sequence in which a node has found all its frames.
    #[since(5)]
    pub sequence: Option<VideoId>,
    /// The sequence's revision at that comparison. The entry is unmet at any other revision.
    #[since(5)]
    pub revision: Option<i64>,
    /// For an uploaded shot, the hash of the path at which the client has the card's folder.
    #[since(5)]
    pub source: Option<BlobHash>,
}

/// Entries to add to a card's manifest, or to replace in it.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ManifestPart {
    pub card: CardId,
    pub entries: Vec<ManifestEntry>,
}

/// A stored entry. Each is a record of its own, so that a large card exceeds no size limit.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ManifestRecord {
    pub card: CardId,
    pub entry: ManifestEntry,
    /// Decides between the two sides of an outage.
    pub reported_at: Timestamp,
}

impl ManifestEntry {
    /// The pattern of a shot; `None` for other entries.
    pub fn pattern(&self) -> Option<Pattern> {
        if self.is_folder || self.hash.is_some() || self.modified_at.is_some() {
            return None;
        }
        self.path.rsplit('/').next()?.parse().ok()
    }
}

impl ManifestPart {
    /// Splits `entries` into parts that each fit into a log entry.
    pub fn split(card: CardId, entries: Vec<ManifestEntry>) -> Vec<Self> {
        let mut parts: Vec<Self> = Vec::new();
        let mut free_bytes = 0;

        for entry in entries {
            let size_bytes = entry.path.len() + ENTRY_BYTES;
            if let Some(last) = parts.last_mut().filter(|_| size_bytes <= free_bytes) {
                last.entries.push(entry);
                free_bytes -= size_bytes;
            } else {
                let entries = vec![entry];
                parts.push(Self { card, entries });
                free_bytes = PART_BYTES.saturating_sub(size_bytes);
            }
        }
        parts
    }
}

impl Catalog {
    /// The manifest of a card in path order; empty if no client has sent one.
    pub fn manifest(&self, card: CardId) -> impl Iterator<Item = &ManifestRecord> {
        let manifest = self.manifests.get(&card);
        manifest
            .into_iter()
            .flat_map(OrdMap::values)
            .map(Arc::as_ref)
    }

    pub fn manifest_entry(&self, card: CardId, path: &str) -> Option<&ManifestEntry> {
        Some(&self.manifests.get(&card)?.get(path)?.entry)
    }

    /// The folders that a client has reported as empty, unless a file has replaced them or a parent.
    pub fn empty_folders(&self, card: CardId) -> impl Iterator<Item = &str> {
        self.manifest(card)
            .filter(|record| record.entry.is_folder)
            .map(|record| record.entry.path.as_str())
            .filter(move |&path| {
                let parents = path.match_indices('/').map(|(end, _)| &path[..end]);
                !parents
                    .chain([path])
                    .any(|folder| self.has_card_path(card, folder))
            })
    }

    /// The sequences in the library that have the frames of a card's folder.
    pub fn shots_of_card(&self, card: CardId) -> impl Iterator<Item = &Video> {
        self.manifest(card)
            .filter_map(|record| self.confirmed_sequence(&record.entry))
    }

    /// The sequence of a shot, unless it was deleted or frames were replaced after the comparison.
    pub fn confirmed_sequence(&self, entry: &ManifestEntry) -> Option<&Video> {
        let video: &Video = self.video(entry.sequence?)?;
        (video.sequence()?.revision == entry.revision.unwrap_or(0)).then_some(video)
    }

    /// Whether the file at `slot` is a WAV file with the name of a shot in its folder. It is an item
    /// then, even if a video beside it has that name too.
    pub(super) fn is_audio_of_listed_shot(&self, slot: &Slot) -> bool {
        let manifest = self.manifests.get(&slot.card);
        let Some(manifest) = manifest.filter(|_| self.level.lists_shots_on_cards()) else {
            return false;
        };
        let start = slot.path.rfind('/').map_or(0, |slash| slash + 1);
        let (directory, name) = slot.path.split_at(start);
        let card_name = self.card(slot.card).map_or("", |card| card.name.as_str());
        let folder = format!("{card_name}/{directory}");

        manifest
            .range::<_, Box<str>>(Box::<str>::from(directory)..)
            .take_while(|(path, _)| path.starts_with(directory))
            .filter(|(path, _)| !path[start..].contains('/'))
            .filter_map(|(_, record)| record.entry.pattern())
            .any(|pattern| pattern.audio_match(&folder, name).is_some())
    }

    /// The hash that a client has reported for a path, with or without a manifest.
    pub fn expected_hash(&self, card: CardId, path: &str) -> Option<BlobHash> {
        let listed = self.manifest_entry(card, path).and_then(|entry| entry.hash);
        listed.or_else(|| self.card(card)?.expected.get(path).copied())
    }

    /// The paths in a card's manifest whose content is neither on the card nor on `second_cards`.
    pub fn unmet_paths(&self, card: CardId, second_cards: &[CardId]) -> Vec<&str> {
        let is_displaced = |entry: &ManifestEntry| {
            let cards = second_cards.iter();
            let mut files = cards.filter_map(|other| self.file_on(*other, &entry.path));
            files.any(|file| {
                file.size_bytes == entry.size_bytes
                    && entry.hash.is_none_or(|hash| file.blob == Some(hash))
            })
        };

        self.manifest(card)
            .map(|record| &record.entry)
            .filter(|entry| !self.is_met(card, entry) && !is_displaced(entry))
            .map(|entry| entry.path.as_str())
            .collect()
    }

    /// Whether a card has any file at `path`, even an empty or unfinished one.
    pub fn has_card_path(&self, card: CardId, path: &str) -> bool {
        self.file_on(card, path).is_some()
            || self
                .card(card)
                .is_some_and(|card| card.empty.contains(path))
    }

    /// Checks the paths, the limits, and the permission to change the card and its listed files.
    ///
    /// # Errors
    /// The catalogue would reject the entries.
    pub fn check_manifest(
        &self,
        by: Option<Actor>,
        card: CardId,
        entries: &[ManifestEntry],
    ) -> Result<(), Rejection> {
        let permissions = self.permissions_of(by);
        let can_edit = |file: &Video| self.permits(&permissions, Permission::Edit, file.project);
        let paths = || entries.iter().map(|entry| entry.path.as_str());

        // Clients choose card ids, so this one may belong to another project.
        let mut files = self.files_of_card(card).peekable();
        let is_foreign = files.peek().is_some() && !files.any(|(_, file)| can_edit(file.as_ref()));
        let mut listed = paths().filter_map(|path| self.file_on(card, path));
        if is_foreign || !listed.all(can_edit) {
            return Err(denied("you don't have permission to change this card"));
        }

        paths().try_for_each(check_path)?;
        let known = self.manifests.get(&card).map_or(0, OrdMap::len);
        let added = paths().filter(|path| self.manifest_entry(card, path).is_none());
        limits::at_most(
            "the card's number of files",
            count(known + added.count()),
            count(ENTRIES_MAX),
        )?;
        limits::at_most(
            "the number of cards in all projects",
            count(self.manifests.len()),
            count(2 * CARDS_MAX),
        )
    }

    pub(super) fn extend_manifest(
        &mut self,
        context: &Context,
        part: ManifestPart,
    ) -> Result<Reply, Rejection> {
        self.check_manifest(context.by, part.card, &part.entries)?;

        if !self.manifests.contains_key(&part.card) {
            self.forget_unused_manifests(context.at);
        }
        for entry in part.entries {
            self.put_manifest_entry(part.card, entry, context.at);
        }
        Ok(Reply::Done)
    }

    /// Adds entries that a disconnected node received at `at`, unless newer ones are stored.
    pub(super) fn merge_manifest(&mut self, part: &ManifestPart, at: Timestamp) {
        for entry in &part.entries {
            let manifest = self.manifests.get(&part.card);
            let stored = manifest.and_then(|manifest| manifest.get(entry.path.as_str()));
            if stored.is_none_or(|stored| stored.reported_at <= at) {
                self.put_manifest_entry(part.card, entry.clone(), at);
            }
        }
    }

    /// Updates the entry of `slot` just before `file`, or else an empty file, is put there.
    ///
    /// A file that replaces the expected one comes from a client that sends no manifest, so the
    /// entry follows it.
    pub(super) fn follow_card_file(&mut self, slot: &Slot, file: Option<&Video>) {
        let (size_bytes, hash) = file.map_or((0, None), |file| (file.size_bytes, file.blob));
        let entry = self.manifest_entry(slot.card, &slot.path);
        let was_met = entry.is_some_and(|entry| self.is_met(slot.card, entry));

        if was_met
            && let Some(entry) = self.manifest_entry_mut(slot)
            && (entry.size_bytes, entry.hash) != (size_bytes, hash)
        {
            *entry = ManifestEntry {
                path: slot.path.clone(),
                size_bytes,
                ..Default::default()
            };
        }
        self.record_hash(slot, size_bytes, hash);
    }

    /// Records the hash of a finished upload in the manifests of its cards.
    pub(crate) fn record_arrival(&mut self, id: VideoId, hash: BlobHash) {
        let Some(file) = self.video(id).cloned() else {
            return;
        };
        for slot in &file.slots {
            self.record_hash(slot, file.size_bytes, Some(hash));
        }
    }

    pub(crate) fn manifest_records(&self) -> impl Iterator<Item = ManifestRecord> {
        self.manifests
            .values()
            .flat_map(OrdMap::values)
            .map(|record| (**record).clone())
    }

    pub(crate) fn load_manifest_record(&mut self, record: ManifestRecord) {
        let manifest = self.manifests.entry(record.card).or_default();
        manifest.insert(record.entry.path.as_str().into(), Arc::new(record));
    }

    fn is_met(&self, card: CardId, entry: &ManifestEntry) -> bool {
        if entry.sequence.is_some() {
            return self.confirmed_sequence(entry).is_some();
        }
        if entry.size_bytes == 0 {
            // A card keeps a recording whose file has become empty.
            return entry.is_folder || self.has_card_path(card, &entry.path);
        }
        let stored = self.file_on(card, &entry.path).and_then(|file| file.blob);
        stored.is_some() && stored == entry.hash
    }

    fn put_manifest_entry(&mut self, card: CardId, mut entry: ManifestEntry, at: Timestamp) {
        // After an outage, the file can be synced before its entry.
        let stored = self.file_on(card, &entry.path);
        let stored = stored.filter(|file| file.size_bytes == entry.size_bytes);
        entry.hash = entry.hash.or_else(|| stored?.blob);

        self.load_manifest_record(ManifestRecord {
            card,
            entry,
            reported_at: at,
        });
    }

    fn record_hash(&mut self, slot: &Slot, size_bytes: u64, hash: Option<BlobHash>) {
        if let Some(entry) = self.manifest_entry_mut(slot)
            && entry.size_bytes == size_bytes
        {
            entry.hash = entry.hash.or(hash);
        }
    }

    fn forget_unused_manifests(&mut self, now: Timestamp) {
        let is_old = |record: &ManifestRecord| now.since(record.reported_at) > KEPT_WITHOUT_CARD;
        let cards = self.manifests.keys().copied();
        let unused: Vec<CardId> = cards
            .filter(|card| self.card(*card).is_none() && self.manifest(*card).all(is_old))
            .collect();

        for card in unused {
            self.manifests.remove(&card);
        }
    }

    fn manifest_entry_mut(&mut self, slot: &Slot) -> Option<&mut ManifestEntry> {
        let record = self
            .manifests
            .get_mut(&slot.card)?
            .get_mut(slot.path.as_str())?;
        Some(&mut Arc::make_mut(record).entry)
    }

    fn file_on(&self, card: CardId, path: &str) -> Option<&Video> {
        let path = path.to_owned();
        let id = self.file_at(&Slot { card, path })?;
        self.video(id).map(AsRef::as_ref)
    }
}

#[cfg(test)]
mod tests {
    use protocol::codec;
    use protocol::format_level::FormatLevel;
    use protocol::id::NodeId;

    use super::*;
    use crate::outcome::Stamp;
    use crate::upload::offline::{Item, PendingManifest};

    fn entry(path: &str, size_bytes: u64) -> ManifestEntry {
        ManifestEntry {
            path: path.to_owned(),
            size_bytes,
            ..Default::default()
        }
    }

    fn pending(part: ManifestPart, at_ms: i64) -> Item {
        Item::Manifest(PendingManifest {
            part,
            at: Timestamp::from_millis(at_ms),
            node: NodeId(1),
        })
    }

    #[test]
    fn every_part_of_the_largest_card_fits_into_a_log_entry() {
        let largest = ManifestEntry {
            hash: Some(BlobHash::of(b"a")),
            modified_at: Some(Timestamp::from_millis(1 << 41)),
            ..entry(&"a".repeat(1024), u64::MAX)
        };
        let mut listed = 0;

        for part in ManifestPart::split(CardId::of_key("A001"), vec![largest; FILES_MAX]) {
            listed += part.entries.len();
            for command in pending(part, 0).commands(NodeId(1), false, false) {
                let bytes = codec::encode_at(FormatLevel::NEWEST, &command).unwrap();
                assert!(bytes.len() < 60 << 10);
            }
        }
        assert_eq!(listed, FILES_MAX);
    }

    #[test]
    fn the_files_of_both_sides_of_an_outage_are_expected() {
        let card = CardId::of_key("A001");
        let mut catalog = Catalog::at_level(FormatLevel::NEWEST);
        let later = vec![entry("3.mov", 3), entry("INDEX", 9)];
        let earlier = vec![entry("2.mov", 2), entry("INDEX", 8)];

        for (index, entries, at_ms) in [(1, later, 20), (2, earlier, 10)] {
            let item = pending(ManifestPart { card, entries }, at_ms);
            for command in item.commands(NodeId(1), false, false) {
                let stamp = Stamp::new(index, Timestamp::from_millis(30));
                catalog.apply(stamp, command).reply.unwrap();
            }
            assert!(catalog.has_imported(&item));
        }

        assert_eq!(catalog.unmet_paths(card, &[]), ["2.mov", "3.mov", "INDEX"]);
        assert_eq!(catalog.manifest_entry(card, "INDEX").unwrap().size_bytes, 9);
    }
}
