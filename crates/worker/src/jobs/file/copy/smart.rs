//! Smart rendering: encodes a subclip up to a keyframe, and copies the rest.
//!
//! Both parts are in one track with one sample entry. Their parameter sets have different ids, so
//! that a decoder uses the right ones for each frame.

use container::mp4::avcc::Avcc;
use container::mp4::cut::{Cut, Seam, TrackCut};
use container::mp4::movie::{Movie, Track};
use protocol::failure::Failure;
use protocol::file::Output as FileKind;
use protocol::media::FrameRange;
use protocol::media::probe::{Found, Probe};
use protocol::subclip::{Method, check_smart_render};

use super::select::video_of;
use crate::base::parser_log::{self, OrFallBack as _};
use crate::decode::attempt;
use crate::jobs::file::assemble::Tracks;
use crate::jobs::file::plan::Plan;
use crate::jobs::file::steps::Steps;
use crate::jobs::file::{Job, audio, video};
use crate::source::original::Original;
use crate::source::sample_reader::{has_idr, unreadable};
use crate::verify::seam::{FRAME_MAX_BYTES, SeamCheck};
use crate::write::file::cannot_cut;
use crate::write::output::Output;

/// The fallback if smart rendering fails.
const ENCODE_ALL: &str = "Encoding the whole subclip";

/// A remuxed MOV file with `count` frames of the source, from frame `first`.
#[derive(Clone, Copy)]
pub(super) struct Part<'a> {
    pub(super) path: &'a str,
    pub(super) first: i64,
    pub(super) count: u64,
}

impl Part<'_> {
    /// Makes the source's `probe` describe this file. The duration stays, because it gives the bit rate.
    fn describe(self, probe: &mut Probe) {
        "mov".clone_into(&mut probe.container);
        (probe.video.frames, probe.video.random_access) = (self.count, true);
        probe.found = Found {
            profile: probe.found.profile.take(),
            gamma: probe.found.gamma,
            ..Found::default()
        };
    }
}

/// Replaces the frames of `tracks` before the first keyframe with encoded ones, so that none is hidden.
/// They are cut out of `movie`, which is the source or a `part` of it. Returns whether it can.
pub(super) fn start_at_in_point<'a>(
    job: Job<'_>,
    tracks: &mut Tracks<'a>,
    movie: &'a Movie<'a>,
    part: Option<Part<'_>>,
    scratch: &Output,
    steps: &mut Steps<'_>,
) -> Result<bool, Failure> {
    let (track, source) = (video_of(movie)?, &tracks.files[0]);
    if starts_with_idr(&tracks.cut, source)? {
        return Ok(true);
    }

    let first = part.map_or(0, |part| part.first);
    let [start, end] =
        [tracks.frames.start, tracks.frames.end].map(|it| it.saturating_add_signed(-first));
    let can_match = check_smart_render(&job.task.probe.video).is_ok() && &track.codec == b"avc1";
    let found = can_match.then(|| find_seam(movie, FrameRange { start, end }));
    let Some((seam, avcc, sps_id)) = found.flatten() else {
        return Ok(false);
    };
    let body = TrackCut::behind(track, &seam).map_err(cannot_cut)?;
    if !is_idr(&body, source)? {
        return Ok(false);
    }

    let (mut head, mut input) = (job.task.clone(), job.input);
    // Such a source would be decoded from its start.
    let part = part.filter(|_| !head.probe.video.random_access);
    if let Some(part) = part {
        part.describe(&mut head.probe);
        (input, head.spec.frames.start) = (part.path, start);
    }
    head.spec.output = FileKind::H264;
    head.spec.frames.end = head.spec.frames.start + seam.head.len();
    let mut plan = Plan::new(&head, None)?;
    if let Some(rate) = &mut plan.encoder.source_rate {
        rate.sps_id = Some(sps_id);
    }

    // Copying a frame takes far less time than encoding one.
    let encoding = 16 * video::work(&head);
    steps.plan(encoding + audio::work(job.task) + tracks.frames.len());
    let encoded = steps.run(encoding, |progress| {
        let job = Job {
            input,
            ..job.with(&head)
        };
        video::encode(job, &plan, None, scratch, progress)
    })?;
    attempt::shift_damage(part.map_or(0, |part| part.first));

    let sets = Avcc::parse(&encoded.index.record).and_then(|own| avcc.joined(&own));
    let Some(sets) = sets.or_fall_back(ENCODE_ALL) else {
        return Ok(false);
    };

    let samples = encoded.index.samples(seam.starts.iter().copied());
    let (from, to) = (seam.starts[0], seam.starts[seam.starts.len() - 1]);
    let mut head =
        TrackCut::of_frames(track, &samples, from, to.abs_diff(from)).map_err(cannot_cut)?;
    head.set_file(tracks.files.len());

    tracks.seam = Some(SeamCheck::new(encoded.inputs, track, &seam, source)?);
    tracks.method = Method::Smart;
    tracks.files.push(scratch.open(&encoded.samples)?.into());
    tracks.cut.tracks[tracks.cut.main_video] = TrackCut {
        shown: tracks.cut.duration,
        parameter_sets: Some(sets),
        ..join(head, body)
    };
    Ok(true)
}

