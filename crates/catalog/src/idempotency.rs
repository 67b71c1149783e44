//! Pure: idempotency keys, which make a repeated client request take effect only once.
//!
//! Sessions do the same for requests from nodes. Unlike a session, a key also works if the client
//! retries at another node. One client request can consist of several numbered commands.

use std::collections::BTreeMap;

use protocol::Record;
use protocol::id::BlobHash;
use protocol::time::{Span, Timestamp};

use super::Catalog;
use super::outcome::{Outcome, Rejection, Reply};

/// Maximum number of stored keys; the oldest are dropped first.
const KEYS_MAX: usize = 20_000;
/// Lifetime of a key; clients do not retry after that.
const KEPT: Span = Span::from_secs(24 * 3600);
/// Maximum number of stored replies per request. From format level 4, a request has only one.
const COMMANDS_MAX: usize = 16;

/// The idempotency key of a client request, and the position of one command within that request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct IdempotencyKey {
    /// Hash of the key and the client's token.
    pub key: BlobHash,
    /// Hash of the whole request, to detect a key reused for a different request.
    pub request: BlobHash,
    /// Index of the command within the request.
    pub number: u16,
}

/// The stored replies of a request.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct StoredReplies {
    pub key: BlobHash,
    pub request: BlobHash,
    pub at: Timestamp,
    pub replies: BTreeMap<u16, Result<Reply, Rejection>>,
}

impl Catalog {
    /// The stored replies of the request made with `key`, if it changed anything.
    pub fn stored_replies(&self, key: &BlobHash) -> Option<&StoredReplies> {
        self.stored_replies.get(key)
    }

    /// The stored outcome of a repeated command, or a refusal if the key belongs to another
    /// request.
    pub fn stored_outcome(&self, once: &IdempotencyKey) -> Option<Outcome> {
        let stored = self.stored_replies.get(&once.key)?;
        if stored.request != once.request {
            return Some(Outcome::refused(Rejection::KeyReused));
        }
        stored.replies.get(&once.number).map(|reply| Outcome {
            reply: reply.clone(),
            effects: Vec::new(),
        })
    }

    /// Stores the reply to a command under its idempotency key. Refusals are not stored, because a
    /// retry may succeed.
    pub(super) fn store_keyed_reply(
        &mut self,
        once: &IdempotencyKey,
        reply: &Result<Reply, Rejection>,
    ) {
        if reply.is_err() {
            return;
        }
        if !self.stored_replies.contains_key(&once.key) {
            self.expire_keys();
        }
        let at = self.at;
        let stored = self
            .stored_replies
            .entry(once.key)
            .or_insert_with(|| StoredReplies {
                key: once.key,
                request: once.request,
                at,
                replies: BTreeMap::new(),
            });
        if stored.replies.len() < COMMANDS_MAX {
            stored.replies.insert(once.number, reply.clone());
        }
        self.index.stored_replies.insert((stored.at, once.key));
    }

    /// Drops expired keys, and the oldest ones above the limit.
    fn expire_keys(&mut self) {
        while let Some(&(at, key)) = self.index.stored_replies.first()
            && (at + KEPT <= self.at || self.stored_replies.len() >= KEYS_MAX)
        {
            self.index.stored_replies.pop_first();
            self.stored_replies.remove(&key);
        }
    }

    pub(super) fn load_stored_replies(&mut self, stored: StoredReplies) {
        self.index.stored_replies.insert((stored.at, stored.key));
        self.stored_replies.insert(stored.key, stored);
    }
}

#[cfg(test)]
mod tests {
    use protocol::id::BinId;

    use super::super::outcome::Stamp;
    use super::super::review::ReviewCommand;
    use super::super::{Command, Request};
    use super::*;
    use crate::library::bins::CreateBin;

    fn bin(number: u64, name: &str) -> Command {
        Command::Review(ReviewCommand::CreateBin(CreateBin {
            bin: BinId::derived(Timestamp::default(), number, 0),
            name: name.to_owned(),
            ..Default::default()
        }))
    }

    fn ask(
        catalog: &mut Catalog,
        secs: i64,
        (key, request): (&str, &str),
        command: Command,
    ) -> Result<Reply, Rejection> {
        let stamp = Stamp::new(1, Timestamp::from_millis(secs * 1000));
        let once = Some(IdempotencyKey {
            key: BlobHash::of(key.as_bytes()),
            request: BlobHash::of(request.as_bytes()),
            number: 0,
        });
        let id = None;
        let by = None;
        let request = Request {
            id,
            once,
            by,
            command,
        };
        catalog.apply_once(stamp, request).reply
    }

    #[test]
    fn a_key_applies_once_and_belongs_to_one_request() {
        let mut catalog = Catalog::default();
        let made = ask(&mut catalog, 1, ("k", "a"), bin(1, "one"));
        assert!(made.is_ok());
        let remove = Command::Review(ReviewCommand::DeleteBin {
            bin: BinId::derived(Timestamp::default(), 1, 0),
        });
        assert!(ask(&mut catalog, 2, ("other", "b"), remove).is_ok());
        // The first request arrives again, delayed, through another node.
        assert_eq!(ask(&mut catalog, 3, ("k", "a"), bin(1, "one")), made);
        assert_eq!(
            catalog.bins().count(),
            0,
            "a repeated request has no effect"
        );
        let reused = ask(&mut catalog, 4, ("k", "c"), bin(2, "two"));
        assert_eq!(reused, Err(Rejection::KeyReused));
        let restored = Catalog::from_records(catalog.records());
        assert_eq!(restored, catalog);
    }

    #[test]
    fn refused_requests_can_be_retried_and_keys_expire() {
        let mut catalog = Catalog::default();
        assert!(ask(&mut catalog, 1, ("k", "a"), bin(1, "")).is_err());
        assert!(ask(&mut catalog, 2, ("k", "b"), bin(1, "one")).is_ok());
        let day = 24 * 3600;
        assert!(ask(&mut catalog, 2 + day, ("new", "b"), bin(2, "two")).is_ok());
        assert_eq!(catalog.stored_replies.len(), 1, "the first is forgotten");
        assert_eq!(catalog.index.stored_replies.len(), 1);
    }
}
