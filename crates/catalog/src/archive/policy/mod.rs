//! Pure: storage policies, which archive originals by project, age or last use.
//!
//! The leader finds the matching files outside `apply`, and proposes them as
//! [`PolicyCommand::Apply`].

mod last_use;
mod plan;

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use protocol::Record;
use protocol::id::{CardId, PolicyId, ProjectId, VideoId};
use protocol::time::{Span, Timestamp};

pub use plan::{Planned, SCAN_AT_ONCE, Skip};

use super::{ArchiveCommand, ArchiveFiles, FILES_AT_ONCE, Local};
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::authorize::Authorization;
use crate::access::caller::Principal;
use crate::access::users::{Permission, Project};
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};

const POLICIES_MAX: usize = 100;
const NAME_MAX_CHARS: usize = 100;
/// The shortest time for which policies respect a user's restore or cancellation.
const USER_CHOICE_LASTS: Span = Span::from_secs(30 * 24 * 3600);

/// Copies or moves the originals that meet all of its conditions to an archive.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Policy {
    pub id: PolicyId,
    pub name: String,
    pub archive: String,
    /// `None` means all projects except restricted ones.
    pub project: Option<ProjectId>,
    /// The minimum time since the upload.
    pub older_than: Option<Span>,
    /// The minimum time since the last use.
    pub unused_for: Option<Span>,
    /// Whether the nodes keep their copies.
    pub keep_local: bool,
    pub is_disabled: bool,
}

/// Changes to storage policies, and their work. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum PolicyCommand {
    /// Creates or replaces a policy.
    Put(Box<Policy>) = 0,
    Delete(PolicyId) = 1,
    /// Archives the files that the leader found for a policy, unless the policy has changed since.
    Apply(Box<Policy>, Vec<(VideoId, Option<CardId>)>) = 2,
    /// These videos were played or downloaded.
    Used(Vec<VideoId>) = 3,
}

impl Policy {
    pub const fn has_age(&self) -> bool {
        self.older_than.is_some() || self.unused_for.is_some()
    }

    /// Whether it moves every original off the nodes as soon as it is uploaded.
    pub const fn frees_everything(&self) -> bool {
        !self.keep_local && self.project.is_none() && !self.has_age()
    }

    /// Why archiving `file` would undo a restore or a cancellation.
    fn would_undo(&self, file: &Video, now: Timestamp) -> Option<Skip> {
        let archival = file.archival.as_deref()?;
        let lasts = USER_CHOICE_LASTS.max(self.unused_for.unwrap_or_default());
        let is_chosen = archival.restored_at.is_some_and(|at| now.since(at) < lasts);
        if self.keep_local {
            let mut copies = archival.copies.iter();
            let is_cancelled = copies.any(|it| it.archive == self.archive && it.is_cancelled());
            (is_chosen && is_cancelled).then_some(Skip::UserChoice)
        } else if matches!(archival.local, Local::Until(_)) {
            Some(Skip::RestoredForJob)
        } else {
            is_chosen.then_some(Skip::UserChoice)
        }
    }
}

impl Catalog {
    /// The policies that users manage, which excludes those of removed projects.
    pub fn storage_policies(&self) -> impl Iterator<Item = &Policy> {
        self.archive
            .policies
            .values()
            .filter(|policy| self.removed_project_of(policy).is_none())
    }

    /// The backup policies of removed projects that have held uploads.
    pub fn retained_storage_policies(&self) -> impl Iterator<Item = &Policy> {
        let with_held_uploads = LazyCell::new(move || {
            self.held_uploads()
                .map(|held| held.video.project)
                .collect::<BTreeSet<ProjectId>>()
        });

        self.archive.policies.values().filter(move |policy| {
            self.removed_project_of(policy)
                .is_some_and(|project| with_held_uploads.contains(&project))
        })
    }

    /// The enabled policies, including retained ones.
    pub fn active_storage_policies(&self) -> impl Iterator<Item = &Policy> {
        self.storage_policies()
            .chain(self.retained_storage_policies())
            .filter(|policy| !policy.is_disabled)
    }

    /// Whether `policy` differs from the stored one in nothing but `is_disabled`.
    pub fn is_policy_toggle(&self, policy: &Policy) -> bool {
        self.storage_policy(policy.id).is_some_and(|old| {
            let toggled = Policy {
                is_disabled: policy.is_disabled,
                ..old.clone()
            };
            toggled == *policy
        })
    }

    pub fn storage_policy(&self, id: PolicyId) -> Option<&Policy> {
        self.archive.policies.get(&id)
    }

