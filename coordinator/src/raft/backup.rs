//! Backups: exports the catalogue to a file, and starts a new cluster from one.
//!
//! The file is a snapshot without a cluster or members. It keeps its log position, so that ids
//! derived from the log index are never reused.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::path::Path;

use futures::future::BoxFuture;
use futures::stream;
use openraft::BasicNode;
use openraft::storage::RaftStateMachine as _;
use protocol::format_level::FormatLevel;
use protocol::id::NodeId;
use tokio::task::spawn_blocking;

use catalog::cluster::format_level::RaiseLevel;
use catalog::{Catalog, Command, Stamp};

use super::error::OpenError;
use super::storage::snapshots::{self, Snapshots};
use super::types::{LeaderId, LogId, Membership, SnapshotMeta, StoredMembership};
use super::{Handle, Options, open_storage};
use crate::legacy::envelope;

/// A catalogue that was read from a file.
#[derive(Debug)]
pub struct Backup {
    pub catalog: Catalog,
    /// Log index of the newest entry that the backup includes.
    index: u64,
}

/// The on-disk state of a node that is not running.
#[derive(Debug)]
pub struct Stopped {
    pub backup: Backup,
    /// Nodes of its cluster, itself included, with their addresses.
    pub members: BTreeMap<NodeId, String>,
    /// The members that are voters.
    pub voters: BTreeSet<NodeId>,
}

impl Stopped {
    /// Reads the data folder of the node in `options`.
    ///
    /// The catalogue includes every entry of the log, even those that this node does not know to be
    /// committed. Only the other nodes could tell which are committed, and some may have been
    /// acknowledged.
    ///
    /// # Errors
    ///
    /// The folder is in use, damaged, or belongs to another node.
    async fn read(options: Options) -> Result<Self, OpenError> {
        let dir = options.dir.clone();
        let opened = spawn_blocking(move || open_storage(&options)).await;
        let opened = opened.map_err(|error| OpenError::Raft(error.to_string()))?;
        let (log, mut machine, _) = opened?;
        let applied = machine.applied().map(|id| id.index);
        let mut index = applied.unwrap_or(0);
        let entries = log.entries().into_iter();
        let entries: Vec<_> = entries
            // Without a snapshot, this includes entry 0, which has the first membership.
            .filter(|entry| Some(entry.log_id.index) > applied)
            .inspect(|entry| index = entry.log_id.index)
            .map(|entry| Ok((entry, None)))
            .collect();
        let read = machine.apply(stream::iter(entries)).await;
        read.map_err(OpenError::io("read", &dir))?;
        let (_, membership) = machine
            .applied_state()
            .await
            .map_err(OpenError::io("read", &dir))?;
        let membership = membership.membership();
        let stopped = Self {
            backup: Backup {
                catalog: machine.replica().read(Catalog::clone),
                index,
            },
            members: membership
                .nodes()
                .map(|(&id, node)| (NodeId(id), node.addr.clone()))
                .collect(),
            voters: membership.voter_ids().map(NodeId).collect(),
        };
        let closed = spawn_blocking(move || log.close()).await;
        closed.map_err(|error| OpenError::Raft(error.to_string()))?;
        Ok(stopped)
    }
}

impl Backup {
    /// Reads the catalogue and the cluster members from the data folder of a node that is not
    /// running.
    ///
    /// # Errors
    ///
    /// The folder is in use, damaged, or belongs to another node.
    pub fn of_stopped(options: Options) -> BoxFuture<'static, Result<Stopped, OpenError>> {
        Box::pin(async move { Stopped::read(options).await })
    }

    /// Copies the current catalogue of `handle`, as far as this node has applied it.
    pub fn of(handle: &Handle) -> Self {
        let catalog = handle.replica().read(Catalog::clone);
        // Read the index after copying the catalogue, so that the copy never contains entries
        // beyond it.
        let index = *handle.changes().borrow();
        Self { catalog, index }
    }

    /// Writes the backup to `file` and syncs it. Blocks.
    ///
    /// # Errors
    /// The disk fails.
    pub fn write(&self, file: &File) -> io::Result<()> {
        snapshots::write(file, &self.meta(Membership::default()), &self.catalog).map(drop)
    }

    /// Reads a backup and verifies it. Blocks.
    ///
    /// # Errors
    /// The file is missing, truncated, damaged, or not a backup. The kind is
    /// [`io::ErrorKind::Unsupported`] if a newer version wrote it.
    pub fn read(path: &Path) -> io::Result<Self> {
        let loaded = envelope::load(path).map_err(|error| {
            if snapshots::is_newer(&error) {
                io::Error::new(io::ErrorKind::Unsupported, error)
            } else {
                error
            }
        })?;
        Ok(Self {
            catalog: loaded.catalog,
            index: loaded.meta.last_log_id.map_or(0, |last| last.index),
        })
    }

    /// Whether the file starts like a backup of any version, even a damaged one. Blocks.
    pub fn has_signature(path: &Path) -> bool {
        let mut start = [0; snapshots::MAGIC.len()];
        let read =
            File::open(path).and_then(|mut file| io::Read::read_exact(&mut file, &mut start));
        read.is_ok() && start == *snapshots::MAGIC
    }

    /// Verifies a backup without loading it into memory. Blocks.
    ///
    /// # Errors
    /// The file is missing, truncated, damaged, or not a backup.
    pub fn verify(path: &Path) -> io::Result<()> {
        snapshots::verify(path)
    }

    /// Creates the initial snapshot for the node in `options`, which becomes the only member of a
    /// new cluster at its first start. There must be no log yet. Blocks.
    ///
    /// # Errors
    /// The disk fails.
    pub fn found(mut self, options: &Options) -> Result<(), OpenError> {
        self.migrate()?;
        let level = self.catalog.level();
        (options.promise)(level).map_err(OpenError::io("write", &options.dir))?;

        let me = options.node.0;
        let voters = BTreeSet::from([me]);
        let members = BTreeMap::from([(me, BasicNode::new(&options.address))]);
        let membership = Membership::new(vec![voters], members)
            .map_err(|error| OpenError::Raft(error.to_string()))?;
        let meta = self.meta(membership);
        let dir = options.dir.join("snap");
        let (snapshots, _) = Snapshots::open(&dir)?;
        let catalog = self
            .catalog
            .for_new_cluster()
            .restored_at((options.clock)());
        snapshots
            .write(&meta, &catalog)
            .map_err(OpenError::io("write", &dir))?;
        Ok(())
    }

    /// Applies the entries of a [migration](super::format_level::migration).
    fn migrate(&mut self) -> Result<(), OpenError> {
        let catalog = &mut self.catalog;
        while catalog.level() < FormatLevel::PREVIOUS {
            let raise = RaiseLevel {
                to: catalog.level().next(),
                nodes: catalog.permanent_members().map(|node| node.id).collect(),
            };
            self.index += 1;
            let stamp = Stamp::new(self.index, catalog.at());
            let reply = catalog.apply(stamp, Command::RaiseLevel(raise)).reply;
            reply.map_err(|error| OpenError::Raft(error.to_string()))?;
        }
        Ok(())
    }

    /// Builds the snapshot metadata. Uses term 0, so that the first leader's entries come after it.
    fn meta(&self, membership: Membership) -> SnapshotMeta {
        let last = LogId {
            leader_id: LeaderId {
                term: 0,
                node_id: 0,
            },
            index: self.index.max(1),
        };
        SnapshotMeta {
            last_log_id: Some(last),
            last_membership: StoredMembership::new(Some(last), membership),
        }
    }
}
