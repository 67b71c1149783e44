//! Smart rendering: re-encodes a subclip up to a keyframe, and copies the rest.
//!
//! Both parts are in one track with one sample entry. Their parameter sets have different ids, so
//! that a decoder uses the right ones for each frame.

use container::mp4::avcc::Avcc;
use container::mp4::cut::{Chunk, Cut, Seam, TrackCut};
use container::mp4::movie::{Movie, Track};
use protocol::failure::Failure;
use protocol::subclip::check_smart_render;
use protocol::worker::SubclipTask;

use super::seam_check::{self, SeamCheck};
use super::{Finish, encode, read_moov};
use crate::base::parser_log::{self, OrFallBack as _};
use crate::base::pipeline::internal;
use crate::jobs::subclip::pipeline::Encode;
use crate::source::check::Refusal;
use crate::source::original::Original;
use crate::source::sample_reader::has_idr;
use crate::write::output::Output;

/// Maximum size of a keyframe at which copying can start.
const FRAME_MAX_BYTES: u32 = 64 << 20;
/// Text before the x264 options in a pipeline.
const OPTIONS: &str = "option-string=\"";

/// The fallback if smart rendering fails.
const ENCODE_ALL: &str = "Encoding the whole subclip";

/// A subclip whose first part is encoded.
pub(super) struct Plan<'a> {
    task: &'a SubclipTask,
    movie: &'a Movie<'a>,
    seam: Seam,
    /// Parameter sets of the source.
    avcc: Avcc,
    ladder: Encode,
}

/// Whether the first frame of `cut` is an IDR frame. Frames that follow other H.264 keyframes can
/// still reference earlier frames.
pub(super) fn starts_with_idr(cut: &Cut<'_>, source: &Original) -> Result<bool, Failure> {
    let main_video = &cut.tracks[cut.main_video];
    match main_video.spans().next() {
        Some(span) => is_idr(main_video.track, (span.offset, span.size), source),
        None => Ok(true),
    }
}

/// Whether the sample of `size` bytes at `offset` is an IDR frame. Always true for codecs other
/// than H.264.
fn is_idr(
    track: &Track<'_>,
    (offset, size): (u64, u32),
    source: &Original,
) -> Result<bool, Failure> {
    let Some(record) = track.box_of_entry(*b"avcC") else {
        return Ok(true);
    };
    // `lengthSizeMinusOne` of ISO/IEC 14496-15, 5.3.3.1.
    let length_bytes = record.get(4).map_or(4, |byte| usize::from(byte & 3) + 1);
    if size > FRAME_MAX_BYTES {
        return Ok(false);
    }
    let mut bytes = vec![0; size as usize];
    source
        .read_exact_at(&mut bytes, offset)
        .map_err(|error| Refusal::Unreadable.with_detail(error.to_string()))?;
    Ok(has_idr(&bytes, length_bytes))
}

/// Plans smart rendering for `task`; `None` if the video does not allow it.
pub(super) fn plan<'a>(
    task: &'a SubclipTask,
    ladder: &Encode,
    movie: &'a Movie<'a>,
    source: &Original,
) -> Result<Option<Plan<'a>>, Failure> {
    let Some(plan) = plan_by_index(task, ladder, movie) else {
        return Ok(None);
    };
    let video = movie.video().ok_or_else(|| internal("no video track"))?;
    let first = video.samples.iter().nth(plan.seam.samples.0);
    let location = first.map(|sample| (sample.offset, sample.size));
    let location = location.ok_or_else(|| internal("the splice point has no frame"))?;
    Ok(is_idr(video, location, source)?.then_some(plan))
}

/// Plans smart rendering from the index alone, without reading any samples.
fn plan_by_index<'a>(
    task: &'a SubclipTask,
    ladder: &Encode,
    movie: &'a Movie<'a>,
) -> Option<Plan<'a>> {
    let facts = &task.probe.video;
    let video = movie.video()?;
    if check_smart_render(facts).is_err() || &video.codec != b"avc1" {
        return None;
    }
    let avcc = Avcc::parse(video.box_of_entry(*b"avcC")?).or_fall_back(ENCODE_ALL)?;
    let number = avcc.unused_id().or_fall_back(ENCODE_ALL)?;
    let seam = Cut::seam(movie, task.frames);
    let seam = seam
        .inspect_err(|error| parser_log::fell_back(ENCODE_ALL, error))
        .ok()??;
    let mut ladder = ladder.clone();
    let text = &ladder.pipeline.text;
    if !text.contains(OPTIONS) {
        return None;
    }
    ladder.pipeline.text = text.replacen(OPTIONS, &format!("{OPTIONS}sps-id={number}:"), 1);
    let frames = seam.head.len();
    ladder.task.frames.end = frames;
    ladder.task.probe.video.frames = frames;
    ladder.task.probe.video.duration_ns = facts.frame_rate.frame_to_ns(frames);
    Some(Plan {
        task,
        movie,
        seam,
        avcc,
        ladder,
    })
}

