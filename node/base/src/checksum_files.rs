//! Verifies the files in a folder against its checksum files (MHL).

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use crate::checksum_ignore::IgnorePatterns;
use crate::listing::TAKEN;
use crate::listing::stable_files::{FileStamp, is_unfinished};
use crate::platform::slash_path;
use ingest_plan::is_system_file;
use media::checksum::mhl::{self, MhlEntry};
use media::checksum::{Algorithm, Hasher};
use protocol::name::composed;
use protocol::sequence::name::format_of;

/// Bytes hashed at once.
const READ_BYTES: usize = 1 << 20;

/// Maximum number of files that one message names.
const NAMED_MAX: usize = 5;

/// All parsed checksum files, each with its file attributes at the time it was read.
#[derive(Debug, Default)]
pub struct ChecksumFiles {
    read: BTreeMap<PathBuf, (FileStamp, Files)>,
    ignore: BTreeMap<PathBuf, IgnorePatterns>,
}

/// Entries of a checksum file, keyed by path in Unicode NFC, because systems differ in how they
/// store accents.
type Files = BTreeMap<String, MhlEntry>;

/// What reading the checksum files of a folder has shown, in full sentences.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Findings {
    /// Checksum files that can't be used or that list missing files, so the folder may be incomplete
    /// or damaged.
    pub gaps: Vec<String>,
    pub warnings: Vec<String>,
}

/// Whether a folder has a file that a checksum file lists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    Missing,
    /// An interrupted copy can leave such a file, and nothing else compares it with its entry.
    Empty,
    Present,
}

/// Expected size and hash of one file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChecksumEntry {
    /// Path of the checksum file within the watched folder.
    pub list: PathBuf,
    pub size_bytes: Option<u64>,
    /// `None` if the entry has no supported hash.
    pub hash: Option<(Algorithm, String)>,
}

impl ChecksumEntry {
    /// The property that is verified: the name of a hash algorithm, `size`, or `None` if there is
    /// none.
    pub fn compared(&self) -> Option<&'static str> {
        let hash = self.hash.as_ref();
        hash.and_then(|(algorithm, _)| mhl::name(*algorithm))
            .or_else(|| self.size_bytes.map(|_| "size"))
    }

    /// Compares the entry with the hash of the whole file.
    ///
    /// # Errors
    /// [`Error::Mismatch`] with both values.
    pub fn check(&self, hasher: &Hasher) -> Result<(), Error> {
        match &self.hash {
            Some((algorithm, expected)) if *expected != hasher.text() => Err(Error::Mismatch {
                list: self.list.display().to_string(),
                what: mhl::name(*algorithm).unwrap_or("hash"),
                expected: expected.clone(),
                found: hasher.text(),
            }),
            _ => Ok(()),
        }
    }
}

/// Returns the folder that the checksum file at `path` describes, or `None` if `path` is not a
/// checksum file.
pub fn base(path: &Path) -> Option<&Path> {
    if !path
        .extension()
        .is_some_and(|extension| extension.eq_ignore_ascii_case("mhl"))
    {
        return None;
    }
    let folder = path.parent()?;
    // ASC MHL keeps its checksum files in a subfolder.
    if folder.file_name().is_some_and(|name| name == "ascmhl") {
        folder.parent()
    } else {
        Some(folder)
    }
}

