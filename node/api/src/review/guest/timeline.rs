//! Presents a string-out or a restricted subclip to guests as if it were one video.
//!
//! Guests get only the files that were rendered from the included frames, and never a source's ID.

use std::collections::BTreeSet;

use api_types::library::video::{Thumbnail, VideoStatus};
use api_types::problem::Problem;
use api_types::review::review_link::{self as body, NewGuestComment};
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use catalog::Catalog;
use catalog::editing::stringout::render::{RenderState, Rendered};
use catalog::editing::stringout::timeline::{Timeline, TimelineId};
use catalog::review::comment::Comment;
use protocol::id::VideoId;
use protocol::media::{FrameRange, Resolution};
use protocol::review_link::Download;
use protocol::subclip::Clock;

use super::letterbox::Letterbox;
use super::link::Guest;
use super::view;
use crate::error::Error;
use crate::playback::{self, hls_subtitles};
use crate::state::Api;
use crate::view::stringout::record_clock;

const POSTER_WIDTH: u32 = 640;

/// Get a playlist, a segment or the poster of a string-out or a restricted subclip
///
/// The URLs are in the link's contents. They stop working when the frames change.
#[utoipa::path(get, path = "/r/{link}/videos/{video}/stream/{render}/{name}", tag = "guests",
    params(("link" = String, Path), ("video" = VideoId, Path), ("render" = String, Path), ("name" = String, Path)),
    responses((status = 200, content_type = "application/octet-stream"), (status = 404, body = Problem)))]
pub(super) async fn stream_timeline(
    State(api): State<Api>,
    guest: Guest,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let (key, name): (String, String) = (guest.named("render")?, guest.named("name")?);
    let timeline = guest.timeline(&api).ok_or_else(Error::object_not_found)?;
    let rendered = rendered(&api, &timeline).filter(|it| it.key.to_string() == key);
    let rendered = rendered.ok_or_else(Error::object_not_found)?;
    if hls_subtitles::handles(&name) {
        let served = hls_subtitles::of_timeline(&api, timeline, &rendered, &name, &headers);
        return Box::pin(served).await;
    }
    playback::timeline::serve(&api, &rendered, &name, &headers).await
}

pub(super) fn rendered(api: &Api, timeline: &Timeline) -> Option<Rendered> {
    api.catalog.read(|catalog| catalog.rendered(timeline))
}

impl Guest {
    /// The timeline in the request path, if it names one instead of a video.
    pub(super) fn timeline(&self, api: &Api) -> Option<Timeline> {
        let id = self.named("video").ok()?;
        api.catalog
            .read(|catalog| catalog.shared_timeline(&self.review_link, id))
    }

    /// Whether the link offers a timeline's MP4. It replaces a restricted subclip's own file, which
    /// can contain hidden frames before the in point.
    pub(super) fn can_download(&self, id: TimelineId) -> bool {
        self.review_link.options.offers_mp4
            || (matches!(id, TimelineId::Subclip(_))
                && self.review_link.downloads.contains(&Download::Subclip))
    }
}

/// The video of a restricted subclip; `None` for a string-out.
fn subclip_video(timeline: &Timeline) -> Option<VideoId> {
    let source = timeline.sources().next()?;
    matches!(timeline.id, TimelineId::Subclip(_)).then_some(source.video)
}

