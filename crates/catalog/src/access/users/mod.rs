//! Pure: users, groups, projects and permissions.
//!
//! Sign-in is not required until the first administrator exists. From then on, one function decides
//! every permission: [`Catalog::permits`]. The HTTP API calls it to return a helpful error, and
//! `apply` calls it again as the authoritative check.

mod command;
mod moves;
mod permissions;
mod project;
mod recovery;
mod sso;
mod totp;
mod user;

use std::collections::{BTreeMap, BTreeSet};

use protocol::Record;
use protocol::id::{BlobHash, GroupId, ProjectId, UserId};
use protocol::role::AccessLevel;

pub use command::{
    ChangeProject, ChangeUser, CreateProject, CreateUser, Invite, MoveVideos, SetMember,
    SetPassword, SignIn, UserCommand,
};
pub use moves::{MOVED_MAX, MovePlan, Moved};
pub use permissions::{Permission, Permissions};
pub use project::{LIBRARY_NAME, Member, Project, SHARE_DEFAULT};
pub use sso::{Identity, SsoSignIn};
pub use totp::{Code, Totp, TotpCommand, TotpSecret, UseCode};
pub use user::{Credential, Group, Invitation, User, account_of};

use crate::Catalog;
use crate::access::branding::Branding;
use crate::persistent::Map;

/// Records of users, groups, projects and sessions, with their indexes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct UserTables {
    users: BTreeMap<UserId, User>,
    groups: BTreeMap<GroupId, Group>,
    projects: BTreeMap<ProjectId, Project>,
    /// Sessions and personal tokens, keyed by the hash of their secret.
    credentials: BTreeMap<BlobHash, Credential>,
    /// Derived: each user's highest role in each project, whether direct or through a group.
    levels: BTreeMap<UserId, BTreeMap<ProjectId, AccessLevel>>,
    /// Derived: restricted and closed projects, which not every administrator can see.
    restricted: BTreeSet<ProjectId>,
    /// Projects that were removed while restricted.
    were_restricted: BTreeSet<ProjectId>,
    /// The names of accounts that no longer exist, for the audit log.
    pub(super) former_names: Map<BlobHash, String>,
    /// Always empty in a replica.
    secrets_of_backup: Vec<TotpSecret>,
}

/// One record of a snapshot. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum UserRecord {
    User(User) = 0,
    Group(Group) = 1,
    Project(Project) = 2,
    Credential(Credential) = 3,
    /// A project that was removed while restricted.
    #[since(3)]
    WasRestricted(ProjectId) = 4,
    #[since(3)]
    Branding(Branding) = 5,
    /// Only in backups.
    #[since(5)]
    TotpSecret(TotpSecret) = 6,
    /// The name of a removed account, or of an API token under an earlier secret.
    #[since(7)]
    FormerName(BlobHash, String) = 7,
}

impl UserTables {
    /// Stores a project and updates the roles of its members.
    pub(crate) fn put_project(&mut self, project: Project) {
        self.remove_project(project.id);
        for (member, level) in &project.members {
            for user in self.users_of(*member) {
                let levels = self.levels.entry(user).or_default();
                let known = levels.entry(project.id).or_insert(*level);
                *known = (*known).max(*level);
            }
        }
        if project.is_restricted || project.is_closed {
            self.restricted.insert(project.id);
        }
        self.projects.insert(project.id, project);
    }

    /// Removes all passwords and second factors, and disables the users of single sign-on.
    pub(crate) fn remove_sign_in_methods(&mut self) {
        self.secrets_of_backup.clear();
        for user in self.users.values_mut() {
            user.password = None;
            user.totp = None;
            user.is_disabled |= !user.identities.is_empty();
        }
    }

    fn remove_project(&mut self, id: ProjectId) {
        if self.projects.remove(&id).is_some() {
            self.restricted.remove(&id);
            self.levels.retain(|_, levels| {
                levels.remove(&id);
                !levels.is_empty()
            });
        }
    }

