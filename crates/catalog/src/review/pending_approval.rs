//! Pure: the pending reviewers of a video, and its overall approval status.
//!
//! The newest version is waiting for users who were asked to review it, for reviewers of earlier
//! versions, and for the guests of review links that ask for approval.

use std::collections::{BTreeMap, BTreeSet};

use protocol::Record;
use protocol::id::{ProjectId, UserId, VideoId};
use protocol::name::folded;
use protocol::review_link::{Decision, ReviewState};

use super::approval::{Approval, Reviewer};
use super::review_link::{ReviewLink, ReviewLinkItem};
use crate::Catalog;
use crate::access::users::{Permission, User};
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::Map;
use crate::rejection::Reason;
use crate::review::comment::AUTHOR_MAX_CHARS;

/// Maximum number of requested reviewers per video.
const REQUESTED_REVIEWERS_MAX: usize = 100;

/// Requests a reviewer's approval of a video, or withdraws the request.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RequestApproval {
    pub video: VideoId,
    /// A user, or just a name if the cluster has no user accounts.
    pub reviewer: Reviewer,
    /// The display name, used if the cluster has no user accounts.
    pub name: String,
    pub is_requested: bool,
}

pub(super) type ApprovalRequestTable = Map<(VideoId, Reviewer), RequestApproval>;

/// A reviewer who has not yet decided on a video.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Awaited {
    /// The name of the user or guest, or the title of a review link on which no guest has decided
    /// yet.
    pub name: String,
    pub user: Option<UserId>,
    /// Title of the review link, if the reviewer is a guest.
    pub link: Option<String>,
}

/// A list filter that selects the videos waiting for one reviewer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReviewerFilter {
    User(UserId),
    /// The name of a user or guest, or the title of a review link.
    Name(String),
}

impl ReviewerFilter {
    fn is(&self, awaited: &Awaited) -> bool {
        match self {
            Self::User(user) => awaited.user == Some(*user),
            Self::Name(name) => folded(&awaited.name) == folded(name),
        }
    }
}

impl Catalog {
    pub(super) fn request_approval(
        &mut self,
        context: &mut Context,
        command: RequestApproval,
    ) -> Result<Reply, Rejection> {
        let project = self.video_or_refuse(command.video)?.project;
        match &command.reviewer {
            Reviewer::User(user) if command.is_requested => {
                if !self.can_approve(*user, project) {
                    return Err(Reason::NotAReviewer.into());
                }
            }
            Reviewer::User(_) | Reviewer::Guest(_) => {}
            Reviewer::Named(_) => limits::check_line("the name", &command.name, AUTHOR_MAX_CHARS)?,
        }
        let key = (command.video, command.reviewer.clone());
        if self.reviews.requests.get(&key) == Some(&command) {
            return Ok(Reply::Already);
        }
        let others = of_video(&self.reviews.requests, command.video).count();
        limits::at_most(
            "the number of reviewers asked to approve this video",
            count(others + 1),
            count(REQUESTED_REVIEWERS_MAX),
        )?;
        let RequestApproval {
            video,
            is_requested,
            ..
        } = command;
        context.wake(Effect::VideoChanged(video));
        self.reviews.requests.insert(key.clone(), command);
        if let Reviewer::User(user) = key.1
            && is_requested
        {
            self.notify_reviewers(context, video, [user]);
        }
        Ok(Reply::Done)
    }

    /// The pending reviewers of a version. Empty unless it is the newest version.
    pub fn awaited(&self, video: VideoId) -> Vec<Awaited> {
        let versions = self.versions(video);
        let Some(project) = self.video(video).map(|video| video.project) else {
            return Vec::new();
        };
        if versions.last() != Some(&video) {
            return Vec::new();
        }
        let mut expected: BTreeMap<&Reviewer, &str> = BTreeMap::new();
        for version in &versions {
            for request in of_video(&self.reviews.requests, *version) {
                if request.is_requested {
                    expected.insert(&request.reviewer, &request.name);
                } else {
                    expected.remove(&request.reviewer);
                }
            }
            for approval in of_video(&self.reviews.approvals, *version) {
                expected.insert(&approval.reviewer, &approval.name);
            }
        }
        for approval in of_video(&self.reviews.approvals, video) {
            expected.remove(&approval.reviewer);
        }
        let has_users = self.has_users();
        let named = |(reviewer, name): (&&Reviewer, &&str)| match reviewer {
            Reviewer::User(id) if self.can_approve(*id, project) => Some(Awaited {
                name: self.user(*id)?.shown().to_owned(),
                user: Some(*id),
                link: None,
            }),
            Reviewer::Named(_) if !has_users => Some(Awaited {
                name: (*name).to_owned(),
                user: None,
                link: None,
            }),
            // Guests are added below, and only while their link is active.
            Reviewer::User(_) | Reviewer::Named(_) | Reviewer::Guest(_) => None,
        };
        let mut awaited: Vec<Awaited> = expected.iter().filter_map(named).collect();
        for review_link in self.review_links_that_ask(video, &versions) {
            // Whether an approval came through this link. Match the link's title as well as its
            // recorded guests, because a guest's visit is recorded some time after their decision.
            let is_by_link = |approval: &Approval| match approval.reviewer {
                Reviewer::Guest(guest) => {
                    approval.link.as_ref() == Some(&review_link.title)
                        || self.visit(review_link.id, guest).is_some()
                }
                Reviewer::User(_) | Reviewer::Named(_) => false,
            };
            let link = Some(review_link.title.clone());
            let judged = versions.iter();
            let judged = judged.flat_map(|version| of_video(&self.reviews.approvals, *version));
            let judged = judged.filter(|approval| is_by_link(approval));
            let guests: BTreeSet<&Reviewer> = judged.map(|approval| &approval.reviewer).collect();
            let waiting = guests.iter().filter_map(|guest| expected.get(*guest));
            awaited.extend(waiting.map(|name| Awaited {
                name: (*name).to_owned(),
                user: None,
                link: link.clone(),
            }));
            if guests.is_empty() {
                awaited.push(Awaited {
                    name: review_link.title.clone(),
                    user: None,
                    link,
                });
            }
        }
        awaited
    }

