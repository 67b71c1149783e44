//! Pure: records new frame lists, and where the frames of an in-place sequence are.

use protocol::id::VideoId;
use protocol::sequence::{FrameNumber, NumberRange};

use super::command::{PACKS_AT_ONCE, SetFrames};
use super::open::{check_folder, check_length};
use super::pack::PackState;
use super::{Origin, Sequence, ranges, refusal};
use crate::Catalog;
use crate::context::Context;
use crate::library::in_place::{IgnoredFile, InPlaceRecord};
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};

/// Number of replaced lists that pool workers can still read.
const EARLIER_LISTS: usize = 4;

impl Sequence {
    /// The frames that the sequence has or expects.
    pub(super) fn numbers(&self) -> Option<NumberRange> {
        let listed = self.contents.as_ref().map(|it| it.numbers);
        ranges::hull(listed.into_iter().chain(self.expected))
    }
}

impl Catalog {
    pub(super) fn set_frames(
        &mut self,
        context: &mut Context,
        mut set: SetFrames,
    ) -> Result<Reply, Rejection> {
        let (mut video, mut sequence) = self.sequence_or_refuse(set.video)?;
        self.permanent_member_or_refuse(set.node)?;
        let is_listed = |id| {
            self.video(id)
                .is_some_and(|it| it.is_pack_in(&PackState::Listed))
        };
        if video.blob == Some(set.list)
            && video.intact_copies().any(|node| node == set.node)
            && set.packs.iter().copied().all(is_listed)
        {
            return Ok(Reply::Already);
        }
        if video.blob != set.previous {
            return Err(refusal(&video.filename, "at a newer frame list by now"));
        }
        let numbers = set.contents.numbers;
        check_length(ranges::hull(sequence.expected.into_iter().chain([numbers])))?;
        let packs = self.packs_to_list(&video, &set.packs)?;

        // The first and last frame are also shown before and after the list.
        for range in &mut set.dirty {
            if range.first <= numbers.first {
                range.first = FrameNumber::MIN;
            }
            if range.last >= numbers.last {
                range.last = FrameNumber::MAX;
            }
        }
        let needs_probe = self.needs_probe(&sequence, &set);
        set.contents.gone = ranges::bounded(set.contents.gone);
        if let Some(before) = &sequence.contents
            && sequence.storage().is_some()
            && self.packs_of(video.id).next().is_some()
        {
            // Packed frames have no time, but scans recognise the files to ignore by the newest one.
            set.contents.modified_ns = set.contents.modified_ns.max(before.modified_ns);
        }
        if let Some(before) = sequence.contents.replace(set.contents) {
            let has_returned = !sequence.dirty.is_empty() && before.gone != sequence.gone();
            // Any new list is a reason to retry after a failure: the old one may have been lost.
            sequence.is_outdated |=
                !set.dirty.is_empty() || has_returned || video.failure.is_some();
        }
        if !set.dirty.is_empty() {
            sequence.changed_at = context.at;
        }
        sequence.dirty = ranges::bounded(sequence.dirty.into_iter().chain(set.dirty));
        if video.blob != Some(set.list) {
            sequence.earlier_lists.splice(0..0, video.blob);
            sequence.earlier_lists.truncate(EARLIER_LISTS);
            (video.blob, video.size_bytes) = (Some(set.list), set.list_bytes);
            video.copies.clear();
            video.damaged_copies.clear();
        }
        if set.starts_revision {
            // A plain counter would repeat after the sequence is deleted and imported from an archive.
            sequence.revision = context
                .at
                .as_millis()
                .max(sequence.revision.saturating_add(1));
        }
        if set.leaves_storage {
            self.leave_storage(&mut sequence);
        }
        video.add_copy(set.node);
        for pack in packs {
            self.list_pack(context, pack);
        }
        self.put_sequence(context, video, sequence);
        self.resume_jobs(context, set.video);
        if needs_probe {
            self.replace_probe_job(context, set.video, Some(context.at));
        }
        Ok(Reply::Done)
    }

    /// Turns an in-place sequence into a stored one. Scans ignore its files until they change.
    fn leave_storage(&mut self, sequence: &mut Sequence) {
        let Some(((storage, path), contents)) = sequence.location().zip(sequence.contents.as_ref())
        else {
            return;
        };
        let storage = storage.to_owned();
        self.in_place.load(InPlaceRecord::IgnoredFile(IgnoredFile {
            folder: storage.clone(),
            path,
            state: contents.state(),
        }));

        // Retry the work that was put off while the frames were away.
        sequence.is_outdated |= sequence.is_missing && sequence.is_probed();
        sequence.is_missing = false;
        sequence.origin = Origin::Stored { storage };
    }

    fn packs_to_list(&self, video: &Video, ids: &[VideoId]) -> Result<Vec<Video>, Rejection> {
        let (given, limit) = (count(ids.len()), count(PACKS_AT_ONCE));
        limits::at_most("the number of files", given, limit)?;
        let can_list = |file: &&Video| {
            file.pack().is_some_and(|pack| pack.sequence == video.id)
                && (file.is_pack_in(&PackState::Pending) || self.can_replace_sources(file))
        };
        let mut ids = ids.to_vec();
        ids.sort_unstable();
        ids.dedup();
        let packs = ids.into_iter().map(|id| {
            let file = self.video(id).map(AsRef::as_ref).filter(can_list);
            let refused = || refusal(&video.filename, "stored in other packs by now");
            file.cloned().ok_or_else(refused)
        });
        packs.collect()
    }

    pub(super) fn locate(
        &mut self,
        context: &mut Context,
        id: VideoId,
        folder: Option<String>,
    ) -> Result<Reply, Rejection> {
        let (video, mut sequence) = self.sequence_or_refuse(id)?;
        let Some(storage) = sequence.storage() else {
            return Err(refusal(&video.filename, "not on external storage"));
        };
        let is_missing = folder.is_none();
        let folder = folder.unwrap_or_else(|| sequence.folder.clone());
        if (is_missing, &folder) == (sequence.is_missing, &sequence.folder) {
            return Ok(Reply::Already);
        }
        check_folder(&folder)?;
        let there = self.sequence_in_place(storage, &folder, &sequence.pattern);
        if folder != sequence.folder && there.is_some() {
            return Err(Rejection::exists(format!(
                "a sequence {:?} in that folder",
                video.filename
            )));
        }
        // Retry the work that failed or was put off while the frames were away.
        sequence.is_outdated |=
            !is_missing && (sequence.probed.is_some() || video.failure.is_some());
        (sequence.folder, sequence.is_missing) = (folder, is_missing);
        self.put_sequence(context, video, sequence);
        self.resume_jobs(context, id);
        Ok(Reply::Done)
    }
}
