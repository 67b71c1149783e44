//! Mixes the audio of a review file to stereo, and encodes it as one AAC track.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use container::mp4::channels::{self, Speaker};
use container::mp4::cut::{Chunk, Span};
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::probe::{AudioTrack, Probe};
use protocol::worker::AudioOutput;
use serde::{Deserialize, Serialize};

use super::downmix::{Downmix, can_clip};
use super::file_tracks::ExportAudio;
use super::mix::Limiter;
use super::mix_graph::push;
use super::{CHANNELS, FRAME, PRIMING_FRAMES, SAMPLE_RATE, pipeline};
use crate::base::pipeline::{Running, internal};
use crate::write::cmaf::Media;
use crate::write::output::{Output, Stream};

const KBPS: u32 = 256;
/// Number of samples that are mixed at once.
const BLOCK: usize = 48_000;
/// AAC frames in a chunk of the file: about half a second.
const CHUNK_FRAMES: usize = 24;

/// Encoded stereo audio.
#[derive(Debug)]
pub(crate) struct StereoTrack {
    pub(crate) file: File,
    pub(crate) index: AacIndex,
}

/// Describes the frames in [`StereoTrack::file`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct AacIndex {
    /// The `AudioSpecificConfig`.
    config: Vec<u8>,
    /// The size of each AAC frame in bytes.
    sizes: Vec<u32>,
}

/// The output of the encoder so far.
struct Received {
    stream: Option<Stream>,
    config: Option<Vec<u8>>,
    sizes: Vec<u32>,
}

impl Received {
    fn take(&mut self, sample: &gst::Sample) -> Result<(), Failure> {
        if self.config.is_none() {
            self.config = Some(super::track::codec_data(sample)?);
        }
        let data = sample.buffer().and_then(|data| data.map_readable().ok());
        let (Some(data), Some(stream)) = (data, &mut self.stream) else {
            return Err(internal("an AAC frame cannot be stored"));
        };
        self.sizes.push(u32::try_from(data.len()).unwrap_or(0));
        stream.write(&data)
    }
}

impl StereoTrack {
    /// Samples before the first audible one, which the file's edit list must skip.
    pub(crate) const PRIMING: u64 = PRIMING_FRAMES * FRAME;

    /// Encodes `silence` samples of silence, followed by `length` samples of the mix of `audio`.
    /// It must have the tracks of the default rendition of `probe`, as floating-point samples at
    /// 48 kHz.
    pub(crate) fn encode(
        probe: &Probe,
        audio: &ExportAudio,
        silence: u64,
        length: u64,
        scratch: &Output,
        tick: &mut dyn FnMut(),
    ) -> Result<Self, Failure> {
        let running = Running::build(&pipeline::encode(KBPS))?;
        let source = running.app_source()?;
        let received = Arc::new(Mutex::new(Received {
            stream: Some(scratch.stream()?),
            config: None,
            sizes: Vec::new(),
        }));
        let (sink_side, failure_slot) = (Arc::clone(&received), running.failure_slot());
        running.on_sample(0, move |sample| {
            // Let the pipeline run on after a failure, because `push` would otherwise block.
            if let Err(failure) = sink_side.lock().take(&sample) {
                let _ = failure_slot.set(failure);
            }
            Ok(())
        })?;
        running.play()?;

        let zeros = |samples: u64| vec![0.0; 2 * usize::try_from(samples).unwrap_or(0)];
        push(&source, &zeros(silence))?;
        let output = pipeline::outputs(probe)?.swap_remove(0);
        let mut limiter = can_clip(&probe.audio, &output).then(Limiter::default);
        for start in (0..length).step_by(BLOCK) {
            let count = usize::try_from(length - start).map_or(BLOCK, |left| left.min(BLOCK));
            let mut mixed = mix(&probe.audio, &output, audio, start, count)?;
            if let Some(limiter) = &mut limiter {
                mixed = limiter.apply(&mixed);
            }
            push(&source, &mixed)?;
            running.drain_bus()?;
            tick();
        }
        if let Some(limiter) = &mut limiter {
            push(&source, &limiter.finish())?;
        }
        push(&source, &zeros(Self::PRIMING + 2 * FRAME))?;
        let ended = source.end_of_stream();
        ended.map_err(|error| internal(&error.to_string()))?;
        running.run(|| true)?;

        let mut received = received.lock();
        let frames = (Self::PRIMING + silence + length).div_ceil(FRAME);
        let frames = usize::try_from(frames).unwrap_or(usize::MAX);
        let sizes = received.sizes.get(..frames).map(<[u32]>::to_vec);
        let (Some(sizes), Some(config), Some(stream)) =
            (sizes, received.config.take(), received.stream.take())
        else {
            return Err(internal("the AAC encoder output too few frames"));
        };
        Ok(Self {
            file: scratch.open(&stream.finish("stereo", "aac")?)?,
            index: AacIndex { config, sizes },
        })
    }

    /// The format of the track.
    pub(crate) fn media(&self) -> Media<'_> {
        Media::Audio {
            channels: CHANNELS,
            sample_rate: u16::try_from(SAMPLE_RATE).unwrap_or(u16::MAX),
            config: &self.index.config,
            kbps: KBPS,
            language: "und",
        }
    }

    /// The AAC frames in chunks, for interleaving with the video.
    pub(crate) fn chunks(&self, file: usize) -> Vec<Chunk> {
        let mut end = 0;
        let mut span = |size: &u32| {
            end += u64::from(*size);
            Span {
                file,
                offset: end - u64::from(*size),
                count: 1,
                size: *size,
                duration: u32::try_from(FRAME).unwrap_or(0),
                composition: 0,
                sync: true,
            }
        };
        let chunks = self.index.sizes.chunks(CHUNK_FRAMES).enumerate();
        let chunks = chunks.map(|(number, sizes)| Chunk {
            start: (number * CHUNK_FRAMES) as u64 * FRAME,
            duration: sizes.len() as u64 * FRAME,
            spans: sizes.iter().map(&mut span).collect(),
        });
        chunks.collect()
    }
}

/// Mixes `count` samples of all tracks from `start`, with the same gains as the audio renditions.
fn mix(
    probed: &[AudioTrack],
    output: &AudioOutput,
    audio: &ExportAudio,
    start: u64,
    count: usize,
) -> Result<Vec<f32>, Failure> {
    let mut mixed = vec![0.0; 2 * count];
    let tracks = audio.described();
    for ((_, track), pcm) in tracks.iter().zip(audio.samples()) {
        let channels = usize::from(track.channels);
        let mut bytes = vec![0; 4 * channels * count];
        let read = pcm
            .file
            .read_exact_at(&mut bytes, start * 4 * channels as u64);
        read.map_err(|error| internal(&error.to_string()))?;
        let samples = bytes.as_chunks().0.iter().copied().map(f32::from_be_bytes);
        let samples = samples.map(|sample| if sample.is_finite() { sample } else { 0.0 });
        let speakers = channels::speakers(&track.layout, channels);
        let speakers = speakers.unwrap_or_else(|| vec![Speaker::Unknown; channels]);
        let downmix = Downmix::of(probed, output, pcm.plan.position, &speakers);
        let stereo = downmix.apply(&samples.collect::<Vec<_>>());
        for (sum, sample) in mixed.iter_mut().zip(stereo) {
            *sum += sample;
        }
    }
    Ok(mixed)
}
