//! Reads a task's input file, parts of which may not be on this node yet.
//!
//! The node fetches missing chunks while the worker runs. The worker requests them with
//! [`Event::NeedChunks`] or [`Event::NeedPages`], and the node reports each on standard input once it
//! is on disk.
//! Until then a read blocks, both in our own code and in a demuxer. A hole in the file would read
//! as zeros, which decode to wrong frames without an error.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use container::join::recipe::Source;
use parking_lot::{Condvar, Mutex};
use protocol::blob::Pages;
use protocol::upload::CHUNK_SIZE;
use protocol::worker::{self, Arrival, Event};

use crate::source::span::{self, Recording};

/// The input of this process, if parts of it are missing.
static PARTIAL: OnceLock<Partial> = OnceLock::new();

/// Maximum number of chunks per event. The event then fits in one atomic pipe write, so events from
/// different threads do not interleave.
const REQUEST_CHUNKS_MAX: usize = 512;
/// A chunk is requested whole if more of its pages are needed, so that later jobs can use it too.
const SPARSE_PAGES_MAX: u32 = Pages::PER_CHUNK / 8 * 7;

#[derive(Debug)]
struct Partial {
    /// The files, with the offset of each among the chunks. Each file starts a new chunk.
    files: Vec<(PathBuf, u64)>,
    is_uploading: bool,
    events: File,
    chunks: Mutex<Chunks>,
    arrived: Condvar,
}

#[derive(Debug, Default)]
struct Chunks {
    here: Coverage,
    requested: Coverage,
    /// Whether the node has stopped delivering chunks.
    is_over: bool,
}

/// Whole chunks, and pages of others.
#[derive(Debug, Default)]
struct Coverage {
    chunks: BTreeSet<u32>,
    pages: BTreeMap<u32, Pages>,
}

impl Coverage {
    /// The chunks in which a part of `range` isn't covered.
    fn gaps<'a>(&'a self, range: &'a Range<u64>) -> impl Iterator<Item = u32> + 'a {
        chunks_of(range.clone()).filter(|chunk| {
            let pages = self.pages.get(chunk);
            !self.chunks.contains(chunk)
                && !pages.is_some_and(|pages| pages.contains(Pages::of(*chunk, range)))
        })
    }

    fn covers(&self, range: &Range<u64>) -> bool {
        self.gaps(range).next().is_none()
    }

    fn add_pages(&mut self, chunk: u32, pages: Pages) {
        self.pages.entry(chunk).or_default().insert(pages);
    }
}

/// Whether parts of the input may still be missing.
pub(crate) fn is_arriving() -> bool {
    PARTIAL.get().is_some()
}

/// Whether the input is still uploading, so that a missing chunk can take any time to arrive.
pub(crate) fn is_uploading() -> bool {
    PARTIAL.get().is_some_and(|partial| partial.is_uploading)
}

/// Whether parts of the file at `path` may still be missing.
pub(crate) fn is_partial(path: &Path) -> bool {
    Partial::of(path).is_some()
}

/// Makes subsequent reads of the files at `paths` wait for chunks that are not in `here`.
///
/// # Errors
/// The listener thread cannot be started.
pub(crate) fn expect_chunks(
    paths: &[&Path],
    here: Vec<Range<u32>>,
    is_uploading: bool,
    events: File,
) -> io::Result<()> {
    let partial = PARTIAL.get_or_init(|| Partial {
        files: with_offsets(paths),
        is_uploading,
        events,
        chunks: Mutex::new(Chunks {
            here: Coverage {
                chunks: here.into_iter().flatten().collect(),
                pages: BTreeMap::new(),
            },
            ..Chunks::default()
        }),
        arrived: Condvar::new(),
    });
    let listen = move || {
        while let Ok(Some(arrival)) = worker::read_frame(&mut io::stdin().lock()) {
            match arrival {
                Arrival::Chunk(chunk) => drop(partial.chunks.lock().here.chunks.insert(chunk)),
                Arrival::Pages(chunk, pages) => partial.chunks.lock().here.add_pages(chunk, pages),
            }
            partial.arrived.notify_all();
        }
        partial.chunks.lock().is_over = true;
        partial.arrived.notify_all();
    };
    let thread = std::thread::Builder::new().name("parts".to_owned());
    thread.spawn(listen).map(drop)
}