impl ChecksumFiles {
    /// Reads new and changed checksum files, and reports only on those. Blocks on the disk.
    pub fn refresh(&mut self, root: &Path, all: &BTreeMap<PathBuf, FileStamp>) -> Findings {
        let mut findings = Findings::default();
        self.read.retain(|path, _| all.contains_key(path));
        self.ignore.retain(|path, _| all.contains_key(path));
        let changed = all.iter().filter(|(path, stamp)| {
            let read = self.read.get(*path);
            base(path).is_some() && read.is_none_or(|(before, _)| before != *stamp)
        });
        let changed: Vec<_> = changed.collect();
        if changed.is_empty() {
            return findings;
        }

        let sizes: BTreeMap<String, u64> = all
            .iter()
            .filter_map(|(path, stamp)| {
                Some((composed(&slash_path(path)?).into_owned(), stamp.size_bytes))
            })
            .collect();
        let presence = |whole: &str| match sizes.get(&*composed(whole)) {
            Some(0) => Presence::Empty,
            None if !is_frame(&root.join(whole)) && !was_imported(&root.join(whole)) => {
                Presence::Missing
            }
            _ => Presence::Present,
        };

        let mut lists = Vec::new();
        for (path, stamp) in changed {
            let (files, ignore) = match read(&root.join(path)) {
                Ok(list) => list,
                Err(problem) => {
                    findings.gaps.push(unusable(path, &problem));
                    (Files::new(), IgnorePatterns::default())
                }
            };
            self.ignore.insert(path.clone(), ignore);
            self.read.insert(path.clone(), (*stamp, files));
            lists.push(path);
        }
        // A later generation can ignore the files of an earlier one, so all are read first.
        for path in lists {
            let (_, files) = &self.read[path];
            findings.warnings.extend(unhashed(path, files));
            findings.gaps.extend(self.gaps_of(path, files, &presence));
        }
        findings
    }

    /// Describes the listed files that are missing or have only unsupported hashes, in sentences.
    pub fn gaps(&self, presence: &dyn Fn(&str) -> Presence) -> Vec<String> {
        self.read
            .iter()
            .flat_map(|(list, (_, files))| self.gaps_of(list, files, presence))
            .collect()
    }

    fn gaps_of(
        &self,
        list: &Path,
        files: &Files,
        presence: &dyn Fn(&str) -> Presence,
    ) -> Vec<String> {
        let missing = self.missing_from(list, files, presence);
        missing
            .into_iter()
            .chain(self.unsupported_in(list, files))
            .collect()
    }

    /// Names the files whose hashes in `list` can't be verified, unless another list has one that can.
    fn unsupported_in(&self, list: &Path, files: &Files) -> Option<String> {
        let base = base(list)?;
        let lacks_hash = |file: &str| {
            self.checksum(&base.join(file))
                .is_some_and(|entry| entry.hash.is_none())
        };
        let names: Vec<&str> = files
            .iter()
            .filter(|(file, entry)| {
                has_unsupported_hash(entry) && !is_ignored(file) && lacks_hash(file)
            })
            .map(|(file, _)| file.as_str())
            .collect();

        (!names.is_empty()).then(|| {
            format!(
                "The checksum file {} lists files whose hashes are unsupported or malformed ({}): {}.",
                list.display(),
                names.len(),
                first(&names)
            )
        })
    }

    fn missing_from(
        &self,
        list: &Path,
        files: &Files,
        presence: &dyn Fn(&str) -> Presence,
    ) -> Option<String> {
        let base = base(list)?;
        let missing: Vec<&str> = files
            .iter()
            .filter(|(file, entry)| {
                let whole = base.join(file);
                let is_there = match slash_path(&whole).map(|whole| presence(&whole)) {
                    Some(Presence::Present) => true,
                    Some(Presence::Empty) => can_be_empty(entry),
                    Some(Presence::Missing) | None => false,
                };
                !is_there && !is_ignored(file) && !self.is_excluded(list, &whole)
            })
            .map(|(file, _)| file.as_str())
            .collect();

        (!missing.is_empty()).then(|| {
            format!(
                "The checksum file {} lists files that are missing ({}): {}.",
                list.display(),
                missing.len(),
                first(&missing)
            )
        })
    }

    /// Adds a checksum file that isn't on this machine, in place of any other at `path`.
    ///
    /// # Errors
    /// Why the file can't be used, as a clause.
    pub fn insert(&mut self, path: &Path, content: &[u8]) -> Result<(), String> {
        self.read.remove(path);
        self.ignore.remove(path);

        let (files, ignore) = parse(content)?;
        self.read
            .insert(path.to_owned(), (FileStamp::default(), files));
        self.ignore.insert(path.to_owned(), ignore);
        Ok(())
    }

