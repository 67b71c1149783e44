//! Searches this node's index of transcripts.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use api_types::transcript::{SpokenMatch, frame_at};
use catalog::library::query::SpokenTerms;
use parking_lot::Mutex;
use protocol::id::VideoId;
use protocol::media::probe::Probe;
use protocol::subclip::Clock;
use protocol::transcript::TranscriptId;
use text_search::{Query, Snapshot};
use tracing::warn;

/// Number of hits that are returned for one video.
const HITS: usize = 3;

/// Identifies a document of the index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub(crate) video: VideoId,
    pub(crate) id: TranscriptId,
}

impl Key {
    /// Sorts before all other keys of `video`.
    pub(crate) const fn first_of(video: VideoId) -> Self {
        let id = TranscriptId::File(VideoId::LEAST);
        Self { video, id }
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.video, self.id)
    }
}

impl FromStr for Key {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (video, id) = text.split_once('/').ok_or(())?;
        Ok(Self {
            video: video.parse().map_err(drop)?,
            id: id.parse().map_err(drop)?,
        })
    }
}

/// The newest state of the index, which the service shares with searches.
#[derive(Debug, Default)]
pub(crate) struct Published {
    snapshot: Mutex<Option<Arc<Snapshot<Key>>>>,
    /// Set by a search that failed. The service then verifies the index.
    has_failed: AtomicBool,
}

impl Published {
    pub(crate) fn snapshot(&self) -> Option<Arc<Snapshot<Key>>> {
        self.snapshot.lock().clone()
    }

    pub(crate) fn set(&self, snapshot: Option<Arc<Snapshot<Key>>>) {
        *self.snapshot.lock() = snapshot;
    }

    pub(crate) fn take_failure(&self) -> bool {
        self.has_failed.swap(false, Ordering::Relaxed)
    }
}

/// A search in one state of the index. Its methods block, and find nothing if the index fails.
///
/// The index lags behind the catalogue and knows no permissions, so the caller filters the results.
#[derive(Debug)]
pub struct Search {
    index: Arc<Published>,
    snapshot: Arc<Snapshot<Key>>,
    query: Query,
}

impl Search {
    pub(crate) fn new(index: &Arc<Published>, text: &str) -> Option<Self> {
        Some(Self {
            snapshot: index.snapshot()?,
            index: Arc::clone(index),
            query: Query::parse(text),
        })
    }

    /// The terms of the search, and the transcripts that contain them.
    pub fn terms(&self) -> SpokenTerms {
        let found = self.or_nothing(|| self.snapshot.search(&self.query));
        let found = found.into_iter();
        SpokenTerms {
            terms: self.query.terms().to_vec(),
            transcripts: found.map(|(key, mask)| (key.video, key.id, mask)).collect(),
        }
    }

    /// The best hits in one of the `transcripts` of a video.
    pub fn hits(
        &self,
        video: VideoId,
        transcripts: &[TranscriptId],
        probe: Option<&Probe>,
    ) -> Vec<SpokenMatch> {
        let keys: Vec<Key> = transcripts.iter().map(|&id| Key { video, id }).collect();
        let hits = self.or_nothing(|| self.snapshot.hits(&self.query, &keys, HITS));
        let clock = probe.and_then(Clock::of);
        let hits = hits.into_iter().map(|hit| {
            let frame = probe.map_or(0, |probe| {
                let last = probe.video.frames.saturating_sub(1);
                frame_at(probe.video.frame_rate, hit.start_ms).min(last)
            });
            SpokenMatch {
                transcript: hit.key.id,
                frame,
                timecode: clock.map(|clock| clock.at(frame).to_string()),
                speaker: hit.speaker,
                before: hit.before,
                text: hit.text,
                after: hit.after,
            }
        });
        hits.collect()
    }

    fn or_nothing<T>(&self, read: impl FnOnce() -> Result<Vec<T>, text_search::Error>) -> Vec<T> {
        without_panic(read).unwrap_or_else(|error| {
            if !self.index.has_failed.swap(true, Ordering::Relaxed) {
                warn!(%error, "cannot search the index of transcripts");
            }
            Vec::new()
        })
    }
}

/// Runs an operation on the index. Tantivy can panic on damaged files.
pub(crate) fn without_panic<T>(
    operation: impl FnOnce() -> Result<T, text_search::Error>,
) -> Result<T, text_search::Error> {
    catch_unwind(AssertUnwindSafe(operation)).unwrap_or(Err(text_search::Error::Damaged))
}
