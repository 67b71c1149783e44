//! Pure: MP4 sample tables (14496-12, 8.6 and 8.7) and the effect of edit lists on them.

use std::ops::Range;

use protocol::media::FrameRange;
use protocol::media::isobmff::{Boxes, Reader};

use super::legacy_audio::Packing;
use super::movie::{Track, truncated};
use crate::error::{Error, OnSkip, damaged, too_large, unsupported};

/// The raw sample tables of one track.
#[derive(Debug, Clone, Copy, Default)]
pub struct Table<'a> {
    times: &'a [u8],
    offsets: Option<&'a [u8]>,
    /// The `stss` entries; `None` means that every sample is a sync sample.
    syncs: Option<&'a [u8]>,
    /// The `stps` entries, with which `QuickTime` lists the keyframes of open GOPs.
    partial_syncs: &'a [u8],
    /// The runs of the `rap ` sample group, which does the same in MP4 (14496-12, 10.4).
    access_points: &'a [u8],
    sizes: Sizes<'a>,
    chunk_runs: &'a [u8],
    chunks: &'a [u8],
    /// Size of an entry of `chunks` in bytes.
    chunk_width: usize,
    /// Set for legacy audio, for which each sample that this type reports is one packet.
    packing: Option<Packing>,
}

#[derive(Debug, Clone, Copy)]
enum Sizes<'a> {
    Each(&'a [u8]),
    Fixed { size: u32, count: u32 },
}

impl Default for Sizes<'_> {
    fn default() -> Self {
        Self::Each(&[])
    }
}

/// One sample. The tables list samples in decoding order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sample {
    /// Decoding time in ticks of the track.
    pub decode_time: i64,
    /// Presentation time in ticks of the track, before the edit list is applied.
    pub time: i64,
    pub duration: u32,
    pub offset: u64,
    pub size: u32,
    /// Whether this is a keyframe, at which decoding can start. It can start an open GOP.
    pub sync: bool,
}

/// The frames that a player displays, after the edit list is applied.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Presentation {
    /// Start of each frame in presentation order, in ticks of the track from the start of the
    /// movie. It can be slightly negative if an edit starts in the middle of a frame.
    pub starts: Vec<i64>,
    /// End of the last frame.
    pub end: i64,
    /// Number of frames that no edit displays.
    pub hidden: u64,
    /// The displayed frames; `None` if the edit list repeats or reorders frames or changes their
    /// speed.
    pub runs: Option<Runs>,
}

/// The displayed frames, as ascending ranges of ranks. A rank is a frame's position in presentation
/// order among all frames of the track, including hidden ones.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Runs(Vec<Range<usize>>);

impl Runs {
    pub fn new(runs: Vec<Range<usize>>) -> Self {
        Self(runs)
    }

    /// One run that covers all `count` frames.
    pub fn all(count: usize) -> Self {
        Self(std::iter::once(0..count).collect())
    }

    /// Number of displayed frames.
    pub fn frames(&self) -> u64 {
        self.0.iter().map(|run| run.len() as u64).sum()
    }

    /// Converts a rank to a displayed frame number; `None` if the frame is hidden.
    pub fn frame_of(&self, rank: u64) -> Option<u64> {
        let rank = usize::try_from(rank).ok()?;
        let mut before = 0;
        for run in &self.0 {
            if run.contains(&rank) {
                return Some(before + (rank - run.start) as u64);
            }
            before += run.len() as u64;
        }
        None
    }

    /// Converts `frames` to ranks, with one range per run; `None` if `frames` extends past the end.
    pub fn ranks(&self, frames: FrameRange) -> Option<Vec<Range<usize>>> {
        if frames.end > self.frames() {
            return None;
        }
        let mut before = 0;
        let mut ranks = Vec::new();
        for run in &self.0 {
            let end = before + run.len() as u64;
            let (from, to) = (frames.start.max(before), frames.end.min(end));
            if from < to {
                let index = |frame: u64| Some(run.start + usize::try_from(frame - before).ok()?);
                ranks.push(index(from)?..index(to)?);
            }
            before = end;
        }
        Some(ranks)
    }

    /// Whether all `count` frames are displayed.
    pub(crate) fn is_all(&self, count: usize) -> bool {
        matches!(self.0.as_slice(), [run] if *run == (0..count))
    }

