//! Checks permissions on the objects that a request names.
//!
//! An object that an account can't see gets the same response as one that does not exist. The
//! catalogue checks every change again when it is applied.

use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use catalog::Catalog;
use catalog::access::users::{Permission, Permissions};
use coordinator::raft::Handle;
use protocol::id::{ProjectId, UserId, VideoId};

use crate::error::Error;

/// The kind of object that `{id}` in a path names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Object {
    Video,
    Subclip,
    Proxy,
    Comment,
    Reply,
    Job,
    Bin,
    Search,
    ReviewLink,
    Stringout,
    Card,
}

/// Checks a permission in the project of the object `id`. The handler reports a missing object or
/// an invalid id, unless it would first parse a large body for an account that has the permission
/// in no project.
pub(crate) fn check(
    catalog: &Catalog,
    permissions: &Permissions,
    act: Permission,
    kind: Object,
    id: &str,
    has_large_body: bool,
) -> Result<(), Error> {
    let Some(found) = PathObject::find(catalog, kind, id) else {
        return Ok(());
    };
    if found.projects.is_empty() {
        let is_refused = has_large_body && check_any_project(catalog, permissions, act).is_err();
        return if is_refused {
            Err(found.missing)
        } else {
            Ok(())
        };
    }

    // The download of a card leaves out its files in hidden projects.
    let skips_hidden = kind == Object::Card && act == Permission::DownloadOriginal;
    let may = |act| {
        found
            .projects
            .iter()
            .filter(|id| !skips_hidden || permissions.sees(**id))
            .all(|id| catalog.permits(permissions, act, *id))
    };
    let sees = found
        .projects
        .iter()
        .any(|id| catalog.permits(permissions, Permission::Watch, *id));
    if !sees {
        return Err(found.missing);
    }
    if act == Permission::Watch || may(act) {
        return Ok(());
    }
    Err(refusal(kind, act))
}

/// Checks that an account has a permission in at least one project, or manages an archived one.
pub(crate) fn check_any_project(
    catalog: &Catalog,
    permissions: &Permissions,
    act: Permission,
) -> Result<(), Error> {
    let is_permitted = permissions.is_cluster_wide()
        || catalog
            .projects()
            .map(|project| project.id)
            .chain([ProjectId::LIBRARY])
            .any(|id| catalog.permits(permissions, act, id) || catalog.manages(permissions, id));
    is_permitted.then_some(()).ok_or_else(|| Error::lacks(act))
}

/// Rejects an edit of a video that is not in the catalogue yet.
pub(crate) fn check_synced(catalog: &Catalog, video: VideoId) -> Result<(), Error> {
    if catalog.is_waiting_to_sync(video) {
        return Err(Error::waiting_to_sync());
    }
    Ok(())
}

fn refusal(kind: Object, act: Permission) -> Error {
    if kind == Object::Job && act == Permission::Edit {
        return Error::not_allowed(
            "You don't have permission to read job logs or manage jobs in this project. Ask a project manager for the editor role.",
        );
    }
    Error::lacks(act)
}

/// An object that is referenced in a request path.
struct PathObject {
    /// The object's project, or none if it doesn't exist. A card can have files in several projects.
    projects: Vec<ProjectId>,
    /// The error for accounts that cannot see the object.
    missing: Error,
}

