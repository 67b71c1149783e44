//! Edit proxies and their relink reports.
//!
//! Serves `/api/v1/proxies` and `/api/v1/videos/{id}/proxies`.

use std::sync::Arc;

use api_types::editing::proxy::{NewProxy, Proxies, Proxy, Report};
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::editing::proxy::{CreateProxy, ProxyCommand};
use catalog::{Catalog, Command};
use node_storage::origin::key_of;
use protocol::id::{ProjectId, ProxyId, VideoId};
use protocol::job::Unit;
use protocol::media::manifest;
use protocol::media::probe::Probe;
use protocol::preset::Preset;

use super::error::EditError;
use crate::access::permissions::Access;
use crate::access::permissions::check_synced;
use crate::error::Error;
use crate::library::original;
use crate::render::stalled;
use crate::server::extract::{Id, Json, Query};
use crate::server::idempotency_header::new_id;
use crate::server::immutable;
use crate::server::wait::{self, Held, Wait};
use crate::state::Api;
use crate::view;
use media::hls::manifest as parsed;
use media::hls::names;
use media::interchange::relink;

/// The default preset, used if neither the request nor the project specifies one.
const PRESET: &str = "prores-proxy";

/// Create an edit proxy
///
/// If a proxy with the same preset version already exists or is being rendered, that proxy is
/// returned instead, unless it is `outdated`.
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
    let known = api.catalog.read(|catalog| {
        let record = catalog
            .video(video)
            .ok_or_else(|| Error::video_not_found(video))?;
        let probe = record.probe.as_deref();
        let probe = probe.ok_or_else(|| EditError::no_probe(record))?;
        let preset = preset(catalog, new.preset.as_deref(), Some(record.project))?;
        if preset.counts_as_original() {
            access.check(catalog, Permission::DownloadOriginal, video)?;
        }

        // Validate the preset for this video before a job is queued.
        let lut = preset.lut.and_then(|lut| catalog.lut(lut));
        worker::jobs::proxy::pipeline::task(probe, &preset, lut.map(AsRef::as_ref), 1).map_err(
            |error| {
                let reason = match error {
                    worker::decode::elements::Error::Preset(reason) => reason,
                    other => other.to_string(),
                };
                let detail = format!(
                    "The preset {:?} cannot be used for this video: {reason}.",
                    preset.name
                );
                Error::bad_request("preset_not_offered", detail)
            },
        )?;
        let mut proxies = catalog.proxies_of_video(video);
        let same = proxies.find(|proxy| catalog.is_proxy_current(proxy, &preset));
        Ok::<_, Error>((same.map(|proxy| proxy.id), preset.name))
    })?;
    let (known, preset) = known;
    if let Some(known) = known {
        return shown(&api, known).map(|proxy| (StatusCode::OK, Json(proxy)));
    }
    api.catalog.read(|catalog| check_synced(catalog, video))?;

    let id = ProxyId::from_uuid(new_id());
    let command = Command::Proxy(ProxyCommand::Create(CreateProxy {
        proxy: id,
        video,
        preset,
    }));
    api.catalog.propose(caller, command).await?;
    shown(&api, id).map(|proxy| (StatusCode::CREATED, Json(proxy)))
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
    let hold = wait.hold(&api, wait::Subject::Proxy(id))?;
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
        (status = 200, content(("video/quicktime"), ("video/mp4"))),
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
    let made = RenderedProxy::of(&api, id).await?;
    if made.counts_as_original {
        let permission = Permission::DownloadOriginal;
        api.catalog
            .read(|catalog| access.check(catalog, permission, made.video))?;
    }

    let response = made.send(&api, &headers).await?;
    if made.counts_as_original && response.status().is_success() {
        original::record_download(&api, caller, made.video, &headers).await?;
    }
    Ok(response)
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
    let made = RenderedProxy::of(&api, id).await?;
    let pair = relink::Pair {
        original: &made.original,
        original_name: &made.filename,
        proxy: &made.proxy,
        proxy_name: &made.name,
    };
    let rules = if made.has_slate {
        relink::rules_with_slate(&pair)
    } else {
        relink::rules(&pair)
    };
    Ok(Json(Report {
        proxy_id: id,
        editors: relink::editors(&rules),
        rules,
        original: made.filename,
        proxy: made.name,
    }))
}

fn shown(api: &Api, id: ProxyId) -> Result<Proxy, Error> {
    let figures = api.live.snapshot();
    let found = api.catalog.read(|catalog| {
        let proxy = catalog.proxy(id)?;
        Some((view::proxy(catalog, &figures, proxy), proxy.rendering))
    });
    let (proxy, rendering) = found.ok_or_else(|| Error::proxy_not_found(id))?;

    Ok(Proxy {
        waiting_because: stalled::explain_files(api, rendering.as_slice()),
        ..proxy
    })
}

/// An edit proxy whose file is finished.
pub(crate) struct RenderedProxy {
    pub(crate) video: VideoId,
    /// The key of its file in the origin.
    pub(crate) key: String,
    pub(crate) counts_as_original: bool,
    /// The file name of the original.
    filename: String,
    /// The file name of the proxy.
    name: String,
    has_slate: bool,
    original: Box<Probe>,
    pub(crate) proxy: manifest::Proxy,
}

impl RenderedProxy {
    pub(crate) async fn of(api: &Api, id: ProxyId) -> Result<Self, Error> {
        let (record, generation, filename, name, original) = api.catalog.read(|catalog| {
            let proxy = catalog
                .proxy(id)
                .ok_or_else(|| Error::proxy_not_found(id))?;
            let generation = catalog
                .file_of_proxy(proxy)
                .cloned()
                .ok_or_else(|| Error::proxy_not_ready(id, proxy.failure.is_some()))?;
            let video = catalog.video(proxy.video);
            let video = video.ok_or_else(|| Error::video_not_found(proxy.video))?;
            let probe = video.probe.clone();
            let probe = probe.ok_or_else(|| Error::video_not_probed(proxy.video))?;
            let (filename, name) = (video.filename.clone(), view::proxy_file_name(video, proxy));
            Ok::<_, Error>((Arc::clone(proxy), generation, filename, name, probe))
        })?;
        let key = key_of(&generation, &names::unit_manifest(Unit::Proxy));
        let bytes = api.edge.get(&key).await?;
        let manifest = parsed::parse(Unit::Proxy, &bytes)
            .map_err(|error| Error::internal("read the edit proxy's manifest", &error))?;
        let proxy = manifest.proxy.ok_or_else(Error::object_not_found)?;
        Ok(Self {
            video: record.video,
            key: key_of(&generation, &proxy.object.name),
            counts_as_original: generation.counts_as_original,
            filename,
            name,
            has_slate: record.preset.slate_frames() > 0,
            original,
            proxy,
        })
    }

    /// Responds with the file. The caller has checked the permission for it.
    pub(crate) async fn send(&self, api: &Api, headers: &HeaderMap) -> Result<Response, Error> {
        immutable::file(api, headers, &self.key, &self.proxy.object, &self.name).await
    }
}