    pub fn end(&self) -> usize {
        self.0.last().map_or(0, |run| run.end)
    }
}

/// Maximum number of frames: one day at the highest accepted frame rate.
pub const MAX_FRAMES: usize = 86_400 * 240;

impl<'a> Table<'a> {
    pub(crate) fn parse(stbl: &'a [u8]) -> Self {
        let entries = |kind, width| {
            let content = Boxes::new(stbl).find(kind)?;
            entries(content, width)
        };
        let large = entries(*b"co64", 8);
        let partial_syncs = entries(*b"stps", 4).unwrap_or_default();
        // FFmpeg omits `stss` if all GOPs are open.
        let only_first = (!partial_syncs.is_empty()).then_some(&[0, 0, 0, 1][..]);
        Self {
            times: entries(*b"stts", 8).unwrap_or_default(),
            offsets: entries(*b"ctts", 8),
            syncs: entries(*b"stss", 4).or(only_first),
            partial_syncs,
            access_points: access_points(stbl).unwrap_or_default(),
            sizes: Boxes::new(stbl)
                .find(*b"stsz")
                .and_then(Sizes::parse)
                .unwrap_or_default(),
            chunk_runs: entries(*b"stsc", 12).unwrap_or_default(),
            chunks: entries(*b"stco", 4).or(large).unwrap_or_default(),
            chunk_width: if Boxes::new(stbl).find(*b"stco").is_some() {
                4
            } else {
                8
            },
            packing: None,
        }
    }

    /// Reports the tables in `stbl`, from which `self` was parsed, that are missing or incomplete.
    pub(super) fn report_skipped(&self, stbl: &[u8], on_skip: OnSkip<'_>) {
        let find = |kind| Boxes::new(stbl).find(kind);
        let widths = [
            (*b"stts", 8),
            (*b"ctts", 8),
            (*b"stss", 4),
            (*b"stps", 4),
            (*b"stsc", 12),
            (*b"stco", 4),
            (*b"co64", 8),
            (*b"stsz", 4),
        ];

        for (kind, width) in widths {
            // `stsz` has a common size before its count, and has entries only if that size is 0.
            let count_at = match &kind {
                b"stsz" if self.fixed_size().is_some() => continue,
                b"stsz" => 8,
                _ => 4,
            };
            let Some(content) = find(kind) else { continue };
            let mut reader = Reader::new(content.get(count_at..).unwrap_or_default());
            let (declared, found) = (reader.u32(), reader.rest().len() / width);
            match declared {
                None => on_skip(truncated(kind)),
                Some(declared) if declared as usize > found => on_skip(damaged!(
                    "the `{}` table declares {declared} entries, but has {found}",
                    kind.escape_ascii()
                )),
                Some(_) => {}
            }
        }

        if find(*b"stsz").is_none() && find(*b"stz2").is_some() {
            on_skip(unsupported!(
                "compact sample sizes (`stz2`) are not supported"
            ));
        }
        for (name, entries) in [
            ("stts", self.times),
            ("stsc", self.chunk_runs),
            ("stco", self.chunks),
        ] {
            if entries.is_empty() && self.count() > 0 {
                on_skip(damaged!("the `{name}` table is missing or empty"));
            }
        }
    }

    /// Makes the tables of legacy audio list packets. `codec` and `entry` are the type and content
    /// of its sample entry. Other tables stay unchanged.
    pub(super) fn in_packets(mut self, codec: [u8; 4], entry: &[u8]) -> Self {
        if let Sizes::Fixed { count, .. } = self.sizes
            && self.lacks_sizes()
            && let Some(packing) = Packing::of(codec, entry)
        {
            self.sizes = Sizes::Fixed {
                size: packing.bytes,
                count: count / packing.samples,
            };
            self.packing = Some(packing);
        }
        self
    }

    /// The packets of legacy audio.
    pub(crate) const fn packing(&self) -> Option<Packing> {
        self.packing
    }

    /// Whether these are the tables of legacy audio whose packet size is unknown.
    pub(crate) fn lacks_sizes(&self) -> bool {
        self.packing.is_none() && self.fixed_size() == Some(1) && word(self.times, 1) == Some(1)
    }

