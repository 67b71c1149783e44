//! Pure: subclips: create, rename, change, render to a file.
//!
//! A subclip plays from its video's segments as soon as it is created, and has a file only on request.

use crate::command::{ChangeSubclip, CreateSubclip, SetSubclipQuality};
use protocol::Record;
use protocol::failure::Failure;
use protocol::id::{GenerationId, SubclipId, VideoId};
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::preset::Preset;
use protocol::subclip::{Mode, Quality, is_newly_copied};
use protocol::time::Timestamp;

use super::file::{Files, Reference, Status};
use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::persistent::Set;
use crate::rejection::Reason;

/// One subclip.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Subclip {
    pub id: SubclipId,
    pub video: VideoId,
    /// Display name.
    pub name: String,
    /// Frames of the source; the end is exclusive.
    pub frames: FrameRange,
    pub mode: Mode,
    pub created_at: Timestamp,
    /// The generation that is being rendered for its file.
    pub rendering: Option<GenerationId>,
    /// The generation with its finished file.
    pub rendered: Option<GenerationId>,
    /// Why the file could not be rendered; cleared by a retry.
    pub failure: Option<Failure>,
    /// Position among the subclips of its video, if a user ordered them.
    pub rank: Option<u32>,
    /// Decides the file's format instead of `mode`.
    #[since(6)]
    pub quality: Option<Quality>,
    /// Whether a user chose `mode`, which is `smart` otherwise too.
    #[since(7)]
    pub has_chosen_mode: bool,
}

impl Subclip {
    pub fn has_original_quality(&self) -> bool {
        self.quality == Some(Quality::Original)
    }

    /// The preset that its file is encoded with, as it was when it was chosen.
    pub fn preset(&self) -> Option<&Preset> {
        match self.quality.as_ref()? {
            Quality::Preset(preset) => Some(preset),
            Quality::Original => None,
        }
    }
}

impl Catalog {
    /// The subclips of a video. Those that a user has ordered come first; the rest are sorted by in
    /// point.
    pub fn subclips_of_video(
        &self,
        video: VideoId,
    ) -> impl Iterator<Item = &std::sync::Arc<Subclip>> {
        let set = self.index.subclips.by_video.get(&video);
        set.into_iter()
            .flatten()
            .filter_map(|(.., id)| self.subclips.get(id))
    }

    /// Those of [`Self::subclips_of_video`] that have exactly `frames`. It reads no other record.
    pub fn subclips_with_frames(
        &self,
        video: VideoId,
        frames: FrameRange,
    ) -> impl Iterator<Item = &std::sync::Arc<Subclip>> {
        let set = self.index.subclips.by_video.get(&video);
        set.into_iter()
            .flatten()
            .filter(move |(_, own, ..)| *own == frames)
            .filter_map(|(.., id)| self.subclips.get(id))
    }

    pub fn status_of_subclip(&self, subclip: &Subclip) -> Status {
        match self.status_of_files(&subclip.files()) {
            Status::Virtual if self.is_original_frames(subclip) => Status::Ready,
            status => status,
        }
    }

    /// Whether the file of `subclip` counts as an original: it then needs the permission to download
    /// originals, and its downloads are audited.
    pub fn counts_as_original(&self, subclip: &Subclip) -> bool {
        match &subclip.quality {
            Some(Quality::Original) => true,
            Some(Quality::Preset(preset)) => preset.counts_as_original(),
            None => self.mode_counts_as_original(subclip.video, subclip.mode),
        }
    }

    /// Like [`Self::counts_as_original`], for a subclip of `video` that has no quality.
    pub fn mode_counts_as_original(&self, video: VideoId, mode: Mode) -> bool {
        let probe = self.video(video).and_then(|video| video.probe.as_deref());
        let Some(probe) = probe else {
            return false;
        };
        if !self.level.counts_copied_subclips() {
            return mode == Mode::Instant && self.level.has_pulls() && is_newly_copied(probe);
        }

        let is_video_file = !probe.is_audio() && probe.sequence().is_none();
        match mode {
            Mode::Instant => is_video_file,
            Mode::Smart => is_video_file && !is_newly_copied(probe),
            Mode::Encode => false,
        }
    }

    /// Whether `subclip` was saved without a format, and so gets the default when it is rendered.
    pub fn awaits_format(&self, subclip: &Subclip) -> bool {
        let has_format =
            subclip.has_chosen_mode || subclip.mode != Mode::Smart || subclip.quality.is_some();
        self.level.records_chosen_modes()
            && !has_format
            && self.status_of_subclip(subclip) == Status::Virtual
    }

    /// Whether a subclip's download is the original frames of an image sequence, which need no
    /// render.
    pub fn is_original_frames(&self, subclip: &Subclip) -> bool {
        let video = self.video(subclip.video);
        subclip.has_original_quality() && video.is_some_and(|video| video.sequence().is_some())
    }