/// Pairs each file with its offset among the chunks of all files.
fn with_offsets(paths: &[&Path]) -> Vec<(PathBuf, u64)> {
    let mut end = 0;
    let files = paths.iter().map(|path| {
        let start = end;
        // A missing file fails the task when it is opened.
        let size_bytes = path.metadata().map_or(0, |metadata| metadata.len());
        end += size_bytes.next_multiple_of(CHUNK_SIZE.into());
        (path.to_path_buf(), start)
    });
    files.collect()
}

impl Partial {
    fn of(path: &Path) -> Option<(&'static Self, u64)> {
        let partial = PARTIAL.get()?;
        let (_, offset) = partial.files.iter().find(|(known, _)| known == path)?;
        Some((partial, *offset))
    }

    fn has(&self, range: &Range<u64>) -> bool {
        self.chunks.lock().here.covers(range)
    }

    fn ask(&self, chunks: &mut Chunks, needed: impl Iterator<Item = u32>) -> io::Result<()> {
        let (here, requested) = (&chunks.here.chunks, &mut chunks.requested.chunks);
        let new: Vec<u32> = needed
            .filter(|chunk| !here.contains(chunk) && requested.insert(*chunk))
            .collect();
        for some in new.chunks(REQUEST_CHUNKS_MAX) {
            self.send(&Event::NeedChunks(some.to_vec()))?;
        }
        Ok(())
    }

    /// Requests the pages of `ranges`, or their whole chunk if that is mostly needed.
    fn ask_for_pages(&self, ranges: impl Iterator<Item = Range<u64>>) -> io::Result<()> {
        let mut chunks = self.chunks.lock();
        let mut needed = Coverage::default();
        for range in ranges {
            for chunk in chunks.requested.gaps(&range) {
                needed.add_pages(chunk, Pages::of(chunk, &range));
            }
        }

        for (chunk, pages) in needed.pages {
            if self.is_uploading || pages.count() > SPARSE_PAGES_MAX {
                self.ask(&mut chunks, std::iter::once(chunk))?;
            } else if !chunks.here.chunks.contains(&chunk) {
                chunks.requested.add_pages(chunk, pages);
                self.send(&Event::NeedPages(chunk, pages))?;
            }
        }
        Ok(())
    }

    fn send(&self, event: &Event) -> io::Result<()> {
        worker::write_frame(&mut &self.events, event).map_err(io::Error::other)
    }

    /// Blocks until the range is on disk.
    fn wait_for(&self, range: &Range<u64>) -> io::Result<()> {
        let mut chunks = self.chunks.lock();
        let unrequested: Vec<u32> = chunks.requested.gaps(range).collect();
        self.ask(&mut chunks, unrequested.into_iter())?;
        while !chunks.here.covers(range) {
            if chunks.is_over {
                return Err(io::Error::other(
                    "the node stopped supplying data for this file",
                ));
            }
            self.arrived.wait(&mut chunks);
        }
        Ok(())
    }
}

/// Numbers of the chunks that a range of bytes touches.
fn chunks_of(range: Range<u64>) -> Range<u32> {
    let number = |offset: u64| u32::try_from(offset / u64::from(CHUNK_SIZE)).unwrap_or(u32::MAX);
    if range.is_empty() {
        return 0..0;
    }
    number(range.start)..number(range.end - 1).saturating_add(1)
}

/// A file on this node's disk.
#[derive(Debug)]
pub(crate) struct DiskFile {
    file: File,
    size_bytes: u64,
    /// Set if chunks may be missing, with the offset of the file among the task's chunks.
    partial: Option<(&'static Partial, u64)>,
}

impl DiskFile {
    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        let file = File::open(path)?;
        Ok(Self {
            size_bytes: file.metadata()?.len(),
            file,
            partial: Partial::of(path),
        })
    }

