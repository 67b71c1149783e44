//! Pure: projects, which group videos and the users who can access them.

use std::collections::{BTreeMap, BTreeSet};

use protocol::Record;
use protocol::id::{GroupId, ProjectId, UserId};
use protocol::name::{folded, is_same};
use protocol::role::AccessLevel;
use protocol::time::Timestamp;

use super::command::{ChangeProject, CreateProject, SetMember};
use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::placement::SiteRules;
use crate::rejection::Reason;

/// Name of the default project, which holds every video that is not in another project.
pub const LIBRARY_NAME: &str = "Library";
/// Maximum number of projects, and of members per project.
const PROJECTS_MAX: usize = 5_000;
const MEMBERS_MAX: usize = 500;
/// Maximum length of a name in characters.
const NAME_MAX_CHARS: usize = 100;

/// Default and maximum scheduling weight of a project.
pub const SHARE_DEFAULT: u32 = 10;
const SHARE_MAX: u32 = 1000;
/// Maximum number of copies of each original.
const COPIES_MAX: u32 = 16;

/// A project. Every video belongs to exactly one.
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is a setting of its own"
)]
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Project {
    pub id: ProjectId,
    /// Unique regardless of case.
    pub name: String,
    pub created_at: Timestamp,
    pub members: BTreeMap<Member, AccessLevel>,
    /// Whether viewers and reviewers can download subclips and edit proxies.
    pub viewers_download: bool,
    /// Whether editors can download originals.
    pub editors_download_originals: bool,
    /// Whether editors can create review links.
    pub editors_share: bool,
    /// Hidden from administrators who are not members.
    pub is_restricted: bool,
    /// Archived: its videos are hidden from all users until the project is reopened.
    pub is_closed: bool,
    /// Until this time, no user can permanently delete an original in the project. Read it with
    /// [`Catalog::end_of_lock`].
    pub locked_until: Option<Timestamp>,
    /// Limit on the total size of its originals; `None` means no limit.
    pub quota_bytes: Option<u64>,
    /// Number of nodes that store each original; `None` means the value of `cluster.copies`.
    pub copies: Option<u32>,
    /// Scheduling weight. Projects with queued jobs share the cluster in proportion to their
    /// weights.
    pub share: u32,
    /// The default preset for edit proxies.
    pub preset: Option<String>,
    /// The pools that can render it while it is restricted.
    #[since(3)]
    pub pools: BTreeSet<String>,
    #[since(3)]
    pub sites: SiteRules,
    /// When the lock was last set. Unconfirmed time since then extends it.
    #[since(5)]
    pub locked_at: Timestamp,
    /// When its restriction was last removed, or could have been below format level 5. An older
    /// index in an archive doesn't restore it.
    #[since(5)]
    pub unrestricted_at: Option<Timestamp>,
}

/// A member of a project.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum Member {
    User(UserId) = 0,
    Group(GroupId) = 1,
}

impl Project {
    fn new(id: ProjectId, name: String, created_at: Timestamp) -> Self {
        Self {
            id,
            name,
            created_at,
            editors_download_originals: true,
            editors_share: true,
            share: SHARE_DEFAULT,
            ..Default::default()
        }
    }
}

impl Catalog {
    /// The project that a section of `cluster.toml` names. The library is found even before it is
    /// created.
    pub fn configured_project(&self, name: &str) -> Option<ProjectId> {
        if is_same(name, LIBRARY_NAME) {
            return Some(ProjectId::LIBRARY);
        }
        self.project_called(name).map(|project| project.id)
    }

    /// The project with this name, ignoring case.
    pub fn project_called(&self, name: &str) -> Option<&Project> {
        let name = folded(name.trim());
        self.projects()
            .find(|project| folded(&project.name) == name)
    }

    /// Creates the default project, which holds everything added before the first user.
    pub(super) fn open_library(&mut self, context: &Context) {
        if self.project(ProjectId::LIBRARY).is_none() {
            let name = LIBRARY_NAME.to_owned();
            let library = Project::new(ProjectId::LIBRARY, name, context.at);
            self.users.put_project(library);
        }
    }

