//! Pure: comments on the frames of a video, and their replies.

use protocol::Record;
use protocol::id::{CommentId, ReplyId, VideoId};
use protocol::marker::Colour;
use protocol::media::FrameRange;
use protocol::time::Timestamp;

use crate::Catalog;
use crate::access::caller::{Actor, AuthorId};
use crate::access::users::Permission;
use crate::context::Context;
use crate::index::TextSource;
use crate::limits::{self, count};
use crate::notify::event::EventDetail;
use crate::notify::mail::NoticeSubject;
use crate::outcome::{self, Effect, Rejection};
use crate::persistent::Set;
use crate::rejection::Reason;

/// Maximum number of top-level comments per video.
pub const COMMENTS_PER_VIDEO_MAX: usize = 2_000;
/// Maximum number of replies per comment.
pub const REPLIES_PER_COMMENT_MAX: usize = 200;
/// Maximum total size of the texts on one video, because one request returns all of them.
pub const TEXTS_PER_VIDEO_MAX_BYTES: u64 = 4 << 20;
/// Maximum length of a comment or reply in characters.
pub const TEXT_MAX_CHARS: usize = 4_000;
/// Maximum length of an author name in characters.
pub const AUTHOR_MAX_CHARS: usize = 80;

/// Replaces the text of a comment that its author deleted, when other users' replies remain.
pub const WITHDRAWN_TEXT: &str = "[deleted]";

/// A top-level comment on one frame or a range of frames.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Comment {
    pub id: CommentId,
    pub video: VideoId,
    /// Source frames; the end is exclusive. A comment on one frame has a range of length one.
    pub frames: FrameRange,
    pub colour: Colour,
    /// May be empty or have several lines.
    pub text: String,
    /// Author name as entered; may be empty.
    pub author: String,
    pub created_at: Timestamp,
    /// When the text was last edited.
    pub edited_at: Option<Timestamp>,
    pub resolved: Option<Resolved>,
    /// The author's identity, if they were signed in or used a review link.
    #[since(2)]
    pub by: Option<AuthorId>,
    /// Whether guests of review links can see the comment.
    #[since(2)]
    pub is_shared: bool,
    /// Set if this comment was carried over from an older version.
    #[since(2)]
    pub carried: Option<Carried>,
    /// Whether every link shows what guests have written in this thread, and not only their own.
    #[since(7)]
    pub is_on_all_links: bool,
}

/// The origin of a comment that was carried over from an older version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Carried {
    pub from: CommentId,
    /// Whether the frame was matched with confidence.
    pub is_sure: bool,
}

/// Who resolved a comment, and when.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Resolved {
    pub at: Timestamp,
    pub by: String,
}

/// A reply to a top-level comment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Reply {
    pub id: ReplyId,
    /// The video of the parent comment.
    pub video: VideoId,
    pub comment: CommentId,
    pub text: String,
    pub author: String,
    pub created_at: Timestamp,
    pub edited_at: Option<Timestamp>,
    /// The author's identity, if they were signed in or used a review link.
    #[since(2)]
    pub by: Option<AuthorId>,
    /// Whether guests of review links can see the reply, provided they can see the parent comment.
    #[since(2)]
    pub is_shared: bool,
}

/// Adds a top-level comment to a video.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct CreateComment {
    pub comment: CommentId,
    pub video: VideoId,
    /// One frame or a range; the end is exclusive.
    pub frames: FrameRange,
    pub colour: Colour,
    pub text: String,
    pub author: String,
    /// Whether guests of review links can see the comment. Comments by guests are always shared.
    #[since(2)]
    pub is_shared: bool,
    #[since(2)]
    pub carried: Option<Carried>,
}

/// Changes a top-level comment. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ChangeComment {
    pub comment: CommentId,
    pub frames: Option<FrameRange>,
    pub colour: Option<Colour>,
    pub text: Option<String>,
    /// Resolves or reopens the comment. `by` is the name of the user who does so.
    pub resolved: Option<bool>,
    pub by: String,
    /// The text being replaced. The command is refused if another user has changed it since.
    #[since(2)]
    pub previous: Option<String>,
    #[since(2)]
    pub is_shared: Option<bool>,
    #[since(7)]
    pub is_on_all_links: Option<bool>,
}

/// Replies to a comment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct CreateReply {
    pub reply: ReplyId,
    pub comment: CommentId,
    pub text: String,
    pub author: String,
    #[since(2)]
    pub is_shared: bool,
}

/// Changes the text or visibility of a reply.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ChangeReply {
    pub reply: ReplyId,
    pub text: String,
    /// The text being replaced. The command is refused if another user has changed it since.
    #[since(2)]
    pub previous: Option<String>,
    #[since(3)]
    pub is_shared: Option<bool>,
}

