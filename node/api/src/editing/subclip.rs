//! Serves `/api/v1/clips` and `/api/v1/videos/{id}/clips`: subclips.

use api_types::editing::subclip::{NewSubclip, Subclip, SubclipChange};
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::{ChangeSubclip, CreateSubclip};
use catalog::editing::file::Reference;
use catalog::expectation::Subject;
use protocol::id::{SubclipId, VideoId};
use protocol::media::FrameRange;
use protocol::name::portable_name;

use super::file::RenderedFile;
use super::quality::{Choice, check_file, check_trim};
use super::source::checked_name;
pub(crate) use super::source::{Point, Source};
use crate::access::permissions::Access;
use crate::error::Error;
use crate::library::downloads::{frames, zip};
use crate::render::stalled;
use crate::server::expected_values::Expected;
use crate::server::extract::{Id, Json, Query};
use crate::server::idempotency_header::new_id;
use crate::server::wait::{self, Held, Wait};
use crate::state::Api;
use crate::transcript::quote;
use crate::view;
use crate::view::file::Files;

/// Create a subclip
#[utoipa::path(post, path = "/api/v1/videos/{id}/clips", tag = "clips",
    params(("id" = VideoId, Path)), request_body = NewSubclip,
    responses(
        (status = 201, body = Subclip),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn mark(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(video): Id<VideoId>,
    Json(new): Json<NewSubclip>,
) -> Result<(StatusCode, Json<Subclip>), Error> {
    let chosen = Choice::parse(new.mode, new.original_quality, new.preset.as_deref())?;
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
        Error::bad_subclip("clip_point_missing", detail)
    };
    let frames = source.checked(FrameRange {
        start: start.ok_or_else(|| missing("an in point"))?,
        end: end.ok_or_else(|| missing("an out point"))?,
    })?;
    let name = match &new.name {
        Some(name) => checked_name(name)?,
        None => source.name_at(frames.start),
    };
    let id = SubclipId::from_uuid(new_id());
    let mut commands = vec![Command::CreateSubclip(CreateSubclip {
        subclip: id,
        video,
        name,
        frames,
        mode: new.mode.unwrap_or_default(),
    })];

    let (choice, warning) = api.catalog.read(|catalog| match chosen {
        None if new.render => {
            let (choice, warning) = Choice::default_for(catalog, &access, video);
            (Some(choice), warning)
        }
        chosen => (chosen, None),
    });
    if let Some(choice) = choice {
        // A subclip plays in any mode, so that is only checked for a file.
        if new.render || !matches!(choice, Choice::Mode(_)) {
            api.catalog
                .read(|catalog| choice.check(catalog, &access, video))?;
        }
        commands.push(choice.command(id));
    }
    if new.render {
        commands.push(Command::RenderSubclip { subclip: id });
    }
    api.catalog.propose_all(caller, commands).await?;

    let mut subclip = shown(&api, id)?;
    subclip.file.warnings.extend(warning);
    Ok((StatusCode::CREATED, Json(subclip)))
}

/// Get a subclip
#[utoipa::path(get, path = "/api/v1/clips/{id}", tag = "clips",
    params(("id" = SubclipId, Path), Wait),
    responses(
        (status = 200, body = Subclip, headers(("Reelmesh-Pending" = bool, description = "With `wait`: the render has not finished"))),
        (status = 404, body = Problem)))]
pub(crate) async fn one(
    State(api): State<Api>,
    Id(id): Id<SubclipId>,
    Query(wait): Query<Wait>,
) -> Result<Held<Subclip>, Error> {
    let hold = wait.hold(&api, wait::Subject::File(Reference::Subclip(id)))?;
    Ok((hold, Json(shown(&api, id)?)))
}

