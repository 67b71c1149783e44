//! Pure: deleted comments and replies, which stay in the trash as long as videos do.

use std::sync::Arc;

use protocol::Record;
use protocol::id::{CommentId, ReplyId, VideoId};
use protocol::time::Timestamp;

use super::item::{Item, ItemId};
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::authorize::Authorization;
use crate::access::caller::{Actor, Principal};
use crate::access::users::Permission;
use crate::context::Context;
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;
use crate::review::comment::{self, Comment, WITHDRAWN_TEXT};
use crate::review::drawing::Stroke;

/// A comment in the trash, with its replies and drawings.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TrashedThread {
    pub comment: Comment,
    pub replies: Vec<comment::Reply>,
    pub drawings: Vec<Stroke>,
    pub deleted_at: Timestamp,
    pub deleted_by: Option<Principal>,
    /// When it is deleted permanently, unless its video is locked.
    pub kept_until: Timestamp,
    /// Set for a reply that was deleted on its own. `comment` then has the reply's ID, text and
    /// author, and the frames of this parent comment.
    #[since(4)]
    pub reply_to: Option<CommentId>,
}

impl TrashedThread {
    pub(crate) fn is_empty(&self) -> bool {
        self.comment.text.is_empty() && self.replies.is_empty() && self.drawings.is_empty()
    }
}

impl Catalog {
    /// The comment threads and single replies in the trash.
    pub fn trashed_threads(&self) -> impl Iterator<Item = &TrashedThread> {
        self.trashed_items.values().filter_map(|item| match item {
            Item::Thread(thread) => Some(&**thread),
            Item::Subclip(_) => None,
        })
    }

    pub fn trashed_thread(&self, video: VideoId, comment: CommentId) -> Option<&TrashedThread> {
        match self.trashed_items.get(&(video, ItemId::Thread(comment)))? {
            Item::Thread(thread) => Some(&**thread),
            Item::Subclip(_) => None,
        }
    }

    pub(crate) fn delete_comment(
        &mut self,
        context: &mut Context,
        id: CommentId,
    ) -> Result<Reply, Rejection> {
        let comment = self.comment_or_refuse(id)?;
        if !self.level.trashes_threads() {
            self.remove_comment(context, id);
        } else if self.must_keep_thread(context.by, id) {
            self.withdraw(context, comment)?;
        } else {
            self.trash_thread(context, comment)?;
        }
        Ok(Reply::Done)
    }

    /// Deletes a comment that was copied from another version. It may be the only one left, so it
    /// goes to the trash, and stays on its video if the trash is full.
    pub(crate) fn delete_carried_comment(&mut self, context: &mut Context, comment: Comment) {
        let (act, action) = (Permission::Comment, Action::CommentDelete);
        let entry = self
            .video(comment.video)
            .map(|it| Authorization::on(it, act, action));
        if !self.level.trashes_everything() {
            self.remove_comment(context, comment.id);
        } else if self.trash_thread(context, comment).is_ok()
            && let Some(entry) = entry
        {
            self.log_deletion(context, context.by, entry);
        }
    }

    pub(crate) fn delete_reply(
        &mut self,
        context: &mut Context,
        id: ReplyId,
    ) -> Result<Reply, Rejection> {
        let reply = self.reply_or_refuse(id)?;
        let parent = reply.comment;
        if self.level.trashes_everything() {
            let comment = Comment {
                id: CommentId::from_uuid(*id.as_uuid()),
                text: reply.text,
                author: reply.author,
                created_at: reply.created_at,
                edited_at: reply.edited_at,
                resolved: None,
                by: reply.by,
                is_shared: reply.is_shared,
                carried: None,
                ..self.comment_or_refuse(parent)?
            };
            let mut thread = self.whole_thread(context.at, context.by, comment);
            thread.reply_to = Some(parent);
            self.put_thread(context, thread)?;
        }
        self.remove_reply(id);
        context.wake(Effect::CommentChanged(parent));
        Ok(Reply::Done)
    }

    /// The record that the trash would have for `comment` with all of its replies and drawings.
    pub(crate) fn whole_thread(
        &self,
        at: Timestamp,
        by: Option<Actor>,
        comment: Comment,
    ) -> TrashedThread {
        TrashedThread {
            replies: self.replies_of_comment(comment.id).cloned().collect(),
            drawings: self.strokes(comment.id).cloned().collect(),
            comment,
            deleted_at: at,
            deleted_by: by.map(|by| by.who),
            kept_until: self.kept_until(at),
            reply_to: None,
        }
    }

    /// Moves a comment with its replies and drawings to the trash. An empty one is just removed.
    fn trash_thread(&mut self, context: &mut Context, comment: Comment) -> Result<(), Rejection> {
        let id = comment.id;
        let thread = self.whole_thread(context.at, context.by, comment);
        self.put_thread(context, thread)?;
        self.remove_comment(context, id);
        Ok(())
    }