impl Catalog {
    pub fn comment(&self, id: CommentId) -> Option<&Comment> {
        self.comments.get(&id).map(AsRef::as_ref)
    }

    pub fn reply(&self, id: ReplyId) -> Option<&Reply> {
        self.replies.get(&id).map(AsRef::as_ref)
    }

    pub fn comments(&self) -> impl Iterator<Item = &Comment> {
        self.comments.values().map(AsRef::as_ref)
    }

    pub fn replies(&self) -> impl Iterator<Item = &Reply> {
        self.replies.values().map(AsRef::as_ref)
    }

    /// The top-level comments of one video in frame order.
    pub fn comments_of_video(&self, video: VideoId) -> impl Iterator<Item = &Comment> {
        let set = self.index.comments.by_video.get(&video);
        set.into_iter()
            .flatten()
            .filter_map(|(_, id)| self.comment(*id))
    }

    /// Those of [`Self::comments_of_video`] that overlap `frames`. It reads no other record.
    pub fn comments_in(
        &self,
        video: VideoId,
        frames: FrameRange,
    ) -> impl Iterator<Item = &Comment> {
        let set = self.index.comments.by_video.get(&video);
        set.into_iter()
            .flatten()
            .take_while(move |(own, _)| own.start < frames.end)
            .filter(move |(own, _)| frames.start < own.end)
            .filter_map(|(_, id)| self.comment(*id))
    }

    /// The top-level comments of one video as users see them: by first frame, then by creation time.
    /// `apply` keeps the order of [`Self::comments_of_video`], on which old logs depend.
    pub fn sorted_comments(&self, video: VideoId) -> impl Iterator<Item = &Comment> {
        let mut comments: Vec<&Comment> = self.comments_of_video(video).collect();
        comments.sort_by_key(|it| (it.frames.start, it.created_at, it.id));
        comments.into_iter()
    }

    /// Number of unresolved comments on a video.
    pub fn count_of_open_comments(&self, video: VideoId) -> u64 {
        self.index
            .comments
            .open
            .get(&video)
            .map_or(0, |set| count(set.len()))
    }

    /// The replies to one comment, oldest first.
    pub fn replies_of_comment(&self, comment: CommentId) -> impl Iterator<Item = &Reply> {
        let set = self.index.comments.by_comment.get(&comment);
        set.into_iter()
            .flatten()
            .filter_map(|(_, id)| self.reply(*id))
    }

    pub(crate) fn create_comment(
        &mut self,
        context: &mut Context,
        command: CreateComment,
    ) -> Result<outcome::Reply, Rejection> {
        let comment = Comment {
            id: command.comment,
            video: command.video,
            frames: command.frames,
            colour: command.colour,
            text: command.text,
            author: command.author,
            created_at: context.at,
            by: self.calling_author(context),
            is_shared: command.is_shared || Self::calling_guest(context).is_some(),
            carried: command.carried,
            ..Default::default()
        };
        if let Some(known) = self.comment(comment.id) {
            // A repeated command: the proposer did not receive the first reply.
            let created_at = known.created_at;
            return if *known
                == (Comment {
                    created_at,
                    ..comment
                }) {
                Ok(outcome::Reply::Already)
            } else {
                Err(Rejection::exists(format!("comment {}", known.id)))
            };
        }
        self.check_frames("the comment", comment.video, comment.frames)?;
        limits::check_text("the comment", &comment.text, TEXT_MAX_CHARS)?;
        check_author(&comment.author)?;
        self.check_number_of_comments(context, comment.video)?;
        self.check_room(context, comment.video, &comment.text)?;
        let written = comment.clone();
        self.put_comment(context, comment);
        // Comments carried over from an older version trigger no notifications.
        if written.carried.is_none() {
            self.notify_of_comment(
                context,
                &written,
                &written.author,
                NoticeSubject::Comment(written.id),
            );
        }
        Ok(outcome::Reply::Done)
    }

