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

use container::mp4::channels::{self, Speaker};
use protocol::media::probe::AudioTrack;
use protocol::worker::AudioOutput;

use super::CHANNELS;
use super::pcm::can_be_float;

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
    /// The share of the track at `position` in `output`. `speakers` has one entry for each of its
    /// channels.
    pub(super) fn of(
        tracks: &[AudioTrack],
        output: &AudioOutput,
        position: u16,
        speakers: &[Speaker],
    ) -> Self {
        let chosen = output.channels.iter().filter(|it| it.track == position);
        let chosen: Vec<u16> = chosen.filter_map(|it| it.channel).collect();
        // In a mix, the centre is at -3 dB on each side, which preserves its loudness.
        let centre = match output.tracks.len() {
            1 => (1.0, 1.0),
            _ => gains(Speaker::Centre),
        };
        let mut gains = match speakers {
            [] | [_] => vec![mono_speaker(tracks, output, position).map_or(centre, gains)],
            _ if chosen.len() == 1 => vec![centre; speakers.len()],
            // Two channels are always left and right, regardless of their speaker positions.
            [_, _] => vec![(1.0, 0.0), (0.0, 1.0)],
            _ => speakers.iter().copied().map(gains).collect(),
        };
        let track = tracks.get(usize::from(position));
        for (channel, gain) in (0..).zip(&mut gains) {
            let is_data = track.is_some_and(|it| it.role.data_channels.contains(&channel));
            if is_data || !chosen.is_empty() && !chosen.contains(&channel) {
                *gain = (0.0, 0.0);
            }
        }
        Self { gains }
    }

    fn channels(&self) -> usize {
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

/// Whether the mix of `output` can exceed full scale.
pub(super) fn can_clip(tracks: &[AudioTrack], output: &AudioOutput) -> bool {
    let mut mixed = output
        .tracks
        .iter()
        .filter_map(|it| tracks.get(usize::from(*it)));
    output.tracks.len() > 1 || mixed.any(|track| track.channels > CHANNELS || can_be_float(track))
}

/// The labelled speaker of the mono track at `position`. Labels count only in a mix that has both a
/// left and a right track, so that a lone track never plays on one side.
fn mono_speaker(tracks: &[AudioTrack], output: &AudioOutput, position: u16) -> Option<Speaker> {
    let speaker = |position: u16| {
        let label = tracks.get(usize::from(position))?.role.speaker.as_deref()?;
        channels::speakers(label, 1)?.pop()
    };
    let has = |side| output.tracks.iter().any(|it| speaker(*it) == Some(side));
    speaker(position).filter(|_| has(Speaker::Left) && has(Speaker::Right))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn alone(speakers: &[Speaker]) -> Downmix {
        let output = AudioOutput {
            tracks: vec![0],
            ..AudioOutput::default()
        };
        Downmix::of(&[], &output, 0, speakers)
    }

    #[test]
    fn mono_and_stereo_keep_their_level() {
        let mono = alone(&[Speaker::Centre]);
        assert_eq!(mono.apply(&[0.5, -1.0]), [0.5, 0.5, -1.0, -1.0]);
        let stereo = alone(&[Speaker::Left, Speaker::Right]);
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
        let mix = alone(&speakers);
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
