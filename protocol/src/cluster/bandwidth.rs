//! Pure: the protocol with which the nodes of a site share its bandwidth limit.

use crate::Record;

/// Priority of traffic on a limited link, highest first.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum Class {
    /// Data that a viewer is waiting for.
    Viewer = 0,
    /// Rendered files, and ranges of originals for renders.
    #[default]
    Proxy = 1,
    /// Copies of originals.
    Original = 2,
}

/// Direction of traffic, seen from the site. Each direction has its own token bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Direction {
    In = 0,
    Out = 1,
}

/// Asks the node that runs the site's token buckets for credit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Request {
    pub direction: Direction,
    pub class: Class,
    /// A request for 0 bytes checks that the node is reachable.
    pub bytes: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Response {
    Granted = 0,
    /// Other traffic is using the link; repeat the request.
    Busy = 1,
}