    /// Number of samples according to the size table.
    pub fn count(&self) -> usize {
        match self.sizes {
            Sizes::Each(sizes) => sizes.len() / 4,
            Sizes::Fixed { count, .. } => usize::try_from(count).unwrap_or(usize::MAX),
        }
    }

    /// Whether decoding can start at every sample.
    pub const fn is_all_sync(&self) -> bool {
        self.syncs.is_none()
    }

    /// Whether the keyframes of open GOPs are listed apart from the sync samples.
    pub const fn has_partial_syncs(&self) -> bool {
        !self.partial_syncs.is_empty() || !self.access_points.is_empty()
    }

    /// Offset of the first chunk.
    pub fn first_offset(&self) -> Option<u64> {
        self.chunk_offset(0)
    }

    /// Offset of the first byte after the last sample. The running time is proportional to the size
    /// of the tables, not to the counts that they declare.
    pub fn data_end(&self) -> u64 {
        let mut end = 0;
        let mut index = 0_u64;
        let mut runs = ChunkRuns::of(self);
        for chunk in 0..self.chunks.len() / self.chunk_width.max(1) {
            let left = (self.count() as u64).saturating_sub(index);
            let samples = u64::from(runs.samples_of(chunk)).min(left);
            let bytes: u64 = match self.sizes {
                Sizes::Fixed { size, .. } => samples.saturating_mul(u64::from(size)),
                Sizes::Each(sizes) => (index..index + samples)
                    .filter_map(|index| word(sizes, usize::try_from(index).ok()?))
                    .map(u64::from)
                    .sum(),
            };
            let offset = self.chunk_offset(chunk).unwrap_or(0);
            if samples > 0 {
                end = end.max(offset.saturating_add(bytes));
            }
            index += samples;
        }
        end
    }

    /// Iterates over the samples until any table runs out. Check [`Self::count`] against a limit
    /// first.
    pub fn iter(&self) -> impl Iterator<Item = Sample> + use<'a> {
        Samples {
            table: *self,
            index: 0,
            chunk: 0,
            left_in_chunk: 0,
            offset: 0,
            runs: ChunkRuns::of(self),
            time: 0,
            durations: Steps::new(self.times),
            shifts: self.offsets.map(Steps::new),
            access_points: Steps::new(self.access_points),
        }
    }

    /// The size of every sample, if the table has a single size for all.
    pub(crate) const fn fixed_size(&self) -> Option<u32> {
        match self.sizes {
            Sizes::Fixed { size, .. } => Some(size),
            Sizes::Each(_) => None,
        }
    }

    /// Iterates over the offset of each chunk and the number of samples in it.
    pub(crate) fn chunks(&self) -> impl Iterator<Item = (u64, u32)> + use<'a> {
        let (table, mut runs) = (*self, ChunkRuns::of(self));
        (0..).map_while(move |chunk| Some((table.chunk_offset(chunk)?, runs.samples_of(chunk))))
    }

    fn chunk_offset(&self, chunk: usize) -> Option<u64> {
        let at = chunk.checked_mul(self.chunk_width)?;
        let mut reader = Reader::new(self.chunks.get(at..)?);
        match self.chunk_width {
            4 => reader.u32().map(u64::from),
            _ => reader.u64(),
        }
    }
}

impl<'a> Sizes<'a> {
    fn parse(stsz: &'a [u8]) -> Option<Self> {
        let mut reader = Reader::new(stsz);
        reader.version_flags()?;
        let size = reader.u32()?;
        if size > 0 {
            let count = reader.u32()?;
            return Some(Self::Fixed { size, count });
        }
        entries(stsz.get(4..)?, 4).or(Some(&[][..])).map(Self::Each)
    }

    fn of(&self, index: usize) -> Option<u32> {
        match self {
            Self::Each(sizes) => word(sizes, index),
            Self::Fixed { size, count } => {
                (index < usize::try_from(*count).unwrap_or(usize::MAX)).then_some(*size)
            }
        }
    }
}

/// The table entries after version, flags and count, limited to those that fit in the box.
fn entries(content: &[u8], width: usize) -> Option<&[u8]> {
    let mut reader = Reader::new(content);
    reader.version_flags()?;
    let count = usize::try_from(reader.u32()?).ok()?;
    let rest = reader.rest();
    let fitting = count.min(rest.len() / width);
    rest.get(..fitting * width)
}

