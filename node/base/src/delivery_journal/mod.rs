//! The journals of a delivery folder, which record the files that the cluster wrote there.
//!
//! They are stored in the subfolder `.reelmesh`. Each node writes its own journal and reads all of
//! them. This is separate from the delivery service because watched folders also need it, to skip
//! delivered files.

#[cfg_attr(not(target_os = "linux"), path = "read_only_dir.rs")]
pub mod dir;
pub mod record;
#[cfg(target_os = "linux")]
mod write;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File as Disk;
use std::io::{self, BufRead as _, BufReader, Read as _, Seek as _, SeekFrom};

use serde::{Deserialize, Serialize};
use tracing::debug;

use dir::Dir;
use record::{Delivered, File};
#[cfg(target_os = "linux")]
pub use write::{claim, replace, unclaim};

/// Name of the folder with the journals.
pub const FOLDER: &str = ".reelmesh";

const JOURNAL: &str = ".jsonl";
const CLAIM: &str = ".writing";

/// Maximum length of a journal's header line.
const HEAD_MAX: u64 = 100;

/// Maximum length of any other line, and maximum size of a claim.
const LINE_MAX: u64 = 64 << 10;

/// The file that a node is writing. The claim is recorded before the first byte is written, so that
/// a crash can be cleaned up and other nodes pick other files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    pub path: String,
    /// Name of the temporary file beside it.
    pub temporary: String,
    /// Folders that are created for it, the outermost first.
    pub folders: Vec<String>,
    /// The journal entry that the file will get, without its modification time.
    pub file: File,
}

/// The merged state of all journals, as far as they have been read.
#[derive(Debug, Default)]
pub struct Journals {
    /// Nodes whose journals are ignored, so that their files count as foreign.
    ignored: BTreeSet<String>,
    read: BTreeMap<String, Position>,
    delivered: Delivered,
    /// Whether [`Self::catch_up`] has read entries that [`Self::refresh`] hasn't reported yet.
    has_unreported: bool,
}

/// The read position in one node's journal.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Position {
    /// The header line, which changes when the journal is compacted.
    head: String,
    offset: u64,
    lines: usize,
}

/// A journal that is about to be read.
struct Journal {
    node: String,
    file: Disk,
    head: String,
    size_bytes: u64,
}

impl Journals {
    pub fn without(ignored: BTreeSet<String>) -> Self {
        Self {
            ignored,
            ..Self::default()
        }
    }

    pub fn delivered(&self) -> &Delivered {
        &self.delivered
    }

    /// Reads new entries from all journals. Returns whether there were any.
    ///
    /// # Errors
    /// The folder cannot be read.
    pub fn refresh(&mut self, folder: &Dir) -> io::Result<bool> {
        let mut journals = Vec::new();
        for name in folder.names()? {
            let node = name.strip_suffix(JOURNAL);
            let Some(node) = node.filter(|node| !self.ignored.contains(*node)) else {
                continue;
            };
            let mut file = folder.read(&name)?;
            let head = head(&mut file)?;
            // Skip a journal that was just created and has no complete header yet.
            if head.is_empty() {
                continue;
            }
            journals.push(Journal {
                node: node.to_owned(),
                size_bytes: file.metadata()?.len(),
                file,
                head,
            });
        }
        let continues = self.read.iter().all(|(node, read)| {
            let mut journals = journals.iter();
            journals.any(|journal| {
                journal.node == *node
                    && journal.head == read.head
                    && journal.size_bytes >= read.offset
            })
        });
        let mut is_changed = !continues;
        if !continues {
            self.read.clear();
            self.delivered = Delivered::default();
        }
        for journal in journals {
            is_changed |= self.read_on(journal)?;
        }
        Ok(std::mem::take(&mut self.has_unreported) || is_changed)
    }

    /// Reads new entries like [`Self::refresh`], whose next call still reports them.
    ///
    /// # Errors
    /// The folder cannot be read.
    pub fn catch_up(&mut self, folder: &Dir) -> io::Result<()> {
        self.has_unreported = self.refresh(folder)?;
        Ok(())
    }

    fn read_on(&mut self, journal: Journal) -> io::Result<bool> {
        let Journal {
            node,
            mut file,
            head,
            size_bytes,
        } = journal;
        let start = head.len() as u64;
        let read = self.read.entry(node).or_insert(Position {
            head,
            offset: start,
            lines: 0,
        });
        if read.offset == size_bytes {
            return Ok(false);
        }
        file.seek(SeekFrom::Start(read.offset))?;
        let mut lines = BufReader::new(file);
        let (mut line, mut is_changed) = (Vec::new(), false);
        loop {
            line.clear();
            let length = (&mut lines).take(LINE_MAX).read_until(b'\n', &mut line)?;
            // The last line may not be complete yet.
            if !line.ends_with(b"\n") {
                return Ok(is_changed);
            }
            read.offset += length as u64;
            read.lines += 1;
            is_changed = true;
            match serde_json::from_slice(&line) {
                Ok(change) => self.delivered.apply(change),
                // The line was torn by a crash, or written by a newer version. Skipping it is safe,
                // because untracked files are never replaced or removed.
                Err(error) => debug!(%error, "skipped a line in the journal of a delivery folder"),
            }
        }
    }
}

