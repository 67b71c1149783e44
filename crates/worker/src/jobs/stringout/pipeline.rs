//! Pure: the pipelines that decode and encode a piece of a string-out.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use gst_video::VideoFormat;
use protocol::media::Resolution;
use protocol::media::probe::Probe;
use protocol::worker::{StringoutPieceTask, Urgency};

use crate::base::pipeline::{Pipeline, app_sink, app_source, chain, marker};
use crate::decode::colour::HD;
use crate::decode::elements::Error;
use crate::decode::gate;
use crate::encode::encoder::KeyframeInterval;
use crate::jobs::ladder::cascade::{Cascade, Memory};
use crate::jobs::ladder::pipeline::{CHECKPOINT, Threads, decoder};
use crate::stage::{self, Colours, Layout, Request};

/// Decodes the source to BT.709 frames of `size`, to sink 0.
pub(super) fn decode(
    task: &StringoutPieceTask,
    probe: &Probe,
    size: Resolution,
) -> Result<Pipeline, Error> {
    let request = Request {
        layout: Layout::Padded,
        colours: Colours::Bt709,
        lut: task.lut.clone(),
        grade: task.grade,
        threads: task.threads,
        ..Request::new(size, VideoFormat::I420)
    };
    let stage = stage::Plan::new(probe, request);

    Ok(chain![
        decoder(probe, size, threads(task).decoder).describe()?,
        stage.before_gate(),
        gate(),
        stage.after_gate(),
        app_sink(0, 0),
    ])
}

/// Encodes the frames of an `appsrc` to a sink for each rendition. The encoders' settings don't
/// depend on the piece, so all pieces have the same parameter sets.
pub(super) fn encode(task: &StringoutPieceTask) -> Pipeline {
    // Black frames share their memory, so they can all be queued.
    let source = app_source().set("block", task.visible_item().is_some());
    let frames = (chain![source, marker(CHECKPOINT)], Memory::System);

    let mut cascade = Cascade::new(frames, &task.renditions, HD, task.piece.format.rate, None);
    let keys = KeyframeInterval::fixed(task.gop_frames);
    for index in 0..task.renditions.len() {
        cascade.add_software(index, index, keys, threads(task).encoder);
    }
    cascade.finish()
}

fn threads(task: &StringoutPieceTask) -> Threads {
    Threads::new(task.threads, Urgency::Background)
}
