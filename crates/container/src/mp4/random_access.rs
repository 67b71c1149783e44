//! Pure: finds the samples of an MP4 or MOV track needed to decode a range of frames.

use std::ops::Range;

use protocol::media::FrameRange;

use super::movie::Track;
use super::samples::{Presentation, Runs, Sample};
use crate::error::{Error, damaged};

/// The samples of a track, in both decoding and presentation order.
#[derive(Debug, Clone)]
pub struct FrameIndex {
    /// The samples in decoding order.
    pub(super) samples: Vec<Sample>,
    /// Rank of each sample: its position in presentation order, counting hidden frames.
    pub(super) ranks: Vec<u32>,
    /// Sample indices in presentation order.
    pub(super) shown: Vec<u32>,
    /// The ranges of ranks that the edit list displays.
    runs: Runs,
}

/// The samples to decode for a range of frames.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Span {
    /// The samples in decoding order, starting with a sync sample.
    pub samples: Vec<RankedSample>,
}

/// One sample to decode.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RankedSample {
    pub offset: u64,
    pub size: u32,
    pub sync: bool,
    /// Position in presentation order among all frames of the track, including hidden ones.
    pub rank: u64,
}

impl RankedSample {
    /// The sample's byte range in the file.
    pub fn range(&self) -> Range<u64> {
        self.offset..self.offset.saturating_add(u64::from(self.size))
    }
}

impl FrameIndex {
    /// Reads the sample tables of `track`.
    ///
    /// # Errors
    /// The track has too many frames ([`Error::TooLarge`]), or its edit list repeats or reorders
    /// parts of it.
    pub fn of(track: &Track<'_>, movie_timescale: u32) -> Result<Self, Error> {
        let runs = Presentation::of(track, movie_timescale)?.runs;
        let runs = runs.ok_or_else(|| track.unsupported_edits())?;

        let access = Self::of_all(track.samples.iter().collect());
        if runs.end() > access.samples.len() {
            return Err(track.locate(damaged!("the edit list plays more frames than it has")));
        }
        Ok(Self { runs, ..access })
    }

    /// Builds the table for a track without hidden frames. `samples` are in decoding order.
    pub fn of_all(mut samples: Vec<Sample>) -> Self {
        // Without any listed keyframe, the track can still be decoded from its start.
        if !samples.iter().any(|sample| sample.sync)
            && let Some(first) = samples.first_mut()
        {
            first.sync = true;
        }
        let mut shown: Vec<u32> = (0..).take(samples.len()).collect();
        shown.sort_by_key(|index| at(&samples, *index).map(|sample| sample.time));
        let mut ranks = vec![0; samples.len()];
        for (rank, index) in (0..).zip(&shown) {
            if let Some(slot) = ranks.get_mut(*index as usize) {
                *slot = rank;
            }
        }
        Self {
            runs: Runs::all(samples.len()),
            samples,
            ranks,
            shown,
        }
    }

    /// Hides all frames except those with these `ranks`, as far as they exist.
    #[must_use]
    pub fn showing(self, ranks: Range<u64>) -> Self {
        let count = self.samples.len();
        let limited = |rank| usize::try_from(rank).map_or(count, |rank| rank.min(count));
        let run = limited(ranks.start)..limited(ranks.end.max(ranks.start));
        let runs = Runs::new(vec![run]);
        Self { runs, ..self }
    }

    /// Replaces the times of the frames with those of a constant rate, at which each lasts `ticks`.
    #[must_use]
    pub fn with_frame_duration(mut self, ticks: u32) -> Self {
        for (sample, rank) in self.samples.iter_mut().zip(&self.ranks) {
            sample.time = i64::from(*rank).saturating_mul(ticks.into());
            sample.duration = ticks;
        }
        self
    }

    /// The samples in decoding order.
    pub fn samples(&self) -> &[Sample] {
        &self.samples
    }

    /// The ranges of frames that are displayed.
    pub const fn runs(&self) -> &Runs {
        &self.runs
    }

