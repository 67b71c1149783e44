//! Decodes the audio for files that are exported to NLEs.
//!
//! This includes the video's own tracks and those of its synced audio recording.

use container::mp4::mov_tracks::PcmFormat;
use protocol::failure::Failure;
use protocol::media::probe::AudioTrack;
use protocol::media::{FrameRange, FrameRate};

use super::pcm::{self, Excerpt, PcmTrack, PcmTrackPlan};
use crate::base::pipeline::internal;
use crate::base::ticks_to_ns;
use crate::source::Input;
use crate::write::output::Output;

/// The range of a video that is exported.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Part {
    pub(crate) frames: FrameRange,
    pub(crate) rate: FrameRate,
}

impl Part {
    /// The time of the first sample. That of the first frame can be halfway between two samples.
    fn begins_ns(self, sample_rate: u32) -> i64 {
        let (first, _) = self.samples(sample_rate);
        i64::try_from(ticks_to_ns(first, sample_rate)).unwrap_or(i64::MAX)
    }

    /// The range in audio samples, with an exclusive end. Both ends are rounded to nearest.
    pub(crate) fn samples(self, sample_rate: u32) -> (u64, u64) {
        let at = |frame| sample_at(frame, self.rate, sample_rate);
        (at(self.frames.start), at(self.frames.end))
    }
}

/// The sample at the start of `frame`, rounded to nearest.
pub(crate) fn sample_at(frame: u64, rate: FrameRate, sample_rate: u32) -> u64 {
    let (num, den) = (u128::from(rate.num()), u128::from(rate.den()));
    let samples = (u128::from(frame) * den * u128::from(sample_rate) + num / 2) / num;
    u64::try_from(samples).unwrap_or(u64::MAX)
}

/// Decoded audio tracks, in file order.
#[derive(Debug, Default)]
pub(crate) struct ExportAudio {
    tracks: Vec<(AudioTrack, PcmTrack)>,
}

impl ExportAudio {
    /// Decodes `track` of `input`, which begins `start_ns` after the first frame of the video.
    pub(crate) fn add(
        &mut self,
        track: &PcmTrackPlan,
        input: Input<'_>,
        start_ns: i64,
        part: Part,
        scratch: &Output,
    ) -> Result<(), Failure> {
        let facts = input.probe.audio.get(usize::from(track.position));
        let facts =
            facts.ok_or_else(|| internal("an audio track is missing from the probe result"))?;
        let (begin, end) = part.samples(track.sample_rate);
        let begins_ns = part.begins_ns(track.sample_rate).saturating_sub(start_ns);
        let folder = scratch.subfolder(&format!("sound{}", self.tracks.len()))?;
        let excerpt = Excerpt {
            begins_ns,
            length: end.saturating_sub(begin),
            seeks: part.frames.start > 0,
        };
        let samples = pcm::decode_excerpt(track, excerpt, input, &folder)?;
        self.tracks.push((facts.clone(), samples));
        Ok(())
    }

    /// Adds a track that needed no decoding.
    pub(crate) fn push(&mut self, facts: &AudioTrack, samples: PcmTrack) {
        self.tracks.push((facts.clone(), samples));
    }

    /// The track descriptions for the file's index.
    pub(crate) fn described(&self) -> Vec<(PcmFormat, &AudioTrack)> {
        let format = |plan: &PcmTrackPlan| PcmFormat {
            sample_rate: plan.sample_rate,
            channels: plan.channels,
            sample_bits: plan.sample_bits,
        };
        let tracks = self.tracks.iter();
        tracks
            .map(|(facts, samples)| (format(&samples.plan), facts))
            .collect()
    }

    pub(crate) fn samples(&self) -> impl Iterator<Item = &PcmTrack> {
        self.tracks.iter().map(|(_, samples)| samples)
    }
}
