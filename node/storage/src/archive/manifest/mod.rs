//! Writes the index files and the ASC MHL history of each folder in an archive.
//!
//! A batch first creates the folder's next index, which fails if another node was faster. The
//! checksum files and the chain are derived from the indexes, so any later call completes them.

mod contents;
mod describe;
mod repair;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use catalog::archive::naming::exact_path;
pub use contents::{Indexes, Listed};
pub use describe::{File, Folder, is_in_history};
use describe::{Project, generation};
use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use media::checksum::{Algorithm, Hasher, mhl};
use protocol::archive_index::{FileInfo, Index};
use protocol::id::BlobHash;
use protocol::time::Timestamp;
pub use repair::{has_foreign_history, repair};

use super::OWN_FOLDER;
use super::read_back::hash_stored;
use crate::blob::bucket;
use crate::deletion_guard::archive::{delete_generated, write_checksum_file};
use crate::origin::{Entry, Error, Headers, Origin};

/// Limit for an index or a chain. It has room for a card with only empty files and long paths.
const BYTES_MAX: u64 = 16 << 20;
/// The indexes that are searched for files that were recorded, but not reported, before a crash.
/// A file that is only in an older one is listed twice, which does no harm.
const RECENT: u32 = 4;
/// Limit for the files in one index, which keeps it below `BYTES_MAX`.
const FILES_PER_INDEX: usize = 200;
/// A call needs three rounds, and one more each time that another node is faster.
const ROUNDS: usize = 10;
const HEADERS: Headers = Headers {
    content_type: "text/plain; charset=utf-8",
    cache_control: "no-cache",
};
const README: &str = "\
This is an archive of Reelmesh. Its originals are plain files in PROJECT/FOLDER.
Each of those folders has ASC MHL checksums, which `ascmhl-debug verify FOLDER` checks.
`reelmesh originals import` reads .reelmesh/folders to add the files to a library.
Don't rename or change any files while a cluster uses the archive.
";

/// The changes that a batch makes to a folder's indexes.
#[derive(Debug)]
pub struct Update {
    verified: Vec<File>,
    /// The newest index before those files were read. A stalled node must not override later ones.
    since: u32,
    /// Whether files in the folder have moved to another project. Otherwise, if an entry has another
    /// project, the catalogue may be the one that is out of date.
    pub has_moves: bool,
    now: Timestamp,
}

impl Update {
    /// Call it before reading the files.
    ///
    /// # Errors
    /// The store fails.
    pub async fn begin(store: &Origin, folder: &Folder, now: Timestamp) -> Result<Self, Error> {
        let keys = index_keys(store, &folder.path).await?;

        Ok(Self {
            verified: Vec::new(),
            since: keys.keys().next_back().copied().unwrap_or(0),
            has_moves: false,
            now,
        })
    }

    /// Adds a file that was read completely, and matched its hash.
    pub fn add(&mut self, mut file: File, xxh64: String) {
        file.info.xxh64 = xxh64;
        self.verified.push(file);
    }

    /// The entry that the indexes lack for `file`. Only a verified file overrides another one's.
    fn entry_for(&self, indexes: &Indexes, file: &File, is_verified: bool) -> Option<File> {
        let mut new = file.clone();
        let Some(listed) = indexes.get(&file.info.name()) else {
            return Some(new);
        };
        if listed.changed_in > self.since {
            return None;
        }

        let old = listed.file;
        if !listed.is_current || (old.video, old.blake3) != (new.info.video, new.info.blake3) {
            return is_verified.then_some(new);
        }

        let project = Project::of(&listed.index.folder);
        // An import compares the same times, so a new restriction needs a new entry too.
        let has_removed_restriction = project.is_restricted
            && project.id == new.project.id
            && file.unrestricted_at >= Some(listed.index.recorded_at);
        // A restored catalogue may have missed a restriction, or a move to a restricted project.
        // A verification records the moves between restricted projects that older releases made.
        let can_be_behind = !new.project.is_restricted
            || (project.is_restricted && project.id != new.project.id && !is_verified);
        if can_be_behind && !self.has_moves && !has_removed_restriction {
            new.project = project.clone();
        }
        // The catalogue may have no folders yet, or may have missed a move to another project.
        if new.info.library_folder.is_none() || new.project.id != file.project.id {
            new.info.library_folder.clone_from(&old.library_folder);
        }
        // An upload is held only when it arrives, so the catalogue may have missed its release.
        new.info.is_held &= old.is_held;
        if !is_verified {
            new.info.xxh64.clone_from(&old.xxh64);
        }

        let essence = |file: &FileInfo, project: &Project| {
            (
                file.size_bytes,
                file.pack,
                file.is_replaced,
                file.is_held,
                project.id,
                project.is_restricted,
            )
        };
        let differs = essence(old, &project) != essence(&new.info, &new.project)
            || old.xxh64 != new.info.xxh64
            || old.library_folder != new.info.library_folder;
        (differs || has_removed_restriction).then_some(new)
    }
}

