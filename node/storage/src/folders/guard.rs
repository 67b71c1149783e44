//! Keeps a node from moving or deleting files in a folder that another node or role also uses.
//!
//! Each user of a private folder has a marker file in its subfolder [`OWNERS`]. Before a node deletes
//! a file or vouches for one, it makes sure that its own marker exists, and then lists the others.
//! Of two nodes that do this in one folder, at least the second sees the first. So a node can never
//! remove a file on the strength of another node's check of that same file.
//!
//! Locks would be simpler, but a share that is mounted with `nolock` grants them to every machine.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use parking_lot::Mutex;
use protocol::id::{BlobHash, ClusterId, NodeId};
use serde::{Deserialize, Serialize};
use tracing::info;
use uuid::Uuid;

use super::roster::{Roster, State};

/// The subfolder with the markers.
pub const OWNERS: &str = ".reelmesh-owners";

/// The number of polls for which a clone counts as running after it has overwritten the marker.
const CLONE_POLLS: u32 = 30;

/// Says whether files in one folder can be moved and deleted. The default always allows that. Cheap
/// to clone.
#[derive(Debug, Clone, Default)]
pub struct Guard {
    /// Why the folder overlaps with one that has another role.
    overlap: Arc<Mutex<Option<String>>>,
    marker: Option<Arc<Marker>>,
}

/// The node that writes a marker.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Owner {
    pub(super) cluster: ClusterId,
    pub(super) node: NodeId,
    pub(super) name: String,
}

/// The contents of a marker file.
#[derive(Debug, Serialize, Deserialize)]
struct Contents {
    owner: Owner,
    /// The folder's path on that node.
    path: String,
    /// Differs for each process, even for clones of one machine.
    run: Uuid,
    beat: u64,
}

/// This node's marker in one folder.
#[derive(Debug)]
struct Marker {
    folder: PathBuf,
    file_name: String,
    owner: Owner,
    run: Uuid,
    /// Held during IO, so that two threads don't write at once.
    writer: Mutex<Writer>,
    roster: Mutex<Roster>,
}

#[derive(Debug, Default)]
struct Writer {
    /// The number of writes so far.
    beat: u64,
    /// Counts down from the last time that a clone overwrote the marker.
    clone_polls: u32,
}

impl Guard {
    /// For a folder that several nodes use by design.
    pub(super) fn unmarked() -> Self {
        Self::default()
    }

    pub(super) fn with_marker(folder: &Path, owner: Owner) -> Self {
        // The name has no node ID, so that a node recognises its marker after a restore or a rejoin.
        let identity = format!("{}\n{}", owner.name, folder.display());
        let hash = BlobHash::of(identity.as_bytes()).to_string();

        Self {
            overlap: Arc::default(),
            marker: Some(Arc::new(Marker {
                folder: folder.to_owned(),
                file_name: format!("{}.json", &hash[..16]),
                owner,
                run: Uuid::now_v7(),
                writer: Mutex::default(),
                roster: Mutex::default(),
            })),
        }
    }

    /// Call this directly before moving or deleting files. Blocks on the disk, if the folder is a
    /// private one.
    ///
    /// # Errors
    /// The folder is or may be shared, or its markers can't be used.
    pub fn admit(&self) -> io::Result<()> {
        if let Some(overlap) = &*self.overlap.lock() {
            return Err(io::Error::other(overlap.clone()));
        }
        let Some(marker) = &self.marker else {
            return Ok(());
        };

        if marker.others()?.is_empty() && marker.writer.lock().clone_polls == 0 {
            return Ok(());
        }
        let folder = marker.folder.display();
        Err(io::Error::other(format!(
            "{folder} may be shared with another node"
        )))
    }

    /// The cluster's other nodes that use, or may use, this folder for the same role. Doesn't block.
    pub fn sharers(&self) -> Vec<NodeId> {
        let Some(marker) = &self.marker else {
            return Vec::new();
        };
        let has_same_role =
            |other: &Contents| Path::new(&other.path).file_name() == marker.folder.file_name();

        marker
            .roster
            .lock()
            .markers()
            .filter(|(_, state, _)| *state != State::Silent)
            .filter_map(|(.., bytes)| serde_json::from_slice(bytes).ok())
            .filter(has_same_role)
            .filter_map(|other| marker.peer_in(&other))
            .collect()
    }

