//! Decides what a request may do, by a table of all routes.
//!
//! The table applies once there are people. What an account may not see is answered like something
//! that does not exist. The catalogue checks every change again when it is made.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use axum::extract::FromRequestParts;
use axum::http::Method;
use axum::http::request::Parts;
use catalog::Catalog;
use catalog::people::{Act, Rights};
use coordinator::raft::Handle;
use protocol::id::{PersonId, ProjectId, VideoId};

use super::error::Error;

/// What a route needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Need {
    /// An account, whatever its rights.
    Account,
    /// An account; the handler leaves out what it may not see, and checks ids in the body and query.
    Filtered,
    /// A right in the project of what the path names.
    In(Act),
    Admin,
    /// A command on the machine itself.
    Machine,
}

use Need::{Account, Admin, Filtered, In, Machine};

const WATCH: Need = In(Act::Watch);
const EDIT: Need = In(Act::Edit);
const COMMENT: Need = In(Act::Comment);
const SHARE: Need = In(Act::Share);

/// Methods of each route below `/api/v1`, with what they need.
const ROUTES: &[(&str, &[(&str, Need)])] = &[
    ("/api-tokens", &[("GET", Admin), ("POST", Admin)]),
    ("/api-tokens/{name}", &[("DELETE", Admin), ("PATCH", Admin)]),
    ("/api-tokens/{name}/access", &[("PUT", Admin)]),
    ("/api-tokens/{name}/secret", &[("POST", Admin)]),
    ("/archive", &[("POST", Filtered)]),
    ("/bins", &[("GET", Filtered), ("POST", Filtered)]),
    ("/bins/{id}", &[("DELETE", EDIT), ("PATCH", EDIT)]),
    ("/bins/{id}/parent", &[("PUT", EDIT)]),
    ("/cards", &[("GET", Filtered), ("POST", Filtered)]),
    ("/cards/match", &[("POST", Filtered)]),
    ("/cards/{id}", &[("GET", WATCH), ("DELETE", EDIT)]),
    ("/cards/{id}/archive", &[("GET", In(Act::DownloadOriginal))]),
    ("/clips/import", &[("POST", Filtered)]),
    (
        "/clips/{id}",
        &[("GET", WATCH), ("DELETE", EDIT), ("PATCH", EDIT)],
    ),
    ("/clips/{id}/download", &[("GET", In(Act::DownloadFile))]),
    ("/clips/{id}/render", &[("POST", EDIT)]),
    ("/cluster/apply", &[("POST", Machine)]),
    ("/cluster/backup", &[("GET", Machine)]),
    ("/cluster/level", &[("GET", Account), ("POST", Machine)]),
    ("/comments/{id}", &[("DELETE", COMMENT), ("PATCH", COMMENT)]),
    ("/delivery/keys", &[("GET", Machine), ("POST", Machine)]),
    ("/events", &[("GET", Filtered)]),
    ("/export", &[("GET", Filtered)]),
    ("/facets", &[("GET", Filtered)]),
    ("/folders", &[("GET", Filtered)]),
    ("/groups", &[("GET", Account), ("POST", Admin)]),
    ("/groups/{id}", &[("PUT", Admin), ("DELETE", Admin)]),
    ("/imports", &[("POST", Filtered)]),
    ("/imports/clips", &[("POST", Filtered)]),
    ("/imports/list", &[("POST", Filtered)]),
    ("/jobs", &[("GET", Filtered)]),
    ("/jobs/{id}", &[("GET", WATCH)]),
    ("/jobs/{id}/cancel", &[("POST", EDIT)]),
    ("/jobs/{id}/log", &[("GET", EDIT)]),
    ("/jobs/{id}/priority", &[("POST", EDIT)]),
    ("/jobs/{id}/retry", &[("POST", EDIT)]),
    ("/labels", &[("POST", Filtered)]),
    ("/luts", &[("GET", Account), ("POST", Admin)]),
    ("/luts/{hash}", &[("GET", Account), ("DELETE", Admin)]),
    (
        "/markers/{id}",
        &[("GET", WATCH), ("DELETE", COMMENT), ("PATCH", COMMENT)],
    ),
    ("/markers/{id}/comments", &[("POST", COMMENT)]),
    ("/markers/{id}/strokes", &[("POST", COMMENT)]),
    ("/markers/{id}/strokes/{stroke}", &[("DELETE", COMMENT)]),
    ("/me", &[("GET", Account), ("PATCH", Account)]),
    ("/me/sessions", &[("GET", Account)]),
    ("/me/sessions/{id}", &[("DELETE", Account)]),
    ("/nodes", &[("GET", Account)]),
    ("/nodes/{name}", &[("GET", Account), ("DELETE", Admin)]),
    ("/nodes/{name}/drain", &[("POST", Admin)]),
    ("/nodes/{name}/restart", &[("POST", Admin)]),
    ("/origin/sweep", &[("GET", Machine), ("POST", Machine)]),
    ("/people", &[("GET", Account), ("POST", Admin)]),
    ("/people/{id}", &[("PATCH", Admin), ("DELETE", Admin)]),
    ("/people/{id}/invitation", &[("POST", Admin)]),
    ("/presets", &[("GET", Account)]),
    ("/presets/{name}", &[("PUT", Admin), ("DELETE", Admin)]),
    ("/projects", &[("GET", Filtered), ("POST", Admin)]),
    (
        "/projects/{id}",
        &[("GET", Filtered), ("PATCH", Filtered), ("DELETE", Filtered)],
    ),
    (
        "/projects/{id}/members/{member}",
        &[("PUT", Filtered), ("DELETE", Filtered)],
    ),
    ("/projects/{id}/videos", &[("POST", Filtered)]),
    ("/proxies/{id}", &[("GET", WATCH), ("DELETE", EDIT)]),
    ("/proxies/{id}/download", &[("GET", In(Act::DownloadFile))]),
    ("/proxies/{id}/report", &[("GET", WATCH)]),
    ("/quic", &[("GET", Account)]),
    ("/quic/", &[("GET", Account)]),
    ("/rules", &[("GET", Filtered), ("POST", Filtered)]),
    ("/rules/estimate", &[("POST", Filtered)]),
    ("/rules/{id}", &[("DELETE", Filtered), ("PATCH", Filtered)]),
    ("/searches", &[("GET", Filtered), ("POST", Filtered)]),
    ("/searches/{id}", &[("DELETE", EDIT)]),
    ("/session", &[("DELETE", Account)]),
    ("/shares", &[("GET", Filtered), ("POST", Filtered)]),
    (
        "/shares/{id}",
        &[("GET", SHARE), ("DELETE", SHARE), ("PATCH", SHARE)],
    ),
    ("/tokens", &[("POST", Machine)]),
    ("/trail", &[("GET", Filtered)]),
    ("/synced-sound", &[("GET", Filtered)]),
    ("/trash", &[("GET", Filtered)]),
    ("/trash/{id}", &[("DELETE", Filtered)]),
    ("/uploads", &[("GET", Filtered), ("POST", Filtered)]),
    ("/uploads/", &[("GET", Filtered), ("POST", Filtered)]),
    (
        "/uploads/{upload}",
        &[
            ("GET", Filtered),
            ("POST", Filtered),
            ("PATCH", Filtered),
            ("DELETE", Filtered),
        ],
    ),
    ("/uploads/{upload}/chunks/{chunk}", &[("PUT", Filtered)]),
    ("/videos", &[("GET", Filtered)]),
    (
        "/videos/{id}",
        &[("GET", WATCH), ("DELETE", EDIT), ("PATCH", EDIT)],
    ),
    ("/videos/{id}/clip-order", &[("PUT", EDIT)]),
    ("/videos/{id}/clips", &[("POST", EDIT)]),
    ("/videos/{id}/export", &[("GET", WATCH)]),
    ("/videos/{id}/grant", &[("POST", WATCH)]),
    ("/videos/{id}/look", &[("PUT", EDIT)]),
    ("/videos/{id}/markers", &[("GET", WATCH), ("POST", COMMENT)]),
    ("/videos/{id}/markers/import", &[("POST", COMMENT)]),
    (
        "/videos/{id}/original",
        &[("GET", In(Act::DownloadOriginal))],
    ),
    (
        "/videos/{id}/original.mhl",
        &[("GET", In(Act::DownloadOriginal))],
    ),
    ("/videos/{id}/people", &[("GET", WATCH)]),
    ("/videos/{id}/probe", &[("GET", WATCH)]),
    ("/videos/{id}/probe/frames", &[("GET", WATCH)]),
    ("/videos/{id}/probe/raw", &[("GET", EDIT)]),
    ("/videos/{id}/proxies", &[("GET", WATCH), ("POST", EDIT)]),
    ("/videos/{id}/render", &[("POST", EDIT)]),
    ("/videos/{id}/restore", &[("POST", Filtered)]),
    ("/videos/{id}/reviewers", &[("GET", WATCH), ("PUT", EDIT)]),
    ("/videos/{id}/thumbnail", &[("GET", WATCH)]),
    (
        "/videos/{id}/synced-sound/{recording}",
        &[("PUT", EDIT), ("DELETE", EDIT)],
    ),
    ("/videos/{id}/verdicts", &[("GET", WATCH), ("PUT", COMMENT)]),
    (
        "/videos/{id}/versions",
        &[("GET", WATCH), ("POST", EDIT), ("DELETE", EDIT)],
    ),
    ("/videos/{id}/want", &[("POST", WATCH)]),
    ("/webhooks", &[("GET", Filtered), ("POST", Filtered)]),
    (
        "/webhooks/{id}",
        &[("DELETE", Filtered), ("PATCH", Filtered)],
    ),
    ("/webhooks/{id}/deliveries", &[("GET", Filtered)]),
    ("/webhooks/{id}/deliveries/{message}", &[("POST", Filtered)]),
    ("/webhooks/{id}/secret", &[("POST", Filtered)]),
    ("/webhooks/{id}/test", &[("POST", Filtered)]),
];

