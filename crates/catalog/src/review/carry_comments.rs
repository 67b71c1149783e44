//! Pure: carries unresolved comments over to the next version of a video.
//!
//! A node matches each comment's frames in the new version. This takes a while, and can only start
//! once both versions are rendered. The pending pair is stored here so that comments are carried
//! exactly once.

use protocol::Record;
use protocol::id::{CommentId, ReplyId, VideoId};
use protocol::media::FrameRange;
use protocol::time::Timestamp;

use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::Map;
use crate::review::comment::{self, COMMENTS_PER_VIDEO_MAX, Carried, Comment};

/// Maximum number of replies carried from one version, limited by the number of ids that one
/// command can derive.
const REPLIES_MAX: usize = 4_000;

/// A pending or completed carry-over of comments from one version to the next.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Carry {
    pub from: VideoId,
    pub to: VideoId,
    /// `None` until the frames have been matched.
    pub carried_at: Option<Timestamp>,
    /// Comments whose frames are not in the new version.
    pub gone: Vec<CommentId>,
}

/// Copies unresolved comments from one version to the next.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CarryComments {
    pub from: VideoId,
    pub to: VideoId,
    pub comments: Vec<CarriedComment>,
}

/// The position of a comment in the new version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct CarriedComment {
    pub from: CommentId,
    /// Id for the copy of the comment.
    pub comment: CommentId,
    /// `None` if the comment's frames are not in the new version.
    pub frames: Option<FrameRange>,
    pub is_sure: bool,
}

/// Keyed by the new version.
pub(super) type CarryTable = Map<VideoId, Carry>;

impl Catalog {
    /// The pending or completed carry-over to `video` from its previous version.
    pub fn carry(&self, video: VideoId) -> Option<&Carry> {
        self.reviews.carries.get(&video)
    }

    /// Pending carry-overs for which both versions still exist.
    pub fn waiting_carries(&self) -> impl Iterator<Item = &Carry> {
        let waiting = self.reviews.carries.values();
        waiting.filter(|carry| {
            let is_there = |id| self.video(id).is_some();
            carry.carried_at.is_none() && is_there(carry.from) && is_there(carry.to)
        })
    }

    /// The unresolved comments that `carry` still has to copy.
    pub fn comments_to_carry(&self, carry: &Carry) -> impl Iterator<Item = &Comment> {
        let open = self.comments_of_video(carry.from);
        let to = carry.to;
        open.filter(move |comment| comment.resolved.is_none() && !self.is_repeated(comment.id, to))
    }

    /// A comment, followed by its copies on later versions.
    pub fn with_copies<'a>(&'a self, comment: &'a Comment) -> Vec<&'a Comment> {
        let mut found = vec![comment];
        for version in self.versions(comment.video) {
            let copy = self.comments_of_video(version).find(|it| {
                it.carried
                    .is_some_and(|copy| found.iter().any(|known| known.id == copy.from))
            });
            found.extend(copy);
        }
        found
    }

    /// The number of the version on which a carried-over comment was written, counted from 1.
    pub fn carried_from_version(&self, comment: &Comment) -> Option<u64> {
        let parent = self.comment(comment.carried?.from)?;
        let versions = self.versions(comment.video);
        let sources = std::iter::successors(Some(parent), |it| self.comment(it.carried?.from));
        let first = sources.take(versions.len()).last()?;
        let index = versions.iter().position(|id| *id == first.video)?;
        Some(count(index + 1))
    }

    /// Whether a reply was copied with its thread, and the original still exists.
    pub(super) fn is_copied_reply(&self, reply: &comment::Reply) -> bool {
        let carried = self.comment(reply.comment).and_then(|it| it.carried);
        carried.is_some_and(|carried| {
            self.replies_of_comment(carried.from)
                .any(|it| (it.created_at, &it.author) == (reply.created_at, &reply.author))
        })
    }

    /// Whether `video` already has a direct or indirect copy of the comment `original`.
    fn is_repeated(&self, original: CommentId, video: VideoId) -> bool {
        self.comments_of_video(video).any(|comment| {
            let origin = |id: &CommentId| Some(self.comment(*id)?.carried.as_ref()?.from);
            let first = comment.carried.map(|carried| carried.from);
            // Limit the length of the chain. Versions can be reordered after comments were carried
            // over, so the chain of copies could contain a cycle.
            let mut origins = std::iter::successors(first, origin).take(COMMENTS_PER_VIDEO_MAX);
            origins.any(|from| from == original)
        })
    }

    /// Schedules the unresolved comments of `from` to be carried over to `to`.
    pub(super) fn begin_carry(&mut self, from: VideoId, to: VideoId) {
        if from == to || self.carry(to).is_some_and(|carry| carry.from == from) {
            return;
        }
        let carry = Carry {
            from,
            to,
            carried_at: None,
            gone: Vec::new(),
        };
        self.reviews.carries.insert(to, carry);
    }

    pub(super) fn carry_comments(
        &mut self,
        context: &mut Context,
        command: CarryComments,
    ) -> Result<Reply, Rejection> {
        let CarryComments { from, to, comments } = command;
        self.video_or_refuse(from)?;
        self.video_or_refuse(to)?;
        let is_waiting = |carry: &&Carry| carry.from == from && carry.carried_at.is_none();
        let Some(mut carry) = self.carry(to).filter(is_waiting).cloned() else {
            return Ok(Reply::Already);
        };
        let mut replies = 0;
        for comment in comments {
            let old = self.comment(comment.from).cloned();
            let is_open = |old: &Comment| old.video == from && old.resolved.is_none();
            let Some(old) = old.filter(is_open) else {
                continue;
            };
            if self.is_repeated(old.id, to) || self.comment(comment.comment).is_some() {
                continue;
            }
            if self
                .repeat(context, &old, to, comment, &mut replies)
                .is_none()
            {
                carry.gone.push(old.id);
            }
        }
        carry.carried_at = Some(context.at);
        self.reviews.carries.insert(to, carry);
        context.wake(Effect::VideoChanged(to));
        Ok(Reply::Done)
    }

