//! Lists the routes of the API. The router and the API description are both made from this list.

use std::collections::BTreeSet;

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::http::Method;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::routing::{MethodRouter, get, post};
use utoipa::openapi::OpenApi;
use utoipa_axum::router::{OpenApiRouter, UtoipaMethodRouter, UtoipaMethodRouterExt};
use utoipa_axum::routes;

use super::api::Api;
use super::error::Error;
use super::{
    api_token, archive, backup, card, card_match, clip, cluster, cut_list, delivery, events,
    export, folder, guest, history, idempotency, import, job, layers, level, look, mail, marker,
    marker_list, mhl, node, oidc, openapi, origin, original, people, preset, probe, project, proxy,
    render, review, rule, search, session, share, sign_in, stroke, synced_sound, thumbnail, trash,
    version, video, webhook,
};

/// The path of the API. The annotations of its handlers include it.
const PREFIX: &str = "/api/v1";

/// Largest JSON body in bytes.
const BODY_MAX_BYTES: usize = 64 << 10;

/// axum's placeholder for the routes of a fallback.
const PRIVATE: &str = "__private__";

/// Each item has all methods of one path.
type Routes = Vec<UtoipaMethodRouter<Api>>;

/// The API below [`PREFIX`], with the middleware that only it has.
pub(super) fn api(api: &Api) -> Router<Api> {
    let calls = router(repeatable())
        .layer(from_fn_with_state(api.catalog.clone(), idempotency::once))
        .merge(router(unrepeatable()))
        .route(
            "/sign-in",
            refusing(get(sign_in::ask).post(sign_in::sign_in)),
        )
        .route("/sign-in/oidc", refusing(get(oidc::begin).post(oidc::join)))
        .route("/sign-in/oidc/callback", refusing(get(oidc::finish)))
        .route("/sign-in/oidc/logout", refusing(post(oidc::signed_out)))
        .route(
            "/invitation",
            refusing(get(session::invitation_page).post(session::choose_password)),
        )
        .route("/mail/stop", refusing(get(mail::ask).post(mail::stop)))
        .route("/openapi.json", refusing(get(openapi::description)))
        .route("/docs", refusing(get(openapi::page)))
        .route("/docs.js", refusing(get(openapi::script)))
        .layer(DefaultBodyLimit::max(BODY_MAX_BYTES))
        .layer(from_fn_with_state(
            api.catalog.clone(),
            idempotency::consistent,
        ))
        .layer(from_fn(layers::fresh));
    Router::new().nest(PREFIX, calls).merge(guest::router(api))
}

/// Adds the routes to `description`.
pub(super) fn described(description: OpenApi) -> OpenApi {
    repeatable()
        .into_iter()
        .chain(unrepeatable())
        .chain(guest::described())
        .fold(
            OpenApiRouter::with_openapi(description),
            OpenApiRouter::routes,
        )
        .into_openapi()
}

/// Registers `routes` without [`PREFIX`], since middleware sees paths as they are below it, and the
/// fingerprints of idempotency keys contain them.
fn router(routes: Routes) -> Router<Api> {
    routes
        .into_iter()
        .fold(Router::new(), |router, (_, described, methods)| {
            let path = described.paths.keys().next();
            let path = path.and_then(|path| path.strip_prefix(PREFIX));
            let path = path.expect("every annotation has a path of the API");
            router.route(path, refusing(methods))
        })
}

/// Answers other methods of a known path with a problem document; axum adds the `Allow` header.
pub(super) fn refusing(methods: MethodRouter<Api>) -> MethodRouter<Api> {
    methods.fallback(|method: Method| async move { Error::method_not_allowed(&method) })
}

/// Routes that heed an `Idempotency-Key`.
fn repeatable() -> Routes {
    let groups = [videos(), proxies(), notes(), work(), projects()];
    groups.into_iter().flatten().collect()
}

/// Routes that ignore an `Idempotency-Key`. Those for tokens must: a secret is returned only to the
/// request that creates it.
fn unrepeatable() -> Routes {
    let lists: [UtoipaMethodRouter<Api>; 5] = [
        routes!(cut_list::import),
        routes!(marker_list::import),
        routes!(import::read),
        routes!(import::make::clips),
        routes!(import::list::write),
    ];
    let lists = lists.map(|list| list.layer(DefaultBodyLimit::max(cut_list::LIST_MAX_BYTES)));
    let archives: UtoipaMethodRouter<Api> = routes!(archive::of_videos);
    let manifests: UtoipaMethodRouter<Api> = routes!(card_match::match_card);
    let mut routes = vec![
        manifests.layer(DefaultBodyLimit::max(card_match::MANIFEST_MAX_BYTES)),
        routes!(cluster::create_token),
        routes!(api_token::list, api_token::create),
        routes!(api_token::change, api_token::revoke),
        routes!(api_token::replace_secret),
        routes!(api_token::limit),
        routes!(session::sign_in, session::sign_out),
        routes!(session::me, session::change_me),
        routes!(session::sessions),
        routes!(session::end_session),
        routes!(people::list, people::create),
        routes!(people::change, people::remove),
        routes!(people::invite),
        routes!(people::groups, people::create_group),
        routes!(people::change_group, people::remove_group),
        routes!(history::list),
        routes!(webhook::list, webhook::create),
        routes!(webhook::change, webhook::remove),
        routes!(webhook::replace_secret),
        routes!(webhook::test),
        routes!(webhook::deliveries),
        routes!(webhook::send_again),
        routes!(cluster::apply_file),
        routes!(level::level, level::raise_level),
        routes!(cluster::restart),
        routes!(backup::backup),
        routes!(origin::look, origin::begin),
        routes!(events::follow),
        archives.layer(DefaultBodyLimit::max(archive::LIST_MAX_BYTES)),
    ];
    // They create many objects, and only those that are not there.
    routes.extend(lists);
    routes
}

