//! Pure: the grade (ASC CDL) of a video.
//!
//! An image sequence is rendered with its grade, as with its view. Players apply the grade of any
//! other video, as they do its LUT.

use protocol::Record;
use protocol::grade::Cdl;
use protocol::id::VideoId;
use protocol::media::probe::Probe;

use super::colour_transform::supports_colour_transform;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;
use crate::{Catalog, Command};

/// Replaces the grade of a video. `None` and [`Cdl::IDENTITY`] remove it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct SetGrade {
    pub video: VideoId,
    pub grade: Option<Cdl>,
}

impl From<SetGrade> for Command {
    fn from(command: SetGrade) -> Self {
        Self::SetGrade(command)
    }
}

impl Video {
    pub fn grade(&self) -> Option<Cdl> {
        self.grade.as_deref().copied()
    }

    /// Whether it has frames, or may turn out to have them once it has been probed.
    pub fn is_gradable(&self) -> bool {
        self.is_media() && !self.probe.as_deref().is_some_and(Probe::is_audio)
    }

    /// The grade that players, proxies and string-outs apply before the LUT. `None` for HDR, and for
    /// a sequence, whose frames are graded when they are decoded.
    pub fn grade_before_lut(&self) -> Option<Cdl> {
        let is_applied = self.probe.is_some() && supports_colour_transform(self);
        self.grade().filter(|_| is_applied)
    }
}

impl Catalog {
    pub(crate) fn set_grade(
        &mut self,
        context: &mut Context,
        command: SetGrade,
    ) -> Result<Reply, Rejection> {
        let mut video = self.video_or_refuse(command.video)?;
        let grade = command.grade.filter(|grade| *grade != Cdl::IDENTITY);
        if grade == video.grade() {
            return Ok(Reply::Already);
        }
        if grade.is_some() && !video.is_gradable() {
            return Err(Reason::NotGradable.into());
        }
        video.outdate_frames()?;
        let before = video.grade_before_lut();
        video.grade = grade.map(Box::new);
        if self.level.pairs_sidecars() {
            video.keep_chosen_grade();
        }
        let affects_proxies = video.grade_before_lut() != before;
        self.put_video(context, video);
        if affects_proxies {
            self.rerender_proxies(context, command.video, |preset| {
                preset.colour_transform || preset.lut.is_some()
            });
        }
        Ok(Reply::Done)
    }
}
