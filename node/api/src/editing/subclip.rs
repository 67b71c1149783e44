//! Serves `/api/v1/clips` and `/api/v1/videos/{id}/clips`: subclips.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::{ChangeClip, CreateClip};
use catalog::expectation::Subject;
use protocol::http::editing::subclip::{Clip, ClipChange, NewClip};
use protocol::http::problem::Problem;
use protocol::id::{ClipId, VideoId};
use protocol::job::Unit;
use protocol::media::FrameRange;

use super::source::checked_name;
pub(crate) use super::source::{Point, Source};
use crate::error::Error;
use crate::server::expected_values::Expected;
use crate::server::extract::{Id, Json, Query};
use crate::server::idempotency_header::new_id;
use crate::server::immutable;
use crate::server::wait::{self, Held, Wait};
use crate::state::Api;
use crate::view;
use media::hls::manifest;
use media::hls::names;

/// Create a subclip
#[utoipa::path(post, path = "/api/v1/videos/{id}/clips", tag = "clips",
    params(("id" = VideoId, Path)), request_body = NewClip,
    responses(
        (status = 201, body = Clip),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn mark(
    State(api): State<Api>,
    caller: Caller,
    Id(video): Id<VideoId>,
    Json(new): Json<NewClip>,
) -> Result<(StatusCode, Json<Clip>), Error> {
    let source = Source::of(&api, video)?;
    let start = source.point(
        Point::In,
        new.in_frame,
        new.in_frame_number,
        new.in_timecode.as_deref(),
    )?;
    let end = source.point(
        Point::Out,
        new.out_frame,
        new.out_frame_number,
        new.out_timecode.as_deref(),
    )?;
    let missing = |name| {
        let detail = format!("A subclip needs {name}, as a frame number or a timecode.");
        Error::bad_clip("clip_point_missing", detail)
    };
    let frames = source.checked(FrameRange {
        start: start.ok_or_else(|| missing("an in point"))?,
        end: end.ok_or_else(|| missing("an out point"))?,
    })?;
    let name = match &new.name {
        Some(name) => checked_name(name)?,
        None => source.name_at(frames.start),
    };
    let id = ClipId::from_uuid(new_id());
    let mut commands = vec![Command::CreateClip(CreateClip {
        clip: id,
        video,
        name,
        frames,
        mode: new.mode,
    })];
    if new.render {
        source.check_mode(new.mode)?;
        commands.push(Command::RenderClip { clip: id });
    }
    api.catalog.propose_all(caller, commands).await?;
    shown(&api, id).map(|clip| (StatusCode::CREATED, Json(clip)))
}

/// Get a subclip
#[utoipa::path(get, path = "/api/v1/clips/{id}", tag = "clips",
    params(("id" = ClipId, Path), Wait),
    responses(
        (status = 200, body = Clip, headers(("Reelmesh-Pending" = bool, description = "With `wait`: the render has not finished"))),
        (status = 404, body = Problem)))]
pub(crate) async fn one(
    State(api): State<Api>,
    Id(id): Id<ClipId>,
    Query(wait): Query<Wait>,
) -> Result<Held<Clip>, Error> {
    let hold = wait.hold(&api, wait::Subject::Clip(id))?;
    Ok((hold, Json(shown(&api, id)?)))
}

/// Change a subclip
///
/// Changing its range or mode discards its rendered file.
#[utoipa::path(patch, path = "/api/v1/clips/{id}", tag = "clips",
    params(("id" = ClipId, Path), Expected), request_body = ClipChange,
    responses((status = 200, body = Clip), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<ClipId>,
    Query(expected): Query<Expected>,
    Json(change): Json<ClipChange>,
) -> Result<Json<Clip>, Error> {
    let (video, old) = api.catalog.read(|catalog| {
        let clip = catalog.clip(id).ok_or_else(|| Error::clip_not_found(id))?;
        Ok::<_, Error>((clip.video, clip.frames))
    })?;
    let source = Source::of(&api, video)?;
    let start = source.point(
        Point::In,
        change.in_frame,
        change.in_frame_number,
        change.in_timecode.as_deref(),
    )?;
    let end = source.point(
        Point::Out,
        change.out_frame,
        change.out_frame_number,
        change.out_timecode.as_deref(),
    )?;
    let frames = match (start, end) {
        (None, None) => None,
        (start, end) => Some(source.checked(FrameRange {
            start: start.unwrap_or(old.start),
            end: end.unwrap_or(old.end),
        })?),
    };
    let command = Command::ChangeClip(ChangeClip {
        clip: id,
        name: change.name.as_deref().map(checked_name).transpose()?,
        frames,
        mode: change.mode,
    });
    let guarded = expected.guard([Subject::Frames(id)], [command]);
    api.catalog.propose_all(caller, guarded).await?;
    shown(&api, id).map(Json)
}

