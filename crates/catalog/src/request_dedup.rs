//! Pure: sessions, which ensure that a node's repeated request is applied only once.
//!
//! Each proposer numbers the requests in its session, and each reply is stored until the proposer
//! confirms it. If the leader dies before it can answer, the retried request gets the original
//! reply.

use std::collections::BTreeMap;

use protocol::Record;
use protocol::id::NodeId;
use protocol::time::{Span, Timestamp};

use super::idempotency::IdempotencyKey;
use super::outcome::{Outcome, Rejection, Reply, Stamp};
use super::{Catalog, Command};
use crate::access::caller::Actor;

/// Maximum number of stored replies per session, which is more than a node has in flight at once.
/// Above the limit, the oldest are dropped as if the proposer had confirmed them.
const REPLIES_MAX: usize = 16 * 1024;
/// Maximum number of sessions; each start of a node opens one.
const SESSIONS_MAX: usize = 4 * 1024;
/// Lifetime of an idle session; nodes do not retry after that.
const IDLE_MAX: Span = Span::from_secs(3600);

/// A command with the keys used to detect retries.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Request {
    /// If `None`, the command is applied without checking for a retry.
    pub id: Option<RequestId>,
    /// Idempotency key of a client request, if any.
    pub once: Option<IdempotencyKey>,
    /// The caller; `None` if the node itself issued the command.
    #[since(2)]
    pub by: Option<Actor>,
    pub command: Command,
}

/// Identifies one request uniquely.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct RequestId {
    pub session: SessionId,
    /// Incremented with each request of the session.
    pub number: u64,
    /// The proposer has received, or no longer needs, the replies to all requests with a number
    /// below this one.
    pub answered_below: u64,
}

/// Identifies a session, which lasts from the start of a node's process until it exits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct SessionId {
    pub node: NodeId,
    /// Random number drawn at each start.
    pub start: u64,
}

/// The stored replies of a session.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Session {
    pub id: SessionId,
    pub last_at: Timestamp,
    pub answered_below: u64,
    pub replies: BTreeMap<u64, Result<Reply, Rejection>>,
}

impl Catalog {
    /// Applies `request`, or returns the stored reply if it has been applied before.
    pub fn apply_once(&mut self, stamp: Stamp, request: Request) -> Outcome {
        let Request {
            id,
            once,
            by,
            command,
        } = request;
        let Some(id) = id else {
            return self.apply_keyed(stamp, once, by, command);
        };
        if let Some(session) = self.sessions.get(&id.session) {
            if let Some(reply) = session.replies.get(&id.number) {
                return Outcome {
                    reply: reply.clone(),
                    effects: Vec::new(),
                };
            }
            if id.number < session.answered_below {
                return Outcome::refused(Rejection::Answered);
            }
        }
        let outcome = self.apply_keyed(stamp, once, by, command);
        // A late request must not bring back the session of a removed pool worker.
        let node = id.session.node;
        if !node.is_pool_worker() || self.pool_worker(node).is_some() {
            self.remember(id, outcome.reply.clone());
        }
        outcome
    }

    fn apply_keyed(
        &mut self,
        stamp: Stamp,
        once: Option<IdempotencyKey>,
        by: Option<Actor>,
        command: Command,
    ) -> Outcome {
        if let Some(before) = once.and_then(|once| self.stored_outcome(&once)) {
            return before;
        }

        let mut outcome = self.apply_by(stamp, by, command);
        // The reply is stored, and sent to other nodes.
        outcome.reply = outcome.reply.map_err(|why| why.for_level(self.level()));
        if let Some(once) = once {
            self.store_keyed_reply(&once, &outcome.reply);
        }
        outcome
    }

    pub(crate) fn forget_sessions_of(&mut self, node: NodeId) {
        self.sessions.retain(|id, _| id.node != node);
    }

