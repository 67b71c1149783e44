//! Routes the decoded audio tracks to the encoders of the renditions that contain them.

use std::ops::Range;
use std::sync::Arc;

use container::audio_clock::AudioClock;
use container::mp4::channels::{self, Speaker};
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::manifest::Peaks;
use protocol::media::probe::AudioTrack;
use protocol::worker::{AudioOutput, AudioTask};

use super::downmix::{Downmix, can_clip};
use super::mix::{Limiter, Mixer};
use super::{CHANNELS, FRAME, PRIMING_FRAMES, SAMPLE_RATE, Timeline};
use crate::base::pipeline::{Running, internal, sample_bytes, sample_time};
use crate::jobs::audio::waveform::PeakBuilder;
use crate::write::output::Output;

/// Maximum number of samples that are taken from a mixer at once.
const BLOCK: usize = 48_000;

/// The audio tracks of a source, and the mixes made from them.
pub(super) struct MixGraph {
    /// Position of the first encoded sample on the video's timeline.
    start: u64,
    /// Number of buffers that the decoders have output, including those before `start`.
    pub(super) decoded: u64,
    /// All tracks in the probe result.
    probed: Vec<AudioTrack>,
    tracks: Vec<Track>,
    outputs: Vec<Mix>,
}

/// An audio track of the source.
struct Track {
    /// Index of the track in the probe result.
    position: u16,
    /// Speaker positions of its channels, if the container specifies them.
    speakers: Option<Vec<Speaker>>,
    /// Whether only the container's speaker positions can be trusted. True for PCM in MP4 and MOV,
    /// for which some versions of qtdemux invent positions.
    only_container: bool,
    timeline: Timeline,
    /// The caps of the latest samples, and the speakers of their channels.
    format: Option<(gst::Caps, Vec<Speaker>)>,
}

/// The mix for one rendition.
struct Mix {
    /// Its tracks are in the order of the mixer's inputs.
    spec: AudioOutput,
    mixer: Mixer,
    /// `None` if the mix cannot clip, because it is a single track of at most two channels that
    /// is not floating-point PCM.
    limiter: Option<Limiter>,
    /// Position of the next sample for the encoder on the video's timeline.
    position: u64,
    /// The waveform, if this piece computes one, and the samples that it covers.
    waveform: Option<(PeakBuilder, Range<u64>)>,
    source: gst_app::AppSrc,
}

