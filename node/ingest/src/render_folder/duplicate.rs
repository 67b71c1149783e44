//! Recognises a new shot whose frames the library already has.

use coordinator::raft::Handle;
use node_storage::sequence::Reader;
use protocol::id::VideoId;
use protocol::sequence::list::FrameList;
use protocol::time::{Span, Timestamp};
use tracing::debug;

use super::tracker::Tracker;
use super::{Key, Progress, RenderFolder};

/// How long a sequence is expected to get more frames after its last change.
const GROWS_FOR: Span = Span::from_secs(60);

/// The result of comparing a shot with similar sequences.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Comparison {
    New,
    /// Import nothing yet, and compare again.
    Undecided(Progress),
    /// The shot has stopped changing, and this sequence has all its frames. They are all hashed.
    Duplicate(VideoId),
}

impl RenderFolder {
    /// Compares the ready frames with `candidates`, which come from `Catalog::similar_sequences`.
    /// `own` is the one that the shot continues unless it is a duplicate.
    pub(crate) async fn compare(
        &mut self,
        key: &Key,
        candidates: Vec<VideoId>,
        own: Option<VideoId>,
        reader: &Reader,
        now: Timestamp,
    ) -> Comparison {
        // Hashing the frames in a bucket would download them.
        if self.root.is_none() || self.shots[key].tracker.ready().next().is_none() {
            return Comparison::New;
        }

        for video in candidates {
            let catalog = reader.originals().catalog();
            let is_indexing = catalog.read(|all| all.pending_packs_of(video).next().is_some());
            let is_growing = Some(video) != own && is_growing(catalog, video);
            if is_indexing && !self.shots[key].tracker.is_quiet() {
                return Comparison::Undecided(Progress::More);
            }

            let list = match Box::pin(reader.list(video)).await {
                Ok(list) => list,
                Err(error) => {
                    debug!(%video, %error, "cannot compare a shot with a sequence");
                    continue;
                }
            };
            let may_match = |tracker: &Tracker| {
                may_be_in(tracker, &list) || (is_growing && may_follow(tracker, &list))
            };
            if !may_match(&self.shots[key].tracker) {
                continue;
            }

            let frames: Vec<_> = self.shots[key].tracker.ready_stamps().collect();
            self.hash(key, &frames, now).await;
            let tracker = &self.shots[key].tracker;
            if !may_match(tracker) {
                continue;
            }

            let is_reading = tracker.unchecked(now).next().is_some()
                || tracker
                    .ready()
                    .any(|(number, _)| tracker.hash(number).is_none());
            return if is_reading || !may_be_in(tracker, &list) {
                Comparison::Undecided(Progress::More)
            } else if tracker.is_quiet() && !tracker.has_pending() {
                // Fewer frames would leave the sequence in place, where they could be replaced.
                let is_partial = (tracker.ready().count() as u64) < list.files();
                if is_partial && catalog.read(|all| all.is_sequence_in_place(video)) {
                    continue;
                }
                Comparison::Duplicate(video)
            } else {
                // A frame that is still to come can differ.
                Comparison::Undecided(Progress::Done)
            };
        }
        Comparison::New
    }
}

/// Whether frames have just been uploaded to the sequence, or it has just been created for them.
fn is_growing(catalog: &Handle, video: VideoId) -> bool {
    let now = catalog.now();
    catalog.read(|all| {
        let sequence = all.video(video).and_then(|found| found.sequence());
        sequence.is_some_and(|it| it.storage().is_none() && now.since(it.changed_at) < GROWS_FOR)
    })
}

/// Whether `list` has all ready frames, as far as they are hashed.
fn may_be_in(tracker: &Tracker, list: &FrameList) -> bool {
    matches(tracker, list).all(|is_equal| is_equal == Some(true))
}

/// Whether the ready frames that `list` lacks can still be on their way to it.
fn may_follow(tracker: &Tracker, list: &FrameList) -> bool {
    list.frames.is_empty() || matches(tracker, list).flatten().min() == Some(true)
}

/// For each ready frame, whether it can be the one in `list`; `None` if that has no such frame.
fn matches(tracker: &Tracker, list: &FrameList) -> impl Iterator<Item = Option<bool>> {
    tracker.ready().map(|(number, state)| {
        let frame = list.get(number).filter(|frame| frame.has_file())?;
        let has_hash = tracker
            .hash(number)
            .is_none_or(|hash| frame.hash == Some(hash));

        Some(frame.size_bytes == state.size_bytes && frame.hash.is_some() && has_hash)
    })
}

#[cfg(test)]
mod tests {
    use protocol::id::BlobHash;
    use protocol::sequence::list::{Frame, Location};
    use protocol::upload::FileState;

    use super::*;
    use crate::render_folder::tracker::{Check, Frames};

    #[test]
    fn a_duplicate_needs_the_number_and_the_hash_of_every_frame() {
        let now = Timestamp::default();
        let state = FileState {
            size_bytes: 3,
            modified_ns: 0,
        };
        let own = Some(BlobHash::of(b"own"));
        let mut tracker = Tracker::new(now);
        tracker.observe(now, &Frames::from([(1, state.into())]));
        tracker.record(1, Check::Complete, own, now);

        let other = Some(BlobHash::of(b"new"));
        for (number, hash, expected) in [
            (1, own, true),
            (2, own, false),
            (1, other, false),
            (1, None, false),
        ] {
            let mut list = FrameList::new("a.####.exr".parse().unwrap());
            list.merge([Frame {
                number,
                size_bytes: 3,
                hash,
                location: Location::InPlace { modified_ns: 0 },
            }]);
            assert_eq!(may_be_in(&tracker, &list), expected);
        }
    }
}
