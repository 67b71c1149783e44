//! Pure: notifications for users, and the queue for each user's next email.

use std::collections::BTreeMap;
use std::sync::Arc;

use protocol::Record;
use protocol::id::{CommentId, MessageId, ReplyId, StringoutId, UserId, VideoId};
use protocol::review_link::Decision;
use protocol::role::{Concern, MailChoice};
use protocol::time::{Span, Timestamp};

use super::NotifyRecord;
use crate::Catalog;
use crate::access::caller::{AuthorId, Principal};
use crate::context::Context;
use crate::outcome::{Effect, Rejection, Reply};
use crate::playback::Secret;

/// Maximum number of notifications in one email. Beyond it, the oldest are dropped.
pub(super) const NOTICES_MAX: usize = 100;
/// Notifications within this time of the first one are batched into the same email.
const BATCH_WINDOW: Span = Span::from_secs(600);
const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;

/// A notification for one user. Its texts are looked up when it is sent, because they may have been
/// edited or deleted by then.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct Notice {
    pub id: MessageId,
    pub user: UserId,
    pub at: Timestamp,
    pub reason: Concern,
    pub video: VideoId,
    /// Name of the user or guest who caused it; may be empty.
    pub author: String,
    pub subject: NoticeSubject,
}

/// The subject of a notification. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum NoticeSubject {
    Comment(CommentId) = 0,
    Reply(ReplyId) = 1,
    Approval(Decision) = 2,
    /// A request to review the video. It has no text.
    ApprovalRequest = 3,
    /// A decision on a string-out. The notification's video is its first source.
    #[since(4)]
    StringoutApproval(StringoutId, Decision) = 4,
}

