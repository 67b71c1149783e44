//! Requests ranges of an original from one node, and assembles a whole file from them.
//!
//! Ranges are requested on parallel streams and written as they complete, so a lost packet delays
//! only its own range. While the file has gaps, a trailer after its last byte records how much of
//! its start is complete. An interrupted transfer resumes from there.

use std::collections::BTreeSet;
use std::fs::{self, File, Permissions};
use std::ops::Range;
use std::os::unix::fs::{FileExt as _, PermissionsExt as _};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::stream::{FuturesUnordered, StreamExt};
use node_base::runtime::blocking;
use protocol::blob::{
    Credit, InPlaceFrame, MESSAGE_MAX, PART_BYTES, Pacing, Pages, RangeResponse, ReadRange,
};
use protocol::id::{BlobHash, NodeId};
use quinn::{Connection, RecvStream, SendStream};
use tokio::sync::{Semaphore, watch};
use tokio::time::{Instant, MissedTickBehavior};
use transport::{stream as frames, window};

use super::transfer::{Error, Fetcher, PeerError, io};
use crate::bandwidth::{Class, Direction, Link, Meter};
use node_telemetry::metrics;

/// Ranges requested at once on a short or slow path.
const PARTS_AT_ONCE: usize = 4;
/// Timeout for sending a request, and for receiving the header of its response.
pub(super) const FRAME_TIMEOUT: Duration = Duration::from_secs(10);
/// Longest wait for a stream, or for room in one if no bandwidth limit applies.
pub(super) const STALL_TIMEOUT: Duration = Duration::from_mins(1);

/// Time for which credit is sent ahead of the data, in addition to one round trip.
const CREDIT_AHEAD: Duration = Duration::from_millis(30);

/// Number of stream slices read at once; each holds the data of one packet.
const SLICES_AT_ONCE: usize = 64;

/// Size of the trailer of an incomplete file.
const TRAILER_BYTES: u64 = 8;

/// A connection to a node that has originals.
#[derive(Debug)]
pub(super) struct Peer {
    pub(super) connection: Connection,
    meter: Meter,
    /// Stream limits by class, so that queued transfers leave streams for a higher class.
    streams: [Semaphore; 3],
}

impl Peer {
    pub(super) fn new(link: &Link, node: NodeId, connection: Connection) -> Self {
        Self {
            meter: link.meter(node, &connection),
            connection,
            streams: [window::STREAMS_MAX; 3].map(Semaphore::new),
        }
    }

    /// Reads the part of an original at `offset`, which ends at `end` at the latest.
    pub(super) async fn read_part(
        &self,
        blob: BlobHash,
        offset: u64,
        end: u64,
    ) -> Result<Bytes, PeerError> {
        let length = PART_BYTES.min(end - offset);
        self.read_frame_part(blob, None, offset..offset + length)
            .await
    }

    /// Reads at most one part of an original, or of an in-place frame.
    pub(super) async fn read_frame_part(
        &self,
        blob: BlobHash,
        frame: Option<InPlaceFrame>,
        range: Range<u64>,
    ) -> Result<Bytes, PeerError> {
        let request = ReadRange {
            frame,
            ..request(blob, range.start, range.end - range.start, Class::Proxy)
        };
        self.read(request, &AtomicU64::new(0)).await
    }

    /// Reads `pages` of the chunk at `offset`, which have `length` bytes in all.
    pub(super) async fn read_pages(
        &self,
        blob: BlobHash,
        offset: u64,
        pages: Pages,
        length: u64,
    ) -> Result<Bytes, PeerError> {
        let request = ReadRange {
            pages: Some(pages),
            ..request(blob, offset, length, Class::Proxy)
        };
        self.read(request, &AtomicU64::new(0)).await
    }

    /// Reads a range, and adds its bytes to `counter` as they arrive.
    async fn read(&self, mut request: ReadRange, counter: &AtomicU64) -> Result<Bytes, PeerError> {
        let (class, length) = (request.pacing.class, request.length);
        let _permit = self.streams[class as usize].acquire().await;
        let opened = tokio::time::timeout(STALL_TIMEOUT, self.connection.open_bi()).await;
        let (mut send, mut receive) = opened.map_err(|_| PeerError::Timeout)??;
        let level = transport::level(&self.connection);
        let needs_credit = self.meter.limit().is_some();
        request.pacing.needs_credit = needs_credit;
        frames::write_frame_at(level, &mut send, &request, FRAME_TIMEOUT).await?;
        if !needs_credit {
            drop(send.finish());
        }
        match frames::read_frame(&mut receive, MESSAGE_MAX, FRAME_TIMEOUT).await? {
            RangeResponse::Missing => return Err(PeerError::Missing),
            RangeResponse::Changed => return Err(PeerError::Changed),
            RangeResponse::Found { length: found, .. } if found != length => {
                return Err(PeerError::Wrong);
            }
            RangeResponse::Found { .. } => {}
        }
        let (received, progress) = watch::channel(0);
        let credit = async {
            if needs_credit {
                self.send_credit(&mut send, class, length, progress).await?;
            }
            Ok::<_, PeerError>(())
        };
        let data = self.receive(&mut receive, length, &received, counter);
        let ((), bytes) = tokio::try_join!(credit, data)?;
        metrics::fetched(length);
        Ok(bytes)
    }

