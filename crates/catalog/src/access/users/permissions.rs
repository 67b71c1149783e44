//! Pure: decides what an account can do in a project. All permission checks go through this module.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::{BlobHash, ProjectId, UserId};
use protocol::role::AccessLevel;

use super::User;
use crate::Catalog;
use crate::access::account::Account;
use crate::access::api_token::Scope;

/// A permission within a project.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Permission {
    /// Find and watch videos, and read their comments.
    Watch,
    /// Download a subclip or an edit proxy.
    DownloadFile,
    /// Download an original or its checksum file.
    DownloadOriginal,
    /// Comment and reply, and edit one's own comments.
    Comment,
    /// Change other users' comments and replies.
    Moderate,
    /// Upload, rename, tag, create subclips, render, and move to the trash.
    Edit,
    /// Create and revoke review links.
    Share,
    /// Delete permanently, and manage members and settings.
    Manage,
}

/// The permissions of an account: its role in each project.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Permissions {
    /// `None` for requests that need no account.
    pub account: Option<BlobHash>,
    pub user: Option<UserId>,
    pub is_admin: bool,
    /// The role in all projects that are not listed in `projects`.
    elsewhere: Option<AccessLevel>,
    /// Roles by project; `None` for a project that the account cannot see.
    projects: BTreeMap<ProjectId, Option<AccessLevel>>,
}

impl Permissions {
    /// Full access. Applies while sign-in is not required, and to CLI commands run on the node
    /// itself.
    pub const ALL: Self = Self {
        account: None,
        user: None,
        is_admin: true,
        elsewhere: Some(AccessLevel::Manager),
        projects: BTreeMap::new(),
    };

    /// No permissions.
    pub const NONE: Self = Self {
        account: None,
        user: None,
        is_admin: false,
        elsewhere: None,
        projects: BTreeMap::new(),
    };

    pub fn level(&self, project: ProjectId) -> Option<AccessLevel> {
        let listed = self.projects.get(&project).copied();
        listed.unwrap_or(self.elsewhere)
    }

    pub fn sees(&self, project: ProjectId) -> bool {
        self.level(project).is_some()
    }

    /// Whether the account manages every project that is neither restricted nor closed.
    pub const fn is_cluster_wide(&self) -> bool {
        matches!(self.elsewhere, Some(AccessLevel::Manager))
    }

    /// Whether the account sees every project, so that no list needs a filter.
    pub fn sees_all(&self) -> bool {
        self.elsewhere.is_some() && self.projects.values().all(Option::is_some)
    }
}

impl Catalog {
    /// The permissions of an account.
    pub fn permissions(&self, account: &BlobHash) -> Permissions {
        // Without users, a manager's token stands in for the administrator.
        let scope = self.accounts.get(account).and_then(|found| found.scope());
        if !self.has_users() && scope.is_none_or(|scope| scope.role.is_none()) {
            return Permissions {
                account: Some(*account),
                ..Permissions::ALL
            };
        }
        let Some(found) = self.accounts.get(account) else {
            return Permissions::NONE;
        };
        let Some(user) = found.user().and_then(|id| self.user(id)) else {
            return self.token_permissions(found);
        };
        if user.is_disabled {
            return Permissions::NONE;
        }
        let own = self.users.levels.get(&user.id);
        let mut projects: BTreeMap<_, _> = own
            .into_iter()
            .flatten()
            .map(|(id, level)| (*id, Some(*level)))
            .collect();
        let elsewhere = user.is_admin.then_some(AccessLevel::Manager);
        if user.is_admin {
            for level in projects.values_mut() {
                *level = elsewhere;
            }
        }
        self.restrict(&mut projects, user.is_admin);
        Permissions {
            account: Some(*account),
            user: Some(user.id),
            is_admin: user.is_admin,
            elsewhere,
            projects,
        }
    }

    /// The permissions of an API token or an upload link.
    fn token_permissions(&self, token: &Account) -> Permissions {
        let scope = token.scope();
        let elsewhere = scope.map_or(Some(AccessLevel::Manager), Scope::role_everywhere);
        let listed = scope.into_iter().flat_map(|it| &it.projects).flatten();
        let mut projects = listed.map(|(id, level)| (*id, Some(*level))).collect();
        self.restrict(&mut projects, elsewhere.is_some());
        Permissions {
            account: Some(token.hash),
            user: None,
            is_admin: false,
            elsewhere,
            projects,
        }
    }

