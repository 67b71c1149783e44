//! Pure: search index for substrings of file names and for other list filters.
//!
//! Each video has a slot, a small number that is reused after the video is deleted. Sets of slots
//! are Roaring bitmaps.
//!
//! Names are stored in a positional bigram index, with one set for each pair of adjacent bytes at
//! each offset. A name contains a text exactly when the bigrams that cover the text occur at
//! matching offsets. Set intersections therefore answer a search without reading any name, and the
//! size of the result is the total count. The cost grows with the number of different offsets at
//! which the text occurs. It is lowest for names that follow one pattern, and highest for a common
//! text that can be anywhere in names of many lengths.
//!
//! A result with few matches is sorted. A larger one is paged by scanning all videos in the
//! requested order, four bytes each, starting at the cursor. With many matches the scan is short,
//! and it is bounded even if they are all at the far end.
//!
//! Each [`Facet`] has its own set of slots.
//!
//! Clones share the sets. Changing a clone copies each set that changes, at most one bit per video.
//!
//! Each video takes 104 bytes for its name and sort orders, at most 2 bytes for each byte of the
//! name (one bit where more than one video in sixteen has that bigram at that offset), and a share
//! of the bitmap headers. That share is small unless names have nothing in common. A name of 23
//! bytes takes about 160 bytes, with its sort key. Slots leave no gaps, so no compaction is needed.

mod bulk;
mod entries;
mod order;

use std::sync::Arc;

use protocol::id::{CardId, VideoId};
use protocol::name::without_accents;
use protocol::time::Timestamp;
use roaring::RoaringBitmap;

use super::facet::Facet;
use crate::library::video::Status;
use crate::persistent::Map;
use crate::shared::Shared;
use entries::Entries;
use order::Order;

/// Position of a video in [`NameIndex::named`] and in every bitmap.
type Slot = u32;

/// The slots that have each key.
type Sets<K> = Map<K, Shared<RoaringBitmap>>;

/// Results of up to this size are sorted rather than found by a scan.
const SORT_THRESHOLD: u64 = if cfg!(test) { 3 } else { 1024 };
/// Number of scan steps after which the bitmap is decompressed. Decompressing costs about as much
/// as a few thousand lookups in the compressed bitmap.
const LOOKUPS_MAX: usize = if cfg!(test) { 5 } else { 8192 };

/// Index of names and facets.
#[derive(Debug, Clone, Default)]
pub(crate) struct NameIndex {
    named: Entries,
    free: Shared<Vec<Slot>>,
    by_created: Order,
    by_name: Order,
    by_natural: Order,
    by_length: Order,
    by_timecode: Order,
    by_shot: Order,
    by_size: Order,
    all: Shared<RoaringBitmap>,
    by_status: Sets<Status>,
    by_byte: Sets<u8>,
    /// For each bigram and offset, the slots of the names that have the bigram at that offset.
    /// [`bigram_key`] builds the key.
    by_bigram: Sets<u64>,
    by_facet: Sets<Facet>,
    /// Videos that have a newer version.
    replaced: Shared<RoaringBitmap>,
    /// The next version of each video in `replaced`.
    next_version: Map<Slot, Slot>,
}

/// The indexed fields of a video.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NameEntry {
    pub(crate) created_at: Timestamp,
    /// The file name, normalised for searching.
    pub(crate) name: Arc<str>,
    /// The [`protocol::name::natural_key`] of the file name.
    pub(crate) natural: Box<str>,
    pub(crate) id: VideoId,
    /// Duration; zero until it is known.
    pub(crate) length_ms: u32,
    pub(crate) timecode_ms: u32,
    pub(crate) shot_at: Timestamp,
    /// See [`crate::library::video::Video::media_bytes`].
    pub(crate) size_bytes: u64,
}

