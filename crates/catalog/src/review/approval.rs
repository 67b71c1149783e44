//! Pure: approvals, in which each reviewer approves a version or requests changes.
//!
//! An approval outlives the review link it was given through, so it stores the link's title.
//!
//! A decision on a string-out is stored under the ID that guests know it by, with the revision of
//! its timeline. It counts only while the string-out has that revision.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::id::{BlobHash, GuestId, ReplyId, StringoutId, UserId, VideoId};
use protocol::name::folded;
use protocol::review_link::Decision;
use protocol::time::Timestamp;

use super::pending_approval::of_video;
use super::review_link::{ReviewLinkItem, link_denies};
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::authorize::Authorization;
use crate::access::caller::{Actor, AuthorId, Principal};
use crate::access::users::Permission;
use crate::context::Context;
use crate::editing::stringout::timeline::{self, Timeline, TimelineId};
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::notify::event::{Event, EventDetail};
use crate::notify::mail::NoticeSubject;
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::Map;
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
    /// For a string-out, the [`Timeline::revision`] that the reviewer saw.
    #[since(4)]
    pub revision: Option<BlobHash>,
}

impl Approval {
    /// The string-out that the decision is about; `None` for a video.
    pub fn stringout(&self) -> Option<StringoutId> {
        self.revision.map(|_| stringout_id(self.video))
    }

    /// Its ID in inboxes, where each new decision is a new item.
    pub(super) fn post_id(&self) -> ReplyId {
        let hash = timeline::hash(&(self.video, &self.reviewer));
        let mut bytes = [0; 8];
        bytes.copy_from_slice(&hash.as_bytes()[..8]);
        ReplyId::derived(self.at, u64::from_le_bytes(bytes), 0)
    }
}

/// Sets, changes or withdraws a reviewer's decision.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SetApproval {
    pub video: VideoId,
    pub name: String,
    pub decision: Option<Decision>,
    /// If set, `video` is a string-out, and this is the revision that the reviewer saw.
    #[since(4)]
    pub revision: Option<BlobHash>,
}

pub(crate) const fn stringout_id(id: VideoId) -> StringoutId {
    StringoutId::from_uuid(*id.as_uuid())
}

pub(super) type ApprovalTable = Map<(VideoId, Reviewer), Approval>;

impl Catalog {
    /// The reviewers' decisions on a version, oldest first.
    pub fn approvals(&self, video: VideoId) -> Vec<&Approval> {
        let mut found: Vec<&Approval> = of_video(&self.reviews.approvals, video).collect();
        found.sort_by_key(|approval| approval.at);
        found
    }

