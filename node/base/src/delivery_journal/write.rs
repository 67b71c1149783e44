//! Writes a node's own journal and claim.

use std::collections::BTreeMap;
use std::fs::File as Disk;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::os::unix::fs::FileExt as _;

use super::dir::Dir;
use super::record::{Change, Entry};
use super::{CLAIM, Claim, JOURNAL, Journals};
use crate::runtime::now;

/// At startup, a node compacts its journal if it has more than this many lines per live entry.
const LINES_MAX: usize = 4;

impl Journals {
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
