//! Decodes the audio of a proxy to PCM tracks, or to one AAC track for a review file.

use protocol::failure::Failure;

use super::pipeline::Plan;
use crate::jobs::audio::file_tracks::{ExportAudio, Part, sample_at};
use crate::jobs::audio::pipeline::SAMPLE_RATE;
use crate::jobs::audio::stereo_file::StereoTrack;
use crate::source::Input;
use crate::write::output::Output;

/// The audio of a proxy.
#[derive(Debug)]
pub(super) enum Audio {
    /// PCM tracks that start with the first frame after the slate. There may be none.
    Tracks(ExportAudio),
    /// A mix that already has silence for the slate.
    Stereo(StereoTrack),
}

impl Plan {
    /// The range of the audio.
    pub(super) const fn part(&self) -> Part {
        Part {
            frames: self.frames,
            rate: self.probe.video.frame_rate,
        }
    }
}

/// Decodes the audio of `task`, and calls `tick` whenever it has advanced.
pub(super) fn run(
    task: &Plan,
    input: &str,
    scratch: &Output,
    tick: &mut dyn FnMut(),
) -> Result<Audio, Failure> {
    let (part, mut audio) = (task.part(), ExportAudio::default());
    for track in &task.audio {
        audio.add(track, Input::new(input, &task.probe), 0, part, scratch)?;
        tick();
    }
    if let Some(recording) = &task.recording {
        let input = Input::new(&recording.input, &recording.probe);
        for track in &task.recorded {
            audio.add(track, input, recording.start_ns, part, scratch)?;
            tick();
        }
    }
    if !task.preset.codec.is_review() || audio.samples().next().is_none() {
        return Ok(Audio::Tracks(audio));
    }

    let silence = sample_at(task.slate_frames(), part.rate, SAMPLE_RATE);
    let (_, length) = part.samples(SAMPLE_RATE);
    let recording = task.recording.as_ref().filter(|_| task.audio.is_empty());
    let probe = recording.map_or(&task.probe, |recording| &recording.probe);
    StereoTrack::encode(probe, &audio, silence, length, scratch, tick).map(Audio::Stereo)
}