impl NameEntry {
    fn key(&self, sort: Sort) -> Key<'_> {
        match sort {
            Sort::Created => Key::Created(self.created_at, self.id),
            Sort::Length => Key::Length(self.length_ms, self.id),
            Sort::Timecode => Key::Timecode(self.timecode_ms, self.id),
            Sort::Shot => Key::Shot(self.shot_at, self.id),
            Sort::Size => Key::Size(self.size_bytes, self.id),
            Sort::Name => Key::Name(&self.name, self.id),
            Sort::Natural => Key::Natural(&self.natural, self.created_at, self.id),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sort {
    Created,
    Length,
    /// By the bytes of the folded name. `apply` depends on this order.
    Name,
    /// By name as users expect it, then by creation time.
    Natural,
    Timecode,
    Shot,
    Size,
}

/// Sort key of a video; keys of different orders are never compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Key<'a> {
    Created(Timestamp, VideoId),
    Length(u32, VideoId),
    Name(&'a str, VideoId),
    Natural(&'a str, Timestamp, VideoId),
    Timecode(u32, VideoId),
    Shot(Timestamp, VideoId),
    Size(u64, VideoId),
}

impl Sort {
    const ALL: [Self; 7] = [
        Self::Created,
        Self::Length,
        Self::Name,
        Self::Natural,
        Self::Timecode,
        Self::Shot,
        Self::Size,
    ];
}

impl NameIndex {
    pub(crate) fn insert(&mut self, named: NameEntry, status: Status, facets: &[Facet]) {
        let slot = self.add(status, facets);
        let text = without_accents(&named.name);
        let mut bytes: Vec<u8> = text.bytes().collect();
        bytes.sort_unstable();
        bytes.dedup();
        for byte in bytes {
            link(&mut self.by_byte, byte, slot);
        }
        for bigram in bigram_keys(&text) {
            link(&mut self.by_bigram, bigram, slot);
        }
        for sort in Sort::ALL {
            let (order, all) = self.order_mut(sort);
            let key = named.key(sort);
            order.insert(slot, |other| is_before(all, other, sort, key));
        }
        self.named.set(slot, Some(named));
    }

    /// Adds a video during a bulk load. Its name and sort orders are indexed later by
    /// [`Self::sort`].
    pub(crate) fn append(&mut self, named: NameEntry, status: Status, facets: &[Facet]) {
        let slot = self.add(status, facets);
        self.named.set(slot, Some(named));
    }

    /// Sorts all videos and indexes their names in bulk, which is much faster than inserting them
    /// one at a time.
    pub(crate) fn sort(&mut self) {
        for sort in Sort::ALL {
            let (order, named) = self.order_mut(sort);
            *order = bulk::order(named, sort);
        }
        self.by_byte = bulk::by_byte(&self.named);
        self.by_bigram = bulk::by_bigram(&self.named);
    }

    /// Allocates a slot and indexes the status and facets, but not the name.
    fn add(&mut self, status: Status, facets: &[Facet]) -> Slot {
        let slot = self.free.pop().unwrap_or_else(|| self.named.grow());
        self.all.insert(slot);
        link(&mut self.by_status, status, slot);
        for facet in facets {
            link(&mut self.by_facet, facet.clone(), slot);
        }
        slot
    }

    pub(crate) fn remove(&mut self, named: &NameEntry, status: Status, facets: &[Facet]) {
        let Some(slot) = self.slot(named) else {
            return;
        };
        for sort in Sort::ALL {
            let (order, all) = self.order_mut(sort);
            let key = named.key(sort);
            order.remove(slot, |other| is_before(all, other, sort, key));
        }
        let text = without_accents(&named.name);
        for bigram in bigram_keys(&text) {
            unlink(&mut self.by_bigram, &bigram, slot);
        }
        for byte in text.bytes() {
            unlink(&mut self.by_byte, &byte, slot);
        }
        for facet in facets {
            unlink(&mut self.by_facet, facet, slot);
        }
        unlink(&mut self.by_status, &status, slot);
        self.all.remove(slot);
        self.replaced.remove(slot);
        self.next_version.remove(&slot);
        self.named.set(slot, None);
        self.free.push(slot);
    }

    pub(crate) fn move_to(&mut self, named: &NameEntry, old: Status, new: Status) {
        if let Some(slot) = self.slot(named) {
            unlink(&mut self.by_status, &old, slot);
            link(&mut self.by_status, new, slot);
        }
    }

    /// Updates the facets of a video.
    pub(crate) fn update_facets(&mut self, named: &NameEntry, old: &[Facet], new: &[Facet]) {
        if old == new {
            return;
        }
        if let Some(slot) = self.slot(named) {
            for facet in old.iter().filter(|facet| !new.contains(facet)) {
                unlink(&mut self.by_facet, facet, slot);
            }
            for facet in new.iter().filter(|facet| !old.contains(facet)) {
                link(&mut self.by_facet, facet.clone(), slot);
            }
        }
    }

    /// Replaces one facet of the video with this creation time and id, if it is indexed.
    pub(crate) fn replace_facet(
        &mut self,
        (created_at, id): (Timestamp, VideoId),
        old: &Facet,
        new: Facet,
    ) {
        let found = self.slot_at(Key::Created(created_at, id));
        if let Some((slot, _)) = found.filter(|(_, named)| named.id == id) {
            unlink(&mut self.by_facet, old, slot);
            link(&mut self.by_facet, new, slot);
        }
    }

    /// Records the versions of a video, oldest first, each identified by its creation time and id.
    pub(crate) fn set_versions(&mut self, versions: &[(Timestamp, VideoId)]) {
        let mut next = None;
        for (created_at, id) in versions.iter().rev() {
            let found = self.slot_at(Key::Created(*created_at, *id));
            let Some((slot, _)) = found.filter(|(_, named)| named.id == *id) else {
                continue;
            };
            if let Some(newer) = next.replace(slot) {
                self.replaced.insert(slot);
                self.next_version.insert(slot, newer);
            } else {
                self.replaced.remove(slot);
                self.next_version.remove(&slot);
            }
        }
    }

    /// The videos in `set` that have a newer version in `set`.
    pub(crate) fn replaced_within(&self, set: &RoaringBitmap) -> RoaringBitmap {
        let next = |slot: &Slot| self.next_version.get(slot).copied();
        let is_hidden =
            |slot: &Slot| std::iter::successors(next(slot), next).any(|it| set.contains(it));
        (set & self.replaced())
            .into_iter()
            .filter(is_hidden)
            .collect()
    }

    /// The videos that have a newer version.
    pub(crate) fn replaced(&self) -> &RoaringBitmap {
        &self.replaced
    }

    /// The videos whose normalised name is `stem`, with or without an extension.
    pub(crate) fn with_stem(&self, stem: &str) -> Vec<VideoId> {
        let found = self.slots_with_stem(stem).into_iter();
        found.map(|(_, id)| id).collect()
    }

    /// Like [`Self::with_stem`], as a set of slots.
    pub(crate) fn set_with_stem(&self, stem: &str) -> RoaringBitmap {
        let found = self.slots_with_stem(stem).into_iter();
        found.map(|(slot, _)| slot).collect()
    }

    fn slots_with_stem(&self, stem: &str) -> Vec<(Slot, VideoId)> {
        let from = |name: &str| {
            let key = Key::Name(name, VideoId::LEAST);
            let is_prefix = name != stem;

            self.by_name
                .forward_from(|slot| is_before(&self.named, slot, Sort::Name, key))
                .map_while(|slot| {
                    let entry = self.named.get(slot)?;
                    Some((entry.name.strip_prefix(name)?, (slot, entry.id)))
                })
                .take_while(|(rest, _)| is_prefix || rest.is_empty())
                .filter(|(rest, _)| !rest.contains('.'))
                .map(|(_, found)| found)
                .collect::<Vec<_>>()
        };
        [from(stem), from(&format!("{stem}."))].concat()
    }

    /// The videos with `facet`.
    pub(crate) fn with(&self, facet: &Facet) -> Option<&RoaringBitmap> {
        self.by_facet.get(facet).map(|set| &**set)
    }

    /// The ids of all videos with `facet`.
    pub(crate) fn ids_with(&self, facet: &Facet) -> Vec<VideoId> {
        self.with(facet)
            .into_iter()
            .flatten()
            .filter_map(|slot| self.named.get(slot))
            .map(|named| named.id)
            .collect()
    }

    /// The ids of the videos in a set of slots.
    pub(crate) fn ids_in(&self, set: &RoaringBitmap) -> Vec<VideoId> {
        let named = set.iter().filter_map(|slot| self.named.get(slot));
        named.map(|named| named.id).collect()
    }

    /// The set of slots for these videos, each identified by its creation time and id.
    pub(crate) fn set_of(
        &self,
        videos: impl Iterator<Item = (Timestamp, VideoId)>,
    ) -> RoaringBitmap {
        let slot = |(created_at, id)| {
            let (slot, named) = self.slot_at(Key::Created(created_at, id))?;
            (named.id == id).then_some(slot)
        };
        videos.filter_map(slot).collect()
    }

    /// All facets except folders and fields, and the videos with each. There can be as many of those
    /// as videos, which would slow down every caller.
    pub(crate) fn facets(&self) -> impl Iterator<Item = (&Facet, &RoaringBitmap)> {
        self.by_facet
            .range(Facet::Tag("".into())..Facet::field("", ""))
            .map(|(facet, set)| (facet, &**set))
    }

    /// The folders from `first` on, in order: the card and path of each, and the videos in it.
    pub(crate) fn folders_from(
        &self,
        first: Facet,
    ) -> impl Iterator<Item = (Option<CardId>, &str, &RoaringBitmap)> {
        self.by_facet
            .range(first..)
            .map_while(|(facet, set)| match facet {
                Facet::Folder(folder) => Some((folder.0, folder.1.as_str(), &**set)),
                _ => None,
            })
    }

    /// All source folders, and the videos from each.
    pub(crate) fn sources(&self) -> impl Iterator<Item = (&str, &RoaringBitmap)> {
        self.by_facet
            .range(Facet::Source("".into())..)
            .map_while(|(facet, set)| match facet {
                Facet::Source(path) => Some((&**path, &**set)),
                _ => None,
            })
    }

    /// The facets of all fields, and the videos with each.
    pub(crate) fn fields(&self) -> impl Iterator<Item = (&Facet, &RoaringBitmap)> {
        self.by_facet
            .range(Facet::field("", "")..)
            .map(|(facet, set)| (facet, &**set))
    }

    /// The videos created at or after `from` and before `to`.
    pub(crate) fn created_between(
        &self,
        from: Option<Timestamp>,
        to: Option<Timestamp>,
    ) -> RoaringBitmap {
        let made = |slot: Slot| self.named.get(slot).map(|named| named.created_at);
        let before = |slot| from.is_some_and(|from| made(slot).is_some_and(|at| at < from));
        self.by_created
            .forward_from(before)
            .take_while(|slot| to.is_none_or(|to| made(*slot).is_some_and(|at| at < to)))
            .collect()
    }

    /// Number of videos with `status`.
    pub(crate) fn count(&self, status: Status) -> u64 {
        self.by_status.get(&status).map_or(0, |set| set.len())
    }

    /// The videos with `status`, or all.
    pub(crate) fn with_status(&self, status: Option<Status>) -> RoaringBitmap {
        match status {
            Some(status) => copy_of(&self.by_status, &status),
            None => (*self.all).clone(),
        }
    }

    /// The videos whose name contains `text`, which must be folded and without accents. An empty
    /// text matches all videos.
    pub(crate) fn find(&self, text: &str) -> RoaringBitmap {
        match text.as_bytes() {
            [] => self.with_status(None),
            [byte] => copy_of(&self.by_byte, byte),
            [first, second, ..] => self.find_pairs([*first, *second], text.as_bytes()),
        }
    }

    /// Returns up to `most` videos from `found`, in `sort` order and starting after `after`.
    pub(crate) fn first_of(
        &self,
        found: &RoaringBitmap,
        sort: Sort,
        is_descending: bool,
        after: Option<Key<'_>>,
        most: usize,
    ) -> Vec<&NameEntry> {
        if found.len() <= SORT_THRESHOLD {
            let mut few: Vec<_> = found
                .iter()
                .filter_map(|slot| self.named.get(slot))
                .filter(|named| match after {
                    None => true,
                    Some(after) if is_descending => named.key(sort) < after,
                    Some(after) => named.key(sort) > after,
                })
                .collect();
            let compare = |a: &&NameEntry, b: &&NameEntry| {
                let order = a.key(sort).cmp(&b.key(sort));
                if is_descending {
                    order.reverse()
                } else {
                    order
                }
            };
            // Only one page is needed, so sort only that page.
            if most < few.len() {
                few.select_nth_unstable_by(most, compare);
                few.truncate(most);
            }
            few.sort_unstable_by(compare);
            return few;
        }

        let order = match sort {
            Sort::Created => &self.by_created,
            Sort::Length => &self.by_length,
            Sort::Name => &self.by_name,
            Sort::Natural => &self.by_natural,
            Sort::Timecode => &self.by_timecode,
            Sort::Shot => &self.by_shot,
            Sort::Size => &self.by_size,
        };
        let slots = if is_descending {
            let walk = order.backward_from(|slot| {
                after.is_none_or(|after| is_before(&self.named, slot, sort, after))
            });
            first_in(walk, found, most)
        } else {
            let walk = order.forward_from(|slot| {
                let named = self.named.get(slot);
                after.is_some_and(|after| named.is_some_and(|named| named.key(sort) <= after))
            });
            first_in(walk, found, most)
        };
        slots
            .into_iter()
            .filter_map(|slot| self.named.get(slot))
            .collect()
    }

    /// Finds names that contain `text`, which begins with the pair `first`.
    fn find_pairs(&self, first: [u8; 2], text: &[u8]) -> RoaringBitmap {
        // Look up only every second bigram, plus the last one if the length is odd. Together they
        // cover the whole text.
        let last = text.len() - 2;
        let rest: Vec<(u64, [u8; 2])> = (0_u64..)
            .zip(text.windows(2))
            .enumerate()
            .filter(|(at, _)| *at > 0 && (at % 2 == 0 || *at == last))
            .map(|(_, (at, pair))| (at, [pair[0], pair[1]]))
            .collect();
        let mut found = RoaringBitmap::new();
        let mut sets = Vec::with_capacity(1 + rest.len());
        for (here, set) in self
            .by_bigram
            .range(bigram_key(first, 0)..=bigram_key(first, OFFSET_MAX))
        {
            let set: &RoaringBitmap = set;
            sets.clear();
            sets.push(set);
            sets.extend(rest.iter().map_while(|(at, pair)| {
                let there = bigram_key(*pair, (here & OFFSET_MAX) + at);
                self.by_bigram.get(&there).map(|set| &**set)
            }));
            if sets.len() <= rest.len() {
                // No name has this pair at this offset.
                continue;
            }
            // Smallest sets first, to shrink the intersection early.
            sets.sort_unstable_by_key(|set| set.len());
            match &sets[..] {
                [a, b, others @ ..] => {
                    let mut common = *a & *b;
                    for other in others {
                        if common.is_empty() {
                            break;
                        }
                        common &= *other;
                    }
                    found |= common;
                }
                _ => found |= set,
            }
        }
        found
    }

    fn slot(&self, named: &NameEntry) -> Option<Slot> {
        let (slot, found) = self.slot_at(named.key(Sort::Created))?;
        (found == named).then_some(slot)
    }

    /// The first slot at or after `key` in the order of creation.
    fn slot_at(&self, key: Key<'_>) -> Option<(Slot, &NameEntry)> {
        let mut walk = self
            .by_created
            .forward_from(|other| is_before(&self.named, other, Sort::Created, key));
        let slot = walk.next()?;
        Some((slot, self.named.get(slot)?))
    }

    fn order_mut(&mut self, sort: Sort) -> (&mut Order, &Entries) {
        let order = match sort {
            Sort::Created => &mut self.by_created,
            Sort::Length => &mut self.by_length,
            Sort::Name => &mut self.by_name,
            Sort::Natural => &mut self.by_natural,
            Sort::Timecode => &mut self.by_timecode,
            Sort::Shot => &mut self.by_shot,
            Sort::Size => &mut self.by_size,
        };
        (order, &self.named)
    }

    /// The content that determines search results. Slot numbers depend on the order of past
    /// changes, so each is replaced by the video's rank in creation order.
    fn content(&self) -> impl Iterator<Item = Content<'_>> {
        let mut ranks = vec![Slot::MAX; self.named.len()];
        for (rank, slot) in (0..).zip(self.by_created.forward_from(|_| false)) {
            ranks[index(slot)] = rank;
        }
        let named = self
            .by_created
            .forward_from(|_| false)
            .map(|slot| Content::NameEntry(self.named.get(slot)));
        let orders = [
            &self.by_name,
            &self.by_natural,
            &self.by_length,
            &self.by_timecode,
            &self.by_shot,
            &self.by_size,
        ];
        let orders = orders.map(|order| {
            let order = order.forward_from(|_| false);
            Content::Order(order.map(|slot| ranks[index(slot)]).collect())
        });
        let ranked = move |set: &RoaringBitmap| {
            let mut ranked: Vec<_> = set.iter().map(|slot| ranks[index(slot)]).collect();
            ranked.sort_unstable();
            ranked
        };
        let statuses = self.by_status.iter().map(|(key, set)| (*key as u64, set));
        let bytes = self.by_byte.iter().map(|(key, set)| (u64::from(*key), set));
        let bigrams = self.by_bigram.iter().map(|(key, set)| (*key, set));
        named
            .chain(orders)
            .chain(
                statuses
                    .chain(bytes)
                    .chain(bigrams)
                    .map(|(key, set)| Content::Set(key, ranked(set)))
                    .collect::<Vec<_>>(),
            )
            .chain(
                self.by_facet
                    .iter()
                    .map(|(facet, set)| Content::Facet(facet, ranked(set)))
                    .collect::<Vec<_>>(),
            )
            .chain([Content::Replaced(ranked(&self.replaced))])
    }
}

#[derive(PartialEq, Eq)]
enum Content<'a> {
    NameEntry(Option<&'a NameEntry>),
    Order(Vec<Slot>),
    Set(u64, Vec<Slot>),
    Facet(&'a Facet, Vec<Slot>),
    Replaced(Vec<Slot>),
}

/// Compares videos and their facets, ignoring slot numbers, which differ in a rebuilt index.
impl PartialEq for NameIndex {
    fn eq(&self, other: &Self) -> bool {
        self.content().eq(other.content())
    }
}

impl Eq for NameIndex {}

/// Largest offset of a pair.
const OFFSET_MAX: u64 = u32::MAX as u64;

/// Encodes a bigram and its offset as one key. The bigram comes first, so that all of its offsets
/// are adjacent.
fn bigram_key(pair: [u8; 2], at: u64) -> u64 {
    u64::from(u16::from_be_bytes(pair)) << 32 | at.min(OFFSET_MAX)
}

fn bigram_keys(name: &str) -> impl Iterator<Item = u64> {
    (0..)
        .zip(name.as_bytes().windows(2))
        .map(|(at, pair)| bigram_key([pair[0], pair[1]], at))
}

fn is_before(named: &Entries, slot: Slot, sort: Sort, key: Key<'_>) -> bool {
    named.get(slot).is_some_and(|named| named.key(sort) < key)
}

fn copy_of<K: Ord>(map: &Sets<K>, key: &K) -> RoaringBitmap {
    map.get(key)
        .map_or_else(RoaringBitmap::new, |set| (**set).clone())
}

fn link<K: Ord + Clone>(map: &mut Sets<K>, key: K, slot: Slot) {
    // `entry` searches twice, which would slow down loading a snapshot.
    if let Some(set) = map.get_mut(&key) {
        set.insert(slot);
    } else {
        map.entry(key).or_default().insert(slot);
    }
}

/// Also removes an empty set, so that deleted names take no memory.
fn unlink<K: Ord + Clone>(map: &mut Sets<K>, key: &K, slot: Slot) {
    if let Some(set) = map.get_mut(key) {
        set.remove(slot);
        if set.is_empty() {
            map.remove(key);
        }
    }
}

/// The first `most` slots of `walk` that are in `found`.
fn first_in(mut walk: impl Iterator<Item = Slot>, found: &RoaringBitmap, most: usize) -> Vec<Slot> {
    let mut first: Vec<Slot> = walk
        .by_ref()
        .take(LOOKUPS_MAX)
        .filter(|slot| found.contains(*slot))
        .take(most)
        .collect();
    if first.len() < most {
        let last = found.max().map_or(0, index);
        let mut words = vec![0_u64; last / 64 + 1];
        for slot in found {
            words[index(slot) / 64] |= 1 << (slot % 64);
        }
        let is_found = |slot: &Slot| {
            words
                .get(index(*slot) / 64)
                .is_some_and(|word| word >> (slot % 64) & 1 == 1)
        };
        first.extend(walk.filter(is_found).take(most - first.len()));
    }
    first
}

const fn index(slot: Slot) -> usize {
    slot as usize
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    /// Reference implementation: a linear scan over a list of videos.
    fn linear_scan(
        videos: &[(NameEntry, Status)],
        text: &str,
        status: Option<Status>,
        sort: Sort,
        is_descending: bool,
    ) -> Vec<NameEntry> {
        let mut found: Vec<_> = videos
            .iter()
            .filter(|(named, of)| {
                without_accents(&named.name).contains(&*without_accents(text))
                    && status.is_none_or(|status| *of == status)
            })
            .map(|(named, _)| named.clone())
            .collect();
        found.sort_by(|a, b| a.key(sort).cmp(&b.key(sort)));
        if is_descending {
            found.reverse();
        }
        found
    }

    /// One to four bytes of a small alphabet, so that names have much in common.
    fn text(length: std::ops::Range<usize>) -> impl Strategy<Value = String> {
        let letters = vec!['a', 'b', '.', 'ä', 'ß', '日', '本', '🎬', 'İ'];
        let letter = proptest::sample::select(letters);
        proptest::collection::vec(letter, length)
            .prop_map(|letters| letters.into_iter().collect::<String>().to_lowercase())
    }

    #[derive(Debug, Clone)]
    enum Step {
        Add(String, u8),
        Remove(usize),
        Rename(usize, String),
        Move(usize, u8),
    }

    fn steps() -> impl Strategy<Value = Vec<Step>> {
        let step = prop_oneof![
            4 => (text(1..9), any::<u8>()).prop_map(|(name, twist)| Step::Add(name, twist)),
            1 => any::<usize>().prop_map(Step::Remove),
            1 => (any::<usize>(), text(1..9)).prop_map(|(at, name)| Step::Rename(at, name)),
            1 => (any::<usize>(), any::<u8>()).prop_map(|(at, twist)| Step::Move(at, twist)),
        ];
        proptest::collection::vec(step, 0..120)
    }

    /// Derived from name and duration, so that the index and the reference agree.
    fn facets(named: &NameEntry) -> Vec<Facet> {
        let mut facets = vec![Facet::Rate(named.length_ms, 1)];
        if let Some(letter) = named.name.chars().next() {
            facets.push(Facet::Tag(letter.to_string().into()));
        }
        facets
    }

    fn status(twist: u8) -> Status {
        Status::ALL[usize::from(twist) % 3]
    }

    /// The index and the reference list after `steps`.
    fn play(steps: Vec<Step>) -> (NameIndex, Vec<(NameEntry, Status)>) {
        let mut index = NameIndex::default();
        let mut videos: Vec<(NameEntry, Status)> = Vec::new();
        for (number, step) in (0_u64..).zip(steps) {
            let count = videos.len().max(1);
            match step {
                Step::Add(name, twist) => {
                    // Choose creation times that are not in id order, and that are sometimes equal.
                    let created_at = Timestamp::from_millis(i64::from(twist / 8));
                    let named = NameEntry {
                        created_at,
                        natural: protocol::name::natural_key(&name).into(),
                        name: name.into(),
                        id: VideoId::derived(Timestamp::default(), number, 0),
                        length_ms: u32::from(twist % 5),
                        timecode_ms: u32::from(twist % 7),
                        shot_at: Timestamp::from_millis(i64::from(twist % 11) - 5),
                        size_bytes: u64::from(twist % 13),
                    };
                    index.insert(named.clone(), status(twist), &facets(&named));
                    videos.push((named, status(twist)));
                }
                Step::Remove(at) if !videos.is_empty() => {
                    let (named, status) = videos.swap_remove(at % count);
                    index.remove(&named, status, &facets(&named));
                    // A second removal has no effect.
                    index.remove(&named, status, &facets(&named));
                }
                Step::Rename(at, name) if !videos.is_empty() => {
                    let (named, status) = &mut videos[at % count];
                    index.remove(named, *status, &facets(named));
                    named.name = name.into();
                    index.insert(named.clone(), *status, &facets(named));
                }
                Step::Move(at, twist) if !videos.is_empty() => {
                    let (named, old) = &mut videos[at % count];
                    index.move_to(named, *old, status(twist));
                    *old = status(twist);
                }
                Step::Remove(_) | Step::Rename(..) | Step::Move(..) => {}
            }
        }
        (index, videos)
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn search_matches_a_linear_scan(
            steps in steps(),
            text in text(0..5),
            filter in proptest::option::of(any::<u8>().prop_map(status)),
            is_descending in any::<bool>(),
            sort in proptest::sample::select(&Sort::ALL[..]),
            most in 1_usize..9,
        ) {
            let (index, videos) = play(steps);
            let expected = linear_scan(&videos, &text, filter, sort, is_descending);
            let found = index.find(&without_accents(&text)) & index.with_status(filter);
            prop_assert_eq!(found.len(), expected.len() as u64);
            let all = index.first_of(&found, sort, is_descending, None, usize::MAX);
            prop_assert_eq!(all, expected.iter().collect::<Vec<_>>());
            // Try every video as the cursor, including those that do not match the search.
            for (after, _) in &videos {
                let after = after.key(sort);
                let rest: Vec<_> = expected.iter()
                    .filter(|named| {
                        let key = named.key(sort);
                        if is_descending { key < after } else { key > after }
                    })
                    .take(most)
                    .collect();
                let page = index.first_of(&found, sort, is_descending, Some(after), most);
                prop_assert_eq!(page, rest);
            }
        }

        #[test]
        fn filters_match_a_linear_scan(
            steps in steps(),
            from in 0_i64..32,
            to in 0_i64..32,
        ) {
            let (index, videos) = play(steps);
            let range = (Timestamp::from_millis(from), Timestamp::from_millis(to));
            let made = index.created_between(Some(range.0), Some(range.1));
            let count = videos.iter()
                .filter(|(named, _)| named.created_at >= range.0 && named.created_at < range.1)
                .count();
            prop_assert_eq!(made.len(), count as u64);
            let mut plain: BTreeMap<Facet, u64> = BTreeMap::new();
            for facet in videos.iter().flat_map(|(named, _)| facets(named)) {
                *plain.entry(facet).or_default() += 1;
            }
            let found: BTreeMap<Facet, u64> =
                index.facets().map(|(facet, set)| (facet.clone(), set.len())).collect();
            prop_assert_eq!(found, plain);
        }

        #[test]
        fn an_index_equals_its_rebuilt_copy_only(steps in steps(), at in any::<usize>()) {
            let (index, mut videos) = play(steps);
            let build = |videos: &[(NameEntry, Status)]| {
                let mut built = NameIndex::default();
                for (named, status) in videos {
                    built.insert(named.clone(), *status, &facets(named));
                }
                built
            };
            prop_assert!(build(&videos) == index);
            let mut sorted = NameIndex::default();
            for (named, status) in &videos {
                sorted.append(named.clone(), *status, &facets(named));
            }
            sorted.sort();
            prop_assert!(sorted == index);
            if !videos.is_empty() {
                let at = at % videos.len();
                let (named, _) = &mut videos[at];
                named.name = format!("{}x", named.name).into();
                prop_assert!(build(&videos) != index);
            }
        }
    }

    #[test]
    fn removed_videos_leave_no_entries() {
        let mut index = NameIndex::default();
        let named = |number| NameEntry {
            created_at: Timestamp::default(),
            name: format!("take {number}").into(),
            natural: "take".into(),
            id: VideoId::derived(Timestamp::default(), number, 0),
            length_ms: 40,
            timecode_ms: 0,
            shot_at: Timestamp::default(),
            size_bytes: 0,
        };
        for number in 0..100 {
            index.insert(named(number), Status::Ready, &facets(&named(number)));
        }
        for number in 0..100 {
            index.remove(&named(number), Status::Ready, &facets(&named(number)));
        }
        assert!(index == NameIndex::default());
        assert!(index.by_bigram.is_empty() && index.by_byte.is_empty());
        assert!(index.by_facet.is_empty());
        index.insert(named(7), Status::Ready, &[]);
        assert_eq!(index.named.len(), 100, "a slot is used again");
    }
}
