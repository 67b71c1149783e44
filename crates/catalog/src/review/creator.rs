//! Pure: review links, upload links and webhooks work only as long as their creator has the role
//! that they need.
//!
//! The creator knows a link's URL, and chose a webhook's. A user who enables one again takes it over.

use protocol::id::{ProjectId, UserId};
use protocol::review_link::Download;

use super::review_link::{ChangeReviewLink, ReviewLink, ReviewLinkCommand};
use crate::Catalog;
use crate::access::users::Permission;
use crate::context::Context;
use crate::notify::webhook::Webhook;
use crate::upload::link::{ChangeUploadLink, UploadLink, UploadLinkCommand};

/// A review link, an upload link or a webhook.
pub trait Created {
    fn creator(&self) -> Option<UserId>;

    /// The permission that its creator must keep in a project. `None` needs an administrator.
    fn needs(&self) -> Option<(Permission, ProjectId)>;
}

impl Created for ReviewLink {
    fn creator(&self) -> Option<UserId> {
        self.created_by
    }

    /// Not [`Permission::Share`]: if a project stops its editors from sharing, their links still give
    /// them nothing that they can't get anyway.
    fn needs(&self) -> Option<(Permission, ProjectId)> {
        let permission = if self.downloads.contains(&Download::Original) {
            Permission::DownloadOriginal
        } else {
            Permission::Edit
        };
        Some((permission, self.project))
    }
}

impl Created for UploadLink {
    fn creator(&self) -> Option<UserId> {
        self.created_by
    }

    fn needs(&self) -> Option<(Permission, ProjectId)> {
        Some((Permission::Edit, self.project))
    }
}

impl Created for Webhook {
    fn creator(&self) -> Option<UserId> {
        self.created_by
    }

    fn needs(&self) -> Option<(Permission, ProjectId)> {
        self.project.map(|project| (Permission::Manage, project))
    }
}

impl Catalog {
    /// Whether its creator is disabled, has been removed, or has lost the role that it needs.
    pub fn is_orphan(&self, created: &dyn Created) -> bool {
        let Some(id) = created.creator() else {
            return false;
        };
        let Some(user) = self.user(id).filter(|user| !user.is_disabled) else {
            return true;
        };

        match created.needs() {
            Some((permission, project)) => {
                self.role_of(user, project) < Some(self.least_role(permission, project))
            }
            None => !user.is_admin,
        }
    }

    pub(crate) fn disable_orphans(&mut self, context: &mut Context) {
        if !self.level.disables_with_creator() {
            return;
        }

        let review_links: Vec<_> = self
            .review_links()
            .filter(|it| it.ended_at.is_none() && self.is_orphan(*it))
            .map(|it| it.id)
            .collect();
        let upload_links: Vec<_> = self
            .upload_links()
            .filter(|it| !it.is_disabled && self.is_orphan(*it))
            .map(|it| it.id)
            .collect();
        let webhooks: Vec<_> = self
            .webhooks()
            .filter(|it| it.off.is_none() && self.is_orphan(*it))
            .cloned()
            .collect();

        // Disabling an existing link can't fail.
        for review_link in review_links {
            let change = Box::new(ChangeReviewLink {
                review_link,
                is_ended: Some(true),
                ..Default::default()
            });
            drop(self.change_review_links(context, ReviewLinkCommand::Change(change)));
        }
        for id in upload_links {
            let change = Box::new(ChangeUploadLink {
                id,
                title: None,
                message: None,
                expires_at: None,
                limit_bytes: None,
                is_disabled: Some(true),
            });
            drop(self.change_upload_links(context, UploadLinkCommand::Change(change)));
        }
        for webhook in webhooks {
            self.disable_orphaned_webhook(context, webhook);
        }
    }

    /// The creator of a link or webhook that the caller enables: the caller takes over an orphan.
    pub(crate) fn next_creator(&self, context: &Context, created: &dyn Created) -> Option<UserId> {
        if self.level.disables_with_creator() && self.is_orphan(created) {
            self.calling_user(context)
        } else {
            created.creator()
        }
    }
}
