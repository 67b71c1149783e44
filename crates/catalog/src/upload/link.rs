//! Pure: upload links, through which guests send files to one project.
//!
//! A link is an account with a quota and an expiry, like an API token. No secret authenticates as
//! that account, and the only command that it can issue opens an upload.

use protocol::Record;
use protocol::id::{BlobHash, ProjectId, UploadLinkId, UserId};
use protocol::role::AccessLevel;
use protocol::time::Timestamp;

use super::quota::OpenCharged;
use crate::access::account::{Account, AccountKind};
use crate::access::api_token::{AccessCommand, Scope};
use crate::access::authorize::{self, safeguard::denied};
use crate::access::caller::Actor;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::review::review_link::LinkSecret;
use crate::{Catalog, Command};

const UPLOAD_LINKS_MAX: usize = 1_000;
const TITLE_MAX_CHARS: usize = 200;
const MESSAGE_MAX_CHARS: usize = 2_000;
/// Uploads that one link can start. The size limit alone would allow millions of tiny files.
const STARTED_MAX: u64 = 10_000;
/// Unfinished uploads per link, so that one guest can't use up those of the cluster.
const UNFINISHED_MAX: usize = 100;

/// The first half of a link's account hash. The second half is the link's id.
const ACCOUNT_PREFIX: &[u8; 16] = b"upload link id: ";

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct UploadLink {
    pub id: UploadLinkId,
    pub secret: LinkSecret,
    pub project: ProjectId,
    pub title: String,
    pub message: String,
    pub expires_at: Timestamp,
    pub limit_bytes: u64,
    pub is_disabled: bool,
    pub created_at: Timestamp,
    pub created_by: Option<UserId>,
    /// Number of uploads that were ever started.
    pub started: u64,
    /// The ID of the API token that created it.
    #[since(7)]
    pub created_with: Option<BlobHash>,
}

/// Changes to upload links. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum UploadLinkCommand {
    Create(Box<CreateUploadLink>) = 0,
    Change(Box<ChangeUploadLink>) = 1,
    /// Deletes a link and cancels its unfinished uploads. Its videos are kept.
    Delete(UploadLinkId) = 2,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CreateUploadLink {
    pub id: UploadLinkId,
    pub secret: LinkSecret,
    pub project: ProjectId,
    pub title: String,
    pub message: String,
    pub expires_at: Timestamp,
    pub limit_bytes: u64,
}

/// Changes a link. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ChangeUploadLink {
    pub id: UploadLinkId,
    pub title: Option<String>,
    pub message: Option<String>,
    pub expires_at: Option<Timestamp>,
    pub limit_bytes: Option<u64>,
    pub is_disabled: Option<bool>,
}

/// The account that a link's uploads are charged to. It is not a secret.
pub fn link_account(id: UploadLinkId) -> BlobHash {
    let mut bytes = [0; 32];
    bytes[..16].copy_from_slice(ACCOUNT_PREFIX);
    bytes[16..].copy_from_slice(id.as_uuid().as_bytes());
    BlobHash::from_bytes(bytes)
}

/// Whether an account belongs to an upload link, even to a deleted one.
pub fn is_link_account(account: &BlobHash) -> bool {
    account.as_bytes().starts_with(ACCOUNT_PREFIX)
}

impl Account {
    fn upload_link(&self) -> Option<&UploadLink> {
        match &self.kind {
            AccountKind::UploadLink { link, .. } => Some(link),
            _ => None,
        }
    }
}

impl Catalog {
    /// All upload links, oldest first.
    pub fn upload_links(&self) -> impl Iterator<Item = &UploadLink> {
        self.accounts().filter_map(Account::upload_link)
    }

    pub fn upload_link(&self, id: UploadLinkId) -> Option<&UploadLink> {
        self.link_of(&link_account(id))
    }

    fn link_of(&self, account: &BlobHash) -> Option<&UploadLink> {
        self.accounts.get(account)?.upload_link()
    }

    /// Whether a link is enabled and has not expired, and its project is not archived.
    pub fn accepts_uploads(&self, link: &UploadLink, now: Timestamp) -> bool {
        let is_archived = self.project(link.project).is_some_and(|it| it.is_closed);
        !link.is_disabled && now < link.expires_at && !is_archived
    }

    /// Refuses every command of a link's account, except a plain upload within the link's limits.
    pub(crate) fn check_link_command(
        &self,
        by: Option<Actor>,
        command: &Command,
    ) -> Result<(), Rejection> {
        let account = by.as_ref().and_then(authorize::account);
        let Some(account) = account.filter(is_link_account) else {
            return Ok(());
        };
        let is_upload = matches!(
            command,
            Command::OpenUpload(open)
            | Command::Access(AccessCommand::OpenUpload(OpenCharged { open, .. }))
                if open.sequence.is_none()
        );
        let link = self.link_of(&account);
        let link = link.filter(|link| is_upload && self.accepts_uploads(link, self.at));
        let link = link.ok_or_else(|| denied("you don't have permission to do this"))?;
        limits::at_most("the number of uploads", link.started + 1, STARTED_MAX)?;
        limits::at_most(
            "the number of unfinished uploads",
            count(self.uploads_of(account).len() + 1),
            count(UNFINISHED_MAX),
        )
    }

