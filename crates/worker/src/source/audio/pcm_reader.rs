//! Feeds the samples of a WAV or AIFF file into audio pipelines.
//!
//! These files interleave the channels of all microphones. They are deinterleaved here, so that the
//! rest of the worker sees one audio track per microphone.

use std::ops::Range;

use container::Error;
use container::pcm_file::PcmFile;
use protocol::failure::Failure;
use protocol::media::probe::AudioTrack;

use crate::base::parser_log;
use crate::base::pipeline::{Pipeline, Running, internal};
use crate::source::check::Refusal;
use crate::source::original::Original;
use crate::source::sample_reader::unreadable;

/// Maximum number of bytes queued for each track.
const QUEUE_BYTES: u64 = 8 << 20;

/// Opens the WAV or AIFF file at `path`.
pub(crate) fn open(path: &str) -> Result<(Original, PcmFile), Failure> {
    let mut file = Original::open(path).map_err(|error| unreadable(&error))?;
    let size_bytes = file.size_bytes();
    match PcmFile::read(&mut file, size_bytes, &mut parser_log::skipped) {
        Ok(pcm) => Ok((file, pcm)),
        Err(Error::Io(error)) => Err(unreadable(&error)),
        Err(error) => Err(Refusal::Damaged.with_detail(error.to_string())),
    }
}

/// Reads the samples of selected tracks of a file, once started.
#[derive(Debug)]
pub(crate) struct PcmFeed {
    file: Original,
    pcm: PcmFile,
    /// The samples to read.
    samples: Range<u64>,
    outputs: Vec<Output>,
}

#[derive(Debug)]
struct Output {
    source: gst_app::AppSrc,
    /// Byte range of this track's channels within one interleaved sample.
    from: usize,
    to: usize,
}

impl PcmFeed {
    /// Opens the file at `path`, which has these `tracks`, and selects the tracks at `positions`.
    pub(crate) fn of(
        path: &str,
        tracks: &[AudioTrack],
        positions: &[u16],
    ) -> Result<Self, Failure> {
        let (file, pcm) = open(path)?;
        let format = pcm.format();
        let format = format.ok_or_else(|| internal("the audio is not PCM"))?;
        let outputs = positions.iter().map(|position| {
            let (before, rest) = tracks.split_at_checked(usize::from(*position))?;
            let track = rest.first()?;
            let first: usize = before.iter().map(|track| usize::from(track.channels)).sum();
            let end = first + usize::from(track.channels);
            let caps = gst::Caps::builder("audio/x-raw")
                .field("format", format.as_str())
                .field("layout", "interleaved")
                .field("rate", i32::try_from(pcm.sample_rate).ok()?)
                .field("channels", i32::from(track.channels));
            // GStreamer has default positions only for mono and stereo.
            let caps = if track.channels > 2 {
                caps.field("channel-mask", gst::Bitmask(0))
            } else {
                caps
            };
            let sample_bytes = usize::from(pcm.sample_bytes);
            (end <= usize::from(pcm.channels)).then(|| Output {
                source: gst_app::AppSrc::builder()
                    .caps(&caps.build())
                    .format(gst::Format::Time)
                    .block(true)
                    .max_bytes(QUEUE_BYTES)
                    .build(),
                from: first * sample_bytes,
                to: end * sample_bytes,
            })
        });
        let outputs: Option<Vec<_>> = outputs.collect();
        Ok(Self {
            outputs: outputs.ok_or_else(|| internal("the file is missing a channel"))?,
            samples: 0..pcm.samples(),
            file,
            pcm,
        })
    }

    /// Limits the feed to the range `ns` and a second on either side. It starts at a whole second,
    /// where a resampler has the same phase as at the start of the file.
    pub(crate) fn covering(mut self, ns: &Range<i64>) -> Result<Self, Failure> {
        let second = |ns: i64| u64::try_from(ns / 1_000_000_000).unwrap_or(0);
        let rate = u64::from(self.pcm.sample_rate);
        let sample = |second: u64| second.saturating_mul(rate).min(self.pcm.samples());
        self.samples = sample(second(ns.start).saturating_sub(1))..sample(second(ns.end) + 2);
        let offset = |sample: u64| self.pcm.data.start + sample * self.pcm.frame_bytes();
        let bytes = offset(self.samples.start)..offset(self.samples.end);
        let announced = self.file.announce(std::iter::once(bytes));
        announced.map_err(|error| unreadable(&error))?;
        Ok(self)
    }

    /// Builds `description`, whose entries get the tracks once it plays.
    pub(super) fn open(self, description: &Pipeline) -> Result<Running, Failure> {
        let sources: Vec<_> = self
            .outputs
            .iter()
            .map(|output| output.source.clone())
            .collect();
        let running = Running::with_sources(description, &sources)?;
        running.feed(sources, move || self.push_all())?;
        Ok(running)
    }

    fn push_all(self) -> Result<(), Failure> {
        let rate = u64::from(self.pcm.sample_rate);
        let frame_bytes = self.pcm.frame_bytes();
        let block = (rate / 4).max(1);
        let time = |sample: u64| {
            let ns = u128::from(sample) * 1_000_000_000 / u128::from(rate);
            gst::ClockTime::from_nseconds(u64::try_from(ns).unwrap_or(u64::MAX / 2))
        };
        let mut at = self.samples.start;
        while at < self.samples.end {
            let count = block.min(self.samples.end - at);
            let mut bytes = vec![0; usize::try_from(count * frame_bytes).unwrap_or(0)];
            let offset = self.pcm.data.start + at * frame_bytes;
            let read = self.file.read_exact_at(&mut bytes, offset);
            read.map_err(|error| unreadable(&error))?;

            let mut is_needed = false;
            for output in &self.outputs {
                let mut buffer = gst::Buffer::from_mut_slice(output.samples(&bytes, frame_bytes));
                if let Some(fields) = buffer.get_mut() {
                    fields.set_pts(time(at));
                    fields.set_duration(time(at + count) - time(at));
                }
                is_needed |= output.source.push_buffer(buffer).is_ok();
            }
            // All tracks are complete, or the pipeline is shutting down.
            if !is_needed {
                break;
            }
            at += count;
        }
        Ok(())
    }
}

impl Output {
    /// Extracts this track's channels from interleaved samples.
    fn samples(&self, all: &[u8], frame_bytes: u64) -> Vec<u8> {
        let frame_bytes = usize::try_from(frame_bytes).unwrap_or(usize::MAX).max(1);
        if self.to - self.from == frame_bytes {
            return all.to_vec();
        }
        let frames = all.chunks_exact(frame_bytes);
        let mut samples = Vec::with_capacity(frames.len() * (self.to - self.from));
        for frame in frames {
            samples.extend_from_slice(&frame[self.from..self.to]);
        }
        samples
    }
}
