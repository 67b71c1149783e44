//! Copies the video track of a source that browsers can play, without encoding it.

use std::collections::BTreeMap;

use container::first_gop::FrameType;
use container::mp4::movie::Movie;
use container::mp4::random_access::{FrameIndex, RankedSample};
use container::redact::Mdpm;
use protocol::failure::Failure;
use protocol::media::manifest::{Track, TrackKind};
use protocol::media::{FrameRange, Rendition};
use protocol::worker::LadderTask;

use super::clock::TrackClock;
use crate::base::pipeline::internal;
use crate::decode::colour;
use crate::source::original::Original;
use crate::source::read_index;
use crate::source::sample_reader::unreadable;
use crate::write::cmaf::{self, Coding, Media, Sample};
use crate::write::output::{Output, TrackWriter};

/// Maximum size of a coded frame.
const FRAME_MAX_BYTES: u32 = 64 << 20;
/// Size of the length field before each NAL unit; the probe accepts no other.
const NAL_LENGTH_BYTES: usize = 4;

/// Writes the samples of the task's range as `rendition`, with the segment boundaries of the other
/// renditions, and collects their closed captions in `captions`.
pub(crate) fn run(
    task: &LadderTask,
    rendition: &Rendition,
    input: &str,
    output: &Output,
    captions: &mut BTreeMap<String, Vec<String>>,
) -> Result<Track, Failure> {
    let video = &task.probe.video;
    let clock = TrackClock::new(task);
    let index = read_index(input).map_err(|error| unreadable(&error))?;
    let index = index.ok_or_else(|| internal("the file has no moov box"))?;
    let movie = Movie::parse(&index).map_err(|error| internal(&error.to_string()))?;
    let track = movie.video();
    let track = track.ok_or_else(|| internal("the file has no video track"))?;
    let avcc = track
        .box_of_entry(*b"avcC")
        .ok_or_else(|| internal("the video track has no parameter sets"))?;
    let access = FrameIndex::of(track, movie.timescale).map_err(|e| internal(&e.to_string()))?;

    let file = Original::open(input).map_err(|error| unreadable(&error))?;

    let (folder, name) = (output.clone(), rendition.name.clone());
    let mut writer = TrackWriter::new(folder, name, clock.timescale());
    writer.init(&Media::Video {
        resolution: rendition.resolution,
        coding: Coding::Avc(avcc),
        colour: colour::from_colorimetry(&video.colorimetry, rendition.resolution).into(),
    })?;
    let ends = task.cuts.iter().skip(1).copied().chain([task.frames.end]);
    for (number, (&start, end)) in (task.first_segment..).zip(task.cuts.iter().zip(ends)) {
        let frames = FrameRange { start, end };
        let samples = samples(&access, &file, frames, task, &clock)?;
        let mut rest = samples.as_slice();
        while !rest.is_empty() {
            // One fragment for each keyframe, as in encoded renditions: no frame refers to another
            // fragment.
            let next = rest.iter().skip(1).position(|sample| sample.sync);
            let (gop, after) = rest.split_at(next.map_or(rest.len(), |next| next + 1));
            let end = after
                .first()
                .map_or_else(|| clock.frame_ticks(end), |next| next.pts);
            writer.fragment(number, gop, end)?;
            rest = after;
        }
    }
    let codec = cmaf::avc_codec(avcc).ok_or_else(|| internal("the avcC record is too short"))?;
    let kind = TrackKind::Video {
        resolution: rendition.resolution,
        frame_rate: video.frame_rate,
    };
    writer.collect_captions(captions);
    writer.finish(kind, codec)
}

/// The samples of one segment: exactly its frames, and none that another segment needs.
fn samples(
    access: &FrameIndex,
    file: &Original,
    frames: FrameRange,
    task: &LadderTask,
    clock: &TrackClock,
) -> Result<Vec<Sample>, Failure> {
    let cannot_copy = |what: &str| internal(&format!("frames {frames:?} cannot be copied: {what}"));
    let span = access.span(frames, 0);
    let span = span.ok_or_else(|| cannot_copy("they are not in the sample tables"))?;
    if span.samples.len() as u64 != frames.len() {
        return Err(cannot_copy("they reference frames in other segments"));
    }
    let sample = |coded_frame: &RankedSample| {
        let frame = access.runs().frame_of(coded_frame.rank);
        let frame = frame.filter(|frame| (frames.start..frames.end).contains(frame));
        let frame = frame.ok_or_else(|| cannot_copy("a frame is outside the range"))?;
        if coded_frame.size > FRAME_MAX_BYTES {
            return Err(cannot_copy("a frame is too large"));
        }
        let data = file.bytes_at(coded_frame.offset, coded_frame.size);
        let mut data = data.map_err(|error| unreadable(&error))?;
        // Guests play renditions too.
        Mdpm::default().blank(&mut data);

        // The source may have more keyframes than the encoded renditions. Only the common ones are
        // marked, so that players find the same keyframes in all renditions.
        let sync = task.keys.binary_search(&frame).is_ok();
        // Some files mark frames as keyframes even though playback cannot start there.
        let frame_type = || FrameType::of("h264", &data, Some(NAL_LENGTH_BYTES), false);
        if sync && !(coded_frame.sync && frame_type() == FrameType::Closed) {
            return Err(cannot_copy("a keyframe is not an IDR picture"));
        }
        Ok(Sample {
            sync,
            data,
            pts: clock.frame_ticks(frame),
        })
    };
    let samples = span.samples.iter().map(sample);
    let samples = samples.collect::<Result<Vec<_>, Failure>>()?;
    if !samples.first().is_some_and(|first| first.sync) {
        return Err(cannot_copy("the first frame is not a keyframe"));
    }
    Ok(samples)
}
