//! Downloads a card into a folder, and adds a checksum file (ASC MHL).

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use api_types::upload::card::CardContents;
use media::checksum::mhl::{self, MhlEntry, NewChecksumFile, NewMhlEntry};
use media::checksum::{Algorithm, Hasher};
use media::text::decode_xml;
use node_base::listing::frames::{join, split};
use protocol::id::VideoId;
use protocol::name::{composed, fitted};
use protocol::safety::{OriginalSafety, SafetyState};

use super::cards::files;
use crate::client::Client;
use crate::library::sequence::frames;
use crate::missing::Missing;
use crate::output::{self, Folder};
use crate::progress::{Bars, Progress};
use crate::{Error, Kind, Shared, table};

/// Folder in which ASC MHL keeps its checksum files.
const LISTS: &str = "ascmhl";

/// The ASC MHL chain file, to which every download appends its checksum file.
const CHAIN: &str = "ascmhl/ascmhl_chain.xml";

/// A file or a frame to download.
struct Entry {
    path: String,
    size_bytes: u64,
    blake3: String,
    /// Its video and its route; `None` for an empty file.
    source: Option<(VideoId, String)>,
}

/// Downloads a card into `folder`. Verified files stay after a failure, so that the next run resumes.
/// A missing file doesn't stop the others, but a checksum file is then written only with `--partial`.
pub(super) async fn fetch(
    shared: &Shared,
    client: &Client,
    card: &CardContents,
    folder: &Path,
    force: bool,
    missing: &mut Missing,
) -> Result<(), Error> {
    let bars = Bars::new(shared);
    let lists = folder.join(LISTS);
    let earlier = ExistingChecksums::read(&lists)?;
    let mut target = Folder::new(folder, force);
    let entries = entries(client, card, missing).await?;
    let mut inspected = Vec::new();
    for file in &entries {
        if file.path == CHAIN && is_chain_continued(client, file, folder).await? {
            continue;
        }
        let progress = Progress::new(&bars, &folder.join(&file.path), &file.path, file.size_bytes);
        let mut hashes = Hashes::new(&earlier.kinds(&file.path));
        let mut see = |bytes: &[u8]| {
            hashes.update(bytes);
            progress.advance(bytes.len() as u64);
        };
        let is_same = target
            .inspect(&file.path, file.size_bytes, &file.blake3, &mut see)
            .await?;
        progress.clear();
        inspected.push((file, is_same.then(|| hashes.listed())));
    }
    target.check()?;
    let mut listed = Vec::new();
    for (file, known) in inspected {
        let hashes = if let Some(known) = known {
            known
        } else {
            let progress =
                Progress::new(&bars, &folder.join(&file.path), &file.path, file.size_bytes);
            let mut hashes = Hashes::new(&earlier.kinds(&file.path));
            let mut part = target.stage(&file.path)?;
            if let Some((id, source)) = &file.source {
                // A node takes a second to give up on each file of an offline node.
                if missing.count() > 0
                    && let Some(problem) = known_problem(client, *id).await
                {
                    progress.clear();
                    missing.add(&file.path, &problem);
                    continue;
                }
                let mut see = |bytes: &[u8]| {
                    hashes.update(bytes);
                    progress.advance(bytes.len() as u64);
                };
                match client.download_observed(source, &mut part, &mut see).await {
                    Ok(_) => {}
                    Err(error) if error.code().starts_with("original_") => {
                        progress.clear();
                        missing.add(&file.path, &error.to_string());
                        continue;
                    }
                    Err(error) => return Err(error),
                }
            }
            progress.clear();
            part.verify(&file.blake3)?;
            target.place(part)?;
            hashes.listed()
        };
        // A checksum file does not cover the `ascmhl` folder itself.
        if !file.path.starts_with(LISTS) {
            listed.push(NewMhlEntry {
                path: file.path.clone(),
                size_bytes: file.size_bytes,
                hashes,
                previous_path: None,
            });
        }
    }
    create_empty_folders(&bars, &target, card);
    missing.check("download", "file")?;
    listed.sort_by(|one, other| one.path.cmp(&other.path));
    let changed = earlier.changed(&listed);
    let list = earlier.write_next(&lists, &card.card.name, &listed)?;
    if !changed.is_empty() {
        bars.say(&format!(
            "warning: these files do not match the earlier checksum files in {}: {}",
            lists.display(),
            changed.join(", ")
        ));
    }
    output::print(
        shared,
        &serde_json::json!({ "card": card.card.id, "folder": folder, "files": listed.len(), "list": list, "changed": changed, "missing_files": missing.count() }),
        || {
            format!(
                "Downloaded {} to {}. Their checksums are in {}.",
                table::count(listed.len() as u64, "file"),
                folder.display(),
                list.display()
            )
        },
    );
    Ok(())
}

