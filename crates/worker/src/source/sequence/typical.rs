//! Chooses the frame whose header describes a sequence, so that a slate decides nothing.

use std::cmp::Reverse;

use frames::Metadata;
use protocol::media::Resolution;
use protocol::sequence::{Difference, FrameNumber, OddFrame};

/// The lowest frame rate that timecodes are expected to count, if the header has none.
const SLOWEST_FPS: u32 = 12;

/// The header of one frame.
#[derive(Debug)]
pub(super) struct Sample {
    pub(super) number: FrameNumber,
    pub(super) size: Resolution,
    pub(super) metadata: Metadata,
}

impl Sample {
    fn differences(&self, other: &Self) -> Vec<Difference> {
        let (ours, theirs) = (&self.metadata, &other.metadata);
        let colour = |it: &Metadata| (it.colour_space, it.assumed_colour_space);
        let checks = [
            (
                Difference::Size,
                (self.size, ours.pixel_aspect) == (other.size, theirs.pixel_aspect),
            ),
            (Difference::FrameRate, ours.frame_rate == theirs.frame_rate),
            (Difference::Timecode, self.timecode_fits(other)),
            (Difference::ColourSpace, colour(ours) == colour(theirs)),
            (
                Difference::Layer,
                ours.layers.first() == theirs.layers.first(),
            ),
        ];
        let failed = checks.into_iter().filter(|(_, is_same)| !is_same);
        failed.map(|(difference, _)| difference).collect()
    }

    /// Whether the timecodes are no further apart than the frames. They needn't be exactly as far:
    /// the rate can be unknown, and some programs write the same timecode into every frame.
    fn timecode_fits(&self, other: &Self) -> bool {
        let (ours, theirs) = (self.seconds(), other.seconds());
        let rate = self.metadata.frame_rate;
        let fps = rate.map_or(SLOWEST_FPS, |rate| rate.num() / rate.den());
        let distance = self.number.abs_diff(other.number) / u64::from(fps.max(1));
        ours.zip(theirs).map_or(ours == theirs, |(ours, theirs)| {
            ours.abs_diff(theirs) <= distance + 1
        })
    }

    /// The timecode in whole seconds.
    fn seconds(&self) -> Option<u64> {
        let mut fields = self.metadata.timecode.as_deref()?.get(..8)?.split(':');
        fields.try_fold(0, |total: u64, field| {
            Some(total * 60 + field.parse::<u64>().ok()?)
        })
    }

    /// Number of optional fields that the header has.
    fn detail(&self) -> usize {
        let metadata = &self.metadata;
        usize::from(metadata.frame_rate.is_some())
            + usize::from(metadata.timecode.is_some())
            + usize::from(metadata.colour_space.is_some())
    }
}

/// Returns the first of the samples that agree most with the others, and those that differ from it.
/// `samples` is in ascending order and not empty.
pub(super) fn choose(mut samples: Vec<Sample>) -> (Sample, Vec<OddFrame>) {
    let position = (0..samples.len()).min_by_key(|&position| {
        let sample = &samples[position];
        let differences = samples.iter().map(|it| sample.differences(it).len());
        let differences: usize = differences.sum();
        // Two frames have no majority. A slate usually has less metadata, and comes first.
        let may_be_slate = samples.len() == 2 && position == 0 && differences > 0;
        (differences, Reverse(sample.detail()), may_be_slate)
    });
    let typical = samples.remove(position.expect("one frame was readable"));
    let others = samples.iter().map(|sample| OddFrame {
        number: sample.number,
        differences: typical.differences(sample),
    });
    let odd_frames = others.filter(|it| !it.differences.is_empty()).collect();
    (typical, odd_frames)
}

#[cfg(test)]
mod tests {
    use protocol::media::FrameRate;
    use protocol::sequence::Format;
    use protocol::sequence::colour::ColourSpace;

    use super::*;

    /// A frame without optional fields.
    fn plain(number: FrameNumber, width: u32) -> Sample {
        Sample {
            number,
            size: Resolution { width, height: 858 },
            metadata: Metadata::new(Format::Exr, 16, ColourSpace::LinearRec709),
        }
    }

    fn tagged(number: FrameNumber, timecode: &str) -> Sample {
        let mut sample = plain(number, 2048);
        sample.metadata.frame_rate = FrameRate::new(25, 1);
        sample.metadata.timecode = Some(timecode.to_owned());
        sample.metadata.colour_space = Some(ColourSpace::Acescg);
        sample
    }

    /// The numbers of the typical frame and of the odd ones.
    fn chosen(samples: Vec<Sample>) -> (FrameNumber, Vec<FrameNumber>) {
        let (typical, odd_frames) = choose(samples);
        let numbers = odd_frames.iter().map(|it| it.number);
        (typical.number, numbers.collect())
    }

    #[test]
    fn a_slate_decides_nothing() {
        let shot = || [tagged(1001, "01:00:00:00"), tagged(1101, "01:00:04:00")];
        let (typical, odd_frames) = choose([plain(1000, 1920)].into_iter().chain(shot()).collect());
        assert_eq!((typical.number, odd_frames[0].number), (1001, 1000));
        let differences = [
            Difference::Size,
            Difference::FrameRate,
            Difference::Timecode,
            Difference::ColourSpace,
        ];
        assert_eq!(odd_frames[0].differences, differences);

        let own_timecode = [tagged(1000, "00:00:00:00")].into_iter().chain(shot());
        assert_eq!(chosen(own_timecode.collect()), (1001, vec![1000]));
        let only_tagged = vec![tagged(0, "01:00:00:00"), plain(1, 2048), plain(2, 2048)];
        assert_eq!(chosen(only_tagged), (1, vec![0]));
    }

    #[test]
    fn of_two_frames_the_likelier_slate_loses() {
        assert_eq!(chosen(vec![plain(0, 1920), plain(1, 2048)]), (1, vec![0]));
        let tail_slate = vec![tagged(1, "01:00:00:00"), plain(2, 2048)];
        assert_eq!(chosen(tail_slate), (1, vec![2]));
    }

    #[test]
    fn the_first_of_equal_frames_is_used() {
        assert_eq!(chosen(vec![plain(1, 64), plain(2, 64)]), (1, vec![]));
        let constant = [1, 50, 99].map(|number| tagged(number, "01:00:00:00"));
        assert_eq!(chosen(constant.into()), (1, vec![]));
    }
}
