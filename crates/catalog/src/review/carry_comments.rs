//! Pure: open notes that come along to the next version of a film.
//!
//! A node finds their frames in the new version, which takes a while, and can only begin when both are
//! rendered. Until then the pair waits here, so that the notes are carried exactly once.

use std::collections::BTreeMap;

use bincode::{Decode, Encode};
use protocol::cluster::format_level::Since;
use protocol::id::{CommentId, MarkerId, VideoId};
use protocol::media::FrameRange;
use protocol::time::Timestamp;

use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::review::comment::{Carried, Comment, MARKERS_PER_VIDEO_MAX, Marker};

/// Replies that come along with the notes of one version; a command cannot derive more ids.
const REPLIES_MAX: usize = 4_000;

/// The open notes of a version on their way to the next one.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Carry {
    pub from: VideoId,
    pub to: VideoId,
    /// `None` while their frames are not found yet.
    pub carried_at: Option<Timestamp>,
    /// Notes whose pictures are not in the new version.
    pub gone: Vec<MarkerId>,
}

/// Repeats open notes of one version on the next one.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct CarryNotes {
    pub from: VideoId,
    pub to: VideoId,
    pub notes: Vec<CarriedNote>,
}

/// Where a note is in the new version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct CarriedNote {
    pub from: MarkerId,
    /// Id of the note that repeats it.
    pub marker: MarkerId,
    /// `None` if its picture is gone.
    pub frames: Option<FrameRange>,
    pub is_sure: bool,
}

/// By the new version.
pub(super) type CarryTable = BTreeMap<VideoId, Carry>;

impl Catalog {
    /// The notes that came to `video` from the version before it, or will come.
    pub fn carry(&self, video: VideoId) -> Option<&Carry> {
        self.reviews.carries.get(&video)
    }

    /// Versions whose notes are still to be carried, unless one of both is deleted.
    pub fn waiting_carries(&self) -> impl Iterator<Item = &Carry> {
        let waiting = self.reviews.carries.values();
        waiting.filter(|carry| {
            let is_there = |id| self.video(id).is_some();
            carry.carried_at.is_none() && is_there(carry.from) && is_there(carry.to)
        })
    }

    /// Open notes of the version before that `carry` has to bring.
    pub fn notes_to_carry(&self, carry: &Carry) -> impl Iterator<Item = &Marker> {
        let open = self.markers_of_video(carry.from);
        let to = carry.to;
        open.filter(move |note| note.resolved.is_none() && !self.is_repeated(note.id, to))
    }

    /// Whether a note of `video` repeats `marker`, or one that repeats it.
    fn is_repeated(&self, marker: MarkerId, video: VideoId) -> bool {
        self.markers_of_video(video).any(|note| {
            let origin = |id: &MarkerId| Some(self.marker(*id)?.carried.as_ref()?.from);
            let first = note.carried.map(|carried| carried.from);
            // Versions may form no circle, but notes outlive them.
            let mut origins = std::iter::successors(first, origin).take(MARKERS_PER_VIDEO_MAX);
            origins.any(|from| from == marker)
        })
    }

    /// Lets the open notes of `from` come along to `to`.
    pub(super) fn begin_carry(&mut self, from: VideoId, to: VideoId) {
        if from == to || self.carry(to).is_some_and(|carry| carry.from == from) {
            return;
        }
        let carry = Carry {
            from,
            to,
            carried_at: None,
            gone: Vec::new(),
        };
        self.reviews.carries.insert(to, carry);
    }

    pub(super) fn carry_notes(
        &mut self,
        context: &mut Context,
        command: CarryNotes,
    ) -> Result<Reply, Rejection> {
        let CarryNotes { from, to, notes } = command;
        self.video_or_refuse(from)?;
        self.video_or_refuse(to)?;
        let is_waiting = |carry: &&Carry| carry.from == from && carry.carried_at.is_none();
        let Some(mut carry) = self.carry(to).filter(is_waiting).cloned() else {
            return Ok(Reply::Already);
        };
        let mut replies = 0;
        for note in notes {
            let old = self.marker(note.from).cloned();
            let is_open = |old: &Marker| old.video == from && old.resolved.is_none();
            let Some(old) = old.filter(is_open) else {
                continue;
            };
            if self.is_repeated(old.id, to) || self.marker(note.marker).is_some() {
                continue;
            }
            if self.repeat(context, &old, to, note, &mut replies).is_none() {
                carry.gone.push(old.id);
            }
        }
        carry.carried_at = Some(context.at);
        self.reviews.carries.insert(to, carry);
        context.wake(Effect::VideoChanged(to));
        Ok(Reply::Done)
    }

