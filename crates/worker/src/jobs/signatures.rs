//! Reads the signatures of the frames in a part of a rendition.
//!
//! The lowest rendition is enough: it decodes much faster than the original, and every node can read it.

use std::sync::Arc;

use gst_video::prelude::*;
use parking_lot::Mutex;
use pixels::signature::Reader;
use protocol::failure::Failure;
use protocol::worker::Signatures;

use crate::base::pipeline::internal;
use crate::verify::frame_check::{decode_each, parameter_sets};
use crate::write::fragments;

/// Returns the frame signatures of the file `input`, which is an init segment followed by media
/// segments.
pub(crate) fn run(input: &str) -> Result<Signatures, Failure> {
    let bytes = std::fs::read(input).map_err(|error| internal(&error.to_string()))?;
    // The timestamps are only used to order the frames.
    let samples = fragments::samples(&bytes).map_err(|error| internal(&error.to_string()))?;
    let samples: Vec<_> = samples
        .into_iter()
        .map(|(data, ticks)| (data, ticks.saturating_mul(1000)))
        .collect();
    let count = samples.len();
    let reader: Arc<Mutex<Option<Reader>>> = Arc::default();
    let in_sink = Arc::clone(&reader);
    decode_each("h264", &parameter_sets(input)?, samples, move |sample| {
        let mut reader = in_sink.lock();
        read(&mut reader, sample)
    })?;
    let reader = reader.lock().take();
    let read = reader.map(Reader::finish).unwrap_or_default();
    if read.frames.len() != count {
        let detail = format!("{} of {count} frames were decoded", read.frames.len());
        return Err(internal(&detail));
    }
    Ok(Signatures {
        frames: read.frames.into_flattened(),
        bars: read
            .bars
            .map(|bars| [bars.top, bars.bottom, bars.left, bars.right]),
    })
}

fn read(reader: &mut Option<Reader>, sample: &gst::Sample) -> Option<()> {
    let info = gst_video::VideoInfo::from_caps(sample.caps()?).ok()?;
    let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(sample.buffer()?, &info).ok()?;
    let side = |side: u32| usize::try_from(side).ok();
    let (width, height) = (side(frame.width())?, side(frame.height())?);
    let stride = usize::try_from(*frame.plane_stride().first()?).ok()?;
    let reader = reader.get_or_insert_with(|| Reader::new(width, height));
    reader.read(frame.plane_data(0).ok()?, stride)
}