/// Returns each node's claim: the file that it is writing, or was writing when it stopped.
///
/// # Errors
/// The folder cannot be read.
pub fn claims(folder: &Dir) -> io::Result<BTreeMap<String, Claim>> {
    let mut claims = BTreeMap::new();
    for name in folder.names()? {
        let Some(node) = name.strip_suffix(CLAIM) else {
            continue;
        };
        let mut text = Vec::new();
        match folder.read(&name) {
            Ok(file) => drop(file.take(LINE_MAX).read_to_end(&mut text)?),
            // The claim was released after the folder was listed.
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Err(error) => return Err(error),
        }
        if let Ok(claim) = serde_json::from_slice(&text) {
            claims.insert(node.to_owned(), claim);
        }
    }
    Ok(claims)
}

/// Reads the header line; empty if it is incomplete.
fn head(file: &mut Disk) -> io::Result<String> {
    let mut line = String::new();
    let mut start = BufReader::new(file.take(HEAD_MAX));
    match start.read_line(&mut line) {
        Ok(_) if line.ends_with('\n') => Ok(line),
        Ok(_) => Ok(String::new()),
        Err(error) if error.kind() == io::ErrorKind::InvalidData => Ok(String::new()),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::record::Entry;
    use super::*;

    fn folder() -> (tempfile::TempDir, Dir) {
        let dir = tempfile::tempdir().unwrap();
        let folder = Dir::open(dir.path()).unwrap();
        (dir, folder)
    }

    fn made(path: &str) -> Vec<(String, Option<Entry>)> {
        vec![(path.to_owned(), Some(Entry::Folder))]
    }

    #[test]
    fn each_node_reads_what_the_others_have_added() {
        let (_dir, folder) = folder();
        let (mut one, mut other) = (Journals::default(), Journals::default());
        one.record(&folder, "a", made("x")).unwrap();
        assert!(other.refresh(&folder).unwrap());
        assert!(!other.refresh(&folder).unwrap());
        other
            .record(&folder, "b", vec![("x".to_owned(), None)])
            .unwrap();
        assert!(one.refresh(&folder).unwrap());
        assert!(!one.delivered().has_folder("x"));
        let mut apart = Journals::without(["b".to_owned()].into());
        apart.refresh(&folder).unwrap();
        assert!(apart.delivered().has_folder("x"));
    }

    #[test]
    fn a_torn_line_costs_only_itself() {
        let (dir, folder) = folder();
        let mut journals = Journals::default();
        journals.record(&folder, "a", made("x")).unwrap();
        let path = dir.path().join("a.jsonl");
        let mut torn = std::fs::read(&path).unwrap();
        torn.extend(b"{\"at\":2,\"pa");
        std::fs::write(&path, torn).unwrap();
        let mut journals = Journals::default();
        journals.refresh(&folder).unwrap();
        journals.record(&folder, "a", made("y")).unwrap();
        let mut journals = Journals::default();
        journals.refresh(&folder).unwrap();
        let delivered = journals.delivered();
        assert!(delivered.has_folder("x") && delivered.has_folder("y"));
    }

    #[test]
    fn a_journal_is_compacted_and_read_again() {
        let (dir, folder) = folder();
        let (mut own, mut other) = (Journals::default(), Journals::default());
        let many = (0..5000).map(|number| {
            let entry = (number % 2 == 0).then_some(Entry::Folder);
            ("x".to_owned(), entry)
        });
        for change in many.collect::<Vec<_>>().chunks(1000) {
            own.record(&folder, "a", change.to_vec()).unwrap();
        }
        own.record(&folder, "a", made("y")).unwrap();
        own.refresh(&folder).unwrap();
        other.refresh(&folder).unwrap();
        own.compact(&folder, "a").unwrap();
        let size = std::fs::metadata(dir.path().join("a.jsonl")).unwrap().len();
        assert!(size < 1000, "{size} bytes");
        // The other node must detect the compaction, although it had already read these entries.
        assert!(other.refresh(&folder).unwrap());
        assert_eq!(
            other.delivered().has_folder("y"),
            own.delivered().has_folder("y")
        );
    }
}