/// The files of a card, and the frames of its shots, except those that are superseded.
async fn entries(
    client: &Client,
    card: &CardContents,
    missing: &mut Missing,
) -> Result<Vec<Entry>, Error> {
    let mut entries = Vec::new();
    let mut add = |missing: &mut Missing, path: String, size_bytes, blake3, source| match blake3 {
        Some(blake3) => entries.push(Entry {
            path,
            size_bytes,
            blake3,
            source,
        }),
        None => missing.add(&path, "it has not been uploaded completely"),
    };

    for shot in &card.shots {
        let frames = match frames::list(client, shot.video, None).await {
            Err(error) if error.code().starts_with("original_") => {
                missing.add(&shot.path, &error.to_string());
                continue;
            }
            listed => listed?,
        };
        let directory = split(&shot.path).0;
        for frame in frames {
            if shot.superseded_frames.contains(&frame.number) {
                continue;
            }
            let route = format!("/videos/{}/frames/{}", shot.video, frame.number);
            let path = join(directory, &frame.filename);
            add(
                missing,
                path,
                frame.size_bytes,
                frame.blake3,
                Some((shot.video, route)),
            );
        }
    }

    for file in files(card).filter(|file| !file.is_superseded) {
        let blake3 = match file.id {
            Some(_) => file.blake3.clone(),
            None => Some(blake3::hash(b"").to_hex().to_string()),
        };
        let source = file.id.map(|id| (id, format!("/videos/{id}/original")));
        add(missing, file.path.clone(), file.size_bytes, blake3, source);
    }

    Ok(entries)
}

/// A failure is only a warning, because all footage can be downloaded without these folders.
fn create_empty_folders(bars: &Bars, target: &Folder, card: &CardContents) {
    for path in &card.empty_folders {
        if let Err(error) = target.create_subfolder(path) {
            bars.say(&format!(
                "Warning: {}",
                table::printable(&error.to_string())
            ));
        }
    }
}

/// Why a file is unreachable or lost, if the cluster already knows that.
async fn known_problem(client: &Client, id: VideoId) -> Option<String> {
    #[derive(serde::Deserialize)]
    struct Stored {
        original: OriginalSafety,
    }
    let Stored { original } = client.fetch(&format!("/videos/{id}"), &[]).await.ok()?;
    let is_away = matches!(original.state, SafetyState::Unreachable | SafetyState::Lost);
    is_away.then_some(original.detail)
}

/// Whether the chain in `folder` starts with all entries of the card's own chain. If so, an earlier
/// download has appended to it, and the difference is not a conflict.
async fn is_chain_continued(client: &Client, file: &Entry, folder: &Path) -> Result<bool, Error> {
    let (Some((_, source)), Ok(local)) = (&file.source, fs::read(folder.join(CHAIN))) else {
        return Ok(false);
    };
    let own = client.bytes(source, &[]).await?;
    let entries = |chain: &[u8]| -> Vec<String> {
        let text = decode_xml(chain).unwrap_or_default();
        let hashes = text.split("<c4>").skip(1);
        hashes
            .filter_map(|rest| Some(rest.split_once('<')?.0.to_owned()))
            .collect()
    };
    let own = entries(&own);
    Ok(!own.is_empty() && entries(&local).starts_with(&own))
}

