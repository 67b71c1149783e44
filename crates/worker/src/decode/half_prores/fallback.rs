//! Runs libavcodec's ProRes decoder outside the pipeline, one frame at a time.

use std::sync::mpsc;

use gst::prelude::*;

use crate::source::codec::VideoCodec;

/// A running `avdec_prores` between two pads of our own.
#[derive(Debug)]
pub(super) struct Fallback {
    decoder: gst::Element,
    input: gst::Pad,
    output: gst::Pad,
    frames: mpsc::Receiver<gst::Buffer>,
}

impl Fallback {
    /// Starts a decoder for a stream with `caps`, which posts its errors on `bus`. Returns `None` if
    /// the decoder is not installed or does not start.
    pub(super) fn start(caps: &gst::Caps, threads: u16, bus: Option<&gst::Bus>) -> Option<Self> {
        // Unlike frame threading, slice threading outputs a frame before `push` returns.
        let text = VideoCodec::named("prores")?.elements(threads) + " thread-type=slice";
        // `decode` takes each frame before it pushes the next.
        let (sender, frames) = mpsc::sync_channel(1);
        // A pad without a template would refuse to change its caps.
        let (sink, any) = (gst::PadDirection::Sink, gst::Caps::new_any());
        let template = gst::PadTemplate::new("sink", sink, gst::PadPresence::Always, &any).ok()?;
        let output = gst::Pad::builder_from_template(&template)
            .chain_function(move |_, _, frame| {
                sender.try_send(frame).map_err(|_| gst::FlowError::Error)?;
                Ok(gst::FlowSuccess::Ok)
            })
            .query_function(|pad, parent, query| {
                // Without support for padded lines, the decoder would copy every frame.
                if let gst::QueryViewMut::Allocation(allocation) = query.view_mut() {
                    allocation.add_allocation_meta::<gst_video::VideoMeta>(None);
                    return true;
                }
                gst::Pad::query_default(pad, parent, query)
            })
            .build();
        let fallback = Self {
            decoder: gst::parse::launch(&text).ok()?,
            input: gst::Pad::builder(gst::PadDirection::Src).build(),
            output,
            frames,
        };
        let Self {
            decoder,
            input,
            output,
            ..
        } = &fallback;
        input.link(&decoder.static_pad("sink")?).ok()?;
        decoder.static_pad("src")?.link(output).ok()?;
        output.set_active(true).ok()?;
        decoder.set_state(gst::State::Playing).ok()?;
        decoder.set_bus(bus);
        input.set_active(true).ok()?;
        let segment = gst::FormattedSegment::<gst::ClockTime>::new();
        let events = [
            gst::event::StreamStart::new("prores"),
            gst::event::Caps::new(caps),
            gst::event::Segment::new(&segment),
        ];
        let is_started = events.into_iter().all(|event| input.push_event(event));
        is_started.then_some(fallback)
    }

    /// The decoded frame and its caps. `None` if the decoder dropped the frame as damaged.
    pub(super) fn decode(
        &self,
        coded: gst::Buffer,
    ) -> Result<Option<(gst::Buffer, gst::Caps)>, gst::FlowError> {
        self.input.push(coded)?;
        Ok(self.frames.try_recv().ok().zip(self.output.current_caps()))
    }
}

impl Drop for Fallback {
    fn drop(&mut self) {
        self.decoder.set_bus(None);
        let _ = self.decoder.set_state(gst::State::Null);
    }
}
