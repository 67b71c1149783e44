//! Pure: accounts, which issue commands and are charged for uploads.

use protocol::Record;
use protocol::id::{BlobHash, UploadId, UserId};
use protocol::time::Timestamp;

use super::api_token::{PreviousSecret, Scope};
use super::caller::{Actor, AuthorId, Principal};
use crate::Catalog;
use crate::context::Context;
use crate::legacy::account::StoredAccount;
use crate::upload::link::UploadLink;

/// The identity and storage quota of an API token, a user or an upload link.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[record(as = StoredAccount)]
pub struct Account {
    /// The hash of an API token's secret. For the other kinds, it is derived from their ID.
    pub hash: BlobHash,
    /// Unique among API tokens.
    pub name: String,
    pub quota_bytes: Option<u64>,
    /// Size in bytes of all originals charged to the account, open uploads included.
    pub used_bytes: u64,
    pub created_at: Timestamp,
    pub kind: AccountKind,
}

/// The owner of an account. Without a `scope`, everything except administration is allowed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AccountKind {
    ApiToken {
        previous: Option<PreviousSecret>,
        scope: Option<Scope>,
    },
    User(UserId),
    UploadLink {
        link: Box<UploadLink>,
        scope: Option<Scope>,
    },
}

impl Account {
    /// An account without a quota or uploads.
    pub fn new(hash: BlobHash, name: String, created_at: Timestamp, kind: AccountKind) -> Self {
        Self {
            hash,
            name,
            quota_bytes: None,
            used_bytes: 0,
            created_at,
            kind,
        }
    }

    pub fn user(&self) -> Option<UserId> {
        match self.kind {
            AccountKind::User(user) => Some(user),
            _ => None,
        }
    }

    pub fn scope(&self) -> Option<&Scope> {
        match &self.kind {
            AccountKind::ApiToken { scope, .. } | AccountKind::UploadLink { scope, .. } => {
                scope.as_ref()
            }
            AccountKind::User(_) => None,
        }
    }

    /// The ID of an API token, which stays the same when its secret is rotated. It includes the
    /// creation time, because a revoked token's name can be reused.
    pub(crate) fn token_id(&self) -> BlobHash {
        let id = format!("{} {}", self.created_at.as_millis(), self.name);
        BlobHash::of(id.as_bytes())
    }

    /// The hash of an API token's secret before its last rotation.
    fn previous_hash(&self) -> Option<BlobHash> {
        match self.kind {
            AccountKind::ApiToken { previous, .. } => Some(previous?.hash),
            _ => None,
        }
    }

    pub(crate) fn has_expired(&self, now: Timestamp) -> bool {
        let until = self.scope().and_then(|scope| scope.valid_until);
        until.is_some_and(|until| now >= until)
    }

    /// Remaining quota in bytes.
    pub fn left_bytes(&self) -> u64 {
        self.quota_bytes
            .map_or(u64::MAX, |quota| quota.saturating_sub(self.used_bytes))
    }
}

impl Catalog {
    pub fn accounts(&self) -> impl Iterator<Item = &Account> {
        self.accounts.values()
    }

    /// The account with this hash, or the API token whose previous secret has it. This doesn't
    /// check that the secret is still valid; use [`Self::authenticate`] for that.
    pub fn account(&self, hash: &BlobHash) -> Option<&Account> {
        let had = |account: &&Account| account.previous_hash() == Some(*hash);
        let account = self.accounts.get(hash);
        account.or_else(|| self.accounts().find(had))
    }

