//! Stores the encoded frames of a file until it is written, and describes them as a track.

use container::mp4::fourcc::dnx_header;
use container::mp4::mov_tracks::{self, Coding, VideoDescription};
use container::mp4::samples::Sample;
use protocol::failure::Failure;
use protocol::media::manifest::Object;
use protocol::media::probe::Probe;
use protocol::preset::EditCodec;
use serde::{Deserialize, Serialize};

use super::cmaf;
use super::file::index_of;
use super::output::{Output, Stream};
use crate::base::pipeline::{codec_data, internal};
use crate::encode::file::{FileEncoder, Packet};
use crate::stage::OutputColour;

/// Describes a file of encoded frames. It is also the index of a piece.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct VideoIndex {
    /// In display order. The first one is the slate, if there is one.
    pub(crate) frames: Vec<EncodedFrame>,
    /// Whether the frames must be decoded in the order of their offsets.
    is_reordered: bool,
    /// The `avcC` record of H.264, or the header of the first `DNxHR` frame.
    pub(crate) record: Vec<u8>,
    /// The stored source frame that each frame after the slate shows, if some are repeated.
    pub(crate) sources: Option<Vec<u32>>,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct EncodedFrame {
    offset: u64,
    size: u32,
    is_keyframe: bool,
}

/// Writes packets in the order in which they arrive.
#[derive(Debug)]
pub(crate) struct VideoWriter {
    codec: EditCodec,
    /// `None` once it is finished.
    stream: Option<Stream>,
    /// The frames with their presentation times in nanoseconds.
    frames: Vec<(u64, EncodedFrame)>,
    record: Vec<u8>,
}

impl VideoWriter {
    pub(crate) fn new(codec: EditCodec, folder: &Output) -> Result<Self, Failure> {
        Ok(Self {
            codec,
            stream: Some(folder.stream()?),
            frames: Vec::new(),
            record: Vec::new(),
        })
    }

    pub(crate) const fn frames(&self) -> u64 {
        self.frames.len() as u64
    }

    pub(crate) fn push(&mut self, packet: &Packet) -> Result<(), Failure> {
        let last = self.frames.last().map(|(_, last)| last);
        let frame = EncodedFrame {
            offset: last.map_or(0, |last| last.offset + u64::from(last.size)),
            size: u32::try_from(packet.data.len()).map_err(|error| internal(&error.to_string()))?,
            is_keyframe: packet.is_keyframe,
        };
        if self.frames.is_empty() {
            let record = record(self.codec, packet).filter(|_| packet.is_keyframe);
            self.record =
                record.ok_or_else(|| internal("the first frame can't be decoded alone"))?;
        }

        let stream = self.stream.as_mut();
        let stream = stream.ok_or_else(|| internal("a frame arrived after the end"))?;
        self.frames.push((packet.at_ns, frame));
        stream.write(&packet.data)
    }

    /// Returns the file, the presentation times of its frames in nanoseconds, and its index.
    pub(crate) fn finish(&mut self) -> Result<(Object, Vec<u64>, VideoIndex), Failure> {
        let stream = self.stream.take();
        let stream = stream.ok_or_else(|| internal("the video was finished twice"))?;
        self.frames.sort_unstable_by_key(|(at_ns, _)| *at_ns);

        let (times_ns, frames) = self.frames.drain(..).unzip();
        let index = VideoIndex {
            frames,
            is_reordered: self.codec.is_review(),
            record: std::mem::take(&mut self.record),
            sources: None,
        };
        Ok((stream.finish("samples", "bin")?, times_ns, index))
    }
}

impl VideoIndex {
    /// Adds the frames of the `next` piece, whose samples start at `offset`.
    pub(super) fn append(&mut self, next: Self, offset: u64) {
        let moved = next.frames.into_iter().map(|frame| EncodedFrame {
            offset: offset + frame.offset,
            ..frame
        });
        self.frames.extend(moved);

        if let Some(sources) = &mut self.sources {
            sources.extend(next.sources.unwrap_or_default());
        }
    }

    /// The frames in decoding order, for `TrackCut::of_frames`. `times` are those of [`Self::frames`].
    pub(crate) fn samples(&self, times: impl Iterator<Item = i64>) -> Vec<Sample> {
        let sample = |(frame, time): (&EncodedFrame, i64)| Sample {
            decode_time: 0,
            time,
            duration: 1,
            offset: frame.offset,
            size: frame.size,
            sync: frame.is_keyframe,
        };

        let mut samples: Vec<Sample> = self.frames.iter().zip(times).map(sample).collect();
        if self.is_reordered {
            samples.sort_unstable_by_key(|sample| sample.offset);
        }
        samples
    }

    /// The content of a `moov` box that describes the track, without its samples.
    pub(crate) fn describe(
        &self,
        encoder: &FileEncoder<'_>,
        probe: &Probe,
        colour: OutputColour,
    ) -> Result<Vec<u8>, Failure> {
        let timescale = probe.video.frame_rate.num();
        if encoder.codec.is_review() {
            let media = cmaf::Media::Video {
                resolution: encoder.size,
                coding: cmaf::Coding::Avc(&self.record),
                colour: colour.frames.into(),
            };
            return index_of(timescale, &media);
        }

        let mut source = probe.clone();
        source.found.gamma = colour.gamma;
        let video = VideoDescription {
            coding: Coding::Edit(encoder.codec),
            size: encoder.size,
            timescale,
            source: &source,
            colour: colour.tags,
            record: Some(&self.record[..]).filter(|record| !record.is_empty()),
        };
        Ok(mov_tracks::index(Some(&video), &[]))
    }
}

/// What the sample entry needs from the first `packet`. ProRes needs nothing.
fn record(codec: EditCodec, packet: &Packet) -> Option<Vec<u8>> {
    match codec.family() {
        "h264" => codec_data(&packet.caps),
        "dnxhd" => dnx_header(&packet.data).map(<[u8]>::to_vec),
        _ => Some(Vec::new()),
    }
}
