//! Moves results and job logs from pool workers, which keep nothing, to nodes that can publish.

mod limits;
mod order;
mod pacing;
mod receiver;
mod sender;
#[cfg(test)]
mod tests;

use std::time::Duration;

pub(crate) use self::receiver::Inbox;
pub use self::receiver::Receiver;
pub(crate) use self::sender::Outcome;
pub use self::sender::Sender;

/// Files are read, sent and written in blocks of this size.
const BLOCK_BYTES: usize = 256 << 10;
/// Time limit for one block or message. It frees the slot of a stalled transfer; the connection
/// notices a dead or frozen peer much sooner.
const BLOCK_WITHIN: Duration = Duration::from_secs(10);

/// The length of the next block when `left_bytes` remain.
fn block_len(left_bytes: u64) -> usize {
    usize::try_from(left_bytes).map_or(BLOCK_BYTES, |left| left.min(BLOCK_BYTES))
}