    /// Returns the entry for a file from the newest checksum file that has a hash for it, or else
    /// from the newest one that lists it.
    pub fn checksum(&self, path: &Path) -> Option<ChecksumEntry> {
        let mut entries = self.entries(path);
        let best = entries.iter().position(|entry| entry.hash.is_some());
        (!entries.is_empty()).then(|| entries.swap_remove(best.unwrap_or(0)))
    }

    /// Returns all entries for a file, newest first.
    pub fn entries(&self, path: &Path) -> Vec<ChecksumEntry> {
        // ASC MHL numbers its generations, so the last checksum file by name is the newest.
        let entries = self.read.iter().rev().filter_map(|(list, (_, files))| {
            let relative = slash_path(path.strip_prefix(base(list)?).ok()?)?;
            let file = files.get(&*composed(&relative));
            let file = file.filter(|_| !self.is_excluded(list, path))?;
            Some(ChecksumEntry {
                list: list.clone(),
                size_bytes: file.size_bytes,
                hash: file.best().cloned(),
            })
        });
        entries.collect()
    }

    /// Whether the entry of `list` for the file at `path` no longer counts. In ASC MHL, the newest
    /// generation of each folder around the file can ignore it.
    fn is_excluded(&self, list: &Path, path: &Path) -> bool {
        let is_asc = list.parent().is_some_and(|it| it.ends_with("ascmhl"));
        let ignores = |folder: &Path| {
            let history = folder.join("ascmhl");
            let lists = self.ignore.range(history.clone()..);
            let (_, newest) = lists.take_while(|it| it.0.starts_with(&history)).last()?;
            let relative = slash_path(path.strip_prefix(folder).ok()?)?;
            Some(newest.ignores(&composed(&relative)))
        };
        is_asc
            && path
                .ancestors()
                .skip(1)
                .any(|folder| ignores(folder) == Some(true))
    }
}

/// Says that the checksum file at `path` can't be used. `problem` is a clause.
pub fn unusable(path: &Path, problem: &str) -> String {
    format!(
        "The checksum file {} cannot be used: {problem}.",
        path.display()
    )
}

fn can_be_empty(entry: &MhlEntry) -> bool {
    entry.size_bytes.unwrap_or(0) == 0
        && entry
            .best()
            .is_none_or(|(algorithm, hash)| Hasher::new(*algorithm).text() == *hash)
}

/// MHL version 1 has `null` for a file that was copied without a hash.
fn has_unsupported_hash(entry: &MhlEntry) -> bool {
    entry.unsupported.iter().any(|name| name != "null")
}

/// Returns a warning about the entries of a checksum file that have no hash at all, if any.
fn unhashed(list: &Path, files: &Files) -> Option<String> {
    let names: Vec<&str> = files
        .values()
        .filter(|file| file.hashes.is_empty() && !has_unsupported_hash(file))
        .map(|file| file.path.as_str())
        .collect();

    (!names.is_empty()).then(|| {
        format!(
            "The checksum file {} has no hash for {} of its files, so at most their size is verified: {}.",
            list.display(),
            names.len(),
            first(&names)
        )
    })
}

/// Joins the first few names, with an ellipsis if there are more.
fn first(names: &[&str]) -> String {
    let more = if names.len() > NAMED_MAX { ", ..." } else { "" };
    format!("{}{more}", names[..names.len().min(NAMED_MAX)].join(", "))
}

/// Whether a listed file is one that is never imported, such as `.DS_Store`.
fn is_ignored(path: &str) -> bool {
    path.split('/')
        .any(|name| is_unfinished(name) || is_system_file(name))
}

/// Whether a file exists and can be a frame. Listings leave out the frames of image sequences.
fn is_frame(path: &Path) -> bool {
    path.to_str().and_then(format_of).is_some() && path.is_file()
}

