//! Decodes part of an audio rendition, so that it can be compared with other audio.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::worker::{PCM_FILE, PCM_SAMPLE_RATE};

use super::pipeline::{CHANNELS, SAMPLE_RATE, interleaved};
use crate::base::pipeline::{chain, internal};
use crate::base::ticks_to_ns;
use crate::decode::audio::{resampler, with_workarounds};
use crate::decode::coded_samples;
use crate::write::fragments;

/// `AudioSpecificConfig` (ISO/IEC 14496-3, 1.6.2.1) of all audio renditions: AAC-LC, 48 kHz, stereo.
const CONFIG: [u8; 2] = [0x11, 0x90];

/// Decodes the segments in the file `input` into a file in the folder `output`.
pub(crate) fn run(input: &str, output: &str) -> Result<(), Failure> {
    let bytes = fs::read(input).map_err(|error| internal(&error.to_string()))?;
    let samples = fragments::samples(&bytes).map_err(|error| internal(&error.to_string()))?;
    let samples = samples.into_iter();
    let samples = samples.map(|(data, ticks)| (data, ticks_to_ns(ticks, SAMPLE_RATE)));
    let caps = gst::Caps::builder("audio/mpeg")
        .field("mpegversion", 4)
        .field("stream-format", "raw")
        .field("framed", true)
        .field("rate", i32::try_from(SAMPLE_RATE).unwrap_or(i32::MAX))
        .field("channels", i32::from(CHANNELS))
        .field("codec_data", gst::Buffer::from_slice(CONFIG))
        .build();
    let mono = interleaved("S16LE")
        .with("channels", 1)
        .with("rate", PCM_SAMPLE_RATE);
    let decoder = chain![
        with_workarounds("avdec_aac"),
        "audioconvert",
        resampler(),
        mono
    ];
    let decoded: Arc<Mutex<Vec<u8>>> = Arc::default();
    let in_sink = Arc::clone(&decoded);
    coded_samples::decode_each(&decoder, &caps, samples.collect(), move |sample| {
        let read = sample.buffer()?.map_readable().ok()?;
        in_sink.lock().extend_from_slice(&read);
        Some(())
    })?;
    let decoded = std::mem::take(&mut *decoded.lock());
    fs::write(Path::new(output).join(PCM_FILE), decoded)
        .map_err(|error| internal(&error.to_string()))
}