/// The hashes of a file for the checksum file.
struct Hashes {
    listed: Vec<(Algorithm, Hasher)>,
}

impl Hashes {
    fn new(kinds: &BTreeSet<Algorithm>) -> Self {
        let hasher = |kind: &Algorithm| (*kind, Hasher::new(*kind));
        Self {
            listed: kinds.iter().map(hasher).collect(),
        }
    }

    fn update(&mut self, bytes: &[u8]) {
        for (_, hasher) in &mut self.listed {
            hasher.update(bytes);
        }
    }

    fn listed(&self) -> Vec<(Algorithm, String)> {
        let text = |(kind, hasher): &(Algorithm, Hasher)| (*kind, hasher.text());
        self.listed.iter().map(text).collect()
    }
}

/// The checksum files that already exist in a folder.
#[derive(Debug, Default)]
struct ExistingChecksums {
    /// Sequence number of the newest checksum file.
    number: u32,
    /// Entries of all checksum files, oldest first.
    files: Vec<MhlEntry>,
    /// The hash algorithm to compare for each file, keyed by its path in Unicode NFC.
    kinds: BTreeMap<String, Algorithm>,
}

impl ExistingChecksums {
    /// Reads the checksum files in `lists`. An unreadable one contributes no hashes and is left
    /// unchanged.
    fn read(lists: &Path) -> Result<Self, Error> {
        let mut earlier = Self::default();
        let entries = match fs::read_dir(lists) {
            Ok(entries) => entries,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(earlier),
            Err(error) => return Err(cannot_read(lists, &error)),
        };
        let mut paths: Vec<PathBuf> = entries
            .flatten()
            .map(|entry| entry.path())
            .filter(|path| path.extension().is_some_and(|ending| ending == "mhl"))
            .collect();
        // ASC MHL file names start with a sequence number, so this sorts them by age.
        paths.sort();
        for path in paths {
            let name = path.file_name().and_then(|name| name.to_str());
            let number = name.and_then(|name| name.split('_').next()?.parse::<u32>().ok());
            earlier.number = earlier.number.max(number.unwrap_or(0));
            let files = fs::read(&path).map(|list| mhl::parse(list).unwrap_or_default());
            earlier.files.extend(files.unwrap_or_default());
        }
        for file in &earlier.files {
            if let Some((kind, _)) = file.best() {
                let path = composed(&file.path).into_owned();
                earlier.kinds.entry(path).or_insert(*kind);
            }
        }
        Ok(earlier)
    }

    /// Returns the hash algorithms to compute for a file: the default (xxh128), and the one in the
    /// first checksum file, which is needed to tell whether the file has changed.
    fn kinds(&self, path: &str) -> BTreeSet<Algorithm> {
        let before = self.kinds.get(&*composed(path)).copied();
        before.into_iter().chain([Algorithm::Xxh128]).collect()
    }

    /// Returns the paths of the files whose hash differs from the first one recorded.
    fn changed(&self, files: &[NewMhlEntry]) -> Vec<String> {
        let mut first = BTreeMap::new();
        for file in &self.files {
            for (kind, hash) in &file.hashes {
                first.entry((composed(&file.path), *kind)).or_insert(hash);
            }
        }
        let is_changed = |file: &&NewMhlEntry| {
            let mut hashes = file.hashes.iter();
            hashes.any(|(kind, hash)| {
                let before = first.get(&(composed(&file.path), *kind));
                before.is_some_and(|before| *before != hash)
            })
        };
        let changed = files.iter().filter(is_changed);
        changed.map(|file| file.path.clone()).collect()
    }

