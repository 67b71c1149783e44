//! Serves `/api/v1/videos/{id}/markers/import`: imports an NLE's markers as comments.

use api_types::editing::marker_import::{ListedMarker, MarkerList, MarkerOutcome};
use api_types::problem::Problem;
use axum::extract::State;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::bulk_add::Addition;
use catalog::review::comment::{
    AUTHOR_MAX_CHARS, COMMENTS_PER_VIDEO_MAX, CreateComment, TEXT_MAX_CHARS,
};
use media::interchange;
use media::interchange::read::markers::{self, Video};
use node_base::runtime::blocking;
use protocol::id::{CommentId, VideoId};
use protocol::media::FrameRange;
use serde::Deserialize;
use uuid::Uuid;

use super::export::model;
use crate::error::Error;
use crate::review::comment;
use crate::route::ALREADY_IMPORTED;
use crate::server::extract::{Id, Json, Query};
use crate::state::Api;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ImportQuery {
    /// Only report which markers would be imported; don't create anything.
    #[serde(default)]
    dry_run: bool,
    /// The timeline's timecode at the first frame of the video. By default, it is taken from the
    /// marker list or from the video's timecode. 01:00:00:00 or 00:00:00:00 is used instead if more
    /// markers then fall within the video.
    #[serde(default)]
    start: Option<String>,
}

/// Import markers from an NLE
///
/// The body is a Resolve marker EDL, a Media Composer text file, a Premiere CSV, FCPXML, Final Cut
/// Pro 7 XML, or a table in the format of the `csv` export. Markers that the video already has are
/// not created again.
#[utoipa::path(post, path = "/api/v1/videos/{id}/markers/import", tag = "review",
    params(("id" = VideoId, Path), ImportQuery),
    request_body(content = String, content_type = "application/octet-stream"),
    responses(
        (status = 200, body = MarkerList),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem, description = "The body is not a marker list, or does not match the video")))]
pub(crate) async fn import(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<VideoId>,
    Query(how): Query<ImportQuery>,
    body: axum::body::Bytes,
) -> Result<Json<MarkerList>, Error> {
    let refused = |error: markers::Error| {
        let detail = format!("The marker file could not be imported: {error}.");
        Error::bad_request("bad_marker_list", detail)
    };
    let list = blocking(move || markers::parse(&body))
        .await
        .map_err(refused)?;
    let (source, mut known) = api.catalog.read(|catalog| {
        let source = model::source(catalog, id)?;
        let all = FrameRange {
            start: 0,
            end: u64::MAX,
        };
        Ok::<_, Error>((source, model::known(catalog, id, all)))
    })?;
    let video = Video {
        filename: &source.filename,
        clock: source.clock,
        has_timecode: source.timecode != interchange::TimecodeOrigin::None,
        frames: source.frames,
    };
    let placed = list.on(&video, how.start.as_deref()).map_err(refused)?;
    let length = placed.timeline_frames;
    let length = length.filter(|length| *length > 0 && *length != source.frames);
    let warning = length.map(|length| {
        format!(
            "The timeline is {length} frames long but the video is {}, so markers may be on the wrong frames.",
            source.frames
        )
    });
    let is_retry = !how.dry_run && api.catalog.is_retry();
    let mut commands = Vec::new();
    let placed_markers = list.markers.into_iter().zip(placed.frames);
    let listed = placed_markers.map(|(read, frames)| {
        let text = comment::text(&read.text);
        let frames = frames.map_err(|why| why.to_string()).and_then(|frames| {
            if text.chars().count() > TEXT_MAX_CHARS {
                return Err(format!(
                    "its text is longer than {TEXT_MAX_CHARS} characters"
                ));
            }
            if is_retry && !known.has(frames.start, &text) {
                return Err(ALREADY_IMPORTED.to_owned());
            }
            Ok(frames)
        });
        let outcome = match &frames {
            Err(_) => MarkerOutcome::Missed,
            Ok(frames) if known.has(frames.start, &text) => MarkerOutcome::Known,
            Ok(_) => MarkerOutcome::New,
        };
        if let (MarkerOutcome::New, Ok(frames)) = (outcome, &frames) {
            let author = read.author.trim().chars().take(AUTHOR_MAX_CHARS);
            let new = interchange::Marker {
                frames: *frames,
                colour: read.colour,
                text: text.clone(),
                author: author.collect(),
                resolved: false,
            };
            known.add(&new, &[]);
            commands.push(create(id, new));
        }
        let range: Option<FrameRange> = frames.as_ref().ok().copied();
        ListedMarker {
            text,
            outcome,
            reason: frames.err(),
            in_frame: range.map(|range| range.start),
            out_frame: range.map(|range| range.end),
        }
    });
    let listed: Vec<ListedMarker> = listed.collect();
    // The catalogue also checks this limit, but a dry run must report it too.
    let all = source.markers.len() + commands.len();
    if all > COMMENTS_PER_VIDEO_MAX {
        let detail = format!(
            "This import would give the video {all} comments, and the limit is {COMMENTS_PER_VIDEO_MAX}."
        );
        return Err(Error::bad_request("bad_marker_list", detail));
    }
    let new_markers = commands.len() as u64;
    if !how.dry_run {
        api.catalog
            .propose_difference(caller, vec![Command::Add(commands)])
            .await?;
    }
    Ok(Json(MarkerList {
        new_markers,
        start: placed.start.map(|start| start.to_string()),
        warnings: warning.into_iter().chain(list.encoding_warning).collect(),
        markers: listed,
    }))
}

fn create(video: VideoId, new: interchange::Marker) -> Addition {
    let create = CreateComment {
        comment: CommentId::from_uuid(Uuid::now_v7()),
        video,
        frames: new.frames,
        colour: new.colour,
        text: new.text,
        author: new.author,
        ..Default::default()
    };
    Addition::Comment(create, Vec::new())
}
