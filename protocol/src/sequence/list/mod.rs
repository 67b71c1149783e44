//! Pure: the frame list of a sequence, which is stored as its original.

use std::collections::BTreeMap;

use super::name::Pattern;
use super::pack::{Ignored, Member};
use super::set::FrameSet;
use super::{FRAMES_MAX, FrameNumber, NumberRange};
use crate::Record;
use crate::id::BlobHash;

/// The files of a sequence. Every change makes a new list.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct FrameList {
    pub pattern: Pattern,
    /// The packs that the frames refer to, oldest first.
    pub packs: Vec<BlobHash>,
    /// In ascending order, each number once.
    pub frames: Vec<Frame>,
    pub ignored: Ignored,
}

/// One file of a sequence.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Frame {
    pub number: FrameNumber,
    pub size_bytes: u64,
    /// `None` for an in-place file that hasn't been read yet.
    pub hash: Option<BlobHash>,
    pub location: Location,
}

/// Where the bytes of a frame are. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Location {
    /// In the pack at this position of [`FrameList::packs`].
    Packed { pack: u32, offset: u64 },
    /// In the sequence's folder on external storage.
    InPlace { modified_ns: i64 },
    /// Deleted from external storage. Renditions keep showing it.
    Gone,
}

impl Frame {
    /// Whether the frame's file still exists.
    pub fn has_file(&self) -> bool {
        self.location != Location::Gone
    }

    /// Whether the renditions of `old` are also those of this frame.
    fn looks_like(&self, old: &Self) -> bool {
        match (self.hash, old.hash) {
            _ if !self.has_file() => true,
            (Some(new), Some(old)) => new == old,
            _ => (self.size_bytes, self.location) == (old.size_bytes, old.location),
        }
    }
}

/// The largest distance between frames that counts as a step instead of a gap.
const LARGEST_STEP: u32 = 4;
/// Fewer frames than this may be evenly spaced by chance.
const FRAMES_FOR_STEP: usize = 4;

/// The bytes are not a valid frame list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the frame list is damaged")]
pub struct Error;

impl FrameList {
    /// The first bytes of a stored list.
    pub const MAGIC: &'static [u8; 8] = b"RMFRAME1";
    /// Maximum size of a decoded list, which fits [`super::FRAMES_MAX`] frames.
    const DECODED_MAX_BYTES: usize = 128 << 20;

    pub fn new(pattern: Pattern) -> Self {
        Self {
            pattern,
            packs: Vec::new(),
            frames: Vec::new(),
            ignored: Ignored::default(),
        }
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        let record = bincode::encode_to_vec(self, bincode::config::standard());
        [Self::MAGIC, &record.expect("a vector takes any size")[..]].concat()
    }

    pub fn from_bytes(bytes: &[u8]) -> Result<Self, Error> {
        let record = bytes.strip_prefix(Self::MAGIC).ok_or(Error)?;
        let config = bincode::config::standard().with_limit::<{ Self::DECODED_MAX_BYTES }>();
        let (list, _): (Self, _) = bincode::decode_from_slice(record, config).map_err(|_| Error)?;
        let is_ordered = list.frames.is_sorted_by(|a, b| a.number < b.number);
        let has_pack = |it: &Frame| match it.location {
            Location::Packed { pack, .. } => (pack as usize) < list.packs.len(),
            Location::InPlace { .. } | Location::Gone => true,
        };
        let is_valid = is_ordered && list.frames.iter().all(has_pack);
        is_valid.then_some(list).ok_or(Error)
    }

    pub fn get(&self, number: FrameNumber) -> Option<&Frame> {
        self.up_to(number).last().filter(|it| it.number == number)
    }

    /// The frames up to and including `number`. The last one is shown at `number`.
    pub fn up_to(&self, number: FrameNumber) -> &[Frame] {
        &self.frames[..self.frames.partition_point(|it| it.number <= number)]
    }

    /// The first and last frame, including deleted ones; `None` if the list is empty.
    pub fn range(&self) -> Option<NumberRange> {
        Some(NumberRange {
            first: self.frames.first()?.number,
            last: self.frames.last()?.number,
        })
    }

    /// Like [`Self::range`], extended to include the `expected` frames.
    pub fn span(&self, expected: Option<NumberRange>) -> Option<NumberRange> {
        self.range()
            .into_iter()
            .chain(expected)
            .reduce(NumberRange::hull)
    }

