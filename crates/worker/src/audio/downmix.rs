//! Pure: downmixes a track to stereo, following ITU-R BS.775-3, annex 4.
//!
//! The downmix does not lower the level to avoid clipping. [`super::mix::Limiter`] prevents
//! clipping afterwards.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::f32::consts::FRAC_1_SQRT_2;

use crate::container::mp4::channels::Speaker;

/// Gains of a channel in the left and in the right output.
const fn gains(speaker: Speaker) -> (f32, f32) {
    match speaker {
        Speaker::Left => (1.0, 0.0),
        Speaker::Right => (0.0, 1.0),
        Speaker::Centre | Speaker::Unknown => (FRAC_1_SQRT_2, FRAC_1_SQRT_2),
        Speaker::LeftSurround => (FRAC_1_SQRT_2, 0.0),
        Speaker::RightSurround => (0.0, FRAC_1_SQRT_2),
        Speaker::RearCentre => (0.5, 0.5),
        Speaker::Lfe => (0.0, 0.0),
    }
}

/// Converts interleaved samples of any number of channels to stereo.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Downmix {
    gains: Vec<(f32, f32)>,
}

impl Downmix {
    /// Mono goes to both outputs. Two channels are always treated as left and right, regardless of
    /// their speaker positions.
    pub(super) fn new(speakers: &[Speaker]) -> Self {
        let gains = match speakers {
            [] | [_] => vec![(1.0, 1.0)],
            [_, _] => vec![(1.0, 0.0), (0.0, 1.0)],
            speakers => speakers.iter().copied().map(gains).collect(),
        };
        Self { gains }
    }

    pub(super) fn channels(&self) -> usize {
        self.gains.len()
    }

    /// Returns interleaved stereo samples. An incomplete sample at the end of the input is dropped.
    pub(super) fn apply(&self, samples: &[f32]) -> Vec<f32> {
        let mut mixed = Vec::with_capacity(samples.len() / self.channels() * 2);
        for sample in samples.chunks_exact(self.channels()) {
            let (mut left, mut right) = (0.0, 0.0);
            for (value, (to_left, to_right)) in sample.iter().zip(&self.gains) {
                left += value * to_left;
                right += value * to_right;
            }
            mixed.extend([left, right]);
        }
        mixed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mono_and_stereo_keep_their_level() {
        let mono = Downmix::new(&[Speaker::Centre]);
        assert_eq!(mono.apply(&[0.5, -1.0]), [0.5, 0.5, -1.0, -1.0]);
        let stereo = Downmix::new(&[Speaker::Left, Speaker::Right]);
        assert_eq!(stereo.apply(&[0.5, -1.0, 0.25]), [0.5, -1.0]);
    }

    #[test]
    fn surround_is_mixed_by_the_standard() {
        let speakers = [
            Speaker::Left,
            Speaker::Right,
            Speaker::Centre,
            Speaker::Lfe,
            Speaker::LeftSurround,
            Speaker::RightSurround,
        ];
        let mix = Downmix::new(&speakers);
        let heard = |channel: usize| {
            let mut samples = [0.0; 6];
            samples[channel] = 1.0;
            mix.apply(&samples)
        };
        let half = FRAC_1_SQRT_2;
        assert_eq!(heard(0), [1.0, 0.0]);
        assert_eq!(heard(1), [0.0, 1.0]);
        assert_eq!(heard(2), [half, half]);
        assert_eq!(heard(3), [0.0, 0.0]);
        assert_eq!(heard(4), [half, 0.0]);
        assert_eq!(heard(5), [0.0, half]);
    }
}
