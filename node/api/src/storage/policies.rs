//! Serves `/api/v1/storage/policies`: policies that archive originals automatically.

use std::collections::{BTreeMap, BTreeSet};

use api_types::Page;
use api_types::problem::Problem;
use api_types::storage::policies::{
    PolicyPreview, PolicySettings, PolicySkip, PolicyVideo, StoragePolicy,
};
use axum::extract::State;
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::access::users::Project;
use catalog::archive::policy::{Planned, Policy, PolicyCommand};
use catalog::{Catalog, Command};
use protocol::id::{PolicyId, ProjectId, VideoId};
use protocol::name::{is_same, natural_key};
use protocol::time::{Span, Timestamp};
use protocol::usage::ArchiveTraffic;

use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::{Id, Json};
use crate::server::idempotency_header::new_id;
use crate::state::Api;

/// Number of videos that a preview names.
const LISTED_MAX: usize = 100;

/// List storage policies by name
///
/// A manager who isn't an administrator gets the policies of their restricted projects.
#[utoipa::path(get, path = "/api/v1/storage/policies", tag = "policies",
    responses((status = 200, body = Page<StoragePolicy>)))]
pub(crate) async fn list(State(api): State<Api>, access: Access) -> Json<Page<StoragePolicy>> {
    let mut items: Vec<StoragePolicy> = api.catalog.read(|catalog| {
        let policies = visible(catalog, &access);
        policies.map(|policy| shown(catalog, policy)).collect()
    });
    items.sort_by_cached_key(|policy| natural_key(&policy.settings.name));
    Json(Page::of_all(items))
}

