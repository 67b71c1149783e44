//! Passes the decoded frames of one pipeline to another, without copying them.

use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, SyncSender};

use gst::prelude::*;
use protocol::failure::Failure;

use crate::base::pipeline::{Element, Pipeline, Running, marker};

const TAP: &str = "shared";
/// Each frame takes memory, and both pipelines have queues of their own.
const QUEUED_MAX: usize = 2;

#[derive(Debug)]
enum Item {
    Event(gst::Event),
    Frame(gst::Buffer),
    End,
}

/// The decoder's end. Dropping it without [`Self::finish`] fails the other pipeline.
#[derive(Debug)]
pub(crate) struct FrameSender(Arc<SyncSender<Item>>);

/// The input of the other pipeline. Dropping it doesn't affect the decoder's.
#[derive(Debug)]
pub(crate) struct FrameReceiver(Receiver<Item>);

/// The element whose frames a [`FrameSender`] sends.
pub(crate) fn tap() -> Element {
    marker(TAP)
}

/// The first element of the pipeline that gets the frames of a [`FrameReceiver`].
pub(crate) fn entry() -> Element {
    marker(Pipeline::ENTRY)
}

pub(crate) fn channel() -> (FrameSender, FrameReceiver) {
    let (sender, receiver) = mpsc::sync_channel(QUEUED_MAX);
    (FrameSender(Arc::new(sender)), FrameReceiver(receiver))
}

impl FrameSender {
    /// Sends the frames that leave the [`tap`] of `running`, with their caps and segments.
    pub(crate) fn attach(&self, running: &Running) -> Result<(), Failure> {
        let sender = Arc::downgrade(&self.0);
        let types = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;

        running.pad(TAP, "src")?.add_probe(types, move |_, info| {
            if let Some((sender, item)) = sender.upgrade().zip(item_of(info)) {
                // The other pipeline has ended if this fails.
                drop(sender.send(item));
            }
            gst::PadProbeReturn::Ok
        });
        Ok(())
    }

    /// Ends the stream. The decoder's pipeline can stop before its input does.
    pub(crate) fn finish(self) {
        drop(self.0.send(Item::End));
    }
}

fn item_of(info: &gst::PadProbeInfo<'_>) -> Option<Item> {
    use gst::EventType::{Caps, Eos, Segment, StreamStart};

    if let Some(buffer) = info.buffer() {
        return Some(Item::Frame(buffer.clone()));
    }
    let event = info.event()?;
    match event.type_() {
        StreamStart | Caps | Segment => Some(Item::Event(event.clone())),
        Eos => Some(Item::End),
        _ => None,
    }
}

impl FrameReceiver {
    /// Builds `description`, whose [`entry`] gets the frames once it plays.
    pub(super) fn open(self, description: &Pipeline) -> Result<Running, Failure> {
        let running = Running::build(description)?;
        let entry = running.element(Pipeline::ENTRY)?;
        let sink = running.pad(Pipeline::ENTRY, "sink")?;

        running.feed(Vec::new(), move || {
            // The pipeline has no source element that would report an error.
            if let Err(error) = self.push_all(&sink)
                && !matches!(error, gst::FlowError::Eos | gst::FlowError::Flushing)
            {
                gst::element_error!(entry, gst::CoreError::Failed, ["shared frames: {error}"]);
            }
            Ok(())
        })?;
        Ok(running)
    }

    fn push_all(self, sink: &gst::Pad) -> Result<(), gst::FlowError> {
        for item in self.0 {
            match item {
                Item::Event(event) => {
                    sink.send_event(event);
                }
                Item::Frame(frame) => {
                    sink.chain(frame)?;
                }
                Item::End => {
                    sink.send_event(gst::event::Eos::new());
                    return Ok(());
                }
            }
        }
        Err(gst::FlowError::Error)
    }
}
