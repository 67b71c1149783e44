//! Pure: a reader's inbox of recent comments, replies and approvals.
//!
//! Only the read state is stored. The items are derived from their records, so they follow edits,
//! the trash and changes of permissions.

use std::collections::{BTreeMap, BTreeSet};

use protocol::Record;
use protocol::id::{CommentId, ReplyId, UserId};
use protocol::name::folded;
use protocol::time::{Span, Timestamp};

use super::ReviewCommand;
use super::approval::{Approval, Reviewer};
use super::comment::{AUTHOR_MAX_CHARS, Comment, WITHDRAWN_TEXT};
use crate::access::caller::AuthorId;
use crate::access::users::Permissions;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::persistent::Map;
use crate::{Catalog, Command};

/// Number of days that a comment stays in inboxes.
pub const INBOX_MAX_DAYS: u64 = 30;
/// Maximum number of items in one view of an inbox; older ones are left out.
pub const INBOX_ITEMS_MAX: usize = 500;
/// Maximum number of names with a read state in a cluster without users.
pub const INBOX_NAMES_MAX: usize = 500;
/// Maximum number of individually marked items per reader; the oldest are forgotten.
const MARKED_MAX: usize = 4 * INBOX_ITEMS_MAX;

/// The owner of an inbox. Append only.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum Reader {
    User(UserId) = 0,
    /// In a cluster without users: the name under which the reader comments; may be empty.
    Named(String) = 1,
}

/// A top-level comment, a reply or an approval. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum Post {
    Comment(CommentId) = 0,
    Reply(ReplyId) = 1,
    #[since(4)]
    Approval(ReplyId) = 2,
}

/// The items that a reader has read.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ReadState {
    /// Items up to this time are read, and later ones are unread.
    pub until: Timestamp,
    /// The items for which the opposite holds, with their creation times.
    pub exceptions: BTreeSet<(Timestamp, Post)>,
}

impl ReadState {
    fn has_read(&self, at: Timestamp, post: Post) -> bool {
        (at <= self.until) != self.exceptions.contains(&(at, post))
    }
}

pub(super) type InboxTable = Map<Reader, ReadState>;

/// Marks items as read or unread.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct MarkRead {
    pub reader: Reader,
    /// Marks all items up to this time as read, before `posts` are marked.
    pub until: Option<Timestamp>,
    /// Items, and whether each is read.
    pub posts: Vec<(Post, bool)>,
}

impl From<MarkRead> for Command {
    fn from(command: MarkRead) -> Self {
        Self::Review(ReviewCommand::MarkRead(command))
    }
}

/// An item of an inbox.
#[derive(Debug, Clone, Copy)]
pub struct Item<'a> {
    pub post: Post,
    pub at: Timestamp,
    /// For the approval of a string-out, its first source.
    pub video: &'a Video,
    /// The comment, or the one that was replied to.
    pub comment: Option<&'a Comment>,
    pub approval: Option<&'a Approval>,
    pub text: &'a str,
    pub author: &'a str,
    pub is_by_guest: bool,
    pub is_read: bool,
}