    /// Whether a decision is about a string-out that has been edited since.
    pub fn is_outdated_approval(&self, approval: &Approval) -> bool {
        let stringout = approval.stringout().and_then(|id| self.any_stringout(id));
        stringout.map(|it| self.timeline_of(it).revision()) != approval.revision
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
            revision,
        } = command;
        let timeline = if revision.is_some() {
            Some(self.stringout_to_approve(context, video)?)
        } else {
            self.video_or_refuse(video)?;
            self.check_not_document(video)?;
            if self.level.limits_guest_approvals() {
                self.check_guest_approval(context.at, context.by, video)?;
            }
            None
        };
        let changed = match timeline {
            Some(_) => Effect::StringoutsChanged,
            None => Effect::VideoChanged(video),
        };
        let reviewer = match self.calling_author(context) {
            Some(AuthorId::User(user)) => Reviewer::User(user),
            Some(AuthorId::Guest(guest)) => Reviewer::Guest(guest),
            Some(AuthorId::Token(_)) | None => Reviewer::Named(folded(&name)),
        };
        limits::check_line("the name", &name, AUTHOR_MAX_CHARS)?;
        let key = (video, reviewer.clone());
        let known = self.reviews.approvals.get(&key);
        if known.map(|it| (it.decision, it.revision)) == decision.map(|it| (it, revision)) {
            return Ok(Reply::Already);
        }
        let Some(decision) = decision else {
            self.reviews.approvals.remove(&key);
            context.wake(changed);
            return Ok(Reply::Done);
        };
        let is_guest = matches!(reviewer, Reviewer::Guest(_));
        let most = APPROVALS_PER_VIDEO_MAX / if is_guest { 2 } else { 1 };
        let others = self.approvals(video).len() + usize::from(known.is_none());
        limits::at_most(
            "the number of approvals on this video",
            count(others),
            count(most),
        )?;
        let link = match context.by.map(|by| by.who) {
            Some(Principal::Guest { review_link, .. }) => self
                .review_link(review_link)
                .map(|review_link| review_link.title.clone()),
            _ => None,
        };
        let approval = Approval {
            video,
            reviewer,
            name,
            decision,
            at: context.at,
            link,
            revision,
        };
        let name = approval.name.clone();
        self.reviews.approvals.insert(key, approval);
        context.wake(changed);
        if let Some(timeline) = timeline {
            self.announce_stringout_approval(context, timeline, name, decision);
        } else {
            self.emit_event(context, video, &name, EventDetail::ApprovalSet { decision });
            self.notify_users(context, video, &name, NoticeSubject::Approval(decision));
        }
        Ok(Reply::Done)
    }

    /// Refuses a guest who sees `video` only as a source of a string-out.
    pub(crate) fn check_guest_approval(
        &self,
        at: Timestamp,
        by: Option<Actor>,
        video: VideoId,
    ) -> Result<(), Rejection> {
        let Some(Principal::Guest { review_link, .. }) = by.map(|by| by.who) else {
            return Ok(());
        };

        self.check_guest(at, review_link, Some(video), |link| {
            self.shares_video(link, video)
                || self
                    .subclips_of_video(video)
                    .any(|subclip| link.items.contains(&ReviewLinkItem::Subclip(subclip.id)))
        })
    }

    /// The timeline of a string-out. A guest needs a link that shows it and lets them approve it.
    fn stringout_to_approve(&self, context: &Context, id: VideoId) -> Result<Timeline, Rejection> {
        let is_allowed = match context.by.map(|by| by.who) {
            Some(Principal::Guest { review_link, .. }) => self
                .open_review_link(review_link, self.at)
                .is_some_and(|it| {
                    it.approvals && it.approves_stringouts && self.shared_timeline(it, id).is_some()
                }),
            _ => true,
        };
        if !is_allowed {
            return Err(link_denies());
        }
        let timeline = self.timeline(TimelineId::Stringout(stringout_id(id)));
        timeline.ok_or_else(|| Rejection::not_found(format!("string-out {id}")))
    }

    fn announce_stringout_approval(
        &mut self,
        context: &mut Context,
        timeline: Timeline,
        author: String,
        decision: Decision,
    ) {
        let stringout = stringout_id(timeline.id.for_guests());
        if let Some(source) = timeline.sources().next() {
            let subject = NoticeSubject::StringoutApproval(stringout, decision);
            self.notify_users(context, source.video, &author, subject);
        }
        let event = Event {
            at: context.at,
            project: timeline.project,
            video: None,
            subject: timeline.name,
            author,
            what: EventDetail::StringoutApprovalSet {
                stringout,
                decision,
            },
        };
        self.dispatch_event(context, event);
    }

    /// Withdraws the approvals of a sequence whose frames have changed. Requests for changes stay.
    pub(crate) fn withdraw_approvals(&mut self, context: &mut Context, video: &Video) {
        // The string-outs that show it keep their revision, so their decisions get one that no
        // timeline has.
        let videos = BTreeSet::from([video.id]);
        let showing: BTreeSet<_> = self.stringouts_showing(&videos).map(|it| it.id).collect();
        let outdated: Vec<Approval> = showing
            .iter()
            .flat_map(|id| of_video(&self.reviews.approvals, VideoId::from_uuid(*id.as_uuid())))
            .filter(|approval| approval.stringout().is_some())
            .cloned()
            .collect();
        for mut approval in outdated {
            approval.revision = Some(BlobHash::of(&[]));
            let key = (approval.video, approval.reviewer.clone());
            self.reviews.approvals.insert(key, approval);
            context.wake(Effect::StringoutsChanged);
        }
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

    /// Removes the approvals of a permanently deleted video or string-out.
    pub(crate) fn forget_approvals(&mut self, video: VideoId) {
        let first = (video, Reviewer::User(UserId::LEAST));
        self.reviews
            .approvals
            .remove_while(first, |(of, _)| *of == video);
    }
}