    /// Moves a comment's text and its author's drawings to the trash. The thread stays, with a
    /// placeholder text and the other users' replies and drawings.
    fn withdraw(&mut self, context: &mut Context, mut comment: Comment) -> Result<(), Rejection> {
        let mut thread = self.whole_thread(context.at, context.by, comment.clone());
        let drawings = std::mem::take(&mut thread.drawings).into_iter();
        let (own, others): (Vec<_>, Vec<_>) = drawings.partition(|one| one.by == comment.by);
        (thread.replies, thread.drawings) = (Vec::new(), own);
        self.put_thread(context, thread)?;
        self.take_strokes(comment.id);
        for drawing in others {
            self.put_stroke(drawing);
        }
        WITHDRAWN_TEXT.clone_into(&mut comment.text);
        comment.edited_at = Some(context.at);
        // Hide the comment from guests unless it has shared replies. Otherwise the placeholder
        // would reveal that it has internal replies.
        comment.is_shared &= self.has_shared_replies(comment.id);
        self.put_comment(context, comment);
        Ok(())
    }

    fn put_thread(
        &mut self,
        context: &mut Context,
        mut thread: TrashedThread,
    ) -> Result<(), Rejection> {
        let earlier = self.trashed_thread(thread.comment.video, thread.comment.id);
        let mut earlier = earlier.cloned();
        if let Some(withdrawn) = earlier.take_if(|_| thread.comment.text == WITHDRAWN_TEXT) {
            thread.comment = withdrawn.comment;
            thread.drawings.extend(withdrawn.drawings);
            if self.level.trashes_everything() {
                thread.kept_until = thread.kept_until.max(withdrawn.kept_until);
            }
        }
        if thread.is_empty() {
            return Ok(());
        }
        self.put_item(context, Item::Thread(Arc::new(thread)))?;
        // The author withdrew the comment and then gave it a new text. Keep both texts.
        if let Some(mut earlier) = earlier.filter(|_| self.level.trashes_everything()) {
            let (index, sequence) = context.next_position();
            let id = CommentId::derived(context.at, index, sequence);
            earlier.comment.id = id;
            for drawing in &mut earlier.drawings {
                drawing.comment = id;
            }
            for reply in &mut earlier.replies {
                reply.comment = id;
            }
            self.load_item(Item::Thread(Arc::new(earlier)));
        }
        Ok(())
    }

    pub(super) fn restore_thread(
        &mut self,
        context: &mut Context,
        video: VideoId,
        id: CommentId,
    ) -> Result<Reply, Rejection> {
        let mut thread = self.thread_or_refuse(video, id)?.clone();
        if self.video(video).is_none() {
            return Err(Rejection::wrong_state(
                "the comment's video",
                "in the trash; restore the video first",
            ));
        }
        if let Some(parent) = thread.reply_to {
            if self.comment(parent).is_some() {
                return self.restore_reply(context, thread.comment, parent);
            }
            if self.trashed_thread(video, parent).is_some() {
                return Err(Reason::ParentInTrash.into());
            }
            // The parent is gone, so the reply becomes a comment. Guests may never have seen it.
            thread.comment.is_shared = false;
        }
        let mut replies = thread.replies.iter();
        let live = self.comment(id);
        if live.is_some_and(|live| live.text != WITHDRAWN_TEXT)
            || replies.any(|reply| self.reply(reply.id).is_some())
        {
            let what = format!("comment {id}");
            return Err(Rejection::exists(what));
        }
        if live.is_none() {
            self.check_number_of_comments(context, video)?;
        }
        let texts = thread.replies.iter().map(|reply| reply.text.as_str());
        let texts: String = texts.chain([thread.comment.text.as_str()]).collect();
        self.check_room(context, video, &texts)?;
        let points = thread.drawings.iter().map(|one| one.points.len()).sum();
        self.check_points_of_video(context.by, video, points)?;
        self.remove_item(context, video, ItemId::Thread(id));
        self.put_comment(context, thread.comment);
        for reply in thread.replies {
            self.put_reply(context, reply);
        }
        for drawing in thread.drawings {
            self.put_stroke(drawing);
        }
        Ok(Reply::Done)
    }

    fn restore_reply(
        &mut self,
        context: &mut Context,
        trashed: Comment,
        parent: CommentId,
    ) -> Result<Reply, Rejection> {
        let (video, id) = (trashed.video, ReplyId::from_uuid(*trashed.id.as_uuid()));
        if self.reply(id).is_some() {
            return Err(Reason::ReplyExists(id).into());
        }
        self.check_number_of_replies(parent)?;
        self.check_room(context, video, &trashed.text)?;
        self.remove_item(context, video, ItemId::Thread(trashed.id));
        let reply = comment::Reply {
            id,
            video,
            comment: parent,
            text: trashed.text,
            author: trashed.author,
            created_at: trashed.created_at,
            edited_at: trashed.edited_at,
            by: trashed.by,
            is_shared: trashed.is_shared,
            ..Default::default()
        };
        self.put_reply(context, reply);
        Ok(Reply::Done)
    }

    pub(super) fn thread_or_refuse(
        &self,
        video: VideoId,
        id: CommentId,
    ) -> Result<&TrashedThread, Rejection> {
        self.trashed_thread(video, id)
            .ok_or_else(|| Rejection::not_found(format!("comment {id} in the trash")))
    }
}
