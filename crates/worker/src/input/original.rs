//! Reads a task's input file, parts of which may not be on this node yet.
//!
//! The node fetches missing chunks while the worker runs. The worker requests them with
//! [`Event::Wanted`], and the node writes each chunk's number to standard input once it is on disk.
//! Until then a read blocks, both in our own code and in a demuxer. A hole in the file would read
//! as zeros, which decode to wrong frames without an error.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Condvar, Mutex, MutexGuard, OnceLock, PoisonError};

use gst::prelude::*;
use protocol::failure::Failure;
use protocol::upload::CHUNK_SIZE;
use protocol::worker::{self, Event};

use crate::pipeline::internal;

/// The input of this process, if parts of it are missing.
static PARTIAL: OnceLock<Partial> = OnceLock::new();

/// Maximum number of chunks per event. The event then fits in one atomic pipe write, so events from
/// different threads do not interleave.
const WANTED_MAX: usize = 512;

#[derive(Debug)]
struct Partial {
    path: PathBuf,
    events: File,
    chunks: Mutex<Chunks>,
    arrived: Condvar,
}

#[derive(Debug, Default)]
struct Chunks {
    here: BTreeSet<u32>,
    asked: BTreeSet<u32>,
    /// Whether the node has stopped delivering chunks.
    is_over: bool,
}

/// Whether parts of the input may still be missing.
pub(crate) fn is_arriving() -> bool {
    PARTIAL.get().is_some()
}

/// Makes subsequent reads of the file at `path` wait for chunks that are not in `here`.
///
/// # Errors
/// The listener thread cannot be started.
pub(crate) fn expect_chunks(path: &str, here: Vec<Range<u32>>, events: File) -> io::Result<()> {
    let partial = PARTIAL.get_or_init(|| Partial {
        path: PathBuf::from(path),
        events,
        chunks: Mutex::new(Chunks {
            here: here.into_iter().flatten().collect(),
            ..Chunks::default()
        }),
        arrived: Condvar::new(),
    });
    let listen = move || {
        while let Ok(Some(chunk)) = worker::read_frame::<u32>(&mut io::stdin().lock()) {
            partial.lock().here.insert(chunk);
            partial.arrived.notify_all();
        }
        partial.lock().is_over = true;
        partial.arrived.notify_all();
    };
    let thread = std::thread::Builder::new().name("parts".to_owned());
    thread.spawn(listen).map(drop)
}

impl Partial {
    fn of(path: &Path) -> Option<&'static Self> {
        PARTIAL.get().filter(|partial| partial.path == path)
    }

    fn lock(&self) -> MutexGuard<'_, Chunks> {
        self.chunks.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn has(&self, range: Range<u64>) -> bool {
        let chunks = self.lock();
        chunks_of(range).all(|chunk| chunks.here.contains(&chunk))
    }

    fn ask(&self, chunks: &mut Chunks, wanted: impl Iterator<Item = u32>) -> io::Result<()> {
        let (here, asked) = (&chunks.here, &mut chunks.asked);
        let new: Vec<u32> = wanted
            .filter(|chunk| !here.contains(chunk) && asked.insert(*chunk))
            .collect();
        for some in new.chunks(WANTED_MAX) {
            worker::write_frame(&mut &self.events, &Event::Wanted(some.to_vec()))
                .map_err(io::Error::other)?;
        }
        Ok(())
    }

    /// Blocks until the range is on disk.
    fn wait_for(&self, range: Range<u64>) -> io::Result<()> {
        let mut chunks = self.lock();
        self.ask(&mut chunks, chunks_of(range.clone()))?;
        while !chunks_of(range.clone()).all(|chunk| chunks.here.contains(&chunk)) {
            if chunks.is_over {
                return Err(io::Error::other(
                    "the node stopped supplying data for this file",
                ));
            }
            let waited = self.arrived.wait(chunks);
            chunks = waited.unwrap_or_else(PoisonError::into_inner);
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

/// An open original.
#[derive(Debug)]
pub(crate) struct Original {
    file: File,
    size_bytes: u64,
    partial: Option<&'static Partial>,
}

impl Original {
    pub(crate) fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        let path = path.as_ref();
        let file = File::open(path)?;
        Ok(Self {
            size_bytes: file.metadata()?.len(),
            file,
            partial: Partial::of(path),
        })
    }

    pub(crate) const fn size_bytes(&self) -> u64 {
        self.size_bytes
    }

    /// Whether this range can be read without blocking.
    pub(crate) fn has(&self, range: Range<u64>) -> bool {
        let range = self.within(range);
        self.partial.is_none_or(|partial| partial.has(range))
    }

    /// Prefetches ranges that will be read in this order.
    pub(crate) fn announce(&self, ranges: impl Iterator<Item = Range<u64>>) -> io::Result<()> {
        let Some(partial) = self.partial else {
            return Ok(());
        };
        let wanted = ranges.flat_map(|range| chunks_of(self.within(range)));
        partial.ask(&mut partial.lock(), wanted)
    }

    pub(crate) fn read_exact_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<()> {
        self.wait_for(offset, bytes.len())?;
        self.file.read_exact_at(bytes, offset)
    }

    fn wait_for(&self, offset: u64, length: usize) -> io::Result<()> {
        let Some(partial) = self.partial else {
            return Ok(());
        };
        partial.wait_for(self.within(offset..offset.saturating_add(length as u64)))
    }

    fn within(&self, range: Range<u64>) -> Range<u64> {
        range.start.min(self.size_bytes)..range.end.min(self.size_bytes)
    }
}

impl Read for Original {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let offset = self.file.stream_position()?;
        self.wait_for(offset, bytes.len())?;
        self.file.read(bytes)
    }
}

impl Seek for Original {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.file.seek(to)
    }
}

/// Makes `source`, a `filesrc`, read the file at `path`.
pub(crate) fn set_location(source: &gst::Element, path: impl AsRef<Path>) -> Result<(), Failure> {
    let path = path.as_ref();
    source.set_property("location", path);
    let Some(partial) = Partial::of(path) else {
        return Ok(());
    };
    let pad = source.static_pad("src");
    let pad = pad.ok_or_else(|| internal("the source has no pad"))?;
    let size_bytes = path.metadata().map_or(u64::MAX, |metadata| metadata.len());
    // This pad probe runs before each read that a demuxer requests.
    let mask = gst::PadProbeType::PULL | gst::PadProbeType::BLOCK;
    pad.add_probe(mask, move |_, info| {
        let end = info.offset.saturating_add(info.size.into());
        match partial.wait_for(info.offset.min(size_bytes)..end.min(size_bytes)) {
            Ok(()) => gst::PadProbeReturn::Pass,
            Err(_) => gst::PadProbeReturn::Drop,
        }
    });
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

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
