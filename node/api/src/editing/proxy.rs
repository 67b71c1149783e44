//! Edit proxies and their relink reports.
//!
//! Serves `/api/v1/proxies` and `/api/v1/videos/{id}/proxies`.

use api_types::editing::proxy::{NewProxy, Proxies, Proxy, Report};
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::editing::file::Reference;
use catalog::editing::proxy::{CreateProxy, ProxyCommand};
use catalog::{Catalog, Command};
use media::interchange::relink;
use protocol::file::Output;
use protocol::id::{ProjectId, ProxyId, VideoId};
use protocol::preset::Preset;

use super::error::EditError;
use super::file::RenderedFile;
use crate::access::permissions::{Access, check_synced};
use crate::error::Error;
use crate::render::stalled;
use crate::server::extract::{Id, Json, Query};
use crate::server::idempotency_header::new_id;
use crate::server::wait::{self, Held, Wait};
use crate::state::Api;
use crate::view;

/// The default preset, used if neither the request nor the project specifies one.
const PRESET: &str = "prores-proxy";

/// Create an edit proxy
///
/// If a proxy with the same preset version already exists, that proxy is returned instead. If it is
/// `outdated` or has failed, it is rendered again.
#[utoipa::path(post, path = "/api/v1/videos/{id}/proxies", tag = "proxies",
    params(("id" = VideoId, Path)), request_body = NewProxy,
    responses(
        (status = 201, body = Proxy),
        (status = 200, body = Proxy, description = "The edit proxy already exists"),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem, description = "The preset does not support this source")))]
pub(crate) async fn make(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(video): Id<VideoId>,
    Json(new): Json<NewProxy>,
) -> Result<(StatusCode, Json<Proxy>), Error> {
    let (id, command) = api.catalog.read(|catalog| {
        let preset = checked_preset(catalog, &access, video, new.preset.as_deref())?;
        let known = catalog.proxy_with(video, &preset).map(|proxy| proxy.id);
        if let Some(id) = known.filter(|id| !catalog.needs_render(Reference::Proxy(*id))) {
            return Ok((id, None));
        }

        check_synced(catalog, video)?;
        let proxy = known.unwrap_or_else(|| ProxyId::from_uuid(new_id()));
        let command = match known {
            Some(_) => ProxyCommand::Render { proxy },
            None => ProxyCommand::Create(CreateProxy {
                proxy,
                video,
                preset: preset.name,
            }),
        };
        Ok::<_, Error>((proxy, Some(command)))
    })?;

    let status = match command {
        Some(ProxyCommand::Create(_)) => StatusCode::CREATED,
        _ => StatusCode::OK,
    };
    if let Some(command) = command {
        api.catalog.propose(caller, Command::Proxy(command)).await?;
    }
    Ok((status, Json(shown(&api, id)?)))
}

/// The preset for a new proxy, if it suits the video and the caller can download its files.
fn checked_preset(
    catalog: &Catalog,
    access: &Access,
    video: VideoId,
    name: Option<&str>,
) -> Result<Preset, Error> {
    let record = catalog
        .video(video)
        .ok_or_else(|| Error::video_not_found(video))?;
    let probe = record.probe.as_deref();
    let probe = probe.ok_or_else(|| EditError::no_probe(record))?;
    let preset = preset(catalog, name, Some(record.project))?;
    if preset.counts_as_original() {
        access.check(catalog, Permission::DownloadOriginal, video)?;
    }

    worker::jobs::file::check(probe, &Output::of_preset(&preset)).map_err(|error| {
        let reason = match error {
            worker::decode::elements::Error::Preset(reason) => reason,
            other => other.to_string(),
        };
        let name = &preset.name;
        let detail = format!("The preset {name:?} cannot be used for this video: {reason}.");
        Error::bad_request("preset_not_offered", detail)
    })?;
    Ok(preset)
}

/// Finds the preset called `name`. Without a name, falls back to the project's preset and then to
/// the default.
pub(crate) fn preset(
    catalog: &Catalog,
    name: Option<&str>,
    project: Option<ProjectId>,
) -> Result<Preset, Error> {
    let project = project.and_then(|project| catalog.project(project));
    let of_project = project.and_then(|project| project.preset.as_deref());
    let name = name.or(of_project).unwrap_or(PRESET);
    let preset = catalog.preset(name);
    preset.ok_or_else(|| Error::preset_not_found(name))
}

/// List the edit proxies of a video
#[utoipa::path(get, path = "/api/v1/videos/{id}/proxies", tag = "proxies",
    params(("id" = VideoId, Path)),
    responses((status = 200, body = Proxies), (status = 404, body = Problem)))]
pub(crate) async fn list(
    State(api): State<Api>,
    Id(video): Id<VideoId>,
) -> Result<Json<Proxies>, Error> {
    of_video(&api, video).map(Json)
}

