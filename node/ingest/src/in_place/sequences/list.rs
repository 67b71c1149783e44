//! Pure: derives the frame list of an in-place sequence from its files.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::sequence::Contents;
use protocol::sequence::FrameNumber;
use protocol::sequence::list::{Frame, FrameList, Location};
use protocol::sequence::name::Pattern;
use protocol::upload::FileState;

use crate::render_folder::tracker::Tracker;

/// The size and time of a frame's file, unless it was deleted.
pub(super) const fn state_of(frame: &Frame) -> Option<FileState> {
    match frame.location {
        Location::InPlace { modified_ns } => Some(FileState {
            size_bytes: frame.size_bytes,
            modified_ns,
        }),
        Location::Packed { .. } | Location::Gone => None,
    }
}

/// Whether the list has this file.
pub(super) fn has(list: &FrameList, number: FrameNumber, state: FileState) -> bool {
    let listed = list.get(number).and_then(state_of);
    listed.is_some_and(|it| it.matches(state))
}

/// Whether an upload has put this frame into a pack.
pub(super) fn is_packed(list: &FrameList, number: FrameNumber) -> bool {
    list.get(number)
        .and_then(|frame| list.pack_of(frame))
        .is_some()
}

/// The list with the files that are ready, or `None` if that changes nothing. A file that is being
/// rewritten keeps its entry. So do all files if none is left, because the folder may have moved.
/// A packed frame stays, unless its file is known to have another hash.
pub(super) fn updated(old: &FrameList, tracker: &Tracker) -> Option<FrameList> {
    let gone = old.frames.iter();
    let gone = gone
        .filter(|it| state_of(it).is_some() && !tracker.is_empty() && tracker.is_gone(it.number));
    let gone = gone.map(|it| Frame {
        location: Location::Gone,
        ..*it
    });
    let new = tracker.ready().filter(|&(number, state)| {
        if is_packed(old, number) {
            let packed = old.get(number).and_then(|frame| frame.hash);
            tracker
                .hash(number)
                .is_some_and(|hash| packed != Some(hash))
        } else {
            !has(old, number, state)
        }
    });
    let changes: Vec<_> = gone.chain(new.map(frame)).collect();
    (!changes.is_empty()).then(|| {
        let mut list = old.clone();
        list.merge(changes);
        list
    })
}

const fn frame((number, state): (FrameNumber, FileState)) -> Frame {
    Frame {
        number,
        size_bytes: state.size_bytes,
        hash: None,
        location: Location::InPlace {
            modified_ns: state.modified_ns,
        },
    }
}

/// Reconstructs a lost list from its summary and the files. Also returns whether the files add up to
/// the summary, in which case the renditions still show them.
pub(super) fn recovered(
    pattern: &Pattern,
    contents: &Contents,
    tracker: &Tracker,
) -> (FrameList, bool) {
    let gone = contents.gone.iter().flat_map(|it| it.first..=it.last);
    // The first and last frame must stay, so that the video doesn't get shorter.
    let gone = gone.chain([contents.numbers.first, contents.numbers.last]);
    let gone = gone.map(|number| Frame {
        number,
        size_bytes: 0,
        hash: None,
        location: Location::Gone,
    });
    let older = || {
        tracker
            .ready()
            .filter(|it| it.1.modified_ns <= contents.modified_ns)
    };
    let mut list = FrameList::new(pattern.clone());
    list.merge(gone.chain(older().map(frame)));
    (list, total(older()) == contents.state())
}

/// The total size and the newest time of the files, as in [`Contents::state`].
pub(super) fn total(files: impl Iterator<Item = (FrameNumber, FileState)>) -> FileState {
    let files = files.map(|it| it.1).filter(|it| it.size_bytes > 0);
    let total = files.reduce(|one, other| FileState {
        size_bytes: one.size_bytes.saturating_add(other.size_bytes),
        modified_ns: one.modified_ns.max(other.modified_ns),
    });
    total.unwrap_or(FileState {
        size_bytes: 0,
        modified_ns: 0,
    })
}

/// Whether the files are those of the list, in another folder. A move preserves sizes and times.
pub(super) fn is_moved(list: &FrameList, tracker: &Tracker) -> bool {
    let same = tracker
        .files()
        .filter(|(number, state)| has(list, *number, *state));
    same.count() * 2 > list.frames.iter().filter_map(state_of).count()
}
