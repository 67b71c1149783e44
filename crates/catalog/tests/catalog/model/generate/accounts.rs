//! Generates the commands for users, projects, API tokens, upload links and notifications.

use catalog::access::api_token::{AccessCommand, Scope};
use catalog::access::users::{
    ChangeProject, ChangeUser, CreateProject, Group, Invite, Member, MoveVideos, SetMember,
    SetPassword, SignIn, SsoSignIn, TotpCommand, UseCode, UserCommand,
};
use catalog::notify::NotifyCommand;
use catalog::notify::alert::AlertCommand;
use catalog::notify::webhook::TargetUrl;
use catalog::upload::link::UploadLinkCommand;
use protocol::id::{UploadLinkId, WebhookId};
use protocol::role::AccessLevel;

use super::*;
use crate::model::studio::USERS;
use crate::users::create;

impl Generator<'_> {
    pub(super) fn access(&mut self, command: &mut AccessCommand) -> Option<()> {
        let scope = Some(Scope {
            projects: Some([(self.rng.project(), AccessLevel::Editor)].into()),
            ..Default::default()
        });
        let token = blob(self.rng.fresh());
        // The samples all name the same API token.
        match command {
            AccessCommand::CreateToken(it) => (it.token, it.scope) = (token, scope),
            AccessCommand::SetQuota(it) => it.quota_bytes = Some(self.rng.fresh()),
            AccessCommand::SetScope(it) => it.scope = scope,
            AccessCommand::ReplaceSecret(it) => {
                (it.token, it.previous_until) = (token, self.catalog.at());
            }
            AccessCommand::OpenUpload(it) => {
                it.open = self.any_upload();
                if let Principal::Account(account) = self.by.who {
                    it.token = account;
                }
            }
            AccessCommand::UploadLink(UploadLinkCommand::Create(it)) => {
                it.id = UploadLinkId::derived(at_ms(0), self.rng.fresh(), 60);
                (it.project, it.title) = (self.by.project, self.rng.name());
                it.expires_at = self.catalog.at() + days(90);
            }
            AccessCommand::UploadLink(UploadLinkCommand::Change(it)) => {
                it.id = self.rng.pick(self.catalog.upload_links())?.id;
                (it.expires_at, it.is_disabled) = (None, self.rng.flag());
            }
            AccessCommand::UploadLink(UploadLinkCommand::Delete(id)) => {
                *id = self.rng.pick(self.catalog.upload_links())?.id;
            }
            AccessCommand::RevokeToken { .. }
            | AccessCommand::SetBranding(_)
            | AccessCommand::DisableOrphans => {}
        }
        Some(())
    }

    pub(super) fn users(&mut self, sample: &UserCommand) -> Option<UserCommand> {
        let now = self.catalog.at();
        let (user, project) = (self.rng.user(), self.rng.project());
        Some(match sample {
            UserCommand::CreateUser(_) => create(self.rng.below(USERS + 1), false),
            UserCommand::ChangeUser(_) => UserCommand::ChangeUser(ChangeUser {
                user,
                full_name: Some(self.rng.name()),
                is_admin: self.rng.flag(),
                is_disabled: self.rng.maybe(4, |rng| rng.one_in(3)),
                ..Default::default()
            }),
            UserCommand::RemoveUser { .. } => UserCommand::RemoveUser { user },
            UserCommand::Invite(invite) => UserCommand::Invite(Invite { user, ..*invite }),
            UserCommand::SetPassword(_) => UserCommand::SetPassword(SetPassword {
                user,
                password: self.rng.name(),
                invitation: None,
            }),
            UserCommand::PutGroup { .. } => UserCommand::PutGroup {
                group: Group {
                    id: self.rng.group(),
                    name: self.rng.name(),
                    members: [user].into(),
                    ..Default::default()
                },
            },
            UserCommand::RemoveGroup { .. } => UserCommand::RemoveGroup {
                group: self.rng.group(),
            },
            UserCommand::CreateProject(_) => UserCommand::CreateProject(CreateProject {
                project: crate::users::project(self.rng.fresh()),
                name: self.rng.name(),
            }),
            UserCommand::RemoveProject { .. } => {
                let (catalog, is_any) = (self.catalog, self.rng.one_in(4));
                let projects = catalog.projects().map(|it| it.id);
                let projects =
                    projects.filter(|id| is_any || catalog.videos().all(|it| it.project != *id));
                UserCommand::RemoveProject {
                    project: self.rng.pick(projects)?,
                }
            }
            UserCommand::ChangeProject(_) => UserCommand::ChangeProject(ChangeProject {
                project,
                editors_download_originals: self.rng.flag(),
                editors_share: self.rng.flag(),
                is_restricted: self.rng.flag(),
                is_closed: self.rng.maybe(2, |rng| rng.one_in(6)),
                locked_until: self.rng.maybe(4, |rng| now + days(1 + rng.below(60))),
                pools: self
                    .rng
                    .pick(self.catalog.pools())
                    .map(|pool| [pool.name.clone()].into()),
                ..ChangeProject::default()
            }),
            UserCommand::SetMember(_) => {
                let member = if self.rng.one_in(3) {
                    Member::Group(self.rng.group())
                } else {
                    Member::User(user)
                };
                let level = self
                    .rng
                    .pick(AccessLevel::ALL)
                    .filter(|_| !self.rng.one_in(5));
                UserCommand::SetMember(SetMember {
                    project,
                    member,
                    level,
                })
            }
            UserCommand::MoveVideos(_) => UserCommand::MoveVideos(MoveVideos {
                videos: self.videos()?,
                to: project,
                into: if self.catalog.level() >= FormatLevel::FIFTH && self.rng.one_in(3) {
                    self.project_folder()
                } else {
                    None
                },
            }),
            UserCommand::Totp(command) => {
                let enrolled = self.catalog.users().filter(|it| it.totp.is_some());
                let enrolled = self.rng.pick(enrolled).map(|it| it.id);
                let mut command = command.clone();
                match &mut command {
                    TotpCommand::Enrol { user: id, .. } => *id = user,
                    TotpCommand::Use(UseCode { user: id, .. })
                    | TotpCommand::ReplaceRecoveryCodes { user: id, .. }
                    | TotpCommand::Remove { user: id }
                    | TotpCommand::Reset { user: id } => *id = enrolled?,
                }
                UserCommand::Totp(command)
            }
            UserCommand::SsoSignIn(it) => UserCommand::SsoSignIn(SsoSignIn {
                join: None,
                is_admin: self.rng.flag(),
                new: crate::users::user(USERS),
                ..it.clone()
            }),
            UserCommand::SignIn(it) => UserCommand::SignIn(SignIn {
                user: self.rng.pick([user, crate::users::user(USERS)])?,
                valid_until: self.tomorrow(),
                ..it.clone()
            }),
            UserCommand::Recover(link) => UserCommand::Recover(Invite {
                user: self.rng.pick([user, crate::users::user(0)])?,
                ..*link
            }),
            UserCommand::TokenSignIn { .. }
            | UserCommand::SignOut { .. }
            | UserCommand::SsoSignOut { .. } => sample.clone(),
        })
    }

    pub(super) fn notify(&mut self, command: &mut NotifyCommand) -> Option<()> {
        let id = WebhookId::derived(at_ms(0), self.rng.below(2), 50);
        let url = TargetUrl(format!("https://{}.example/", self.rng.name()));
        let delivery = self.rng.pick(self.catalog.deliveries(id));
        match command {
            NotifyCommand::CreateWebhook(it) => {
                (it.webhook, it.url) = (id, url);
                it.project = self.rng.maybe(2, Rng::project);
            }
            NotifyCommand::ChangeWebhook(it) => {
                (it.webhook, it.url, it.is_on) = (id, Some(url), None);
            }
            NotifyCommand::DeleteWebhook { webhook }
            | NotifyCommand::ReplaceSecret { webhook, .. }
            | NotifyCommand::Test { webhook } => *webhook = id,
            NotifyCommand::SendAgain { webhook, message } => {
                (*webhook, *message) = (id, delivery?.message);
            }
            NotifyCommand::Answered(it) => (it.webhook, it.message) = (id, delivery?.message),
            NotifyCommand::ChooseMail { user, .. } | NotifyCommand::Mailed { user, .. } => {
                *user = self.rng.user();
            }
            NotifyCommand::Alert(AlertCommand::Mailed { last }) => {
                *last = self.catalog.unmailed_alerts().first()?.id;
            }
            NotifyCommand::SetMail { .. } | NotifyCommand::Alert(_) => {}
        }
        Some(())
    }
}
