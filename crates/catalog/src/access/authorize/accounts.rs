//! Pure: permissions and audit log entries for user, group, project, token and pool commands.

use std::collections::BTreeSet;

use protocol::cluster::settings::{RequireTotp, SignInPolicy};
use protocol::id::{ProjectId, UserId};

use super::{Authorization, Requirement};
use crate::Catalog;
use crate::access::account::Account;
use crate::access::api_token::AccessCommand;
use crate::access::audit_action::{Action, Audience};
use crate::access::users::{
    ChangeUser, Member, MoveVideos, Permission, Project, SsoSignIn, TotpCommand, User, UserCommand,
};
use crate::cluster::pool::PoolCommand;
use crate::upload::link::UploadLinkCommand;

impl Authorization {
    /// Adds a cluster-wide entry about the same subject.
    fn also_if(mut self, applies: bool, action: Action) -> Self {
        if applies {
            self.also.push((ProjectId::LIBRARY, action));
        }
        self
    }
}

impl Catalog {
    fn logs_promotions(&self) -> bool {
        // The first user is always an administrator.
        self.has_users() && Action::UserAdmin.since() <= self.level()
    }

    pub(super) fn on_users(&self, command: &UserCommand) -> Authorization {
        // Store the id, so that the audit log shows the user's latest name.
        let user = |id: UserId, name: &str| {
            if self.level.has_detailed_audit_log() {
                id.to_string()
            } else {
                name.to_owned()
            }
        };
        let user_id = |id: UserId| user(id, self.user(id).map_or("", |user| &user.name));
        let of_member = |id: UserId, action, restricted| Authorization {
            also: self.restricted_with(restricted, |project| self.is_member(id, project.id)),
            ..Authorization::admin(action, user_id(id))
        };
        let own = |id: UserId, action| Authorization {
            needs: Requirement::Own(id),
            ..Authorization::admin(action, user_id(id))
        };
        let of_group = |id, action, name: &str| Authorization {
            also: self.restricted_with(Action::RestrictedGroup, |project| {
                project.members.contains_key(&Member::Group(id))
            }),
            ..Authorization::admin(action, name)
        };
        let project = |id: ProjectId, action| Authorization {
            needs: Requirement::ManagerOf(id),
            action: Some(action),
            subject: self
                .project(id)
                .map_or_else(String::new, |project| project.name.clone()),
            project: id,
            ..Authorization::nothing()
        };
        match command {
            UserCommand::CreateUser(new) => {
                Authorization::admin(Action::UserCreate, user(new.user, &new.name))
                    .also_if(new.is_admin && self.logs_promotions(), Action::UserAdmin)
            }
            UserCommand::ChangeUser(ChangeUser {
                user: id,
                name: None,
                full_name: _,
                is_admin: None,
                is_disabled: None,
            }) if self.level.lets_users_change_account() => Authorization {
                needs: Requirement::Own(*id),
                ..Authorization::admin(Action::UserChange, user_id(*id))
            },
            UserCommand::ChangeUser(change) => {
                let is_promoted = change.is_admin == Some(true)
                    && self.user(change.user).is_some_and(|user| !user.is_admin);
                of_member(change.user, Action::UserChange, Action::RestrictedUser)
                    .also_if(is_promoted && self.logs_promotions(), Action::UserAdmin)
            }
            UserCommand::RemoveUser { user: id } => {
                of_member(*id, Action::UserRemove, Action::RestrictedUser)
            }
            UserCommand::Invite(invite) => {
                of_member(invite.user, Action::UserInvite, Action::RestrictedInvite)
            }
            UserCommand::Recover(link) => Authorization {
                needs: Requirement::Node,
                ..of_member(link.user, Action::UserRecover, Action::RestrictedRecover)
                    .also_if(self.recovery_resets_totp(link.user), Action::UserTotpReset)
            },
            UserCommand::PutGroup { group } => of_group(group.id, Action::GroupChange, &group.name),
            UserCommand::RemoveGroup { group } => {
                let name = self.group(*group).map_or("", |group| &group.name);
                of_group(*group, Action::GroupRemove, name)
            }
            UserCommand::SetPassword(set) if self.level.lets_users_change_account() => {
                Authorization {
                    needs: Requirement::Own(set.user),
                    ..Authorization::admin(Action::UserPassword, user_id(set.user))
                }
            }
            UserCommand::SetPassword(_)
            | UserCommand::SignIn(_)
            | UserCommand::TokenSignIn { .. }
            | UserCommand::SignOut { .. }
            | UserCommand::SsoSignOut { .. } => Authorization::needing(Requirement::Node),
            UserCommand::SsoSignIn(enter)
                if self.level.has_detailed_audit_log()
                    && let Some(known) = self.user_by_identity(&enter.identity) =>
            {
                Authorization {
                    action: self
                        .changes_access(known, enter)
                        .then_some(Action::UserAccess),
                    subject: user_id(known.id),
                    ..Authorization::nothing()
                }
            }
            UserCommand::SsoSignIn(enter) => Authorization {
                action: self
                    .user_by_identity(&enter.identity)
                    .is_none()
                    .then_some(Action::UserSso),
                subject: enter
                    .join
                    .map_or_else(|| user(enter.new, &enter.name), user_id),
                ..Authorization::nothing()
            },
            UserCommand::Totp(command) => match command {
                TotpCommand::Enrol { user: id, .. } => own(*id, Action::UserTotpEnrol),
                TotpCommand::Use(_) => Authorization::needing(Requirement::Node),
                TotpCommand::ReplaceRecoveryCodes { user: id, .. } => {
                    own(*id, Action::UserTotpCodes)
                }
                TotpCommand::Remove { user: id } => own(*id, Action::UserTotpRemove),
                TotpCommand::Reset { user: id } => {
                    of_member(*id, Action::UserTotpReset, Action::RestrictedTotpReset)
                }
            },
            UserCommand::CreateProject(new) => Authorization {
                project: new.project,
                ..Authorization::admin(Action::ProjectCreate, &new.name)
            },
            UserCommand::ChangeProject(change) => project(change.project, Action::ProjectChange),
            UserCommand::RemoveProject { project: id } => project(*id, Action::ProjectRemove),
            UserCommand::SetMember(set) => project(set.project, Action::ProjectMember),
            UserCommand::MoveVideos(moved) => self.on_move(moved),
        }
    }

