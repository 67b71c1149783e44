//! Passes the decoded frames of one pipeline to another, without copying them.

use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, SyncSender};

use gst::prelude::*;
use protocol::failure::Failure;

use crate::base::pipeline::{Pipeline, Running, internal};
use crate::jobs::ladder::pad;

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

pub(crate) fn channel() -> (FrameSender, FrameReceiver) {
    let (sender, receiver) = mpsc::sync_channel(QUEUED_MAX);
    (FrameSender(Arc::new(sender)), FrameReceiver(receiver))
}

impl FrameSender {
    /// Sends the frames that leave [`Pipeline::SHARED`] in `running`, with their caps and segments.
    pub(crate) fn attach(&self, running: &Running) -> Result<(), Failure> {
        let sender = Arc::downgrade(&self.0);
        let types = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;

        pad(running, Pipeline::SHARED, "src")?.add_probe(types, move |_, info| {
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
    /// Feeds [`Pipeline::ENTRY`] of `running` from a separate thread.
    pub(crate) fn start(self, running: &Running) -> Result<(), Failure> {
        let entry = running.element(Pipeline::ENTRY)?;
        let sink = pad(running, Pipeline::ENTRY, "sink")?;

        // The pipeline has no source element that would report an error.
        let feed = move || match self.push_all(&sink) {
            Ok(()) | Err(gst::FlowError::Eos | gst::FlowError::Flushing) => {}
            Err(error) => {
                gst::element_error!(entry, gst::CoreError::Failed, ["shared frames: {error}"]);
            }
        };
        let thread = std::thread::Builder::new().name("feed".to_owned());
        let spawned = thread.spawn(feed);
        spawned
            .map(drop)
            .map_err(|error| internal(&error.to_string()))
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