    /// Repeats `old` with its drawings and replies. `None` if its picture is gone, or there is no room.
    fn repeat(
        &mut self,
        context: &mut Context,
        old: &Marker,
        to: VideoId,
        note: CarriedNote,
        replies: &mut usize,
    ) -> Option<()> {
        let frames = note.frames?;
        self.check_frames("the marker", to, frames).ok()?;
        let markers = count(self.markers_of_video(to).count() + 1);
        limits::at_most("", markers, count(MARKERS_PER_VIDEO_MAX)).ok()?;
        self.check_room(context, to, &old.text).ok()?;
        let carried = Carried {
            from: old.id,
            is_sure: note.is_sure,
        };
        let marker = Marker {
            id: note.marker,
            video: to,
            frames,
            carried: Since(Some(carried)),
            ..old.clone()
        };
        self.put_marker(context, marker);
        let strokes: Vec<_> = self.strokes(old.id).cloned().collect();
        for mut stroke in strokes {
            stroke.marker = note.marker;
            self.put_stroke(stroke);
        }
        let comments: Vec<Comment> = self.comments_of_marker(old.id).cloned().collect();
        for comment in comments {
            *replies += 1;
            if *replies > REPLIES_MAX || self.check_room(context, to, &comment.text).is_err() {
                break;
            }
            let comment = Comment {
                id: context.comment_id(),
                video: to,
                marker: note.marker,
                ..comment
            };
            self.put_comment(context, comment);
        }
        Some(())
    }

    /// Takes back what came along because of `video`, which is no version of this film any more.
    /// `together` are the versions so far. What somebody has worked on since stays.
    pub(super) fn undo_carries(
        &mut self,
        context: &mut Context,
        video: VideoId,
        together: &[VideoId],
    ) {
        let next = self.reviews.carries.values();
        let next: Vec<VideoId> = (next.filter(|carry| carry.from == video))
            .map(|carry| carry.to)
            .collect();
        // The notes of the next versions first: they may come from an even older version.
        for to in next {
            self.undo_carry(context, to);
            let place = together.iter().position(|id| *id == video);
            let before = place.and_then(|place| together.get(place.checked_sub(1)?));
            if let Some(before) = before.filter(|_| together.contains(&to)) {
                self.begin_carry(*before, to);
            }
        }
        self.undo_carry(context, video);
    }

    fn undo_carry(&mut self, context: &mut Context, to: VideoId) {
        let Some(carry) = self.reviews.carries.remove(&to) else {
            return;
        };
        let Some(carried_at) = carry.carried_at else {
            return;
        };
        let notes: Vec<Marker> = self.markers_of_video(to).cloned().collect();
        for mut note in notes {
            let Some(carried) = *note.carried else {
                continue;
            };
            let origin = self.marker(carried.from);
            if origin.is_some_and(|origin| origin.video != carry.from) {
                continue;
            }
            if !self.is_touched(&note, carried_at) {
                self.remove_marker(context, note.id);
            } else if let Some(older) = origin.and_then(|origin| *origin.carried) {
                note.carried = Since(Some(older));
                self.put_marker(context, note);
            }
        }
    }

    /// Whether somebody has changed, resolved or answered a carried note since it came.
    fn is_touched(&self, note: &Marker, carried_at: Timestamp) -> bool {
        let is_new = |at: Timestamp| at >= carried_at;
        let origin = note.carried.map_or(note.id, |carried| carried.from);
        note.resolved.is_some()
            || note.edited_at.is_some_and(is_new)
            || (self.comments_of_marker(note.id))
                .any(|reply| is_new(reply.created_at) || reply.edited_at.is_some_and(is_new))
            || (self.strokes(note.id)).any(|stroke| self.stroke(origin, stroke.id).is_none())
    }

    /// Forgets a video that is deleted for good.
    pub(super) fn forget_carries(&mut self, video: VideoId) {
        let carries = &mut self.reviews.carries;
        carries.retain(|to, carry| *to != video && carry.from != video);
    }
}

impl Context {
    fn comment_id(&mut self) -> CommentId {
        let (index, sequence) = self.next_position();
        CommentId::derived(self.at, index, sequence)
    }
}
