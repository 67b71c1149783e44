//! Pure: API tokens, their scopes and the rotation of their secrets.

use std::collections::BTreeMap;

use protocol::Record;
use protocol::id::{BlobHash, ProjectId};
use protocol::role::AccessLevel;
use protocol::time::Timestamp;

use super::account::{Account, AccountKind};
use super::branding::SetBranding;
use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::upload::link::UploadLinkCommand;
use crate::upload::quota::OpenCharged;

/// Maximum number of API tokens. The accounts of users and upload links count too.
const TOKENS_MAX: usize = 10_000;
/// Maximum length of a token name in characters.
const NAME_MAX_CHARS: usize = 100;

/// Changes to API tokens, upload links and branding. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum AccessCommand {
    /// Creates an API token.
    CreateToken(CreateApiToken) = 0,
    /// Revokes a token. Videos that were uploaded with it are kept.
    RevokeToken { name: String } = 1,
    /// Changes the quota of a token.
    SetQuota(SetQuota) = 2,
    /// Opens an upload that is charged to an account.
    OpenUpload(OpenCharged) = 3,
    /// Rotates a token's secret.
    #[since(2)]
    ReplaceSecret(ReplaceSecret) = 4,
    /// Sets a token's project roles and expiry.
    #[since(2)]
    SetScope(SetScope) = 5,
    #[since(3)]
    UploadLink(UploadLinkCommand) = 6,
    #[since(3)]
    SetBranding(SetBranding) = 7,
    /// Disables the links and webhooks of expired tokens. The leader proposes it.
    #[since(7)]
    DisableOrphans = 8,
}

/// Sets the scope of a token.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SetScope {
    pub name: String,
    pub scope: Option<Scope>,
}

/// The permissions and expiry of a token.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Scope {
    /// The token's role in each project. `None` gives it `role` in all projects.
    pub projects: Option<BTreeMap<ProjectId, AccessLevel>>,
    pub valid_until: Option<Timestamp>,
    /// `None` is the manager's role.
    #[since(7)]
    pub role: Option<AccessLevel>,
}

impl Scope {
    /// The token's role in all projects, unless it is limited to some.
    pub fn role_everywhere(&self) -> Option<AccessLevel> {
        let role = self.role.unwrap_or(AccessLevel::Manager);
        self.projects.is_none().then_some(role)
    }
}

/// Grants API access to clients that present the secret with this hash.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct CreateApiToken {
    pub token: BlobHash,
    pub name: String,
    /// Quota for originals in bytes; `None` means unlimited.
    pub quota_bytes: Option<u64>,
    #[since(2)]
    pub scope: Option<Scope>,
}

/// Changes the quota of a token. Existing videos are kept, even if they exceed the new quota.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SetQuota {
    pub name: String,
    pub quota_bytes: Option<u64>,
}

/// Rotates a token's secret. The token keeps its quota and its videos.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ReplaceSecret {
    pub name: String,
    /// Hash of the new secret.
    pub token: BlobHash,
    /// The previous secret stays valid until this time.
    pub previous_until: Timestamp,
}

/// A token's previous secret, which stays valid for a while after rotation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct PreviousSecret {
    pub hash: BlobHash,
    pub valid_until: Timestamp,
}

