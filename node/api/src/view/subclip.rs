//! Converts subclips into response bodies.

use api_types as body;
use api_types::editing::file::FileStatus;
use api_types::editing::format::OutputFormat;
use catalog::Catalog;
use catalog::editing::subclip::Subclip;
use catalog::library::video::Video;
use catalog::render::generation::Generation;
use media::hls::names;
use protocol::file::{CopyMode, Output};
use protocol::media::fallback::RenderPath;
use protocol::media::probe::Probe;
use protocol::subclip::{Clock, Method, Quality};
use worker::jobs::file::{self, method::predict};

use super::file::Files;
use super::format;
use super::sequence::frame_number;
use super::video::{cdn_prefix, is_seekable, plays};
use crate::state::LiveStats;

pub(crate) fn subclip(
    catalog: &Catalog,
    figures: &LiveStats,
    subclip: &Subclip,
) -> body::editing::subclip::Subclip {
    let video = catalog.video(subclip.video);
    let probe = video.and_then(|video| video.probe.as_deref());
    let clock = probe.and_then(Clock::of);
    let timecode = |frame| clock.map(|clock| clock.at(frame).to_string());
    let seekable = video.filter(|video| is_seekable(catalog, video));
    let files = Files::of_subclip(catalog, subclip);

    let has_original = video.is_some_and(|video| video.shown_from.is_none());
    let by_default = (has_original && catalog.awaits_format(subclip)).then(|| Subclip {
        quality: Some(Quality::Original),
        ..subclip.clone()
    });
    let predicted = by_default.as_ref().unwrap_or(subclip);

    let mut file = files.state(figures);
    file.format = video.and_then(|video| output_format(catalog, video, predicted, files.finished));
    // A subclip that only plays has lost nothing yet.
    if file.status != FileStatus::Virtual {
        let loss = file.format.as_ref().and_then(|it| it.warning.clone());
        file.warnings.extend(loss);
    }

    body::editing::subclip::Subclip {
        id: subclip.id,
        video_id: subclip.video,
        name: subclip.name.clone(),
        mode: subclip.mode,
        original_quality: subclip.has_original_quality(),
        needs_original_permission: catalog.counts_as_original(subclip),
        preset: subclip.preset().map(|preset| preset.name.clone()),
        made_by: video.map_or_else(String::new, |video| {
            made_by(video, predicted, files.finished)
        }),
        in_frame: subclip.frames.start,
        out_frame: subclip.frames.end,
        in_frame_number: frame_number(video, subclip.frames.start),
        out_frame_number: frame_number(video, subclip.frames.end),
        in_timecode: timecode(subclip.frames.start),
        out_timecode: timecode(subclip.frames.end),
        duration_frames: subclip.frames.len(),
        hls_url: seekable.and_then(|video| {
            let path =
                names::subclip_master_url(subclip.video, plays(catalog, video)?, subclip.frames);
            Some(format!(
                "{}{path}",
                cdn_prefix(catalog, figures.location, video)
            ))
        }),
        created_at: subclip.created_at,
        file,
    }
}

/// How the video of a subclip's `file` was made, or would be made if it has none.
fn method(probe: &Probe, subclip: &Subclip, file: Option<&Generation>) -> Method {
    if let Some(method) = file.and_then(Generation::file_method) {
        return method;
    }
    let output = match &subclip.quality {
        Some(Quality::Original) => Output::Copy(CopyMode::Original),
        Some(Quality::Preset(preset)) => return Method::Encode(preset.codec),
        // The file is from a format level that records only its fallback.
        None if file.is_some_and(|file| file.file_path() != RenderPath::Copy) => Output::H264,
        None => Output::of_mode(subclip.mode),
    };
    predict(probe, subclip.frames, &output)
}

fn output_format(
    catalog: &Catalog,
    video: &Video,
    subclip: &Subclip,
    file: Option<&Generation>,
) -> Option<OutputFormat> {
    let probe = video.probe.as_deref()?;
    let method = method(probe, subclip, file);
    match &subclip.quality {
        Some(Quality::Original) if video.sequence().is_some() => format::of_original(video),
        Some(Quality::Original) => format::of_subclip(catalog, video, None, method),
        Some(Quality::Preset(preset)) => format::of_range(video, preset),
        None => {
            file::check(probe, &Output::of_mode(subclip.mode)).ok()?;
            format::of_subclip(catalog, video, Some(subclip.mode), method)
        }
    }
}

fn made_by(video: &Video, subclip: &Subclip, file: Option<&Generation>) -> String {
    let Some(probe) = video.probe.as_deref() else {
        return String::new();
    };
    if probe.is_audio() {
        return "The audio is saved as a sample-accurate WAV file.".to_owned();
    }
    if subclip.has_original_quality() && video.sequence().is_some() {
        return "The original frames are downloaded as they are.".to_owned();
    }

    let mode = subclip.quality.is_none().then_some(subclip.mode);
    let path = file.map_or(RenderPath::Copy, Generation::file_path);
    match method(probe, subclip, file) {
        Method::H264 if path != RenderPath::Copy => format!(
            "All frames were {} as H.264, because a faster method would not have given the right frames.",
            path.describe()
        ),
        method => method.describe(mode, &probe.video),
    }
}
