//! Pure: review links, upload links and webhooks work only as long as their creator has access.
//!
//! The creator knows a link's URL, and chose a webhook's. A user who enables one again takes it over.

use protocol::id::UserId;

use super::review_link::{ChangeReviewLink, ReviewLinkCommand};
use crate::Catalog;
use crate::context::Context;
use crate::upload::link::{ChangeUploadLink, UploadLinkCommand};

impl Catalog {
    /// Disables the links and webhooks whose creator is disabled or has been removed.
    pub(crate) fn disable_orphans(&mut self, context: &mut Context) {
        let review_links: Vec<_> = self
            .review_links()
            .filter(|it| self.has_left(it.created_by))
            .map(|it| it.id)
            .collect();
        let upload_links: Vec<_> = self
            .upload_links()
            .filter(|it| self.has_left(it.created_by))
            .map(|it| it.id)
            .collect();
        let webhooks: Vec<_> = self
            .webhooks()
            .filter(|it| it.off.is_none() && self.has_left(it.created_by))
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

    /// Makes the caller the creator of a link or webhook that they enable, if its creator has left.
    pub(crate) fn take_over(&self, context: &Context, creator: &mut Option<UserId>) {
        if self.has_left(*creator) {
            *creator = self.calling_user(context);
        }
    }

    fn has_left(&self, creator: Option<UserId>) -> bool {
        self.level.disables_with_creator()
            && creator.is_some_and(|id| self.user(id).is_none_or(|user| user.is_disabled))
    }
}