    /// Returns the samples to decode for `frames`, starting up to `spare` sync samples earlier than
    /// necessary. Returns `None` if the frames do not exist or no sync sample precedes them.
    pub fn span(&self, frames: FrameRange, spare: usize) -> Option<Span> {
        // Indices of the samples to decode, as ascending, non-adjacent ranges.
        let mut needed: Vec<(u32, u32)> = Vec::new();
        for ranks in self.runs.ranks(frames)? {
            let from = ranks.start;
            let requested = self.shown.get(ranks)?;
            let (earliest, last) = (*requested.iter().min()?, *requested.iter().max()?);
            // A frame that follows a sync sample in both decoding and presentation order needs no
            // earlier samples (ISO/IEC 14496-12, 8.6.2). Leading frames, which are displayed before
            // the sync sample, can need earlier ones.
            let mut entries = (0..=earliest).rev();
            // If a file starts with an open GOP, its leading frames have no sync sample before
            // them. Decoders reconstruct them as well as they can.
            let mut first = entries
                .find(|index| self.is_entry(*index, from))
                .or_else(|| self.samples.first()?.sync.then_some(0))?;
            for _ in 0..spare {
                first = entries
                    .find(|index| self.is_entry(*index, from))
                    .unwrap_or(first);
            }
            match needed.last_mut() {
                Some((_, end)) if first <= *end + 1 => *end = last.max(*end),
                _ => needed.push((first, last)),
            }
        }
        if needed.is_empty() {
            return None;
        }
        let samples = needed
            .into_iter()
            .flat_map(|(first, last)| first..=last)
            .map(|index| {
                let sample = at(&self.samples, index)?;
                Some(RankedSample {
                    offset: sample.offset,
                    size: sample.size,
                    sync: sample.sync,
                    rank: u64::from(*self.ranks.get(index as usize)?),
                })
            })
            .collect::<Option<Vec<_>>>()?;
        Some(Span { samples })
    }

    /// The longest distance between two sync samples, in samples. This is the whole track if only
    /// the first sample is a sync sample.
    pub fn longest_gop(&self) -> usize {
        let syncs = self.samples.iter().enumerate();
        let mut syncs = syncs.filter(|(_, sample)| sample.sync);
        let Some((mut before, _)) = syncs.next() else {
            return self.samples.len();
        };
        let mut longest = before;
        for (here, _) in syncs {
            longest = longest.max(here - before);
            before = here;
        }
        longest.max(self.samples.len() - before)
    }

    /// The displayed frames and their samples, in decoding order.
    pub fn frames(&self) -> impl Iterator<Item = (u64, &Sample)> {
        let pairs = self.samples.iter().zip(&self.ranks);
        pairs.filter_map(|(sample, rank)| Some((self.runs.frame_of((*rank).into())?, sample)))
    }

    /// Numbers of the displayed frames that are keyframes.
    pub fn keys(&self) -> Vec<u32> {
        let pairs = self.samples.iter().zip(&self.ranks);
        let keys = pairs
            .filter(|(sample, _)| sample.sync)
            .filter_map(|(_, rank)| u32::try_from(self.runs.frame_of((*rank).into())?).ok());
        keys.collect()
    }

    /// The sync samples that start a closed GOP: no earlier sample is decoded or displayed after
    /// them. Returns `None` if the edit list hides frames.
    pub fn splits(&self) -> Option<Vec<RankedSample>> {
        if !self.runs.is_all(self.samples.len()) {
            return None;
        }
        let mut splits = Vec::new();
        let mut latest = None;
        for (sample, (rank, index)) in self.samples.iter().zip(self.ranks.iter().zip(0_u32..)) {
            // The frames decoded before this one are exactly the frames displayed before it.
            if sample.sync && *rank == index && latest.is_none_or(|latest| latest < *rank) {
                splits.push(RankedSample {
                    offset: sample.offset,
                    size: sample.size,
                    sync: true,
                    rank: u64::from(*rank),
                });
            }
            latest = latest.max(Some(*rank));
        }
        Some(splits)
    }

    /// The time of each frame in presentation order, counted from the first and including hidden
    /// frames.
    pub fn starts(&self) -> Vec<u64> {
        let times = self
            .shown
            .iter()
            .filter_map(|index| at(&self.samples, *index));
        let mut times = times.map(|sample| sample.time).peekable();
        let first = times.peek().copied().unwrap_or(0);
        times.map(|time| time.abs_diff(first)).collect()
    }

    /// Total size of all samples in bytes.
    pub fn bytes(&self) -> u64 {
        self.samples
            .iter()
            .map(|sample| u64::from(sample.size))
            .sum()
    }

    fn is_entry(&self, index: u32, from: usize) -> bool {
        let sync = at(&self.samples, index).is_some_and(|sample| sample.sync);
        let rank = self.ranks.get(index as usize);
        sync && rank.is_some_and(|rank| *rank as usize <= from)
    }
}