impl NoticeSubject {
    pub const fn decision(self) -> Option<Decision> {
        match self {
            Self::Approval(decision) | Self::StringoutApproval(_, decision) => Some(decision),
            Self::Comment(_) | Self::Reply(_) | Self::ApprovalRequest => None,
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct MailTables {
    /// Whether the cluster can send email. If not, nothing is queued.
    pub(super) is_on: bool,
    /// Signs unsubscribe links. It never changes, because links in old emails must keep working.
    pub(super) key: Option<Secret>,
    /// Email preferences of the users who have set one.
    pub(super) choices: BTreeMap<UserId, MailChoice>,
    /// The notifications queued for each user's next email, oldest first.
    pub(super) notices: BTreeMap<UserId, Vec<Arc<Notice>>>,
}

impl MailTables {
    pub(super) fn records(&self) -> impl Iterator<Item = NotifyRecord> {
        let is_on = self.is_on;
        let key = self.key.map(|key| NotifyRecord::Mail { is_on, key });
        let choices = self.choices.iter();
        let choices = choices.map(|(&user, &choice)| NotifyRecord::MailChoice { user, choice });
        let notices = self.notices.values().flatten();
        let notices = notices.map(|notice| NotifyRecord::Notice(Box::new((**notice).clone())));
        key.into_iter().chain(choices).chain(notices)
    }
}

impl Catalog {
    pub fn has_mail(&self) -> bool {
        self.notify.mail.is_on
    }

    /// The key that signs unsubscribe links; `None` if email has never been enabled.
    pub fn mail_key(&self) -> Option<&Secret> {
        self.notify.mail.key.as_ref()
    }

    pub fn mail_choice(&self, user: UserId) -> MailChoice {
        let choice = self.notify.mail.choices.get(&user);
        choice.copied().unwrap_or_default()
    }

    /// Each user's next email, with its due time and notifications. Daily digests are due at `hour`
    /// UTC.
    pub fn mails(&self, hour: u8) -> impl Iterator<Item = (UserId, Timestamp, &[Arc<Notice>])> {
        let waiting = self.notify.mail.notices.iter();
        waiting.filter_map(move |(user, notices)| {
            let first = notices.first()?.at;
            let due = match self.mail_choice(*user) {
                MailChoice::Soon => first + BATCH_WINDOW,
                MailChoice::Daily => next_digest(first, hour),
                MailChoice::Never => return None,
            };
            Some((*user, due, notices.as_slice()))
        })
    }

    /// Enables or disables email. `key` is stored only if there is no key yet.
    pub(super) fn set_mail(&mut self, is_on: bool, key: Secret) -> Reply {
        let mail = &mut self.notify.mail;
        if mail.is_on == is_on {
            return Reply::Already;
        }
        mail.is_on = is_on;
        mail.key.get_or_insert(key);
        mail.notices.clear();
        self.notify.alerts.unmailed.clear();
        Reply::Done
    }

    pub(super) fn choose_mail(
        &mut self,
        user: UserId,
        choice: MailChoice,
    ) -> Result<Reply, Rejection> {
        if self.user(user).is_none() {
            return Err(Rejection::not_found(format!("user {user}")));
        }
        if self.mail_choice(user) == choice {
            return Ok(Reply::Already);
        }
        let mail = &mut self.notify.mail;
        mail.choices.insert(user, choice);
        if choice == MailChoice::Never {
            mail.notices.remove(&user);
        }
        Ok(Reply::Done)
    }

    /// Removes the notifications that have been emailed, up to and including `last`.
    pub(super) fn mailed(&mut self, user: UserId, last: MessageId) -> Reply {
        let Some(notices) = self.notify.mail.notices.get_mut(&user) else {
            return Reply::Already;
        };
        let Some(index) = notices.iter().position(|notice| notice.id == last) else {
            return Reply::Already;
        };
        notices.drain(..=index);
        if notices.is_empty() {
            self.notify.mail.notices.remove(&user);
        }
        Reply::Done
    }

    /// Removes the preference and the queued notifications of a removed user.
    pub(crate) fn forget_mail_of(&mut self, user: UserId) {
        self.notify.mail.choices.remove(&user);
        self.notify.mail.notices.remove(&user);
    }

    /// Drops all queued notifications after a restore from a backup. Sending them is up to the
    /// cluster that the backup came from.
    pub(crate) fn drop_notices(&mut self) {
        self.notify.mail.notices.clear();
        self.notify.alerts.unmailed.clear();
    }

    /// Notifies the users affected by a comment, reply or approval. Their permission to see it is
    /// checked again when the email is sent.
    pub(crate) fn notify_users(
        &mut self,
        context: &mut Context,
        video: VideoId,
        author: &str,
        subject: NoticeSubject,
    ) {
        if !self.has_users() {
            return;
        }
        for (user, reason) in self.recipients(context, video, subject) {
            self.notify_user(context, video, author, subject, (user, reason));
        }
    }

    /// Notifies users that a video is waiting for their approval.
    pub(crate) fn notify_reviewers(
        &mut self,
        context: &mut Context,
        video: VideoId,
        users: impl IntoIterator<Item = UserId>,
    ) {
        let author = self.caller_name(context);
        for user in users {
            let recipient = (user, Concern::ApprovalRequest);
            self.notify_user(
                context,
                video,
                &author,
                NoticeSubject::ApprovalRequest,
                recipient,
            );
        }
    }

    fn notify_user(
        &mut self,
        context: &mut Context,
        video: VideoId,
        author: &str,
        subject: NoticeSubject,
        (user, reason): (UserId, Concern),
    ) {
        if Some(user) == self.calling_user(context) {
            return;
        }
        let notice = Notice {
            id: context.message_id(),
            user,
            at: context.at,
            reason,
            video,
            author: author.to_owned(),
            subject,
        };
        context.wake(Effect::Notification(Box::new(notice.clone())));
        if self.has_mail() && self.mail_choice(user) != MailChoice::Never {
            let notices = self.notify.mail.notices.entry(user).or_default();
            notices.push(Arc::new(notice));
            if notices.len() > NOTICES_MAX {
                notices.remove(0);
            }
        }
    }

    /// The users to notify, each with the strongest reason that applies.
    fn recipients(
        &self,
        context: &Context,
        video: VideoId,
        subject: NoticeSubject,
    ) -> BTreeMap<UserId, Concern> {
        let Some(project) = self.video(video).map(|video| video.project) else {
            return BTreeMap::new();
        };
        let mut recipients = BTreeMap::new();
        if let Some(Principal::Guest { review_link, .. }) = context.by.map(|by| by.who) {
            let maker = self
                .review_link(review_link)
                .and_then(|review_link| review_link.created_by);
            recipients.extend(maker.map(|user| (user, Concern::Guest)));
        }
        if let NoticeSubject::Reply(reply) = subject
            && let Some(reply) = self.reply(reply)
        {
            let first_author = self.comment(reply.comment).and_then(|comment| comment.by);
            let replies = self.replies_of_comment(reply.comment);
            let authors = replies.filter_map(|reply| reply.by).chain(first_author);
            let users = authors.filter_map(|author| match author {
                AuthorId::User(user) => Some((user, Concern::Replied)),
                AuthorId::Guest(_) | AuthorId::Token(_) => None,
            });
            recipients.extend(users);
        }
        let mentioned = self.mentioned(self.text_of(subject).unwrap_or_default(), project);
        let mentioned = mentioned.into_iter();
        recipients.extend(mentioned.map(|user| (user, Concern::Mentioned)));
        recipients.retain(|user, _| {
            let user = self.user(*user);
            user.is_some_and(|user| self.can_watch(user, project))
        });
        recipients
    }

    /// The comment thread that a notification refers to; `None` if it was deleted or there is none.
    pub fn comment_of(&self, subject: NoticeSubject) -> Option<CommentId> {
        match subject {
            NoticeSubject::Comment(comment) => self.comment(comment).map(|comment| comment.id),
            NoticeSubject::Reply(reply) => self.reply(reply).map(|reply| reply.comment),
            NoticeSubject::Approval(_)
            | NoticeSubject::ApprovalRequest
            | NoticeSubject::StringoutApproval(..) => None,
        }
    }

    /// The current text of the comment or reply; `None` if it was deleted or there is none.
    pub fn text_of(&self, subject: NoticeSubject) -> Option<&str> {
        match subject {
            NoticeSubject::Comment(comment) => {
                self.comment(comment).map(|comment| comment.text.as_str())
            }
            NoticeSubject::Reply(reply) => self.reply(reply).map(|reply| reply.text.as_str()),
            NoticeSubject::Approval(_)
            | NoticeSubject::ApprovalRequest
            | NoticeSubject::StringoutApproval(..) => None,
        }
    }
}

/// The first time after `at` that is `hour` o'clock UTC.
fn next_digest(at: Timestamp, hour: u8) -> Timestamp {
    let offset = i64::from(hour) * HOUR_MS;
    let days = (at.as_millis() - offset).div_euclid(DAY_MS) + 1;
    Timestamp::from_millis(days * DAY_MS + offset)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digests_are_sent_at_their_hour() {
        let at = |hours: i64| Timestamp::from_millis(hours * HOUR_MS);
        assert_eq!(next_digest(at(5), 6), at(6));
        assert_eq!(next_digest(at(6), 6), at(30));
        assert_eq!(next_digest(at(23), 6), at(30));
        assert_eq!(next_digest(at(23), 0), at(24));
    }
}
