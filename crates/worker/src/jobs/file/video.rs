//! Decodes, converts and encodes the video of a file, and compares each encoded frame with its input.

use std::sync::Arc;

use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::manifest::{Object, SeamFrame};
use protocol::worker::{FileTask, Step};

use super::Job;
use super::plan::Plan;
use crate::base::pipeline::internal;
use crate::decode::fingerprint::Fingerprint;
use crate::decode::range::{Access, Decoded, Decoding};
use crate::decode::shared_frames::FrameReceiver;
use crate::jobs::fallback::Progress;
use crate::source::frame_map;
use crate::source::sequence::Precision;
use crate::stage;
use crate::verify::file::mismatch;
use crate::verify::readback::{Readback, Recorder, check_not_black};
use crate::write::captions::with_captions;
use crate::write::output::Output;
use crate::write::video::{VideoIndex, VideoWriter};

/// The verified output of the encoders.
pub(super) struct EncodedVideo {
    /// The encoded frames, in the order in which they were finished.
    pub(super) samples: Object,
    pub(super) index: VideoIndex,
    /// The fingerprints of the encoders' input.
    pub(super) inputs: Vec<Fingerprint>,
    /// The frames that the neighbouring pieces decode too.
    pub(super) seams: Vec<SeamFrame>,
}

/// The number of frames that are decoded for `task`, and its slate.
pub(super) fn work(task: &FileTask) -> u64 {
    skipped_frames(task) + task.encoded_frames()
}

/// The frames before the range that are decoded because the source has no random access.
const fn skipped_frames(task: &FileTask) -> u64 {
    if task.probe.video.random_access {
        0
    } else {
        task.frames().start
    }
}

/// Encodes the frames of `job` into `folder`. With `shared`, another pipeline decodes them.
pub(super) fn encode(
    job: Job<'_>,
    plan: &Plan<'_>,
    shared: Option<FrameReceiver>,
    folder: &Output,
    progress: Progress<'_>,
) -> Result<EncodedVideo, Failure> {
    let (task, encoder) = (job.task, &plan.encoder);
    let decoding = open(job, plan, shared)?;
    encoder.adjust(&decoding.running)?;
    let sources = Recorder::attach(&decoding.output);
    let inputs = Recorder::attach(&decoding.running.pad(stage::NAME, "src")?);

    // Declared after `decoding`, so that an error drops it first. This releases encoders that are
    // blocked on its queue.
    let readback = Readback::start(encoder)?;
    let writer = Arc::new(Mutex::new(VideoWriter::new(encoder.codec, folder)?));
    let is_h264 = encoder.family() == "h264";
    for lane in 0..encoder.lanes() {
        let (writer, feed, mut packer) = (Arc::clone(&writer), readback.feed(), encoder.packer());
        decoding.running.on_sample(lane.into(), move |sample| {
            // The lanes run in parallel, and synchronise only to write.
            let mut packet = packer.packet(&sample)?;
            if let Some(buffer) = sample.buffer().filter(|_| is_h264) {
                packet.data = with_captions(buffer, &packet.data);
            }
            writer.lock().push(&packet)?;
            feed.push(packet)
        })?;
    }

    decoding.run(|decoded| {
        let done = decoded.min(skipped_frames(task)) + writer.lock().frames();
        progress(done, work(task));
        readback.check()
    })?;
    let Decoded { frame_map, seams } = decoding.finish()?;

    let (samples, times_ns, mut index) = writer.lock().finish()?;
    let (sources, inputs) = (sources.take(), inputs.take());
    check_times(task, &times_ns, inputs.len())?;
    readback.finish(&inputs)?;
    if !plan.can_blacken() {
        check_not_black(&sources, &inputs[usize::from(task.slate_frames() > 0)..])?;
    }

    map_frames(task, &times_ns, frame_map, &mut index)?;
    Ok(EncodedVideo {
        samples,
        index,
        inputs,
        seams,
    })
}

fn open(job: Job<'_>, plan: &Plan<'_>, shared: Option<FrameReceiver>) -> Result<Decoding, Failure> {
    let (task, codec) = (job.task, plan.encoder.codec);
    let mut input = job.source();
    if codec.is_master() {
        let keeps_alpha = plan.encoder.keeps_alpha();
        input.precision = Precision::Master { keeps_alpha };
    }

    let access = match task.step {
        _ if !task.encodes_repeats() => Access::Stored,
        Step::Video(_) => Access::Piece,
        _ if task.has_all_frames() => Access::Sequential,
        _ => Access::of(&task.probe),
    };

    crate::init_gstreamer()?;
    let pipeline = plan.pipeline(shared.is_some())?;
    Decoding::open_with(input, &pipeline, task.frames(), access, shared)
}

/// Checks that the encoders had `inputs` frames, and have output each frame of `task` at its time.
fn check_times(task: &FileTask, times_ns: &[u64], inputs: usize) -> Result<(), Failure> {
    let video = &task.probe.video;
    let (count, expected) = (times_ns.len(), task.encoded_frames());
    let mut numbered = times_ns.iter().zip(task.frames().start..);
    let in_place = video.variable_frame_rate
        || numbered.all(|(at_ns, number)| video.frame_rate.ns_to_frame(*at_ns) == number);

    if count as u64 != expected || inputs != count || !in_place {
        return Err(mismatch(format!(
            "{count} frames were encoded and {inputs} decoded, but the original has {expected}"
        )));
    }
    Ok(())
}

/// Records the stored frame that each frame shows, if the file repeats any. `decoded` is the decoder's
/// map. Frames that were encoded only once are repeated in `index`.
fn map_frames(
    task: &FileTask,
    times_ns: &[u64],
    decoded: Option<Vec<u32>>,
    index: &mut VideoIndex,
) -> Result<(), Failure> {
    let (video, frames) = (&task.probe.video, task.frames());
    if !video.variable_frame_rate && video.held_frames == 0 {
        return Ok(());
    }

    if task.encodes_repeats() {
        let last = task.probe.source_frames().saturating_sub(1);
        let source = |frame: u64| u32::try_from(frame.min(last)).unwrap_or(u32::MAX);
        index.sources = decoded.or_else(|| Some((frames.start..frames.end).map(source).collect()));
        return Ok(());
    }

    let slate = usize::from(task.slate_frames() > 0);
    let delay_ns = video.frame_rate.frame_to_ns(task.slate_frames());
    let starts_ns = times_ns[slate..]
        .iter()
        .map(|at_ns| at_ns.saturating_sub(delay_ns));
    let map = frame_map::map(starts_ns, video.frame_rate, video.frames);

    let (slate, stored) = index.frames.split_at(slate);
    let shown = map.iter().map(|source| stored.get(*source as usize));
    let shown: Option<_> = slate
        .iter()
        .map(Some)
        .chain(shown)
        .map(Option::<&_>::copied)
        .collect();
    index.frames = shown.ok_or_else(|| internal("a repeated frame was not encoded"))?;
    index.sources = Some(map);
    Ok(())
}