    fn recovery_resets_totp(&self, id: UserId) -> bool {
        !self.settings().sign_in.disable_passwords
            && self.user(id).is_some_and(|user| user.totp.is_some())
    }

    /// The entry of a settings change lists the sign-in settings that get a new value.
    pub(super) fn on_settings_change(&self, new: SignInPolicy) -> Authorization {
        let old = self.settings().sign_in;
        let mut changes = Vec::new();
        if new.require_totp != old.require_totp {
            let value = match new.require_totp {
                RequireTotp::None => "none",
                RequireTotp::Administrators => "administrators",
                RequireTotp::All => "all",
            };
            changes.push(format!("auth.require_totp = {value}"));
        }
        if new.disable_passwords != old.disable_passwords {
            changes.push(format!(
                "auth.disable_passwords = {}",
                new.disable_passwords
            ));
        }

        Authorization::admin(Action::SettingsChange, changes.join(", "))
    }

    /// Whether a single sign-on changes the administrator role or the groups of a known user.
    fn changes_access(&self, user: &User, enter: &SsoSignIn) -> bool {
        let changes_role = match enter.is_admin {
            Some(true) => !user.is_admin,
            Some(false) => user.is_admin_by_sso,
            None => false,
        };
        changes_role
            || self.groups().any(|group| {
                let listed = enter.groups.as_ref().zip(group.sso_name.as_ref());
                listed.is_some_and(|(listed, name)| {
                    listed.contains(name) != group.members.contains(&user.id)
                })
            })
    }

    fn on_move(&self, moved: &MoveVideos) -> Authorization {
        let videos = moved.videos.iter().filter_map(|id| self.video(*id));
        let mut projects: BTreeSet<_> = videos.map(|video| video.project).collect();
        projects.remove(&moved.to);
        let also = projects
            .iter()
            .map(|from| (*from, Action::VideoMoveOut))
            .collect();
        projects.insert(moved.to);
        let subject = match &moved.videos[..] {
            [one] => self.name_of(*one).to_owned(),
            many => format!("{} videos", many.len()),
        };
        Authorization {
            needs: Requirement::In(Permission::Manage, projects),
            action: (!self.level.audits_each_video()).then_some(Action::VideoMove),
            subject,
            project: moved.to,
            also,
            ..Authorization::nothing()
        }
    }