    /// Hides closed projects, and restricted projects of which the account is not a member.
    fn restrict(
        &self,
        projects: &mut BTreeMap<ProjectId, Option<AccessLevel>>,
        sees_elsewhere: bool,
    ) {
        for id in &self.users.restricted {
            let is_closed = self.project(*id).is_some_and(|project| project.is_closed);
            if is_closed || (sees_elsewhere && !projects.contains_key(id)) {
                projects.insert(*id, None);
            }
        }
    }

    /// Whether an account with these `permissions` has permission for `act` in `project`.
    pub fn permits(&self, permissions: &Permissions, act: Permission, project: ProjectId) -> bool {
        permissions.level(project) >= Some(self.least_role(act, project))
    }

    pub(crate) fn least_role(&self, act: Permission, project: ProjectId) -> AccessLevel {
        let rules = self.project(project);
        match act {
            Permission::Watch => AccessLevel::Viewer,
            Permission::DownloadFile if rules.is_some_and(|rules| rules.viewers_download) => {
                AccessLevel::Viewer
            }
            Permission::DownloadOriginal
                if rules.is_some_and(|rules| !rules.editors_download_originals) =>
            {
                AccessLevel::Manager
            }
            Permission::Share if rules.is_some_and(|rules| !rules.editors_share) => {
                AccessLevel::Manager
            }
            Permission::Comment => AccessLevel::Reviewer,
            Permission::DownloadFile
            | Permission::DownloadOriginal
            | Permission::Edit
            | Permission::Share => AccessLevel::Editor,
            Permission::Moderate | Permission::Manage => AccessLevel::Manager,
        }
    }

    /// A user's role in a project, even if it is closed.
    pub(crate) fn role_of(&self, user: &User, project: ProjectId) -> Option<AccessLevel> {
        let roles = self.users.levels.get(&user.id);
        let own = roles.and_then(|roles| roles.get(&project)).copied();
        if user.is_admin && (own.is_some() || !self.is_restricted(project)) {
            Some(AccessLevel::Manager)
        } else {
            own
        }
    }

    /// An API token's role in a project, even if it is closed.
    pub(crate) fn role_of_token(&self, token: &Account, project: ProjectId) -> Option<AccessLevel> {
        let scope = token.scope();
        match scope.and_then(|scope| scope.projects.as_ref()) {
            Some(roles) => roles.get(&project).copied(),
            None if self.is_restricted(project) => None,
            None => scope.map_or(Some(AccessLevel::Manager), Scope::role_everywhere),
        }
    }

    /// The projects that an account can see; `None` means all.
    pub fn visible(&self, permissions: &Permissions) -> Option<BTreeSet<ProjectId>> {
        if permissions.sees_all() {
            return None;
        }
        let ids = self.projects().map(|project| project.id);
        Some(ids.filter(|id| permissions.sees(*id)).collect())
    }

    /// Whether an account can manage a project. This includes closed projects, so that they can be
    /// reopened.
    pub fn manages(&self, permissions: &Permissions, project: ProjectId) -> bool {
        if self.permits(permissions, Permission::Manage, project) {
            return true;
        }
        let user = permissions.user.and_then(|id| self.user(id));
        self.project(project).is_some_and(|found| found.is_closed)
            && user.and_then(|user| self.role_of(user, project)) == Some(AccessLevel::Manager)
    }

    /// Whether [`Self::manages`] can be true for any project, including a deleted one.
    pub fn manages_any_project(&self, permissions: &Permissions) -> bool {
        permissions.is_admin
            || permissions.is_cluster_wide()
            || permissions
                .projects
                .keys()
                .any(|project| self.manages(permissions, *project))
    }

    /// Whether an account can upload LUTs, which all projects share.
    pub fn edits_any_project(&self, permissions: &Permissions) -> bool {
        permissions.is_admin || self.home(permissions).is_some()
    }

    /// The project to use when a request names none. This is the default project if the account can
    /// edit it, and otherwise the first project that it can edit.
    pub fn home(&self, permissions: &Permissions) -> Option<ProjectId> {
        let may = |id: &ProjectId| self.permits(permissions, Permission::Edit, *id);
        if may(&ProjectId::LIBRARY) {
            return Some(ProjectId::LIBRARY);
        }
        let mut listed = permissions.projects.keys().copied();
        listed.find(may)
    }
}