    /// Number of frames that have a file.
    pub fn files(&self) -> u64 {
        self.frames.iter().filter(|it| it.has_file()).count() as u64
    }

    /// Total size of the files.
    pub fn size_bytes(&self) -> u64 {
        let files = self.frames.iter().filter(|it| it.has_file());
        files.fold(0, |total, it| total.saturating_add(it.size_bytes))
    }

    /// The distance between frames: 2 for a shot on twos, and 1 unless the frames are evenly spaced.
    pub fn step(&self) -> u32 {
        if self.frames.len() < FRAMES_FOR_STEP {
            return 1;
        }
        let pairs = self.frames.windows(2);
        let distances = || pairs.clone().map(|it| it[1].number.abs_diff(it[0].number));
        let step = distances().min().and_then(|it| u32::try_from(it).ok());
        let step = step.filter(|step| *step <= LARGEST_STEP);
        step.filter(|step| distances().all(|it| it % u64::from(*step) == 0))
            .unwrap_or(1)
    }

    /// The frames that never had a file. Only if no frames are `expected` is a step inferred, because
    /// farms often render every second or fourth frame first.
    pub fn missing(&self, expected: Option<&FrameSet>) -> Vec<NumberRange> {
        if let Some(set) = expected.filter(|set| !set.is_range()) {
            let absent = set.numbers().filter(|it| self.get(*it).is_none());
            let absent: Vec<FrameNumber> = absent.collect();
            let ranges = absent.chunk_by(|a, b| a + 1 == *b).map(|it| NumberRange {
                first: it[0],
                last: it[it.len() - 1],
            });
            return ranges.collect();
        }
        let step = i64::from(if expected.is_some() { 1 } else { self.step() });
        let expected = expected.map(FrameSet::range);
        let (Some(span), Some(range)) = (self.span(expected), self.range()) else {
            return expected.into_iter().collect();
        };
        let mut missing = Vec::new();
        if span.first < range.first {
            let (first, last) = (span.first, range.first - 1);
            missing.push(NumberRange { first, last });
        }
        for (frame, last) in self.shown_until(span.last) {
            let first = frame.number.checked_add(step).filter(|it| *it <= last);
            missing.extend(first.map(|first| NumberRange { first, last }));
        }
        missing
    }

    /// The frames of [`Self::span`] that show another image than in `old`, including those that
    /// hold a changed frame. A file that was only hashed, moved or deleted changes nothing.
    pub fn changes_since(&self, old: &Self, expected: Option<NumberRange>) -> Vec<NumberRange> {
        let Some(span) = self.span(expected) else {
            return Vec::new();
        };
        // The image can only change at a frame of either list.
        let numbers = self.frames.iter().chain(&old.frames).map(|it| it.number);
        let mut starts: Vec<_> = numbers.chain([span.first]).collect();
        starts.retain(|it| (span.first..=span.last).contains(it));
        starts.sort_unstable();
        starts.dedup();
        let ends = starts.iter().skip(1).map(|it| it - 1).chain([span.last]);
        let mut changes: Vec<NumberRange> = Vec::new();
        for (&first, last) in starts.iter().zip(ends) {
            let shown = self.shown_at(first).zip(old.shown_at(first));
            if shown.is_some_and(|(new, old)| new.number == old.number && new.looks_like(old)) {
                continue;
            }
            match changes.last_mut() {
                Some(previous) if previous.last + 1 == first => previous.last = last,
                _ => changes.push(NumberRange { first, last }),
            }
        }
        changes
    }

    /// Adds frames, and replaces those with the same numbers. Of equal numbers, the last one wins.
    pub fn merge(&mut self, frames: impl IntoIterator<Item = Frame>) {
        self.frames.extend(frames);
        self.frames.reverse();
        self.frames.sort_by_key(|it| it.number);
        self.frames.dedup_by_key(|it| it.number);
    }

