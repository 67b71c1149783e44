//! Sets the colour transform for log footage, and serves LUTs as files.

use api_types::editing::colour_transform::{self as body, ChosenFor, ColourTransformChange};
use api_types::editing::file::Impact;
use api_types::problem::Problem;
use axum::extract::State;
use axum::response::Response;
use catalog::access::caller::Caller;
use catalog::editing::colour_transform::{ColourTransform, SetColourTransform, TransformScope};
use catalog::library::video::Video;
use catalog::{Catalog, Command};
use media::colour_transforms::curves;
use media::interchange::cube;
use node_base::runtime::blocking;
use node_render::colour_transform;
use protocol::id::VideoId;
use protocol::preset::{LUT_SIZE_MAX, Lut};
use serde::Deserialize;

use super::impact;
use crate::error::Error;
use crate::server::extract::{Id, Json, Query};
use crate::server::immutable;
use crate::state::Api;

const OFF: &str = "off";

/// Set the colour transform of a video
///
/// By default, log footage is displayed with the LUT for its log curve, if the file identifies the
/// curve. The setting applies to all viewers. A setting for the video overrides one for its camera,
/// which overrides one for its project. Rendered files with the previous LUT become outdated.
#[utoipa::path(put, path = "/api/v1/videos/{id}/look", operation_id = "choose_look", tag = "videos",
    params(("id" = VideoId, Path)), request_body = ColourTransformChange,
    responses((status = 200, body = Option<body::ColourTransform>), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn set_colour_transform(
    State(api): State<Api>,
    caller: Caller,
    Id(video): Id<VideoId>,
    Json(change): Json<ColourTransformChange>,
) -> Result<Json<Option<body::ColourTransform>>, Error> {
    let command = command(&api, video, &change)?;
    api.catalog.propose(caller, command).await?;
    let shown = api
        .catalog
        .read(|catalog| shown(catalog, catalog.video(video)?));
    Ok(Json(shown))
}

/// Count the rendered files that setting a colour transform would make outdated
#[utoipa::path(post, path = "/api/v1/videos/{id}/look/estimate", tag = "videos",
    params(("id" = VideoId, Path)), request_body = ColourTransformChange,
    responses((status = 200, body = Impact), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn estimate_look(
    State(api): State<Api>,
    caller: Caller,
    Id(video): Id<VideoId>,
    Json(change): Json<ColourTransformChange>,
) -> Result<Json<Impact>, Error> {
    let command = command(&api, video, &change)?;
    impact::of(&api, caller, vec![command]).await.map(Json)
}

fn command(api: &Api, video: VideoId, change: &ColourTransformChange) -> Result<Command, Error> {
    let transform = change.colour_transform.as_deref().map(read).transpose()?;
    let of = api.catalog.read(|catalog| {
        let found = catalog.video(video);
        let found = found.ok_or_else(|| Error::video_not_found(video))?;
        match change.chosen_for {
            ChosenFor::Video => Ok(TransformScope::Video(video)),
            ChosenFor::Project => Ok(TransformScope::Project(found.project)),
            ChosenFor::Camera => TransformScope::camera(found).ok_or_else(|| {
                let detail = "This video's metadata doesn't identify a camera. Set the LUT for the video or its project instead.";
                Error::bad_request("no_camera", detail)
            }),
        }
    })?;
    Ok(Command::SetColourTransform(SetColourTransform {
        of,
        colour_transform: transform,
    }))
}

fn read(text: &str) -> Result<ColourTransform, Error> {
    if text == OFF {
        return Ok(ColourTransform::Off);
    }
    if curves::find(text).is_some() {
        return Ok(ColourTransform::Curve(text.to_owned()));
    }
    text.parse().map(ColourTransform::Lut).map_err(|_| {
        let known: Vec<&str> = curves::ALL.iter().map(|curve| curve.name).collect();
        let detail = format!(
            "Unknown LUT {text:?}. Use `off`, the hash of an uploaded LUT, or one of {}.",
            known.join(", ")
        );
        Error::bad_request("bad_look", detail)
    })
}

/// The colour transform that applies to a video, and the scope in which it was set.
pub(crate) fn shown(catalog: &Catalog, video: &Video) -> Option<body::ColourTransform> {
    let grade = video.grade_before_lut();
    let only_grade = grade.map(|_| (ColourTransform::Off, None));
    let (transform, of) = catalog.colour_transform(video).or(only_grade)?;
    Some(body::ColourTransform {
        grade,
        source_colour: source_colour(video),
        colour_transform: match transform {
            ColourTransform::Off => OFF.to_owned(),
            ColourTransform::Curve(name) => name,
            ColourTransform::Lut(lut) => lut.to_string(),
        },
        chosen_for: of.map(|of| match of {
            TransformScope::Video(_) => ChosenFor::Video,
            TransformScope::Camera(_) => ChosenFor::Camera,
            TransformScope::Project(_) => ChosenFor::Project,
        }),
    })
}

/// How the original differs from its renditions; `None` if a player has nothing to undo.
pub(crate) fn source_colour(video: &Video) -> Option<body::SourceColour> {
    let track = &video.probe.as_deref()?.video;
    let (full_range, primaries) = (track.is_full_range(), track.wide_primaries());
    (full_range || primaries.is_some()).then_some(body::SourceColour {
        full_range,
        primaries,
    })
}

#[derive(Debug, Clone, Copy, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct Size {
    /// Maximum number of points per axis, from 2 to 65.
    #[serde(default)]
    points: Option<u8>,
    /// Whether the LUT of a log curve is for full-range footage, as a video's `source_colour` says.
    #[serde(default)]
    full_range: bool,
}

/// Download a LUT as a `.cube` file
///
/// You can also pass the name of a log curve, such as `s-log3`, to get a LUT that converts the
/// camera's gamut and curve to BT.709.
#[utoipa::path(get, path = "/api/v1/luts/{hash}", tag = "presets",
    params(("hash" = String, Path), Size),
    responses((status = 200, content_type = "text/plain"), (status = 404, body = Problem)))]
pub(crate) async fn lut(
    State(api): State<Api>,
    Id(name): Id<String>,
    Query(size): Query<Size>,
) -> Result<Response, Error> {
    send(&api, &name, size).await
}

pub(crate) async fn send(api: &Api, name: &str, size: Size) -> Result<Response, Error> {
    let not_found = || Error::lut_not_found(name);
    let saved = name.parse().ok().and_then(|hash| {
        let (lut, name) = api.catalog.read(|catalog| {
            Some((
                catalog.lut(hash)?.clone(),
                catalog.lut_name(hash)?.to_owned(),
            ))
        })?;
        Some(Lut {
            name,
            ..(*lut).clone()
        })
    });
    let curve = curves::find(name).map(|curve| curve.name);
    if saved.is_none() && curve.is_none() {
        return Err(not_found());
    }
    let points = size.points.unwrap_or(LUT_SIZE_MAX).min(LUT_SIZE_MAX);
    let written = blocking(move || {
        let lut = saved
            .as_ref()
            .or_else(|| colour_transform::of_curve(curve?))?;
        let text = cube::write(lut, points, size.full_range);
        Some((format!("{}.cube", lut.name), text))
    });
    let (filename, text) = written.await.ok_or_else(not_found)?;
    Ok(immutable::document(
        "text/plain; charset=utf-8",
        &filename,
        text,
    ))
}
