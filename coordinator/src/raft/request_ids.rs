//! Allocates the request ids with which the catalogue detects retried requests.
//!
//! Also tracks which requests still need a reply.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, RandomState};

use parking_lot::Mutex;
use protocol::id::NodeId;

use catalog::request_dedup::{RequestId, SessionId};

/// Allocates request ids for this process. The numbers are unique until the node restarts.
#[derive(Debug)]
pub(crate) struct RequestIds {
    session: SessionId,
    numbers: Mutex<Numbers>,
}

#[derive(Debug, Default)]
struct Numbers {
    next: u64,
    open: BTreeSet<u64>,
}

/// A request that is waiting for its reply. It is dropped when the reply arrives or the caller
/// gives up.
#[derive(Debug)]
pub(super) struct Open<'a> {
    asking: &'a RequestIds,
    pub(super) id: RequestId,
}

impl RequestIds {
    pub(super) fn new(node: NodeId) -> Self {
        Self {
            session: SessionId {
                node,
                start: RandomState::new().hash_one(node.0),
            },
            numbers: Mutex::default(),
        }
    }

    /// The random number of this process's session.
    pub(super) fn nonce(&self) -> u64 {
        self.session.start
    }

    pub(super) fn open(&self) -> Open<'_> {
        let mut numbers = self.numbers.lock();
        let number = numbers.next;
        numbers.next += 1;
        numbers.open.insert(number);
        let answered_below = numbers.open.first().copied().unwrap_or(number);
        Open {
            asking: self,
            id: RequestId {
                session: self.session,
                number,
                answered_below,
            },
        }
    }
}

impl Drop for Open<'_> {
    fn drop(&mut self) {
        let mut numbers = self.asking.numbers.lock();
        numbers.open.remove(&self.id.number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replies_are_needed_from_the_oldest_open_request_on() {
        let asking = RequestIds::new(NodeId(1));
        let (first, second) = (asking.open(), asking.open());
        assert_eq!((first.id.number, first.id.answered_below), (0, 0));
        assert_eq!((second.id.number, second.id.answered_below), (1, 0));
        drop(second);
        assert_eq!(asking.open().id.answered_below, 0);
        drop(first);
        let last = asking.open();
        assert_eq!((last.id.number, last.id.answered_below), (3, 3));
        assert_ne!(
            RequestIds::new(NodeId(1)).session,
            RequestIds::new(NodeId(1)).session
        );
    }
}
