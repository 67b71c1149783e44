//! Verifies that encoded frames match the encoders' input.
//!
//! Raw frames are fingerprinted before encoding, and encoded frames are decoded again once they are
//! written.

use std::sync::Arc;

use container::mp4::movie::Movie;
use parking_lot::Mutex;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::manifest::Track;

use crate::base::pipeline::{chain, internal, on_buffer, sample_time};
use crate::decode::coded_samples;
use crate::decode::elements::{for_codec, with_parser};
use crate::decode::fingerprint::Fingerprint;
use crate::source::codec::VideoCodec;
use crate::source::read_index;
use crate::write::fragments::fragments;
use crate::write::output::Output;

/// Fingerprints raw frames on their way to the encoders.
#[derive(Debug)]
pub(crate) struct FrameCheck {
    recorded: Mutex<Recorded>,
}

#[derive(Debug, Default)]
struct Recorded {
    gop: Option<u64>,
    /// The brightest frame that starts a GOP, with its presentation time in nanoseconds.
    brightest: Option<(u64, Fingerprint)>,
}

impl FrameCheck {
    /// Watches the frames that arrive at `pad`. `gop` returns the number of the GOP at a time in
    /// nanoseconds.
    pub(crate) fn attach(
        pad: &gst::Pad,
        gop: impl Fn(u64) -> u64 + Send + Sync + 'static,
    ) -> Arc<Self> {
        let frame_check = Arc::new(Self {
            recorded: Mutex::default(),
        });
        let in_probe = Arc::clone(&frame_check);
        on_buffer(pad, move |pad, buffer| {
            if let Some(at_ns) = buffer.pts().map(gst::ClockTime::nseconds) {
                in_probe.record_frame(pad, buffer, at_ns, gop(at_ns));
            }
        });
        frame_check
    }

    fn record_frame(&self, pad: &gst::Pad, buffer: &gst::BufferRef, at_ns: u64, gop: u64) {
        let mut recorded = self.recorded.lock();
        if recorded.gop.replace(gop) == Some(gop) {
            return;
        }
        let Some(fingerprint) = Fingerprint::at_pad(pad, buffer) else {
            return;
        };

        let previous = recorded.brightest.as_ref();
        if previous.is_none_or(|(_, previous)| previous.brightest() < fingerprint.brightest()) {
            recorded.brightest = Some((at_ns, fingerprint));
        }
    }

    /// Decodes, in each of `tracks`, the keyframe that was encoded from the brightest frame, and
    /// compares it with that frame. `ticks` converts nanoseconds to the timescale of the tracks.
    ///
    /// # Errors
    /// A keyframe cannot be decoded, or is black.
    pub(crate) fn check<'a>(
        &self,
        tracks: impl Iterator<Item = &'a Track>,
        ticks: impl Fn(u64) -> u64,
        output: &Output,
    ) -> Result<(), Failure> {
        let Some((at_ns, fingerprint)) = self.recorded.lock().brightest else {
            return Ok(());
        };
        for track in tracks {
            let keyframe = keyframe_at(track, ticks(at_ns), output)?;
            let keyframe = vec![(keyframe, 0)];
            let decoded = if track.codec.starts_with("av01") {
                decode("av1", &[], keyframe)?
            } else {
                decode(
                    "h264",
                    &parameter_sets(&output.path(&track.init))?,
                    keyframe,
                )?
            };
            let [decoded] = decoded.as_slice() else {
                return Err(mismatch(track, "has a keyframe that cannot be decoded"));
            };
            if fingerprint.is_black_in(decoded) {
                return Err(mismatch(
                    track,
                    "has a black frame that is not in the source",
                ));
            }
        }
        Ok(())
    }
}

fn mismatch(track: &Track, what: &str) -> Failure {
    Failure::new(
        FailureClass::Verification,
        FailureCode::BlackRendition,
        format!("The {} rendition {what}.", track.name),
        "",
    )
}