    /// Passes this site's credit on to the sender. Flow control alone can't pace a stream, because
    /// its window lets the sender start with a burst of 1 MiB.
    async fn send_credit(
        &self,
        send: &mut SendStream,
        class: Class,
        length: u64,
        mut received: watch::Receiver<u64>,
    ) -> Result<(), PeerError> {
        let mut granted = 0;
        while granted < length {
            // Take no more credit than the sender can use at once. If it is slow, other transfers
            // get the rest, and it can't save credit for a burst.
            let ahead_ms = (self.connection.rtt() + CREDIT_AHEAD).as_millis();
            let ahead_ms = u64::try_from(ahead_ms).unwrap_or(u64::MAX);
            let ahead = self
                .meter
                .limit()
                .map_or(length, |limit| limit.saturating_mul(ahead_ms) / 1000);
            let has_room = received.wait_for(|received| granted <= received + ahead);
            if has_room.await.is_err() {
                break;
            }
            let bytes = self
                .meter
                .credit(Direction::In, class, length - granted)
                .await;
            frames::write_frame(send, &Credit { bytes }, FRAME_TIMEOUT).await?;
            granted += bytes;
        }
        drop(send.finish());
        Ok(())
    }

    async fn receive(
        &self,
        stream: &mut RecvStream,
        length: u64,
        received: &watch::Sender<u64>,
        counter: &AtomicU64,
    ) -> Result<Bytes, PeerError> {
        let length = usize::try_from(length).expect("at most a part");
        let mut bytes = Vec::with_capacity(length);
        loop {
            let mut slices = [const { Bytes::new() }; SLICES_AT_ONCE];
            // The peer can be waiting for a bandwidth limit, or relaying from a slow link. The idle
            // timeout of the connection detects a dead one.
            let read = stream.read_chunks(&mut slices).await;
            let count = match read.map_err(frames::Error::from)? {
                Some(count) => count,
                None if bytes.len() == length => return Ok(bytes.into()),
                None => return Err(frames::Error::Ended.into()),
            };
            let before = bytes.len();
            for slice in &slices[..count] {
                if bytes.len() + slice.len() > length {
                    return Err(PeerError::Wrong);
                }
                bytes.extend_from_slice(slice);
            }
            let new = (bytes.len() - before) as u64;
            self.meter.record(Direction::In, new);
            counter.fetch_add(new, Ordering::Relaxed);
            received.send_replace(bytes.len() as u64);
        }
    }

    /// Completes the file at `path`, and returns the number of bytes that were transferred.
    pub(super) async fn download(
        &self,
        fetcher: &Fetcher,
        blob: BlobHash,
        size_bytes: u64,
        path: &Path,
        mut class: watch::Receiver<Class>,
    ) -> Result<u64, PeerError> {
        let mut file = Incomplete::open(path, size_bytes).await?;
        let resumed_at = file.complete_bytes;
        let (counter, reused_bytes) = (AtomicU64::new(0), &AtomicU64::new(0));
        let read = |offset: u64, class: Class| {
            let length = PART_BYTES.min(size_bytes - offset);
            let read = self.read(request(blob, offset, length, class), &counter);
            async move {
                if let Some(bytes) = fetcher.fetched_chunk(blob, offset).await {
                    reused_bytes.fetch_add(length, Ordering::Relaxed);
                    return Ok((offset, bytes, None));
                }
                // A render must not wait for a range that a bandwidth limit holds back.
                let is_prompt = class != Class::Original || !self.meter.can_wait();
                let mark = is_prompt.then(|| fetcher.mark_requested(blob, offset));
                Ok::<_, PeerError>((offset, read.await?, mark))
            }
        };
        let mut parts = FuturesUnordered::new();
        let (mut next, mut streams, mut measured_at) = (resumed_at, PARTS_AT_ONCE, Instant::now());
        let mut adjust = tokio::time::interval(window::ADJUST_EVERY);
        adjust.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while file.complete_bytes < size_bytes {
            while parts.len() < streams && next < size_bytes {
                if !file.later_parts.contains(&next) {
                    parts.push(read(next, *class.borrow()));
                }
                next += PART_BYTES;
            }
            tokio::select! {
                Some(part) = parts.next() => {
                    let (offset, bytes, _mark) = part?;
                    file.write(offset, bytes).await?;
                }
                _ = adjust.tick() => {
                    let (bytes, elapsed) = (counter.swap(0, Ordering::Relaxed), measured_at.elapsed());
                    measured_at = Instant::now();
                    streams = window::streams_to_receive(&self.connection, bytes, elapsed, streams);
                }
                // The ranges in flight are queued with the old priority, so request them again.
                Ok(()) = class.changed() => if self.meter.can_wait() {
                    parts.clear();
                    next = file.complete_bytes;
                }
            }
        }
        file.finish().await?;
        Ok((size_bytes - resumed_at).saturating_sub(reused_bytes.load(Ordering::Relaxed)))
    }
}