fn at(samples: &[Sample], index: u32) -> Option<&Sample> {
    samples.get(index as usize)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a track from each sample's presentation time and sync flag, in decoding order.
    fn access(times: &[(i64, bool)], run: Range<usize>) -> FrameIndex {
        let samples: Vec<Sample> = (0..)
            .zip(times)
            .map(|(index, (time, sync))| Sample {
                decode_time: index,
                time: *time,
                duration: 1,
                offset: 100 * index.unsigned_abs(),
                size: 10,
                sync: *sync,
            })
            .collect();
        let mut shown: Vec<u32> = (0..).take(samples.len()).collect();
        shown.sort_by_key(|index| samples[*index as usize].time);
        let mut ranks = vec![0; samples.len()];
        for (rank, index) in (0..).zip(&shown) {
            ranks[*index as usize] = rank;
        }
        FrameIndex {
            samples,
            ranks,
            shown,
            runs: Runs::new(vec![run]),
        }
    }

    /// Checks the ranks of the samples that are decoded for frames `start..end`.
    #[track_caller]
    fn check(access: &FrameIndex, start: u64, end: u64, expected: Option<&[u64]>) {
        let span = access.span(FrameRange { start, end }, 0);
        let ranks = span.map(|span| {
            assert!(span.samples[0].sync);
            span.samples
                .iter()
                .map(|coded_frame| coded_frame.rank)
                .collect::<Vec<_>>()
        });
        assert_eq!(ranks.as_deref(), expected);
    }

    #[test]
    fn a_track_is_split_only_at_closed_gops() {
        let splits = |times: &[(i64, bool)], run| {
            let splits = access(times, run).splits()?;
            Some(splits.iter().map(|split| split.rank).collect::<Vec<_>>())
        };
        let closed = [0, 3, 1, 2, 4, 7, 5, 6].map(|time| (time, time % 4 == 0));
        assert_eq!(splits(&closed, 0..8), Some(vec![0, 4]));
        // The second keyframe has two leading frames that reference the previous GOP.
        let open = [0, 3, 1, 2, 6, 4, 5, 7].map(|time| (time, time % 6 == 0));
        assert_eq!(splits(&open, 0..8), Some(vec![0]));
        assert_eq!(splits(&closed, 1..8), None);
    }

    #[test]
    fn closed_gops_are_decoded_from_their_own_keyframe() {
        // Two closed GOPs, each decoded in the order I P B B.
        let times = [0, 3, 1, 2, 4, 7, 5, 6].map(|time| (time, time % 4 == 0));
        let access = access(&times, 0..8);
        check(&access, 0, 2, Some(&[0, 3, 1]));
        check(&access, 2, 5, Some(&[0, 3, 1, 2, 4]));
        check(&access, 4, 8, Some(&[4, 7, 5, 6]));
        check(&access, 6, 9, None);
        check(&access, 3, 3, None);
        assert_eq!(access.longest_gop(), 4);
    }

    #[test]
    fn leading_frames_are_decoded_from_the_previous_keyframe() {
        // I B B | I B B P, where the second GOP's B-frames are displayed before its I-frame.
        let times = [
            (2, true),
            (0, false),
            (1, false),
            (5, true),
            (3, false),
            (4, false),
            (6, false),
        ];
        let access = access(&times, 0..7);
        check(&access, 3, 5, Some(&[2, 0, 1, 5, 3, 4]));
        // The leading frames decode with errors, but are discarded because they are before the
        // range.
        check(&access, 5, 7, Some(&[5, 3, 4, 6]));
        check(&access, 0, 1, Some(&[2, 0]));
    }

    #[test]
    fn a_spare_group_is_decoded_ahead_where_there_is_one() {
        let times = [0, 1, 2, 3, 4, 5].map(|time| (time, time % 2 == 0));
        let access = access(&times, 0..6);
        let frames = FrameRange { start: 4, end: 5 };
        let first = |spare| access.span(frames, spare).map(|span| span.samples[0].rank);
        assert_eq!(
            [0, 1, 2, 3].map(first),
            [Some(4), Some(2), Some(0), Some(0)]
        );
    }

    #[test]
    fn hidden_frames_shift_the_frame_numbers() {
        let times = [0, 1, 2, 3, 4, 5].map(|time| (time, time % 3 == 0));
        let access = access(&times, 2..5);
        check(&access, 0, 1, Some(&[0, 1, 2]));
        check(&access, 1, 3, Some(&[3, 4]));
        check(&access, 2, 4, None);
        assert_eq!(
            [1, 2, 4, 5].map(|rank| access.runs().frame_of(rank)),
            [None, Some(0), Some(2), None]
        );
    }

    #[test]
    fn samples_between_two_edits_are_skipped() {
        let times = [0, 1, 2, 3, 4, 5, 6, 7, 8].map(|time| (time, time % 3 == 0));
        let mut access = access(&times, 0..9);
        access.runs = Runs::new(vec![1..2, 7..9]);
        check(&access, 0, 3, Some(&[0, 1, 6, 7, 8]));
        check(&access, 1, 2, Some(&[6, 7]));
        check(&access, 2, 4, None);
        assert_eq!(access.runs().frame_of(7), Some(1));
    }
}
