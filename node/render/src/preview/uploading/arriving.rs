//! Presents an upload in progress as a file with missing chunks.

use std::fmt::Debug;
use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use protocol::id::{UploadId, VideoId};
use protocol::media::isobmff::{IndexLocation, find_index};
use protocol::upload::CHUNK_SIZE;
use protocol::worker::AvailableChunks;

use super::Received;
use crate::process::Parts;

/// Interval for polling the received chunks.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// An upload that has some of its chunks on this node.
pub trait Upload: Debug + Send + Sync {
    fn id(&self) -> UploadId;
    fn video(&self) -> VideoId;
    fn filename(&self) -> String;
    fn size_bytes(&self) -> u64;
    /// Path of the data file while the upload is open.
    fn path(&self) -> PathBuf;
    /// The chunks that are on disk, in ascending order.
    fn chunks(&self) -> Vec<u32>;
    fn has(&self, chunk: u32) -> bool;
    fn state(&self) -> State;
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum State {
    Open,
    Complete,
    Aborted,
}

/// An upload in progress, as input for workers.
#[derive(Debug)]
pub(super) struct PartialUpload {
    pub(super) upload: Arc<dyn Upload>,
    /// A hard link to the upload's data file. It stays valid when that file is moved at the end of
    /// the upload.
    pub(super) path: PathBuf,
    pub(super) received: Received,
}

impl PartialUpload {
    pub(super) fn is_open(&self) -> bool {
        self.upload.state() == State::Open
    }

    fn chunks_of(range: &Range<u64>) -> Range<u32> {
        let number =
            |offset: u64| u32::try_from(offset / u64::from(CHUNK_SIZE)).unwrap_or(u32::MAX);
        number(range.start)..number(range.end.saturating_sub(1)).saturating_add(1)
    }

    fn has(&self, range: &Range<u64>) -> bool {
        Self::chunks_of(range).all(|chunk| self.upload.has(chunk))
    }

    fn read(&self, range: Range<u64>) -> Option<Vec<u8>> {
        if !self.has(&range) {
            return None;
        }
        let mut bytes = vec![0; usize::try_from(range.end - range.start).ok()?];
        let file = File::open(self.upload.path()).ok()?;
        file.read_exact_at(&mut bytes, range.start).ok()?;
        Some(bytes)
    }

    /// Waits for the container's index and the first frames. Returns false if the file has no index
    /// or the upload ends first.
    pub(super) async fn can_be_read(&self) -> bool {
        let size_bytes = self.upload.size_bytes();
        let head = 0..size_bytes.min(2 * u64::from(CHUNK_SIZE));
        let mut checked_at = None;
        // Poll instead of waking on every chunk, because thousands of uploads may be open.
        while self.is_open() {
            let received = self.received.borrow().get(&self.upload.id()).copied();
            if received != checked_at {
                checked_at = received;
                match find_index(size_bytes, |range| self.read(range)) {
                    IndexLocation::NotFound => return false,
                    IndexLocation::At(range) if self.has(&range) && self.has(&head) => return true,
                    IndexLocation::At(_) | IndexLocation::Behind(_) => {}
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        false
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }
}

impl Parts for PartialUpload {
    fn is_uploading(&self) -> bool {
        true
    }

    fn here(&self) -> AvailableChunks {
        let mut ranges = AvailableChunks::new();
        for chunk in self.upload.chunks() {
            match ranges.last_mut() {
                Some(last) if last.end == chunk => last.end += 1,
                _ => ranges.push(chunk..chunk + 1),
            }
        }
        ranges
    }

    fn bring(&self, index: u32) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            let mut received = self.received.clone();
            loop {
                received.mark_unchanged();
                if self.upload.has(index) {
                    return true;
                }
                let is_over = self.upload.state() != State::Open;
                if is_over || received.changed().await.is_err() {
                    return self.upload.has(index);
                }
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;
    use std::collections::{BTreeMap, BTreeSet};

    use protocol::time::Timestamp;
    use tokio::sync::watch;

    use super::*;

    /// An upload of nine chunks.
    #[derive(Debug)]
    struct Fake {
        chunks: Mutex<BTreeSet<u32>>,
        state: Mutex<State>,
        path: PathBuf,
    }

    impl Upload for Fake {
        fn id(&self) -> UploadId {
            UploadId::derived(Timestamp::from_millis(1), 1, 0)
        }

        fn video(&self) -> VideoId {
            VideoId::derived(Timestamp::from_millis(1), 1, 0)
        }

        fn filename(&self) -> String {
            "film.mov".to_owned()
        }

        fn size_bytes(&self) -> u64 {
            9 * u64::from(CHUNK_SIZE)
        }

        fn path(&self) -> PathBuf {
            self.path.clone()
        }

        fn chunks(&self) -> Vec<u32> {
            self.chunks.lock().iter().copied().collect()
        }

        fn has(&self, chunk: u32) -> bool {
            self.chunks.lock().contains(&chunk)
        }

        fn state(&self) -> State {
            *self.state.lock()
        }
    }

    struct World {
        fake: Arc<Fake>,
        file: PartialUpload,
        received: watch::Sender<Arc<BTreeMap<UploadId, u64>>>,
        _dir: tempfile::TempDir,
    }

    /// Creates an upload whose index starts in the last chunk.
    fn world(chunks: &[u32]) -> World {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("data");
        let file = File::create(&path).unwrap();
        let index = 8 * CHUNK_SIZE + 100;
        file.set_len(9 * u64::from(CHUNK_SIZE)).unwrap();
        let header = |size: u32, kind: &[u8]| [&size.to_be_bytes(), kind].concat();
        file.write_all_at(&header(index, b"mdat"), 0).unwrap();
        file.write_all_at(&header(50, b"moov"), index.into())
            .unwrap();
        let fake = Arc::new(Fake {
            chunks: Mutex::new(chunks.iter().copied().collect()),
            state: Mutex::new(State::Open),
            path: path.clone(),
        });
        let (received, seen) = watch::channel(Arc::default());
        World {
            file: PartialUpload {
                upload: Arc::clone(&fake) as Arc<dyn Upload>,
                path,
                received: seen,
            },
            fake,
            received,
            _dir: dir,
        }
    }

    impl World {
        fn arrive(&self, chunk: u32) {
            self.fake.chunks.lock().insert(chunk);
            let bytes = self.fake.chunks().len() as u64;
            self.received
                .send_replace(Arc::new([(self.fake.id(), bytes)].into()));
        }

        fn end(&self, state: State) {
            *self.fake.state.lock() = state;
            self.received.send_replace(Arc::default());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_video_is_readable_once_its_index_and_start_have_arrived() {
        let world = world(&[0]);
        let ready = world.file.can_be_read();
        tokio::pin!(ready);
        for chunk in [3, 8] {
            world.arrive(chunk);
            let early = tokio::time::timeout(Duration::from_secs(5), &mut ready).await;
            assert!(early.is_err());
        }
        world.arrive(1);
        assert!(ready.await);
        assert_eq!(world.file.here(), [0..2, 3..4, 8..9]);
        world.end(State::Aborted);
        assert!(!world.file.can_be_read().await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_chunk_is_waited_for_until_the_upload_is_given_up() {
        let world = world(&[0]);
        assert!(world.file.bring(0).await);
        let (first, second) = (world.file.bring(1), world.file.bring(2));
        tokio::pin!(first, second);
        assert!(futures::poll!(&mut first).is_pending());
        world.arrive(1);
        assert!(first.await);
        assert!(futures::poll!(&mut second).is_pending());
        world.end(State::Aborted);
        assert!(!second.await);
    }
}