/// Result of smart rendering.
pub(super) enum Joined {
    Done(SeamCheck),
    /// The encoded and the copied frames are incompatible, and nothing was written. Returns the
    /// source file.
    Incompatible(Original),
}

/// Encodes the first part, copies the rest, and hands both to `finish`.
pub(super) fn run<'a>(
    plan: &Plan<'a>,
    mut full_cut: Cut<'a>,
    source: Original,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
    finish: Finish<'_>,
) -> Result<Joined, Failure> {
    let Plan { task, movie, .. } = plan;
    let to_failure = |error: &dyn std::fmt::Display| internal(&error.to_string());
    let head =
        Cut::of(movie, task.probe.video.frames, plan.seam.head).map_err(|e| to_failure(&e))?;
    let scratch = output.subfolder(encode::SCRATCH)?;
    let video = movie.video().ok_or_else(|| internal("no video track"))?;
    let mut files = vec![source];
    let (encoded, after_seam) = std::thread::scope(|scope| {
        // Decode the reference frames for the seam check in parallel, so that this adds no time at
        // the end.
        let after_seam = scope.spawn(|| seam_check::frames_after(video, &plan.seam, &files[0]));
        let encoded =
            encode::encode_video(task, &plan.ladder, &head, &files, &scratch, progress, true);
        let after_seam = after_seam.join();
        let after_seam =
            after_seam.map_err(|_| internal("decoding the frames after the splice point failed"));
        (encoded, after_seam)
    });
    let (encoded, fingerprints) = encoded?;
    let mut init = scratch.open(&encoded.init)?;
    let moov = read_moov(&mut init).map_err(|error| internal(&error))?;
    let own = Movie::parse(&moov).map_err(|error| to_failure(&error))?;
    let own = own.video().and_then(|track| track.box_of_entry(*b"avcC"));
    let sets = own.and_then(|own| {
        Avcc::parse(own)
            .and_then(|own| plan.avcc.joined(&own))
            .or_fall_back(ENCODE_ALL)
    });
    let (chunks, _, joined) = encode::chunks(&scratch, &encoded)?;
    let samples: u64 = chunks.iter().map(|chunk| u64::from(chunk.samples())).sum();
    let (Some(sets), true) = (sets, samples == plan.seam.head.len()) else {
        scratch.remove()?;
        let source = files.pop();
        return source
            .map(Joined::Incompatible)
            .ok_or_else(|| internal("the source was lost"));
    };
    let seam_check = SeamCheck::of(fingerprints, after_seam??);
    files.push(joined.into());
    let body = TrackCut::behind(video, &plan.seam).map_err(|error| to_failure(&error))?;
    full_cut.tracks[full_cut.main_video] =
        join_tracks(chunks, body, &plan.seam, full_cut.duration, sets);
    finish(full_cut, files, &mut |_, _| ())?;
    scratch.remove()?;
    Ok(Joined::Done(seam_check))
}

/// Combines both parts into one track. Decoding times are the sorted presentation times, so the
/// parts cannot overlap.
fn join_tracks<'a>(
    mut head: Vec<Chunk>,
    mut body: TrackCut<'a>,
    seam: &Seam,
    shown: u64,
    sets: Vec<u8>,
) -> TrackCut<'a> {
    let origin = seam.starts.first().copied().unwrap_or(0);
    let start = |frame: usize| seam.starts.get(frame).copied().unwrap_or(origin);
    // Presentation time of each encoded frame on the encoder's clock, in decoding order.
    let mut at = 0_i64;
    let mut presentation_times = Vec::new();
    for span in head.iter().flat_map(|chunk| &chunk.spans) {
        presentation_times.push(at.saturating_add(span.composition));
        at = at.saturating_add(i64::from(span.duration));
    }
    let mut order = presentation_times.clone();
    order.sort_unstable();
    let mut number = 0;
    let mut lowest = 0;
    for chunk in &mut head {
        chunk.start = u64::try_from(start(number) - origin).unwrap_or(0);
        chunk.duration = 0;
        for span in &mut chunk.spans {
            let rank = order.partition_point(|other| *other < presentation_times[number]);
            span.composition = start(rank) - start(number);
            span.duration = u32::try_from(start(number + 1) - start(number)).unwrap_or(1);
            chunk.duration += u64::from(span.duration);
            lowest = lowest.min(span.composition);
            number += 1;
        }
    }
    let before: u64 = head.iter().map(|chunk| chunk.duration).sum();
    let delay = body.spans().next().map_or(0, |span| span.composition);
    for chunk in &mut body.chunks {
        chunk.start += before;
        for span in &mut chunk.spans {
            span.composition = span.composition.saturating_sub(delay);
            lowest = lowest.min(span.composition);
        }
    }
    head.append(&mut body.chunks);
    let shift = lowest.saturating_neg();
    TrackCut {
        chunks: head,
        delay: 0,
        media_time: u64::try_from(shift).unwrap_or(0),
        shown,
        shift,
        parameter_sets: Some(sets),
        ..body
    }
}