    pub(crate) fn change_comment(
        &mut self,
        context: &mut Context,
        command: ChangeComment,
    ) -> Result<outcome::Reply, Rejection> {
        let ChangeComment {
            comment: id,
            frames,
            colour,
            text,
            resolved,
            by,
            previous,
            is_shared,
            is_on_all_links,
        } = command;
        let old = self.comment_or_refuse(id)?;
        let mut comment = old.clone();
        let is_edited = frames.is_some() || text.is_some();
        if let Some(frames) = frames {
            self.check_frames("the comment", comment.video, frames)?;
            comment.frames = frames;
        }
        if let Some(colour) = colour {
            comment.colour = colour;
        }
        if let Some(text) = text.filter(|text| *text != comment.text) {
            check_previous(previous.as_deref(), &comment.text)?;
            limits::check_text("the comment", &text, TEXT_MAX_CHARS)?;
            self.check_room(context, comment.video, &text)?;
            comment.text = text;
            comment.edited_at = Some(context.at);
        }
        if let Some(is_shared) = is_shared {
            comment.is_shared = is_shared;
        }
        comment.is_on_all_links =
            comment.is_shared && is_on_all_links.unwrap_or(comment.is_on_all_links);
        // Mark a carried-over comment's position as confirmed, because a user who moves or edits it
        // has seen its frame.
        if is_edited && let Some(carried) = &mut comment.carried {
            carried.is_sure = true;
        }
        check_author(&by)?;
        match resolved {
            Some(true) if comment.resolved.is_none() => {
                comment.resolved = Some(Resolved { at: context.at, by });
            }
            Some(false) => comment.resolved = None,
            Some(true) | None => {}
        }
        if comment == old {
            return Ok(outcome::Reply::Already);
        }
        let changed = comment.clone();
        self.put_comment(context, comment);
        if (changed.is_shared, changed.is_on_all_links) < (old.is_shared, old.is_on_all_links) {
            self.hide_copies(context, &changed);
        }
        // The web UI creates an empty comment first, so notify when it gets its text.
        if old.text.is_empty() {
            self.notify_of_comment(
                context,
                &changed,
                &changed.author,
                NoticeSubject::Comment(id),
            );
        }
        if let Some(resolved) = changed.resolved.filter(|_| old.resolved.is_none()) {
            let (comment, text) = (id, changed.text);
            let what = EventDetail::CommentResolved { comment, text };
            self.emit_event(context, changed.video, &resolved.by, what);
        }
        Ok(outcome::Reply::Done)
    }

    /// Whether a thread has replies or drawings that `by` has no permission to delete.
    pub(crate) fn must_keep_thread(&self, by: Option<Actor>, id: CommentId) -> bool {
        let video = self
            .comment(id)
            .and_then(|comment| self.video(comment.video));
        let moderates =
            |project| self.permits(&self.permissions_of(by), Permission::Moderate, project);
        let own = self.author_of(by);
        let replies = self.replies_of_comment(id).map(|reply| reply.by);
        let mut authors = replies.chain(self.strokes(id).map(|stroke| stroke.by));
        video.is_some_and(|video| !moderates(video.project)) && authors.any(|author| author != own)
    }

    pub(crate) fn has_shared_replies(&self, id: CommentId) -> bool {
        self.replies_of_comment(id).any(|reply| reply.is_shared)
    }

    pub(crate) fn check_number_of_comments(
        &self,
        context: &Context,
        video: VideoId,
    ) -> Result<(), Rejection> {
        let comments = self.index.comments.by_video.get(&video);
        limits::at_most(
            "the video's number of comments",
            count(comments.map_or(0, Set::len) + 1),
            room(context, count(COMMENTS_PER_VIDEO_MAX)),
        )
    }

    pub(crate) fn check_number_of_replies(&self, comment: CommentId) -> Result<(), Rejection> {
        limits::at_most(
            "the comment's number of replies",
            count(self.replies_of_comment(comment).count() + 1),
            count(REPLIES_PER_COMMENT_MAX),
        )
    }

    pub(crate) fn create_reply(
        &mut self,
        context: &mut Context,
        command: CreateReply,
    ) -> Result<outcome::Reply, Rejection> {
        let CreateReply {
            reply: id,
            comment,
            text,
            author,
            is_shared,
        } = command;
        let marked = self.comment_or_refuse(comment)?;
        let video = marked.video;
        if let Some(known) = self.reply(id) {
            let same = known.comment == comment && known.text == text && known.author == author;
            return if same {
                Ok(outcome::Reply::Already)
            } else {
                Err(Rejection::exists(format!("comment {id}")))
            };
        }
        check_reply(&text)?;
        check_author(&author)?;
        self.check_number_of_replies(comment)?;
        self.check_room(context, video, &text)?;
        let reply = Reply {
            id,
            video,
            comment,
            text,
            author,
            created_at: context.at,
            by: self.calling_author(context),
            is_shared: is_shared || Self::calling_guest(context).is_some(),
            ..Default::default()
        };
        let author = reply.author.clone();
        self.put_reply(context, reply);
        self.notify_of_comment(context, &marked, &author, NoticeSubject::Reply(id));
        Ok(outcome::Reply::Done)
    }