    /// The position of `range` among the task's chunks, if they may be missing.
    fn arriving(&self, range: &Range<u64>) -> Option<(&'static Partial, Range<u64>)> {
        let (partial, base) = self.partial?;
        let position = |offset: u64| base + offset.min(self.size_bytes);
        Some((partial, position(range.start)..position(range.end)))
    }

    fn read_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<usize> {
        let range = offset..offset.saturating_add(bytes.len() as u64);
        if let Some((partial, range)) = self.arriving(&range) {
            partial.wait_for(&range)?;
        }
        self.file.read_at(bytes, offset)
    }
}

/// An open original: one file, or all files of a spanned recording.
#[derive(Debug)]
pub(crate) struct Original {
    content: Content,
    position: u64,
}

#[derive(Debug)]
enum Content {
    File(Arc<DiskFile>),
    Spanned(Recording),
}

impl Original {
    pub(crate) fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        let path = path.as_ref();
        let content = match span::mounted(path) {
            Some(recording) => Content::Spanned(recording),
            None => Content::File(Arc::new(DiskFile::open(path)?)),
        };
        Ok(Self {
            content,
            position: 0,
        })
    }

    pub(crate) const fn of_file(file: Arc<DiskFile>) -> Self {
        Self {
            content: Content::File(file),
            position: 0,
        }
    }

    pub(crate) fn size_bytes(&self) -> u64 {
        match &self.content {
            Content::File(file) => file.size_bytes,
            Content::Spanned(recording) => recording.recipe.size_bytes(),
        }
    }

    /// The positions among the task's chunks of the parts of `range` that may be missing.
    fn arriving(&self, range: Range<u64>) -> Vec<(&'static Partial, Range<u64>)> {
        match &self.content {
            _ if !is_arriving() => Vec::new(),
            Content::File(file) => file.arriving(&range).into_iter().collect(),
            Content::Spanned(recording) => {
                let Recording { files, recipe, .. } = recording;
                let mut arriving = Vec::new();
                for (source, range) in recipe.locate(range) {
                    match source {
                        Source::File(file) => {
                            let file = files.get(usize::from(file));
                            arriving.extend(file.and_then(|file| file.arriving(&range)));
                        }
                        Source::Interleaved => {
                            let all = files.iter().zip(recipe.interleaved_ranges(range));
                            arriving.extend(all.filter_map(|(file, own)| file.arriving(&own)));
                        }
                        Source::Memory | Source::Zeros => {}
                    }
                }
                arriving
            }
        }
    }

    /// Whether this range can be read without blocking.
    pub(crate) fn has(&self, range: Range<u64>) -> bool {
        let mut arriving = self.arriving(range).into_iter();
        arriving.all(|(partial, range)| partial.has(&range))
    }

    /// Prefetches ranges that will be read in this order.
    pub(crate) fn announce(&self, ranges: impl Iterator<Item = Range<u64>>) -> io::Result<()> {
        let Some(partial) = PARTIAL.get() else {
            return Ok(());
        };
        let arriving = ranges.flat_map(|range| self.arriving(range));
        let requested = arriving.flat_map(|(_, range)| chunks_of(range));
        partial.ask(&mut partial.chunks.lock(), requested)
    }

    /// Like [`Self::announce`], for a reader that reads nothing else. It fetches little besides them.
    pub(crate) fn announce_exactly(
        &self,
        ranges: impl Iterator<Item = Range<u64>>,
    ) -> io::Result<()> {
        let Some(partial) = PARTIAL.get() else {
            return Ok(());
        };
        let arriving = ranges.flat_map(|range| self.arriving(range));
        partial.ask_for_pages(arriving.map(|(_, range)| range))
    }

    pub(crate) fn read_exact_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<()> {
        FileExt::read_exact_at(self, bytes, offset)
    }

    /// The `size` bytes at `offset`.
    pub(crate) fn bytes_at(&self, offset: u64, size: u32) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; size as usize];
        self.read_exact_at(&mut bytes, offset)?;
        Ok(bytes)
    }

    /// Like [`Self::bytes_at`], but stops at the end of the file.
    pub(crate) fn read_up_to(&self, offset: u64, limit_bytes: u64) -> io::Result<Vec<u8>> {
        let size = self.size_bytes().saturating_sub(offset).min(limit_bytes);
        self.bytes_at(offset, u32::try_from(size).map_err(io::Error::other)?)
    }
}

