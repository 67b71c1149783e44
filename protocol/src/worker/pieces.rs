//! Pure: how the pieces of a file reach the worker that joins them, and whether they fit together.

use serde_json::json;

use super::{FileStep, ProxyTask, SubclipOutput, Task};
use crate::id::BlobHash;
use crate::preset::EditCodec;

/// The subfolder of a join's output folder into which the node puts the pieces. Their indexes and
/// audio tracks keep their names.
pub const FOLDER: &str = "pieces";
/// The manifests of the pieces as a JSON array: the video in order, and then the audio.
pub const MANIFESTS_FILE: &str = "manifests.json";
/// The samples of all video pieces, in order. A long video has more pieces than can be open at once.
pub const VIDEO_FILE: &str = "video.bin";

/// Hashes of the inputs that can change while a file is rendered, such as its video's grade or name.
/// Each piece records one, and a join uses only the pieces that have its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fingerprints {
    pub video: BlobHash,
    pub audio: BlobHash,
}

impl Task {
    /// The settings of the preset that the task encodes with, if it has one.
    pub fn encoding(&self) -> Option<&ProxyTask> {
        match self {
            Self::Proxy(task) => Some(task),
            Self::Subclip(task) => match &task.output {
                SubclipOutput::Preset(encoding) => Some(encoding),
                _ => None,
            },
            _ => None,
        }
    }

    /// Whether it renders a piece or the audio of a file, for a later join.
    pub fn is_file_piece(&self) -> bool {
        match self {
            Self::Proxy(task) => matches!(task.step, FileStep::Video(_) | FileStep::Audio(_)),
            Self::Subclip(task) => task.output == SubclipOutput::Piece,
            _ => false,
        }
    }

    /// Whether it joins pieces to a file.
    pub fn is_join(&self) -> bool {
        matches!(self, Self::Subclip(task) if task.output == SubclipOutput::Joined)
            || self.encoding().is_some_and(|it| it.step == FileStep::Join)
    }

    /// The fingerprints for a video called `filename`.
    pub fn fingerprints(&self, filename: &str) -> Fingerprints {
        let source = self.probe().map(|probe| {
            let video = &probe.video;
            json!([video.frames, video.field_order, video.colour])
        });
        let encoding = self.encoding().map(|task| {
            let name = task.preset.burn_in.name.then_some(filename);
            let inputs = json!([task.preset.lut, task.grade, name, task.subtitles]);
            // Workers of format level 6 give these pieces other colours or other colour tags.
            if task.preset.lut.is_some() || task.preset.codec == EditCodec::H264Intra {
                return json!([inputs, 7]);
            }
            inputs
        });

        let recording = self.recording();
        let probes = self.probe().into_iter();
        let tracks: Vec<_> = probes
            .chain(recording.map(|recording| &recording.probe))
            .map(|probe| json!([probe.audio, probe.found.audio_choice]))
            .collect();
        let start_ns = recording.map(|recording| recording.start_ns);

        let hash = |value: serde_json::Value| BlobHash::of(value.to_string().as_bytes());
        Fingerprints {
            video: hash(json!([source, encoding])),
            audio: hash(json!([tracks, start_ns])),
        }
    }
}