const fn request(blob: BlobHash, offset: u64, length: u64, class: Class) -> ReadRange {
    ReadRange {
        blob,
        offset,
        length,
        pacing: Pacing {
            class,
            needs_credit: false,
        },
        frame: None,
        pages: None,
    }
}

/// The file of a transfer, whose parts arrive in any order.
struct Incomplete<'a> {
    file: Arc<File>,
    path: &'a Path,
    size_bytes: u64,
    /// Length of the start of the file that has no gaps.
    complete_bytes: u64,
    /// Offsets of the parts that were written after the first gap.
    later_parts: BTreeSet<u64>,
}

impl<'a> Incomplete<'a> {
    async fn open(path: &'a Path, size_bytes: u64) -> Result<Self, Error> {
        let owned = path.to_owned();
        let (file, complete_bytes) = blocking(move || {
            let complete_bytes = resume(&owned, size_bytes)?;
            let file = File::options().write(true).open(&owned);
            Ok::<_, Error>((file.map_err(io("cannot open", &owned))?, complete_bytes))
        })
        .await?;
        Ok(Self {
            file: Arc::new(file),
            path,
            size_bytes,
            complete_bytes,
            later_parts: BTreeSet::new(),
        })
    }

    async fn write(&mut self, offset: u64, bytes: Bytes) -> Result<(), Error> {
        let before = self.complete_bytes;
        self.later_parts.insert(offset);
        while self.later_parts.remove(&self.complete_bytes) {
            self.complete_bytes = (self.complete_bytes + PART_BYTES).min(self.size_bytes);
        }
        let (file, size_bytes, after) =
            (Arc::clone(&self.file), self.size_bytes, self.complete_bytes);
        let written = blocking(move || {
            // The trailer must exist before the file has a gap.
            file.write_all_at(&before.to_le_bytes(), size_bytes)?;
            file.write_all_at(&bytes, offset)?;
            file.write_all_at(&after.to_le_bytes(), size_bytes)
        });
        written.await.map_err(io("cannot write", self.path))
    }

    /// Removes the trailer.
    async fn finish(self) -> Result<(), Error> {
        let (file, size_bytes) = (self.file, self.size_bytes);
        let truncated = blocking(move || file.set_len(size_bytes)).await;
        truncated.map_err(io("cannot truncate", self.path))
    }
}

/// Prepares the file of an interrupted transfer, and returns the offset to continue from: it keeps
/// the complete parts before the first gap, or nothing if the file is too long.
pub(super) fn resume(path: &Path, size_bytes: u64) -> Result<u64, Error> {
    // The store makes a file read-only before it syncs and moves it, and may have been interrupted.
    drop(fs::set_permissions(path, Permissions::from_mode(0o644)));
    let file = File::options()
        .create(true)
        .read(true)
        .append(true)
        .open(path)
        .map_err(io("cannot create", path))?;
    let found = file
        .metadata()
        .map_err(io("cannot read the metadata of", path))?
        .len();
    let complete = if found == size_bytes + TRAILER_BYTES {
        let mut trailer = [0; 8];
        let read = file.read_exact_at(&mut trailer, size_bytes);
        read.map_err(io("cannot read", path))?;
        u64::from_le_bytes(trailer)
    } else {
        found
    };
    let whole = complete - complete % PART_BYTES;
    let keep = if complete > size_bytes { 0 } else { whole };
    if keep != found {
        file.set_len(keep).map_err(io("cannot truncate", path))?;
    }
    Ok(keep)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_file_with_gaps_resumes_at_the_first_gap() {
        let dir = tempfile::tempdir().unwrap();
        let (path, size_bytes) = (dir.path().join("a.part"), 3 * PART_BYTES + 5);
        let part = |number: u8| {
            let offset = u64::from(number) * PART_BYTES;
            let length = usize::try_from(PART_BYTES.min(size_bytes - offset)).unwrap();
            (offset, Bytes::from(vec![number + 1; length]))
        };
        for (numbers, resumed_parts) in [(&[3, 1][..], 0), (&[1, 3, 0], 0), (&[3, 2], 2)] {
            let mut file = Incomplete::open(&path, size_bytes).await.unwrap();
            assert_eq!(file.complete_bytes, resumed_parts * PART_BYTES);
            for (offset, bytes) in numbers.iter().copied().map(part) {
                file.write(offset, bytes).await.unwrap();
            }
            if file.complete_bytes == size_bytes {
                file.finish().await.unwrap();
            }
        }
        let expected: Vec<Bytes> = (0..4).map(|number| part(number).1).collect();
        assert!(fs::read(&path).unwrap() == expected.concat());
    }
}
