//! Result folders: `scratch/` while a worker writes, `outbox/` once verified and durable.
//!
//! A folder is renamed into the outbox after all of its contents were synced, so a folder in the
//! outbox is always complete, unless it has a lower [`Durability`]. It stays there until it is
//! published. The scratch folder is disposable and is wiped at every start.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use catalog::command::UnitTotals;
use durable::sync;
use media::verify;
use parking_lot::Mutex;
use protocol::id::{GenerationId, JobId, NodeId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::media::manifest::Manifest;

/// The file in a delivered folder that holds the epoch of its attempt. No manifest can list it.
const EPOCH_FILE: &str = ".epoch";

/// The scratch and outbox folders. Both are in the data folder, and so on the same file system.
#[derive(Debug, Clone)]
pub struct Outbox {
    pub(crate) scratch: PathBuf,
    finished: PathBuf,
    /// Held while a delivery decides whether to replace a folder, and moves its own.
    moving: Arc<Mutex<()>>,
}

/// The result that is in the outbox after a delivery.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Delivery {
    pub totals: UnitTotals,
    /// False if the result of another attempt was kept.
    pub is_own: bool,
}

/// The parts of a result that are synced before it is reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Durability {
    Full,
    /// Only the contents of the media files, which a folder origin links to. This saves six syncs
    /// while a viewer waits. After a power failure, the publisher may report the unit as lost.
    MediaFiles,
}

impl Outbox {
    /// Creates the folders in `data_dir`, and deletes scratch files left by earlier runs.
    ///
    /// # Errors
    /// The disk fails.
    pub fn open(data_dir: &Path) -> io::Result<Self> {
        // Workers are given absolute paths.
        fs::create_dir_all(data_dir)?;
        let data_dir = data_dir.canonicalize()?;
        let outbox = Self {
            scratch: data_dir.join("scratch"),
            finished: data_dir.join("outbox"),
            moving: Arc::default(),
        };
        remove(&outbox.scratch)?;
        fs::create_dir_all(&outbox.scratch)?;
        fs::create_dir_all(&outbox.finished)?;
        sync(&data_dir)?;
        Ok(outbox)
    }

    /// Creates an empty scratch folder for one attempt.
    ///
    /// # Errors
    /// The disk fails.
    pub fn begin(&self, job: JobId, epoch: u32) -> io::Result<PathBuf> {
        self.create(&format!("{job}-{epoch}"))
    }

    /// Creates an empty scratch folder for a result that `worker` sends.
    ///
    /// # Errors
    /// The disk fails.
    pub fn begin_transfer(&self, job: JobId, worker: NodeId) -> io::Result<PathBuf> {
        self.create(&format!("{job}-from-{worker}"))
    }

    /// Creates an empty scratch folder for a unit that was rendered offline.
    ///
    /// # Errors
    /// The disk fails.
    pub fn begin_adoption(&self, generation: GenerationId, unit: Unit) -> io::Result<PathBuf> {
        self.create(&format!("{generation}-{unit}"))
    }

    fn create(&self, name: &str) -> io::Result<PathBuf> {
        let folder = self.scratch.join(name);
        remove(&folder)?;
        fs::create_dir_all(&folder)?;
        Ok(folder)
    }

    /// The outbox folder of a finished unit.
    pub fn unit(&self, generation: GenerationId, unit: Unit) -> PathBuf {
        self.generation(generation).join(unit.to_string())
    }

    /// Syncs the verified files in `folder` and moves them to the unit's outbox folder.
    ///
    /// This replaces only the result of an earlier epoch. Otherwise `folder` is left where it is,
    /// because the publisher may already be reading the result of a duplicate attempt.
    ///
    /// # Errors
    /// The disk fails. The folder is then intact, in either location.
    pub fn deliver(
        &self,
        folder: &Path,
        generation: GenerationId,
        unit: Unit,
        epoch: u32,
        durability: Durability,
    ) -> io::Result<Delivery> {
        let manifest = verify::read_manifest(folder).map_err(io::Error::other)?;
        let own = totals(&manifest);
        fs::write(folder.join(EPOCH_FILE), epoch.to_string())?;
        let is_full = durability == Durability::Full;
        let sync_folder = |path: &Path| if is_full { sync(path) } else { Ok(()) };
        if is_full {
            sync_tree(folder)?;
        } else {
            for object in manifest.objects() {
                sync(&folder.join(&object.name))?;
            }
        }
        let (shelf, to) = (self.generation(generation), self.unit(generation, unit));
        let old = folder.with_extension("old");
        remove(&old)?;
        let moving = self.moving.lock();
        if !shelf.exists() {
            fs::create_dir_all(&shelf)?;
            sync_folder(&self.finished)?;
        }
        let kept = delivered_since(&to, epoch);
        if kept.is_none() {
            if to.exists() {
                fs::rename(&to, &old)?;
            }
            fs::rename(folder, &to)?;
        }
        drop(moving);
        // Also sync for a kept result, whose own delivery may not have got this far yet.
        sync_folder(&shelf)?;
        remove(&old)?;
        Ok(Delivery {
            totals: kept.unwrap_or(own),
            is_own: kept.is_none(),
        })
    }