const PREFIX: &str = "/api/v1";

/// What a route needs; `None` if the table lacks it, and then it is refused.
pub(super) fn need(method: &Method, route: &str) -> Option<Need> {
    static BY_ROUTE: LazyLock<BTreeMap<&str, &[(&str, Need)]>> =
        LazyLock::new(|| ROUTES.iter().copied().collect());
    let methods = BY_ROUTE.get(route.strip_prefix(PREFIX)?)?;
    let method = match method.as_str() {
        "HEAD" => "GET",
        other => other,
    };
    let found = methods.iter().find(|(name, _)| *name == method);
    found.map(|(_, need)| *need)
}

/// Whether the table has the route, with whatever methods.
pub(super) fn has_route(route: &str) -> bool {
    let route = route.strip_prefix(PREFIX);
    ROUTES.iter().any(|(known, _)| Some(*known) == route)
}

/// Checks a right in the project of what the path names. What is not there is left to the handler,
/// which has the words for it.
pub(super) fn check(
    catalog: &Catalog,
    rights: &Rights,
    act: Act,
    route: &str,
    path: &str,
) -> Result<(), Error> {
    let mut parts = route.split('/').zip(path.split('/'));
    let kind = route
        .strip_prefix("/api/v1/")
        .and_then(|rest| rest.split('/').next());
    let id = parts.find(|(name, _)| *name == "{id}").map(|(_, id)| id);
    let (Some(kind), Some(id)) = (kind, id) else {
        return Err(Error::forbidden());
    };
    let Some(found) = Named::find(catalog, kind, id) else {
        return Ok(());
    };
    let may = |act| {
        found
            .projects
            .iter()
            .all(|id| catalog.permits(rights, act, *id))
    };
    let sees = found
        .projects
        .iter()
        .any(|id| catalog.permits(rights, Act::Watch, *id));
    if !sees {
        return Err(found.missing);
    }
    if act == Act::Watch || may(act) {
        return Ok(());
    }
    Err(Error::forbidden())
}

