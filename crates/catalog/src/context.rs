//! Pure: the state of one `apply` call: time, derived ids, effects.

use std::collections::BTreeSet;

use protocol::id::{GenerationId, JobId, MessageId, ProjectId, ProxyId, VideoId};
use protocol::time::Timestamp;

use super::outcome::{Effect, Stamp};
use crate::access::caller::{Actor, Principal};

/// The state for applying one command.
#[derive(Debug)]
pub(super) struct Context {
    /// Time of the log entry, clamped so that it never precedes the previous one.
    pub(super) at: Timestamp,
    /// The client that issued the command; `None` if a node issued it itself.
    pub(super) by: Option<Actor>,
    /// The client that the audit log names instead of the cluster.
    pub(super) requested_by: Option<Principal>,
    /// While an import repeats a move, the time of the index that records it.
    pub(super) moved_at: Option<Timestamp>,
    stamp: Stamp,
    /// Number of ids derived so far.
    derived: u16,
    /// Position of the current command in its transaction, from 1; otherwise 0.
    part: u16,
    effects: Vec<Effect>,
    /// The same effects, for finding duplicates.
    seen: BTreeSet<Effect>,
    /// The videos that were changed or deleted since [`Self::take_changed_videos`].
    changed_videos: BTreeSet<VideoId>,
    /// The files to pair with grade files and checksum files when the command ends.
    pub(super) files_to_pair: BTreeSet<VideoId>,
    /// The subtitle files to match by name when the command ends.
    pub(super) subtitle_files: BTreeSet<VideoId>,
    /// The files that are available again. Jobs that lacked them are retried when the command ends.
    pub(super) returned_inputs: BTreeSet<VideoId>,
}

impl Context {
    pub(super) fn new(at: Timestamp, stamp: Stamp, by: Option<Actor>) -> Self {
        Self {
            at,
            by,
            requested_by: None,
            moved_at: None,
            stamp,
            derived: 0,
            part: 0,
            effects: Vec::new(),
            seen: BTreeSet::new(),
            changed_videos: BTreeSet::new(),
            files_to_pair: BTreeSet::new(),
            subtitle_files: BTreeSet::new(),
            returned_inputs: BTreeSet::new(),
        }
    }

    /// The project for items that the command creates.
    pub(super) fn project(&self) -> ProjectId {
        self.by.map_or(ProjectId::LIBRARY, |by| by.project)
    }

    /// Records a change notification for the components that watch the catalogue. Duplicates are
    /// ignored.
    pub(super) fn wake(&mut self, effect: Effect) {
        if let Effect::VideoChanged(video) | Effect::VideoDeleted { video, .. } = &effect {
            self.changed_videos.insert(*video);
        }
        if self.seen.insert(effect.clone()) {
            self.effects.push(effect);
        }
    }

    pub(super) fn take_changed_videos(&mut self) -> BTreeSet<VideoId> {
        std::mem::take(&mut self.changed_videos)
    }

    pub(super) fn into_effects(self) -> Vec<Effect> {
        self.effects
    }

    /// Starts the next command of a transaction, which can derive as many ids as any other.
    pub(super) const fn begin_part(&mut self, number: u16) {
        self.part = number;
        self.derived = 0;
        self.requested_by = None;
    }

    /// Whether the command can derive this many more ids.
    pub(super) const fn can_derive(&self, ids: u16) -> bool {
        self.derived.saturating_add(ids) <= 0x1000
    }

    pub(super) fn job_id(&mut self) -> JobId {
        let (index, sequence) = self.next_position();
        JobId::derived(self.at, index, sequence)
    }

    pub(super) fn generation_id(&mut self) -> GenerationId {
        let (index, sequence) = self.next_position();
        GenerationId::derived(self.at, index, sequence)
    }

    pub(super) fn proxy_id(&mut self) -> ProxyId {
        let (index, sequence) = self.next_position();
        ProxyId::derived(self.at, index, sequence)
    }

    pub(super) fn message_id(&mut self) -> MessageId {
        let (index, sequence) = self.next_position();
        MessageId::derived(self.at, index, sequence)
    }

    /// Returns the next position from which to derive an id. It is unique in the whole log.
    ///
    /// An id has a 12-bit sequence and a 62-bit index. The upper 46 bits of the index hold the log
    /// index, which is enough for 7e13 entries. The remaining bits hold the upper bits of the
    /// command's position in its entry, and the number of the id within the command.
    ///
    /// The position in a transaction overlaps the upper bits of the log index. Ids also contain the
    /// time, so they could collide only if a billion entries had the same millisecond.
    pub(super) fn next_position(&mut self) -> (u64, u16) {
        let number = u64::from(self.derived & 0x0fff);
        self.derived = self.derived.wrapping_add(1);
        let upper = u64::from(self.stamp.sequence >> 12);
        let part = u64::from(self.part) << 46;
        (
            ((self.stamp.index << 16) | (upper << 12) | number) ^ part,
            self.stamp.sequence & 0x0fff,
        )
    }
}

#[cfg(test)]
mod tests {
    use protocol::id::NodeId;

    use super::*;

    #[test]
    fn ids_derived_in_one_entry_are_unique() {
        let mut ids = BTreeSet::new();
        for index in [0, 1, 2, 1 << 40] {
            for sequence in [0, 1, 2, 0x0fff, 0x1000, 0x1001, u16::MAX] {
                let at = Timestamp::from_millis(1_700_000_000_000);
                let mut context = Context::new(
                    at,
                    Stamp {
                        index,
                        sequence,
                        at,
                    },
                    None,
                );
                for part in [0, 1, 2, 40_000] {
                    context.begin_part(part);
                    for _ in 0..100 {
                        assert!(ids.insert(context.job_id()));
                    }
                }
            }
        }
    }

    #[test]
    fn many_effects_keep_their_order_without_duplicates() {
        let at = Timestamp::default();
        let stamp = Stamp::new(1, at);
        let mut context = Context::new(at, stamp, None);
        let effects = (0..100_000).rev().map(|id| Effect::NodeChanged(NodeId(id)));
        for effect in effects.clone().chain(effects.clone()) {
            context.wake(effect);
        }
        assert!(context.into_effects().into_iter().eq(effects));
    }
}
