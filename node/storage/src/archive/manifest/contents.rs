//! Reads the indexes of a folder, and works out which of their entries still hold.

use std::collections::BTreeMap;

use protocol::archive_index::{FileInfo, Index};
use protocol::id::{BlobHash, VideoId};

use super::{BYTES_MAX, index_keys};
use crate::origin::{Error, Origin};

/// An index starts with this, and then the hash of the text that follows that field.
const CHECKSUM_FIELD: &str = "{\n  \"checksum\": \"";

/// The indexes of a folder.
#[derive(Debug, Default)]
pub struct Indexes {
    /// By their number.
    pub valid: BTreeMap<u32, Index>,
    /// The keys of those that are not valid.
    pub damaged: Vec<String>,
    /// The keys of those that a lifecycle rule has moved to cold storage.
    pub cold: Vec<String>,
    /// The highest number; 0 if there is no index.
    pub(super) last: u32,
    /// The newest entry for each name.
    names: BTreeMap<String, Position>,
    /// The newest of those entries for each copy.
    copies: BTreeMap<CopyKey, Position>,
}

/// The number of an index, and a position among its files.
type Position = (u32, usize);
type CopyKey = (VideoId, Option<String>);

/// The newest entry for a name.
#[derive(Debug, Clone, Copy)]
pub struct Listed<'a> {
    pub number: u32,
    pub index: &'a Index,
    pub file: &'a FileInfo,
    /// False if the copy has got another name since. This one may then have any file, or none.
    pub is_current: bool,
    /// The number of the newest index that lists the copy, under any name.
    pub(super) changed_in: u32,
}

impl Indexes {
    /// Reads all indexes of the folder at `path`.
    ///
    /// # Errors
    /// The store fails.
    pub async fn read(store: &Origin, path: &str) -> Result<Self, Error> {
        Self::read_from(store, &index_keys(store, path).await?, 0).await
    }

    pub(super) async fn read_from(
        store: &Origin,
        keys: &BTreeMap<u32, String>,
        first: u32,
    ) -> Result<Self, Error> {
        let mut all = Self {
            last: keys.keys().next_back().copied().unwrap_or(0),
            ..Self::default()
        };

        for (number, key) in keys.range(first..) {
            match store.get(key, BYTES_MAX).await.map(|bytes| decode(&bytes)) {
                Ok(Some(index)) => all.add(*number, index),
                Ok(None) | Err(Error::TooLarge { .. }) => all.damaged.push(key.clone()),
                Err(error) if error.is_archived() => all.cold.push(key.clone()),
                Err(error) => return Err(error),
            }
        }

        for &(number, at) in all.names.values() {
            let key = copy_key(&all.valid[&number].files[at]);
            let newest = all.copies.entry(key).or_default();
            *newest = (number, at).max(*newest);
        }
        Ok(all)
    }

    pub fn get(&self, name: &str) -> Option<Listed<'_>> {
        let (number, at) = *self.names.get(name)?;
        let index = self.valid.get(&number)?;
        let file = index.files.get(at)?;
        let newest = *self.copies.get(&copy_key(file))?;

        Some(Listed {
            number,
            index,
            file,
            is_current: newest == (number, at),
            changed_in: newest.0,
        })
    }

    /// The file that has `name` now.
    pub fn current(&self, name: &str) -> Option<&FileInfo> {
        let listed = self.get(name).filter(|listed| listed.is_current);
        listed.map(|listed| listed.file)
    }

    /// The newest entry for each name.
    pub fn entries(&self) -> impl Iterator<Item = Listed<'_>> {
        self.names.keys().filter_map(|name| self.get(name))
    }

    /// The entries for the same copy as `file` that have other names.
    pub(crate) fn other_names(&self, file: &FileInfo) -> Vec<&FileInfo> {
        let key = copy_key(file);

        self.entries()
            .map(|listed| listed.file)
            .filter(|other| {
                other.blake3 == file.blake3 && copy_key(other) == key && other.name() != file.name()
            })
            .collect()
    }

    /// Whether no index was ever lost. A lost one may have given any name to another file.
    pub(crate) fn is_complete(&self) -> bool {
        u32::try_from(self.valid.len()) == Ok(self.last)
    }

    pub fn newest(&self) -> Option<&Index> {
        self.valid.values().next_back()
    }

    fn add(&mut self, number: u32, index: Index) {
        for (at, file) in index.files.iter().enumerate() {
            self.names.insert(file.name(), (number, at));
        }
        self.valid.insert(number, index);
    }
}

/// The part of an entry that a rename doesn't change.
fn copy_key(file: &FileInfo) -> CopyKey {
    (file.video, file.pack.is_none().then(|| file.path.clone()))
}

pub(super) fn encode(index: &Index) -> String {
    let json = serde_json::to_string_pretty(index).expect("its maps have strings as keys");
    let fields = &json[1..];

    format!(
        "{CHECKSUM_FIELD}{}\",{fields}",
        BlobHash::of(fields.as_bytes())
    )
}

/// `None` if the index is damaged. Those of older releases have no checksum.
pub(super) fn decode(bytes: &[u8]) -> Option<Index> {
    let text = str::from_utf8(bytes).ok()?;
    if let Some(rest) = text.strip_prefix(CHECKSUM_FIELD) {
        let (checksum, fields) = rest.split_once("\",")?;
        if checksum != BlobHash::of(fields.as_bytes()).to_string() {
            return None;
        }
    }

    serde_json::from_str(text).ok()
}