    pub(crate) fn create_subclip(
        &mut self,
        context: &mut Context,
        command: CreateSubclip,
    ) -> Result<Reply, Rejection> {
        let CreateSubclip {
            subclip: id,
            video,
            name,
            frames,
            mode,
        } = command;
        if let Some(known) = self.subclips.get(&id) {
            // This is a retried command: the proposer didn't receive the first reply.
            let same = known.video == video
                && known.name == name
                && known.frames == frames
                && known.mode == mode;
            return if same {
                Ok(Reply::Already)
            } else {
                Err(Rejection::exists(format!("subclip {id}")))
            };
        }
        limits::check_subclip_name(&name)?;
        self.check_frames("the subclip", video, frames)?;
        if let Some(record) = self.video(video)
            && record.probe.as_deref().is_some_and(Probe::is_still)
        {
            return Err(Rejection::wrong_state(
                format!("{:?}", record.filename),
                "a still image, which can't have subclips",
            ));
        }
        self.check_number_of_subclips(video)?;
        let subclip = Subclip {
            id,
            video,
            name,
            frames,
            mode,
            created_at: context.at,
            ..Default::default()
        };
        self.put_subclip(context, subclip);
        Ok(Reply::Done)
    }

    pub(crate) fn change_subclip(
        &mut self,
        context: &mut Context,
        command: ChangeSubclip,
    ) -> Result<Reply, Rejection> {
        let ChangeSubclip {
            subclip: id,
            name,
            frames,
            mode,
        } = command;
        let old = self.subclip_or_refuse(id)?;
        let mut subclip = old.clone();
        if let Some(name) = name {
            limits::check_subclip_name(&name)?;
            subclip.name = name;
        }
        if let Some(frames) = frames {
            self.check_frames("the subclip", subclip.video, frames)?;
            subclip.frames = frames;
        }
        if let Some(mode) = mode {
            (subclip.mode, subclip.quality) = (mode, None);
            subclip.has_chosen_mode = self.level.records_chosen_modes();
        }
        self.retitle_links(context, &old, &subclip.name);
        Ok(self.replace_subclip(context, &old, subclip))
    }

    pub(crate) fn set_subclip_quality(
        &mut self,
        context: &mut Context,
        command: &SetSubclipQuality,
    ) -> Result<Reply, Rejection> {
        let old = self.subclip_or_refuse(command.subclip)?;
        let video = self.video_or_refuse(old.video)?;
        let quality = match &command.preset {
            Some(name) => Quality::Preset(Box::new(self.preset_for_range(&video, name)?)),
            None if video.shown_from.is_some() => return Err(Reason::OnlyCameraProxy.into()),
            None => Quality::Original,
        };

        let subclip = Subclip {
            quality: Some(quality),
            ..old.clone()
        };
        Ok(self.replace_subclip(context, &old, subclip))
    }

    /// Stores a changed subclip, and discards its file if that has another range or format.
    fn replace_subclip(&mut self, context: &mut Context, old: &Subclip, mut new: Subclip) -> Reply {
        if new == *old {
            return Reply::Already;
        }
        if (new.frames, new.mode, &new.quality) != (old.frames, old.mode, &old.quality) {
            new = new.with_files(Files::default());
        }

        self.put_subclip(context, new);
        self.release_files(context, &old.files());
        Reply::Done
    }

    pub(crate) fn check_number_of_subclips(&self, video: VideoId) -> Result<(), Rejection> {
        let subclips = self.index.subclips.by_video.get(&video);
        limits::at_most(
            "the video's number of subclips",
            count(subclips.map_or(0, Set::len) + 1),
            count(limits::SUBCLIPS_PER_VIDEO_MAX),
        )
    }

    pub(crate) fn render_subclip(
        &mut self,
        context: &mut Context,
        id: SubclipId,
    ) -> Result<Reply, Rejection> {
        if self.is_original_frames(&self.subclip_or_refuse(id)?) {
            return Ok(Reply::Already);
        }
        Ok(self.request_file(context, Reference::Subclip(id)))
    }

    pub(crate) fn subclip_ids_of_video(&self, video: VideoId) -> Vec<SubclipId> {
        self.subclips_of_video(video)
            .map(|subclip| subclip.id)
            .collect()
    }

    pub(crate) fn subclip_or_refuse(&self, id: SubclipId) -> Result<Subclip, Rejection> {
        self.subclips
            .get(&id)
            .map(|subclip| (**subclip).clone())
            .ok_or_else(|| Rejection::not_found(format!("subclip {id}")))
    }

    /// Checks that the video has been probed and contains `frames`. `what` is the subject of the
    /// error message.
    pub(crate) fn check_frames(
        &self,
        what: &str,
        video: VideoId,
        frames: FrameRange,
    ) -> Result<(), Rejection> {
        self.check_not_document(video)?;
        let record = self.videos.get(&video);
        let record = record.ok_or_else(|| Rejection::not_found(format!("video {video}")))?;
        let probe = record.probe.as_deref();
        let probe = probe.ok_or(Reason::NotAnalysed)?;
        if frames.is_empty() {
            return Err(Reason::EmptyRange(what.to_owned()).into());
        }
        let (given, limit) = (frames.end, probe.video.frames);
        if given > limit {
            return Err(Reason::OutPointAfterEnd { given, limit }.into());
        }
        Ok(())
    }
}