    pub(super) fn create_project(
        &mut self,
        context: &mut Context,
        command: CreateProject,
    ) -> Result<Reply, Rejection> {
        let CreateProject { project: id, name } = command;
        if let Some(known) = self.project(id) {
            return if known.name == name {
                Ok(Reply::Already)
            } else {
                Err(Rejection::exists(format!("project {id}")))
            };
        }
        if !self.has_users() {
            return Err(Reason::NoUsers.into());
        }
        self.check_project_name(&name, None)?;
        limits::at_most(
            "the number of projects",
            count(self.users.projects.len() + 1),
            count(PROJECTS_MAX),
        )?;
        let mut project = Project::new(id, name, context.at);
        // The creator of a project becomes its manager.
        if let Some(user) = self.calling_user(context) {
            let user = Member::User(user);
            project.members.insert(user, AccessLevel::Manager);
        }
        self.users.put_project(project);
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    pub(super) fn change_project(
        &mut self,
        context: &mut Context,
        command: ChangeProject,
    ) -> Result<Reply, Rejection> {
        let old = self.project_or_refuse(command.project)?;
        let mut project = old.clone();
        if let Some(name) = command.name {
            self.check_project_name(&name, Some(project.id))?;
            project.name = name;
        }
        let set = |value: &mut bool, new: Option<bool>| *value = new.unwrap_or(*value);
        set(&mut project.viewers_download, command.viewers_download);
        set(
            &mut project.editors_download_originals,
            command.editors_download_originals,
        );
        set(&mut project.editors_share, command.editors_share);
        set(&mut project.is_restricted, command.is_restricted);
        if old.is_restricted && !project.is_restricted && self.level.reconciles_archives() {
            project.unrestricted_at = Some(context.at);
        }
        set(&mut project.is_closed, command.is_closed);
        if let Some(until) = command.locked_until
            && project.locked_until != Some(until)
        {
            if project
                .locked_until
                .is_some_and(|known| until < known && context.at < known)
            {
                return Err(Reason::LockShortened(project.name.clone()).into());
            }

            let running = self.end_of_lock(&project).filter(|end| context.at < *end);
            project.locked_until = Some(until).max(running);
            project.locked_at = self.start_of_lock(context.at);
        }
        if let Some(bytes) = command.quota_bytes {
            project.quota_bytes = Some(bytes).filter(|bytes| *bytes > 0);
        }
        if let Some(copies) = command.copies {
            limits::at_most("the number of copies", copies.into(), COPIES_MAX.into())?;
            project.copies = Some(copies).filter(|copies| *copies > 0);
        }
        if let Some(share) = command.share {
            limits::at_most(
                "the project's render weight",
                share.into(),
                SHARE_MAX.into(),
            )?;
            project.share = share.max(1);
        }
        if let Some(name) = command.preset {
            if !name.is_empty() && self.preset(&name).is_none() {
                return Err(Rejection::not_found(format!("preset called {name:?}")));
            }
            project.preset = Some(name).filter(|name| !name.is_empty());
        }
        if let Some(pools) = command.pools {
            for name in &pools {
                self.pool_or_refuse(name)?;
            }
            project.pools = pools;
        }
        project.sites = self.changed_site_rules(&old.sites, command.sites)?;
        if project == old {
            return Ok(Reply::Already);
        }
        let has_other_exclusions = project.sites.excluded != old.sites.excluded;
        if project.is_restricted != old.is_restricted {
            if !command.is_imported {
                self.reindex_where(|file| file.project == old.id);
            }
            if self.level().inherits_backup_policies() {
                self.inherit_backups(context, &project);
            }
        }
        self.users.put_project(project);
        if has_other_exclusions {
            self.cancel_excluded_archiving(context, old.id);
        }
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    /// Earlier format levels didn't record when a restriction was removed. If a project is open, that
    /// happened after all indexes that this catalogue wrote with the restriction.
    pub(crate) fn date_removed_restrictions(&mut self) {
        let mut last_indexed_at = BTreeMap::<ProjectId, Option<Timestamp>>::new();
        for file in self.originals_after(None) {
            for copy in file.archive_copies() {
                let last = last_indexed_at.entry(file.project).or_default();
                *last = copy.verified_at.max(*last);
            }
        }

        for (id, at) in last_indexed_at {
            let open = self.project(id).filter(|project| !project.is_restricted);
            if let Some(mut project) = open.cloned() {
                project.unrestricted_at = at;
                self.users.put_project(project);
            }
        }
    }

    pub(super) fn remove_project(
        &mut self,
        context: &mut Context,
        id: ProjectId,
    ) -> Result<Reply, Rejection> {
        let project = self.project_or_refuse(id)?;
        let refused =
            |state: &str| Rejection::wrong_state(format!("project {:?}", project.name), state);
        if id == ProjectId::LIBRARY {
            return Err(refused("the default project and can't be removed"));
        }
        let in_trash = self.trash().any(|one| one.video.project == id);
        if self.count_in_project(id) > 0 || in_trash {
            return Err(refused(
                "not empty; move or delete its videos and empty its trash first",
            ));
        }
        if self.speech_model().is_some_and(|model| model.project == id) {
            return Err(refused(
                "not empty; an administrator must first move the speech model to another project",
            ));
        }
        if self.has_standalone_subtitles(id) {
            return Err(refused(
                "not empty; move or delete its unattached subtitle files first",
            ));
        }
        self.release_stringouts_of(id)?;
        self.purge_sidecars_of(context, id)?;
        let bins: Vec<_> = self
            .bins
            .values()
            .filter(|bin| bin.project == id)
            .map(|bin| bin.id)
            .collect();
        for bin in bins {
            self.bins.remove(&bin);
        }
        self.searches.retain(|_, search| search.project != id);
        self.folder_table.forget(|folder| folder.project == id);
        self.sequence_defaults.remove(&id);
        self.forget_review_links_of(id);
        self.forget_webhooks_of(id);
        self.forget_policies_of(id);
        self.forget_speech_rule_of(id);
        self.delete_upload_links_of(context, id);
        self.remove_project_from_pools(context, id);
        if project.is_restricted && self.level.has_detailed_audit_log() {
            self.users.were_restricted.insert(id);
        }
        self.users.remove_project(id);
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    pub(super) fn set_member(
        &mut self,
        context: &mut Context,
        command: SetMember,
    ) -> Result<Reply, Rejection> {
        let SetMember {
            project: id,
            member,
            level,
        } = command;
        let mut project = self.project_or_refuse(id)?;
        match member {
            Member::User(user) => drop(self.user_or_refuse(user)?),
            Member::Group(group) if self.group(group).is_none() => {
                return Err(Rejection::not_found(format!("group {group}")));
            }
            Member::Group(_) => {}
        }
        let before = match level {
            Some(level) => project.members.insert(member, level),
            None => project.members.remove(&member),
        };
        if before == level {
            return Ok(Reply::Already);
        }
        limits::at_most(
            "the project's number of members",
            count(project.members.len()),
            count(MEMBERS_MAX),
        )?;
        self.users.put_project(project);
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    /// Whether a project is restricted, or was when it was removed.
    pub fn is_restricted(&self, id: ProjectId) -> bool {
        self.project(id)
            .map_or_else(|| self.was_restricted(id), |project| project.is_restricted)
    }

    /// Whether a project was restricted when it was removed. Its audit log then stays hidden.
    pub(crate) fn was_restricted(&self, id: ProjectId) -> bool {
        self.users.were_restricted.contains(&id)
    }

    /// Whether a user is a member of a project, directly or through a group.
    pub fn is_member(&self, user: UserId, project: ProjectId) -> bool {
        let roles = self.users.levels.get(&user);
        roles.is_some_and(|roles| roles.contains_key(&project))
    }

    /// Whether an enabled user manages a project as one of these members, directly or through a group.
    /// An administrator does so with any role.
    pub fn has_manager(&self, members: &BTreeMap<Member, AccessLevel>) -> bool {
        members.iter().any(|(member, level)| {
            let manages = |id: &UserId| {
                let user = self.user(*id).filter(|user| !user.is_disabled);
                user.is_some_and(|user| user.is_admin || *level == AccessLevel::Manager)
            };
            match member {
                Member::User(id) => manages(id),
                Member::Group(id) => self
                    .group(*id)
                    .is_some_and(|group| group.members.iter().any(manages)),
            }
        })
    }

    /// Removes a member from all projects.
    pub(super) fn forget_member(&mut self, member: Member) {
        let has = |project: &&Project| project.members.contains_key(&member);
        let affected: Vec<Project> = self.projects().filter(has).cloned().collect();
        for mut project in affected {
            project.members.remove(&member);
            self.users.put_project(project);
        }
    }

    pub(crate) fn remove_pool_from_projects(&mut self, context: &mut Context, name: &str) {
        for project in self.users.projects.values_mut() {
            if project.pools.remove(name) {
                context.wake(Effect::AccessChanged);
            }
        }
    }

    /// Number of nodes that store each original of a project.
    pub fn copies_in(&self, id: ProjectId) -> u32 {
        let own = self.project(id).and_then(|project| project.copies);
        own.unwrap_or(self.settings.copies)
    }

    pub(crate) fn project_or_refuse(&self, id: ProjectId) -> Result<Project, Rejection> {
        self.project(id)
            .cloned()
            .ok_or_else(|| Rejection::not_found(format!("project {id}")))
    }

    fn check_project_name(&self, name: &str, own: Option<ProjectId>) -> Result<(), Rejection> {
        limits::check_line("the project name", name, NAME_MAX_CHARS)?;
        match self.project_called(name) {
            Some(other) if Some(other.id) != own => Err(Rejection::exists(format!(
                "a project called {:?}",
                other.name
            ))),
            _ => Ok(()),
        }
    }
}