    pub(super) fn set_overlap(&self, overlap: Option<String>) {
        *self.overlap.lock() = overlap;
    }

    /// Removes abandoned markers, and describes the folder's other user if it has one. The markers
    /// of `offline` members stay, because those nodes may come back to this folder. Blocks on the disk.
    pub(super) fn poll(&self, offline: &[NodeId]) -> io::Result<Option<String>> {
        self.marker
            .as_ref()
            .map_or(Ok(None), |marker| marker.poll(offline))
    }
}

impl Marker {
    fn poll(&self, offline: &[NodeId]) -> io::Result<Option<String>> {
        let folder = self.folder.display();
        let others = self.others()?;
        let mut problem = None;

        let mut writer = self.writer.lock();
        if !others.is_empty() {
            self.write(&mut writer)?;
        }
        if writer.clone_polls > 0 {
            writer.clone_polls -= 1;
            problem = Some(format!("a clone of this node also uses {folder}"));
        }
        drop(writer);

        let (mut users, mut abandoned) = (Vec::new(), Vec::new());
        let mut roster = self.roster.lock();
        roster.poll(others);
        for (name, state, bytes) in roster.markers() {
            let path = self.folder.join(OWNERS).join(name);
            let other = serde_json::from_slice::<Contents>(bytes).ok();
            let peer = other.as_ref().and_then(|other| self.peer_in(other));
            let is_offline = peer.is_some_and(|peer| offline.contains(&peer));

            match (state, other) {
                (State::Running, Some(Contents { owner, path, .. })) => {
                    users.push(format!("{path} on node {}", owner.name));
                }
                (State::Running, None) => users.push("used by another node".to_owned()),
                (State::Silent, Some(Contents { owner, .. })) if is_offline => {
                    problem.get_or_insert_with(|| format!(
                        "{folder} has the marker of node {}, which is offline. If that node doesn't use this folder, delete {}",
                        owner.name,
                        path.display()
                    ));
                }
                (State::Silent, _) => abandoned.push(path),
                (State::Undecided, _) => {}
            }
        }
        drop(roster);

        for path in abandoned {
            ignore_missing(fs::remove_file(&path))?;
            info!(path = %path.display(), "removed the marker of a node that doesn't use this folder");
        }

        if !users.is_empty() {
            problem = Some(format!("{folder} is also {}", users.join(" and ")));
        }
        Ok(problem)
    }

    /// Makes sure that the own marker exists, and then reads the others.
    fn others(&self) -> io::Result<BTreeMap<String, Vec<u8>>> {
        let owners = self.folder.join(OWNERS);
        self.renew()?;

        let mut others = BTreeMap::new();
        for entry in fs::read_dir(&owners)? {
            let path = entry?.path();
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            let is_marker = path.extension().is_some_and(|ending| ending == "json");

            // A marker that can't be read still shows another user.
            if is_marker && name != self.file_name {
                others.insert(name.into_owned(), fs::read(&path).unwrap_or_default());
            }
        }
        Ok(others)
    }

    fn renew(&self) -> io::Result<()> {
        let mut writer = self.writer.lock();
        let bytes = fs::read(self.path()).unwrap_or_default();
        let run = serde_json::from_slice::<Contents>(&bytes).map(|contents| contents.run);

        match run {
            Ok(run) if run == self.run => return Ok(()),
            // Before this process's first write, the marker is that of the previous one.
            Ok(_) if writer.beat > 0 => writer.clone_polls = CLONE_POLLS,
            _ => {}
        }
        self.write(&mut writer)
    }

    fn write(&self, writer: &mut Writer) -> io::Result<()> {
        let contents = Contents {
            owner: self.owner.clone(),
            path: self.folder.display().to_string(),
            run: self.run,
            beat: writer.beat + 1,
        };

        durable::create_dir_all(&self.folder.join(OWNERS), 0o777)?;
        durable::replace(&self.path(), &serde_json::to_vec(&contents)?, 0o666)?;
        writer.beat = contents.beat;
        Ok(())
    }

    fn path(&self) -> PathBuf {
        self.folder.join(OWNERS).join(&self.file_name)
    }

    /// The other node of this cluster that has written a marker.
    fn peer_in(&self, contents: &Contents) -> Option<NodeId> {
        let owner = &contents.owner;
        (owner.cluster == self.owner.cluster && owner.node != self.owner.node).then_some(owner.node)
    }
}

fn ignore_missing(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}
