//! Pure: worker pools, their reusable tokens, and the workers that are currently in them.
//!
//! A pool worker has a node record only while it runs. It holds no originals and no results, so
//! removing it loses nothing but the progress of its running jobs.

use std::collections::{BTreeMap, BTreeSet};

use bincode::{Decode, Encode};
use protocol::cluster::format_level::FormatLevels;
use protocol::id::{BlobHash, JobId, NodeId, ProjectId};
use protocol::time::Timestamp;

use crate::command::UnitTotals;

/// A group of workers with the same permissions.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Pool {
    pub name: String,
    pub site: String,
    /// The projects that it can render; `None` for all. A sealed project must also list the pool.
    pub projects: Option<BTreeSet<ProjectId>>,
    pub workers_max: Option<u32>,
    pub created_at: Timestamp,
    /// Its tokens, by the hash of their secret.
    pub tokens: BTreeMap<BlobHash, PoolToken>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct PoolToken {
    pub created_at: Timestamp,
    /// When it stops admitting workers. Workers that have joined stay.
    pub expires_at: Option<Timestamp>,
}

/// The membership of a running worker. Its node record has the rest.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct PoolWorker {
    pub node: NodeId,
    pub pool: String,
    /// Hash of the token that admitted it.
    pub token: BlobHash,
    /// Hash of its public key, by which a repeated join request is recognised.
    pub key: BlobHash,
    pub joined_at: Timestamp,
}

/// Changes to pools and their workers. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[repr(u8)]
pub enum PoolCommand {
    /// Adds a token, and creates the pool if it doesn't exist.
    CreateToken {
        pool: ChangePool,
        token: BlobHash,
        expires_at: Option<Timestamp>,
    } = 0,
    /// Removes a token and its workers. The pool and its limits stay.
    RevokeToken { pool: String, token: BlobHash } = 1,
    ChangePool(ChangePool) = 2,
    /// Removes a pool with its tokens and workers.
    RemovePool { pool: String } = 3,
    AdmitWorker(AdmitWorker) = 4,
    /// Deletes a worker's records and requeues its jobs.
    RemoveWorker { node: NodeId, why: Departure } = 5,
    AcceptResult(AcceptResult) = 6,
}

/// Changes a pool. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct ChangePool {
    pub name: String,
    pub site: Option<String>,
    /// An empty set removes the restriction.
    pub projects: Option<BTreeSet<ProjectId>>,
    /// Zero removes the limit.
    pub workers_max: Option<u32>,
}

/// Admits a worker with a pool token and assigns its node id.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct AdmitWorker {
    pub token: BlobHash,
    /// Hash of the worker's public key.
    pub key: BlobHash,
    /// Name of its machine, which need not be unique.
    pub host: String,
    pub levels: FormatLevels,
}

/// Why a worker is removed. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[repr(u8)]
pub enum Departure {
    /// It is shutting down. Its attempts don't count against their jobs.
    Left = 0,
    /// It stopped reporting. Its attempts count as lost, because a job may have killed it.
    Lost = 1,
}

/// Finishes a worker's job: `holder` has verified the result and stored it in its outbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct AcceptResult {
    pub job: JobId,
    pub epoch: u32,
    pub worker: NodeId,
    pub holder: NodeId,
    pub totals: UnitTotals,
}