    /// The overall approval status of a version. One request for changes outweighs all approvals.
    pub fn review_state(&self, video: VideoId) -> Option<ReviewState> {
        let approvals = || of_video(&self.reviews.approvals, video);
        if approvals().any(|approval| approval.decision == Decision::NeedsChanges) {
            return Some(ReviewState::NeedsChanges);
        }
        if !self.awaited(video).is_empty() {
            return Some(ReviewState::Waiting);
        }
        approvals().next().map(|_| ReviewState::Approved)
    }

    /// The videos with this approval status that are waiting for this reviewer. A filter of `None`
    /// matches all.
    pub(crate) fn in_review(
        &self,
        state: Option<ReviewState>,
        waits_for: Option<&ReviewerFilter>,
    ) -> BTreeSet<VideoId> {
        let reviews = &self.reviews;
        let judged = reviews
            .approvals
            .iter()
            .filter(|(_, it)| it.stringout().is_none());
        let judged = judged.map(|(key, _)| key).chain(reviews.requests.keys());
        // A link alone only makes a video wait for guests.
        let needs_links = state.is_none_or(|state| state == ReviewState::Waiting)
            && !matches!(waits_for, Some(ReviewerFilter::User(_)));
        let linked = reviews
            .review_links
            .by_video
            .keys()
            .take_while(|_| needs_links);
        let named = judged.map(|(video, _)| video).chain(linked);
        let mut found: BTreeSet<VideoId> = named
            .flat_map(|video| [*video, self.newest_version(*video)])
            .collect();
        found.retain(|video| {
            state.is_none_or(|state| self.review_state(*video) == Some(state))
                && waits_for
                    .is_none_or(|reviewer| self.awaited(*video).iter().any(|one| reviewer.is(one)))
        });
        found
    }

    /// Removes the approval requests of a permanently deleted video.
    pub(crate) fn forget_awaited(&mut self, video: VideoId) {
        let first = (video, Reviewer::User(UserId::LEAST));
        self.reviews
            .requests
            .remove_while(first, |(of, _)| *of == video);
    }

    /// The users who can approve videos in a project.
    pub fn reviewers(&self, project: ProjectId) -> impl Iterator<Item = &User> {
        let users = self.users();
        users.filter(move |user| self.can_approve(user.id, project))
    }

    fn can_approve(&self, user: UserId, project: ProjectId) -> bool {
        self.user(user).is_some_and(|user| {
            self.permits(
                &self.permissions(&user.account()),
                Permission::Comment,
                project,
            )
        })
    }

    /// The review links that list `video` individually and ask guests for approval. A link to a bin
    /// does not count, because a bin can hold all of a day's takes, and they would all be waiting
    /// for approval.
    fn review_links_that_ask<'a>(
        &'a self,
        video: VideoId,
        versions: &'a [VideoId],
    ) -> impl Iterator<Item = &'a ReviewLink> {
        let review_links = &self.reviews.review_links;
        let naming = versions
            .iter()
            .filter_map(|version| review_links.by_video.get(version));
        let naming: BTreeSet<_> = naming.flatten().copied().collect();
        naming.into_iter().filter_map(move |id| {
            let review_link = self.open_review_link(id, self.at())?;
            let shows = review_link.items.iter().any(|item| match item {
                ReviewLinkItem::Video(named) => *named == video,
                ReviewLinkItem::NewestOf(named) => versions.contains(named),
                ReviewLinkItem::Subclip(_) | ReviewLinkItem::Bin(_) => false,
            });
            (review_link.approvals && shows).then_some(review_link)
        })
    }
}

/// The entries of a table that belong to one video.
pub(super) fn of_video<T>(
    table: &Map<(VideoId, Reviewer), T>,
    video: VideoId,
) -> impl Iterator<Item = &T> {
    let from = (video, Reviewer::User(UserId::LEAST));
    let found = table.range(from..);
    found
        .take_while(move |((of, _), _)| *of == video)
        .map(|(_, one)| one)
}
