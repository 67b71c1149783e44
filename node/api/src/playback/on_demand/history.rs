//! Remembers what viewers have requested, to size their prefetch and to notice their seeks.

use std::collections::BTreeMap;
use std::time::Duration;

use catalog::render::on_demand::{PREFETCH_MAX, Stream, Viewer};
use parking_lot::Mutex;
use protocol::id::GenerationId;
use tokio::time::Instant;

/// Number of combinations of viewer and video to remember. The least recently used is forgotten.
const HISTORIES_MAX: usize = 1024;
/// Positions per viewer and video. Several players can share an address.
const CURSORS_MAX: usize = 8;
/// Dropped requests per viewer and video.
const DROPPED_MAX: usize = 8;
/// Audio segments are three times as long as video segments, and render quickly.
const AUDIO_PREFETCH_MAX: u8 = 2;
/// Maximum number of waiting requests of one viewer. A player has one for video and one for audio.
const HELD_PER_VIEWER_MAX: usize = 32;
/// Maximum number of waiting requests on a node. Each keeps a connection open.
const HELD_MAX: usize = 512;
/// How long a segment is kept for the retry of a request that got 503. hls.js waits for up to 8 s.
const RETRY_WITHIN: Duration = Duration::from_secs(10);

/// A viewer of a generation.
pub(super) type Key = (Viewer, GenerationId);

/// What to request together with a segment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Hints {
    pub(super) prefetch: u8,
    pub(super) abandoned: Vec<u32>,
}

/// The last segment of a run of sequential requests.
#[derive(Debug, Clone, Copy)]
struct Cursor {
    stream: Stream,
    segment: u32,
    prefetch: u8,
}

#[derive(Debug, Default)]
struct History {
    /// The value of [`Table::clock`] when it was last used.
    used: u64,
    /// The source frame that was last requested.
    frame: u64,
    /// Oldest first.
    cursors: Vec<Cursor>,
    /// Segments whose requests ended without them, oldest first, and from when they can be cancelled.
    dropped: Vec<(Stream, u32, Instant)>,
}

#[derive(Debug, Default)]
struct Table {
    clock: u64,
    histories: BTreeMap<Key, History>,
    /// The segment that each waiting request is for; `None` for an init segment.
    held: Vec<(Key, Stream, Option<u32>)>,
}

/// The histories and the waiting requests of all viewers.
#[derive(Debug, Default)]
pub(super) struct Viewers(Mutex<Table>);

/// A waiting request. Unless it is released, its segment counts as dropped.
#[derive(Debug)]
pub(super) struct Hold<'a> {
    viewers: &'a Viewers,
    entry: (Key, Stream, Option<u32>),
    /// The time between the end of the request and dropping its segment; `None` if it was served.
    drop_delay: Option<Duration>,
}

impl Viewers {
    /// Records a request for `segment`, which starts at `frame`.
    pub(super) fn request(&self, key: Key, stream: Stream, segment: u32, frame: u64) -> Hints {
        let mut table = self.0.lock();
        let history = table.history(key);
        history.frame = frame;
        let prefetch = history.advance(stream, segment);
        let is_same_kind = |other: Stream| (other == Stream::Audio) == (stream == Stream::Audio);
        let now = Instant::now();
        let dropped = history.dropped.extract_if(.., |&mut (of, number, due)| {
            is_same_kind(of) && (due <= now || (of, number) == (stream, segment))
        });
        let mut dropped: Vec<(Stream, u32)> = dropped.map(|(of, number, _)| (of, number)).collect();
        // A player may have retried a dropped request, and be waiting for it again.
        dropped.retain(|&(of, number)| {
            (of, number) != (stream, segment) && !table.held.contains(&(key, of, Some(number)))
        });
        Hints {
            prefetch,
            abandoned: dropped.into_iter().map(|(_, number)| number).collect(),
        }
    }

    /// Records that no request is waiting for `segment` any more. After `delay`, the viewer's next
    /// request for another segment cancels it.
    pub(super) fn drop_segment(&self, key: Key, stream: Stream, segment: u32, delay: Duration) {
        let mut table = self.0.lock();
        let dropped = &mut table.history(key).dropped;
        dropped.retain(|&(of, number, _)| (of, number) != (stream, segment));
        let due = Instant::now() + delay;
        push_bounded(dropped, (stream, segment, due), DROPPED_MAX);
    }

    /// Records that the viewer is about to play `frame`.
    pub(super) fn seek(&self, key: Key, frame: u64) {
        self.0.lock().history(key).frame = frame;
    }

    /// The source frame that the viewer last requested, or else the first.
    pub(super) fn position(&self, key: Key) -> u64 {
        let table = self.0.lock();
        table.histories.get(&key).map_or(0, |history| history.frame)
    }

    /// Registers a waiting request; `None` if the viewer or the node has too many.
    pub(super) fn hold(&self, key: Key, stream: Stream, segment: Option<u32>) -> Option<Hold<'_>> {
        let mut table = self.0.lock();
        let own = table.held.iter().filter(|(by, ..)| by.0 == key.0).count();
        if own >= HELD_PER_VIEWER_MAX || table.held.len() >= HELD_MAX {
            return None;
        }
        let entry = (key, stream, segment);
        table.held.push(entry);
        Some(Hold {
            viewers: self,
            entry,
            drop_delay: Some(Duration::ZERO),
        })
    }
}

impl Hold<'_> {
    /// Ends the wait of a request that got its segment.
    pub(super) fn release(mut self) {
        self.drop_delay = None;
    }

    /// Ends the wait of a request that is told to retry. Its render continues meanwhile.
    pub(super) fn expect_retry(mut self) {
        self.drop_delay = Some(RETRY_WITHIN);
    }
}

