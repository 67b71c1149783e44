//! Result folders: `scratch/` while a worker writes, `outbox/` once verified and durable.
//!
//! A folder is renamed into the outbox after all of its contents were synced, so a folder in the
//! outbox is always complete. It stays there until it is published. The scratch folder is
//! disposable and is wiped at every start.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use protocol::id::{GenerationId, JobId};
use protocol::job::Unit;

/// The scratch and outbox folders. Both are in the data folder, and so on the same file system.
#[derive(Debug, Clone)]
pub struct Outbox {
    scratch: PathBuf,
    outbox: PathBuf,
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
            outbox: data_dir.join("outbox"),
        };
        remove(&outbox.scratch)?;
        fs::create_dir_all(&outbox.scratch)?;
        fs::create_dir_all(&outbox.outbox)?;
        sync(&data_dir)?;
        Ok(outbox)
    }

    /// Creates an empty scratch folder for one attempt.
    ///
    /// # Errors
    /// The disk fails.
    pub fn begin(&self, job: JobId, epoch: u32) -> io::Result<PathBuf> {
        let folder = self.scratch.join(format!("{job}-{epoch}"));
        remove(&folder)?;
        fs::create_dir(&folder)?;
        Ok(folder)
    }

    /// The outbox folder of a finished unit.
    pub fn unit(&self, generation: GenerationId, unit: Unit) -> PathBuf {
        self.generation(generation).join(unit.to_string())
    }

    /// Syncs the verified files in `folder` and moves them to the unit's outbox folder, replacing
    /// the result of any earlier attempt.
    ///
    /// # Errors
    /// The disk fails. The folder is then intact, in either location.
    pub fn deliver(
        &self,
        folder: &Path,
        generation: GenerationId,
        unit: Unit,
    ) -> io::Result<PathBuf> {
        sync_tree(folder)?;
        let shelf = self.generation(generation);
        if !shelf.exists() {
            fs::create_dir_all(&shelf)?;
            sync(&self.outbox)?;
        }
        let to = self.unit(generation, unit);
        if to.exists() {
            let old = folder.with_extension("old");
            remove(&old)?;
            fs::rename(&to, &old)?;
            remove(&old)?;
        }
        fs::rename(folder, &to)?;
        sync(&shelf)?;
        Ok(to)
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
        self.outbox.join(id.to_string())
    }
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

/// Syncs a file or a folder.
fn sync(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::time::Timestamp;

    fn ids() -> (JobId, GenerationId) {
        let at = Timestamp::from_millis(1_700_000_000_000);
        (JobId::derived(at, 1, 0), GenerationId::derived(at, 2, 0))
    }

    #[test]
    fn a_result_moves_whole_and_replaces_an_older_one() {
        let data = tempfile::tempdir().expect("a folder");
        let outbox = Outbox::open(data.path()).expect("made");
        let (job, generation) = ids();
        for text in ["first", "second"] {
            let folder = outbox.begin(job, 1).expect("made");
            fs::create_dir(folder.join("720p")).expect("made");
            fs::write(folder.join("720p/a"), text).expect("written");
            let to = outbox
                .deliver(&folder, generation, Unit::Piece(0))
                .expect("moved");
            assert!(to.ends_with(format!("outbox/{generation}/piece-0000")));
            assert_eq!(fs::read(to.join("720p/a")).expect("there"), text.as_bytes());
            assert!(!folder.exists());
        }
    }

    #[test]
    fn scratch_does_not_survive_a_start() {
        let data = tempfile::tempdir().expect("a folder");
        let outbox = Outbox::open(data.path()).expect("made");
        let (job, generation) = ids();
        let half = outbox.begin(job, 1).expect("made");
        fs::write(half.join("half"), "x").expect("written");
        let whole = outbox.begin(job, 2).expect("made");
        let whole = outbox
            .deliver(&whole, generation, Unit::Audio(0))
            .expect("moved");
        Outbox::open(data.path()).expect("made again");
        assert!(!half.exists());
        assert!(whole.exists());
    }
}
