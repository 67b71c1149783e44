//! Decodes the encoded frames, and compares each with the frame that went into the encoder.

use std::os::unix::fs::FileExt as _;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use crate::pipeline::Pipeline;
use crate::proxy::pipeline::Plan;
use gst::prelude::*;
use protocol::failure::Failure;

use super::video::EncodedVideo;
use crate::audio::lock;
use crate::pipeline::{Running, internal, sample_time};
use crate::verify::fingerprint::Fingerprint;

/// Result of the comparison.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Comparison {
    pub(super) encoded: u64,
    pub(super) decoded: u64,
    /// Number of decoded frames that match the encoder's input at the same position.
    pub(super) alike: u64,
    pub(super) first_mismatch: Option<u64>,
}

/// Decodes and compares all frames of `video`, and reports the number of frames done.
pub(super) fn run(
    task: &Plan,
    video: &EncodedVideo,
    report: &mut dyn FnMut(u64),
) -> Result<Comparison, Failure> {
    let running = Running::build(&task.readback)?;
    let source = running.element(Pipeline::SOURCE)?;
    let source = source
        .downcast::<gst_app::AppSrc>()
        .map_err(|_| internal("the decoder has no appsrc"))?;
    source.set_caps(Some(&video.caps));
    let rate = task.probe.video.frame_rate;
    let fingerprints = Arc::new(video.fingerprints.clone());
    let comparison = Arc::new(Mutex::new(Comparison {
        encoded: video.frames.len() as u64,
        ..Comparison::default()
    }));
    let done = Arc::new(AtomicU64::new(0));
    let (found, count, failure_slot) = (
        Arc::clone(&comparison),
        Arc::clone(&done),
        running.failure_slot(),
    );
    let callbacks = gst_app::AppSinkCallbacks::builder()
        .new_sample(move |sink| {
            let sample = sink.pull_sample().map_err(|_| gst::FlowError::Eos)?;
            let fingerprint = fingerprint(&sample).map_err(|failure| failure_slot.set(failure))?;
            let at = sample_time(&sample).and_then(|ns| u64::try_from(ns).ok());
            let frame_number = at.map_or(u64::MAX, |at| rate.ns_to_frame(at));
            let wanted = usize::try_from(frame_number)
                .ok()
                .and_then(|frame_number| fingerprints.get(frame_number));
            let mut comparison = lock(&found);
            comparison.decoded += 1;
            if wanted.is_some_and(|wanted| wanted.is_similar_to(&fingerprint)) {
                comparison.alike += 1;
            } else {
                comparison.first_mismatch = Some(
                    comparison
                        .first_mismatch
                        .unwrap_or(frame_number)
                        .min(frame_number),
                );
            }
            count.fetch_add(1, Ordering::Relaxed);
            Ok(gst::FlowSuccess::Ok)
        })
        .build();
    running.sink(0)?.set_callbacks(callbacks);
    let feeder = feed(task, video, source, &running)?;
    running.run(|| {
        report(done.load(Ordering::Relaxed));
        true
    })?;
    drop(running);
    // The thread ends with the pipeline.
    let _ended = feeder.join();
    let comparison = *lock(&comparison);
    Ok(comparison)
}

/// Feeds all frames from a separate thread, with timestamps at the constant rate.
fn feed(
    task: &Plan,
    video: &EncodedVideo,
    source: gst_app::AppSrc,
    running: &Running,
) -> Result<std::thread::JoinHandle<()>, Failure> {
    let rate = task.probe.video.frame_rate;
    let file = video.file.try_clone();
    let file = file.map_err(|error| internal(&error.to_string()))?;
    let frames = video.frames.clone();
    let failure_slot = running.failure_slot();
    std::thread::Builder::new()
        .name("verify".to_owned())
        .spawn(move || {
            for (number, frame) in (0..).zip(frames) {
                let mut data = vec![0; usize::try_from(frame.size).unwrap_or(0)];
                if let Err(error) = file.read_exact_at(&mut data, frame.offset) {
                    let _ = failure_slot.set(internal(&error.to_string()));
                    break;
                }
                let mut buffer = gst::Buffer::from_mut_slice(data);
                if let Some(fields) = buffer.get_mut() {
                    let at = rate.frame_to_ns(number);
                    let length = rate.frame_to_ns(number + 1) - at;
                    fields.set_pts(gst::ClockTime::from_nseconds(at));
                    fields.set_duration(gst::ClockTime::from_nseconds(length));
                }
                if source.push_buffer(buffer).is_err() {
                    return;
                }
            }
            // Send EOS after an error too: it stops the pipeline, which then reports the error.
            let _ended = source.end_of_stream();
        })
        .map_err(|error| internal(&error.to_string()))
}

fn fingerprint(sample: &gst::Sample) -> Result<Fingerprint, Failure> {
    let fingerprint = Fingerprint::of_sample(sample);
    fingerprint.ok_or_else(|| internal("a decoded frame cannot be fingerprinted"))
}