/// The start of the original at `path`.
pub(crate) fn head(path: impl AsRef<Path>, limit_bytes: u64) -> io::Result<Vec<u8>> {
    Original::open(path)?.read_up_to(0, limit_bytes)
}

/// Wraps a complete file that the task has written, to be read along with the original.
impl From<File> for Original {
    fn from(file: File) -> Self {
        Self::of_file(Arc::new(DiskFile {
            size_bytes: file.metadata().map_or(0, |metadata| metadata.len()),
            file,
            partial: None,
        }))
    }
}

impl FileExt for Original {
    fn read_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<usize> {
        let Recording { files, recipe, .. } = match &self.content {
            Content::File(file) => return file.read_at(bytes, offset),
            Content::Spanned(recording) => recording,
        };
        let range = offset..offset.saturating_add(bytes.len() as u64);
        let Some((source, range)) = recipe.locate(range).next() else {
            return Ok(0);
        };
        let index = |offset| usize::try_from(offset).map_err(io::Error::other);
        let bytes = &mut bytes[..index(range.end - range.start)?];
        match source {
            Source::File(file) => return files[usize::from(file)].read_at(bytes, range.start),
            Source::Memory => {
                bytes.copy_from_slice(&recipe.memory()[index(range.start)?..index(range.end)?]);
            }
            Source::Zeros => bytes.fill(0),
            Source::Interleaved => {
                let samples = recipe.interleave(range, |file, own, offset| {
                    Self::of_file(Arc::clone(&files[file])).read_exact_at(own, offset)
                })?;
                bytes.copy_from_slice(&samples);
            }
        }
        Ok(bytes.len())
    }

    fn write_at(&self, _: &[u8], _: u64) -> io::Result<usize> {
        Err(io::ErrorKind::ReadOnlyFilesystem.into())
    }
}

impl Read for Original {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let length = self.read_at(bytes, self.position)?;
        self.position += length as u64;
        Ok(length)
    }
}

impl Seek for Original {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(offset) => Some(offset),
            SeekFrom::Current(step) => self.position.checked_add_signed(step),
            SeekFrom::End(step) => self.size_bytes().checked_add_signed(step),
        };
        self.position = position.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.position)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_file_starts_a_new_chunk() {
        let size = u64::from(CHUNK_SIZE);
        let dir = tempfile::tempdir().unwrap();
        let paths = [size + 1, size, 5].map(|size_bytes| {
            let path = dir.path().join(size_bytes.to_string());
            File::create(&path).unwrap().set_len(size_bytes).unwrap();
            path
        });
        let files = with_offsets(&paths.each_ref().map(PathBuf::as_path));
        let offsets: Vec<u64> = files.iter().map(|(_, offset)| *offset).collect();
        assert_eq!(offsets, [0, 2 * size, 3 * size]);
    }

    #[test]
    fn pages_cover_only_their_own_bytes() {
        let size = u64::from(CHUNK_SIZE);
        let mut coverage = Coverage::default();
        coverage.chunks.insert(0);
        coverage.add_pages(1, Pages::of(1, &(size..size + 100)));

        assert!(coverage.covers(&(5..size + 4096)));
        let gaps: Vec<u32> = coverage.gaps(&(5..2 * size + 1)).collect();
        assert_eq!(gaps, [1, 2]);
    }

    #[test]
    fn a_range_touches_the_chunks_that_it_reads() {
        let size = u64::from(CHUNK_SIZE);
        for (range, chunks) in [
            (5..5, 0..0),
            (0..1, 0..1),
            (0..size, 0..1),
            (size - 1..size + 1, 0..2),
            (3 * size..3 * size + 1, 3..4),
        ] {
            assert_eq!(chunks_of(range), chunks);
        }
    }
}
