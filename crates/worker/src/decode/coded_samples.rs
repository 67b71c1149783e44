//! Decodes coded samples without a demuxer.

use protocol::failure::Failure;

use crate::base::pipeline::{
    Pipeline, Running, app_sink, app_source, chain, internal, undecodable,
};

/// Decodes `samples`, each with its time in nanoseconds, using the elements in `decoder`. Each
/// decoded sample is passed to `take`, which returns `None` if it cannot read the sample.
pub(crate) fn decode_each(
    decoder: &Pipeline,
    caps: &gst::Caps,
    samples: Vec<(Vec<u8>, u64)>,
    mut take: impl FnMut(&gst::Sample) -> Option<()> + Send + 'static,
) -> Result<(), Failure> {
    let source = app_source().set("block", false);
    let running = Running::build(&chain![source, decoder, app_sink(0, 0)])?;
    let source = running.app_source()?;
    source.set_caps(Some(caps));
    running.on_sample(0, move |sample| {
        take(&sample).ok_or_else(|| undecodable("a decoded sample cannot be read"))
    })?;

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
