//! Pure: the messages with which nodes exchange their pending items.

use bincode::{Decode, Encode};
use catalog::upload::offline::{File, Item, ItemId};

/// Append only.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub enum Request {
    Update(Update),
    /// Asks whether the node has any items of its own.
    Probe,
    /// Asks the node to copy and verify the original, and to store the record.
    Copy(Box<File>),
}

/// One page of changes to the sender's own items.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Update {
    /// Counts the updates. Number 0 starts a listing of all items.
    pub sequence: u64,
    pub changed: Vec<Item>,
    pub removed: Vec<ItemId>,
    /// Whether the receiver now has all changes.
    pub is_last: bool,
    /// A log index that includes the import of every item that the sender has removed.
    pub applied: u64,
}

/// Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub enum Response {
    Done,
    /// The update was out of sequence, or the copy failed.
    Failed,
    /// The node has no items of its own; `applied` is as in [`Update`].
    NoItems {
        applied: u64,
    },
}
