//! Smart rendering: encodes a subclip up to a keyframe, and copies the rest.
//!
//! Both parts are in one track with one sample entry. Their parameter sets have different ids, so
//! that a decoder uses the right ones for each frame. The leading frames of the keyframe belong to the
//! encoded part, the head, because they can refer to frames that aren't in the file.

use container::first_gop::FrameType;
use container::image_metadata::ImageMetadata;
use container::mp4::cut::{Cut, TrackCut};
use container::mp4::excerpt::Bounds;
use container::mp4::lead_in;
use container::mp4::movie::{Movie, Track};
use container::mp4::random_access::FrameIndex;
use container::mp4::samples::Sample;
use container::mp4::splice::avcc::Avcc;
use container::mp4::splice::hevc::{self, Hvcc};
use gst_video::VideoFormat;
use protocol::failure::{Failure, FailureCode};
use protocol::file::Output as FileKind;
use protocol::media::FrameRange;
use protocol::media::probe::VideoTrack;
use protocol::subclip::{Method, check_smart_render};
use protocol::worker::FileTask;

use super::select::{self, damaged, video_of};
use crate::base::installed;
use crate::base::parser_log::{self, OrFallBack as _};
use crate::decode::colour;
use crate::encode::file::{Head, HevcHead, X265};
use crate::jobs::file::assemble::Tracks;
use crate::jobs::file::plan::Plan;
use crate::jobs::file::steps::Steps;
use crate::jobs::file::{Job, audio, video};
use crate::source::original::Original;
use crate::source::sample_reader::unreadable;
use crate::stage::Settings;
use crate::verify::seam::{FRAME_MAX_BYTES, SeamCheck};
use crate::write::file::{VIRTUAL_FILE, cannot_cut};
use crate::write::output::Output;

/// The fallback if smart rendering fails.
const ENCODE_ALL: &str = "Encoding the whole subclip";

/// Replaces the frames of `tracks` before the first keyframe with encoded ones, so that none is hidden.
/// They are cut out of `movie`, which is the source or the part of `job`. Returns whether it can.
pub(super) fn start_at_in_point<'a>(
    job: Job<'_>,
    tracks: &mut Tracks<'a>,
    movie: &'a Movie<'a>,
    scratch: &Output,
    steps: &mut Steps<'_>,
) -> Result<bool, Failure> {
    let (track, source) = (video_of(movie)?, &tracks.files[0]);
    if starts_with_idr(&tracks.cut, source)? {
        return Ok(true);
    }
    if check_smart_render(&job.task.probe.video).is_err() {
        return Ok(false);
    }

    let first = job.part.map_or(0, |part| part.first);
    let [start, end] = [tracks.frames.start, tracks.frames.end].map(|frame| frame - first);
    let Some(seam) = Seam::find(movie, FrameRange { start, end }, source)? else {
        return Ok(false);
    };
    let mut keyframe = read(source, seam.body[0].offset, seam.body[0].size)?;
    crate::init_gstreamer()?;
    let Some((sets, head)) = ParameterSets::of(track, &keyframe) else {
        return Ok(false);
    };

    let mut task = job.task.clone();
    task.spec.output = FileKind::H264;
    task.spec.frames.end = task.spec.frames.start + seam.head_times.len() as u64;
    let plan = plan(&task, head)?;

    // Copying a frame takes far less time than encoding one.
    let encoding = 16 * video::work(&task);
    steps.plan(encoding + audio::work(job.task) + tracks.frames.len());
    let encoded = steps.run(encoding, |progress| {
        video::encode(job.with(&task), &plan, None, scratch, progress)
    })?;
    let Some(sets) = sets.joined(&mut keyframe, &encoded.index.record) else {
        return Ok(false);
    };

    // The virtual file has the encoded frames, the keyframe, and then the source.
    let keyframe = scratch.write("keyframe", "bin", &keyframe)?;
    let source_start = encoded.samples.size_bytes + keyframe.size_bytes;
    let mut samples = encoded.index.samples(seam.head_times.iter().copied());
    samples.extend(seam.body.iter().map(|sample| Sample {
        offset: source_start + sample.offset,
        ..*sample
    }));
    samples[seam.head_times.len()].offset = encoded.samples.size_bytes;

    // An edit can hide a part of the source's first frame.
    let shown_from = track.edits.iter().find_map(|edit| edit.media_time);
    let start = seam.head_times[0].max(shown_from.map_or(i64::MIN, u64::cast_signed));
    let video = TrackCut::of_frames(track, &samples, start, tracks.cut.duration);
    let mut video = video.map_err(cannot_cut)?;
    video.set_file(VIRTUAL_FILE);
    video.parameter_sets = Some(sets);
    tracks.cut.tracks[tracks.cut.main_video] = video;

    tracks.seam = Some(SeamCheck::new(encoded.inputs, track, &seam.body, source)?);
    tracks.method = Method::Smart;
    for object in [encoded.samples, keyframe] {
        tracks
            .parts
            .push((tracks.files.len(), 0..object.size_bytes));
        tracks.files.push(scratch.open(&object)?.into());
    }
    tracks.parts.push((0, 0..tracks.files[0].size_bytes()));
    Ok(true)
}

/// Whether the first frame that `cut` shows is a keyframe, and in H.264 an IDR frame.
pub(super) fn starts_with_idr(cut: &Cut<'_>, source: &Original) -> Result<bool, Failure> {
    let video = &cut.tracks[cut.main_video];
    let is_checked = cut.begins_with_key && video.track.box_of_entry(*b"avcC").is_some();
    let Some(first) = video.spans().next().filter(|_| is_checked) else {
        return Ok(cut.begins_with_key);
    };
    let data = read(source, first.offset, first.size)?;
    Ok(can_start(video.track, &data))
}

