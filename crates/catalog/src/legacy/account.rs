//! Pure: the released layout of an account, in which every kind is stored as an API token.

use protocol::Record;
use protocol::id::{BlobHash, UserId};
use protocol::time::Timestamp;

use crate::access::account::{Account, AccountKind};
use crate::access::api_token::{PreviousSecret, Scope};
use crate::upload::link::UploadLink;

#[derive(Record)]
pub(crate) struct StoredAccount {
    hash: BlobHash,
    name: String,
    quota_bytes: Option<u64>,
    used_bytes: u64,
    created_at: Timestamp,
    #[since(2)]
    previous: Option<PreviousSecret>,
    #[since(2)]
    user: Option<UserId>,
    #[since(2)]
    scope: Option<Scope>,
    #[since(3)]
    upload_link: Option<Box<UploadLink>>,
}

impl From<&Account> for StoredAccount {
    fn from(account: &Account) -> Self {
        let (previous, upload_link) = match &account.kind {
            AccountKind::ApiToken { previous, .. } => (*previous, None),
            AccountKind::User(_) => (None, None),
            AccountKind::UploadLink { link, .. } => (None, Some(link.clone())),
        };
        Self {
            hash: account.hash,
            name: account.name.clone(),
            quota_bytes: account.quota_bytes,
            used_bytes: account.used_bytes,
            created_at: account.created_at,
            previous,
            user: account.user(),
            scope: account.scope().cloned(),
            upload_link,
        }
    }
}

impl From<StoredAccount> for Account {
    fn from(stored: StoredAccount) -> Self {
        let (previous, scope) = (stored.previous, stored.scope);
        let kind = match (stored.user, stored.upload_link) {
            (Some(user), _) => AccountKind::User(user),
            (None, Some(link)) => AccountKind::UploadLink { link, scope },
            (None, None) => AccountKind::ApiToken { previous, scope },
        };
        Self {
            quota_bytes: stored.quota_bytes,
            used_bytes: stored.used_bytes,
            ..Self::new(stored.hash, stored.name, stored.created_at, kind)
        }
    }
}
