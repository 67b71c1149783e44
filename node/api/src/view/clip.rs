//! Converts subclips into response bodies.

use catalog::Catalog;
use catalog::editing::subclip::{self, Clip};
use catalog::render::generation::{Generation, UnitState};
use protocol::http as body;
use protocol::media::fallback::RenderPath;
use protocol::subclip::Clock;

use super::damage;
use super::job::job_permille;
use super::sequence::frame_number;
use super::video::{cdn_prefix, error, is_seekable, plays};
use crate::state::LiveStats;
use media::hls::names;

pub(crate) fn clip(
    catalog: &Catalog,
    figures: &LiveStats,
    clip: &Clip,
) -> body::editing::subclip::Clip {
    let video = catalog.video(clip.video);
    let probe = video.and_then(|video| video.probe.as_deref());
    let clock = probe.and_then(Clock::of);
    let timecode = |frame| clock.map(|clock| clock.at(frame).to_string());
    let seekable = video.filter(|video| is_seekable(catalog, video));
    let file = clip.rendered.and_then(|id| catalog.generation(id));
    let files: Option<&Generation> = file.map(AsRef::as_ref);
    let status = catalog.status_of_clip(clip);
    let job = clip
        .rendering
        .and_then(|id| catalog.job_of_clip(clip.video, id));
    body::editing::subclip::Clip {
        id: clip.id,
        video_id: clip.video,
        name: clip.name.clone(),
        mode: clip.mode,
        made_by: match file.map_or(RenderPath::Copy, |file| file.file_path()) {
            RenderPath::Copy => probe.map_or_else(String::new, |it| clip.mode.describe(&it.video)),
            path => format!(
                "All frames were {} as H.264, because a faster method would not have given the right frames.",
                path.describe()
            ),
        },
        status: clip_status(status),
        progress_permille: match status {
            subclip::Status::Ready => 1000,
            // Cap the progress at 999 until the file can be downloaded.
            _ => job.map_or(0, |job| job_permille(figures, job).min(999)),
        },
        in_frame: clip.frames.start,
        out_frame: clip.frames.end,
        in_frame_number: frame_number(video, clip.frames.start),
        out_frame_number: frame_number(video, clip.frames.end),
        in_timecode: timecode(clip.frames.start),
        out_timecode: timecode(clip.frames.end),
        duration_frames: clip.frames.len(),
        hls_url: seekable.and_then(|video| {
            let path = names::clip_master_url(clip.video, plays(catalog, video)?, clip.frames);
            Some(format!(
                "{}{path}",
                cdn_prefix(catalog, figures.location, video)
            ))
        }),
        size_bytes: file.map(|file| size_bytes(file)),
        created_at: clip.created_at,
        error: clip.failure.as_ref().map(error),
        warnings: video.map_or_else(Vec::new, |video| {
            damage::of_output(catalog, video, clip.frames, files.as_slice())
        }),
    }
}

const fn clip_status(status: subclip::Status) -> body::editing::subclip::ClipStatus {
    match status {
        subclip::Status::Virtual => body::editing::subclip::ClipStatus::Virtual,
        subclip::Status::Queued => body::editing::subclip::ClipStatus::Queued,
        subclip::Status::Rendering => body::editing::subclip::ClipStatus::Rendering,
        subclip::Status::Ready => body::editing::subclip::ClipStatus::Ready,
        subclip::Status::Failed => body::editing::subclip::ClipStatus::Failed,
    }
}

/// Total size of a generation's files.
pub(crate) fn size_bytes(generation: &Generation) -> u64 {
    let size = |state: &UnitState| match state {
        UnitState::Pending => 0,
        UnitState::Rendered { totals, .. } | UnitState::Published { totals } => totals.size_bytes,
    };
    generation.units.values().map(size).sum()
}
