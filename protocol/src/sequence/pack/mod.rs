//! Pure: packs, which are tar files with frames that were uploaded together.
//!
//! A writer sends [`header`], the file and [`padding`] for each frame, and then [`END`]. The reader
//! accepts the ustar, pax and GNU formats (POSIX.1-2017, `pax`), and concatenated archives.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::{self, BufReader, Read};

use tar::{Archive, Entry, EntryType, Header};

use super::{FILE_MAX_BYTES, FRAMES_MAX, FrameNumber};
use crate::Record;
use crate::id::BlobHash;

pub const BLOCK_BYTES: usize = 512;
/// The end of an archive.
pub const END: [u8; 2 * BLOCK_BYTES] = [0; 2 * BLOCK_BYTES];

/// The most bytes between the data of two members. Long names among them are read into memory.
const HEADERS_BYTES: u64 = 16 << 20;
/// Number of characters of a member's name that messages show.
const SHOWN_CHARS: usize = 80;
const READ_BYTES: usize = 256 << 10;

const NAME_BYTES: usize = 100;

/// The bytes that precede a file of at most [`FILE_MAX_BYTES`]. `modified_s` is a Unix time.
pub fn header(name: &str, size_bytes: u64, modified_s: i64) -> Vec<u8> {
    let mut bytes = Vec::new();
    if name.len() > NAME_BYTES || !name.is_ascii() {
        // The length of a pax record includes its own digits.
        let text = format!(" path={name}\n");
        let digits = |length: usize| length.to_string().len();
        let record = format!(
            "{}{text}",
            text.len() + digits(text.len() + digits(text.len()))
        );
        bytes.extend(block(
            "PaxHeader",
            EntryType::XHeader,
            record.len() as u64,
            0,
        ));
        bytes.extend(record.as_bytes());
        bytes.extend(padding(record.len() as u64));
    }
    bytes.extend(block(name, EntryType::Regular, size_bytes, modified_s));
    bytes
}

/// The bytes that follow a file.
pub fn padding(size_bytes: u64) -> &'static [u8] {
    let length = size_bytes.wrapping_neg() % BLOCK_BYTES as u64;
    &END[..usize::try_from(length).expect("less than a block")]
}

fn block(name: &str, kind: EntryType, size_bytes: u64, modified_s: i64) -> [u8; BLOCK_BYTES] {
    let mut header = Header::new_ustar();
    let length = name.len().min(NAME_BYTES);
    header.as_old_mut().name[..length].copy_from_slice(&name.as_bytes()[..length]);
    header.set_entry_type(kind);
    header.set_mode(0o644);
    header.set_uid(0);
    header.set_gid(0);
    header.set_size(size_bytes);
    header.set_mtime(modified_s.try_into().unwrap_or(0));
    header.set_cksum();
    *header.as_bytes()
}

/// A frame in a pack.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Member {
    pub number: FrameNumber,
    pub offset: u64,
    pub size_bytes: u64,
    pub hash: BlobHash,
}

/// The contents of a pack.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Index {
    /// In ascending order. Of several files with one number, the last one is listed.
    pub members: Vec<Member>,
    pub ignored: Ignored,
}

/// The uploaded files that are not frames of their sequence.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Ignored {
    pub files: u64,
    /// The name that sorts first, shortened.
    pub example: Option<String>,
}

impl Ignored {
    /// The result doesn't depend on the order of additions.
    pub fn add(&mut self, other: &Self) {
        self.files = self.files.saturating_add(other.files);
        let names = self.example.iter().chain(&other.example);
        self.example = names.min().cloned();
    }

    /// A sentence for users; `None` if no file was ignored.
    pub fn warning(&self) -> Option<String> {
        let name = self.example.as_ref()?;
        Some(match self.files {
            1 => format!("The uploaded file {name:?} doesn't match the pattern and isn't shown."),
            files => format!(
                "{files} uploaded files, such as {name:?}, don't match the pattern and aren't shown."
            ),
        })
    }
}

/// Why a pack can't be used.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("it is not an uncompressed tar file")]
    NotTar,
    #[error("the tar file is damaged or incomplete at byte {0}")]
    Damaged(u64),
    #[error("none of its files matches the sequence's pattern")]
    NoFrames,
    #[error("it has more than {FRAMES_MAX} frames")]
    TooMany,
    #[error("{0} is larger than {max} GiB", max = FILE_MAX_BYTES >> 30)]
    TooLarge(String),
    #[error("{0} is stored as a link or a sparse file; create the tar file with regular files")]
    NotRegular(String),
    /// The only error that doesn't depend on the contents.
    #[error(transparent)]
    Read(io::Error),
}

/// Reads a pack and hashes its frames. `number_of` returns the frame number in a file name. Folders
/// in the members' paths are ignored.
pub fn index(
    mut pack: impl Read,
    number_of: impl Fn(&str) -> Option<FrameNumber>,
) -> Result<Index, Error> {
    read_index(&mut pack, &number_of)
}

