//! Pure: which guests see a comment, a reply or a drawing.
//!
//! A guest's feedback is *private*: only their own link shows it, unless the team shares its thread
//! with all links. The rule goes by the author, so it also holds for copies on new versions and after
//! a restore.

use imbl::OrdSet;
use protocol::id::{GuestId, ReviewLinkId};

use super::comment::{Comment, Reply, WITHDRAWN_TEXT};
use super::review_link::ReviewLink;
use crate::Catalog;
use crate::access::caller::{Actor, AuthorId, Principal};
use crate::context::Context;

/// Private guests and their links. An entry outlives its link, as the guest's comments do.
pub(super) type PrivateGuestTable = OrdSet<(GuestId, ReviewLinkId)>;

impl ReviewLink {
    pub fn has_stringouts(&self) -> bool {
        !self.options.stringouts.is_empty()
    }
}

impl Catalog {
    /// Whether the guests of `link` see a thread, provided that the link shows its frames.
    pub fn shares_thread(&self, link: &ReviewLink, thread: &Comment) -> bool {
        // The placeholder of a deleted comment would reveal that another link's guests replied.
        let has_only_hidden_replies = thread.text == WITHDRAWN_TEXT
            && self.has_shared_replies(thread.id)
            && !self
                .replies_of_comment(thread.id)
                .any(|reply| self.shares_reply(link, reply));

        thread.is_shared
            && self.shares_feedback_by(link, thread, thread.by)
            && !has_only_hidden_replies
    }

    /// Whether the guests of `link` see a reply, provided that they see its thread.
    pub fn shares_reply(&self, link: &ReviewLink, reply: &Reply) -> bool {
        reply.is_shared
            && self
                .comment(reply.comment)
                .is_some_and(|thread| self.shares_feedback_by(link, thread, reply.by))
    }

    /// False if the author is a guest of another link, unless all links show `thread`.
    pub fn shares_feedback_by(
        &self,
        link: &ReviewLink,
        thread: &Comment,
        author: Option<AuthorId>,
    ) -> bool {
        match author {
            Some(AuthorId::Guest(guest)) => thread.is_on_all_links || self.is_guest_of(link, guest),
            _ => true,
        }
    }

    /// Earlier format levels know most guests only by their visits.
    pub fn is_guest_of(&self, link: &ReviewLink, guest: GuestId) -> bool {
        self.reviews.private_guests.contains(&(guest, link.id))
            || self.visit(link.id, guest).is_some()
    }

    /// Hides the copies of `comment` on other versions from the guests who no longer see it.
    pub(super) fn hide_copies(&mut self, context: &mut Context, comment: &Comment) {
        for mut copy in self.other_copies(comment) {
            copy.is_shared &= comment.is_shared;
            copy.is_on_all_links &= comment.is_on_all_links;
            self.put_comment(context, copy);
        }
    }

    /// Hides the copies of `reply` on other versions.
    pub(super) fn hide_reply_copies(&mut self, context: &mut Context, reply: &Reply) {
        let threads = self.comment(reply.comment).map(|it| self.other_copies(it));
        let copies: Vec<Reply> = threads
            .iter()
            .flatten()
            .flat_map(|thread| self.replies_of_comment(thread.id))
            .filter(|it| (it.created_at, it.by) == (reply.created_at, reply.by))
            .cloned()
            .collect();

        for mut copy in copies {
            copy.is_shared = false;
            self.put_reply(context, copy);
        }
    }

    /// The original of a comment and all its copies, except for `comment` itself.
    fn other_copies(&self, comment: &Comment) -> Vec<Comment> {
        if !self.level.keeps_feedback_on_link() {
            return Vec::new();
        }

        let versions = self.versions(comment.video);
        let original = std::iter::successors(Some(comment), |it| self.comment(it.carried?.from))
            .take_while(|it| versions.contains(&it.video))
            .take(versions.len())
            .last();
        self.with_copies(original.unwrap_or(comment))
            .into_iter()
            .filter(|it| it.id != comment.id && it.by == comment.by)
            .cloned()
            .collect()
    }

    /// Records the link of a review command's caller, if they are a guest. Earlier format levels
    /// record only the guests of string-outs.
    pub(super) fn record_private_guest(&mut self, by: Option<Actor>) {
        // Browsers have one cookie per link. If a script uses its cookie on a second link, that link
        // must show the comments too.
        if self.level.records_private_guests()
            && let Some(Principal::Guest { review_link, guest }) = by.map(|by| by.who)
            && (self.level.keeps_feedback_on_link()
                || self
                    .review_link(review_link)
                    .is_some_and(ReviewLink::has_stringouts)
                || self.is_private_guest(guest))
        {
            self.reviews.private_guests.insert((guest, review_link));
        }
    }

    /// Records the private guests that earlier format levels know only by their visits.
    pub(crate) fn record_earlier_private_guests(&mut self) {
        let guests: Vec<_> = self
            .review_links()
            .filter(|link| link.has_stringouts())
            .flat_map(|link| self.visits(link.id))
            .map(|visit| (visit.guest, visit.review_link))
            .collect();
        for entry in guests {
            self.reviews.private_guests.insert(entry);
        }
    }

    fn is_private_guest(&self, guest: GuestId) -> bool {
        self.reviews
            .private_guests
            .range((guest, ReviewLinkId::LEAST)..)
            .next()
            .is_some_and(|(of, _)| *of == guest)
    }
}
