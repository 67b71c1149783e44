//! Serves the requests that archive and restore originals, or cancel that.

use std::collections::{BTreeMap, BTreeSet};

use api_types::problem::Problem;
use api_types::storage::originals::{
    ArchiveOriginals, CancelOriginals, FileTotal, OriginalsChange, RestoreOriginals,
    SkippedOriginal,
};
use axum::extract::State;
use bytesize::ByteSize;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::archive::{
    Archive, ArchiveCommand, ArchiveFiles, FILES_AT_ONCE, Refusal, Selection, Tier, Wait,
};
use catalog::library::video::Video;
use catalog::{Catalog, Command};
use protocol::id::{CardId, ProjectId, VideoId};
use protocol::usage::ArchiveTraffic;

use super::{selection, status};
use crate::access::permissions::Access;
use crate::error::{Error, sentence};
use crate::server::extract::Json;
use crate::state::Api;
use crate::view::archive::is_to_free;

/// Maximum number of files that one request changes. A transaction blocks all readers.
const CHANGED_MAX: u64 = 10_000;
/// Maximum number of skipped files that a response lists.
const SKIPPED_MAX: usize = 100;

type Files = Vec<(VideoId, Option<CardId>)>;

/// Archive originals
///
/// Nodes copy the files to the archive, read them back, and only then remove their own copies.
/// This needs the manager role. It is unrelated to archiving a project, which only hides it.
#[utoipa::path(post, path = "/api/v1/originals/archive", tag = "videos", operation_id = "originals_archive",
    request_body = ArchiveOriginals,
    responses((status = 200, body = OriginalsChange), (status = 409, body = Problem)))]
pub(crate) async fn archive(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<ArchiveOriginals>,
) -> Result<Json<OriginalsChange>, Error> {
    let (name, frees) = (request.archive.clone(), !request.keep_local);
    let is_dry_run = request.dry_run;
    let plan = selection::blocking(&api, move |api| plan_archiving(api, &access, &request)).await?;
    let (commands, change) = plan.into_commands(|files| {
        ArchiveCommand::Archive(ArchiveFiles {
            archive: name.clone(),
            files,
            frees,
        })
    });
    if is_dry_run {
        return Ok(Json(change));
    }
    commit(&api, caller, commands, change).await
}

/// Restore originals from their archives
///
/// The archives keep their copies. This needs the editor role. A restore from a cold archive needs
/// the manager role, and fails with `cold_restore_unconfirmed` unless `max_cold_bytes` covers it.
#[utoipa::path(post, path = "/api/v1/originals/restore", tag = "videos", operation_id = "originals_restore",
    request_body = RestoreOriginals,
    responses((status = 200, body = OriginalsChange), (status = 409, body = Problem)))]
pub(crate) async fn restore(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<RestoreOriginals>,
) -> Result<Json<OriginalsChange>, Error> {
    let is_dry_run = request.dry_run;
    let plan = selection::blocking(&api, move |api| plan_restore(api, &access, &request)).await?;
    let (commands, change) = plan.into_commands(|files| ArchiveCommand::Restore(ids(files)));
    if is_dry_run {
        return Ok(Json(change));
    }
    commit(&api, caller, commands, change).await
}

/// Stop archiving or restoring originals
///
/// Each file stays where it is, and verified copies stay in their archives. This needs the manager
/// role.
#[utoipa::path(post, path = "/api/v1/originals/cancel", tag = "videos", operation_id = "originals_cancel",
    request_body = CancelOriginals,
    responses((status = 200, body = OriginalsChange), (status = 409, body = Problem)))]
pub(crate) async fn cancel(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<CancelOriginals>,
) -> Result<Json<OriginalsChange>, Error> {
    let plan = selection::blocking(&api, move |api| {
        let scope = selection::resolve(api, &access, &request.selection)?;
        let files = selection::files(api, &access, &scope, |video| !can_cancel(video));
        let act = |_: &Catalog, _: &Video| Permission::Manage;
        Plan::of(api, &access, &files, false, act, |_, file, _| {
            Step::change_if(can_cancel(file))
        })
    });
    let plan = plan.await?;
    let (commands, change) = plan.into_commands(|files| ArchiveCommand::Cancel(ids(files)));
    commit(&api, caller, commands, change).await
}

/// Proposes a plan's commands, and responds with what they changed.
async fn commit(
    api: &Api,
    caller: Caller,
    commands: Vec<Command>,
    mut change: OriginalsChange,
) -> Result<Json<OriginalsChange>, Error> {
    // A retry changes nothing. Its files count as remaining, so that a client that lost the
    // response to one batch still requests the next.
    if api.catalog.is_retry() {
        let planned = std::mem::take(&mut change.changed);
        change.remaining.files += planned.files;
        change.remaining.bytes = change.remaining.bytes.saturating_add(planned.bytes);
    }

    api.catalog.propose_difference(caller, commands).await?;
    Ok(Json(change))
}

