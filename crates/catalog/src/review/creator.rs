//! Pure: review links, upload links and webhooks work only as long as their creator has the role
//! that they need.
//!
//! The creator is a user or an API token. It knows a link's URL, and chose a webhook's. A caller who
//! enables one again takes it over.

use std::collections::BTreeMap;

use protocol::id::{BlobHash, ProjectId, ReviewLinkId, UploadLinkId, UserId};
use protocol::review_link::Download;
use protocol::role::AccessLevel;
use protocol::time::Timestamp;

use super::review_link::{ChangeReviewLink, ReviewLink, ReviewLinkCommand};
use crate::Catalog;
use crate::access::account::{Account, AccountKind};
use crate::access::authorize;
use crate::access::users::Permission;
use crate::context::Context;
use crate::notify::webhook::Webhook;
use crate::outcome::Reply;
use crate::upload::link::{ChangeUploadLink, UploadLink, UploadLinkCommand};

/// A user, or the [`Account::token_id`] of an API token. Both are `None` if the creator is unknown.
type Creator = (Option<UserId>, Option<BlobHash>);

/// A review link, an upload link or a webhook.
pub(crate) trait Created {
    fn creator(&self) -> Creator;

    /// The permission that its creator must keep in a project. `None` needs an administrator.
    fn needs(&self) -> Option<(Permission, ProjectId)>;
}

impl Created for ReviewLink {
    fn creator(&self) -> Creator {
        (self.created_by, self.created_with)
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
    fn creator(&self) -> Creator {
        (self.created_by, self.created_with)
    }

    fn needs(&self) -> Option<(Permission, ProjectId)> {
        Some((Permission::Edit, self.project))
    }
}

impl Created for Webhook {
    fn creator(&self) -> Creator {
        (self.created_by, self.created_with)
    }

    fn needs(&self) -> Option<(Permission, ProjectId)> {
        self.project.map(|project| (Permission::Manage, project))
    }
}

type Orphans = (Vec<ReviewLinkId>, Vec<UploadLinkId>, Vec<Webhook>);

/// The creators' access at one time.
struct Creators<'a> {
    catalog: &'a Catalog,
    /// The API tokens that haven't expired, by ID.
    tokens: BTreeMap<BlobHash, &'a Account>,
}

impl<'a> Creators<'a> {
    fn at(catalog: &'a Catalog, now: Timestamp) -> Self {
        let tokens = catalog
            .api_tokens()
            .filter(|token| !token.has_expired(now))
            .map(|token| (token.token_id(), token))
            .collect();
        Self { catalog, tokens }
    }

    /// Whether its creator has lost all access, or the role that it needs.
    fn is_orphan(&self, created: &dyn Created) -> bool {
        let catalog = self.catalog;
        let needs = created
            .needs()
            .map(|(permission, project)| (project, Some(catalog.least_role(permission, project))));

        match created.creator() {
            (Some(id), _) => {
                let user = catalog.user(id).filter(|user| !user.is_disabled);
                user.is_none_or(|user| match needs {
                    Some((project, role)) => catalog.role_of(user, project) < role,
                    None => !user.is_admin,
                })
            }
            (None, Some(id)) => self.tokens.get(&id).is_none_or(|token| match needs {
                Some((project, role)) => catalog.role_of_token(token, project) < role,
                // A manager's token stood in for the administrator before the first user.
                None => token
                    .scope()
                    .is_some_and(|scope| scope.role_everywhere() != Some(AccessLevel::Manager)),
            }),
            (None, None) => false,
        }
    }

    /// The orphans that are still enabled.
    fn orphans(&self) -> Orphans {
        let review_links = self
            .catalog
            .review_links()
            .filter(|it| it.ended_at.is_none() && self.is_orphan(*it))
            .map(|it| it.id);
        let upload_links = self
            .catalog
            .upload_links()
            .filter(|it| !it.is_disabled && self.is_orphan(*it))
            .map(|it| it.id);
        let webhooks = self
            .catalog
            .webhooks()
            .filter(|it| it.off.is_none() && self.is_orphan(*it))
            .cloned();
        (
            review_links.collect(),
            upload_links.collect(),
            webhooks.collect(),
        )
    }
}

impl Catalog {
    /// Whether a link or webhook is enabled although its API token has expired by `now`. Every other
    /// loss of access is a command, which disables them itself.
    pub fn has_orphans(&self, now: Timestamp) -> bool {
        self.level.disables_with_creator()
            && self.api_tokens().any(|token| token.has_expired(now))
            && Creators::at(self, now).orphans() != Orphans::default()
    }

    pub(crate) fn disable_orphans(&mut self, context: &mut Context) -> Reply {
        if !self.level.disables_with_creator() {
            return Reply::Already;
        }
        let orphans = Creators::at(self, context.at).orphans();
        if orphans == Orphans::default() {
            return Reply::Already;
        }

        let (review_links, upload_links, webhooks) = orphans;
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
        Reply::Done
    }

    /// The creator of a link or webhook that the caller creates.
    pub(crate) fn calling_creator(&self, context: &Context) -> Creator {
        let account = context.by.as_ref().and_then(authorize::account);
        let token = account
            .and_then(|hash| self.accounts.get(&hash))
            .filter(|account| matches!(account.kind, AccountKind::ApiToken { .. }))
            .filter(|_| self.level.disables_with_creator());
        (self.calling_user(context), token.map(Account::token_id))
    }

    /// The creator of a link or webhook that the caller enables: the caller takes over an orphan.
    pub(crate) fn next_creator(&self, context: &Context, created: &dyn Created) -> Creator {
        if self.level.disables_with_creator() && Creators::at(self, context.at).is_orphan(created) {
            self.calling_creator(context)
        } else {
            created.creator()
        }
    }
}