    fn users_of(&self, member: Member) -> Vec<UserId> {
        match member {
            Member::User(user) => vec![user],
            Member::Group(group) => {
                let group = self.groups.get(&group);
                group.map_or_else(Vec::new, |group| group.members.iter().copied().collect())
            }
        }
    }

    /// Recomputes the roles in all projects that have `group` as a member.
    fn group_changed(&mut self, group: GroupId) {
        let has = |project: &&Project| project.members.contains_key(&Member::Group(group));
        let affected: Vec<Project> = self.projects.values().filter(has).cloned().collect();
        for project in affected {
            self.put_project(project);
        }
    }
}

impl Catalog {
    /// The records of the users' tables. Released snapshots store the branding among them.
    pub(crate) fn user_records(&self) -> impl Iterator<Item = UserRecord> {
        let branding = Some(self.branding().clone()).filter(|it| *it != Branding::default());
        let were_restricted = self.users.were_restricted.iter().copied();
        let secrets = self.users.secrets_of_backup.iter().cloned();
        let former_names = self.users.former_names.iter();
        self.users()
            .cloned()
            .map(UserRecord::User)
            .chain(self.groups().cloned().map(UserRecord::Group))
            .chain(self.projects().cloned().map(UserRecord::Project))
            .chain(
                self.users
                    .credentials
                    .values()
                    .cloned()
                    .map(UserRecord::Credential),
            )
            .chain(branding.map(UserRecord::Branding))
            .chain(were_restricted.map(UserRecord::WasRestricted))
            .chain(secrets.map(UserRecord::TotpSecret))
            .chain(former_names.map(|(hash, name)| UserRecord::FormerName(*hash, name.clone())))
    }

    pub(crate) fn load_user_record(&mut self, record: UserRecord) {
        match record {
            UserRecord::User(user) => {
                self.users.users.insert(user.id, user);
            }
            UserRecord::Group(group) => {
                self.users.groups.insert(group.id, group);
            }
            UserRecord::Project(project) => self.users.put_project(project),
            UserRecord::Branding(branding) => *self.branding = branding,
            UserRecord::TotpSecret(secret) => self.users.secrets_of_backup.push(secret),
            UserRecord::WasRestricted(project) => {
                self.users.were_restricted.insert(project);
            }
            UserRecord::FormerName(account, name) => {
                self.users.former_names.insert(account, name);
            }
            UserRecord::Credential(credential) => {
                self.users.credentials.insert(credential.hash, credential);
            }
        }
    }

    pub fn user(&self, id: UserId) -> Option<&User> {
        self.users.users.get(&id)
    }

    pub fn users(&self) -> impl Iterator<Item = &User> {
        self.users.users.values()
    }

    pub fn group(&self, id: GroupId) -> Option<&Group> {
        self.users.groups.get(&id)
    }

    pub fn groups(&self) -> impl Iterator<Item = &Group> {
        self.users.groups.values()
    }

    pub fn project(&self, id: ProjectId) -> Option<&Project> {
        self.users.projects.get(&id)
    }

    pub fn projects(&self) -> impl Iterator<Item = &Project> {
        self.users.projects.values()
    }

    /// Whether any user exists, which makes sign-in required.
    pub fn has_users(&self) -> bool {
        !self.users.users.is_empty()
    }

    /// The sessions and personal tokens of a user.
    pub fn credentials_of(&self, user: UserId) -> impl Iterator<Item = &Credential> {
        let all = self.users.credentials.values();
        all.filter(move |credential| credential.user == user)
    }

    /// The first hash of a session or personal token that isn't below `least`.
    pub(super) fn next_credential(&self, least: BlobHash) -> Option<BlobHash> {
        let (hash, _) = self.users.credentials.range(least..).next()?;
        Some(*hash)
    }

    pub fn credential(&self, hash: &BlobHash) -> Option<&Credential> {
        self.users.credentials.get(hash)
    }
}
