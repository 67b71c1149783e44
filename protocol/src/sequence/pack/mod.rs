//! Pure: packs, which are tar files with frames that were uploaded together.
//!
//! A writer sends [`header`], the file and [`padding`] for each frame, and then [`END`]. The reader
//! accepts the ustar, pax and GNU formats (POSIX.1-2017, `pax`), and concatenated archives.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::ops::Range;

use super::{FILE_MAX_BYTES, FRAMES_MAX, FrameNumber};
use crate::Record;
use crate::id::BlobHash;

pub const BLOCK_BYTES: usize = 512;
/// The end of an archive.
pub const END: [u8; 2 * BLOCK_BYTES] = [0; 2 * BLOCK_BYTES];

/// Size of the largest pax header or GNU long name that is read into memory.
const EXTENSION_BYTES: u64 = 1 << 20;
/// Number of characters of a member's name that messages show.
const SHOWN_CHARS: usize = 80;
const READ_BYTES: usize = 256 << 10;

const NAME: Range<usize> = 0..100;
const MODE: Range<usize> = 100..108;
const OWNER: Range<usize> = 108..116;
const GROUP: Range<usize> = 116..124;
const SIZE: Range<usize> = 124..136;
const MODIFIED: Range<usize> = 136..148;
const CHECKSUM: Range<usize> = 148..156;
const KIND: usize = 156;
const LINK: Range<usize> = 157..257;
const MAGIC: Range<usize> = 257..265;

type Block = [u8; BLOCK_BYTES];

/// The bytes that precede a file of at most [`FILE_MAX_BYTES`]. `modified_s` is a Unix time.
pub fn header(name: &str, size_bytes: u64, modified_s: i64) -> Vec<u8> {
    let mut bytes = Vec::new();
    if name.len() > NAME.len() || !name.is_ascii() {
        // The length of a pax record includes its own digits.
        let text = format!(" path={name}\n");
        let digits = |length: usize| length.to_string().len();
        let record = format!(
            "{}{text}",
            text.len() + digits(text.len() + digits(text.len()))
        );
        bytes.extend(block("PaxHeader", b'x', record.len() as u64, 0));
        bytes.extend(record.as_bytes());
        bytes.extend(padding(record.len() as u64));
    }
    bytes.extend(block(name, b'0', size_bytes, modified_s));
    bytes
}

/// The bytes that follow a file.
pub fn padding(size_bytes: u64) -> &'static [u8] {
    let length = size_bytes.wrapping_neg() % BLOCK_BYTES as u64;
    &END[..usize::try_from(length).expect("less than a block")]
}

fn block(name: &str, kind: u8, size_bytes: u64, modified_s: i64) -> Block {
    fn write(field: &mut [u8], value: u64) {
        let digits = field.len() - 1;
        let value = value.min((1 << (3 * digits)) - 1);
        field[..digits].copy_from_slice(format!("{value:0digits$o}").as_bytes());
    }
    let mut block = [0; BLOCK_BYTES];
    let length = name.len().min(NAME.len());
    block[..length].copy_from_slice(&name.as_bytes()[..length]);
    write(&mut block[MODE], 0o644);
    write(&mut block[OWNER], 0);
    write(&mut block[GROUP], 0);
    write(&mut block[SIZE], size_bytes);
    write(&mut block[MODIFIED], modified_s.try_into().unwrap_or(0));
    block[KIND] = kind;
    block[MAGIC].copy_from_slice(b"ustar\x0000");
    let sum = checksum(&block);
    write(&mut block[CHECKSUM], sum);
    block
}