    pub(super) fn on_access(&self, command: &AccessCommand) -> Authorization {
        let of_token = |action, name: &str| {
            let scope = self.named_token(name).ok().and_then(Account::scope);
            let projects = scope.and_then(|scope| scope.projects.as_ref());
            let has = |project: &Project| projects.is_some_and(|all| all.contains_key(&project.id));
            Authorization {
                also: self.restricted_with(Action::RestrictedToken, has),
                ..Authorization::admin(action, name)
            }
        };
        match command {
            AccessCommand::CreateToken(create) => {
                Authorization::admin(Action::TokenCreate, &create.name)
            }
            AccessCommand::RevokeToken { name } => of_token(Action::TokenRevoke, name),
            AccessCommand::SetQuota(set) => Authorization::admin(Action::TokenQuota, &set.name),
            AccessCommand::ReplaceSecret(replace) => of_token(Action::TokenRenew, &replace.name),
            AccessCommand::SetScope(scope) => of_token(Action::TokenScope, &scope.name),
            AccessCommand::OpenUpload(_) => Authorization::nothing(),
            AccessCommand::UploadLink(command) => self.on_upload_link(command),
            AccessCommand::SetBranding(_) => Authorization::admin(Action::BrandingChange, ""),
            AccessCommand::DisableOrphans => Authorization::needing(Requirement::Node),
        }
    }

    fn on_upload_link(&self, command: &UploadLinkCommand) -> Authorization {
        let of = |project: ProjectId, action, title: &str| Authorization {
            needs: Requirement::In(Permission::Share, [project].into()),
            project,
            ..Authorization::admin(action, title)
        };
        let of_link = |id, action| match self.upload_link(id) {
            Some(link) => of(link.project, action, &link.title),
            None => Authorization::nothing(),
        };
        match command {
            UploadLinkCommand::Create(new) => of(new.project, Action::UploadLinkCreate, &new.title),
            UploadLinkCommand::Change(change) if change.is_disabled == Some(true) => {
                of_link(change.id, Action::UploadLinkDisable)
            }
            UploadLinkCommand::Change(change) => of_link(change.id, Action::UploadLinkChange),
            UploadLinkCommand::Delete(id) => of_link(*id, Action::UploadLinkDelete),
        }
    }

    pub(super) fn on_pool(&self, command: &PoolCommand) -> Authorization {
        let of_pool = |name: &str, action, restricted| Authorization {
            also: self.restricted_with(restricted, |project| project.pools.contains(name)),
            ..Authorization::admin(action, name)
        };
        match command {
            PoolCommand::CreateToken { pool, .. } => {
                of_pool(&pool.name, Action::PoolToken, Action::RestrictedPoolToken)
            }
            PoolCommand::RevokeToken { pool, .. } => {
                of_pool(pool, Action::PoolRevoke, Action::RestrictedPoolRevoke)
            }
            PoolCommand::ChangePool(pool) => {
                of_pool(&pool.name, Action::PoolChange, Action::RestrictedPool)
            }
            PoolCommand::RemovePool { pool } => {
                of_pool(pool, Action::PoolRemove, Action::RestrictedPoolRemove)
            }
            PoolCommand::AdmitWorker(_)
            | PoolCommand::RemoveWorker { .. }
            | PoolCommand::AcceptResult(_) => Authorization::needing(Requirement::Node),
        }
    }

    /// Returns an extra audit log entry for each restricted project whose access is affected by an
    /// administrator's change.
    fn restricted_with(
        &self,
        action: Action,
        is_affected: impl Fn(&Project) -> bool,
    ) -> Vec<(ProjectId, Action)> {
        debug_assert_eq!(action.audience(), Audience::Managers);
        let restricted = self
            .projects()
            .filter(|project| project.is_restricted && is_affected(project));
        restricted.map(|project| (project.id, action)).collect()
    }
}