fn read_index(
    pack: &mut dyn Read,
    number_of: &dyn Fn(&str) -> Option<FrameNumber>,
) -> Result<Index, Error> {
    let progress = Progress::default();
    let mut archive = Archive::new(Source(pack, &progress));
    archive.set_ignore_zeros(true);
    let failed = |_| progress.error();

    let (mut index, mut members) = (Index::default(), BTreeMap::new());
    for entry in archive.entries().map_err(failed)? {
        let mut entry = entry.map_err(failed)?;
        let (offset, size_bytes) = (entry.raw_file_position(), entry.size());
        let stored_bytes = match entry.header().entry_type() {
            EntryType::GNUSparse => entry.header().entry_size().map_err(failed)?,
            _ => size_bytes,
        };
        progress.data_end.set(offset.saturating_add(stored_bytes));

        let (name, kind) = describe(&mut entry);
        if kind.is_dir() || kind.is_pax_global_extensions() {
            continue;
        }

        let shown = name.chars().take(SHOWN_CHARS).collect();
        let Some(number) = number_of(&name) else {
            let example = Some(shown);
            index.ignored.add(&Ignored { files: 1, example });
            continue;
        };
        let member = if kind.is_file() || kind.is_contiguous() {
            if size_bytes > FILE_MAX_BYTES {
                return Err(Error::TooLarge(shown));
            }
            let mut hasher = blake3::Hasher::new();
            let mut data = BufReader::with_capacity(READ_BYTES, entry);
            io::copy(&mut data, &mut hasher).map_err(failed)?;
            Member {
                number,
                offset,
                size_bytes,
                hash: BlobHash::from_bytes(*hasher.finalize().as_bytes()),
            }
        } else {
            // A held frame is often a hard link to an earlier one.
            let link = entry.link_name_bytes().filter(|_| kind.is_hard_link());
            let target = link.and_then(|link| members.get(&number_of(&file_name(&link))?));
            let target = *target.ok_or(Error::NotRegular(shown))?;
            Member { number, ..target }
        };

        members.insert(number, member);
        if members.len() as u64 > FRAMES_MAX {
            return Err(Error::TooMany);
        }
    }
    if members.is_empty() {
        return Err(Error::NoFrames);
    }
    index.members = members.into_values().collect();
    Ok(index)
}

/// The file name and the size of the first member; `None` unless `bytes` has all of its headers.
pub fn first_member(bytes: &[u8]) -> Option<(String, u64)> {
    let mut archive = Archive::new(bytes);
    archive.set_ignore_zeros(true);
    let mut entry = archive.entries().ok()?.next()?.ok()?;
    Some((describe(&mut entry).0, entry.size()))
}

/// The file name and the type of a member. A pax archive stores a sparse file as a regular one.
fn describe(entry: &mut Entry<'_, impl Read>) -> (String, EntryType) {
    let (mut name, mut kind) = (file_name(&entry.path_bytes()), entry.header().entry_type());
    if kind.is_file() {
        let records = entry.pax_extensions().ok().flatten();
        for record in records.into_iter().flatten().flatten() {
            if record.key_bytes().starts_with(b"GNU.sparse.") {
                kind = EntryType::GNUSparse;
            }
            if record.key_bytes() == b"GNU.sparse.name" {
                name = file_name(record.value_bytes());
            }
        }
    }
    (name, kind)
}

fn file_name(path: &[u8]) -> String {
    let name = path.rsplit(|byte| *byte == b'/').next().unwrap_or(path);
    String::from_utf8_lossy(name).into_owned()
}

/// How far a pack has been read, and whether its source has failed.
#[derive(Default)]
struct Progress {
    offset: Cell<u64>,
    /// The end of the latest member; 0 before the first.
    data_end: Cell<u64>,
    failure: Cell<Option<io::Error>>,
}

impl Progress {
    /// Why reading stopped. The `tar` crate reports bad contents as IO errors too.
    fn error(&self) -> Error {
        match self.failure.take() {
            Some(error) => Error::Read(error),
            None if self.data_end.get() == 0 => Error::NotTar,
            None => Error::Damaged(self.offset.get()),
        }
    }
}

/// Records the progress of reading a pack, and limits the size of its headers.
struct Source<'a>(&'a mut dyn Read, &'a Progress);

impl Read for Source<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Self(pack, progress) = self;
        let offset = progress.offset.get();
        if offset.saturating_sub(progress.data_end.get()) > HEADERS_BYTES {
            return Err(io::ErrorKind::InvalidData.into());
        }

        let length = pack.read(buffer).map_err(|error| {
            progress.failure.set(Some(error));
            io::ErrorKind::Other
        })?;
        progress.offset.set(offset + length as u64);
        Ok(length)
    }
}

#[cfg(test)]
mod tests;
