//! Pure: the looks with which log footage is shown: for one video, for a camera, or for a project.

use std::collections::BTreeMap;

use bincode::{Decode, Encode};
use protocol::id::{BlobHash, ProjectId, VideoId};

use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};

/// Maximum number of looks that somebody has chosen.
const LOOKS_MAX: usize = 20_000;
const NAME_MAX_CHARS: usize = 100;

/// How footage is shown. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[repr(u8)]
pub enum Look {
    /// As it was recorded.
    Off = 0,
    /// The look of a log curve, such as `s-log3`.
    Curve(String) = 1,
    Lut(BlobHash) = 2,
}

/// What a look is for. Append only.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
#[repr(u8)]
pub enum LookOf {
    Project(ProjectId) = 0,
    Camera(Camera) = 1,
    Video(VideoId) = 2,
}

/// Clips of a project that say the same about their camera and its curve.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
pub struct Camera {
    pub project: ProjectId,
    /// Maker and model.
    pub name: String,
    /// The curve that the files name; empty if they name none.
    pub log: String,
}

/// Chooses a look, or with `None` takes the choice back.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct SetLook {
    pub of: LookOf,
    pub look: Option<Look>,
}

/// Looks that somebody has chosen.
pub(crate) type LookTable = BTreeMap<LookOf, Look>;

impl LookOf {
    /// The camera of a video, if its file names one.
    pub fn camera(video: &Video) -> Option<Self> {
        let recording = &video.probe.as_deref()?.found.recording;
        Some(Self::Camera(Camera {
            project: *video.project,
            name: recording.camera.clone()?,
            log: recording.log.clone().unwrap_or_default(),
        }))
    }
}

impl Catalog {
    /// How a video is shown, and what decided it: the choice for the video, for its camera or its
    /// project, or else (`None`) the curve that its file names.
    pub fn look(&self, video: &Video) -> Option<(Look, Option<LookOf>)> {
        let probe = video.probe.as_deref().filter(|_| has_looks(video))?;
        let of = [
            Some(LookOf::Video(video.id)),
            LookOf::camera(video),
            Some(LookOf::Project(*video.project)),
        ];
        let mut chosen = of.into_iter().flatten().filter_map(|of| {
            let look = self.looks.get(&of)?.clone();
            Some((look, Some(of)))
        });
        let log = probe.found.recording.log.clone();
        chosen.next().or_else(|| Some((Look::Curve(log?), None)))
    }

    /// Whether a LUT is the look of something.
    pub(crate) fn is_look(&self, lut: BlobHash) -> bool {
        self.looks.values().any(|look| *look == Look::Lut(lut))
    }

    pub(crate) fn set_look(
        &mut self,
        context: &mut Context,
        command: SetLook,
    ) -> Result<Reply, Rejection> {
        let SetLook { of, look } = command;
        match &of {
            LookOf::Video(video) => {
                let video = self.video_or_refuse(*video)?;
                if look.is_some() && !has_looks(&video) {
                    return Err(Rejection::WrongState {
                        what: format!("{:?}", video.filename),
                        state: "without looks: only footage that is not HDR has them".to_owned(),
                    });
                }
            }
            LookOf::Camera(camera) => {
                limits::check_line("the name of a camera", &camera.name, NAME_MAX_CHARS)?;
            }
            LookOf::Project(_) => {}
        }
        match &look {
            Some(Look::Lut(lut)) if self.lut(*lut).is_none() => {
                return Err(Rejection::NotFound {
                    what: format!("LUT {lut}"),
                });
            }
            Some(Look::Curve(name)) => {
                limits::check_line("the name of a curve", name, NAME_MAX_CHARS)?;
            }
            Some(Look::Lut(_) | Look::Off) | None => {}
        }
        if self.looks.get(&of) == look.as_ref() {
            return Ok(Reply::Already);
        }
        let Some(look) = look else {
            self.looks.remove(&of);
            look_changed(context, &of);
            return Ok(Reply::Done);
        };
        let others = self.looks.len() - usize::from(self.looks.contains_key(&of));
        limits::at_most("the number of looks", count(others + 1), count(LOOKS_MAX))?;
        self.looks.insert(of.clone(), look);
        look_changed(context, &of);
        Ok(Reply::Done)
    }

    /// Forgets the look of a video that is deleted for good.
    pub(crate) fn forget_look(&mut self, video: VideoId) {
        self.looks.remove(&LookOf::Video(video));
    }
}

/// Nodes make SDR of HDR themselves, and sound has no picture.
fn has_looks(video: &Video) -> bool {
    let probe = video.probe.as_deref();
    probe.is_none_or(|probe| !probe.video.hdr && !probe.is_sound())
}

/// Videos of a camera or project are many: pages read those that they show again.
fn look_changed(context: &mut Context, of: &LookOf) {
    if let LookOf::Video(video) = of {
        context.wake(Effect::VideoChanged(*video));
    }
}