    /// Free disk space in bytes.
    ///
    /// # Errors
    /// The disk fails.
    pub fn free_bytes(&self) -> io::Result<u64> {
        let stat = rustix::fs::statvfs(&self.scratch)?;
        Ok(stat.f_bavail.saturating_mul(stat.f_frsize))
    }

    fn generation(&self, id: GenerationId) -> PathBuf {
        self.finished.join(id.to_string())
    }
}

/// The totals that the catalogue records.
pub(crate) fn totals(manifest: &Manifest) -> UnitTotals {
    let count = manifest.objects().count();
    let damage = manifest.damage.first().zip(manifest.damage.last());
    let number = |frame: u64| u32::try_from(frame).unwrap_or(u32::MAX);
    UnitTotals {
        objects: u32::try_from(count).unwrap_or(u32::MAX),
        size_bytes: manifest.size_bytes(),
        frames: manifest.frames.map_or(0, FrameRange::len),
        bad_frames: u32::try_from(manifest.bad_frames.len()).unwrap_or(u32::MAX),
        damage: damage.map(|(first, last)| (number(first.start), number(last.end.max(1) - 1))),
        path: manifest.path.unwrap_or_default(),
        method: manifest.method,
        ..Default::default()
    }
}

/// The totals of the result in `folder`, if it is readable and from `epoch` or a later one.
fn delivered_since(folder: &Path, epoch: u32) -> Option<UnitTotals> {
    let text = fs::read_to_string(folder.join(EPOCH_FILE)).ok()?;
    if text.parse::<u32>().ok()? < epoch {
        return None;
    }
    verify::read_manifest(folder).ok().as_ref().map(totals)
}

/// Removes a folder recursively, if it exists.
///
/// # Errors
/// The disk fails.
pub fn remove(folder: &Path) -> io::Result<()> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Syncs a tree: the files first, then the folders that contain them.
fn sync_tree(folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            sync_tree(&entry.path())?;
        } else {
            sync(&entry.path())?;
        }
    }
    sync(folder)
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::time::Timestamp;

    fn ids() -> (JobId, GenerationId) {
        let at = Timestamp::from_millis(1_700_000_000_000);
        (JobId::derived(at, 1, 0), GenerationId::derived(at, 2, 0))
    }

    /// Creates a scratch folder with the manifest of a result that has `frames` frames.
    fn rendered(outbox: &Outbox, epoch: u32, frames: u64) -> PathBuf {
        let folder = outbox.begin(ids().0, epoch).expect("made");
        let manifest = Manifest {
            frames: Some(FrameRange {
                start: 0,
                end: frames,
            }),
            ..Manifest::default()
        };
        let text = serde_json::to_vec(&manifest).expect("JSON");
        fs::write(folder.join(Manifest::FILE_NAME), text).expect("written");
        folder
    }

    #[test]
    fn a_result_replaces_only_that_of_an_earlier_epoch() {
        let data = tempfile::tempdir().expect("a folder");
        let (generation, unit) = (ids().1, Unit::Piece(0));
        for (epoch, frames, kept) in [(2, 10, 10), (2, 20, 10), (1, 30, 10), (3, 40, 40)] {
            // The rule also holds across restarts.
            let outbox = Outbox::open(data.path()).expect("made");
            let folder = rendered(&outbox, epoch, frames);
            let delivery = outbox.deliver(&folder, generation, unit, epoch, Durability::Full);
            let delivery = delivery.expect("delivered");
            assert_eq!(delivery.totals.frames, kept);
            assert_eq!(delivery.is_own, frames == kept);
            assert_eq!(folder.exists(), !delivery.is_own);
            let to = outbox.unit(generation, unit);
            assert!(to.ends_with(format!("outbox/{generation}/piece-0000")));
            let manifest = verify::read_manifest(&to).expect("there");
            assert_eq!(totals(&manifest), delivery.totals);
        }
    }

    #[test]
    fn scratch_does_not_survive_a_start() {
        let data = tempfile::tempdir().expect("a folder");
        let outbox = Outbox::open(data.path()).expect("made");
        let (job, generation) = ids();
        let half = outbox.begin(job, 1).expect("made");
        fs::write(half.join("half"), "x").expect("written");
        let whole = rendered(&outbox, 2, 1);
        outbox
            .deliver(
                &whole,
                generation,
                Unit::Audio(0),
                2,
                Durability::MediaFiles,
            )
            .expect("moved");
        let whole = outbox.unit(generation, Unit::Audio(0));
        Outbox::open(data.path()).expect("made again");
        assert!(!half.exists());
        assert!(whole.exists());
    }
}
