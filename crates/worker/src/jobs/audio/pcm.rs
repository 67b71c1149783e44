//! Decodes an audio track to sample-accurate PCM for NLEs.
//!
//! The result spans from the first video frame to the last. It has integer samples, which every NLE
//! reads, unless they would clip.

use std::borrow::Cow;
use std::fs::File;
use std::sync::Arc;

use container::audio_clock::AudioClock;
use container::mp4::cut::{Chunk, Span};
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::fallback::RenderPath;
use protocol::media::probe::{AudioTrack, Probe};

use super::Timeline;
use super::pipeline::{self, SAMPLE_RATE, interleaved, without_dither};
use crate::base::pipeline::{Pipeline, Running, chain, internal, sample_bytes, sample_time};
use crate::decode::audio::resampler;
use crate::decode::elements::is_audio_decodable;
use crate::source::audio::audio_reader::AudioReader;
use crate::source::{Error, Input};
use crate::write::output::{Output, Stream};

/// Silence is written in blocks of this size.
const SILENCE_BYTES: usize = 1 << 13;

/// The bit depth that stands for big-endian floating-point samples.
pub(crate) const FLOAT_BITS: u16 = 32;

/// Whether `track` is PCM with a bit depth that floating-point samples have.
pub(super) const fn can_be_float(track: &AudioTrack) -> bool {
    track.sample_bits >= FLOAT_BITS
}

/// Whether the decoder of `track` can output samples above full scale.
fn can_exceed_full_scale(track: &AudioTrack) -> bool {
    const LOSSY: [&str; 11] = [
        "aac", "aac_latm", "ac3", "dts", "eac3", "mp1", "mp2", "mp3", "vorbis", "wma1", "wma2",
    ];
    can_be_float(track) || LOSSY.contains(&track.codec.as_str())
}

/// How an audio track is decoded to PCM.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PcmTrackPlan {
    /// Position among the audio tracks of the source.
    pub(crate) position: u16,
    pub(crate) sample_rate: u32,
    pub(crate) channels: u16,
    /// Bit depth of the samples: 16 or 24 for integers, or [`FLOAT_BITS`].
    pub(crate) sample_bits: u16,
}

impl PcmTrackPlan {
    /// Keeps the channels, sample rate and bit depth of `track`.
    fn of(position: u16, track: &AudioTrack) -> Result<Self, Error> {
        if track.sample_rate == 0 || track.channels == 0 {
            return Err(Error::Track(position));
        }
        Ok(Self {
            position,
            sample_rate: track.sample_rate,
            channels: track.channels,
            sample_bits: if track.sample_bits > 16 { 24 } else { 16 },
        })
    }

    /// The same plan with floating-point samples.
    pub(crate) const fn as_float(&self) -> Self {
        Self {
            sample_bits: FLOAT_BITS,
            ..*self
        }
    }

    /// The pipeline keeps the channel mask and sets no mix matrix, because an empty matrix would mix
    /// the channels.
    fn describe(&self, probe: &Probe) -> Result<Pipeline, Error> {
        let samples = interleaved(match self.sample_bits {
            16 => "S16LE",
            24 => "S24BE",
            _ => "F32BE",
        })
        .with("rate", self.sample_rate);
        let mut format = samples.clone().with("channels", self.channels);
        if self.channels > 2 {
            // audioconvert would spread a mono or stereo part of a surround track over all speakers.
            // `widened` adds silent channels instead.
            format = format.or(samples.with("channels", [1, 2]));
        }

        let converter = without_dither().set("noise-shaping", "none");
        let conversion = chain![converter, resampler().set("quality", 6), format];
        pipeline::decode_with(probe, &[self.position], &conversion)
    }
}

/// The audio tracks that can be decoded. Others are omitted, such as the spatial audio track that a
/// phone records alongside stereo.
pub(crate) fn pcm_track_plans(probe: &Probe) -> Result<Vec<PcmTrackPlan>, Error> {
    let tracks = (0..).zip(&probe.audio);
    let decodable = tracks.filter(|(_, track)| is_audio_decodable(&track.codec));
    decodable
        .map(|(position, track)| PcmTrackPlan::of(position, track))
        .collect()
}