impl MixGraph {
    /// Creates the graph. `encoders` has one entry per output of the task, and they get the
    /// range `samples` of the video's timeline.
    pub(super) fn new<'a>(
        task: &AudioTask,
        encoders: impl Iterator<Item = &'a Running>,
        samples: &Range<u64>,
    ) -> Result<Self, Failure> {
        let track = |position| {
            let facts = task.probe.audio.get(usize::from(position));
            let is_pcm = facts.is_some_and(|facts| facts.codec.starts_with("pcm"));
            let is_movie = matches!(task.probe.container.as_str(), "mp4" | "mov");
            Track {
                position,
                speakers: facts
                    .filter(|_| is_pcm)
                    .and_then(|facts| channels::speakers(&facts.layout, facts.channels.into())),
                only_container: is_pcm && is_movie,
                timeline: Timeline::new(samples.end - samples.start, SAMPLE_RATE),
                format: None,
            }
        };
        let outputs = task.outputs.iter().zip(encoders).map(|(output, encoder)| {
            Ok(Mix {
                spec: output.clone(),
                mixer: Mixer::new(output.tracks.len()),
                limiter: can_clip(&task.probe.audio, output).then(Limiter::default),
                position: samples.start,
                waveform: task.waveform_samples().map(|range| {
                    (
                        PeakBuilder::new(task.samples_per_bucket(), CHANNELS, SAMPLE_RATE),
                        range,
                    )
                }),
                source: encoder.app_source()?,
            })
        });
        Ok(Self {
            start: samples.start,
            decoded: 0,
            probed: task.probe.audio.clone(),
            tracks: task.tracks().into_iter().map(track).collect(),
            outputs: outputs.collect::<Result<_, Failure>>()?,
        })
    }

    /// Prepares for a new decoder, which fills all tracks up to sample `end` of the video.
    pub(super) fn restart(&mut self, end: u64) {
        for track in &mut self.tracks {
            track.timeline.restart(end - self.start);
        }
    }

    /// Whether all tracks are complete.
    pub(super) fn is_full(&self) -> bool {
        self.tracks.iter().all(|track| track.timeline.is_full())
    }

    /// Adds the samples of track `position` that start at sample `at` to all mixes that contain the
    /// track.
    fn take(
        &mut self,
        position: u16,
        at: Option<i64>,
        caps: &gst::CapsRef,
        samples: &[f32],
    ) -> Result<(), Failure> {
        self.decoded += 1;
        let track = self
            .tracks
            .iter_mut()
            .find(|track| track.position == position);
        let track = track.ok_or_else(|| internal("received samples for an unknown track"))?;
        let speakers = track.decoded_speakers(caps)?;
        let channels = speakers.len().max(1);
        let at = at.map(|at| at.saturating_sub_unsigned(self.start));
        let placed = track.timeline.place(at, (samples.len() / channels) as u64);
        let from = usize::try_from(placed.skip)
            .unwrap_or(usize::MAX)
            .saturating_mul(channels);
        let length = usize::try_from(placed.take)
            .unwrap_or(0)
            .saturating_mul(channels);
        let part = samples
            .get(from..from.saturating_add(length))
            .unwrap_or_default();
        for output in &mut self.outputs {
            let input = output.spec.tracks.iter().position(|it| *it == position);
            let Some(input) = input else {
                continue;
            };
            let downmix = Downmix::of(&self.probed, &output.spec, position, &speakers);
            output.mixer.add_silence(input, placed.silence);
            output.mixer.add(input, &downmix.apply(part));
            output.forward_mixed()?;
        }
        Ok(())
    }

    /// Pads all tracks with silence to their end, flushes the encoders, and returns the
    /// waveforms of all renditions.
    pub(super) fn finish(
        &mut self,
        task: &AudioTask,
        folder: &Output,
    ) -> Result<Vec<Peaks>, Failure> {
        let mut waveforms = Vec::new();
        for (output, spec) in self.outputs.iter_mut().zip(&task.outputs) {
            for (input, position) in spec.tracks.iter().enumerate() {
                let track = self.tracks.iter().find(|track| track.position == *position);
                let rest = track.map_or(0, |track| track.timeline.remaining());
                output.mixer.add_silence(input, rest);
            }
            output.forward_mixed()?;
            if let Some(mut limiter) = output.limiter.take() {
                output.push(&limiter.finish())?;
            }
            let flush_samples = usize::try_from((PRIMING_FRAMES + 2) * FRAME * 2).unwrap_or(0);
            push(&output.source, &vec![0.0; flush_samples])?;
            let ended = output.source.end_of_stream();
            ended.map_err(|error| internal(&error.to_string()))?;
            let Some((waveform, _)) = output.waveform.take() else {
                continue;
            };
            let (file, levels) = waveform.finish();
            waveforms.push(Peaks {
                object: folder.write(&format!("{}/peaks", spec.name), "dat", &file)?,
                track: spec.name.clone(),
                sample_rate: SAMPLE_RATE,
                channels: CHANNELS,
                levels,
            });
        }
        Ok(waveforms)
    }
}

impl Track {
    fn decoded_speakers(&mut self, caps: &gst::CapsRef) -> Result<Vec<Speaker>, Failure> {
        let known = self.format.as_ref();
        if known.is_none_or(|(known, _)| **known != *caps) {
            let info = gst_audio::AudioInfo::from_caps(caps);
            let info = info.map_err(|error| internal(&error.to_string()))?;
            let speakers = match &self.speakers {
                Some(speakers) => speakers.clone(),
                None if self.only_container => {
                    vec![Speaker::Unknown; usize::try_from(info.channels()).unwrap_or(0)]
                }
                None => speakers(&info),
            };
            self.format = Some((caps.to_owned(), speakers));
        }
        let made = self.format.as_ref().map(|(_, speakers)| speakers.clone());
        made.ok_or_else(|| internal("a track has no channels"))
    }
}

impl Mix {
    /// Sends the fully mixed samples to the encoder.
    fn forward_mixed(&mut self) -> Result<(), Failure> {
        loop {
            let mixed = self.mixer.take(BLOCK);
            if mixed.is_empty() {
                return Ok(());
            }
            match &mut self.limiter {
                Some(limiter) => {
                    let limited = limiter.apply(&mixed);
                    self.push(&limited)?;
                }
                None => self.push(&mixed)?,
            }
        }
    }