    fn remember(&mut self, id: RequestId, reply: Result<Reply, Rejection>) {
        let at = self.at;
        if !self.sessions.contains_key(&id.session) {
            // A pool worker is one process. With more sessions, it could displace those of others.
            if id.session.node.is_pool_worker() {
                self.forget_sessions_of(id.session.node);
            }
            self.sessions
                .retain(|_, session| session.last_at + IDLE_MAX > at);
            if self.sessions.len() >= SESSIONS_MAX {
                let oldest = self.sessions.values().min_by_key(|session| session.last_at);
                if let Some(oldest) = oldest.map(|session| session.id) {
                    self.sessions.remove(&oldest);
                }
            }
        }
        let session = self.sessions.entry(id.session).or_insert_with(|| Session {
            id: id.session,
            last_at: at,
            answered_below: 0,
            replies: BTreeMap::new(),
        });
        session.last_at = at;
        session.replies.insert(id.number, reply);
        if session.answered_below < id.answered_below {
            session.answered_below = id.answered_below;
            session.replies = session.replies.split_off(&id.answered_below);
        }
        while session.replies.len() > REPLIES_MAX {
            if let Some((number, _)) = session.replies.pop_first() {
                session.answered_below = number + 1;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use protocol::id::{UploadId, VideoId};

    use super::*;
    use crate::command::RenameVideo;
    use crate::upload::OpenUpload;

    struct World {
        catalog: Catalog,
        index: u64,
    }

    fn upload(number: u64) -> Command {
        let at = Timestamp::from_millis(1);
        Command::OpenUpload(OpenUpload {
            upload: UploadId::derived(at, number, 1),
            video: video(number),
            filename: "a.mov".to_owned(),
            size_bytes: 1,
            node: NodeId(1),
            ..Default::default()
        })
    }

    fn video(number: u64) -> VideoId {
        VideoId::derived(Timestamp::from_millis(1), number, 2)
    }

    fn rename(filename: &str) -> Command {
        Command::RenameVideo(RenameVideo {
            video: video(1),
            filename: filename.to_owned(),
        })
    }

    const fn session(start: u64) -> SessionId {
        SessionId {
            node: NodeId(1),
            start,
        }
    }

    impl World {
        fn new() -> Self {
            let mut world = Self {
                catalog: Catalog::default(),
                index: 0,
            };
            let opened = world.ask(0, session(9), 0, 0, upload(1));
            assert!(opened.is_ok());
            world
        }

        fn ask(
            &mut self,
            secs: i64,
            session: SessionId,
            number: u64,
            answered_below: u64,
            command: Command,
        ) -> Result<Reply, Rejection> {
            self.index += 1;
            let stamp = Stamp::new(self.index, Timestamp::from_millis(secs * 1000));
            let id = Some(RequestId {
                session,
                number,
                answered_below,
            });
            let once = None;
            let by = None;
            let request = Request {
                id,
                once,
                by,
                command,
            };
            self.catalog.apply_once(stamp, request).reply
        }

        fn name(&self) -> &str {
            &self.catalog.video(video(1)).expect("there").filename
        }
    }

    /// The leader died between commit and reply; meanwhile another request changed the name.
    #[test]
    fn a_repeated_request_is_applied_once() {
        let mut world = World::new();
        assert_eq!(
            world.ask(1, session(1), 1, 1, rename("one")),
            Ok(Reply::Done)
        );
        assert_eq!(
            world.ask(1, session(2), 1, 1, rename("two")),
            Ok(Reply::Done)
        );
        assert_eq!(
            world.ask(1, session(1), 1, 1, rename("one")),
            Ok(Reply::Done)
        );
        assert_eq!(world.name(), "two");
        let refused = world.ask(1, session(1), 2, 1, rename(""));
        assert!(refused.is_err());
        assert_eq!(world.ask(1, session(1), 2, 1, rename("")), refused);
    }

    #[test]
    fn confirmed_replies_are_dropped() {
        let mut world = World::new();
        for (number, answered_below) in [(1, 1), (2, 1), (3, 3)] {
            let name = number.to_string();
            let done = world.ask(1, session(1), number, answered_below, rename(&name));
            assert_eq!(done, Ok(Reply::Done));
        }
        let kept = world.catalog.sessions.get(&session(1)).unwrap();
        assert_eq!(kept.replies.keys().collect::<Vec<_>>(), [&3]);
        // A delayed duplicate of the request.
        let late = world.ask(1, session(1), 2, 1, rename("2"));
        assert_eq!(late, Err(Rejection::Answered));
        assert_eq!(world.name(), "3");
    }

    #[test]
    fn stored_replies_and_sessions_are_limited() {
        let mut world = World::new();
        for number in 1..=REPLIES_MAX as u64 + 5 {
            drop(world.ask(1, session(1), number, 0, rename("x")));
        }
        let kept = world.catalog.sessions.get(&session(1)).unwrap();
        assert_eq!((kept.replies.len(), kept.answered_below), (REPLIES_MAX, 6));
        for start in 2..SESSIONS_MAX as u64 + 50 {
            drop(world.ask(2, session(start), 1, 0, rename("x")));
        }
        assert_eq!(world.catalog.sessions.len(), SESSIONS_MAX);
        drop(world.ask(2 + 3601, session(1), 1, 0, rename("x")));
        assert_eq!(world.catalog.sessions.len(), 1);
    }

    #[test]
    fn sessions_are_part_of_a_snapshot() {
        let mut world = World::new();
        assert!(world.ask(1, session(1), 1, 0, rename("one")).is_ok());
        let mut restored = World {
            catalog: Catalog::from_records(world.catalog.records()),
            index: world.index,
        };
        assert_eq!(restored.catalog, world.catalog);
        assert!(restored.ask(1, session(2), 1, 0, rename("two")).is_ok());
        assert!(restored.ask(1, session(1), 1, 0, rename("one")).is_ok());
        assert_eq!(restored.name(), "two");
    }
}
