//! The topics that an event stream can subscribe to.
//!
//! A render farm changes hundreds of jobs and nodes every second, and few clients need those
//! events.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// A group of events.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Topic {
    /// Videos and everything that belongs to them, except their jobs.
    Library,
    Jobs,
    Nodes,
}

impl Topic {
    const ALL: [Self; 3] = [Self::Library, Self::Jobs, Self::Nodes];

    const fn name(self) -> &'static str {
        match self {
            Self::Library => "library",
            Self::Jobs => "jobs",
            Self::Nodes => "nodes",
        }
    }

    /// Parses a comma-separated list of topics; `None` selects all. Unknown names are ignored,
    /// since they may come from a newer client.
    pub(super) fn named(list: Option<&str>) -> Vec<Self> {
        let is_named = |topic: &Self| {
            list.is_none_or(|list| list.split(',').any(|name| name.trim() == topic.name()))
        };
        Self::ALL.into_iter().filter(is_named).collect()
    }
}

/// Number of open streams with each topic; cheap to clone.
#[derive(Debug, Clone, Default)]
pub(super) struct Subscribers(Arc<[AtomicU64; Topic::ALL.len()]>);

impl Subscribers {
    pub(super) fn of(&self, topic: Topic) -> u64 {
        self.counter(topic).load(Ordering::SeqCst)
    }

    pub(super) fn add(&self, topics: Vec<Topic>) -> Subscription {
        for topic in &topics {
            self.counter(*topic).fetch_add(1, Ordering::SeqCst);
        }
        let subscribers = self.clone();
        Subscription {
            subscribers,
            topics,
        }
    }

    fn counter(&self, topic: Topic) -> &AtomicU64 {
        &self.0[topic as usize]
    }
}

/// The topics of one stream. It counts as a subscriber to them until it is dropped.
#[derive(Debug)]
pub(super) struct Subscription {
    subscribers: Subscribers,
    topics: Vec<Topic>,
}

impl Subscription {
    /// Events without a topic are for all streams.
    pub(super) fn includes(&self, topic: Option<Topic>) -> bool {
        topic.is_none_or(|topic| self.topics.contains(&topic))
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        for topic in &self.topics {
            let counter = self.subscribers.counter(*topic);
            counter.fetch_sub(1, Ordering::SeqCst);
        }
    }
}
