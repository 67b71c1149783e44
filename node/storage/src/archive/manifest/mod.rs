//! Writes the index files and the ASC MHL history of each folder in an archive.
//!
//! A batch first creates the folder's next index, which fails if another node was faster. The
//! checksum files and the chain are derived from the indexes, so any later call completes them.

mod describe;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
pub use describe::{File, Folder};
use describe::{generation, is_in_history};
use futures::TryStreamExt as _;
use media::checksum::{Algorithm, Hasher, mhl};
use protocol::archive_index::{FileInfo, Index};
use protocol::id::BlobHash;
use protocol::time::Timestamp;

use super::OWN_FOLDER;
use crate::gate::archive::delete_generated;
use crate::origin::{Entry, Error, Headers, Origin};

/// Limit for an index or a chain. It has room for a card with only empty files and long paths.
const BYTES_MAX: u64 = 16 << 20;
/// The indexes that are searched for files that were recorded, but not reported, before a crash.
/// A file that is only in an older one is listed twice, which does no harm.
const RECENT: usize = 4;
/// A call needs two rounds, and one more each time that another node is faster.
const ROUNDS: usize = 8;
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

/// Adds verified files, each with its XXH64, to the folder's indexes and checksum files.
///
/// # Errors
/// The store fails, or doesn't keep what was written.
pub async fn record(
    store: &Origin,
    folder: &Folder,
    files: Vec<(File, String)>,
    now: Timestamp,
) -> Result<(), Error> {
    // The last round reads what the others wrote, and finds nothing to do.
    for _ in 0..ROUNDS {
        let mut keys = index_keys(store, folder).await?;
        let mut recent = Vec::new();
        for key in keys.values().rev().take(RECENT) {
            recent.extend(read_index(store, key).await?);
        }
        let listed: BTreeSet<String> = recent
            .iter()
            .flat_map(|it| &it.files)
            .map(FileInfo::name)
            .collect();
        let new: Vec<FileInfo> = files
            .iter()
            .filter(|(it, _)| !it.is_recorded || keys.is_empty())
            .filter(|(it, _)| !listed.contains(&it.info.name()))
            .map(|(it, xxh64)| FileInfo {
                xxh64: xxh64.clone(),
                ..it.info.clone()
            })
            .collect();
        let last = recent.first();
        let number = keys
            .last_key_value()
            .map_or(1, |(it, _)| it.saturating_add(1));
        let mut index = Index {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            recorded_at: now,
            folder: folder.info.clone(),
            has_own_history: folder.has_own_history
                || last.is_some_and(|it| it.has_own_history)
                || new.iter().any(|it| is_in_history(&it.path)),
            files: new,
            empty: last.map(|it| it.empty.clone()).unwrap_or_default(),
        };
        let has_new_empty = write_empty_files(store, folder, number, &mut index.empty).await?;
        let is_needed = has_new_empty || !index.files.is_empty();
        if is_needed {
            let key = format!("{}/{number:04}.json", index_folder(folder));
            let json = serde_json::to_vec_pretty(&index).expect("its maps have strings as keys");
            if !store.create(&key, json.into(), HEADERS).await? {
                continue;
            }
            if keys.is_empty() {
                let readme = format!("{OWN_FOLDER}/README.txt");
                store.create(&readme, README.into(), HEADERS).await?;
            }
            keys.insert(number, key);
        }
        let has_written = !index.has_own_history && write_history(store, folder, &keys).await?;
        if !is_needed && !has_written {
            return Ok(());
        }
    }
    let text = format!(
        "the archive doesn't keep the checksum files of {}",
        folder.path
    );
    Err(Error::Described { text })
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
    let keys = index_keys(store, folder).await?;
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
    let keys = index_keys(store, folder).await?;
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

/// The hash that the folder's newest index has for each name.
pub(crate) async fn hashes(
    store: &Origin,
    folder: &Folder,
) -> Result<BTreeMap<String, BlobHash>, Error> {
    let mut hashes = BTreeMap::new();
    for key in index_keys(store, folder).await?.values() {
        match read_index(store, key).await? {
            Some(index) => hashes.extend(index.files.iter().map(|file| (file.name(), file.blake3))),
            // The damaged index may have given any earlier name to another file.
            None => hashes.clear(),
        }
    }
    Ok(hashes)
}

/// The keys of all indexes in an archive, by folder and number.
///
/// # Errors
/// The store fails.
pub async fn all_indexes(store: &Origin) -> Result<Vec<(String, u32, String)>, Error> {
    let found = store
        .walk(&format!("{OWN_FOLDER}/folders"))?
        .try_filter_map(|found| {
            let parts = split_key(&found.key).map(|(folder, number)| (folder.to_owned(), number));
            std::future::ready(Ok(parts.map(|(folder, number)| (folder, number, found.key))))
        });
    found.try_collect().await
}

/// Reads an index; `None` if it is missing or not valid.
///
/// # Errors
/// The store fails.
pub async fn read_index(store: &Origin, key: &str) -> Result<Option<Index>, Error> {
    let bytes = read(store, key).await?;
    Ok(bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok()))
}

async fn read(store: &Origin, key: &str) -> Result<Option<Bytes>, Error> {
    match store.get(key, BYTES_MAX).await {
        Err(Error::NotFound { .. } | Error::TooLarge { .. }) => Ok(None),
        found => found.map(Some),
    }
}

fn index_folder(folder: &Folder) -> String {
    format!("{OWN_FOLDER}/folders/{}", folder.path)
}

/// The folder and number of an index.
fn split_key(key: &str) -> Option<(&str, u32)> {
    let (folder, name) = key.rsplit_once('/')?;
    Some((folder, name.strip_suffix(".json")?.parse().ok()?))
}

async fn index_keys(store: &Origin, folder: &Folder) -> Result<BTreeMap<u32, String>, Error> {
    let keys = store.list(&index_folder(folder)).await?.into_keys();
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
        // Some stores can't refuse to overwrite a file.
        let is_there = match store.size(&key).await {
            Ok(None) => store.create(&key, Bytes::new(), HEADERS).await,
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
        let mut c4 = Hasher::new(Algorithm::C4);
        c4.update(text.as_bytes());
        store.put(&folder.history_key(&name), text.into()).await?;
        chain = mhl::chain(chain.as_deref(), *number, &name, &c4.text());
        has_written = true;
    }
    if let Some(text) = chain.filter(|_| has_written) {
        store.put(&folder.chain_key(), text.into()).await?;
    }
    Ok(has_written)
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
            empty.extend(index.empty.keys().map(|path| folder.empty_file_key(path)));
            if !index.has_own_history {
                generations.push(folder.history_key(&folder.generation_name(*number, &index)));
            }
        }
    }
    Ok((generations, empty))
}