    /// Counts a new upload, if `account` belongs to a link.
    pub(crate) fn count_link_upload(&mut self, account: &BlobHash) {
        let kind = self.accounts.get_mut(account).map(|it| &mut it.kind);
        if let Some(AccountKind::UploadLink { link, .. }) = kind {
            link.started += 1;
        }
    }

    pub(crate) fn change_upload_links(
        &mut self,
        context: &mut Context,
        command: UploadLinkCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            UploadLinkCommand::Create(new) => self.create_link(context, *new),
            UploadLinkCommand::Change(change) => self.change_link(context, *change),
            UploadLinkCommand::Delete(id) => {
                self.link_or_refuse(id)?;
                self.delete_link(context, id);
                Ok(Reply::Done)
            }
        }
    }

    fn create_link(
        &mut self,
        context: &Context,
        new: CreateUploadLink,
    ) -> Result<Reply, Rejection> {
        if self.upload_link(new.id).is_some() {
            return Ok(Reply::Already);
        }
        if new.project != ProjectId::LIBRARY {
            self.project_or_refuse(new.project)?;
        }
        limits::at_most(
            "the number of upload links",
            count(self.upload_links().count() + 1),
            count(UPLOAD_LINKS_MAX),
        )?;
        let (created_by, created_with) = self.calling_creator(context);
        let link = UploadLink {
            id: new.id,
            secret: new.secret,
            project: new.project,
            title: new.title,
            message: new.message,
            expires_at: new.expires_at,
            limit_bytes: new.limit_bytes,
            is_disabled: false,
            created_at: context.at,
            created_by,
            created_with,
            started: 0,
        };
        check_texts(&link)?;
        self.put_link(link);
        Ok(Reply::Done)
    }

    fn change_link(
        &mut self,
        context: &mut Context,
        change: ChangeUploadLink,
    ) -> Result<Reply, Rejection> {
        let old = self.link_or_refuse(change.id)?;
        let mut link = UploadLink {
            title: change.title.unwrap_or_else(|| old.title.clone()),
            message: change.message.unwrap_or_else(|| old.message.clone()),
            expires_at: change.expires_at.unwrap_or(old.expires_at),
            limit_bytes: change.limit_bytes.unwrap_or(old.limit_bytes),
            is_disabled: change.is_disabled.unwrap_or(old.is_disabled),
            ..*old
        };
        if change.is_disabled == Some(false) {
            (link.created_by, link.created_with) = self.next_creator(context, &link);
        }
        if link == *old {
            return Ok(Reply::Already);
        }
        check_texts(&link)?;
        if link.is_disabled {
            self.cancel_uploads_of(context, link_account(link.id));
        }
        self.put_link(link);
        Ok(Reply::Done)
    }

    fn delete_link(&mut self, context: &mut Context, id: UploadLinkId) {
        let account = link_account(id);
        self.cancel_uploads_of(context, account);
        self.remove_account(account);
    }

    pub(crate) fn delete_upload_links_of(&mut self, context: &mut Context, project: ProjectId) {
        let links = self.upload_links().filter(|link| link.project == project);
        for id in links.map(|link| link.id).collect::<Vec<_>>() {
            self.delete_link(context, id);
        }
    }

    /// Disables all links, because some may have been revoked since the backup was made.
    pub(crate) fn disable_all_upload_links(&mut self) {
        for mut link in self.upload_links().cloned().collect::<Vec<_>>() {
            link.is_disabled = true;
            self.put_link(link);
        }
    }

    /// Stores a link as an account. The account of a disabled link has expired, so uploads from a
    /// disconnected site are held when they sync.
    fn put_link(&mut self, link: UploadLink) {
        let hash = link_account(link.id);
        let valid_until = if link.is_disabled {
            link.created_at
        } else {
            link.expires_at
        };
        let scope = Some(Scope {
            projects: Some([(link.project, AccessLevel::Editor)].into()),
            valid_until: Some(valid_until),
            ..Default::default()
        });
        let name = format!("{} (upload link)", link.title);
        let (limit_bytes, created_at, link) = (link.limit_bytes, link.created_at, Box::new(link));
        let kind = AccountKind::UploadLink { link, scope };
        let mut account = Account::new(hash, name, created_at, kind);
        account.quota_bytes = Some(limit_bytes);
        account.used_bytes = self.accounts.get(&hash).map_or(0, |old| old.used_bytes);
        self.accounts.insert(hash, account);
    }

    fn link_or_refuse(&self, id: UploadLinkId) -> Result<&UploadLink, Rejection> {
        self.upload_link(id)
            .ok_or_else(|| Rejection::not_found(format!("upload link {id}")))
    }
}

fn check_texts(link: &UploadLink) -> Result<(), Rejection> {
    limits::check_line("the title", &link.title, TITLE_MAX_CHARS)?;
    limits::check_text("the message", &link.message, MESSAGE_MAX_CHARS)
}