/// The (sample count, group) entries of the `sbgp` box for random access points (14496-12, 8.9.2).
fn access_points(stbl: &[u8]) -> Option<&[u8]> {
    let is_rap = |content: &[u8]| content.get(4..8) == Some(b"rap ");
    let sbgp = Boxes::new(stbl)
        .find_map(|(kind, content)| (&kind == b"sbgp" && is_rap(content)).then_some(content))?;

    // Version 1 has a parameter after the grouping type. `entries` skips the last word.
    let skipped = if sbgp.first() == Some(&1) { 8 } else { 4 };
    entries(sbgp.get(skipped..)?, 8)
}

/// The `index`th 32 bit word.
fn word(words: &[u8], index: usize) -> Option<u32> {
    let at = index.checked_mul(4)?;
    Reader::new(words.get(at..)?).u32()
}

/// Reader for the `stsc` table, whose entries are (first chunk, samples per chunk, description).
#[derive(Debug, Clone, Copy)]
struct ChunkRuns<'a> {
    rest: &'a [u8],
    samples: u32,
    /// Number of listed samples that count as one.
    per_packet: u32,
}

impl<'a> ChunkRuns<'a> {
    fn of(table: &Table<'a>) -> Self {
        Self {
            rest: table.chunk_runs,
            samples: 0,
            per_packet: table.packing.map_or(1, |packing| packing.samples),
        }
    }

    /// Number of samples in the zero-based `chunk`. Must be called with ascending chunk numbers.
    fn samples_of(&mut self, chunk: usize) -> u32 {
        while let (Some(first), Some(samples)) = (word(self.rest, 0), word(self.rest, 1)) {
            if u64::from(first) > chunk as u64 + 1 {
                break;
            }
            self.samples = samples / self.per_packet;
            self.rest = self.rest.get(12..).unwrap_or_default();
        }
        self.samples
    }
}

/// Reader for a run-length table of (count, value) pairs.
#[derive(Debug, Clone, Copy)]
struct Steps<'a> {
    rest: &'a [u8],
    left: u32,
    value: u32,
}

impl<'a> Steps<'a> {
    const fn new(bytes: &'a [u8]) -> Self {
        Self {
            rest: bytes,
            left: 0,
            value: 0,
        }
    }

    fn next(&mut self) -> Option<u32> {
        while self.left == 0 {
            self.left = word(self.rest, 0)?;
            self.value = word(self.rest, 1)?;
            self.rest = self.rest.get(8..).unwrap_or_default();
        }
        self.left -= 1;
        Some(self.value)
    }
}

struct Samples<'a> {
    table: Table<'a>,
    index: usize,
    /// Number of chunks started so far.
    chunk: usize,
    left_in_chunk: u32,
    offset: u64,
    runs: ChunkRuns<'a>,
    time: i64,
    durations: Steps<'a>,
    shifts: Option<Steps<'a>>,
    access_points: Steps<'a>,
}

impl Iterator for Samples<'_> {
    type Item = Sample;

    fn next(&mut self) -> Option<Sample> {
        while self.left_in_chunk == 0 {
            self.offset = self.table.chunk_offset(self.chunk)?;
            self.left_in_chunk = self.runs.samples_of(self.chunk);
            self.chunk += 1;
        }
        let size = self.table.sizes.of(self.index)?;
        let duration = match self.table.packing {
            Some(packing) => packing.samples,
            None => self.durations.next()?,
        };
        let shift = match &mut self.shifts {
            // Offsets are signed in version 1, and in practice also in version 0.
            Some(shifts) => shifts.next().unwrap_or(0).cast_signed(),
            None => 0,
        };
        // Each of the three tables advances, even if another one lists this sample.
        let number = self.index as u64 + 1;
        let is_listed = |numbers: &mut &[u8]| {
            let is_next = word(numbers, 0).is_some_and(|next| u64::from(next) == number);
            if is_next {
                *numbers = &numbers[4..];
            }
            is_next
        };
        let is_full = self.table.syncs.as_mut().is_none_or(is_listed);
        let is_partial = is_listed(&mut self.table.partial_syncs);
        let is_access_point = self.access_points.next().is_some_and(|group| group != 0);
        let sample = Sample {
            decode_time: self.time,
            time: self.time.saturating_add(i64::from(shift)),
            duration,
            offset: self.offset,
            size,
            sync: is_full || is_partial || is_access_point,
        };
        self.index += 1;
        self.left_in_chunk -= 1;
        self.offset = self.offset.saturating_add(u64::from(size));
        self.time = self.time.saturating_add(i64::from(duration));
        Some(sample)
    }
}