/// Something that a path names.
struct Named {
    /// Several for a card whose files are in several projects.
    projects: Vec<ProjectId>,
    /// The answer to accounts that may not see it.
    missing: Error,
}

impl Named {
    fn find(catalog: &Catalog, kind: &str, text: &str) -> Option<Self> {
        let of = |video: VideoId| {
            let project = *catalog.video(video)?.project;
            Some(vec![project])
        };
        let (projects, missing) = match kind {
            "videos" => {
                let id = text.parse().ok()?;
                (of(id)?, Error::video_not_found(id))
            }
            "clips" => {
                let id = text.parse().ok()?;
                (of(catalog.clip(id)?.video)?, Error::clip_not_found(id))
            }
            "proxies" => {
                let id = text.parse().ok()?;
                (of(catalog.proxy(id)?.video)?, Error::proxy_not_found(id))
            }
            "markers" => {
                let id = text.parse().ok()?;
                (of(catalog.marker(id)?.video)?, Error::marker_not_found(id))
            }
            "comments" => {
                let id = text.parse().ok()?;
                (
                    of(catalog.comment(id)?.video)?,
                    Error::comment_not_found(id),
                )
            }
            "jobs" => {
                let id = text.parse().ok()?;
                (of(catalog.job(id)?.video)?, Error::job_not_found(id))
            }
            "bins" => {
                let id = text.parse().ok()?;
                (vec![*catalog.bin(id)?.project], Error::bin_not_found(id))
            }
            "searches" => {
                let id = text.parse().ok()?;
                let project = catalog.search(id)?.project;
                (vec![project], Error::search_not_found(id))
            }
            "shares" => {
                let id = text.parse().ok()?;
                let project = catalog.share(id)?.project;
                (vec![project], Error::share_not_found(id))
            }
            "cards" => {
                let id = text.parse().ok()?;
                let files = catalog.files_of_card(id);
                let mut projects: Vec<_> = files.map(|(_, video)| *video.project).collect();
                projects.sort_unstable();
                projects.dedup();
                if projects.is_empty() {
                    catalog.card(id)?;
                    projects.push(ProjectId::LIBRARY);
                }
                (projects, Error::card_not_found(id))
            }
            _ => return None,
        };
        Some(Self { projects, missing })
    }
}