    /// Adds the members of `pack`, unless a later pack has the same frame. `order` lists the
    /// sequence's packs, oldest first.
    ///
    /// # Errors
    /// The sequence would be too long. The list is unchanged.
    pub fn add_pack(
        &mut self,
        pack: BlobHash,
        members: &[Member],
        order: &[BlobHash],
    ) -> Result<(), TooLong> {
        self.check_length(members, None)?;
        let ranks: BTreeMap<&BlobHash, usize> = order.iter().zip(0..).collect();
        let rank_of = |old: &Frame| ranks.get(&self.pack_of(old)?).copied();
        let rank = ranks.get(&pack).copied().unwrap_or(usize::MAX);
        let position = u32::try_from(self.packs.len()).map_err(|_| TooLong)?;
        let frames: Vec<Frame> = members
            .iter()
            .filter(|it| self.get(it.number).and_then(rank_of) <= Some(rank))
            .map(|it| Frame {
                number: it.number,
                size_bytes: it.size_bytes,
                hash: Some(it.hash),
                location: Location::Packed {
                    pack: position,
                    offset: it.offset,
                },
            })
            .collect();
        self.packs.push(pack);
        self.merge(frames);
        self.renumber_packs(|hash| ranks.get(hash).copied());
        Ok(())
    }

    /// Checks that `members` and the `expected` frames fit into one sequence with this list.
    pub fn check_length(
        &self,
        members: &[Member],
        expected: Option<NumberRange>,
    ) -> Result<(), TooLong> {
        let numbers = members.iter().map(|it| NumberRange {
            first: it.number,
            last: it.number,
        });
        let range = numbers.chain(self.span(expected)).reduce(NumberRange::hull);
        if range.is_some_and(|it| it.last.abs_diff(it.first) >= FRAMES_MAX) {
            return Err(TooLong);
        }
        Ok(())
    }

    /// Refers to `merged` instead of the packs that it contains, each of which starts at the given
    /// offset.
    pub fn replace_packs(&mut self, starts: &BTreeMap<BlobHash, u64>, merged: BlobHash) {
        for frame in &mut self.frames {
            if let Location::Packed { pack, offset } = &mut frame.location
                && let Some(start) = self.packs.get(*pack as usize).and_then(|it| starts.get(it))
            {
                *offset += start;
            }
        }
        for pack in self.packs.iter_mut().filter(|it| starts.contains_key(it)) {
            *pack = merged;
        }
        let ranks: BTreeMap<BlobHash, usize> = self.packs.iter().copied().zip(0..).collect();
        self.renumber_packs(|hash| ranks.get(hash).copied());
    }

    /// The pack that contains `frame`.
    pub fn pack_of(&self, frame: &Frame) -> Option<BlobHash> {
        match frame.location {
            Location::Packed { pack, .. } => self.packs.get(pack as usize).copied(),
            Location::InPlace { .. } | Location::Gone => None,
        }
    }

    /// Lists each pack that has a frame once, ordered by `rank`.
    fn renumber_packs(&mut self, rank: impl Fn(&BlobHash) -> Option<usize>) {
        let mut is_used = vec![false; self.packs.len()];
        for frame in &self.frames {
            if let Location::Packed { pack, .. } = frame.location {
                is_used[pack as usize] = true;
            }
        }
        let old = std::mem::take(&mut self.packs);
        let used = old.iter().zip(is_used).filter(|(_, is_used)| *is_used);
        self.packs = used.map(|(hash, _)| *hash).collect();
        self.packs.sort_by_cached_key(|hash| (rank(hash), *hash));
        self.packs.dedup();
        let positions: BTreeMap<&BlobHash, u32> = self.packs.iter().zip(0..).collect();
        let moved: Vec<_> = old.iter().map(|hash| positions.get(hash)).collect();
        for frame in &mut self.frames {
            if let Location::Packed { pack, .. } = &mut frame.location {
                *pack = *moved[*pack as usize].expect("a used pack is listed");
            }
        }
    }

    /// The frame that plays at `number`. The first frame also fills the time before it.
    fn shown_at(&self, number: FrameNumber) -> Option<&Frame> {
        self.up_to(number).last().or_else(|| self.frames.first())
    }

    /// Each frame, and the last number at which it is shown.
    fn shown_until(&self, last: FrameNumber) -> impl Iterator<Item = (&Frame, FrameNumber)> {
        let ends = self.frames.iter().skip(1).map(|next| next.number - 1);
        self.frames.iter().zip(ends.chain([last]))
    }
}

/// A sequence would exceed [`FRAMES_MAX`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the sequence would have more than {FRAMES_MAX} frames from the first to the last")]
pub struct TooLong;

#[cfg(test)]
mod tests;