/// After an H.264 keyframe that isn't an IDR frame, even later frames can refer to earlier ones.
fn can_start(track: &Track<'_>, keyframe: &[u8]) -> bool {
    match lead_in::frame_type(track, keyframe) {
        FrameType::Closed => true,
        FrameType::Open => lead_in::codec(track) != "h264",
        _ => false,
    }
}

fn read(source: &Original, offset: u64, size: u32) -> Result<Vec<u8>, Failure> {
    if size > FRAME_MAX_BYTES {
        return Err(damaged(format!("a keyframe has {size} bytes")));
    }
    let data = source.bytes_at(offset, size);
    data.map_err(|error| unreadable(&error))
}

/// The point at which encoding ends and copying starts.
struct Seam {
    /// The ascending times of the frames before it, in ticks of the track.
    head_times: Vec<i64>,
    /// The samples to copy in decoding order, starting with the keyframe.
    body: Vec<Sample>,
}

impl Seam {
    /// Finds the first keyframe after the start of `frames` from which they can be copied.
    fn find(
        movie: &Movie<'_>,
        frames: FrameRange,
        source: &Original,
    ) -> Result<Option<Self>, Failure> {
        let track = video_of(movie)?;
        let index = FrameIndex::of(track, movie.timescale).map_err(damaged)?;
        let is_inside = |frame: u64| (frames.start + 1..frames.end).contains(&frame);

        for (start, sample) in index.frames().filter(|it| it.1.sync && is_inside(it.0)) {
            if !can_start(track, &read(source, sample.offset, sample.size)?) {
                continue;
            }

            let head = index
                .frames()
                .filter(|it| (frames.start..start).contains(&it.0));
            let mut head_times: Vec<i64> = head.map(|(_, sample)| sample.time).collect();
            head_times.sort_unstable();

            let (copied, codec) = (FrameRange { start, ..frames }, lead_in::codec(track));
            let frame_type = &mut select::frame_types(track, source);
            let body = match select::excerpt(&index, codec, copied, Bounds::CleanStart, frame_type)
            {
                // An H.264 IDR frame can have leading frames too.
                Err(failure) if failure.code == FailureCode::SubclipNotCut => continue,
                excerpt => excerpt?.samples,
            };
            return Ok(Some(Self { head_times, body }));
        }
        Ok(None)
    }
}

/// The parameter sets of the copied frames.
enum ParameterSets {
    H264(Avcc),
    Hevc(Hvcc),
}

impl ParameterSets {
    /// Also returns how the head must be encoded to precede `keyframe`; `None` if it can't be.
    fn of(track: &Track<'_>, keyframe: &[u8]) -> Option<(Self, Head)> {
        if &track.codec == b"avc1" {
            let avcc = Avcc::parse(track.box_of_entry(*b"avcC")?).or_fall_back(ENCODE_ALL)?;
            let sps_id = avcc.unused_id().or_fall_back(ENCODE_ALL)?;
            return Some((Self::H264(avcc), Head::H264 { sps_id }));
        }

        let is_hevc = matches!(&track.codec, b"hvc1" | b"hev1");
        let record = track.box_of_entry(*b"hvcC").filter(|_| is_hevc)?;
        let stream =
            ImageMetadata::of_bitstream("hevc", Some(record), keyframe, &mut parser_log::skipped);

        let hvcc = Hvcc::parse(record).filter(|hvcc| hvcc.has_free_id(keyframe));
        let block_size = hvcc.as_ref().and_then(|hvcc| hvcc.block_size(keyframe));
        let reason = match hvcc.zip(block_size) {
            _ if !installed::has(X265) => "the node lacks the GStreamer element x265enc",
            // The probe has inspected only the first frame.
            _ if !stream.is_plain() => {
                "dynamic metadata or a second layer starts within the stream"
            }
            None => "the stream's parameter sets can't be combined with others",
            Some((hvcc, block_size)) => {
                let head = HevcHead {
                    block_size,
                    max_kbps: hvcc.high_tier_kbps(),
                    preferred_transfer: stream.preferred_transfer,
                };
                return Some((Self::Hevc(hvcc), Head::Hevc(head)));
            }
        };
        parser_log::fell_back(ENCODE_ALL, &reason);
        None
    }

    /// The record for both parts, given that of the `head`. Also adapts `keyframe` to follow the head.
    fn joined(self, keyframe: &mut [u8], head: &[u8]) -> Option<Vec<u8>> {
        match self {
            Self::H264(avcc) => {
                let joined = Avcc::parse(head).and_then(|head| avcc.joined(&head));
                joined.or_fall_back(ENCODE_ALL)
            }
            Self::Hevc(hvcc) => {
                hevc::break_link(keyframe);
                hvcc.joined(keyframe, &Hvcc::parse(head)?)?.to_bytes()
            }
        }
    }
}

fn plan(task: &FileTask, head: Head) -> Result<Plan<'_>, Failure> {
    let (video, mut plan) = (&task.probe.video, Plan::new(task, None)?);
    if let Some(rate) = &mut plan.encoder.source_rate {
        rate.head = Some(head);
    }

    // x265 gets the decoded frames unchanged, with their range and before any crop or rotation.
    if let Head::Hevc(_) = head {
        plan.encoder.size = video.coded;
        plan.stage.settings = Settings::scale(colour::complete(video), video.coded, format(video));
    }
    Ok(plan)
}

/// The pixel format of an HEVC stream that can be smart rendered.
fn format(video: &VideoTrack) -> VideoFormat {
    match (video.bit_depth, video.chroma.as_str()) {
        (8, "4:2:0") => VideoFormat::I420,
        (8, _) => VideoFormat::Y42b,
        (_, "4:2:0") => VideoFormat::I42010le,
        _ => VideoFormat::I42210le,
    }
}
