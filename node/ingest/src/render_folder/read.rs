//! Reads frames, to tell whether they have been written completely. All functions block on the disk.

use std::cell::LazyCell;
use std::fs::File;
use std::io::{self, BufReader, Read};
use std::path::{Path, PathBuf};
use std::time::Instant;

use node_base::listing::stamp;
use node_storage::blob::in_place::state;
use protocol::id::BlobHash;
use protocol::sequence::complete::{self, Completeness};
use protocol::sequence::{FILE_MAX_BYTES, FrameNumber};
use protocol::upload::FileState;
use rustix::fs::{SeekFrom, seek};

use super::POLL_BUDGET;
use super::tracker::{Check, Stamp};
use crate::watch_folder::folder::being_written;

/// A missing write of 64 KiB or more leaves at least one aligned block of this size empty.
const BLOCK_BYTES: usize = 32 << 10;
/// A header can be padded with zeros up to here.
const HEADER_BYTES: u64 = 64 << 10;
static EMPTY_BLOCK: [u8; BLOCK_BYTES] = [0; BLOCK_BYTES];

/// A frame to read.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) number: FrameNumber,
    pub(super) path: PathBuf,
    pub(super) stamp: Stamp,
    pub(super) depth: Depth,
}

/// How a frame is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Depth {
    /// Only its structure, so that adding an archive doesn't read all of it.
    Structure,
    /// Its structure and its content, because it may still be being written.
    Content,
    /// Only for its hash, because it is ready.
    Hash,
}

/// Reads frames for the time of one poll. Returns the hash of each that it read completely.
pub(super) fn read_all(requests: Vec<Request>) -> Vec<(FrameNumber, Check, Option<BlobHash>)> {
    let began = Instant::now();
    let writing = LazyCell::new(being_written);
    // /proc lists paths with all symbolic links resolved.
    let is_open = |path: &Path| {
        path.canonicalize()
            .is_ok_and(|real| writing.contains(&real))
    };

    let mut results = Vec::new();
    for request in requests {
        let (check, hash) = match read(&request) {
            Ok((Check::HasZeros | Check::Incomplete, _)) if is_open(&request.path) => {
                (Check::Changed, None)
            }
            Ok(found) => found,
            Err(error) => (failed(&error), None),
        };
        results.push((request.number, check, hash));

        if began.elapsed() > POLL_BUDGET {
            break;
        }
    }
    results
}

fn read(request: &Request) -> io::Result<(Check, Option<BlobHash>)> {
    let listed = request.stamp.state;
    let structure = match request.depth {
        Depth::Structure | Depth::Content => check(&request.path, listed),
        Depth::Hash => Check::Complete,
    };
    let needs_content = match request.depth {
        Depth::Structure => false,
        Depth::Content => listed.size_bytes <= FILE_MAX_BYTES,
        Depth::Hash => true,
    };
    if !needs_content || matches!(structure, Check::Changed | Check::Unreadable) {
        return Ok((structure, None));
    }

    let file = File::open(&request.path)?;
    let (hash, has_gap) = read_content(&file)?;

    Ok(if Stamp::from(stamp(&file.metadata()?)) != request.stamp {
        (Check::Changed, None)
    } else if !has_gap || request.depth == Depth::Hash {
        (structure, Some(hash))
    } else if structure == Check::Incomplete || has_hole(&file, listed.size_bytes) {
        (Check::Incomplete, Some(hash))
    } else {
        (Check::HasZeros, Some(hash))
    })
}

/// Whether the file system reports a range of the image as never written. Not all of them can tell.
fn has_hole(file: &File, size_bytes: u64) -> bool {
    seek(file, SeekFrom::Hole(HEADER_BYTES)).is_ok_and(|offset| offset < size_bytes)
}

/// The file's hash, and whether it has a block of zeros: an unwritten range, or uncompressed black.
fn read_content(file: &File) -> io::Result<(BlobHash, bool)> {
    let mut reader = BufReader::with_capacity(1 << 20, file);
    let mut hasher = blake3::Hasher::new();
    let mut block = Vec::with_capacity(BLOCK_BYTES);
    let mut has_gap = false;

    while reader
        .by_ref()
        .take(BLOCK_BYTES as u64)
        .read_to_end(&mut block)?
        > 0
    {
        has_gap |= hasher.count() >= HEADER_BYTES && block == EMPTY_BLOCK;
        hasher.update(&block);
        block.clear();
    }
    Ok((hasher.finalize().into(), has_gap))
}

/// Reads the structure of a frame.
///
/// Opening the file also revalidates the attributes that an NFS client has cached.
pub(crate) fn check(path: &Path, expected: FileState) -> Check {
    let read = || -> io::Result<Check> {
        let file = File::open(path)?;
        let found = match complete::check(&file)? {
            // If it stays like this, it is used after a minute and plays normally.
            Completeness::Complete if complete::ends_in_zeros(&file)? => Completeness::Incomplete,
            found => found,
        };
        Ok(match found {
            _ if state(&file.metadata()?) != expected => Check::Changed,
            Completeness::Complete => Check::Complete,
            Completeness::Incomplete | Completeness::OtherFormat => Check::Incomplete,
        })
    };
    read().unwrap_or_else(|error| failed(&error))
}

fn failed(error: &io::Error) -> Check {
    match error.kind() {
        io::ErrorKind::NotFound => Check::Changed,
        _ => Check::Unreadable,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An 8-bit greyscale DPX file of 1024 by 512 pixels, with a header of 64 KiB.
    fn dpx() -> Vec<u8> {
        let mut bytes = vec![0; 64 << 10];
        bytes[..4].copy_from_slice(b"SDPX");
        for (offset, value) in [(4, 64_u32 << 10), (772, 1024), (776, 512), (800, 8)] {
            bytes[offset..offset + 4].copy_from_slice(&value.to_be_bytes());
        }
        bytes.resize(576 << 10, 7);
        bytes
    }

    #[test]
    fn a_preallocated_frame_with_an_unwritten_middle_is_not_complete() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.1001.dpx");
        let result_for = |bytes: &[u8]| {
            std::fs::write(&path, bytes).unwrap();
            let request = Request {
                number: 1001,
                path: path.clone(),
                stamp: stamp(&path.metadata().unwrap()).into(),
                depth: Depth::Content,
            };
            read_all(vec![request])[0]
        };

        let mut bytes = dpx();
        assert_eq!(
            result_for(&bytes),
            (1001, Check::Complete, Some(BlobHash::of(&bytes)))
        );

        bytes[100_000..][..64 << 10].fill(0);
        assert_eq!(result_for(&bytes).1, Check::HasZeros);

        let mut without_end = bytes.clone();
        without_end[400_000..].fill(0);
        assert_eq!(result_for(&without_end).1, Check::Incomplete);

        let _writer = File::options().write(true).open(&path).unwrap();
        assert_eq!(result_for(&bytes).1, Check::Changed);
    }
}