/// Adds the newly written files of `update` to the folder's indexes and checksum files. Reads only
/// the newest indexes.
///
/// # Errors
/// The store fails, or doesn't keep what was written.
pub async fn record(store: &Origin, folder: &Folder, update: &Update) -> Result<(), Error> {
    // The last round reads what the others wrote, and finds nothing to do.
    for _ in 0..ROUNDS {
        let keys = index_keys(store, &folder.path).await?;
        let recent =
            Indexes::read_from(store, &keys, update.since.saturating_sub(RECENT - 1)).await?;
        let new: Vec<File> = update
            .verified
            .iter()
            .filter(|file| !file.is_recorded)
            .filter_map(|file| update.entry_for(&recent, file, true))
            .collect();

        if append(store, folder, &recent, new, 0, update.now).await? {
            continue;
        }
        if folder.keeps_own_history(&recent) || !write_history(store, folder, &keys).await? {
            return Ok(());
        }
    }

    Err(not_kept(folder))
}

/// Writes the next indexes, one for each project, after skipping `gap` numbers. Returns whether any
/// was needed.
async fn append(
    store: &Origin,
    folder: &Folder,
    indexes: &Indexes,
    files: Vec<File>,
    gap: u32,
    now: Timestamp,
) -> Result<bool, Error> {
    let mut number = indexes.last.saturating_add(1 + gap);
    let mut empty = indexes
        .newest()
        .map(|index| index.empty.clone())
        .unwrap_or_default();
    let has_new_empty = write_empty_files(store, folder, number, &mut empty).await?;
    let has_own_history = folder.keeps_own_history(indexes)
        || files.iter().any(|file| is_in_history(&file.info.name()));

    let mut by_project = BTreeMap::<Project, Vec<FileInfo>>::new();
    for file in files {
        by_project.entry(file.project).or_default().push(file.info);
    }
    let mut parts = Vec::new();
    for (project, files) in by_project {
        let info = folder.info_for(project);
        parts.extend(
            files
                .chunks(FILES_PER_INDEX)
                .map(|files| (info.clone(), files.to_vec())),
        );
    }
    // A damaged index must leave a gap when it is removed, so it can't be the last.
    let ends_damaged = indexes
        .damaged
        .last()
        .and_then(|key| split_key(key))
        .is_some_and(|(_, last)| last == indexes.last);
    if parts.is_empty() && (has_new_empty || ends_damaged) {
        parts.push((folder.info.clone(), Vec::new()));
    }

    let is_needed = !parts.is_empty();
    for (info, files) in parts {
        let index = Index {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            recorded_at: now,
            folder: info,
            has_own_history,
            lists_previous_paths: true,
            files,
            empty: empty.clone(),
        };
        let key = format!("{}/{number:04}.json", index_folder(&folder.path));
        if !store
            .create(&key, contents::encode(&index).into(), HEADERS)
            .await?
        {
            break;
        }
        number = number.saturating_add(1);
    }

    if is_needed && indexes.last == 0 {
        let readme = format!("{OWN_FOLDER}/README.txt");
        store.create(&readme, README.into(), HEADERS).await?;
    }
    Ok(is_needed)
}

