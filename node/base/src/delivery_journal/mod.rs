//! The journals of a delivery folder, which record the files that the cluster wrote there.
//!
//! They are stored in the subfolder `.reelmesh`. Each node writes its own journal and reads all of
//! them. This is separate from the delivery service because watched folders also need it, to skip
//! delivered files.

pub mod dir;
pub mod record;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File as Disk;
use std::io::{self, BufRead as _, BufReader, Read as _, Seek as _, SeekFrom, Write as _};
use std::os::unix::fs::FileExt as _;

use serde::{Deserialize, Serialize};
use tracing::debug;

use crate::runtime::now;
use dir::Dir;
use record::{Change, Delivered, Entry, File};

/// Name of the folder with the journals.
pub const FOLDER: &str = ".reelmesh";

const JOURNAL: &str = ".jsonl";
const CLAIM: &str = ".writing";

/// Maximum length of a journal's header line.
const HEAD_MAX: u64 = 100;

/// Maximum length of any other line, and maximum size of a claim.
const LINE_MAX: u64 = 64 << 10;

/// At startup, a node compacts its journal if it has more than this many lines per live entry.
const LINES_MAX: usize = 4;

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
            // The journal has only just been created.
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
        Ok(is_changed)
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

    /// Appends changes to the journal of `node`, which must be this node.
    ///
    /// # Errors
    /// The disk fails or is full. In that case nothing has changed.
    pub fn record(
        &mut self,
        folder: &Dir,
        node: &str,
        changes: Vec<(String, Option<Entry>)>,
    ) -> io::Result<()> {
        if changes.is_empty() {
            return Ok(());
        }
        let at = self.delivered.next();
        let changes = changes.into_iter();
        let changes: Vec<Change> = changes
            .map(|(path, entry)| Change { at, path, entry })
            .collect();
        let mut file = folder.append(&format!("{node}{JOURNAL}"))?;
        let end = file.metadata()?.len();
        let mut text = Vec::new();
        if end == 0 {
            text.extend(new_head().into_bytes());
        } else if !ends_a_line(&file, end)? {
            text.push(b'\n');
        }
        for change in &changes {
            write_line(&mut text, change)?;
        }
        let stored = file.write_all(&text).and_then(|()| file.sync_data());
        if let Err(error) = stored {
            file.set_len(end)?;
            return Err(error);
        }
        if let Some(read) = self.read.get_mut(node).filter(|read| read.offset == end) {
            read.offset += text.len() as u64;
            read.lines += changes.len();
        }
        for change in changes {
            self.delivered.apply(change);
        }
        Ok(())
    }

    /// Compacts the journal of `node`, which must be this node, if most of its lines are outdated.
    ///
    /// # Errors
    /// The disk fails or is full.
    pub fn compact(&mut self, folder: &Dir, node: &str) -> io::Result<()> {
        let lines = self.read.get(node).map_or(0, |read| read.lines);
        if lines <= LINES_MAX * 1000 {
            return Ok(());
        }
        let name = format!("{node}{JOURNAL}");
        // Keep tombstones as long as another journal may still list the deleted entry.
        let is_alone = self.read.len() == 1;
        let mut kept = BTreeMap::new();
        for line in BufReader::new(folder.read(&name)?).split(b'\n') {
            let Ok(change) = serde_json::from_slice::<Change>(&line?) else {
                continue;
            };
            if self.delivered.is_newest(&change) && !(is_alone && change.entry.is_none()) {
                kept.insert(change.path.clone(), change);
            }
        }
        if lines <= LINES_MAX * kept.len() {
            return Ok(());
        }
        let mut text = new_head().into_bytes();
        for change in kept.values() {
            write_line(&mut text, change)?;
        }
        replace(folder, &name, &text)
    }
}

/// Records the file that `node` is about to write.
///
/// # Errors
/// The disk fails or is full.
pub fn claim(folder: &Dir, node: &str, claim: &Claim) -> io::Result<()> {
    replace(
        folder,
        &format!("{node}{CLAIM}"),
        &serde_json::to_vec(claim)?,
    )
}

/// Removes the claim of `node`.
///
/// # Errors
/// The disk fails.
pub fn unclaim(folder: &Dir, node: &str) -> io::Result<()> {
    match folder.remove_file(&format!("{node}{CLAIM}")) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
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

/// Atomically writes a file in the folder, replacing any existing one.
///
/// # Errors
/// The disk fails or is full.
pub fn replace(folder: &Dir, name: &str, content: &[u8]) -> io::Result<()> {
    let new = format!("{name}.new");
    if folder.inspect(&new)?.is_some() {
        folder.remove_file(&new)?;
    }
    let mut file = folder.create(&new)?;
    let written = file.write_all(content).and_then(|()| file.sync_all());
    let written = written.and_then(|()| folder.rename(&new, name));
    if written.is_err() {
        drop(folder.remove_file(&new));
    }
    written
}

fn new_head() -> String {
    format!("{{\"begun_at\":{}}}\n", now().as_millis())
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

fn ends_a_line(file: &Disk, end: u64) -> io::Result<bool> {
    let mut last = [0];
    file.read_exact_at(&mut last, end - 1)?;
    Ok(last == *b"\n")
}

fn write_line(text: &mut Vec<u8>, change: &Change) -> io::Result<()> {
    serde_json::to_writer(&mut *text, change)?;
    text.push(b'\n');
    Ok(())
}

#[cfg(test)]
mod tests {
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