fn checksum(block: &Block) -> u64 {
    let byte = |at| {
        if CHECKSUM.contains(&at) {
            b' '
        } else {
            block[at]
        }
    };
    (0..BLOCK_BYTES).map(|at| u64::from(byte(at))).sum()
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
    pack: impl Read,
    number_of: impl Fn(&str) -> Option<FrameNumber>,
) -> Result<Index, Error> {
    let mut archive = Archive {
        pack,
        offset: 0,
        buffer: vec![0; READ_BYTES],
    };
    let (mut index, mut members) = (Index::default(), BTreeMap::new());
    while let Some(entry) = archive.next_entry()? {
        let (offset, size_bytes) = (archive.offset, entry.size_bytes);
        let name = file_name(&entry.path);
        let shown = || name.chars().take(SHOWN_CHARS).collect();
        let Some(number) = number_of(name).filter(|_| entry.kind != b'5') else {
            if entry.kind != b'5' {
                let example = Some(shown());
                index.ignored.add(&Ignored { files: 1, example });
            }
            archive.read_data(size_bytes, |_| ())?;
            continue;
        };
        let (offset, size_bytes, hash) = match entry.kind {
            b'0' | b'7' | 0 if size_bytes > FILE_MAX_BYTES => return Err(Error::TooLarge(shown())),
            b'0' | b'7' | 0 => {
                let mut hasher = blake3::Hasher::new();
                archive.read_data(size_bytes, |bytes| {
                    hasher.update(bytes);
                })?;
                let hash = BlobHash::from_bytes(*hasher.finalize().as_bytes());
                (offset, size_bytes, hash)
            }
            // A held frame is often a hard link to an earlier one.
            kind => {
                let target = number_of(file_name(&entry.link)).filter(|_| kind == b'1');
                let target: Option<&Member> = target.and_then(|it| members.get(&it));
                let target = target.ok_or_else(|| Error::NotRegular(shown()))?;
                (target.offset, target.size_bytes, target.hash)
            }
        };
        let member = Member {
            number,
            offset,
            size_bytes,
            hash,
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
    let mut archive = Archive {
        pack: bytes,
        offset: 0,
        buffer: vec![0; READ_BYTES],
    };
    let entry = archive.next_entry().ok().flatten()?;
    Some((file_name(&entry.path).to_owned(), entry.size_bytes))
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// The header of a member, with its extensions applied.
struct Entry {
    path: String,
    link: String,
    kind: u8,
    size_bytes: u64,
}

/// The values that extension headers set for the next member.
#[derive(Default, PartialEq)]
struct Overrides {
    path: Option<String>,
    link: Option<String>,
    size_bytes: Option<u64>,
    is_sparse: bool,
}

impl Overrides {
    /// Applies records of the form `LENGTH KEY=VALUE\n`; `None` if one is malformed.
    fn read_pax(&mut self, mut records: &[u8]) -> Option<()> {
        while !records.is_empty() {
            let space = records.iter().position(|it| *it == b' ')?;
            let length = str::from_utf8(&records[..space]).ok()?.parse().ok()?;
            let (record, rest) = records.split_at_checked(length)?;
            let record = String::from_utf8_lossy(record.get(space + 1..)?.strip_suffix(b"\n")?);
            match record.split_once('=')? {
                ("path", path) if !self.is_sparse => self.path = Some(path.to_owned()),
                ("linkpath", link) => self.link = Some(link.to_owned()),
                ("size", size) => self.size_bytes = Some(size.parse().ok()?),
                ("GNU.sparse.name", path) => {
                    (self.path, self.is_sparse) = (Some(path.to_owned()), true);
                }
                ("GNU.sparse.size", _) => self.is_sparse = true,
                _ => {}
            }
            records = rest;
        }
        Some(())
    }
}

struct Archive<R> {
    pack: R,
    offset: u64,
    buffer: Vec<u8>,
}

impl<R: Read> Archive<R> {
    /// Reads up to the data of the next member.
    fn next_entry(&mut self) -> Result<Option<Entry>, Error> {
        let mut overrides = Overrides::default();
        loop {
            let at = self.offset;
            let invalid = || {
                if at == 0 {
                    Error::NotTar
                } else {
                    Error::Damaged(at)
                }
            };
            let mut bytes = Vec::with_capacity(BLOCK_BYTES);
            let mut next = (&mut self.pack).take(BLOCK_BYTES as u64);
            self.offset += next.read_to_end(&mut bytes).map_err(Error::Read)? as u64;
            if bytes.iter().all(|it| *it == 0) && overrides == Overrides::default() {
                if bytes.is_empty() {
                    return Ok(None);
                }
                continue;
            }
            let block = Block::try_from(bytes).ok();
            let block = block.filter(|it| number(&it[CHECKSUM]) == Some(checksum(it)));
            let block = block.ok_or_else(invalid)?;
            let (kind, size_bytes) = (block[KIND], number(&block[SIZE]).ok_or_else(invalid)?);
            if !matches!(kind, b'x' | b'g' | b'L' | b'K') {
                let has_data = !(b'1'..=b'6').contains(&kind);
                let size_bytes = overrides.size_bytes.unwrap_or(size_bytes);
                // The ustar prefix holds only folders, so it isn't needed.
                return Ok(Some(Entry {
                    path: overrides.path.unwrap_or_else(|| text(&block[NAME])),
                    link: overrides.link.unwrap_or_else(|| text(&block[LINK])),
                    kind: if overrides.is_sparse { b'S' } else { kind },
                    size_bytes: if has_data { size_bytes } else { 0 },
                }));
            }
            if size_bytes > EXTENSION_BYTES {
                return Err(Error::Damaged(at));
            }
            let mut data = Vec::new();
            self.read_data(size_bytes, |bytes| data.extend_from_slice(bytes))?;
            match kind {
                b'x' => overrides.read_pax(&data).ok_or(Error::Damaged(at))?,
                b'L' => overrides.path = Some(text(&data)),
                b'K' => overrides.link = Some(text(&data)),
                _ => {}
            }
        }
    }

    /// Passes the data of a member to `consume`, and skips its padding.
    fn read_data(&mut self, size_bytes: u64, mut consume: impl FnMut(&[u8])) -> Result<(), Error> {
        let mut left = size_bytes;
        while left > 0 {
            let length = usize::try_from(left).map_or(READ_BYTES, |it| it.min(READ_BYTES));
            consume(self.read_exact(length)?);
            left -= length as u64;
        }
        self.read_exact(padding(size_bytes).len()).map(drop)
    }

    fn read_exact(&mut self, length: usize) -> Result<&[u8], Error> {
        let bytes = &mut self.buffer[..length];
        match self.pack.read_exact(bytes) {
            Ok(()) => {
                self.offset += length as u64;
                Ok(bytes)
            }
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                Err(Error::Damaged(self.offset))
            }
            Err(error) => Err(Error::Read(error)),
        }
    }
}

/// A text field, which ends at the first zero byte.
fn text(field: &[u8]) -> String {
    let bytes = field.split(|it| *it == 0).next().unwrap_or_default();
    String::from_utf8_lossy(bytes).into_owned()
}

/// A numeric field: octal digits, or GNU's base 256 if the first byte is 0x80.
fn number(field: &[u8]) -> Option<u64> {
    if let [0x80, bytes @ ..] = field {
        let push = |value: u64, byte: &u8| Some(value.checked_mul(256)? | u64::from(*byte));
        return bytes.iter().try_fold(0, push);
    }
    match text(field).trim() {
        "" => Some(0),
        digits => u64::from_str_radix(digits, 8).ok(),
    }
}

#[cfg(test)]
mod tests;