/// The `avcC` record in the index of a file.
pub(crate) fn parameter_sets(path: &str) -> Result<Vec<u8>, Failure> {
    let invalid = |error: &dyn std::fmt::Display| internal(&error.to_string());
    let index = read_index(path).map_err(|error| invalid(&error))?;
    let index = index.ok_or_else(|| internal("a track has no index"))?;
    let movie = Movie::parse(&index).map_err(|error| invalid(&error))?;
    let avcc = movie.video().and_then(|video| video.box_of_entry(*b"avcC"));
    let avcc = avcc.ok_or_else(|| internal("a track has no parameter sets"))?;
    Ok(avcc.to_vec())
}

/// The first frame of the fragment that starts at `ticks`: every GOP is one fragment.
fn keyframe_at(track: &Track, ticks: u64, output: &Output) -> Result<Vec<u8>, Failure> {
    for segment in &track.segments {
        let bytes = output.read(&segment.object)?;
        let fragments = fragments(&bytes).map_err(|error| internal(&error.to_string()))?;
        for (offset, fragment) in fragments {
            if fragment.start != ticks {
                continue;
            }
            let frame = fragment.samples.first().and_then(|sample| {
                let data = u64::try_from(fragment.data_offset).ok()?;
                let size = usize::try_from(sample.size).ok()?;
                let from = usize::try_from(offset + data).ok()?;
                bytes.get(from..from.checked_add(size)?)
            });
            let frame = frame.ok_or_else(|| internal("a fragment has no frame"))?;
            return Ok(frame.to_vec());
        }
    }
    Err(internal("a GOP was not written"))
}

/// Decodes `samples` of `codec`, given with their timestamps in decoding order, and returns fingerprints
/// in presentation order. `record` is their `avcC` or `hvcC` record. AV1 samples don't need one.
pub(crate) fn decode(
    codec: &str,
    record: &[u8],
    samples: Vec<(Vec<u8>, u64)>,
) -> Result<Vec<Fingerprint>, Failure> {
    let fingerprints = Arc::new(Mutex::new(Vec::new()));
    let collected = Arc::clone(&fingerprints);
    decode_each(codec, record, samples, move |sample| {
        let fingerprint = Fingerprint::of_sample(sample)?;
        collected.lock().push((sample_time(sample), fingerprint));
        Some(())
    })?;

    let mut fingerprints = fingerprints.lock();
    fingerprints.sort_by_key(|(at, _)| *at);
    Ok(fingerprints.drain(..).map(|(_, it)| it).collect())
}

/// Like [`decode`], but passes each frame to `take`, which returns `None` if it cannot read the
/// frame.
pub(crate) fn decode_each(
    codec: &str,
    record: &[u8],
    samples: Vec<(Vec<u8>, u64)>,
    take: impl FnMut(&gst::Sample) -> Option<()> + Send + 'static,
) -> Result<(), Failure> {
    let codec = VideoCodec::named(codec).ok_or_else(|| internal("the codec has no decoder"))?;
    let (media_type, format, alignment) = match codec.name {
        "av1" => ("video/x-av1", "obu-stream", "tu"),
        "hevc" => ("video/x-h265", "hvc1", "au"),
        _ => ("video/x-h264", "avc", "au"),
    };
    let record = (!record.is_empty()).then(|| gst::Buffer::from_slice(record.to_vec()));
    let caps = gst::Caps::builder(media_type)
        .field("stream-format", format)
        .field("alignment", alignment)
        .field_if_some("codec_data", record)
        .build();

    let decoder = match codec.name {
        // Frame threads could lose a frame after an open GOP; see `decoders`.
        "hevc" => chain![
            codec.parser,
            for_codec(codec, 2).set("thread-type", "slice")
        ],
        _ => with_parser(codec, 2),
    };
    coded_samples::decode_each(&decoder, &caps, samples, take)
}
