//! Health checks and metrics: `/healthz`, `/readyz` and `/metrics`.

use std::collections::BTreeSet;

use axum::extract::{Extension, RawQuery, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use catalog::cluster::node::Role;
use catalog::library::video::{Status, Video};
use catalog::render::generation::Stage;
use catalog::render::job::Phase;
use coordinator::raft::error::DISK_FULL;
use node_cluster::settings;
use node_telemetry::metrics;
use protocol::cluster::node_status::ProblemKind;
use protocol::cluster::readiness::{Readiness, ReasonCode};
use protocol::format_level::FormatLevel;
use protocol::gpu::{GpuState, GpuStatus};
use protocol::id::NodeId;
use protocol::time::Span;
use serde::Serialize;

use super::alerts::lacks_encoder;
use super::connection;
use super::node_urls::url_for_links;
use crate::access::authenticate::Anonymous;
use crate::server::extract::Json;
use crate::state::Api;

/// Liveness check: succeeds whenever the process can respond. Storage problems don't fail it,
/// because a restart would not fix them.
pub(crate) async fn healthz() -> Response {
    uncached((StatusCode::OK, Json(Health { ok: true })))
}

#[derive(Debug, Serialize)]
struct Health {
    ok: bool,
}

/// Readiness: whether this node should get requests, and if not, why.
///
/// With `?allow=disconnected`, it needs no majority while it can serve uploads and playback.
pub(crate) async fn readyz(
    State(api): State<Api>,
    RawQuery(query): RawQuery,
    anonymous: Option<Extension<Anonymous>>,
    headers: HeaderMap,
) -> Response {
    let reasons = reasons_unless(&api, connection::is_ready_offline(&api, query.as_deref()));
    let ready = reasons.is_empty();
    let status = if ready {
        StatusCode::OK
    } else {
        StatusCode::SERVICE_UNAVAILABLE
    };
    let mut body = Readiness {
        ready,
        page_url: url_for_links(&api, &headers),
        ..Readiness::default()
    };

    // Reasons and warnings name nodes, videos, rules and folders.
    if anonymous.is_some() {
        let hint = "This node is not ready. To see why, sign in or send an API token.";
        body.reasons.extend((!ready).then(|| hint.to_owned()));
    } else {
        body.reasons = reasons;
        body.code = reason_code(&api).filter(|_| !ready);
        body.warnings = warnings(&api);
        body.disabled_gpus = disabled_gpus(&api).map(|gpu| gpu.id).collect();
    }
    uncached((status, Json(body)))
}

/// The `/readyz` response until the node has loaded its catalogue.
pub(crate) fn starting(reason: &str) -> Response {
    let body = Readiness {
        reasons: vec![reason.to_owned()],
        ..Readiness::default()
    };
    uncached((StatusCode::SERVICE_UNAVAILABLE, Json(body)))
}

/// Reasons why this node is not ready, as full sentences; empty if it is ready.
pub(super) fn reasons(api: &Api) -> Vec<String> {
    reasons_unless(api, false)
}

/// Like [`reasons`], but `is_ready_offline` leaves out those that follow from a lost majority.
fn reasons_unless(api: &Api, is_ready_offline: bool) -> Vec<String> {
    let mut reasons = Vec::new();
    let rejection = rejection(api);
    // Don't report a missing leader if the cluster rejects this node. A removed node sees no leader
    // either, but its operator must not be advised to recover the cluster.
    if api.catalog.is_disk_full() {
        reasons.push(format!("No changes can be made because {DISK_FULL}."));
    } else if !is_ready_offline && !api.catalog.has_majority() && rejection.is_none() {
        reasons.push(no_leader(api));
    }
    // If all nodes are affected, they stay ready, because uploads and cached playback still work.
    if let Some(problem) = api.edge.read_problem()
        && can_another_node_serve(api)
    {
        reasons.push(format!("This node cannot serve playback: {problem}."));
    }
    if !api.catalog.has_caught_up() && !api.catalog.is_disconnected() {
        let reason = "This node has just started and is still catching up with the cluster.";
        reasons.push(reason.to_owned());
    }
    let me = api.catalog.node();
    let vitals = api.live.vitals.borrow().get(&me).cloned();
    if let Some(vitals) = vitals.filter(|vitals| vitals.disk_free_bytes < api.disk_floor_bytes) {
        reasons.push(format!(
            "The data disk has only {} MB free and needs at least {} MB. Free up some space.",
            vitals.disk_free_bytes / 1_000_000,
            api.disk_floor_bytes / 1_000_000,
        ));
    }
    if problem_kinds(api).contains(&ProblemKind::Uploads) {
        reasons.push(format!("This node cannot store uploads. {SEE_STATUS}"));
    }
    if let Some(why) = rejection {
        reasons.insert(0, format!("The cluster has rejected this node: {why}."));
    }
    if let Some(why) = &*api.unannounced.borrow() {
        reasons.push(format!(
            "The cluster has rejected this node's registration, so it isn't being assigned any jobs: {why}."
        ));
    }
    if api.transient.events.is_stopping() {
        reasons.push("This node is shutting down.".to_owned());
    }
    reasons
}

/// The code of the first of the [`reasons`].
fn reason_code(api: &Api) -> Option<ReasonCode> {
    if rejection(api).is_some() {
        return Some(ReasonCode::Rejected);
    }
    api.catalog.is_disk_full().then_some(ReasonCode::DiskFull)
}

/// Why the cluster rejects this node, if it does.
fn rejection(api: &Api) -> Option<String> {
    let exclusion = api.catalog.exclusion().map(|why| why.to_string());
    exclusion.or_else(|| api.trouble.borrow().as_ref().map(ToString::to_string))
}

/// Unauthenticated clients can read `/readyz`, so it leaves out the paths of a node's problems.
const SEE_STATUS: &str = "Run `reelmesh status` as an administrator for the cause.";

/// The kinds of problems in this node's latest status report.
fn problem_kinds(api: &Api) -> BTreeSet<ProblemKind> {
    let reports = api.live.vitals.borrow();
    let own = reports.get(&api.catalog.node()).into_iter();

    own.flat_map(|report| &report.problems)
        .map(|problem| problem.kind)
        .collect()
}

/// Whether another online voter or learner can use the origin.
fn can_another_node_serve(api: &Api) -> bool {
    let me = api.catalog.node();
    let reports = api.live.vitals.borrow().clone();
    let online = online_nodes(api);
    api.catalog.read(|catalog| {
        catalog.permanent_members().any(|node| {
            let report = reports.get(&node.id);
            node.id != me
                && node.role != Role::Worker
                && online.contains(&node.id)
                && report.is_some_and(|report| report.publish_problem.is_none())
        })
    })
}

fn online_nodes(api: &Api) -> BTreeSet<NodeId> {
    let nodes = super::node::all(api).into_iter();
    let online = nodes.filter(|node| node.state == "up");
    online.map(|node| node.id).collect()
}

/// Names of the nodes without a marker in this node's origin, apart from offline workers.
fn nodes_without_marker(api: &Api) -> Vec<String> {
    let ids = api.nodes_with_other_origin.borrow().clone();
    if ids.is_empty() {
        return Vec::new();
    }
    let online = online_nodes(api);
    api.catalog.read(|catalog| {
        let nodes = catalog.permanent_members().filter(|node| {
            ids.contains(&node.id) && (node.role != Role::Worker || online.contains(&node.id))
        });
        nodes.map(|node| node.name.clone()).collect()
    })
}

/// Why the origin can't be used, according to the last request or to the periodic checks.
pub(super) fn origin_problem(api: &Api) -> Option<String> {
    let origin = api.edge.origin();
    let trouble = origin.trouble().borrow().clone();
    origin
        .doubt()
        .or_else(|| origin.publish_problem())
        .or(trouble)
}

fn no_leader(api: &Api) -> String {
    let members = api.catalog.members();
    let voters = members.iter().filter(|member| member.voter);
    let names: Vec<String> = api.catalog.read(|catalog| {
        let known = voters.filter_map(|member| catalog.node(member.node));
        known.map(|node| node.name.clone()).collect()
    });
    let sentence = "The cluster has no leader, so no changes can be made.";
    if names.is_empty() {
        return sentence.to_owned();
    }
    let names = names.join(", ");
    let advice = if api.catalog.has_just_started() {
        "This node has just started, so it may not have found the leader yet."
    } else if !connection::unreachable_sites(api).is_empty() {
        "A whole site is unreachable, so the link may be down and that site may still be working. Don't run `reelmesh cluster recover` or `reelmesh nodes rm` while its machines may still be running."
    } else {
        "If a majority is permanently lost, stop this node and run `reelmesh cluster recover` for instructions."
    };
    format!(
        "{sentence} A majority of its voters ({names}) must be running and able to reach each other. {advice}"
    )
}

/// Such a node stays ready, because it can still serve playback and accept uploads.
fn missing_encoder(api: &Api) -> Option<String> {
    let me = api.catalog.node();
    let warning = "This node has no working encoder, so it can't render. Run `reelmesh doctor` on its machine to see what to install, and then restart the node.";

    api.catalog
        .read(|catalog| lacks_encoder(catalog, me).then(|| warning.to_owned()))
}

fn disabled_gpus(api: &Api) -> impl Iterator<Item = GpuStatus> {
    let report = api.live.vitals.borrow().get(&api.catalog.node()).cloned();
    let gpus = report.into_iter().flat_map(|report| report.gpus);
    gpus.filter(|gpu| gpu.state == GpuState::Disabled)
}

/// Warnings about wrong clocks. The catalogue follows the clocks of a majority of voters.
fn clocks(api: &Api) -> Vec<String> {
    let mut warnings = Vec::new();
    if let Some(off) = api.catalog.clock_skew() {
        warnings.push(if off.is_outvoted {
            format!("This machine's clock is {off} the clocks of most voters, which set the cluster's time. Correct it, preferably with NTP. Until then, another node acts as leader.")
        } else {
            format!("This machine's clock is {off} another voter's clock, and there is no majority to decide which is right. Synchronise both, preferably with NTP.")
        });
    }
    let (due_now, now) = (api.catalog.now(), api.catalog.time_of_day());
    if due_now.since(now) > AHEAD_MAX {
        warnings.push(format!(
            "The catalogue's time ({due_now}) is ahead of the clock ({now}). If the clock is behind, correct it. Otherwise the cluster once ran with a fast clock: uploads, tokens and jobs still work, but new entries are dated in the future."
        ));
    }
    warnings
}

/// Twice the difference that is tolerated between the clocks of voters.
const AHEAD_MAX: Span = Span::from_secs(60);

/// Problems that need an operator.
fn warnings(api: &Api) -> Vec<String> {
    let mut warnings = clocks(api);
    warnings.extend(damaged_originals(api));
    let damaged = api.catalog.pending().damaged().len();
    if damaged > 0 {
        warnings.push(format!(
            "The folder `offline` in this node's data folder has damaged records ({damaged}), so uploads from an outage may be missing. Upload them again, move the `.damaged` files away and restart the node. Until then, it deletes no unused originals."
        ));
    }
    warnings.extend(missing_encoder(api));
    warnings.extend(disabled_gpus(api).map(|gpu| {
        let problems = gpu.problems.join(" ");
        format!("GPU {} ({}) is disabled. {problems}", gpu.id, gpu.name)
    }));
    let file = api.file.borrow().clone();
    warnings.extend(file.and_then(|file| settings::warning(&api.catalog, &file)));
    let parts = api.warnings.iter();
    warnings.extend(parts.flat_map(|part| part.borrow().clone()));
    for name in nodes_without_marker(api) {
        warnings.push(format!(
            "Node {name} has not written its marker file to this node's origin ({}). If it is running, it is publishing to a different origin. Configure the same [origin] on all nodes, or a folder that all of them share.",
            api.edge.origin().url(),
        ));
    }
    let origin = api.edge.origin();
    let shared = origin.shared_warning().filter(|_| origin.doubt().is_none());
    warnings.extend(shared.map(|why| format!("Sweeping is paused, because {why}.")));
    let Some(trouble) = origin_problem(api) else {
        return warnings;
    };
    let me = api.catalog.node();
    let waiting = api.catalog.read(|catalog| {
        catalog
            .rendered_units_on(me)
            .filter(|(generation, ..)| generation.stage == Stage::Building)
            .count()
    });
    warnings.push(format!(
        "The origin is unavailable: {trouble}. Finished renders are kept on this node ({waiting} so far) and will be published when the origin is back."
    ));
    warnings
}

/// Warnings about originals that are damaged on this disk and not repaired from another node yet.
fn damaged_originals(api: &Api) -> Vec<String> {
    let remedy = "repaired automatically if another node has a copy; otherwise, upload the file again. Check the disk for errors.";
    let damaged = api.blobs.damaged().borrow().clone();
    api.catalog.read(|catalog| {
        let videos = damaged.iter().flat_map(|hash| catalog.videos_of_blob(hash));
        if !catalog.has_users() {
            let sentence = |video: &Video| {
                let name = &video.filename;
                format!("The original of {name:?} is damaged on this node's disk. It will be {remedy}")
            };
            return videos.map(|video| sentence(video)).collect();
        }
        // Users of other projects can read this, so leave out the file names.
        let count = videos.count();
        let sentence = format!(
            "Damaged originals on this node's disk: {count}. Run `reelmesh nodes ls` to list them. Each will be {remedy}"
        );
        (count > 0).then_some(sentence).into_iter().collect()
    })
}

/// All metrics in the Prometheus text format.
pub(crate) fn prometheus(api: &Api, is_anonymous: bool) -> Response {
    let handle = &api.metrics;
    measure(api);
    handle.run_upkeep();
    let mut text = handle.render();
    if is_anonymous {
        text = super::metrics::without_names(&text);
    }
    let mut response = uncached((StatusCode::OK, text));
    let kind = HeaderValue::from_static("text/plain; version=0.0.4; charset=utf-8");
    response.headers_mut().insert(header::CONTENT_TYPE, kind);
    response
}

const JOB_PHASES: [(&str, Phase); 5] = [
    ("waiting", Phase::Waiting),
    ("running", Phase::Running),
    ("done", Phase::Done),
    ("failed", Phase::Failed),
    ("cancelled", Phase::Cancelled),
];

const VIDEO_STATUSES: [(&str, Status); 5] = [
    ("uploading", Status::Uploading),
    ("probing", Status::Probing),
    ("rendering", Status::Rendering),
    ("ready", Status::Ready),
    ("failed", Status::Failed),
];

/// Updates gauges that are computed when they are read.
fn measure(api: &Api) {
    metrics::ready(reasons(api).is_empty());
    for task in ::health::tasks() {
        metrics::task(task.name, task.succeeded_at, task.is_failing);
    }
    metrics::disconnected(api.catalog.is_disconnected());
    metrics::origin_up(origin_problem(api).is_none());
    metrics::originals_damaged(api.blobs.damaged().borrow().len());
    let (memory_bytes, disk_bytes) = api.edge.used_bytes();
    metrics::edge_used(memory_bytes, disk_bytes);
    let figures = api.live.snapshot();
    let me = api.catalog.node();
    metrics::levels(api.catalog.level(), FormatLevel::NEWEST);
    metrics::raft(
        api.catalog.is_leader(),
        api.catalog.term(),
        *api.catalog.changes().borrow(),
    );
    let nodes = super::node::all(api);
    if let Some(node) = nodes.iter().find(|node| node.id == me) {
        metrics::slots(node.total_slots(), node.slots_busy);
    }
    if let Some(vitals) = figures.vitals.get(&me) {
        metrics::vitals(vitals);
    }
    if api.catalog.has_no_replica() {
        // This node's partial catalogue would give wrong counts for the library.
        return;
    }
    let counts = api.catalog.read(|catalog| metrics::Counts {
        jobs: JOB_PHASES.map(|(label, phase)| (label, catalog.count_of_jobs(phase))),
        videos: VIDEO_STATUSES.map(|(label, status)| (label, catalog.count_of_videos(status))),
        uploads_open: catalog.uploads().count(),
        uploads_held: catalog.held_uploads().count(),
        originals: catalog.safety_summary(|_| true, |node| figures.reachable.contains(&node)),
    });
    metrics::counted(&counts);
    let voters = nodes.iter().filter(|node| node.member == "voter");
    let up = voters.clone().filter(|node| node.state == "up").count();
    metrics::voters(up, voters.count());
}

fn uncached(response: impl IntoResponse) -> Response {
    let mut response = response.into_response();
    response
        .headers_mut()
        .insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}
