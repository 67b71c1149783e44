//! Runs a test pipeline and pulls its samples, with a time limit.

use std::time::{Duration, Instant};

use gst::prelude::*;

/// Longest wait for the next sample.
const STALL_TIMEOUT: Duration = Duration::from_mins(1);

/// Plays `pipeline` until `sink` reaches EOS, and returns the result of `convert` for each sample.
pub(crate) fn pull_all<T>(
    pipeline: &gst::Pipeline,
    sink: &gst_app::AppSink,
    convert: impl Fn(&gst::Sample) -> T,
) -> Result<Vec<T>, String> {
    // An `appsink` that is full or waits at EOS holds its preroll lock until samples are pulled.
    // `set_state` needs that lock, so it would deadlock if a short file got there first.
    sink.set_max_buffers(0);
    sink.set_wait_on_eos(false);
    let result = play_to_end(pipeline, sink, convert);
    let _stopped = pipeline.set_state(gst::State::Null);
    result
}

fn play_to_end<T>(
    pipeline: &gst::Pipeline,
    sink: &gst_app::AppSink,
    convert: impl Fn(&gst::Sample) -> T,
) -> Result<Vec<T>, String> {
    let bus = pipeline.bus().expect("a pipeline has a bus");
    let next_error = || bus.pop_filtered(&[gst::MessageType::Error]);
    if pipeline.set_state(gst::State::Playing).is_err() {
        return Err(format!("the pipeline did not start: {:?}", next_error()));
    }
    let mut samples = Vec::new();
    let mut last_sample = Instant::now();
    loop {
        if let Some(sample) = sink.try_pull_sample(gst::ClockTime::from_mseconds(100)) {
            samples.push(convert(&sample));
            last_sample = Instant::now();
        } else if sink.is_eos() {
            break;
        } else if let Some(error) = next_error() {
            return Err(format!("the pipeline failed: {error:?}"));
        } else if last_sample.elapsed() > STALL_TIMEOUT {
            let count = samples.len();
            return Err(format!(
                "the pipeline stalled for {STALL_TIMEOUT:?} after {count} samples"
            ));
        }
    }
    Ok(samples)
}
