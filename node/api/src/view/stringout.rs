//! Converts string-outs into response bodies.

use std::collections::BTreeSet;

use api_types::editing::file::{FileState, FileStatus};
use api_types::editing::stringout as body;
use catalog::Catalog;
use catalog::editing::stringout::Stringout;
use catalog::editing::stringout::render::RenderState;
use catalog::editing::stringout::timeline::{ItemSource, Timeline, TimelineId};
use media::interchange;
use protocol::media::audio_roles::AudioSource;
use protocol::stringout::ItemKind;
use protocol::subclip::Clock;

use super::damage;
use super::stills::thumbnails;
use super::video::{error, stored};
use crate::editing::stringout::audio;
use crate::playback::hls_audio_sync::peaks_url;

/// The record timecode of a string-out. Every displayed position uses it, so that it matches the
/// exports.
pub(crate) fn record_clock(catalog: &Catalog, timeline: &Timeline) -> Clock {
    let clock = |source: &ItemSource| Clock::of(catalog.video(source.video)?.probe.as_deref()?);
    let videos = timeline.sources().filter(|it| it.kind == ItemKind::Video);
    interchange::Stringout::clock(timeline.format.rate, videos.filter_map(clock))
}

/// A string-out without its items. `needed` are the timelines that the leader renders.
pub(crate) fn summary(
    catalog: &Catalog,
    stringout: &Stringout,
    needed: &BTreeSet<TimelineId>,
) -> body::Stringout {
    let timeline = catalog.timeline_of(stringout);
    let state = catalog.render_state(&timeline);
    let warnings = match &state {
        RenderState::Ready(rendered) => damage::of_timeline(catalog, &timeline, &rendered.pieces),
        _ => damage::of_timeline(catalog, &timeline, &[]),
    };
    let (status, progress_permille, error) = match state {
        RenderState::Ready(_) => (FileStatus::Ready, 1000, None),
        _ if !needed.contains(&timeline.id) => (FileStatus::Virtual, 0, None),
        RenderState::Failed(failure) => (FileStatus::Failed, 0, Some(error(&failure))),
        RenderState::Incomplete {
            permille: 0,
            is_running: false,
        } => (FileStatus::Queued, 0, None),
        RenderState::Incomplete { permille, .. } => (FileStatus::Rendering, permille, None),
    };
    let first = timeline.sources().find(|it| it.kind != ItemKind::Audio);
    let first = first.and_then(|it| catalog.video(it.video));
    body::Stringout {
        id: stringout.id,
        name: stringout.name.clone(),
        project: stringout.project,
        frame_rate: timeline.format.rate,
        size: timeline.format.size,
        start_timecode: record_clock(catalog, &timeline).start().to_string(),
        duration_frames: timeline.frames(),
        item_count: timeline.items.len() as u64,
        gap_count: (timeline.items.len() - timeline.sources().count()) as u64,
        is_shared: catalog.is_stringout_shared(stringout.id),
        approvals: super::approvals(catalog, timeline.id.for_guests()),
        private: catalog.is_playback_private(),
        items: Vec::new(),
        cut_comments: Vec::new(),
        revision: String::new(),
        thumbnails: first.map_or_else(Vec::new, |video| thumbnails(catalog, video)),
        file: FileState {
            status,
            progress_permille,
            error,
            warnings,
            ..FileState::default()
        },
        created_at: stringout.created_at,
        updated_at: stringout.updated_at,
        deleted_at: stringout.trashed.map(|it| it.deleted_at),
        kept_until: stringout
            .trashed
            .map(|trashed| catalog.deadline(trashed.deleted_at, trashed.kept_until)),
    }
}

pub(crate) fn with_items(catalog: &Catalog, stringout: &Stringout) -> body::Stringout {
    let timeline = catalog.timeline_of(stringout);
    let cut_comments = catalog
        .cut_comments(stringout, &timeline)
        .into_iter()
        .filter_map(|comment| {
            Some(body::CutComment {
                id: comment.id,
                video_id: comment.video,
                filename: catalog.video(comment.video)?.filename.clone(),
            })
        })
        .collect();

    let videos = timeline.sources().filter(|it| it.kind == ItemKind::Video);
    let videos = videos.filter_map(|source| catalog.video(source.video));
    let format = super::format::of_stringout(videos.map(AsRef::as_ref));

    let items = timeline.items.into_iter();
    let items = items.map(|item| body::StringoutItem {
        id: item.id,
        start_frame: item.record.start,
        duration_frames: item.record.len(),
        source: item.source.and_then(|it| source(catalog, it)),
    });
    let mut summary = summary(catalog, stringout, &catalog.needed_timelines(catalog.at()));
    summary.file.format = format;
    body::Stringout {
        items: items.collect(),
        cut_comments,
        revision: stringout.revision(),
        ..summary
    }
}

fn source(catalog: &Catalog, source: ItemSource) -> Option<body::StringoutSource> {
    let video = catalog.video(source.video)?;
    let probe = video.probe.as_deref()?;
    let clock = Clock::of(probe);
    let timecode = |frame| clock.map(|clock| clock.at(frame).to_string());
    let (conform, versions) = (source.conform, catalog.versions(video.id));
    let comments = catalog.comments_in(video.id, conform.source);
    let is_audio = source.kind == ItemKind::Audio;
    let audio_rendition = audio::rendition(catalog, &source);
    Some(body::StringoutSource {
        video_id: video.id,
        filename: video.filename.clone(),
        name: source.name,
        frame_rate: probe.video.frame_rate,
        video_frames: probe.video.frames,
        in_frame: conform.source.start,
        out_frame: conform.source.end,
        in_timecode: timecode(conform.source.start),
        out_timecode: timecode(conform.source.end),
        hold_frames: (source.kind == ItemKind::Still).then(|| conform.frames()),
        is_audio,
        audio_track: source
            .audio
            .map_or_else(|| body::DEFAULT_AUDIO.to_owned(), AudioSource::notation),
        audio_channels: audio::channels(catalog, video.id),
        audio_rendition,
        follow_newest: source.follows_newest,
        version: versions.iter().take_while(|id| **id != video.id).count() as u64 + 1,
        versions: versions.len() as u64,
        comments: comments.count() as u64,
        thumbnail: thumbnails(catalog, video).into_iter().find(|_| !is_audio),
        peaks_url: stored(catalog, video).and_then(|it| peaks_url(catalog, video.id, it)),
    })
}