fn not_kept(folder: &Folder) -> Error {
    let text = format!(
        "the archive doesn't keep the checksum files of {}",
        folder.path
    );
    Error::Described { text }
}

/// Removes the checksum files that were written before the card's own history was uploaded, so
/// that its files keep their names.
///
/// # Errors
/// The store fails.
pub async fn make_way(store: &Origin, folder: &Folder) -> Result<(), Error> {
    if !folder.has_own_history {
        return Ok(());
    }
    let keys = index_keys(store, &folder.path).await?;
    let Some((_, last)) = keys.last_key_value() else {
        return Ok(());
    };
    // Until an index says so, no file of the card's history counts as archived.
    if read_index(store, last)
        .await?
        .is_none_or(|it| it.has_own_history)
    {
        return Ok(());
    }
    let (generations, _) = written_files(store, folder, &keys).await?;
    // The chain is ours as long as the first checksum file exists.
    if let Some(first) = generations.first()
        && store.size(first).await?.is_some()
    {
        delete_generated(store, &folder.chain_key()).await?;
        for key in generations.iter().rev() {
            delete_generated(store, key).await?;
        }
    }
    Ok(())
}

/// Removes the folder's checksum files, empty files and indexes, unless it has any other file.
/// Returns whether it did.
///
/// # Errors
/// The store fails.
pub async fn remove(store: &Origin, folder: &Folder) -> Result<bool, Error> {
    let (mut entries, mut left) = (store.entries(&folder.path)?, Vec::new());
    let history = folder.history_key("");
    while let Some(entry) = entries.try_next().await? {
        match entry {
            Entry::Object(it) if it.size_bytes == 0 || it.key.starts_with(&history) => {
                left.push(it.key);
            }
            Entry::Object(_) | Entry::Unsupported(_) => return Ok(false),
        }
    }
    let keys = index_keys(store, &folder.path).await?;
    let (generations, mut own) = written_files(store, folder, &keys).await?;
    // The chain is ours if a checksum file is, so it is deleted first.
    left.sort_unstable_by(|a, b| b.cmp(a));
    if generations.iter().any(|key| left.contains(key)) {
        own.insert(folder.chain_key());
    }
    own.extend(generations);
    if !left.iter().all(|key| own.contains(key)) {
        return Ok(false);
    }
    // The indexes go last, because a repeated call needs them.
    for key in left.iter().chain(keys.values()) {
        delete_generated(store, key).await?;
    }
    Ok(true)
}

/// The paths of all folders that have an index or an owner.
///
/// # Errors
/// The store fails.
pub async fn all_folders(store: &Origin) -> Result<BTreeSet<String>, Error> {
    let prefix = format!("{OWN_FOLDER}/folders");
    let keys = store.list(&prefix).await?;

    let paths = keys.keys().filter_map(|key| {
        let (path, _) = key.get(prefix.len() + 1..)?.rsplit_once('/')?;
        (path.matches('/').count() == 1).then(|| path.to_owned())
    });
    Ok(paths.collect())
}

/// Reads the file at `key`, and returns its BLAKE3 and XXH64; `None` if it is in cold storage.
///
/// # Errors
/// The store fails.
pub async fn checksums(
    store: &Origin,
    key: &str,
    size_bytes: u64,
) -> Result<Option<(BlobHash, String)>, bucket::Error> {
    let found = Box::pin(hash_stored(store, key, size_bytes, drop)).await?;
    Ok(found.map(|(blob, hashes)| (blob, hashes.xxh64)))
}

/// Reads an index; `None` if it is missing, cold or not valid.
async fn read_index(store: &Origin, key: &str) -> Result<Option<Index>, Error> {
    let bytes = read(store, key).await?;
    Ok(bytes.and_then(|bytes| contents::decode(&bytes)))
}

async fn read(store: &Origin, key: &str) -> Result<Option<Bytes>, Error> {
    match store.get(key, BYTES_MAX).await {
        Err(Error::NotFound { .. } | Error::TooLarge { .. }) => Ok(None),
        Err(error) if error.is_archived() => Ok(None),
        found => found.map(Some),
    }
}

