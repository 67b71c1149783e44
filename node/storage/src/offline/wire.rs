//! Pure: the messages with which nodes exchange their pending items.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::upload::offline::{File, Item, ItemId};
use protocol::Record;
use protocol::id::BlobHash;

/// Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Request {
    Update(Update),
    /// Asks whether the node has any items of its own.
    Probe,
    /// Asks the node to copy and verify the original, and to store the record.
    Copy(Box<File>),
    /// Asks the node to copy the new frame list of an image sequence from the sender.
    CopyList {
        blob: BlobHash,
        size_bytes: u64,
    },
}

/// One page of changes to the sender's own items.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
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
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Response {
    Done,
    /// The update was out of sequence, or the copy failed.
    Failed,
    /// The node has no items of its own; `applied` is as in [`Update`].
    NoItems {
        applied: u64,
    },
}

#[cfg(test)]
mod tests {
    use protocol::record::{Decode, Encode};
    use std::fmt::Debug;

    use protocol::codec;
    use protocol::format_level::FormatLevel;
    use testkit::golden::Golden;
    use testkit::world::{offline_file, video_id};

    use super::*;

    const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/offline/golden");
    /// The hash of an empty file, for the format levels that add no message.
    const EMPTY: &str = "af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262";
    const LEVEL_3: &str = "eb13eda6e3da4cf99a41eeac662598d8b5ddc242f1d9087b5a2d325aa94c903d";
    const LEVEL_5: &str = "8a7be08ff37753f3d207c779d07e1a2da4eabaf91d3b7fb5afc0e4bbca82ae79";

    fn requests() -> Vec<Request> {
        let update = Update {
            sequence: 300,
            changed: vec![Item::File(offline_file(1))],
            removed: vec![ItemId::File(video_id(2))],
            is_last: true,
            applied: 70_000,
        };
        let copy = Request::Copy(Box::new(offline_file(3)));
        let copy_list = Request::CopyList {
            blob: BlobHash::of(b"list"),
            size_bytes: 70_000,
        };
        vec![Request::Update(update), Request::Probe, copy, copy_list]
    }

    fn responses() -> Vec<Response> {
        let no_items = Response::NoItems { applied: 70_000 };
        vec![Response::Done, Response::Failed, no_items]
    }

    /// Changes each byte of `sample` in turn. The result must be an error, or survive a round trip.
    fn check_damaged<T: Encode + Decode<()> + PartialEq + Debug>(sample: &T) {
        let intact = codec::encode_at(FormatLevel::THIRD, sample).unwrap();
        for at in 1..intact.len() {
            assert!(codec::decode::<T>(&intact[..at]).is_err());
            for bits in [0x01, 0x80, 0xfc, 0xfd, 0xff] {
                let mut bytes = intact.clone();
                bytes[at] ^= bits;
                if let Ok(value) = codec::decode::<T>(&bytes) {
                    let again = codec::encode_at(FormatLevel::THIRD, &value).unwrap();
                    assert_eq!(codec::decode::<T>(&again).unwrap(), value);
                }
            }
        }
    }

    #[test]
    fn the_bytes_of_messages_never_change() {
        let mut golden = Golden::read(FOLDER);
        golden.check_since(3, "offline_requests", &requests());
        golden.check_since(3, "offline_responses", &responses());
        golden.finish(&[EMPTY, EMPTY, LEVEL_3, EMPTY, LEVEL_5, EMPTY]);
    }

    #[test]
    fn damaged_messages_never_cause_a_panic() {
        requests().iter().for_each(check_damaged);
        responses().iter().for_each(check_damaged);
    }
}