    /// Returns the account for the secret with this hash, which belongs to either a signed-in user
    /// or an API token. Returns `None` if the secret isn't valid.
    pub fn authenticate(&self, hash: &BlobHash, now: Timestamp) -> Option<BlobHash> {
        if let Some(credential) = self.credential(hash) {
            let user = self.user(credential.user)?;
            let is_valid = now < credential.valid_until
                && !user.is_disabled
                && self.allows_session(user, credential);
            return is_valid.then(|| user.account());
        }
        let account = self.account(hash)?;
        let AccountKind::ApiToken { previous, .. } = account.kind else {
            return None;
        };
        let is_valid = account.hash == *hash || previous.is_some_and(|old| now < old.valid_until);
        (is_valid && !account.has_expired(now)).then_some(account.hash)
    }

    /// Like [`Self::authenticate`], for the secret whose hash starts with `prefix`. A prefix can be
    /// guessed, so it must come from a signed source, such as a playback grant.
    pub fn authenticate_prefix(&self, prefix: [u8; 8], now: Timestamp) -> Option<BlobHash> {
        let mut least = [0; 32];
        least[..prefix.len()].copy_from_slice(&prefix);
        let least = BlobHash::from_bytes(least);

        let token = self.accounts.range(least..).next().map(|(hash, _)| *hash);
        self.next_credential(least)
            .into_iter()
            .chain(token)
            .chain(self.accounts().filter_map(Account::previous_hash))
            .find(|hash| hash.as_bytes().starts_with(&prefix))
            .and_then(|hash| self.authenticate(&hash, now))
    }

    /// The name that a removed account had.
    pub fn former_name(&self, account: &BlobHash) -> Option<&str> {
        self.users.former_names.get(account).map(String::as_str)
    }

    /// The user who issued the current command.
    pub(crate) fn calling_user(&self, context: &Context) -> Option<UserId> {
        let account = context.by.as_ref().and_then(super::authorize::account)?;
        self.accounts.get(&account)?.user()
    }

    /// The author to record for the current command; `None` in a cluster without users.
    pub(crate) fn calling_author(&self, context: &Context) -> Option<AuthorId> {
        self.author_of(context.by)
    }

    pub(crate) fn author_of(&self, by: Option<Actor>) -> Option<AuthorId> {
        match by?.who {
            Principal::Account(account) => self.author_with(&account),
            Principal::Guest { guest, .. } => Some(AuthorId::Guest(guest)),
            Principal::Machine(_) => None,
        }
    }

    pub(crate) fn author_with(&self, account: &BlobHash) -> Option<AuthorId> {
        let token = self.accounts.get(account)?;
        if let AccountKind::User(user) = token.kind {
            return Some(AuthorId::User(user));
        }
        // Without users, several reviewers share a token and type their names.
        if !self.has_users() && self.level.audits_tokens() {
            return None;
        }
        let author = AuthorId::Token(token.token_id());
        self.level.has_token_authors().then_some(author)
    }

    /// The unfinished uploads that are charged to an account.
    pub fn uploads_of(&self, account: BlobHash) -> Vec<UploadId> {
        let uploads = self.uploads();
        let own = uploads.filter(|upload| self.owner(upload.video) == Some(account));
        own.map(|upload| upload.id).collect()
    }

    pub(crate) fn cancel_uploads_of(&mut self, context: &mut Context, account: BlobHash) {
        for upload in self.uploads_of(account) {
            drop(self.abort_upload(context, upload));
        }
    }

    /// Keeps the name of an account for the audit log, whose entries have only its hashes.
    pub(super) fn keep_name(&mut self, account: &Account) {
        if !self.level.keeps_audit_log() {
            return;
        }
        let user = account.user().and_then(|id| self.user(id));
        let name = user.map_or(&account.name, |user| &user.name).clone();
        for hash in account.previous_hash().into_iter().chain([account.hash]) {
            self.users.former_names.insert(hash, name.clone());
        }
    }

    /// Removes an account and its charges. Its videos are kept.
    pub(crate) fn remove_account(&mut self, account: BlobHash) {
        if let Some(removed) = self.accounts.remove(&account) {
            self.keep_name(&removed);
        }
        for charge in self.charges.of_account(account) {
            self.charges.remove(charge.video);
        }
    }
}