/// What a request does with one file.
enum Step {
    Change,
    Nothing,
    Refuse(Refusal),
}

impl Step {
    const fn change_if(is_needed: bool) -> Self {
        if is_needed {
            Self::Change
        } else {
            Self::Nothing
        }
    }
}

/// The files that a request changes, and its response.
#[derive(Default)]
struct Plan {
    /// Empty in a dry run. Each project gets its own commands, and so its own audit log entries.
    files: BTreeMap<ProjectId, Files>,
    change: OriginalsChange,
}

impl Plan {
    /// Asks `decide` about each file for which the account has the permission `act`. Fails if there
    /// are only other files.
    fn of(
        api: &Api,
        access: &Access,
        files: &Selection,
        is_dry_run: bool,
        act: impl Fn(&Catalog, &Video) -> Permission,
        mut decide: impl FnMut(&Catalog, &Video, Option<CardId>) -> Step,
    ) -> Result<Self, Error> {
        let mut plan = Self::default();
        let (mut lacked, mut is_allowed) = (None, false);
        selection::for_each(api, files, |catalog, file, card| {
            let needed = act(catalog, file);
            if !selection::permits(catalog, access, needed, file.project) {
                lacked = Some(needed);
                plan.skip(file, || selection::refusal(needed).detail().to_owned());
                return;
            }
            is_allowed = true;
            let step = if catalog.is_waiting_to_sync(file.id) {
                Step::Refuse(Refusal::Incomplete)
            } else {
                decide(catalog, file, card)
            };
            let change = &mut plan.change;
            match step {
                Step::Nothing => change.unchanged.add_file(file.size_bytes),
                Step::Refuse(Refusal::InPlace) => change.in_place.add_file(file.media_bytes()),
                Step::Refuse(refusal) => plan.skip(file, || sentence(&refusal)),
                Step::Change if is_dry_run => change.changed.add_file(file.size_bytes),
                Step::Change if change.changed.files == CHANGED_MAX => {
                    change.remaining.add_file(file.size_bytes);
                }
                Step::Change => {
                    change.changed.add_file(file.size_bytes);
                    let of_project = plan.files.entry(file.project).or_default();
                    of_project.push((file.id, card));
                }
            }
        });
        match lacked {
            Some(permission) if !is_allowed => Err(selection::refusal(permission)),
            _ => Ok(plan),
        }
    }

    fn skip(&mut self, file: &Video, reason: impl FnOnce() -> String) {
        self.change.skipped.add_file(file.size_bytes);
        if self.change.skipped_files.len() < SKIPPED_MAX {
            self.change.skipped_files.push(SkippedOriginal {
                id: file.id,
                filename: file.filename.clone(),
                reason: reason(),
            });
        }
    }

    fn into_commands(
        self,
        command: impl Fn(Files) -> ArchiveCommand,
    ) -> (Vec<Command>, OriginalsChange) {
        let batches = self.files.values().flat_map(|it| it.chunks(FILES_AT_ONCE));
        let commands = batches.map(|files| Command::Archive(command(files.to_vec())));
        (commands.collect(), self.change)
    }
}

fn ids(files: Files) -> Vec<VideoId> {
    files.into_iter().map(|(id, _)| id).collect()
}

fn plan_archiving(api: &Api, access: &Access, request: &ArchiveOriginals) -> Result<Plan, Error> {
    let scope = selection::resolve(api, access, &request.selection)?;
    let target = api
        .catalog
        .read(|all| all.archive_or_refuse(&request.archive).cloned())?;
    let frees = !request.keep_local;
    let is_done = |video: &Video| {
        video
            .archive_copies()
            .any(|copy| copy.archive == target.name)
            && (video.leaves_nodes() || !frees)
    };
    let files = selection::files(api, access, &scope, is_done);
    let mut single_copy_files = 0;
    let (mut lazy, mut kept_because) = (BTreeSet::new(), Vec::new());
    let mut traffic = ArchiveTraffic::default();
    let decide = |catalog: &Catalog, file: &Video, card: Option<CardId>| {
        let is_needed = match catalog.needs_archiving(file, card, &target, frees) {
            Ok(is_needed) => is_needed,
            Err(refusal) => return Step::Refuse(refusal),
        };
        if is_needed {
            traffic += catalog.archiving_traffic(file, &[card], &target.name, frees);
        }
        if frees && !file.copies.is_empty() {
            let wait = lasting_wait(catalog, file, &target);
            if wait.is_none() && catalog.would_leave_single_copy(file, &target.name) {
                single_copy_files += 1;
            }
            match wait {
                Some(wait) => status::count_wait(&mut kept_because, Some(&wait)),
                None => lazy.extend(lazy_video(catalog, file)),
            }
        }
        Step::change_if(is_needed)
    };
    let act = |_: &Catalog, _: &Video| Permission::Manage;
    let mut plan = Plan::of(api, access, &files, request.dry_run, act, decide)?;
    plan.change.videos_to_render = lazy.len() as u64;
    plan.change.kept_because = kept_because;
    plan.change.single_copy_files = single_copy_files;
    plan.change.traffic = Some(traffic);
    Ok(plan)
}