fn index_folder(path: &str) -> String {
    format!("{OWN_FOLDER}/folders/{path}")
}

/// The folder and number of an index.
fn split_key(key: &str) -> Option<(&str, u32)> {
    let (folder, name) = key.rsplit_once('/')?;
    Some((folder, name.strip_suffix(".json")?.parse().ok()?))
}

async fn index_keys(store: &Origin, path: &str) -> Result<BTreeMap<u32, String>, Error> {
    let keys = store.list(&index_folder(path)).await?.into_keys();
    Ok(keys
        .filter_map(|key| Some((split_key(&key)?.1, key)))
        .collect())
}

/// Writes the card's empty files that aren't in `written`, and adds them. Returns whether any was.
async fn write_empty_files(
    store: &Origin,
    folder: &Folder,
    number: u32,
    written: &mut BTreeMap<String, u32>,
) -> Result<bool, Error> {
    let before = written.len();
    for path in &folder.empty {
        if written.contains_key(path) {
            continue;
        }
        let key = folder.empty_file_key(path);
        let is_there = match store.size(&key).await {
            Ok(None) => Box::pin(store.put_stream(&key, 0, stream::empty().boxed(), None)).await,
            found => found.map(|size_bytes| size_bytes == Some(0)),
        };
        match is_there {
            Ok(true) => {
                written.insert(path.clone(), number);
            }
            Err(error) if error.is_outage() => return Err(error),
            // Another file or a folder has its name, which must not hold up the originals.
            Ok(false) | Err(_) => {}
        }
    }
    Ok(written.len() > before)
}

/// Writes the checksum files that the chain lacks, and then the chain. Returns whether there were
/// any.
async fn write_history(
    store: &Origin,
    folder: &Folder,
    keys: &BTreeMap<u32, String>,
) -> Result<bool, Error> {
    let found = read(store, &folder.chain_key()).await?;
    let found = found.and_then(|bytes| String::from_utf8(bytes.into()).ok());
    // A damaged chain is written again from the start.
    let mut chain = found.filter(|text| mhl::chain(Some(text), 0, "", "").is_some());
    let last = chain.as_deref().and_then(|text| {
        let (_, rest) = text.rsplit_once("sequencenr=\"")?;
        rest.split('"').next()?.parse::<u32>().ok()
    });
    let mut has_written = false;
    for (number, key) in keys.range(last.map_or(0, |last| last.saturating_add(1))..) {
        let Some(index) = read_index(store, key).await? else {
            continue;
        };
        let (name, text) = (
            folder.generation_name(*number, &index),
            generation(*number, &index),
        );
        chain = mhl::chain(chain.as_deref(), *number, &name, &c4(&text));
        write_checksum_file(store, &folder.history_key(&name), text).await?;
        has_written = true;
    }
    if let Some(text) = chain.filter(|_| has_written) {
        write_checksum_file(store, &folder.chain_key(), text).await?;
    }
    Ok(has_written)
}

fn c4(text: &str) -> String {
    let mut hasher = Hasher::new(Algorithm::C4);
    hasher.update(text.as_bytes());
    hasher.text()
}

/// The keys of the checksum files, oldest first, and of the empty files that the indexes stand for.
async fn written_files(
    store: &Origin,
    folder: &Folder,
    keys: &BTreeMap<u32, String>,
) -> Result<(Vec<String>, BTreeSet<String>), Error> {
    let (mut generations, mut empty) = (Vec::new(), BTreeSet::new());
    for (number, key) in keys {
        if let Some(index) = read_index(store, key).await? {
            for path in index.empty.keys() {
                empty.insert(folder.empty_file_key(path));
                empty.insert(format!("{}/{}", folder.path, exact_path(path)));
            }
            if !index.has_own_history {
                generations.push(folder.history_key(&folder.generation_name(*number, &index)));
            }
        }
    }
    Ok((generations, empty))
}
