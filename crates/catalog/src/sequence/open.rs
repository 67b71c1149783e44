//! Pure: finds or creates a sequence, and removes those that never get frames.

use protocol::id::ProjectId;
use protocol::sequence::set::FrameSet;
use protocol::sequence::{FRAMES_MAX, NumberRange};
use protocol::time::Span;

use super::command::OpenSequence;
use super::index::Scope;
use super::{Origin, Sequence, ranges, refusal};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits;
use crate::outcome::{Rejection, Reply};
use crate::upload::duplicate::{Incoming, check_intake};

/// How long a sequence without frames is kept after it was last opened.
const EMPTY_KEPT_FOR: Span = Span::from_secs(24 * 3600);
const FOLDER_CHARS: usize = 1024;

impl Sequence {
    /// The frames that will have a file once the shot is finished, if a user has named them.
    pub fn expected_set(&self) -> Option<FrameSet> {
        self.expected_frames
            .clone()
            .or_else(|| self.expected.map(FrameSet::from))
    }
}

impl OpenSequence {
    /// Whether the command changes an existing sequence.
    pub(crate) fn changes(&self, sequence: &Sequence) -> bool {
        self.expected.or(sequence.expected) != sequence.expected
            || (self.expected.is_some() && self.expected_frames != sequence.expected_frames)
            || self.settings.or(&sequence.settings) != sequence.settings
    }
}

impl Catalog {
    /// The existing sequence that `open` refers to, for a caller in `project`.
    pub(crate) fn opened_by(&self, open: &OpenSequence, project: ProjectId) -> Option<&Video> {
        let scope = Scope::of(&open.origin, project);
        self.sequence_at(scope, &open.folder, &open.pattern)
    }

    pub(super) fn open_sequence(
        &mut self,
        context: &mut Context,
        open: &OpenSequence,
    ) -> Result<Reply, Rejection> {
        let (video, mut sequence) = match self.opened_by(open, context.project()) {
            Some(known) => self.sequence_or_refuse(known.id)?,
            None if self.has_uncompared(open, context.project()) => return Ok(Reply::Already),
            None => self.new_sequence(context, open)?,
        };
        if open.changes(&sequence) {
            let settings = open.settings.or(&sequence.settings);
            self.check_own_settings(&video, &sequence, &settings)?;
            sequence.settings = settings;
            if open.expected.is_some() {
                sequence.expected = open.expected;
                sequence.expected_frames.clone_from(&open.expected_frames);
            }
            if sequence.expected.is_some_and(|it| it.first > it.last) {
                return Err(Rejection::wrong_state("the frame range", "reversed"));
            }
            check_length(sequence.numbers())?;
            sequence.is_outdated |= sequence.probed.is_some();
        } else if sequence.contents.is_some() {
            return Ok(Reply::UploadCompleted { video: video.id });
        }
        if sequence.contents.is_none() {
            sequence.changed_at = context.at;
        }
        let id = video.id;
        self.put_sequence(context, video, sequence);
        Ok(Reply::UploadCompleted { video: id })
    }

    /// Whether the shot can be a duplicate of a sequence that it hasn't been compared with.
    fn has_uncompared(&self, open: &OpenSequence, project: ProjectId) -> bool {
        let (Some(compared), Some(intake)) = (&open.compared, open.intake.as_deref()) else {
            return false;
        };
        let filename = open.pattern.to_string();

        let similar = self.similar_sequences(&Incoming::shot(project, &filename, intake));
        similar.iter().any(|video| !compared.contains(video))
    }

    fn new_sequence(
        &self,
        context: &Context,
        open: &OpenSequence,
    ) -> Result<(Video, Sequence), Rejection> {
        if self.original(open.video).is_some() {
            return Err(Rejection::exists(format!("video {}", open.video)));
        }
        let (project, filename) = (context.project(), open.pattern.to_string());
        if project != ProjectId::LIBRARY {
            self.project_or_refuse(project)?;
        }
        limits::check_filename(&filename, &self.settings)?;
        check_folder(&open.folder)?;
        check_intake(open.intake.as_deref())?;
        if open.pattern.format().is_none() {
            let state = "not an EXR, DPX, PNG, TIFF or JPEG sequence";
            return Err(refusal(&filename, state));
        }
        if let Origin::InPlace { storage } = &open.origin {
            self.folder_or_refuse(storage)?;
        }
        let sequence = Sequence {
            pattern: open.pattern.clone(),
            folder: open.folder.clone(),
            origin: open.origin.clone(),
            settings: self.settings_of_previous_version(project, &open.folder, &open.pattern),
            expected: None,
            expected_frames: None,
            contents: None,
            is_missing: false,
            changed_at: context.at,
            defaults: self.sequence_defaults(project),
            matches_defaults: self.level.matches_colour_defaults(),
            probed: None,
            dirty: Vec::new(),
            is_outdated: false,
            renders_all: false,
            earlier_lists: Vec::new(),
            source: None,
            revision: 0,
        };
        let mut video = Video::new(open.video, filename, project, context.at);
        if let Some(intake) = &open.intake {
            video.take_in(intake);
            // A sequence is never a sidecar file.
            video.is_stored_only = false;
        }
        Ok((video, sequence))
    }

    /// Deletes the oldest sequence that has had no frames for too long. One that has a pack, or
    /// that a user has worked on, is kept for another period.
    pub(super) fn expire_empty_sequence(&mut self, context: &mut Context) {
        let oldest = self.index.sequences.empty.first();
        let oldest = oldest.filter(|(at, _)| context.at.since(*at) > EMPTY_KEPT_FOR);
        let Some(id) = oldest.map(|(_, id)| *id) else {
            return;
        };
        if self.packs_of(id).next().is_none() && !self.has_user_work(id) {
            // It has no stored media, so this can't fail.
            drop(self.delete_video(context, id));
        } else if let Ok((video, mut sequence)) = self.sequence_or_refuse(id) {
            sequence.changed_at = context.at;
            self.put_sequence(context, video, sequence);
        }
    }
}

pub(super) fn check_folder(folder: &str) -> Result<(), Rejection> {
    if folder.is_empty() {
        return Ok(());
    }
    limits::check_line("the folder", folder, FOLDER_CHARS)
}

pub(super) fn check_length(numbers: Option<NumberRange>) -> Result<(), Rejection> {
    let length = numbers.map_or(0, ranges::length);
    limits::at_most("the sequence's number of frames", length, FRAMES_MAX)
}