/// Move a subclip to the trash, and delete its rendered file
#[utoipa::path(delete, path = "/api/v1/clips/{id}", tag = "clips",
    params(("id" = ClipId, Path)),
    responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<ClipId>,
) -> Result<StatusCode, Error> {
    shown(&api, id)?;
    api.catalog
        .propose(caller, Command::DeleteClip { clip: id })
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Render a subclip to a file
#[utoipa::path(post, path = "/api/v1/clips/{id}/render", tag = "clips",
    params(("id" = ClipId, Path)),
    responses(
        (status = 202, body = Clip, description = "The render is queued, running or finished"),
        (status = 404, body = Problem),
        (status = 422, body = Problem, description = "The source does not support this mode")))]
pub(crate) async fn render(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<ClipId>,
) -> Result<(StatusCode, Json<Clip>), Error> {
    let (video, mode) = api.catalog.read(|catalog| {
        let clip = catalog.clip(id).ok_or_else(|| Error::clip_not_found(id))?;
        Ok::<_, Error>((clip.video, clip.mode))
    })?;
    Source::of(&api, video)?.check_mode(mode)?;
    api.catalog
        .propose(caller, Command::RenderClip { clip: id })
        .await?;
    shown(&api, id).map(|clip| (StatusCode::ACCEPTED, Json(clip)))
}

/// Download a rendered subclip
#[utoipa::path(get, path = "/api/v1/clips/{id}/download", tag = "clips",
    params(("id" = ClipId, Path), ("range" = Option<String>, Header, description = "A single byte range")),
    responses(
        (status = 200, content_type = "video/mp4"),
        (status = 206, content_type = "video/mp4"),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 416, body = Problem)))]
pub(crate) async fn download(
    State(api): State<Api>,
    Id(id): Id<ClipId>,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let (video, generation, name) = api.catalog.read(|catalog| {
        let clip = catalog.clip(id).ok_or_else(|| Error::clip_not_found(id))?;
        let generation = clip
            .rendered
            .ok_or_else(|| Error::clip_not_rendered(id, catalog.status_of_clip(clip)))?;
        Ok::<_, Error>((clip.video, generation, clip.name.clone()))
    })?;
    let key = names::key(video, generation, &names::unit_manifest(Unit::Clip));
    let bytes = api.edge.get(&key).await?;
    let manifest = manifest::parse(Unit::Clip, &bytes)
        .map_err(|error| Error::internal("read the subclip's manifest", &error))?;
    let file = manifest.clip.ok_or_else(Error::object_not_found)?;
    let key = names::key(video, generation, &file.name);
    let (_, ending) = file.name.rsplit_once('.').unwrap_or_default();
    immutable::file(&api, &headers, &key, &file, &format!("{name}.{ending}")).await
}

pub(crate) fn shown(api: &Api, id: ClipId) -> Result<Clip, Error> {
    let figures = api.live.snapshot();
    api.catalog.read(|catalog| {
        let clip = catalog.clip(id).ok_or_else(|| Error::clip_not_found(id))?;
        Ok(view::clip(catalog, &figures, clip))
    })
}

impl Source {
    /// Looks up a video for a handler.
    pub(crate) fn of(api: &Api, video: VideoId) -> Result<Self, Error> {
        let source = api.catalog.read(|catalog| Self::in_catalog(catalog, video));
        Ok(source?)
    }
}