/// Whether a file was imported and moved away before this process started.
fn was_imported(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default();
    let folder = path.parent().unwrap_or(path).join(TAKEN);
    folder.join(name).exists()
}

/// Folders whose checksum files are still changing. Their files cannot be verified yet, so none is
/// imported.
pub fn unsettled<'a>(
    all: &'a BTreeMap<PathBuf, FileStamp>,
    steady: &[(PathBuf, FileStamp)],
) -> BTreeSet<&'a Path> {
    let still: BTreeSet<&Path> = steady.iter().map(|(path, _)| path.as_path()).collect();
    all.keys()
        .filter(|path| !still.contains(path.as_path()))
        .filter_map(|path| base(path))
        .collect()
}

fn read(path: &Path) -> Result<(Files, IgnorePatterns), String> {
    let mut list = Vec::new();
    let limit = u64::try_from(mhl::BYTES_MAX).unwrap_or(u64::MAX) + 1;
    File::open(path)
        .and_then(|file| file.take(limit).read_to_end(&mut list))
        .map_err(|error| error.to_string())?;
    parse(&list)
}

fn parse(list: &[u8]) -> Result<(Files, IgnorePatterns), String> {
    let list = mhl::parse_list(list).map_err(|error| error.to_string())?;
    let named = list
        .files
        .into_iter()
        .map(|file| (composed(&file.path).into_owned(), file));
    Ok((named.collect(), IgnorePatterns::new(&list.ignore)))
}

/// Why a file doesn't match its entry in a checksum file.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot read the file: {0}")]
    Read(#[from] io::Error),
    #[error("its {what} is {found}, but {list} says {expected}")]
    Mismatch {
        list: String,
        what: &'static str,
        expected: String,
        found: String,
    },
}

impl Error {
    pub fn advice(&self) -> &'static str {
        match self {
            Self::Read(_) => "check that the file is readable, and upload it again",
            Self::Mismatch { .. } => protocol::error_code::ErrorCode::HashListMismatch.advice(),
        }
    }
}