impl Catalog {
    /// The recent comments and replies by others that `permissions` can see, newest first.
    pub fn inbox<'a>(
        &'a self,
        permissions: &'a Permissions,
        reader: &'a Reader,
    ) -> impl Iterator<Item = Item<'a>> {
        let (state, start) = (self.read_state(reader), self.inbox_start());
        let posts = self.index.comments.by_time.iter().rev().copied();
        let recent = posts.take_while(move |(at, _)| *at >= start);
        recent.filter_map(move |(at, post)| {
            let (comment, text, author, by) = match post {
                Post::Comment(id) => {
                    let comment = self.comment(id).filter(|comment| self.is_news(comment))?;
                    (comment, &comment.text, &comment.author, comment.by)
                }
                Post::Reply(id) => {
                    let reply = self.reply(id).filter(|it| !self.is_copied_reply(it))?;
                    (
                        self.comment(reply.comment)?,
                        &reply.text,
                        &reply.author,
                        reply.by,
                    )
                }
                Post::Approval(_) => return None,
            };
            let is_own = match reader {
                Reader::User(user) => by == Some(AuthorId::User(*user)),
                Reader::Named(name) => by.is_none() && author == name,
            };
            let video = self.video(comment.video)?;
            (!is_own && permissions.sees(video.project)).then(|| Item {
                post,
                at,
                video,
                comment: Some(comment),
                approval: None,
                text,
                author,
                is_by_guest: matches!(by, Some(AuthorId::Guest(_))),
                is_read: state.has_read(at, post),
            })
        })
    }

    /// The recent approvals and change requests by others that `permissions` can see, unsorted.
    pub fn inbox_approvals(&self, permissions: &Permissions, reader: &Reader) -> Vec<Item<'_>> {
        let state = self.read_state(reader);
        let own = match reader {
            Reader::User(user) => Reviewer::User(*user),
            Reader::Named(name) => Reviewer::Named(folded(name)),
        };
        let others = self.recent_approvals().filter(|(_, it)| it.reviewer != own);
        let items = others.filter_map(|(id, approval)| {
            let video = match approval.stringout() {
                Some(stringout) => {
                    let timeline = self.timeline_of(self.stringout(stringout)?);
                    let first = timeline.sources().next();
                    first?.video
                }
                None => approval.video,
            };
            let (post, at) = (Post::Approval(id), approval.at);
            Some(Item {
                post,
                at,
                video: self
                    .video(video)
                    .filter(|it| permissions.sees(it.project))?,
                comment: None,
                approval: Some(approval),
                text: "",
                author: &approval.name,
                is_by_guest: matches!(approval.reviewer, Reviewer::Guest(_)),
                is_read: state.has_read(at, post),
            })
        });
        items.collect()
    }

    /// The approvals that inboxes list, each with the ID of its item.
    pub fn recent_approvals(&self) -> impl Iterator<Item = (ReplyId, &Approval)> {
        let (start, are_listed) = (self.inbox_start(), self.level.has_approvals_in_inbox());
        self.reviews
            .approvals
            .values()
            .filter(move |it| are_listed && it.at >= start)
            .map(|it| (it.post_id(), it))
    }

    /// Whether a comment has content, and is not a copy from an earlier version.
    fn is_news(&self, comment: &Comment) -> bool {
        comment.carried.is_none()
            && comment.text != WITHDRAWN_TEXT
            && (!comment.text.is_empty() || self.strokes(comment.id).next().is_some())
    }

    fn inbox_start(&self) -> Timestamp {
        self.at - Span::from_secs(INBOX_MAX_DAYS * 24 * 3600)
    }

    fn read_state(&self, reader: &Reader) -> ReadState {
        let stored = |reader: &Reader| self.reviews.inboxes.get(reader).cloned();
        let state = stored(reader).or_else(|| match reader {
            // A new user starts without a backlog.
            Reader::User(user) => Some(ReadState {
                until: self.user(*user)?.created_at - Span::from_millis(1),
                exceptions: BTreeSet::new(),
            }),
            // Readers enter a name with their first comment, and keep what they read before.
            Reader::Named(_) => stored(&Reader::Named(String::new())),
        });
        state.unwrap_or_default()
    }

    pub(super) fn mark_read(&mut self, command: MarkRead) -> Result<Reply, Rejection> {
        let MarkRead {
            reader,
            until,
            posts,
        } = command;
        limits::at_most(
            "the number of items",
            count(posts.len()),
            count(INBOX_ITEMS_MAX),
        )?;
        let start = self.inbox_start();
        let is_current = |state: &ReadState| {
            state.until >= start || state.exceptions.last().is_some_and(|(at, _)| *at >= start)
        };
        match &reader {
            Reader::User(user) if self.user(*user).is_none() => {
                let what = format!("user {user}");
                return Err(Rejection::not_found(what));
            }
            Reader::User(_) => {}
            Reader::Named(name) => {
                limits::check_text("the author's name", name, AUTHOR_MAX_CHARS)?;
                let others = self
                    .reviews
                    .inboxes
                    .iter()
                    .filter(|(other, state)| **other != reader && is_current(state));
                let names = count(others.count() + 1);
                limits::at_most("the number of inboxes", names, count(INBOX_NAMES_MAX))?;
            }
        }
        let old = self.read_state(&reader);
        let mut state = old.clone();
        if let Some(until) = until.map(|until| until.min(self.at)) {
            state.until = state.until.max(until);
            state.exceptions.retain(|(at, _)| *at > until);
        }
        let approvals: BTreeMap<_, _> = self
            .recent_approvals()
            .map(|(id, it)| (id, it.at))
            .collect();
        for (post, is_read) in posts {
            let at = match post {
                Post::Comment(id) => self.comment(id).map(|comment| comment.created_at),
                Post::Reply(id) => self.reply(id).map(|reply| reply.created_at),
                Post::Approval(id) => approvals.get(&id).copied(),
            };
            let Some(at) = at else { continue };
            if (at <= state.until) == is_read {
                state.exceptions.remove(&(at, post));
            } else {
                state.exceptions.insert((at, post));
            }
        }
        if state == old {
            return Ok(Reply::Already);
        }
        state.exceptions.retain(|(at, _)| *at >= start);
        while state.exceptions.len() > MARKED_MAX {
            state.exceptions.pop_first();
        }
        self.reviews.inboxes.retain(|_, state| is_current(state));
        self.reviews.inboxes.insert(reader, state);
        Ok(Reply::Done)
    }

    pub(crate) fn forget_inbox_of(&mut self, user: UserId) {
        self.reviews.inboxes.remove(&Reader::User(user));
    }
}