/// The tracks of the default audio rendition, as floating-point samples at its sample rate.
pub(crate) fn mixed_track_plans(probe: &Probe) -> Result<Vec<PcmTrackPlan>, Error> {
    // This fails only if no track can be decoded, and the file is then silent.
    let outputs = pipeline::outputs(probe).unwrap_or_default();
    let mixed = outputs.first().map_or(&[][..], |output| &output.tracks);

    let tracks = (0..)
        .zip(&probe.audio)
        .filter(|(position, _)| mixed.contains(position));
    let plan = |(position, track): (u16, &AudioTrack)| {
        let resampled = AudioTrack {
            sample_rate: SAMPLE_RATE,
            ..track.clone()
        };
        Ok(PcmTrackPlan::of(position, &resampled)?.as_float())
    };
    tracks.map(plan).collect()
}

/// Whether any of the integer samples in `pcm` is at full scale.
fn reaches_full_scale(pcm: &[u8], sample_bits: u16) -> bool {
    let mut samples = pcm.chunks_exact((sample_bits / 8).into());
    samples.any(|sample| {
        matches!(
            sample,
            [0xff, 0x7f] | [0, 0x80] | [0x7f, 0xff, 0xff] | [0x80, 0, 0]
        )
    })
}

/// Adds silent channels to a mono or stereo part of a track that has `channels`.
fn widened<'a>(pcm: &'a [u8], sample: &gst::Sample, channels: u16) -> Cow<'a, [u8]> {
    const CENTRE: usize = 2;
    let info = sample.caps().map(gst_audio::AudioInfo::from_caps);
    let info = info.and_then(Result::ok);
    let Some(info) = info.filter(|info| info.channels() < u32::from(channels)) else {
        return Cow::Borrowed(pcm);
    };
    let (own_bytes, sample_bytes) = (info.bpf() as usize, info.bps() as usize);
    let frame_bytes = usize::from(channels) * sample_bytes;
    let has_centre = info.channels() == 1 && channels > 4;
    let first = if has_centre { CENTRE * sample_bytes } else { 0 };
    let mut wide = vec![0; pcm.len() / own_bytes * frame_bytes];
    let frames = wide.chunks_exact_mut(frame_bytes);
    for (frame, own) in frames.zip(pcm.chunks_exact(own_bytes)) {
        frame[first..][..own_bytes].copy_from_slice(own);
    }
    Cow::Owned(wide)
}

/// PCM samples of one audio track, in a file.
#[derive(Debug)]
pub(crate) struct PcmTrack {
    pub(crate) file: File,
    /// The plan that was used, which has floating-point samples if integers would have clipped.
    pub(crate) plan: PcmTrackPlan,
    count: u64,
    frame_bytes: u32,
    rate: u32,
}

/// The part of a track that is decoded.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Excerpt {
    /// The time of the first sample, counted from the first video frame.
    pub(crate) begins_ns: i64,
    /// Number of samples.
    pub(crate) length: u64,
    /// Whether to skip the audio before the excerpt, if the file's index allows that.
    pub(crate) seeks: bool,
}

/// Decodes an excerpt of a track of `input` into a file in `folder`.
pub(crate) fn decode_excerpt(
    task: &PcmTrackPlan,
    excerpt: Excerpt,
    input: Input<'_>,
    folder: &Output,
) -> Result<PcmTrack, Failure> {
    let Excerpt {
        begins_ns, length, ..
    } = excerpt;
    let frame_bytes = u32::from(task.channels) * u32::from(task.sample_bits / 8);
    let facts = input.probe.audio.get(usize::from(task.position));
    let can_clip = task.sample_bits != FLOAT_BITS && facts.is_some_and(can_exceed_full_scale);
    let writer = Arc::new(Mutex::new(PcmWriter {
        timeline: Timeline::new(length, task.sample_rate),
        stream: Some(folder.stream()?),
        frame_bytes: usize::try_from(frame_bytes).unwrap_or(1),
        watched_bits: can_clip.then_some(task.sample_bits),
        has_clipped: false,
    }));
    let (decode, clocks) = open(task, excerpt, input)?;
    let clock = clocks.into_iter().next();
    let clock = clock.ok_or_else(|| internal("an audio track has no clock"))?;
    let clock = clock.from(begins_ns);
    let (sink, rate, channels) = (Arc::clone(&writer), task.sample_rate, task.channels);
    decode.on_sample(0, move |sample| {
        let pcm = sample_bytes(&sample)?;
        let pcm = widened(&pcm, &sample, channels);
        let mut writer = sink.lock();
        let frame_bytes = writer.frame_bytes;
        let count = (pcm.len() / frame_bytes) as u64;
        for part in clock.parts(sample_time(&sample), count, rate) {
            let offset = |count: u64| usize::try_from(count).unwrap_or(0) * frame_bytes;
            let from = offset(part.skip);
            writer.take(part.at, &pcm[from..from + offset(part.take)])?;
        }
        Ok(())
    })?;
    decode.run(|| {
        let writer = writer.lock();
        !writer.timeline.is_full() && !writer.has_clipped
    })?;
    drop(decode);
    let mut writer = writer.lock();
    if writer.has_clipped {
        writer.stream = None;
        let folder = folder.subfolder("float")?;
        return decode_excerpt(&task.as_float(), excerpt, input, &folder);
    }
    // A track that ends early is padded with silence.
    let rest = writer.timeline.remaining();
    writer.silence(rest)?;
    let stream = writer.stream.take();
    let stream = stream.ok_or_else(|| internal("an audio track was finished twice"))?;
    let object = stream.finish("samples", "pcm")?;
    Ok(PcmTrack::new(folder.open(&object)?, task, length))
}