/// Whether the first frame that `cut` shows is an IDR frame. Frames that follow other H.264 keyframes
/// can still refer to earlier frames.
pub(super) fn starts_with_idr(cut: &Cut<'_>, source: &Original) -> Result<bool, Failure> {
    Ok(cut.begins_with_key && is_idr(&cut.tracks[cut.main_video], source)?)
}

/// Whether the first sample of `video` is an IDR frame. Always true for codecs other than H.264.
fn is_idr(video: &TrackCut<'_>, source: &Original) -> Result<bool, Failure> {
    let Some((record, first)) = avcc_of(video.track).zip(video.spans().next()) else {
        return Ok(true);
    };
    if first.size > FRAME_MAX_BYTES {
        return Ok(false);
    }

    // `lengthSizeMinusOne` of ISO/IEC 14496-15, 5.3.3.1.
    let length_bytes = record.get(4).map_or(4, |byte| usize::from(byte & 3) + 1);
    let mut bytes = vec![0; first.size as usize];
    let read = source.read_exact_at(&mut bytes, first.offset);
    read.map_err(|error| unreadable(&error))?;
    Ok(has_idr(&bytes, length_bytes))
}

fn avcc_of<'a>(track: &Track<'a>) -> Option<&'a [u8]> {
    track.box_of_entry(*b"avcC")
}

/// Where copying can start, the source's parameter sets, and an id that they don't use.
fn find_seam(movie: &Movie<'_>, frames: FrameRange) -> Option<(Seam, Avcc, u32)> {
    let avcc = Avcc::parse(avcc_of(movie.video()?)?).or_fall_back(ENCODE_ALL)?;
    let sps_id = avcc.unused_id().or_fall_back(ENCODE_ALL)?;
    let seam =
        Cut::seam(movie, frames).inspect_err(|error| parser_log::fell_back(ENCODE_ALL, error));
    Some((seam.ok()??, avcc, sps_id))
}

/// Combines both parts into one track. The decoding times of `head` are its sorted presentation times,
/// so the parts can't overlap.
fn join<'a>(mut head: TrackCut<'a>, mut body: TrackCut<'a>) -> TrackCut<'a> {
    let delay = body.spans().next().map_or(0, |span| span.composition);
    for chunk in &mut body.chunks {
        chunk.start += head.shown;
        for span in &mut chunk.spans {
            span.composition = span.composition.saturating_sub(delay);
        }
    }

    head.chunks.append(&mut body.chunks);
    let lowest = head.spans().map(|span| span.composition).min();
    head.set_shift(lowest.unwrap_or(0).saturating_neg());
    head
}