/// Routes for videos, subclips and camera cards.
fn videos() -> Routes {
    vec![
        routes!(video::list),
        routes!(video::one, video::change, video::remove),
        routes!(people::of_video),
        routes!(original::original),
        routes!(mhl::hash_list),
        routes!(probe::facts),
        routes!(probe::raw),
        routes!(probe::frames),
        routes!(thumbnail::thumbnail),
        routes!(clip::mark),
        routes!(clip::one, clip::change, clip::remove),
        routes!(clip::render),
        routes!(clip::download),
        routes!(card::list, card::file),
        routes!(card::one, card::remove),
        routes!(archive::of_card),
        routes!(render::again),
        routes!(look::choose_look),
        routes!(delivery::give),
        routes!(delivery::want),
        routes!(delivery::list_keys, delivery::add_key),
        routes!(export::of_one),
        routes!(export::of_many),
    ]
}

/// Routes for projects and the trash.
fn projects() -> Routes {
    vec![
        routes!(project::list, project::create),
        routes!(project::one, project::change, project::remove),
        routes!(project::add_member, project::remove_member),
        routes!(project::take_videos),
        routes!(trash::list),
        routes!(trash::remove),
        routes!(trash::restore),
    ]
}

/// Routes for edit proxies, presets and LUTs.
fn proxies() -> Routes {
    let luts: UtoipaMethodRouter<Api> = routes!(preset::luts, preset::add_lut);
    vec![
        routes!(proxy::list, proxy::make),
        routes!(proxy::one, proxy::remove),
        routes!(proxy::download),
        routes!(proxy::report),
        routes!(preset::list),
        routes!(preset::save, preset::remove),
        luts.layer(DefaultBodyLimit::max(preset::CUBE_MAX_BYTES)),
        routes!(look::lut, preset::remove_lut),
        routes!(rule::list, rule::create),
        routes!(rule::estimate),
        routes!(rule::change, rule::remove),
    ]
}

/// Routes for tags, bins, markers and comments.
fn notes() -> Routes {
    vec![
        routes!(review::facets),
        routes!(folder::folders),
        routes!(review::label),
        routes!(review::bins, review::create_bin),
        routes!(review::rename_bin, review::delete_bin),
        routes!(review::move_bin),
        routes!(search::searches, search::save_search),
        routes!(search::delete_search),
        routes!(review::order_clips),
        routes!(marker::list, marker::pin),
        routes!(marker::one, marker::change, marker::remove),
        routes!(marker::comment),
        routes!(marker::reword, marker::retract),
        routes!(stroke::draw),
        routes!(stroke::erase),
        routes!(version::list, version::add, version::remove),
        routes!(version::verdicts, version::decide),
        routes!(version::reviewers, version::ask),
        routes!(synced_sound::list),
        routes!(synced_sound::choose, synced_sound::refuse),
        routes!(share::list, share::create),
        routes!(share::one, share::change, share::remove),
    ]
}

/// Routes for jobs and nodes.
fn work() -> Routes {
    vec![
        routes!(job::list),
        routes!(job::one),
        routes!(job::retry),
        routes!(job::cancel),
        routes!(job::prioritise),
        routes!(job::log),
        routes!(node::list),
        routes!(node::one, cluster::remove),
        routes!(cluster::drain),
    ]
}

/// All paths of `router`, as they were registered, so that tests can request each of them.
///
/// Reads them from its `Debug` output, since axum has no API for it; a test checks that this still
/// works.
pub(super) fn paths(router: &Router) -> BTreeSet<String> {
    let text = format!("{router:?}");
    let ids = text.split("RouteId(").skip(1);
    ids.filter_map(|id| {
        id.split_once(')')?
            .1
            .strip_prefix(": \"")?
            .split('"')
            .next()
    })
    .filter(|path| !path.contains(PRIVATE))
    .map(str::to_owned)
    .collect()
}
