//! Pure: charges uploads to accounts, and checks the storage quotas of accounts and projects.

use protocol::Record;
use protocol::id::{BlobHash, ProjectId, VideoId};
use protocol::upload::FileKey;

use super::OpenUpload;
use crate::Catalog;
use crate::context::Context;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;

/// Opens an upload that is charged to an account.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct OpenCharged {
    pub token: BlobHash,
    pub open: OpenUpload,
    /// The file key, which lets any node find the upload to resume it.
    pub key: Option<FileKey>,
}

/// The bytes that one video counts against an account's quota.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Charge {
    pub video: VideoId,
    pub token: BlobHash,
    pub size_bytes: u64,
}

impl Catalog {
    pub(crate) fn open_charged(
        &mut self,
        context: &mut Context,
        command: OpenCharged,
    ) -> Result<Reply, Rejection> {
        let OpenCharged { token, open, key } = command;
        if self.upload(open.upload).is_some() {
            // This is a retried command, so the upload is already charged.
            return self.open_upload(context, open, key);
        }
        if key.is_some_and(|key| self.upload_by_key(&key).is_some()) {
            return Err(Reason::AlreadyUploading.into());
        }
        let account = self
            .account(&token)
            .ok_or_else(|| Rejection::not_found("such API token; it may have been revoked"))?;
        let hash = account.hash;
        let (video, size_bytes) = (open.video, open.size_bytes);
        let used_bytes = account.used_bytes.saturating_add(size_bytes);
        if let Some(quota_bytes) = account.quota_bytes {
            let owner = format!("API token {:?}", account.name);
            check_quota(owner, used_bytes, quota_bytes)?;
        }
        let reply = self.open_upload(context, open, key)?;
        self.count_link_upload(&hash);
        self.load_charge(Charge {
            video,
            token: hash,
            size_bytes,
        });
        Ok(reply)
    }

    /// Charges a video to its account.
    pub(crate) fn load_charge(&mut self, charge: Charge) {
        if let Some(account) = self.accounts.get_mut(&charge.token) {
            account.used_bytes = account.used_bytes.saturating_add(charge.size_bytes);
            self.charges.insert(charge);
        }
    }

    /// Removes the charge of a deleted video from its account.
    pub(crate) fn release_charge(&mut self, video: VideoId) {
        if let Some(charge) = self.charges.remove(video)
            && let Some(account) = self.accounts.get_mut(&charge.token)
        {
            account.used_bytes = account.used_bytes.saturating_sub(charge.size_bytes);
        }
    }

    /// Total size of the originals in a project, excluding those in the trash.
    pub fn bytes_in_project(&self, id: ProjectId) -> u64 {
        self.index.videos.bytes.get(&id).copied().unwrap_or(0)
    }

    /// Refuses if adding `more_bytes` would exceed the project's quota.
    pub(crate) fn check_project_quota(
        &self,
        id: ProjectId,
        more_bytes: u64,
    ) -> Result<(), Rejection> {
        if more_bytes > 0
            && let Some(project) = self.project(id)
            && let Some(quota_bytes) = project.quota_bytes
        {
            let bytes = self.bytes_in_project(id).saturating_add(more_bytes);
            check_quota(format!("project {:?}", project.name), bytes, quota_bytes)?;
        }
        Ok(())
    }

    /// The charges of all upload links.
    pub fn charges_of_links(&self) -> impl Iterator<Item = &Charge> {
        self.charges.of_links()
    }

    /// The account that a video is charged to.
    pub fn owner(&self, video: VideoId) -> Option<BlobHash> {
        self.charges.get(video).map(|charge| charge.token)
    }

    /// The charge of a video: its account and size.
    pub fn charge(&self, video: VideoId) -> Option<&Charge> {
        self.charges.get(video)
    }

    pub fn charges(&self) -> impl Iterator<Item = &Charge> {
        self.charges.values()
    }
}

/// Refuses if `given` bytes exceed the quota of `owner`, such as a project.
fn check_quota(owner: String, given: u64, limit: u64) -> Result<(), Reason> {
    if given > limit {
        return Err(Reason::OverQuota {
            owner,
            given,
            limit,
        });
    }
    Ok(())
}