impl PathObject {
    fn find(catalog: &Catalog, kind: Object, text: &str) -> Option<Self> {
        let of = |id: VideoId| catalog.video(id).map(|video| video.project);
        let (project, missing) = match kind {
            Object::Video => {
                let id = text.parse().ok()?;
                (of(id), Error::video_not_found(id))
            }
            Object::Subclip => {
                let id = text.parse().ok()?;
                let project = catalog.subclip(id).and_then(|subclip| of(subclip.video));
                (project, Error::subclip_not_found(id))
            }
            Object::Proxy => {
                let id = text.parse().ok()?;
                let project = catalog.proxy(id).and_then(|proxy| of(proxy.video));
                (project, Error::proxy_not_found(id))
            }
            Object::Comment => {
                let id = text.parse().ok()?;
                let project = catalog.comment(id).and_then(|comment| of(comment.video));
                (project, Error::comment_not_found(id))
            }
            Object::Reply => {
                let id = text.parse().ok()?;
                let project = catalog.reply(id).and_then(|reply| of(reply.video));
                (project, Error::reply_not_found(id))
            }
            Object::Job => {
                let id = text.parse().ok()?;
                let project = catalog.job(id).and_then(|job| of(job.video));
                (project, Error::job_not_found(id))
            }
            Object::Bin => {
                let id = text.parse().ok()?;
                let project = catalog.bin(id).map(|bin| bin.project);
                (project, Error::bin_not_found(id))
            }
            Object::Search => {
                let id = text.parse().ok()?;
                let project = catalog.search(id).map(|search| search.project);
                (project, Error::search_not_found(id))
            }
            Object::ReviewLink => {
                let id = text.parse().ok()?;
                let project = catalog
                    .review_link(id)
                    .map(|review_link| review_link.project);
                (project, Error::review_link_not_found(id))
            }
            Object::Stringout => {
                let id = text.parse().ok()?;
                let project = catalog.any_stringout(id).map(|stringout| stringout.project);
                (project, Error::stringout_not_found(id))
            }
            Object::Card => {
                let id = text.parse().ok()?;
                let files = catalog.files_of_card(id);
                let mut projects: Vec<_> = files.map(|(_, video)| video.project).collect();
                projects.sort_unstable();
                projects.dedup();
                if projects.is_empty() && catalog.card(id).is_some() {
                    projects.push(ProjectId::LIBRARY);
                }
                let missing = Error::card_not_found(id);
                return Some(Self { projects, missing });
            }
        };

        let projects = project.into_iter().collect();
        Some(Self { projects, missing })
    }
}

/// The permissions of a request, for handlers that filter their responses.
#[derive(Debug, Clone)]
pub(crate) struct Access(pub(crate) Arc<Permissions>);

/// A request that skipped authentication has no permissions.
impl Default for Access {
    fn default() -> Self {
        Self(Arc::new(Permissions::NONE))
    }
}

impl<S: Sync> FromRequestParts<S> for Access {
    type Rejection = std::convert::Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Self::Rejection> {
        Ok(parts.extensions.get::<Self>().cloned().unwrap_or_default())
    }
}

impl Access {
    /// Checks a permission on a video that is referenced in a body or query. A video that the
    /// account cannot see gets the same error as one that doesn't exist.
    pub(crate) fn check(
        &self,
        catalog: &Catalog,
        act: Permission,
        id: VideoId,
    ) -> Result<(), Error> {
        let Some(video) = catalog.video(id) else {
            return Ok(());
        };
        if catalog.permits(&self.0, act, video.project) {
            return Ok(());
        }
        Err(if self.0.sees(video.project) {
            Error::lacks(act)
        } else {
            Error::video_not_found(id)
        })
    }

    /// Like [`Self::check`], for a video whose absence no later step would report.
    pub(crate) fn check_existing(
        &self,
        catalog: &Catalog,
        act: Permission,
        id: VideoId,
    ) -> Result<(), Error> {
        if catalog.video(id).is_none() {
            return Err(Error::video_not_found(id));
        }
        self.check(catalog, act, id)
    }

    /// The project for a new object: `requested`, or else the account's default project.
    pub(crate) fn project(
        &self,
        catalog: &Handle,
        requested: Option<ProjectId>,
    ) -> Result<ProjectId, Error> {
        catalog.read(|catalog| {
            let Some(requested) = requested else {
                let detail = "You don't have permission to add anything to a project. Ask a project manager for the editor role.";
                let home = catalog.home(&self.0);
                return home.ok_or_else(|| Error::not_allowed(detail));
            };
            let is_known = requested == ProjectId::LIBRARY || catalog.project(requested).is_some();
            if !is_known || !self.0.sees(requested) {
                let archived = catalog
                    .project(requested)
                    .filter(|found| found.is_closed && catalog.manages(&self.0, requested));
                return Err(match archived {
                    Some(found) => Error::project_archived(&found.name),
                    None => Error::project_not_found(requested),
                });
            }
            let may = catalog.permits(&self.0, Permission::Edit, requested);
            may.then_some(requested).ok_or_else(|| Error::lacks(Permission::Edit))
        })
    }

    pub(crate) fn user(&self) -> Option<UserId> {
        self.0.user
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_for_a_job_mentions_its_log() {
        let text = |kind| format!("{:?}", refusal(kind, Permission::Edit));
        assert!(text(Object::Job).contains("read job logs"));
        assert!(text(Object::Video).contains("upload"));
    }
}
