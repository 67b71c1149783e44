//! Type configuration for openraft: commands, replies, nodes and ids.

use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

use protocol::Record;
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::time::Timestamp;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use catalog::{Rejection, Reply};

use super::storage::snapshots::SnapshotFile;

openraft::declare_raft_types!(
    /// Raft types of this cluster.
    pub TypeConfig:
        D = Batch,
        R = Replies,
);

pub type LeaderId = openraft::impls::leader_id_adv::LeaderId<u64, u64>;
pub type LogId = openraft::alias::LogIdOf<TypeConfig>;
pub type Vote = openraft::alias::VoteOf<TypeConfig>;
pub type Entry = openraft::alias::EntryOf<TypeConfig>;
pub type Membership = openraft::Membership<u64, openraft::BasicNode>;
pub type StoredMembership = openraft::alias::StoredMembershipOf<TypeConfig>;
pub type SnapshotMeta = openraft::alias::SnapshotMetaOf<TypeConfig>;
pub type Snapshot = openraft::alias::SnapshotOf<TypeConfig, SnapshotFile>;
pub type Raft = openraft::Raft<TypeConfig, super::state_machine::Machine>;

/// Contents of one log entry: the encoded commands of several proposers, and the time of the
/// proposal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Batch {
    /// The time of the proposal, as set by the leader. It is never earlier than that of the
    /// previous entry.
    pub at: Timestamp,
    /// Each is a [`Request`](catalog::Request) encoded by [`protocol::codec`], and stays encoded
    /// until it is applied.
    pub commands: Commands,
}

/// Encoded commands, shared because openraft copies an entry at every step.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Commands(Arc<Vec<Vec<u8>>>);

impl From<Vec<Vec<u8>>> for Commands {
    fn from(commands: Vec<Vec<u8>>) -> Self {
        Self(Arc::new(commands))
    }
}

impl Deref for Commands {
    type Target = [Vec<u8>];

    fn deref(&self) -> &[Vec<u8>] {
        &self.0
    }
}

impl Serialize for Commands {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.as_slice().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Commands {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::<Vec<u8>>::deserialize(deserializer).map(Self::from)
    }
}

impl fmt::Display for Batch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} commands at {}", self.commands.len(), self.at)
    }
}

/// Replies to the commands of one entry, in order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Replies(pub Vec<Result<Reply, Rejection>>);

// openraft requires replies to implement serde's traits, but Reelmesh only ever encodes them with
// its own codec.
impl Serialize for Replies {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let bytes =
            codec::encode_at(FormatLevel::NEWEST, &self.0).map_err(serde::ser::Error::custom)?;
        bytes.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Replies {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = Vec::<u8>::deserialize(deserializer)?;
        codec::decode(&bytes)
            .map(Self)
            .map_err(serde::de::Error::custom)
    }
}