/// Builds the pipeline of `task`, with at least `excerpt` as its input.
fn open(
    task: &PcmTrackPlan,
    excerpt: Excerpt,
    input: Input<'_>,
) -> Result<(Running, Vec<AudioClock>), Failure> {
    let (positions, description) = ([task.position], task.describe(input.probe)?);
    let trusts_index = input.probe.render_path() < RenderPath::OnePass;
    if excerpt.seeks
        && excerpt.begins_ns > 0
        && trusts_index
        && let Some(reader) = AudioReader::of(input, &positions)?
    {
        let length_ns =
            (excerpt.length + 1).saturating_mul(1_000_000_000) / u64::from(task.sample_rate);
        let end_ns = excerpt.begins_ns.saturating_add_unsigned(length_ns);
        return reader.open(&description, &(excerpt.begins_ns..end_ns));
    }
    input.open_audio(&description, &positions)
}

struct PcmWriter {
    timeline: Timeline,
    stream: Option<Stream>,
    /// Bytes of one sample of all channels.
    frame_bytes: usize,
    /// The bit depth of the samples, if they can clip.
    watched_bits: Option<u16>,
    has_clipped: bool,
}

impl PcmWriter {
    fn take(&mut self, at: Option<i64>, pcm: &[u8]) -> Result<(), Failure> {
        let count = (pcm.len() / self.frame_bytes) as u64;
        let placed = self.timeline.place(at, count);
        self.silence(placed.silence)?;
        let bytes = |samples: u64| {
            usize::try_from(samples)
                .unwrap_or(usize::MAX)
                .saturating_mul(self.frame_bytes)
        };
        let (from, length) = (bytes(placed.skip), bytes(placed.take));
        match (pcm.get(from..from.saturating_add(length)), &mut self.stream) {
            (Some(part), Some(stream)) => {
                let watched = self.watched_bits;
                self.has_clipped |= watched.is_some_and(|bits| reaches_full_scale(part, bits));
                stream.write(part)
            }
            _ => Ok(()),
        }
    }

    fn silence(&mut self, samples: u64) -> Result<(), Failure> {
        let Some(stream) = &mut self.stream else {
            return Ok(());
        };
        let mut left = samples.saturating_mul(self.frame_bytes as u64);
        while left > 0 {
            let piece = usize::try_from(left)
                .unwrap_or(SILENCE_BYTES)
                .min(SILENCE_BYTES);
            stream.write(&[0; SILENCE_BYTES][..piece])?;
            left -= piece as u64;
        }
        Ok(())
    }
}

impl PcmTrack {
    /// A track of `count` samples in the format of `plan`.
    pub(crate) fn new(file: File, plan: &PcmTrackPlan, count: u64) -> Self {
        Self {
            file,
            plan: plan.clone(),
            count,
            frame_bytes: u32::from(plan.channels) * u32::from(plan.sample_bits / 8),
            rate: plan.sample_rate,
        }
    }

    /// Chunks of half a second, for interleaving with the video.
    pub(crate) fn chunks(&self, file: usize) -> Vec<Chunk> {
        let per_chunk = u64::from(self.rate / 2).max(1);
        let chunk = |start: u64| {
            let count = per_chunk.min(self.count - start);
            Chunk {
                start,
                duration: count,
                spans: vec![Span {
                    file,
                    offset: start * u64::from(self.frame_bytes),
                    count: u32::try_from(count).unwrap_or(u32::MAX),
                    size: self.frame_bytes,
                    duration: 1,
                    composition: 0,
                    sync: true,
                }],
            }
        };
        let starts = (0..self.count.div_ceil(per_chunk)).map(|number| number * per_chunk);
        starts.map(chunk).collect()
    }
}