pub(crate) fn of_video(api: &Api, video: VideoId) -> Result<Proxies, Error> {
    let figures = api.live.snapshot();
    api.catalog.read(|catalog| {
        if catalog.video(video).is_none() {
            return Err(Error::video_not_found(video));
        }
        let items: Vec<Proxy> = catalog
            .proxies_of_video(video)
            .map(|proxy| view::proxy(catalog, &figures, proxy))
            .collect();
        let total = items.len() as u64;
        Ok(Proxies { items, total })
    })
}

/// Get an edit proxy
#[utoipa::path(get, path = "/api/v1/proxies/{id}", tag = "proxies",
    params(("id" = ProxyId, Path), Wait),
    responses(
        (status = 200, body = Proxy, headers(("Reelmesh-Pending" = bool, description = "With `wait`: the render has not finished"))),
        (status = 404, body = Problem)))]
pub(crate) async fn one(
    State(api): State<Api>,
    Id(id): Id<ProxyId>,
    Query(wait): Query<Wait>,
) -> Result<Held<Proxy>, Error> {
    let hold = wait.hold(&api, wait::Subject::File(Reference::Proxy(id)))?;
    Ok((hold, Json(shown(&api, id)?)))
}

/// Delete an edit proxy and its file
#[utoipa::path(delete, path = "/api/v1/proxies/{id}", tag = "proxies",
    params(("id" = ProxyId, Path)),
    responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<ProxyId>,
) -> Result<StatusCode, Error> {
    shown(&api, id)?;
    api.catalog
        .propose(caller, Command::Proxy(ProxyCommand::Delete { proxy: id }))
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Download an edit proxy
#[utoipa::path(get, path = "/api/v1/proxies/{id}/download", tag = "proxies",
    params(("id" = ProxyId, Path), ("range" = Option<String>, Header, description = "A single byte range")),
    responses(
        (status = 200, content(("video/quicktime"), ("video/mp4")), headers(("Reelmesh-Outdated" = String, description = "Only for an outdated file: its `changed_inputs`, separated by commas"))),
        (status = 206, content(("video/quicktime"), ("video/mp4"))),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 416, body = Problem)))]
pub(crate) async fn download(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<ProxyId>,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let file = RenderedFile::of_proxy(&api, id).await?;
    let stem = api.catalog.read(|catalog| {
        if file.counts_as_original {
            access.check(catalog, Permission::DownloadOriginal, file.video)?;
        }
        let stem = catalog.video(file.video).map(|it| view::proxy_stem(it));
        stem.ok_or_else(|| Error::proxy_not_found(id))
    })?;
    file.download(&api, caller, &stem, &headers).await
}

/// Check whether NLEs will relink an edit proxy to its original
///
/// The report compares the analysis of both files. Every frame of a proxy is decoded before the
/// proxy counts as finished.
#[utoipa::path(get, path = "/api/v1/proxies/{id}/report", tag = "proxies",
    params(("id" = ProxyId, Path)),
    responses((status = 200, body = Report), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn report(
    State(api): State<Api>,
    Id(id): Id<ProxyId>,
) -> Result<Json<Report>, Error> {
    let manifest = RenderedFile::of_proxy(&api, id).await?.manifest;
    let rendered = manifest.proxy.ok_or_else(Error::object_not_found)?;
    let proxy = shown(&api, id)?;
    let video = api.catalog.read(|all| all.video(proxy.video_id).cloned());
    let video = video.ok_or_else(|| Error::proxy_not_found(id))?;
    let original = video.probe.as_deref();

    // An image sequence is relinked by its pattern.
    let original_name = match video.sequence() {
        Some(_) => video.filename.clone(),
        None => view::camera_name(&video),
    };
    let pair = relink::Pair {
        original: original.ok_or_else(|| Error::video_not_probed(video.id))?,
        original_name: &original_name,
        proxy: &rendered,
        proxy_name: &proxy.filename,
    };
    let rules = if proxy.slate {
        relink::rules_with_slate(&pair)
    } else {
        relink::rules(&pair)
    };
    Ok(Json(Report {
        proxy_id: id,
        editors: relink::editors(&rules),
        rules,
        original: original_name,
        proxy: proxy.filename,
    }))
}

fn shown(api: &Api, id: ProxyId) -> Result<Proxy, Error> {
    let figures = api.live.snapshot();
    let found = api.catalog.read(|catalog| {
        let proxy = catalog.proxy(id)?;
        Some((view::proxy(catalog, &figures, proxy), proxy.rendering))
    });
    let (mut proxy, rendering) = found.ok_or_else(|| Error::proxy_not_found(id))?;

    proxy.file.waiting_because = stalled::explain_files(api, rendering.as_slice());
    Ok(proxy)
}