impl Drop for Hold<'_> {
    fn drop(&mut self) {
        {
            let mut table = self.viewers.0.lock();
            if let Some(index) = table.held.iter().position(|entry| *entry == self.entry) {
                table.held.swap_remove(index);
            }
        }
        if let (key, stream, Some(segment)) = self.entry
            && let Some(delay) = self.drop_delay
        {
            self.viewers.drop_segment(key, stream, segment, delay);
        }
    }
}

impl Table {
    fn history(&mut self, key: Key) -> &mut History {
        if self.histories.len() >= HISTORIES_MAX && !self.histories.contains_key(&key) {
            let histories = self.histories.iter();
            let oldest = histories.min_by_key(|(_, history)| history.used);
            if let Some(oldest) = oldest.map(|(key, _)| *key) {
                self.histories.remove(&oldest);
            }
        }
        self.clock += 1;
        let history = self.histories.entry(key).or_default();
        history.used = self.clock;
        history
    }
}

impl History {
    /// Moves a cursor to `segment`, and returns how many segments to prefetch. The number doubles
    /// with each sequential request.
    fn advance(&mut self, stream: Stream, segment: u32) -> u8 {
        let limit = match stream {
            Stream::Video(_) => PREFETCH_MAX,
            Stream::Audio => AUDIO_PREFETCH_MAX,
        };
        let index = self.cursors.iter().position(|cursor| {
            cursor.stream == stream && matches!(segment.checked_sub(cursor.segment), Some(0 | 1))
        });
        let prefetch = match index.map(|index| self.cursors.remove(index)) {
            Some(cursor) if cursor.segment == segment => cursor.prefetch,
            Some(cursor) => cursor.prefetch.saturating_mul(2).min(limit),
            None => 1,
        };
        let cursor = Cursor {
            stream,
            segment,
            prefetch,
        };
        push_bounded(&mut self.cursors, cursor, CURSORS_MAX);
        prefetch
    }
}

fn push_bounded<T>(list: &mut Vec<T>, item: T, max: usize) {
    if list.len() >= max {
        list.remove(0);
    }
    list.push(item);
}

#[cfg(test)]
mod tests {
    use protocol::time::Timestamp;

    use super::*;

    const VIDEO: Stream = Stream::Video(0);

    fn key(viewer: u64) -> Key {
        let generation = GenerationId::derived(Timestamp::from_millis(1), 1, 1);
        (Viewer(viewer), generation)
    }

    #[test]
    fn sequential_requests_grow_the_prefetch() {
        let viewers = Viewers::default();
        let prefetch = |stream, segment| viewers.request(key(1), stream, segment, 0).prefetch;
        // A repeated request changes nothing, and a seek starts again.
        let video = [5, 6, 6, 7, 8, 9, 90, 10].map(|segment| prefetch(VIDEO, segment));
        assert_eq!(video, [1, 2, 2, 4, 8, 8, 1, 8]);
        let audio = [1, 2, 3].map(|segment| prefetch(Stream::Audio, segment));
        assert_eq!(audio, [1, 2, 2]);
    }

    #[test]
    fn a_dropped_request_is_abandoned_by_the_next_of_its_kind() {
        let viewers = Viewers::default();
        let abandoned =
            |viewer, stream, segment| viewers.request(key(viewer), stream, segment, 0).abandoned;
        viewers.hold(key(1), VIDEO, Some(4)).unwrap().release();
        drop(viewers.hold(key(1), VIDEO, Some(5)));
        assert!(abandoned(2, VIDEO, 90).is_empty());
        assert!(abandoned(1, Stream::Audio, 30).is_empty());
        assert_eq!(abandoned(1, Stream::Video(1), 90), [5]);
        assert!(abandoned(1, VIDEO, 91).is_empty());

        // Neither a retry nor a segment that another request waits for is abandoned.
        drop(viewers.hold(key(1), VIDEO, Some(7)));
        drop(viewers.hold(key(1), VIDEO, Some(8)));
        let _waiting = viewers.hold(key(1), VIDEO, Some(8));
        assert!(abandoned(1, VIDEO, 7).is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_segment_is_abandoned_only_if_the_expected_retry_does_not_come() {
        let viewers = Viewers::default();
        let abandoned = |segment| viewers.request(key(1), VIDEO, segment, 0).abandoned;
        for segment in [4, 5] {
            let hold = viewers.hold(key(1), VIDEO, Some(segment));
            hold.unwrap().expect_retry();
        }
        assert!(abandoned(90).is_empty() && abandoned(4).is_empty());
        tokio::time::advance(RETRY_WITHIN).await;
        assert_eq!(abandoned(91), [5]);
    }

    #[test]
    fn waiting_requests_and_histories_are_bounded() {
        let viewers = Viewers::default();
        let fill = |viewer| std::iter::repeat_n(key(viewer), HELD_PER_VIEWER_MAX + 1);
        let hold = |key| viewers.hold(key, VIDEO, None);
        let mut held: Vec<_> = fill(0).filter_map(hold).collect();
        assert_eq!(held.len(), HELD_PER_VIEWER_MAX);
        held.extend((1..100).flat_map(fill).filter_map(hold));
        assert_eq!(held.len(), HELD_MAX);
        held.clear();
        assert!(hold(key(0)).is_some());

        for viewer in 0..=HISTORIES_MAX as u64 {
            viewers.seek(key(viewer), 7);
        }
        assert_eq!([0, 1].map(|viewer| viewers.position(key(viewer))), [0, 7]);
    }
}