    /// Like [`Self::carry_comments`], but also if some comments have been carried before.
    pub(crate) fn carry_again(&mut self, context: &mut Context, command: CarryComments) {
        let to = command.to;
        let Some(carry) = self.reviews.carries.get_mut(&to) else {
            return;
        };
        let first_at = carry.carried_at.take();
        carry.gone.clear();
        // This can only fail if a version doesn't exist, and the caller has found both.
        drop(self.carry_comments(context, command));
        if let Some(carry) = self.reviews.carries.get_mut(&to) {
            carry.carried_at = first_at.or(carry.carried_at);
        }
    }

    /// Copies `old` with its drawings and replies. Returns `None` if its frames are not in the new
    /// version or a limit is reached.
    fn repeat(
        &mut self,
        context: &mut Context,
        old: &Comment,
        to: VideoId,
        carried_comment: CarriedComment,
        replies: &mut usize,
    ) -> Option<()> {
        let frames = carried_comment.frames?;
        self.check_frames("the comment", to, frames).ok()?;
        let comments = count(self.comments_of_video(to).count() + 1);
        limits::at_most("", comments, count(COMMENTS_PER_VIDEO_MAX)).ok()?;
        self.check_room(context, to, &old.text).ok()?;
        let carried = Carried {
            from: old.id,
            is_sure: carried_comment.is_sure,
        };
        let comment = Comment {
            id: carried_comment.comment,
            video: to,
            frames,
            carried: Some(carried),
            ..old.clone()
        };
        self.put_comment(context, comment);
        let strokes: Vec<_> = self.strokes(old.id).cloned().collect();
        for mut stroke in strokes {
            stroke.comment = carried_comment.comment;
            self.put_stroke(stroke);
        }
        let originals: Vec<_> = self.replies_of_comment(old.id).cloned().collect();
        for reply in originals {
            *replies += 1;
            if *replies > REPLIES_MAX || self.check_room(context, to, &reply.text).is_err() {
                break;
            }
            let reply = comment::Reply {
                id: context.reply_id(),
                video: to,
                comment: carried_comment.comment,
                ..reply
            };
            self.put_reply(context, reply);
        }
        Some(())
    }

    /// Undoes the carry-overs to and from `video`, which has left its version stack. `together`
    /// lists the stack's versions before that. Comments that users have worked on since are kept.
    pub(super) fn undo_carries(
        &mut self,
        context: &mut Context,
        video: VideoId,
        together: &[VideoId],
    ) {
        let next = self.reviews.carries.values();
        let next: Vec<VideoId> = next
            .filter(|carry| carry.from == video)
            .map(|carry| carry.to)
            .collect();
        // Undo the carry-overs to later versions first, because their comments may be copies of
        // comments from a version before `video`.
        for to in next {
            self.undo_carry(context, to);
            let index = together.iter().position(|id| *id == video);
            let before = index.and_then(|index| together.get(index.checked_sub(1)?));
            if let Some(before) = before.filter(|_| together.contains(&to)) {
                self.begin_carry(*before, to);
            }
        }
        self.undo_carry(context, video);
    }

    fn undo_carry(&mut self, context: &mut Context, to: VideoId) {
        let Some(carry) = self.reviews.carries.remove(&to) else {
            return;
        };
        let Some(carried_at) = carry.carried_at else {
            return;
        };
        let comments: Vec<Comment> = self.comments_of_video(to).cloned().collect();
        for mut comment in comments {
            let Some(carried) = comment.carried else {
                continue;
            };
            let origin = self.comment(carried.from);
            if origin.is_some_and(|origin| origin.video != carry.from) {
                continue;
            }
            if !self.is_touched(&comment, carried_at) {
                self.delete_carried_comment(context, comment);
            } else if let Some(older) = origin.and_then(|origin| origin.carried) {
                comment.carried = Some(older);
                self.put_comment(context, comment);
            }
        }
    }

    /// Whether a carried comment has been edited, resolved, replied to or drawn on since it was
    /// copied.
    fn is_touched(&self, comment: &Comment, carried_at: Timestamp) -> bool {
        let is_new = |at: Timestamp| at >= carried_at;
        let origin = comment.carried.map_or(comment.id, |carried| carried.from);
        comment.resolved.is_some()
            || comment.edited_at.is_some_and(is_new)
            || self
                .replies_of_comment(comment.id)
                .any(|reply| is_new(reply.created_at) || reply.edited_at.is_some_and(is_new))
            || self
                .strokes(comment.id)
                .any(|stroke| self.stroke(origin, stroke.id).is_none())
    }

    /// Removes the carry-overs of a permanently deleted video.
    pub(super) fn forget_carries(&mut self, video: VideoId) {
        let carries = &mut self.reviews.carries;
        carries.retain(|to, carry| *to != video && carry.from != video);
    }
}

impl Context {
    fn reply_id(&mut self) -> ReplyId {
        let (index, sequence) = self.next_position();
        ReplyId::derived(self.at, index, sequence)
    }
}
