//! Pure: links a sequence to its audio and to its other versions, by their names.

use protocol::id::{MarkerId, ProjectId, StackId, VideoId};
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::sequence::Settings;
use protocol::sequence::name::Pattern;

use super::update::numbers_of;
use super::{index, ranges};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::review::carry_comments::{CarriedComment, CarryComments};
use crate::review::version::AddVersion;

/// The path that stands for all frames of an in-place sequence.
pub(super) fn path(folder: &str, pattern: &Pattern) -> String {
    format!("{folder}/{pattern}")
}

/// The name of a playable WAV file, in lower case and without the extension.
pub(super) fn wav_name(file: &Video) -> Option<String> {
    let is_audio = file.published.is_some() && file.probe.as_deref().is_some_and(Probe::is_audio);
    let name = is_audio.then(|| file.filename.to_lowercase())?;
    Some(name.strip_suffix(".wav")?.to_owned())
}

impl Catalog {
    /// Links a video whose renditions have just been published. `is_first` is false for an update.
    pub(crate) fn link_by_name(&mut self, context: &mut Context, id: VideoId, is_first: bool) {
        let Some(video) = self.video(id).cloned() else {
            return;
        };
        if video.sequence.is_some() {
            if is_first {
                for recording in self.best_audio(id).into_iter().rev() {
                    self.pair_by_name(context, id, recording);
                }
                self.stack_by_name(context, &video);
            }
            self.carry_by_number(context, id);
        } else if let Some(name) = wav_name(&video).filter(|name| is_first && !name.is_empty()) {
            let shots = index::starting_with(&self.index.sequences.shots, video.project, &name);
            let shots: Vec<VideoId> = shots.map(|(_, id)| id).collect();
            for shot in shots {
                if self.best_audio(shot).contains(&id) {
                    self.pair_by_name(context, shot, id);
                }
            }
        }
    }

    /// The WAV files for a shot, best first: the newest of those whose name matches the longest part
    /// of the shot's. Only the last one can be used without approval.
    fn best_audio(&self, id: VideoId) -> Vec<VideoId> {
        let video = self.video(id).filter(|video| video.published.is_some());
        let Some((video, sequence)) = video.and_then(|it| Some((it, it.sequence()?))) else {
            return Vec::new();
        };
        let (folder, pattern) = (&sequence.folder, &sequence.pattern);
        let shot = pattern.shot(folder).to_lowercase();
        let names = (1..=shot.len()).rev().filter_map(|end| shot.get(..end));
        let mut best = Vec::new();
        for name in names.filter(|it| pattern.audio_match(folder, &format!("{it}.wav")).is_some()) {
            let files = index::named(&self.index.sequences.audio, video.project, name);
            for file in files.collect::<Vec<_>>().into_iter().rev() {
                best.push(file);
                if !self.needs_approval(file, id) {
                    return best;
                }
            }
        }
        best
    }

    /// The own settings of the latest version that is not newer, so that a shot keeps its look.
    pub(super) fn settings_of_previous_version(
        &self,
        project: ProjectId,
        folder: &str,
        pattern: &Pattern,
    ) -> Settings {
        let previous = pattern.version(folder).and_then(|own| {
            let others = index::named(&self.index.sequences.versions, project, &own.key);
            let others = others.filter_map(|id| {
                let sequence = self.video(id)?.sequence()?;
                let number = sequence.pattern.version(&sequence.folder)?.number;
                (number <= own.number).then_some((number, sequence))
            });
            others.max_by_key(|(number, _)| *number)
        });
        previous.map_or_else(Settings::default, |(_, it)| it.settings.clone())
    }

    /// Puts a sequence among the playable versions of its shot, unless a user has stacked it.
    fn stack_by_name(&mut self, context: &mut Context, video: &Video) {
        let version_of = |video: &Video| {
            let sequence = video.sequence().filter(|_| video.published.is_some())?;
            sequence.pattern.version(&sequence.folder)
        };
        let Some(own) = version_of(video).filter(|_| !self.has_versions(video.id)) else {
            return;
        };
        let others = index::named(&self.index.sequences.versions, video.project, &own.key);
        let others = others.filter_map(|id| Some((version_of(self.video(id)?)?.number, id)));
        let (older, newer): (Vec<_>, Vec<_>) = others
            .filter(|(_, id)| *id != video.id)
            .partition(|(number, _)| *number <= own.number);
        let (index, position) = context.next_position();
        let stack = StackId::derived(context.at, index, position);
        if let Some(&(_, onto)) = older.iter().max() {
            let video = video.id;
            if self.newest_version(onto) == onto && self.version_needs_approval(video, onto) {
                return;
            }
            // If the stack is full, the sequence stays a separate video.
            drop(self.add_version(context, AddVersion { video, onto, stack }));
            // A version that is restored from the trash must not end up above its replacement.
            let is_replaced = |id: &VideoId| {
                let version = self.trashed(*id).and_then(|it| version_of(&it.video));
                version.is_some_and(|it| it.number <= own.number)
            };
            let stacked = self.versions_with_trashed(video).into_iter();
            let later = stacked.skip_while(|id| *id != video).skip(1);
            let replaced = later.take_while(is_replaced).count();
            self.raise_version(video, replaced);
        } else if let Some(&(_, next)) = newer.iter().min() {
            self.add_older_version(context, video.id, next, stack);
        }
    }

    /// Carries the previous version's comments to the same frame numbers. A shot fills in over
    /// time, so those whose frames are not there yet are tried again at each update.
    fn carry_by_number(&mut self, context: &mut Context, to: VideoId) {
        let numbers = |id| numbers_of(self.video(id)?.probe.as_deref()?);
        let Some(carry) = self.carry(to).cloned() else {
            return;
        };
        let Some((old, new)) = numbers(carry.from).zip(numbers(to)) else {
            return;
        };
        let is_first = carry.carried_at.is_none();
        let comments = self.markers_of_video(carry.from);
        let comments = comments.filter(|it| is_first || carry.gone.contains(&it.id));
        let comments = comments.map(|comment| {
            let on = ranges::numbers(old.first, comment.frames);
            let frames = (new.first <= on.first && on.last <= new.last).then(|| FrameRange {
                start: on.first.abs_diff(new.first),
                end: on.last.abs_diff(new.first) + 1,
            });
            let (index, position) = context.next_position();
            CarriedComment {
                from: comment.id,
                marker: MarkerId::derived(context.at, index, position),
                frames,
                is_sure: true,
            }
        });
        let comments: Vec<_> = comments.collect();
        if is_first || comments.iter().any(|comment| comment.frames.is_some()) {
            let from = carry.from;
            self.carry_again(context, CarryComments { from, to, comments });
        }
    }
}
