//! Pure: the task that renders a file or a piece of one, and how the pieces reach their join.

use super::Recording;
use crate::Record;
use crate::file::{Output, Spec};
use crate::media::FrameRange;
use crate::media::probe::Probe;
use crate::media::timecode::Timecode;
use crate::preset::{Lut, Preset};
use crate::subclip::Clock;
use crate::transcript::Cue;

/// Renders the file of a subclip, a proxy or a pull.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct FileTask {
    pub spec: Spec,
    pub probe: Probe,
    /// Size of the original.
    pub size_bytes: u64,
    /// The LUT that `spec` refers to. With only a grade, it is the identity.
    pub lut: Option<Lut>,
    /// The PNG file of the preset's logo.
    pub logo: Option<Vec<u8>>,
    /// The subtitles to burn in, without the times of their words.
    pub subtitles: Vec<Cue>,
    /// Synced audio, whose tracks follow the video's own. In a review file it replaces them.
    pub recording: Option<Box<Recording>>,
    pub step: Step,
    /// Number of threads for the decoder and the encoders together.
    pub threads: u16,
}

/// The part of a file that a task renders.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub enum Step {
    #[default]
    Whole,
    /// The video of these frames.
    Video(FrameRange),
    /// The audio of a file with a preset.
    Audio,
    /// The file, from the pieces in [`FileTask::PIECES_FOLDER`].
    Join,
}

impl FileTask {
    /// The subfolder of a join's output folder into which the node puts the pieces. Their indexes and
    /// audio tracks keep their names.
    pub const PIECES_FOLDER: &'static str = "pieces";
    /// The manifests of the pieces as a JSON array: the video in order, and then the audio.
    pub const MANIFESTS_FILE: &'static str = "manifests.json";
    /// The samples of all video pieces, in order. A long video has more pieces than can be open at once.
    pub const VIDEO_FILE: &'static str = "video.bin";

    /// A task with one thread for the whole file, without a LUT, a logo, subtitles or synced audio.
    pub const fn new(spec: Spec, probe: Probe, size_bytes: u64) -> Self {
        Self {
            spec,
            probe,
            size_bytes,
            lut: None,
            logo: None,
            subtitles: Vec::new(),
            recording: None,
            step: Step::Whole,
            threads: 1,
        }
    }

    pub fn preset(&self) -> Option<&Preset> {
        self.spec.preset()
    }

    /// The source frames of this step.
    pub const fn frames(&self) -> FrameRange {
        match self.step {
            Step::Video(frames) => frames,
            Step::Whole | Step::Audio | Step::Join => self.spec.frames,
        }
    }

    /// Whether its result is an input of a join.
    pub const fn is_piece(&self) -> bool {
        matches!(self.step, Step::Video(_) | Step::Audio)
    }

    /// Whether it has all frames of the source.
    pub const fn has_all_frames(&self) -> bool {
        self.frames().len() == self.probe.video.frames
    }

    /// 1 if its frames start with a slate, otherwise 0.
    pub fn slate_frames(&self) -> u64 {
        let preset = self.preset().filter(|_| self.frames().start == 0);
        preset.map_or(0, Preset::slate_frames)
    }

    /// Whether a frame that is shown several times is encoded each time. Otherwise the file repeats
    /// it, which needs the times of all frames from the start of the video.
    pub fn encodes_repeats(&self) -> bool {
        let (Output::Preset(preset), Step::Whole) = (&self.spec.output, self.step) else {
            return true;
        };
        let video = &self.probe.video;

        !self.has_all_frames()
            || preset.encodes_repeats(video)
            || preset.burn_in.timecode && video.variable_frame_rate
    }

    /// The number of frames that an encoder gets, including the slate.
    pub fn encoded_frames(&self) -> u64 {
        let frames = if self.encodes_repeats() {
            self.frames().len()
        } else {
            self.probe.source_frames()
        };
        frames + self.slate_frames()
    }

    /// The timecode of the file's first frame, which can be a slate. `None` if the frame rate doesn't
    /// fit into the one byte that a timecode track has for it.
    pub fn start_timecode(&self) -> Option<Timecode> {
        let start = match self.preset() {
            Some(preset) => preset.start_timecode(&self.probe)?,
            None => Clock::of(&self.probe)?.start(),
        };
        let fits = u8::try_from(start.counting().per_second()).is_ok();
        fits.then(|| start.plus(self.spec.frames.start))
    }
}