    /// Notifies users and webhooks of a new comment or reply.
    fn notify_of_comment(
        &mut self,
        context: &mut Context,
        at: &Comment,
        author: &str,
        subject: NoticeSubject,
    ) {
        let text = self.text_of(subject).unwrap_or_default().to_owned();
        if text.is_empty() {
            return;
        }
        let what = EventDetail::CommentCreated {
            comment: at.id,
            text,
        };
        self.emit_event(context, at.video, author, what);
        self.notify_users(context, at.video, author, subject);
    }

    pub(crate) fn change_reply(
        &mut self,
        context: &mut Context,
        command: ChangeReply,
    ) -> Result<outcome::Reply, Rejection> {
        let ChangeReply {
            reply: id,
            text,
            previous,
            is_shared,
        } = command;
        let mut reply = self.reply_or_refuse(id)?;
        let is_shared = is_shared.unwrap_or(reply.is_shared);
        if reply.text == text && reply.is_shared == is_shared {
            return Ok(outcome::Reply::Already);
        }
        if reply.text != text {
            check_previous(previous.as_deref(), &reply.text)?;
            check_reply(&text)?;
            self.check_room(context, reply.video, &text)?;
            reply.text = text;
            reply.edited_at = Some(context.at);
        }
        if reply.is_shared && !is_shared {
            self.hide_reply_copies(context, &reply);
        }
        reply.is_shared = is_shared;
        self.put_reply(context, reply);
        Ok(outcome::Reply::Done)
    }

    pub(crate) fn comment_ids_of_video(&self, video: VideoId) -> Vec<CommentId> {
        self.comments_of_video(video)
            .map(|comment| comment.id)
            .collect()
    }

    /// Checks that `text` fits into the text limit of the video.
    pub(crate) fn check_room(
        &self,
        context: &Context,
        video: VideoId,
        text: &str,
    ) -> Result<(), Rejection> {
        let there = self.index.comments.bytes.get(&video).copied().unwrap_or(0);
        limits::at_most(
            "the length of all comments on this video in bytes",
            there + count(text.len()),
            room(context, TEXTS_PER_VIDEO_MAX_BYTES),
        )
    }

    pub(crate) fn comment_or_refuse(&self, id: CommentId) -> Result<Comment, Rejection> {
        self.comment(id)
            .cloned()
            .ok_or_else(|| Rejection::not_found(format!("comment {id}")))
    }

    pub(crate) fn reply_or_refuse(&self, id: ReplyId) -> Result<Reply, Rejection> {
        self.reply(id)
            .cloned()
            .ok_or_else(|| Rejection::not_found(format!("comment {id}")))
    }

    // These functions insert records and keep the indexes up to date.

    pub(crate) fn put_comment(&mut self, context: &mut Context, comment: Comment) {
        context.wake(Effect::CommentChanged(comment.id));
        self.load_comment(comment);
    }

    pub(crate) fn put_reply(&mut self, context: &mut Context, reply: Reply) {
        context.wake(Effect::CommentChanged(reply.comment));
        self.load_reply(reply);
    }

    pub(crate) fn load_comment(&mut self, comment: Comment) {
        let new = std::sync::Arc::new(comment);
        let source = TextSource::Comment(new.id);
        self.index.texts.put(new.video, source, &new.text);
        let old = self.comments.insert(new.id, std::sync::Arc::clone(&new));
        self.index.comments.updated(old.as_deref(), Some(&new));
    }

    pub(crate) fn load_reply(&mut self, reply: Reply) {
        let new = std::sync::Arc::new(reply);
        let source = TextSource::Reply(new.id);
        self.index.texts.put(new.video, source, &new.text);
        let old = self.replies.insert(new.id, std::sync::Arc::clone(&new));
        self.index.comments.replied(old.as_deref(), Some(&new));
    }
}

/// Returns the part of `limit` that the caller can use. Guests get half, so that they cannot use up
/// the whole limit and block the project's users.
fn room(context: &Context, limit: u64) -> u64 {
    match Catalog::calling_guest(context) {
        Some(_) => limit / 2,
        None => limit,
    }
}

/// Rejects a reply that is empty or otherwise invalid.
fn check_reply(text: &str) -> Result<(), Rejection> {
    if text.trim().is_empty() {
        return Err(Reason::Empty("the comment".to_owned()).into());
    }
    limits::check_text("the comment", text, TEXT_MAX_CHARS)
}

/// Refuses an edit that is based on an outdated text.
fn check_previous(previous: Option<&str>, current: &str) -> Result<(), Rejection> {
    if previous.is_none_or(|previous| previous == current) {
        return Ok(());
    }
    Err(Reason::CommentChanged.into())
}

fn check_author(author: &str) -> Result<(), Rejection> {
    if author.is_empty() {
        return Ok(());
    }
    limits::check_line("the author's name", author, AUTHOR_MAX_CHARS)
}