/// Create a storage policy
///
/// It applies to existing videos too, so preview it first.
#[utoipa::path(post, path = "/api/v1/storage/policies", tag = "policies", request_body = PolicySettings,
    responses((status = 201, body = StoragePolicy), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn create(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(settings): Json<PolicySettings>,
) -> Result<(StatusCode, Json<StoragePolicy>), Error> {
    let id = PolicyId::from_uuid(new_id());
    let created = save(&api, caller, &access, id, settings).await?;
    Ok((StatusCode::CREATED, created))
}

/// Replace the settings of a storage policy
///
/// This needs an administrator. The managers of a restricted project can change only `is_disabled`.
#[utoipa::path(put, path = "/api/v1/storage/policies/{id}", tag = "policies",
    params(("id" = PolicyId, Path)), request_body = PolicySettings,
    responses((status = 200, body = StoragePolicy), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn replace(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<PolicyId>,
    Json(settings): Json<PolicySettings>,
) -> Result<Json<StoragePolicy>, Error> {
    check_exists(&api, &access, id).map_err(|error| {
        if access.0.is_admin {
            error
        } else {
            Error::not_allowed("Only administrators can change this storage policy.")
        }
    })?;
    save(&api, caller, &access, id, settings).await
}

/// Delete a storage policy
///
/// Archived originals stay archived, and those that it has already selected are still archived.
#[utoipa::path(delete, path = "/api/v1/storage/policies/{id}", tag = "policies",
    params(("id" = PolicyId, Path)),
    responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<PolicyId>,
) -> Result<StatusCode, Error> {
    check_exists(&api, &access, id)?;
    let command = Command::Policy(PolicyCommand::Delete(id));
    api.catalog.propose(caller, command).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Preview what a storage policy would archive now
///
/// This reads the whole library, which takes a few seconds for a million files.
#[utoipa::path(post, path = "/api/v1/storage/policies/preview", tag = "policies", request_body = PolicySettings,
    responses((status = 200, body = PolicyPreview), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn preview(
    State(api): State<Api>,
    access: Access,
    Json(settings): Json<PolicySettings>,
) -> Result<Json<PolicyPreview>, Error> {
    let policy = validated(&api, &access, PolicyId::default(), settings)?;
    let (mut tally, mut after, now) = (Tally::default(), None, api.catalog.now());
    let mut traffic = ArchiveTraffic::default();
    loop {
        after = api.catalog.read(|catalog| {
            let (files, next) = catalog.scan_batch(after);
            for planned in catalog.plan_policy(&policy, &files, now) {
                tally.add(catalog, &access, &planned);
                if let Ok(cards) = &planned.outcome {
                    let frees = !policy.keep_local;
                    traffic +=
                        catalog.archiving_traffic(planned.file, cards, &policy.archive, frees);
                }
            }
            next
        });
        if after.is_none() {
            break;
        }
        tokio::task::yield_now().await;
    }
    let skipped = tally.skipped.into_iter();
    let skipped = skipped.map(|(reason, (files, size_bytes))| PolicySkip {
        reason,
        files,
        size_bytes,
    });
    Ok(Json(PolicyPreview {
        traffic: Some(traffic),
        skipped: skipped.collect(),
        notes: api.catalog.read(|catalog| notes(catalog, &policy, now)),
        ..tally.preview
    }))
}

#[derive(Default)]
struct Tally {
    preview: PolicyPreview,
    /// The image sequences that were counted. Each has many packs.
    sequences: BTreeSet<VideoId>,
    /// Files and bytes by reason.
    skipped: BTreeMap<String, (u64, u64)>,
}

impl Tally {
    fn add(&mut self, catalog: &Catalog, access: &Access, planned: &Planned<'_>) {
        let file = planned.file;
        if let Err(skip) = &planned.outcome {
            let (files, bytes) = self.skipped.entry(skip.to_string()).or_default();
            *files += 1;
            *bytes = bytes.saturating_add(file.size_bytes);
            return;
        }
        self.preview.files += 1;
        self.preview.size_bytes = self.preview.size_bytes.saturating_add(file.size_bytes);
        let id = match file.pack() {
            Some(pack) if self.sequences.insert(pack.sequence) => pack.sequence,
            _ => file.id,
        };
        if let Some(video) = catalog.listed_file(id) {
            self.preview.videos += 1;
            // A closed project is counted, but its videos are hidden.
            if self.preview.first_videos.len() < LISTED_MAX && access.0.sees(video.project) {
                let filename = video.filename.clone();
                self.preview.first_videos.push(PolicyVideo { id, filename });
            }
        }
    }
}

fn notes(catalog: &Catalog, policy: &Policy, now: Timestamp) -> Vec<String> {
    let mut notes: Vec<String> = problem(catalog, policy).into_iter().collect();
    if let Some((age, since)) = policy.unused_for.zip(catalog.use_recorded_since())
        && now.since(since) < age
    {
        notes.push(format!(
            "Use has been recorded only since the first archive was configured at {since}, so no video counts as unused yet."
        ));
    }
    let has_restricted = catalog.projects().any(|project| project.is_restricted);
    if policy.project.is_none() && !policy.keep_local && has_restricted {
        notes.push("Restricted projects are skipped. Each needs a policy of its own.".to_owned());
    }
    notes
}

fn problem(catalog: &Catalog, policy: &Policy) -> Option<String> {
    let name = &policy.archive;
    let required = catalog.archives_required(policy.project.unwrap_or(ProjectId::LIBRARY));
    if catalog.archive(name).is_none_or(|it| it.nodes.is_empty()) {
        return Some(format!("No node can access the archive {name}."));
    }

    let lacks_backup = |project: &Project| {
        let is_own = |own: &Policy| own.keep_local && own.project == Some(project.id);
        project.is_restricted && !catalog.storage_policies().any(is_own)
    };
    if policy.keep_local && policy.project.is_none() && catalog.projects().any(lacks_backup) {
        return Some("It skips restricted projects, and at least one has no backup policy. An administrator who is a member of that project can add one for it.".to_owned());
    }

    let policies = catalog.storage_policies().filter(|it| !it.is_disabled);
    let archives: BTreeSet<&String> = policies.map(|it| &it.archive).chain([name]).collect();
    (!policy.keep_local && archives.len() < required).then(|| {
        format!("The nodes keep an original until it is in {required} archives. Add a policy for another archive, or set a lower `cluster.archive_copies`.")
    })
}

/// The policies that the caller can see. Those of a restricted project are for its managers, and all
/// others for administrators. A removed project's are for those who manage its held uploads.
fn visible<'a>(catalog: &'a Catalog, access: &'a Access) -> impl Iterator<Item = &'a Policy> {
    let retained = catalog.retained_storage_policies().filter(move |policy| {
        let manages = |project| catalog.manages_held(&access.0, project);
        access.0.is_admin && policy.project.is_some_and(manages)
    });
    let current = catalog.storage_policies().filter(move |policy| {
        let project = policy.project.and_then(|id| catalog.project(id));
        (access.0.is_admin || project.is_some_and(|project| project.is_restricted))
            && policy
                .project
                .is_none_or(|id| catalog.manages(&access.0, id))
    });
    current.chain(retained)
}

fn check_exists(api: &Api, access: &Access, id: PolicyId) -> Result<(), Error> {
    let exists = api
        .catalog
        .read(|catalog| visible(catalog, access).any(|it| it.id == id));
    exists
        .then_some(())
        .ok_or_else(|| Error::policy_not_found(id))
}

fn validated(
    api: &Api,
    access: &Access,
    id: PolicyId,
    settings: PolicySettings,
) -> Result<Policy, Error> {
    let age = |ms: Option<u64>| ms.filter(|ms| *ms > 0).map(Span::from_millis);
    let policy = Policy {
        id,
        name: settings.name.trim().to_owned(),
        archive: settings.archive,
        project: settings.project,
        older_than: age(settings.older_than_ms),
        unused_for: age(settings.unused_for_ms),
        keep_local: settings.keep_local,
        is_disabled: settings.is_disabled,
    };
    if policy.frees_everything() && !settings.everything {
        let detail = "This policy would move every original off the nodes as soon as it is uploaded. Give it a project or an age, keep the local copies, or confirm with `--everything` (in the API: `everything`).";
        return Err(Error::bad_request("policy_frees_everything", detail));
    }
    api.catalog.read(|catalog| {
        let is_missing = |id| catalog.project(id).is_none() && !catalog.is_policy_toggle(&policy);
        let is_hidden = |id| is_missing(id) || !catalog.manages(&access.0, id);
        if let Some(project) = policy.project.filter(|id| is_hidden(*id)) {
            return Err(Error::project_not_found(project));
        }
        catalog.archive_or_refuse(&policy.archive)?;
        Ok(())
    })?;
    Ok(policy)
}

async fn save(
    api: &Api,
    caller: Caller,
    access: &Access,
    id: PolicyId,
    settings: PolicySettings,
) -> Result<Json<StoragePolicy>, Error> {
    let policy = validated(api, access, id, settings)?;
    let is_namesake = |other: &Policy| other.id != id && is_same(&other.name, &policy.name);
    // Administrators who can't see each other's projects may have chosen the same name.
    let is_taken = api.catalog.read(|catalog| {
        catalog
            .storage_policy(id)
            .is_none_or(|old| old.name != policy.name)
            && visible(catalog, access).any(is_namesake)
    });
    if is_taken {
        let detail = format!("A storage policy named {:?} already exists.", policy.name);
        return Err(Error::conflict("policy_exists", detail));
    }
    let command = Command::Policy(PolicyCommand::Put(Box::new(policy.clone())));
    api.catalog.propose(caller, command).await?;
    Ok(Json(api.catalog.read(|catalog| shown(catalog, &policy))))
}

fn shown(catalog: &Catalog, policy: &Policy) -> StoragePolicy {
    let project_name = policy.project.and_then(|id| match catalog.project(id) {
        Some(project) => Some(project.name.clone()),
        // The default project has no record until the first user exists.
        None if id == ProjectId::LIBRARY => None,
        None => Some(format!("Removed project {id}")),
    });
    StoragePolicy {
        id: policy.id,
        settings: PolicySettings {
            name: policy.name.clone(),
            archive: policy.archive.clone(),
            project: policy.project,
            older_than_ms: policy.older_than.map(Span::as_millis),
            unused_for_ms: policy.unused_for.map(Span::as_millis),
            keep_local: policy.keep_local,
            is_disabled: policy.is_disabled,
            everything: policy.frees_everything(),
        },
        project_name,
        problem: problem(catalog, policy),
    }
}
