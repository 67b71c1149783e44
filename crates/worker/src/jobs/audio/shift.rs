//! Pure: moves already rendered audio onto the timeline of a video without re-encoding.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::ops::Range;

use container::mp4::remux::SILENCE;
use protocol::media::isobmff::fragment;

use crate::write::cmaf::{self, Sample};
use crate::write::fragments::samples;

/// Duration of an AAC frame in ticks.
const FRAME: u64 = 1024;

/// Why a segment cannot be written.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("a segment of the recording is damaged: {0}")]
    Read(#[from] fragment::Error),
    #[error("a segment of the recording is missing frames")]
    Short,
    #[error(transparent)]
    Write(#[from] cmaf::Error),
}

/// A range of AAC frames in a segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Part<'a> {
    pub segment: &'a [u8],
    pub frames: Range<usize>,
}

/// Builds a segment that starts at tick `at`: `before` silent frames, then `parts`, then silence up
/// to a total of `count` frames.
///
/// # Errors
/// A segment is damaged, or does not contain the requested frames.
pub fn segment(parts: &[Part<'_>], before: usize, count: usize, at: u64) -> Result<Vec<u8>, Error> {
    let mut frames = vec![SILENCE.to_vec(); before.min(count)];
    for part in parts {
        let coded = samples(part.segment)?;
        let selected = coded.get(part.frames.clone()).ok_or(Error::Short)?;
        frames.extend(selected.iter().map(|(data, _)| data.clone()));
    }
    frames.resize(count, SILENCE.to_vec());
    let times = (0..).map(|number: u64| at + number * FRAME);
    let samples = frames.into_iter().zip(times);
    let samples: Vec<Sample> = samples
        .map(|(data, pts)| Sample {
            data,
            pts,
            sync: true,
        })
        .collect();
    let end = at + samples.len() as u64 * FRAME;
    let mut bytes = cmaf::segment_start()?;
    cmaf::append_fragment(&mut bytes, 1, &samples, end)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a segment whose frames each consist of one byte, the frame number.
    fn numbered(numbers: Range<u8>) -> Vec<u8> {
        let mut bytes = cmaf::segment_start().unwrap();
        let sample = |number: u8| Sample {
            data: vec![number],
            pts: u64::from(number) * FRAME,
            sync: true,
        };
        let samples: Vec<Sample> = numbers.clone().map(sample).collect();
        let end = u64::from(numbers.end) * FRAME;
        cmaf::append_fragment(&mut bytes, 1, &samples, end).unwrap();
        bytes
    }

    #[test]
    fn frames_are_moved_and_silence_fills_the_rest() {
        let (one, other) = (numbered(0..5), numbered(5..9));
        let parts = [
            Part {
                segment: &one,
                frames: 3..5,
            },
            Part {
                segment: &other,
                frames: 0..1,
            },
        ];
        let moved = segment(&parts, 1, 6, 700).unwrap();
        let found = samples(&moved).unwrap();
        let times: Vec<u64> = found.iter().map(|(_, at)| *at).collect();
        assert_eq!(times, [700, 1724, 2748, 3772, 4796, 5820]);
        let data: Vec<&[u8]> = found.iter().map(|(data, _)| data.as_slice()).collect();
        let expected: [&[u8]; 6] = [&SILENCE, &[3], &[4], &[5], &SILENCE, &SILENCE];
        assert_eq!(data, expected);
        let short = Part {
            segment: &one,
            frames: 3..6,
        };
        assert!(matches!(segment(&[short], 0, 3, 0), Err(Error::Short)));
    }
}
