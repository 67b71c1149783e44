//! Pure: approvals, in which each reviewer approves a version or requests changes.
//!
//! An approval outlives the review link it was given through, so it stores the link's title.

use std::collections::BTreeMap;

use protocol::Record;
use protocol::id::{GuestId, UserId, VideoId};
use protocol::name::folded;
use protocol::review_link::Decision;
use protocol::time::Timestamp;

use super::pending_approval::of_video;
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::authorize::Authorization;
use crate::access::caller::{AuthorId, Principal};
use crate::access::users::Permission;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::notify::event::EventDetail;
use crate::notify::mail::NoticeSubject;
use crate::outcome::{Effect, Rejection, Reply};
use crate::review::comment::AUTHOR_MAX_CHARS;

/// Maximum number of approvals per video. Guests can use half of the limit.
const APPROVALS_PER_VIDEO_MAX: usize = 200;

/// The identity of a reviewer. Append only.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum Reviewer {
    User(UserId) = 0,
    Guest(GuestId) = 1,
    /// A reviewer without a user account, identified by their name in normalised form.
    Named(String) = 2,
}

/// One reviewer's decision on one version.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Approval {
    pub video: VideoId,
    pub reviewer: Reviewer,
    pub name: String,
    pub decision: Decision,
    pub at: Timestamp,
    /// Title of the review link, if the reviewer is a guest.
    pub link: Option<String>,
}

/// Sets, changes or withdraws a reviewer's decision.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SetApproval {
    pub video: VideoId,
    pub name: String,
    pub decision: Option<Decision>,
}

pub(super) type ApprovalTable = BTreeMap<(VideoId, Reviewer), Approval>;

impl Catalog {
    /// The reviewers' decisions on a version, oldest first.
    pub fn approvals(&self, video: VideoId) -> Vec<&Approval> {
        let mut found: Vec<&Approval> = of_video(&self.reviews.approvals, video).collect();
        found.sort_by_key(|approval| approval.at);
        found
    }

    pub(super) fn set_approval(
        &mut self,
        context: &mut Context,
        command: SetApproval,
    ) -> Result<Reply, Rejection> {
        let SetApproval {
            video,
            name,
            decision,
        } = command;
        self.video_or_refuse(video)?;
        let reviewer = match self.calling_author(context) {
            Some(AuthorId::User(user)) => Reviewer::User(user),
            Some(AuthorId::Guest(guest)) => Reviewer::Guest(guest),
            Some(AuthorId::Token(_)) | None => Reviewer::Named(folded(&name)),
        };
        limits::check_line("the name", &name, AUTHOR_MAX_CHARS)?;
        let key = (video, reviewer.clone());
        let known = self.reviews.approvals.get(&key);
        if known.map(|approval| approval.decision) == decision {
            return Ok(Reply::Already);
        }
        let Some(decision) = decision else {
            self.reviews.approvals.remove(&key);
            context.wake(Effect::VideoChanged(video));
            return Ok(Reply::Done);
        };
        let is_guest = matches!(reviewer, Reviewer::Guest(_));
        let most = APPROVALS_PER_VIDEO_MAX / if is_guest { 2 } else { 1 };
        let others = self.approvals(video).len() + usize::from(known.is_none());
        limits::at_most("the number of verdicts", count(others), count(most))?;
        let link = match context.by.map(|by| by.who) {
            Some(Principal::Guest { share, .. }) => {
                self.share(share).map(|share| share.title.clone())
            }
            _ => None,
        };
        let approval = Approval {
            video,
            reviewer,
            name,
            decision,
            at: context.at,
            link,
        };
        let name = approval.name.clone();
        self.reviews.approvals.insert(key, approval);
        context.wake(Effect::VideoChanged(video));
        self.emit_event(context, video, &name, EventDetail::ApprovalSet { decision });
        self.notify_users(context, video, &name, NoticeSubject::Approval(decision));
        Ok(Reply::Done)
    }

    /// Withdraws the approvals of a sequence whose frames have changed. Requests for changes stay.
    pub(crate) fn withdraw_approvals(&mut self, context: &mut Context, video: &Video) {
        let approvals = self.approvals(video.id).into_iter();
        let approvals = approvals.filter(|it| it.decision == Decision::Approved);
        for approval in approvals.cloned().collect::<Vec<_>>() {
            self.reviews
                .approvals
                .remove(&(video.id, approval.reviewer));
            let mut entry = Authorization::on(video, Permission::Comment, Action::ApprovalWithdraw);
            entry.subject = format!("{} by {}", video.filename, approval.name);
            self.write_audit_log(context, Principal::CLUSTER, entry);
        }
    }

    /// Removes the approvals of a permanently deleted video.
    pub(crate) fn forget_approvals(&mut self, video: VideoId) {
        self.reviews.approvals.retain(|(of, _), _| *of != video);
    }
}