    /// Writes the next checksum file of the folder and adds it to the ASC MHL chain.
    fn write_next(
        &self,
        lists: &Path,
        name: &str,
        files: &[NewMhlEntry],
    ) -> Result<PathBuf, Error> {
        // The download may have added the card's own checksum files.
        let number = Self::read(lists)?.number + 1;
        let now = jiff::Timestamp::now();
        // The host name is optional in ASC MHL.
        let host = sysinfo::System::host_name().unwrap_or_default();
        let text = mhl::write(&NewChecksumFile {
            files,
            known: &self.files,
            hashed_at: &now.strftime("%Y-%m-%dT%H:%M:%S+00:00").to_string(),
            host: host.trim(),
            version: env!("CARGO_PKG_VERSION"),
        });
        let title = fitted(
            &format!("{number:04}_{}", output::plain_name(name)),
            &now.strftime("_%Y-%m-%d_%H%M%SZ.mhl").to_string(),
        );
        let mut list = Folder::new(lists, false).stage(&title)?;
        list.write(text.as_bytes())?;
        let mut c4 = Hasher::new(Algorithm::C4);
        c4.update(text.as_bytes());
        let chain = lists.join("ascmhl_chain.xml");
        let known = match fs::read(&chain) {
            Ok(known) => Some(known),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(cannot_read(&chain, &error)),
        };
        let known = known
            .as_deref()
            .map(|known| decode_xml(known).unwrap_or_default());
        list.commit()?;
        // An unreadable chain is left unchanged; the new checksum file is valid without it.
        if let Some(longer) = mhl::chain(known.as_deref(), number, &title, &c4.text()) {
            output::write(&chain, longer.as_bytes(), true)?;
        }
        Ok(lists.join(title))
    }
}

fn cannot_read(path: &Path, error: &io::Error) -> Error {
    Error::new(
        Kind::Failed,
        format!("cannot read {}: {error}", path.display()),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_folders_are_kept_and_stay_inside_the_download() {
        let dir = tempfile::tempdir().unwrap();
        let target = Folder::new(&dir.path().join("A001"), false);

        target.create_subfolder("M4ROOT/SUB").unwrap();
        assert!(target.create_subfolder("../SUB").is_err());
        drop(target);

        assert!(dir.path().join("A001/M4ROOT/SUB").is_dir());
    }

    /// The second checksum file must record whether files have changed, which requires the hash
    /// algorithm of the first.
    #[test]
    fn a_folder_with_lists_of_another_kind_gets_comparable_hashes() {
        let dir = tempfile::tempdir().unwrap();
        let lists = dir.path().join(LISTS);
        fs::create_dir(&lists).unwrap();
        let first = "<hashlist><hashes><hash><path>Cafe\u{301}.mov</path>\
            <md5>900150983cd24fb0d6963f7d28e17f72</md5></hash></hashes></hashlist>";
        fs::write(lists.join("0003_A001.mhl"), first).unwrap();
        let earlier = ExistingChecksums::read(&lists).unwrap();
        let written = |content: &[u8]| {
            let mut hashes = Hashes::new(&earlier.kinds("Café.mov"));
            hashes.update(content);
            let file = NewMhlEntry {
                path: "Café.mov".to_owned(),
                size_bytes: content.len() as u64,
                hashes: hashes.listed(),
                previous_path: None,
            };
            let name = "a/".repeat(150);
            let list = earlier.write_next(&lists, &name, std::slice::from_ref(&file));
            let list = fs::read_to_string(list.unwrap()).unwrap();
            (list, earlier.changed(&[file]))
        };
        let (list, changed) = written(b"abc");
        assert_eq!(list.matches("action=\"verified\"").count(), 2, "{list}");
        assert!(changed.is_empty());
        let (list, changed) = written(b"abd");
        assert_eq!(list.matches("action=\"failed\"").count(), 2, "{list}");
        assert_eq!(changed, ["Café.mov"]);
        assert_eq!(ExistingChecksums::read(&lists).unwrap().number, 5);
    }
}