impl Catalog {
    pub(crate) fn change_access(
        &mut self,
        context: &mut Context,
        command: AccessCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            AccessCommand::CreateToken(command) => self.create_api_token(context, command),
            AccessCommand::RevokeToken { name } => {
                let token = self.named_token(&name)?.hash;
                self.remove_account(token);
                self.disable_orphans(context);
                context.wake(Effect::AccessChanged);
                Ok(Reply::Done)
            }
            AccessCommand::SetQuota(command) => self.set_quota(command),
            AccessCommand::OpenUpload(command) => self.open_charged(context, command),
            AccessCommand::ReplaceSecret(command) => self.replace_secret(command),
            AccessCommand::SetScope(command) => self.set_scope(context, command),
            AccessCommand::UploadLink(command) => self.change_upload_links(context, command),
            AccessCommand::SetBranding(command) => self.set_branding(command),
            AccessCommand::DisableOrphans => Ok(self.disable_orphans(context)),
        }
    }

    fn set_scope(&mut self, context: &mut Context, command: SetScope) -> Result<Reply, Rejection> {
        let SetScope { name, scope } = command;
        let hash = self.named_token(&name)?.hash;
        self.check_scope(scope.as_ref())?;
        let kind = self.accounts.get_mut(&hash).map(|token| &mut token.kind);
        if let Some(AccountKind::ApiToken { scope: old, .. }) = kind {
            *old = scope;
        }
        self.disable_orphans(context);
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    fn check_scope(&self, scope: Option<&Scope>) -> Result<(), Rejection> {
        let projects = scope.and_then(|scope| scope.projects.as_ref());
        let unknown = |id: &&ProjectId| self.project(**id).is_none();
        match projects.into_iter().flat_map(BTreeMap::keys).find(unknown) {
            Some(project) => Err(Rejection::not_found(format!("project {project}"))),
            None => Ok(()),
        }
    }

    fn set_quota(&mut self, command: SetQuota) -> Result<Reply, Rejection> {
        let SetQuota { name, quota_bytes } = command;
        let hash = self.named_token(&name)?.hash;
        if let Some(token) = self.accounts.get_mut(&hash) {
            token.quota_bytes = quota_bytes;
        }
        Ok(Reply::Done)
    }

    fn create_api_token(
        &mut self,
        context: &Context,
        command: CreateApiToken,
    ) -> Result<Reply, Rejection> {
        let CreateApiToken {
            token: hash,
            name,
            quota_bytes,
            scope,
        } = command;
        if self
            .accounts
            .get(&hash)
            .is_some_and(|token| token.name == name)
        {
            return Ok(Reply::Already);
        }
        limits::check_line("the token name", &name, NAME_MAX_CHARS)?;
        limits::at_most(
            "the number of API tokens",
            count(self.accounts.len() + 1),
            count(TOKENS_MAX),
        )?;
        if self.accounts.contains_key(&hash) || self.named_token(&name).is_ok() {
            return Err(Rejection::exists(format!("an API token called {name:?}")));
        }
        self.check_scope(scope.as_ref())?;
        let kind = AccountKind::ApiToken {
            previous: None,
            scope,
        };
        let mut token = Account::new(hash, name, context.at, kind);
        token.quota_bytes = quota_bytes;
        self.accounts.insert(hash, token);
        Ok(Reply::Done)
    }

    fn replace_secret(&mut self, command: ReplaceSecret) -> Result<Reply, Rejection> {
        let ReplaceSecret {
            name,
            token: hash,
            previous_until: valid_until,
        } = command;
        let old = self.named_token(&name)?.hash;
        if old == hash {
            return Ok(Reply::Already);
        }
        if self.account(&hash).is_some() {
            return Err(Rejection::exists("an API token with this secret"));
        }
        self.rotate_secret(old, hash, valid_until);
        Ok(Reply::Done)
    }

    /// Gives the token `old` the secret with the hash `new`. Its old one works until `valid_until`.
    pub(crate) fn rotate_secret(&mut self, old: BlobHash, new: BlobHash, valid_until: Timestamp) {
        if let Some(mut token) = self.accounts.remove(&old) {
            self.keep_name(&token);
            token.hash = new;
            if let AccountKind::ApiToken { previous, .. } = &mut token.kind {
                let secret = PreviousSecret {
                    hash: old,
                    valid_until,
                };
                *previous = self.level.stores_users().then_some(secret);
            }
            self.accounts.insert(new, token);
        }
        for mut charge in self.charges.of_account(old) {
            charge.token = new;
            self.charges.insert(charge);
        }
    }

    pub fn named_token(&self, name: &str) -> Result<&Account, Rejection> {
        self.api_tokens()
            .find(|token| token.name == name)
            .ok_or_else(|| Rejection::not_found(format!("API token called {name:?}")))
    }

    pub fn api_tokens(&self) -> impl Iterator<Item = &Account> {
        self.accounts()
            .filter(|account| matches!(account.kind, AccountKind::ApiToken { .. }))
    }
}