/// The rights of a request, for handlers that filter what they return.
#[derive(Debug, Clone)]
pub(super) struct Access(pub(super) Arc<Rights>);

/// A request that skipped authentication has no permissions.
impl Default for Access {
    fn default() -> Self {
        Self(Arc::new(Rights::NONE))
    }
}

impl<S: Sync> FromRequestParts<S> for Access {
    type Rejection = std::convert::Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Self::Rejection> {
        Ok(parts.extensions.get::<Self>().cloned().unwrap_or_default())
    }
}

impl Access {
    /// Checks a right on a video that a body or query names. What the account does not see is
    /// answered like a video that does not exist.
    pub(super) fn check(&self, catalog: &Catalog, act: Act, id: VideoId) -> Result<(), Error> {
        let Some(video) = catalog.video(id) else {
            return Ok(());
        };
        if catalog.permits(&self.0, act, *video.project) {
            return Ok(());
        }
        Err(if self.0.sees(*video.project) {
            Error::forbidden()
        } else {
            Error::video_not_found(id)
        })
    }

    /// The project in which something new belongs: the wanted one, or the usual one of the account.
    pub(super) fn project(
        &self,
        catalog: &Handle,
        wanted: Option<ProjectId>,
    ) -> Result<ProjectId, Error> {
        catalog.read(|catalog| {
            let Some(wanted) = wanted else {
                return catalog.home(&self.0).ok_or_else(Error::forbidden);
            };
            let is_known = wanted == ProjectId::LIBRARY || catalog.project(wanted).is_some();
            if !is_known || !self.0.sees(wanted) {
                return Err(Error::project_not_found(wanted));
            }
            let may = catalog.permits(&self.0, Act::Edit, wanted);
            may.then_some(wanted).ok_or_else(Error::forbidden)
        })
    }

    pub(super) fn person(&self) -> Option<PersonId> {
        self.0.person
    }
}

/// All routes with their methods, to compare them with the router and the API description.
#[cfg(test)]
pub(super) fn all() -> impl Iterator<Item = (&'static str, String, Need)> {
    ROUTES.iter().flat_map(|(route, methods)| {
        let methods = methods.iter();
        methods.map(move |(method, need)| (*method, format!("{PREFIX}{route}"), *need))
    })
}