impl Presentation {
    /// Determines which frames of `track` are displayed, and when.
    ///
    /// [`Edges`] handles the frames in which an edit starts or ends.
    pub fn of(track: &Track<'_>, movie_timescale: u32) -> Result<Self, Error> {
        let (times, end) = in_order(track)?;
        if track.edits.is_empty() {
            let all = 0..times.len();
            return Ok(Self {
                starts: times,
                end,
                hidden: 0,
                runs: Some(Runs(vec![all])),
            });
        }

        let to_media = |ticks: u64| -> i64 {
            let ticks = u128::from(ticks) * u128::from(track.timescale);
            i64::try_from(ticks / u128::from(movie_timescale.max(1))).unwrap_or(i64::MAX / 4)
        };
        let next = |index: usize| times.get(index + 1).copied().unwrap_or(end);
        let edges = Edges::of(&times);
        let mut shown = Self::default();
        let mut used = 0_u64;
        let mut cursor = 0_u64;
        let mut runs: Option<Vec<Range<usize>>> = Some(Vec::new());
        for edit in &track.edits {
            let base = to_media(cursor);
            cursor = cursor.saturating_add(edit.duration);
            let Some(from) = edit.media_time else {
                continue;
            };
            let from = i64::try_from(from).unwrap_or(i64::MAX / 4);
            let to = match edit.duration {
                0 => end,
                duration => from.saturating_add(to_media(duration)),
            };
            let indices = Indices(times.len());
            let first = indices.partition_point(|i| edges.is_over(times[i], next(i), from));
            let beyond = indices.partition_point(|i| edges.has_begun(times[i], next(i), to));
            let frames = times.get(first..beyond).unwrap_or_default();
            if shown.starts.len() + frames.len() > MAX_FRAMES {
                return Err(track.locate(too_large!(
                    "the edit list plays more than {MAX_FRAMES} frames"
                )));
            }
            let rebase = |time: i64| time.saturating_sub(from).saturating_add(base);
            let starts = frames.iter().map(|time| edges.start(*time, from));
            shown.starts.extend(starts.map(rebase));
            if beyond > first {
                let last_end = times.get(beyond).copied().unwrap_or(end);
                shown.end = rebase(last_end.min(to));
            }
            used += frames.len() as u64;
            runs = runs.filter(|runs| {
                let end = runs.last().map_or(0, |run| run.end);
                edit.normal_speed && end <= first
            });
            if let Some(runs) = runs.as_mut().filter(|_| beyond > first) {
                match runs.last_mut() {
                    // Merge with the previous run if this edit continues it.
                    Some(run) if run.end == first => run.end = beyond,
                    _ => runs.push(first..beyond),
                }
            }
        }
        shown.runs = runs.map(Runs);
        shown.hidden = (times.len() as u64).saturating_sub(used);
        Ok(shown)
    }
}

/// Decides whether a frame is displayed when an edit starts or ends inside it.
///
/// Edit lists use the coarse movie timescale, so an edit often misses frame boundaries slightly. A
/// frame is therefore hidden if less than half of it is inside the edit. An exact half is displayed
/// at the end of an edit but not at its start, so that the frame count matches the edit's duration.
/// A frame that lasts much longer than usual is displayed for the part that is inside the edit.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Edges {
    /// Median distance between frames, in ticks.
    usual: i64,
}

impl Edges {
    /// Measures the usual frame duration from `times`, the start times of the frames in ascending
    /// order.
    pub(crate) fn of(times: &[i64]) -> Self {
        let pairs = times.windows(2);
        let mut distances: Vec<i64> = pairs.map(|pair| pair[1].saturating_sub(pair[0])).collect();
        let middle = distances.len() / 2;
        let usual = if distances.is_empty() {
            i64::MAX
        } else {
            *distances.select_nth_unstable(middle).1
        };
        Self { usual }
    }

