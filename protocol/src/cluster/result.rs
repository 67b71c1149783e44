//! Pure: messages with which a pool worker hands its results and job logs to another node.
//!
//! Each exchange uses one bidirectional stream, which starts with a [`Request`] frame. After
//! [`Reply::Ready`], the worker writes the manifest and then each file in the manifest's order,
//! without framing. The receiver ends the exchange with another [`Reply`]; it can send that early
//! and stop the stream.

use crate::Record;
use crate::failure::Failure;
use crate::id::{JobId, NodeId};
use crate::job::LogLine;

/// The first message on a stream. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Request {
    Offer(Offer) = 0,
    /// The whole log of the worker's attempt so far. It replaces the previous one.
    Log {
        job: JobId,
        lines: Vec<LogLine>,
    } = 1,
}

/// Offers the result of an attempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Offer {
    pub job: JobId,
    pub epoch: u32,
    pub manifest_bytes: u64,
    /// Total size of the files that the manifest lists.
    pub files_bytes: u64,
    /// Set if the worker has found no node that can publish. The receiver then keeps the result
    /// until the origin is available again.
    pub is_last_resort: bool,
}

/// Requests a job log over `alpn::LOG`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct LogQuery {
    pub job: JobId,
    /// The pool worker whose log the node has received; `None` for the node's own attempt.
    #[since(3)]
    pub worker: Option<NodeId>,
}

/// The receiver's response. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Reply {
    /// The worker can send the manifest and the files.
    Ready = 0,
    /// The job is finished, or the log is stored.
    Accepted = 1,
    /// The worker doesn't hold the job's lease.
    NoLease = 2,
    /// The result failed verification, which counts as a failed attempt.
    Invalid(Failure) = 3,
    /// The receiver is at its limit of concurrent transfers.
    Busy = 4,
    /// The receiver can't store or publish results, for the reason in this clause.
    Unavailable(String) = 5,
}
