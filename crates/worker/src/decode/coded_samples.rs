//! Decodes coded samples without a demuxer.

use gst::prelude::*;
use protocol::failure::Failure;

use crate::base::pipeline::{Pipeline, Running, internal};

/// Decodes `samples`, each with its time in nanoseconds, using the elements in `decoder`. Each
/// decoded sample is passed to `take`, which returns `None` if it cannot read the sample.
pub(crate) fn decode_each(
    decoder: &str,
    caps: &gst::Caps,
    samples: Vec<(Vec<u8>, u64)>,
    mut take: impl FnMut(&gst::Sample) -> Option<()> + Send + 'static,
) -> Result<(), Failure> {
    let text = format!(
        "appsrc name={} format=time ! {decoder} ! appsink name={} sync=false async=false",
        Pipeline::SOURCE,
        Pipeline::sink(0),
    );
    let running = Running::build(&Pipeline { text })?;
    let source = running
        .element(Pipeline::SOURCE)?
        .downcast::<gst_app::AppSrc>()
        .map_err(|_| internal("the decoder has no appsrc"))?;
    source.set_caps(Some(caps));
    let callbacks = gst_app::AppSinkCallbacks::builder()
        .new_sample(move |sink| {
            let sample = sink.pull_sample().map_err(|_| gst::FlowError::Eos)?;
            take(&sample).ok_or(gst::FlowError::Error)?;
            Ok(gst::FlowSuccess::Ok)
        })
        .build();
    running.sink(0)?.set_callbacks(callbacks);
    running.play()?;
    for (data, at_ns) in samples {
        let mut buffer = gst::Buffer::from_mut_slice(data);
        if let Some(fields) = buffer.get_mut() {
            fields.set_pts(gst::ClockTime::from_nseconds(at_ns));
        }
        source
            .push_buffer(buffer)
            .map_err(|error| internal(&format!("the decoder stopped: {error}")))?;
    }
    source
        .end_of_stream()
        .map_err(|error| internal(&format!("the decoder stopped: {error}")))?;
    running.run(|| true)
}