/// Verifies a file against its entry. Reads the whole file if the entry has a checksum, and blocks.
///
/// # Errors
/// [`Error::Mismatch`] with both values, or the file cannot be read.
pub fn compare(path: &Path, expected: &ChecksumEntry) -> Result<(), Error> {
    let mut file = File::open(path)?;
    let size_bytes = file.metadata()?.len();
    if let Some(expected_bytes) = expected.size_bytes
        && expected_bytes != size_bytes
    {
        return Err(Error::Mismatch {
            list: expected.list.display().to_string(),
            what: "size in bytes",
            expected: expected_bytes.to_string(),
            found: size_bytes.to_string(),
        });
    }
    let Some((algorithm, _)) = &expected.hash else {
        return Ok(());
    };
    let mut hasher = Hasher::new(*algorithm);
    let mut buffer = vec![0; READ_BYTES];
    loop {
        let read = file.read(&mut buffer)?;
        if read == 0 {
            return expected.check(&hasher);
        }
        hasher.update(&buffer[..read]);
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::listing::deliveries::Deliveries;

    /// Writes `files` and one checksum file. Returns the warnings and the entry for each file.
    fn check(files: &[&str], entries: &str) -> (Vec<String>, Vec<Option<ChecksumEntry>>) {
        let dir = tempfile::tempdir().unwrap();
        for file in files {
            let path = dir.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "abc").unwrap();
        }
        let list = format!("<hashlist>{entries}</hashlist>");
        fs::write(dir.path().join("A001.mhl"), list).unwrap();
        let all = crate::listing::files(dir.path(), &mut Deliveries::default()).unwrap();
        let mut lists = ChecksumFiles::default();
        let Findings { gaps, warnings } = lists.refresh(dir.path(), &all);
        let sentences = [gaps, warnings].concat();
        assert_eq!(lists.refresh(dir.path(), &all), Findings::default());
        let expected = files.iter().map(|file| lists.checksum(Path::new(file)));
        (sentences, expected.collect())
    }

    #[test]
    fn a_later_generation_can_ignore_files() {
        let files = [
            ("report.txt", false),
            ("Clips/log.txt", false),
            ("Clips/keep.txt", true),
            ("Thumbs/a.jpg", false),
            ("Clips/Thumbs", true),
            ("a.xml", false),
            ("Clips/a.xml", true),
        ];
        let dir = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            let path = dir.path().join("CARD").join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        };
        let entry = |name: &str| format!("<hash><path>{name}</path><xxh64>00</xxh64></hash>");
        let entries = files.map(|(name, _)| entry(name)).concat() + &entry("removed.txt");
        write(
            "ascmhl/0001.mhl",
            &format!("<hashlist>{entries}</hashlist>"),
        );
        let patterns = ["*.txt", "!keep.txt", "Thumbs/", "/a.xml", "["];
        let patterns = patterns
            .map(|it| format!("<pattern>{it}</pattern>"))
            .concat();
        let info = format!("<processinfo><ignore>{patterns}</ignore></processinfo>");
        write("ascmhl/0002.mhl", &format!("<hashlist>{info}</hashlist>"));
        for (name, _) in files {
            write(name, "edited");
        }
        let all = crate::listing::files(dir.path(), &mut Deliveries::default()).unwrap();
        let mut lists = ChecksumFiles::default();
        assert_eq!(lists.refresh(dir.path(), &all), Findings::default());
        for (name, is_verified) in files {
            let entry = lists.checksum(&Path::new("CARD").join(name));
            assert_eq!(entry.is_some(), is_verified, "{name}");
        }
    }

    #[test]
    fn names_are_compared_in_one_form() {
        let entry = "<hash><file>Caf\u{e9}.mov</file><xxhash64>990977adf52cbc45</xxhash64></hash>";
        let (sentences, expected) = check(&["Cafe\u{301}.mov"], entry);
        assert!(sentences.is_empty(), "{sentences:?}");
        let expected = expected[0].as_ref().expect("it is the same name");
        assert_eq!(expected.compared(), Some("xxh64"));
        let dir = tempfile::tempdir().unwrap();
        let damaged = dir.path().join("x");
        fs::write(&damaged, "abc").unwrap();
        assert!(matches!(
            compare(&damaged, expected),
            Err(Error::Mismatch { what: "xxh64", .. })
        ));
    }

    #[test]
    fn entries_without_a_supported_hash_are_reported() {
        let entries = "<hash><file>a.mov</file><size>3</size><null/></hash>\
            <hash><file>b.mov</file><crc64>12</crc64></hash>\
            <hash><file>c.mov</file><size>3</size><md5>900150983cd24fb0d6963f7d28e17f72</md5></hash>";
        let (sentences, expected) = check(&["a.mov", "b.mov", "c.mov", "d.mov"], entries);
        assert_eq!(
            sentences,
            [
                "The checksum file A001.mhl lists files whose hashes are unsupported or malformed (1): b.mov.",
                "The checksum file A001.mhl has no hash for 1 of its files, so at most their size is verified: a.mov."
            ]
        );
        let compared = expected
            .iter()
            .map(|one| one.as_ref().map(ChecksumEntry::compared));
        assert_eq!(
            compared.collect::<Vec<_>>(),
            [Some(Some("size")), Some(None), Some(Some("md5")), None]
        );
    }

    #[test]
    fn hidden_files_and_taken_files_are_not_missing() {
        let entry = |name: &str| format!("<hash><file>{name}</file><xxh32>32d153ff</xxh32></hash>");
        let entries = [".DS_Store", "clips/.hidden/x", "clips/one.mov", "two.mov"].map(entry);
        let (sentences, _) = check(&["clips/taken/one.mov"], &entries.concat());
        assert_eq!(
            sentences,
            ["The checksum file A001.mhl lists files that are missing (1): two.mov."]
        );
    }
}