    fn push(&mut self, samples: &[f32]) -> Result<(), Failure> {
        let start = self.position;
        self.position += (samples.len() / 2) as u64;
        if let Some((waveform, range)) = &mut self.waveform {
            let index = |at: u64| {
                let before = at.clamp(start, self.position) - start;
                usize::try_from(before * 2).unwrap_or(samples.len())
            };
            waveform.add(&samples[index(range.start)..index(range.end)]);
        }
        push(&self.source, samples)
    }
}

/// Pushes samples to the encoder. The buffers have no timestamps, so the encoder derives them from
/// the sample count and sees one continuous stream.
pub(super) fn push(source: &gst_app::AppSrc, samples: &[f32]) -> Result<(), Failure> {
    if samples.is_empty() {
        return Ok(());
    }
    let bytes: Vec<u8> = samples
        .iter()
        .flat_map(|sample| sample.to_le_bytes())
        .collect();
    source
        .push_buffer(gst::Buffer::from_mut_slice(bytes))
        .map(|_| ())
        .map_err(|error| internal(&format!("the audio encoder stopped: {error}")))
}

/// Speaker positions of the decoded channels.
fn speakers(info: &gst_audio::AudioInfo) -> Vec<Speaker> {
    use gst_audio::AudioChannelPosition as Position;
    let channels = usize::try_from(info.channels()).unwrap_or(0);
    let Some(positions) = info.positions() else {
        return vec![Speaker::Unknown; channels];
    };
    let speaker = |position: &Position| match position {
        Position::FrontLeft | Position::WideLeft | Position::TopFrontLeft => Speaker::Left,
        Position::FrontRight | Position::WideRight | Position::TopFrontRight => Speaker::Right,
        Position::Mono
        | Position::FrontCenter
        | Position::FrontLeftOfCenter
        | Position::FrontRightOfCenter
        | Position::TopFrontCenter
        | Position::TopCenter
        | Position::BottomFrontCenter => Speaker::Centre,
        Position::RearLeft
        | Position::SideLeft
        | Position::SurroundLeft
        | Position::TopRearLeft
        | Position::TopSideLeft
        | Position::BottomFrontLeft => Speaker::LeftSurround,
        Position::RearRight
        | Position::SideRight
        | Position::SurroundRight
        | Position::TopRearRight
        | Position::TopSideRight
        | Position::BottomFrontRight => Speaker::RightSurround,
        Position::RearCenter | Position::TopRearCenter => Speaker::RearCentre,
        Position::Lfe1 | Position::Lfe2 => Speaker::Lfe,
        _ => Speaker::Unknown,
    };
    let mut speakers: Vec<Speaker> = positions.iter().take(channels).map(speaker).collect();
    speakers.resize(channels, Speaker::Unknown);
    speakers
}

/// Connects sink `index` of the decoder, with the samples of track `position`, to the mix graph.
pub(super) fn connect(
    decode: &Running,
    index: usize,
    position: u16,
    clock: AudioClock,
    mix_graph: &Arc<Mutex<MixGraph>>,
) -> Result<(), Failure> {
    let (mix_graph, wake) = (Arc::clone(mix_graph), decode.waker());
    decode.on_sample(index, move |sample| {
        let caps = sample
            .caps()
            .ok_or_else(|| internal("decoded audio has no caps"))?;
        let pcm = sample_bytes(&sample)?;
        let samples: Vec<f32> = pcm
            .as_chunks()
            .0
            .iter()
            .copied()
            .map(f32::from_le_bytes)
            .collect();
        let channels = caps
            .structure(0)
            .and_then(|caps| caps.get::<i32>("channels").ok());
        let channels = channels
            .map_or(1, |channels| channels.unsigned_abs() as usize)
            .max(1);
        let count = (samples.len() / channels) as u64;

        let mut mix_graph = mix_graph.lock();
        for part in clock.parts(sample_time(&sample), count, SAMPLE_RATE) {
            let offset = |count: u64| usize::try_from(count).unwrap_or(0) * channels;
            let from = offset(part.skip);
            mix_graph.take(
                position,
                part.at,
                caps,
                &samples[from..from + offset(part.take)],
            )?;
        }
        if mix_graph.is_full() {
            wake();
        }
        Ok(())
    })
}