/// Change a subclip
///
/// Changing its range or its format discards its rendered file. If that file counts as an original,
/// this needs the permission to download originals. If a trim removes words that the subclip is
/// named after, it is named after the remaining ones.
#[utoipa::path(patch, path = "/api/v1/clips/{id}", tag = "clips",
    params(("id" = SubclipId, Path), Expected), request_body = SubclipChange,
    responses((status = 200, body = Subclip), (status = 403, body = Problem), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<SubclipId>,
    Query(expected): Query<Expected>,
    Json(change): Json<SubclipChange>,
) -> Result<Json<Subclip>, Error> {
    let (video, old, old_name) = api.catalog.read(|catalog| {
        let subclip = catalog
            .subclip(id)
            .ok_or_else(|| Error::subclip_not_found(id))?;
        Ok::<_, Error>((subclip.video, subclip.frames, subclip.name.clone()))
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
    let name = match (&change.name, frames) {
        (Some(name), _) => Some(checked_name(name)?),
        (None, Some(new)) => match quote::after_trim(&api, video, &old_name, old, new).await? {
            Some(words) if words.is_empty() => api
                .catalog
                .read(|catalog| Some(quote::shortened(&catalog.video(video)?.stem()))),
            words => words,
        },
        (None, None) => None,
    };

    let preset = change.preset.as_deref();
    let choice = Choice::parse(change.mode, change.original_quality, preset)?;
    api.catalog.read(|catalog| {
        let subclip = catalog
            .subclip(id)
            .ok_or_else(|| Error::subclip_not_found(id))?;
        if frames.is_some_and(|new| new != subclip.frames) {
            check_trim(catalog, &access, subclip)?;
        }
        let choice = choice.as_ref();
        choice.map_or(Ok(()), |it| it.check_change(catalog, &access, subclip))
    })?;

    let quality = choice.filter(|choice| !matches!(choice, Choice::Mode(_)));
    let mut commands = vec![Command::ChangeSubclip(ChangeSubclip {
        subclip: id,
        name,
        frames,
        mode: change.mode.filter(|_| quality.is_none()),
    })];
    commands.extend(quality.map(|choice| choice.command(id)));
    let guarded = expected.guard([Subject::Frames(id)], commands);
    api.catalog.propose_all(caller, guarded).await?;
    shown(&api, id).map(Json)
}

/// Move a subclip to the trash, and delete its rendered file
#[utoipa::path(delete, path = "/api/v1/clips/{id}", tag = "clips",
    params(("id" = SubclipId, Path)),
    responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<SubclipId>,
) -> Result<StatusCode, Error> {
    shown(&api, id)?;
    api.catalog
        .propose(caller, Command::DeleteSubclip { subclip: id })
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Render a subclip to a file
///
/// A subclip that was saved without a format gets the original's quality. If you can't download
/// originals, it is encoded instead, and `warnings` says so. An `outdated` file is rendered again.
#[utoipa::path(post, path = "/api/v1/clips/{id}/render", tag = "clips",
    params(("id" = SubclipId, Path)),
    responses(
        (status = 202, body = Subclip, description = "The render is queued, running or finished"),
        (status = 404, body = Problem),
        (status = 422, body = Problem, description = "The source does not support this mode")))]
pub(crate) async fn render(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<SubclipId>,
) -> Result<(StatusCode, Json<Subclip>), Error> {
    let (mut commands, warning) = api.catalog.read(|catalog| {
        let subclip = catalog
            .subclip(id)
            .ok_or_else(|| Error::subclip_not_found(id))?;
        if catalog.awaits_format(subclip) {
            let (choice, warning) = Choice::default_for(catalog, &access, subclip.video);
            choice.check(catalog, &access, subclip.video)?;
            return Ok((vec![choice.command(id)], warning));
        }

        if subclip.quality.is_none() {
            Source::in_catalog(catalog, subclip.video)?.check_mode(subclip.mode)?;
        }
        check_file(catalog, &access, subclip)?;
        Ok::<_, Error>((Vec::new(), None))
    })?;
    commands.push(Command::RenderSubclip { subclip: id });
    api.catalog.propose_all(caller, commands).await?;

    let mut subclip = shown(&api, id)?;
    subclip.file.warnings.extend(warning);
    Ok((StatusCode::ACCEPTED, Json(subclip)))
}

/// Download a rendered subclip
///
/// With `needs_original_permission`, the file counts as an original, and is recorded in the audit
/// log like one. The original frames of an image sequence are a ZIP archive, without ranges.
#[utoipa::path(get, path = "/api/v1/clips/{id}/download", tag = "clips",
    params(("id" = SubclipId, Path), ("range" = Option<String>, Header, description = "A single byte range")),
    responses(
        (status = 200, content_type = "video/mp4", headers(("Reelmesh-Outdated" = String, description = "Only for an outdated file: its `changed_inputs`, separated by commas"))),
        (status = 206, content_type = "video/mp4"),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 416, body = Problem)))]
pub(crate) async fn download(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<SubclipId>,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let (subclip, is_original, generation) = api.catalog.read(|catalog| {
        let subclip = catalog
            .subclip(id)
            .ok_or_else(|| Error::subclip_not_found(id))?;
        check_file(catalog, &access, subclip)?;
        let generation = if catalog.is_original_frames(subclip) {
            None
        } else {
            Some(Files::of_subclip(catalog, subclip).download()?)
        };
        let is_original = catalog.counts_as_original(subclip);
        Ok::<_, Error>((subclip.clone(), is_original, generation))
    })?;

    let Some(generation) = generation else {
        let folder = portable_name(&subclip.name);
        let (_, frames) = frames::of_range(&api, subclip.video, subclip.frames, &folder).await?;
        return zip::send(&api, caller, &subclip.name, frames.into()).await;
    };
    let mut file = RenderedFile::open(&api, &generation).await?;
    file.counts_as_original = is_original;
    file.download(&api, caller, &subclip.name, &headers).await
}

pub(crate) fn shown(api: &Api, id: SubclipId) -> Result<Subclip, Error> {
    let figures = api.live.snapshot();
    let found = api.catalog.read(|catalog| {
        let subclip = catalog.subclip(id)?;
        Some((view::subclip(catalog, &figures, subclip), subclip.rendering))
    });
    let (mut subclip, rendering) = found.ok_or_else(|| Error::subclip_not_found(id))?;

    subclip.file.waiting_because = stalled::explain_files(api, rendering.as_slice());
    Ok(subclip)
}

impl Source {
    /// Looks up a video for a handler.
    pub(crate) fn of(api: &Api, video: VideoId) -> Result<Self, Error> {
        let source = api.catalog.read(|catalog| Self::in_catalog(catalog, video));
        Ok(source?)
    }
}