    pub(crate) fn change_policies(
        &mut self,
        context: &mut Context,
        command: PolicyCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            PolicyCommand::Put(policy) => self.put_policy(*policy),
            PolicyCommand::Delete(id) => {
                let removed = self.archive.policies.remove(&id);
                Ok(removed.map_or(Reply::Already, |_| Reply::Done))
            }
            PolicyCommand::Apply(policy, files) => self.apply_policy(context, &policy, files),
            PolicyCommand::Used(videos) => self.record_use(context.at, &videos),
        }
    }

    /// The backup policies for all projects that `project` loses if it is restricted.
    pub fn backups_lost_by(&self, project: ProjectId) -> impl Iterator<Item = &Policy> {
        let has_own = move |shared: &Policy| {
            self.storage_policies().any(|own| {
                own.project == Some(project)
                    && own.keep_local
                    && own.archive == shared.archive
                    && (own.older_than, own.unused_for) == (shared.older_than, shared.unused_for)
            })
        };
        self.storage_policies().filter(move |policy| {
            policy.project.is_none()
                && policy.keep_local
                && !policy.is_disabled
                && !self.is_restricted(project)
                && !has_own(policy)
        })
    }

    /// Gives a project that is about to be restricted its own copy of each backup policy. Its
    /// managers can disable those, and other administrators can't redirect them.
    pub(crate) fn inherit_backups(&mut self, context: &mut Context, project: &Project) {
        let lost: Vec<Policy> = self.backups_lost_by(project.id).cloned().collect();
        for shared in lost {
            let (index, sequence) = context.next_position();
            let name = format!("{} ({})", shared.name, project.name);
            let own = Policy {
                id: PolicyId::derived(context.at, index, sequence),
                name: name.chars().take(NAME_MAX_CHARS).collect(),
                project: Some(project.id),
                ..shared
            };
            self.archive.policies.insert(own.id, own);
        }
    }

    /// Deletes the policies of a project that is being removed, except its working backup policies.
    /// A disconnected site may still have uploads for it, which will arrive as held uploads.
    pub(crate) fn forget_policies_of(&mut self, project: ProjectId) {
        let is_retained = |policy: &Policy| {
            let site = self
                .archive(&policy.archive)
                .and_then(|archive| archive.details.site.as_deref());
            self.level.backs_up_held_uploads()
                && policy.keep_local
                && !policy.is_disabled
                && site.is_none_or(|site| self.allows_original_at(project, site))
        };
        let deleted: Vec<PolicyId> = self
            .storage_policies()
            .filter(|policy| policy.project == Some(project) && !is_retained(policy))
            .map(|policy| policy.id)
            .collect();

        self.archive.policies.retain(|id, _| !deleted.contains(id));
    }

    fn removed_project_of(&self, policy: &Policy) -> Option<ProjectId> {
        policy
            .project
            .filter(|id| self.existing_project(*id) != *id)
    }

    /// Finds a file in the library, or a held upload if `policy` only copies it.
    fn file_for_policy(&self, policy: &Policy, id: VideoId) -> Option<&Video> {
        if let Some(file) = self.video(id) {
            return Some(file.as_ref());
        }

        let file = self.original(id).filter(|_| self.is_held_upload(id))?;
        // A restricted project's files stay out of shared archives even after it is removed.
        let is_excluded = policy.project.is_none() && self.is_restricted(file.project);
        let backs_up = policy.keep_local && self.level.backs_up_held_uploads();
        (backs_up && !is_excluded).then_some(file)
    }

    fn policy_covers(&self, policy: &Policy, project: ProjectId) -> bool {
        match policy.project {
            Some(own) => own == project,
            None => self.project(project).is_none_or(|it| !it.is_restricted),
        }
    }

    fn put_policy(&mut self, policy: Policy) -> Result<Reply, Rejection> {
        limits::check_line("the policy's name", &policy.name, NAME_MAX_CHARS)?;
        self.archive_or_refuse(&policy.archive)?;
        let is_toggle = self.level.toggles_retained_policies() && self.is_policy_toggle(&policy);
        // The default project has no record until the first user exists.
        if let Some(project) = policy.project.filter(|id| *id != ProjectId::LIBRARY)
            && !is_toggle
        {
            self.project_or_refuse(project)?;
        }
        let old = self.storage_policy(policy.id);
        if old == Some(&policy) {
            return Ok(Reply::Already);
        }
        if old.is_none() {
            let all = self.storage_policies().count() + 1;
            limits::at_most("the number of policies", count(all), count(POLICIES_MAX))?;
        }
        self.archive.policies.insert(policy.id, policy);
        Ok(Reply::Done)
    }

    fn apply_policy(
        &mut self,
        context: &mut Context,
        policy: &Policy,
        files: Vec<(VideoId, Option<CardId>)>,
    ) -> Result<Reply, Rejection> {
        limits::at_most(
            "the number of files",
            count(files.len()),
            count(FILES_AT_ONCE),
        )?;
        if policy.is_disabled || self.storage_policy(policy.id) != Some(policy) {
            return Ok(Reply::Already);
        }
        let archive = self.archive_or_refuse(&policy.archive)?;
        let frees = !policy.keep_local;
        // A user may have moved, deleted or restored a file since the leader chose it.
        let mut by_project = BTreeMap::<ProjectId, Vec<(VideoId, Option<CardId>)>>::new();
        for (id, card) in files {
            if let Some(file) = self.file_for_policy(policy, id)
                && self.policy_covers(policy, file.project)
                && policy.would_undo(file, context.at).is_none()
                && self.needs_archiving(file, card, archive, frees) == Ok(true)
            {
                by_project.entry(file.project).or_default().push((id, card));
            }
        }
        let mut reply = Reply::Already;
        for (project, files) in by_project {
            if frees {
                let entry = self.policy_entry(policy, project, &files);
                self.write_audit_log(context, Principal::CLUSTER, entry);
            }
            let request = ArchiveFiles {
                archive: policy.archive.clone(),
                files,
                frees,
            };
            reply = self.change_archives(context, ArchiveCommand::Archive(request))?;
        }
        Ok(reply)
    }

    /// The audit log entry for moving `files` off the nodes.
    fn policy_entry(
        &self,
        policy: &Policy,
        project: ProjectId,
        files: &[(VideoId, Option<CardId>)],
    ) -> Authorization {
        let first = files.first().and_then(|(id, _)| self.video(*id));
        let name = first.map_or("", |file| &file.filename);
        let (what, video) = match files {
            [(id, _)] => (name.to_owned(), Some(*id)),
            all => (
                format!("{name} and {} more", all.len().saturating_sub(1)),
                None,
            ),
        };
        let subject = format!(
            "{}, which archived {what} to {}",
            policy.name, policy.archive
        );
        let mut entry =
            Authorization::in_project(project, Permission::Manage, Action::PolicyApply, &subject);
        entry.video = video;
        entry
    }
}
