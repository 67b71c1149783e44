//! Adds checksum files to the ASC MHL history of a folder.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use media::checksum::mhl::{self, Generation, MhlEntry, NewChecksumFile, NewMhlEntry};
use media::checksum::{Algorithm, Hasher};
use media::text::decode_xml;
use protocol::name::composed;

use super::digest::read_blocks;
use super::folder::Saved;
use super::{cannot_read, plain_name, write};
use crate::Error;

/// The earlier entries that new ones are compared with. The default has none.
#[derive(Debug, Default)]
pub(crate) struct History {
    /// Oldest first.
    entries: Vec<MhlEntry>,
}

impl History {
    /// Reads the checksum files of `root`. An unreadable one contributes no hashes.
    pub(crate) fn read(root: &Path) -> Result<Self, Error> {
        let lists = checksum_files(root)?.into_iter().flat_map(fs::read);
        let entries = lists.flat_map(|list| mhl::parse(list).unwrap_or_default());
        Ok(Self {
            entries: entries.collect(),
        })
    }

    /// Returns the entries for `files`, and the paths of those that differ from their first hash.
    pub(crate) async fn compare(
        &self,
        root: &Path,
        files: Vec<Saved>,
    ) -> Result<(Vec<NewMhlEntry>, Vec<String>), Error> {
        let mut first = BTreeMap::new();
        for entry in &self.entries {
            if let Some(hash) = entry.best() {
                first
                    .entry(composed(&entry.path).into_owned())
                    .or_insert(hash);
            }
        }

        let (mut entries, mut changed) = (Vec::new(), Vec::new());
        for Saved { path, digest } in files {
            let mut hashes = vec![(Algorithm::Xxh128, digest.xxh128)];
            if let Some(&before) = first.get(&*composed(&path)) {
                if before.0 != Algorithm::Xxh128 {
                    let file = root.join(&path);
                    let hash = hash_of(&file, before.0).await.map_err(cannot_read(&file))?;
                    hashes.insert(0, (before.0, hash));
                }
                if hashes[0] != *before {
                    changed.push(path.clone());
                }
            }

            entries.push(NewMhlEntry {
                path,
                size_bytes: digest.size_bytes,
                hashes,
                previous_path: None,
            });
        }
        Ok((entries, changed))
    }

    /// Writes the next checksum file of `root`, adds it to the chain, and returns its path.
    pub(crate) fn append(
        &self,
        root: &Path,
        title: &str,
        ignored: &[&str],
        mut files: Vec<NewMhlEntry>,
    ) -> Result<PathBuf, Error> {
        files.sort_by(|one, other| one.path.cmp(&other.path));
        files.dedup();
        let now = jiff::Timestamp::now();
        let host = sysinfo::System::host_name().unwrap_or_default();
        let list = NewChecksumFile {
            files: &files,
            known: &self.entries,
            hashed_at: &now.strftime("%Y-%m-%dT%H:%M:%S+00:00").to_string(),
            host: host.trim(),
            version: env!("CARGO_PKG_VERSION"),
        };

        let numbers = checksum_files(root)?.into_iter().filter_map(|path| {
            let name = path.file_name()?.to_str()?;
            name.split('_').next()?.parse::<u32>().ok()
        });
        let number = numbers.max().unwrap_or(0).saturating_add(1);
        let chain_path = root.join(mhl::CHAIN);
        let chain = match fs::read(&chain_path) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            read => Some(read.map_err(cannot_read(&chain_path))?),
        };
        let chain = chain
            .as_deref()
            .map(|it| decode_xml(it).unwrap_or_default());

        let next = Generation::new(&list, ignored, number, &plain_name(title), chain.as_deref());
        let path = root.join(mhl::FOLDER).join(next.name);
        write(&path, next.text.as_bytes(), false)?;
        // An unreadable chain is left unchanged; the new checksum file is valid without it.
        if let Some(chain) = next.chain {
            write(&chain_path, chain.as_bytes(), true)?;
        }
        Ok(path)
    }
}

/// Oldest first, because their names start with a sequence number.
fn checksum_files(root: &Path) -> Result<Vec<PathBuf>, Error> {
    let folder = root.join(mhl::FOLDER);
    let entries = match fs::read_dir(&folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.map_err(cannot_read(&folder))?,
    };

    let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    paths.retain(|path| path.extension().is_some_and(|ending| ending == "mhl"));
    paths.sort();
    Ok(paths)
}

async fn hash_of(path: &Path, algorithm: Algorithm) -> io::Result<String> {
    let mut hasher = Hasher::new(algorithm);
    read_blocks(&mut File::open(path)?, |block| hasher.update(block)).await?;
    Ok(hasher.text())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::Digest;

    /// The second checksum file must record whether files have changed, which requires the hash
    /// algorithm of the first.
    #[tokio::test]
    async fn a_folder_with_lists_of_another_kind_gets_comparable_hashes() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path();
        let first = "<hashlist><hashes><hash><path>Cafe\u{301}.mov</path>\
            <md5>900150983cd24fb0d6963f7d28e17f72</md5></hash></hashes></hashlist>";
        fs::create_dir(root.join(mhl::FOLDER)).unwrap();
        fs::write(root.join("ascmhl/0003_A001.mhl"), first).unwrap();
        let history = History::read(root).unwrap();

        for (content, action, number) in [("abc", "verified", "0004"), ("abd", "failed", "0005")] {
            fs::write(root.join("Café.mov"), content).unwrap();
            let file = Saved {
                path: "Café.mov".to_owned(),
                digest: Digest::of(content.as_bytes()),
            };
            let (entries, changed) = history.compare(root, vec![file]).await.unwrap();
            let path = history
                .append(root, &"a/".repeat(150), &[], entries)
                .unwrap();

            let list = fs::read_to_string(&path).unwrap();
            assert_eq!(list.matches(&format!("action=\"{action}\"")).count(), 2);
            assert_eq!(changed.len(), usize::from(action == "failed"));
            assert!(
                path.file_name()
                    .unwrap()
                    .to_str()
                    .unwrap()
                    .starts_with(number)
            );
        }
    }
}