    /// Whether an edit that starts at `from` omits the frame that lasts from `start` to `end`.
    pub(crate) fn is_over(self, start: i64, end: i64, from: i64) -> bool {
        2 * (i128::from(end) - i128::from(from)) <= self.unit(start, end)
    }

    /// Whether an edit that ends at `to` includes the frame that lasts from `start` to `end`.
    pub(crate) fn has_begun(self, start: i64, end: i64, to: i64) -> bool {
        2 * (i128::from(to) - i128::from(start)) >= self.unit(start, end)
    }

    fn unit(self, start: i64, end: i64) -> i128 {
        (i128::from(end) - i128::from(start)).min(self.usual.into())
    }

    /// Start time of a frame in an edit that starts at `from`. Only unusually long frames are moved
    /// to `from`.
    fn start(self, start: i64, from: i64) -> i64 {
        if 2 * (i128::from(from) - i128::from(start)) > i128::from(self.usual) {
            from
        } else {
            start
        }
    }
}

/// Returns the sorted presentation times of `track` and the end of its last frame, in ticks of the
/// track and before the edit list is applied.
pub(crate) fn in_order(track: &Track<'_>) -> Result<(Vec<i64>, i64), Error> {
    check_count(track)?;
    let mut last = (i64::MIN, 0);
    let mut times: Vec<i64> = track
        .samples
        .iter()
        .map(|sample| {
            last = last.max((sample.time, i64::from(sample.duration)));
            sample.time
        })
        .collect();
    times.sort_unstable();
    let end = times.last().map_or(0, |time| time.saturating_add(last.1));
    Ok((times, end))
}

/// Checks that the samples of `track` can be listed in memory.
pub(super) fn check_count(track: &Track<'_>) -> Result<(), Error> {
    let count = track.samples.count();
    if count > MAX_FRAMES {
        return Err(track.locate(too_large!(
            "it has {count} samples, but the limit is {MAX_FRAMES}"
        )));
    }
    Ok(())
}

/// Binary search over a range of indices.
struct Indices(usize);

impl Indices {
    fn partition_point(&self, below: impl Fn(usize) -> bool) -> usize {
        let (mut low, mut high) = (0, self.0);
        while low < high {
            let middle = usize::midpoint(low, high);
            if below(middle) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        low
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fuzz::{boxed, words};

    #[test]
    fn keyframes_are_those_of_all_three_tables() {
        let check = |tables: &[&[u8]], expected: &[u32]| {
            let common = [
                boxed(*b"stts", &[&words(&[0, 1, 9, 1])]),
                boxed(*b"stsz", &[&words(&[0, 1, 9])]),
                boxed(*b"stsc", &[&words(&[0, 1, 1, 9, 1])]),
                boxed(*b"stco", &[&words(&[0, 1, 0])]),
            ];
            let stbl = [common.concat(), tables.concat()].concat();
            let samples = (1..).zip(Table::parse(&stbl).iter());
            let keyframes = samples.filter_map(|(number, sample)| sample.sync.then_some(number));
            assert_eq!(keyframes.collect::<Vec<u32>>(), expected);
        };
        let group = |version: u32, kind: &[u8], runs: &[u32]| {
            boxed(*b"sbgp", &[&words(&[version << 24]), kind, &words(runs)])
        };
        let stss = boxed(*b"stss", &[&words(&[0, 2, 1, 4])]);
        let stps = boxed(*b"stps", &[&words(&[0, 2, 4, 7])]);
        let rap = group(0, b"rap ", &[3, 5, 0, 1, 1, 3, 0]);
        let roll = group(0, b"roll", &[1, 9, 1]);

        check(&[&stss, &stps], &[1, 4, 7]);
        check(&[&stps], &[1, 4, 7]);
        check(&[&stss, &roll, &rap], &[1, 4, 6]);
        check(
            &[&stss, &group(1, b"rap ", &[7, 2, 7, 0, 1, 2])],
            &[1, 4, 8],
        );
        check(&[&rap], &[1, 2, 3, 4, 5, 6, 7, 8, 9]);
    }
}
