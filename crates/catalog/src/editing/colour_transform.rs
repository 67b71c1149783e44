//! Pure: colour transforms for log footage, set per video, camera or project.

use protocol::Record;
use protocol::id::{BlobHash, ProjectId, VideoId};

use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::Map;
use crate::rejection::Reason;

/// Maximum number of colour transform settings.
const TRANSFORMS_MAX: usize = 20_000;
const NAME_MAX_CHARS: usize = 100;

/// The colour transform used to display footage. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum ColourTransform {
    /// No transform: the footage is shown as recorded.
    Off = 0,
    /// The built-in transform for a log curve, such as `s-log3`.
    Curve(String) = 1,
    Lut(BlobHash) = 2,
}

/// The scope that a colour transform applies to. Append only.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum TransformScope {
    Project(ProjectId) = 0,
    Camera(Camera) = 1,
    Video(VideoId) = 2,
}

/// The videos in a project whose metadata names the same camera and log curve.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct Camera {
    pub project: ProjectId,
    /// Camera make and model.
    pub name: String,
    /// The log curve in the files' metadata; empty if there is none.
    pub log: String,
}

/// Sets a colour transform, or clears the setting if `colour_transform` is `None`.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SetColourTransform {
    pub of: TransformScope,
    pub colour_transform: Option<ColourTransform>,
}

/// The colour transforms that users have set.
pub(crate) type ColourTransformTable = Map<TransformScope, ColourTransform>;

impl TransformScope {
    /// The camera scope of a video, if its metadata names a camera.
    pub fn camera(video: &Video) -> Option<Self> {
        let recording = &video.probe.as_deref()?.found.recording;
        Some(Self::Camera(Camera {
            project: video.project,
            name: recording.camera.clone()?,
            log: recording.log.clone().unwrap_or_default(),
        }))
    }
}

impl Catalog {
    /// The colour transform of a video and the scope that set it. The video's own setting wins,
    /// then its camera's, then its project's. Without any, the log curve from the file's metadata
    /// is used and the scope is `None`.
    pub fn colour_transform(
        &self,
        video: &Video,
    ) -> Option<(ColourTransform, Option<TransformScope>)> {
        let probe = video
            .probe
            .as_deref()
            .filter(|_| supports_colour_transform(video))?;
        let of = [
            Some(TransformScope::Video(video.id)),
            TransformScope::camera(video),
            Some(TransformScope::Project(video.project)),
        ];
        let mut chosen = of.into_iter().flatten().filter_map(|of| {
            let transform = self.colour_transforms.get(&of)?.clone();
            Some((transform, Some(of)))
        });
        let log = probe.found.recording.log.clone();
        chosen
            .next()
            .or_else(|| Some((ColourTransform::Curve(log?), None)))
    }

    /// Whether the video's transform gives other colours than it did below format level 7.
    pub(crate) fn has_corrected_colours(&self, video: &Video) -> bool {
        let probe = video.probe.as_deref();
        let Some(probe) = probe.filter(|_| self.level().has_lut_inputs()) else {
            return false;
        };

        let is_wide = probe.video.wide_primaries().is_some();
        match self.colour_transform(video) {
            Some((ColourTransform::Curve(_), _)) => {
                is_wide || probe.video.is_full_range() || video.grade_before_lut().is_some()
            }
            Some((ColourTransform::Lut(_), _)) => is_wide,
            Some((ColourTransform::Off, _)) | None => false,
        }
    }

    /// Whether any video, camera or project uses this LUT as its colour transform.
    pub(crate) fn is_colour_transform(&self, lut: BlobHash) -> bool {
        self.colour_transforms
            .values()
            .any(|transform| *transform == ColourTransform::Lut(lut))
    }

    pub(crate) fn set_colour_transform(
        &mut self,
        context: &mut Context,
        command: SetColourTransform,
    ) -> Result<Reply, Rejection> {
        let SetColourTransform {
            of,
            colour_transform: transform,
        } = command;
        match &of {
            TransformScope::Video(video) => {
                let video = self.video_or_refuse(*video)?;
                if transform.is_some() && video.sequence.is_some() {
                    return Err(Rejection::wrong_state(
                        format!("the video {:?}", video.filename),
                        "an image sequence. Set its view instead",
                    ));
                }
                if transform.is_some() && !supports_colour_transform(&video) {
                    return Err(Reason::LutOnHdr(video.filename.clone()).into());
                }
            }
            TransformScope::Camera(camera) => {
                limits::check_line("the camera name", &camera.name, NAME_MAX_CHARS)?;
            }
            TransformScope::Project(_) => {}
        }
        match &transform {
            Some(ColourTransform::Lut(lut)) if self.lut(*lut).is_none() => {
                return Err(Rejection::not_found(format!("LUT {lut}")));
            }
            Some(ColourTransform::Curve(name)) => {
                limits::check_line("the name of the log curve", name, NAME_MAX_CHARS)?;
            }
            Some(ColourTransform::Lut(_) | ColourTransform::Off) | None => {}
        }
        if self.colour_transforms.get(&of) == transform.as_ref() {
            return Ok(Reply::Already);
        }
        let Some(transform) = transform else {
            self.colour_transforms.remove(&of);
            transform_changed(context, &of);
            return Ok(Reply::Done);
        };
        let others =
            self.colour_transforms.len() - usize::from(self.colour_transforms.contains_key(&of));
        limits::at_most(
            "the number of LUTs",
            count(others + 1),
            count(TRANSFORMS_MAX),
        )?;
        self.colour_transforms.insert(of.clone(), transform);
        transform_changed(context, &of);
        Ok(Reply::Done)
    }

    /// Removes the setting of a video that is permanently deleted.
    pub(crate) fn forget_colour_transform(&mut self, video: VideoId) {
        self.colour_transforms.remove(&TransformScope::Video(video));
    }
}

/// Whether a video can have a colour transform. HDR video is tone-mapped to SDR by the nodes
/// instead, image sequences are rendered with their view, and audio files have no frames.
pub(super) fn supports_colour_transform(video: &Video) -> bool {
    let probe = video.probe.as_deref();
    video.sequence.is_none() && probe.is_none_or(|probe| !probe.video.hdr && !probe.is_audio())
}

/// Reports the video as changed if the setting is for a single video. A camera or project setting
/// can affect many videos, so nothing is reported for it, and the web UI reloads the videos that it
/// is showing.
fn transform_changed(context: &mut Context, of: &TransformScope) {
    if let TransformScope::Video(video) = of {
        context.wake(Effect::VideoChanged(*video));
    }
}