/// Predicts the rule that keeps `file` on the nodes once `target` and its other archives have it.
fn lasting_wait(catalog: &Catalog, file: &Video, target: &Archive) -> Option<Wait> {
    let names = file.archive_copies().map(|copy| copy.archive.as_str());
    let names = names.filter(|name| !catalog.excludes_archive(file.project, name));
    let names: BTreeSet<&str> = names.chain([target.name.as_str()]).collect();
    let (found, required) = (names.len(), catalog.archives_required(file.project));
    if found < required {
        return Some(Wait::Archives { found, required });
    }
    let mut sites = catalog.site_rules(file.project).originals.iter();
    let site = sites.find(|site| !names.iter().any(|name| catalog.is_at_site(name, site)))?;
    Some(Wait::Site(site.clone()))
}

/// The video of `file`, if it has renditions that are rendered on demand.
fn lazy_video(catalog: &Catalog, file: &Video) -> Option<VideoId> {
    let video = catalog.video(file.pack().map_or(file.id, |pack| pack.sequence))?;
    let generation = catalog.generation(video.published.or(video.building)?)?;
    generation.is_lazy.then_some(video.id)
}

fn plan_restore(api: &Api, access: &Access, request: &RestoreOriginals) -> Result<Plan, Error> {
    let scope = selection::resolve(api, access, &request.selection)?;
    let files = selection::files(api, access, &scope, |video| !video.needs_restoring());
    // Unlike archiving, a restore is the same for all cards of a sidecar file.
    let files: Selection = files.into_iter().map(|(id, _)| (id, None)).collect();
    let (mut cold_bytes, mut to_fetch) = (0_u64, BTreeMap::<ProjectId, u64>::new());
    let mut still_on_nodes = FileTotal::default();
    let decide = |catalog: &Catalog, file: &Video, _: Option<CardId>| {
        if file.archival.is_some() && catalog.lacks_original(file) {
            return Step::Refuse(Refusal::Lost);
        }
        let is_cold = catalog.would_start_cold_restore(file);
        let is_needed = is_cold || file.needs_restoring();
        if is_needed && file.intact_copies().next().is_some() {
            still_on_nodes.add_file(file.size_bytes);
        } else if is_needed && (is_cold || file.tier() != Tier::Restoring) {
            *to_fetch.entry(file.project).or_default() += file.size_bytes;
            if is_cold {
                cold_bytes += file.size_bytes;
            }
        }
        Step::change_if(is_needed)
    };
    let act = |catalog: &Catalog, file: &Video| {
        if catalog.restores_from_cold(file) {
            Permission::Manage
        } else {
            Permission::Edit
        }
    };
    let mut plan = Plan::of(api, access, &files, request.dry_run, act, decide)?;
    if !request.dry_run && cold_bytes > request.max_cold_bytes {
        let size = ByteSize(cold_bytes).display().si();
        let detail = format!(
            "This restores {size} from cold storage, which can take hours and cost money. To confirm, set `max_cold_bytes` to {cold_bytes}."
        );
        return Err(Error::conflict("cold_restore_unconfirmed", detail));
    }
    plan.change.cold_bytes = cold_bytes;
    plan.change.still_on_nodes = still_on_nodes;
    let (traffic, has_room) = restore_needs(api, &to_fetch);
    plan.change.traffic = Some(traffic);
    plan.change.has_room = has_room;
    Ok(plan)
}

/// The traffic of restoring these bytes of each project, and whether the online nodes have space for
/// all required copies.
fn restore_needs(api: &Api, bytes: &BTreeMap<ProjectId, u64>) -> (ArchiveTraffic, Option<bool>) {
    let live = api.live.snapshot();
    let (mut free, mut once, mut needed) = (BTreeMap::new(), 0_u64, 0_u64);
    api.catalog.read(|catalog| {
        for (project, bytes) in bytes {
            let (nodes, copies) = status::room(catalog, &live, *project);
            once += bytes;
            needed += bytes.saturating_mul(copies.min(nodes.len() as u64).max(1));
            free.extend(nodes);
        }
    });
    // A node stores at most one copy of each file.
    let usable: u64 = free.values().map(|bytes| once.min(*bytes)).sum();
    let traffic = ArchiveTraffic {
        read_bytes: once,
        written_bytes: needed,
    };
    (traffic, (!free.is_empty()).then_some(usable >= needed))
}

fn can_cancel(file: &Video) -> bool {
    let is_restoring = file.tier() == Tier::Restoring && file.copies.is_empty();
    let mut copies = file.archive_copies();
    is_restoring || is_to_free(file) || copies.any(|copy| copy.verified_at.is_none())
}