pub(super) fn video(catalog: &Catalog, guest: &Guest, timeline: &Timeline) -> body::ReviewVideo {
    let id = timeline.id.for_guests();
    let (status, progress_permille, key) = match catalog.render_state(timeline) {
        RenderState::Ready(rendered) => (VideoStatus::Ready, 1000, Some(rendered.key)),
        RenderState::Incomplete { permille, .. } => (VideoStatus::Rendering, permille, None),
        RenderState::Failed(_) => (VideoStatus::Failed, 0, None),
    };
    let url = |name| key.map(|key| format!("{}/videos/{id}/stream/{key}/{name}", guest.path));
    let size = timeline.format.size;
    let sources: BTreeSet<VideoId> = timeline.sources().map(|it| it.video).collect();
    // An edit moves the subtitles.
    let transcripts_revision = crate::transcript::revision(catalog, sources.iter().copied())
        .map(|revision| format!("{revision}-{}", timeline.revision().short()));
    let comments = sources
        .into_iter()
        .flat_map(|it| catalog.comments_of_video(it));
    let comments = comments.filter_map(|it| comment(catalog, guest, timeline, it));
    let mut comments: Vec<_> = comments.collect();
    comments.sort_by_key(|it| (it.in_frame, it.created_at, it.id));
    let items = timeline.items.iter().map(|item| body::ReviewTimelineItem {
        name: item.source.as_ref().map(|it| it.name.clone()),
        start_frame: item.record.start,
        duration_frames: item.record.len(),
    });
    let is_stringout = matches!(timeline.id, TimelineId::Stringout(_));
    body::ReviewVideo {
        id,
        filename: timeline.name.clone(),
        status,
        duration_frames: Some(timeline.frames()),
        frame_rate: Some(timeline.format.rate),
        start_timecode: timecode(catalog, timeline, 0),
        width: Some(size.width),
        height: Some(size.height),
        log: None,
        colour_transform: None,
        first_frame_number: None,
        sequence: None,
        generation: None,
        hls_url: url("master.m3u8"),
        seekable: key.is_some(),
        sprites_url: None,
        peaks_url: None,
        renew_at: None,
        thumbnails: url("poster.jpg").map_or_else(Vec::new, |url| vec![poster(url, size)]),
        subclip: None,
        version: 1,
        versions: 1,
        comments,
        approvals: view::approvals(catalog, guest, id),
        files: Vec::new(),
        is_mp4_pending: false,
        mp4_url: (key.is_some() && guest.can_download(timeline.id)).then(|| guest.mp4_url(id)),
        timeline: Some(body::ReviewTimeline {
            is_stringout,
            can_approve: is_stringout && guest.review_link.approves_stringouts,
            start_timecode: is_stringout
                .then(|| record_clock(catalog, timeline).start().to_string()),
            revision: timeline.revision().to_string(),
            progress_permille,
            items: items.collect(),
        }),
        transcripts_revision,
    }
}

/// A source's comment at its position on the timeline. `None` if it is hidden, or on frames that
/// aren't included.
pub(super) fn comment(
    catalog: &Catalog,
    guest: &Guest,
    timeline: &Timeline,
    comment: &Comment,
) -> Option<body::SharedComment> {
    let comment = Some(comment).filter(|it| catalog.shares_thread(&guest.review_link, it))?;
    let frames = timeline.locate(comment.video, comment.frames)?;
    let letterbox = letterbox(catalog, timeline, comment.video);
    let mut shown = view::shared_comment(catalog, guest, comment);
    for stroke in &mut shown.strokes {
        letterbox.to_frame(&mut stroke.points);
    }
    Some(body::SharedComment {
        in_frame: frames.start,
        out_frame: frames.end,
        in_frame_number: None,
        out_frame_number: None,
        in_timecode: timecode(catalog, timeline, frames.start),
        out_timecode: timecode(catalog, timeline, frames.end),
        carried_from_version: None,
        ..shown
    })
}

/// Returns the source frames of a new comment, and moves its drawings onto the source's frame.
pub(super) fn source_range(
    catalog: &Catalog,
    timeline: &Timeline,
    new: &mut NewGuestComment,
) -> Result<(VideoId, FrameRange), Error> {
    if new
        .revision
        .as_ref()
        .is_some_and(|it| *it != timeline.revision().to_string())
    {
        let detail = "The video was edited while you were writing. Check the frame, and send the comment again.";
        return Err(Error::conflict("timeline_changed", detail));
    }
    let start = new
        .in_frame
        .ok_or_else(|| Error::bad_request("marker_point_missing", "A comment needs `in_frame`."))?;
    let end = new.out_frame.unwrap_or(start);
    let (video, frames) = timeline
        .to_source(FrameRange { start, end })
        .ok_or_else(|| {
            let detail = "There is no video at this frame. Comment on another frame.";
            Error::bad_subclip("frame_in_gap", detail)
        })?;
    let letterbox = letterbox(catalog, timeline, video);
    for stroke in &mut new.strokes {
        letterbox.to_source(&mut stroke.points);
    }
    Ok((video, frames))
}

pub(super) fn letterbox(catalog: &Catalog, timeline: &Timeline, video: VideoId) -> Letterbox {
    let probe = catalog.video(video).and_then(|it| it.probe.as_deref());
    let frame = timeline.format.size;
    Letterbox::new(probe.map_or(frame, |it| it.video.display), frame)
}

/// The source timecode of a subclip's frame. A string-out has only a record timecode.
fn timecode(catalog: &Catalog, timeline: &Timeline, frame: u64) -> Option<String> {
    let video = catalog.video(subclip_video(timeline)?)?;
    let conform = timeline.sources().next()?.conform;
    let clock = Clock::of(video.probe.as_deref()?)?;
    (conform.rate == conform.source_rate)
        .then(|| clock.at(conform.source.start + frame).to_string())
}

fn poster(url: String, size: Resolution) -> Thumbnail {
    let width = size.width.min(POSTER_WIDTH);
    Thumbnail {
        size: format!("{POSTER_WIDTH}w"),
        webp_url: url.clone(),
        url,
        width,
        height: size.height * width / size.width,
    }
}
