//! Pure: HTTP bodies for transcripts and speech recognition.

use protocol::id::{ProjectId, VideoId};
use protocol::media::FrameRate;
use protocol::time::Timestamp;
use protocol::transcript::TranscriptId;
use serde::{Deserialize, Serialize};

/// The frame that a time in a transcript belongs to, for every timecode that users see.
///
/// It is the frame whose start is nearest, and the later one at exactly half a frame:
/// `floor(ms * num / (1000 * den) + 1/2)`. Subtitle files round the starts of frames to
/// milliseconds, so rounding down would often give the previous frame.
pub fn frame_at(rate: FrameRate, ms: u64) -> u64 {
    rate.ns_to_frame(ms.saturating_mul(1_000_000))
}

/// A subtitle file, an embedded text track or the recognised speech of a video.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Transcript {
    /// `speech`, `track-1` for the first embedded track, or the ID of the subtitle file.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub id: TranscriptId,
    /// The name that players show, such as `English (automatic)`.
    pub label: String,
    /// BCP 47 tag; `null` if the language is unknown.
    pub language: Option<String>,
    /// Whether it comes from speech recognition.
    pub is_automatic: bool,
    /// Name of the subtitle file; `null` for other sources.
    pub filename: Option<String>,
    /// The earlier subtitle files that this one has replaced, newest first.
    pub replaced_files: Vec<ReplacedSubtitles>,
    /// Whether exports use this transcript if they name neither a transcript nor a language.
    pub is_default: bool,
    /// Whether its text can be read. It stays `true` while the video is transcribed again.
    pub is_ready: bool,
    /// Progress of speech recognition, 0 to 1000; `null` if none is queued or running.
    pub progress_permille: Option<u16>,
    /// Why recognition is not progressing, in full sentences.
    pub waiting_because: Vec<String>,
    /// Why recognition failed or the file can't be read; otherwise `null`.
    pub error: Option<String>,
    /// Number of corrected cues.
    pub corrections: u64,
    /// Changes whenever the text does.
    pub revision: String,
}

/// A subtitle file that a newer one has replaced. It can be downloaded, or attached again.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReplacedSubtitles {
    pub id: VideoId,
    pub filename: String,
    pub created_at: Timestamp,
}

/// The text of a transcript, with its corrections applied.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TranscriptText {
    pub transcript: Transcript,
    pub cues: Vec<TranscriptCue>,
    /// Signs that a subtitle file doesn't fit its video or its corrections, in full sentences.
    pub warnings: Vec<String>,
}

/// A subtitle, or a sentence of recognised speech. Times count from the video's first frame, and
/// the timecode of a time is that of the frame whose start is nearest.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TranscriptCue {
    pub start_ms: u64,
    pub end_ms: u64,
    /// Plain text. It may have several lines, and is empty if a user has deleted it.
    pub text: String,
    pub speaker: Option<String>,
    pub is_corrected: bool,
    /// The parts between which the cue can be cut; their texts add up to `text`. A subtitle has
    /// one part, because the times of its words are unknown.
    pub words: Vec<TranscriptWord>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TranscriptWord {
    /// Starts with the space that precedes it, if any.
    pub text: String,
    pub start_ms: u64,
    pub end_ms: u64,
    /// The first frame of a subclip that starts with this word.
    pub in_frame: u64,
    /// The exclusive out point of a subclip that ends with this word.
    pub out_frame: u64,
}

/// Subtitles for a player, on the timeline that it plays.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PlayerSubtitles {
    pub label: String,
    pub language: Option<String>,
    pub cues: Vec<PlayerCue>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PlayerCue {
    pub start_ms: u64,
    pub end_ms: u64,
    /// Plain text. It may have several lines.
    pub text: String,
}

/// Starts speech recognition.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewTranscript {
    /// The spoken language, such as `en` or `de`. It is detected by default.
    pub language: Option<String>,
}

/// Attaches a stored subtitle file to a video.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SubtitleAttachment {
    /// A language such as `en` or `French`. The default is the file's earlier language, or the one
    /// in its name.
    pub language: Option<String>,
}

/// Changes to a transcript, which are applied completely or not at all.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TranscriptChange {
    pub cues: Vec<CueChange>,
}

/// A change to the cue that has these times.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CueChange {
    pub start_ms: u64,
    pub end_ms: u64,
    /// The new text. An empty text deletes the cue's words.
    pub text: Option<String>,
    /// The speaker from this cue until the next named one. An empty name means an unknown speaker.
    pub speaker: Option<String>,
    /// If set, the request fails with status 409 unless this is the cue's current text.
    pub expected_text: Option<String>,
    /// The same for the cue's speaker. An empty name expects a cue without one.
    pub expected_speaker: Option<String>,
    /// Discards the cue's corrections.
    #[serde(default)]
    pub revert: bool,
}

/// The result of a find and replace, which has not been applied yet.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TranscriptReplacement {
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub transcript: TranscriptId,
    /// Number of matches that `change` replaces.
    pub matches: u64,
    /// Number of cues that contain the text, but are or would become too long for a correction.
    pub skipped_cues: u64,
    pub change: TranscriptChange,
    pub undo: TranscriptChange,
}

/// Sets the language of a transcript.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TranscriptLanguage {
    /// A language such as `pt-BR` or `French`. `null` goes back to the language of the file, the
    /// track or the recognised speech.
    pub language: Option<String>,
}

/// A subtitle file that has no video yet.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct UnattachedSubtitles {
    pub id: VideoId,
    pub filename: String,
    pub project: ProjectId,
    pub created_at: Timestamp,
    /// Why it isn't attached, as a full sentence.
    pub reason: String,
}

/// A place in a transcript that matches a search.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SpokenMatch {
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub transcript: TranscriptId,
    /// The frame at which the match starts, counted from 0.
    pub frame: u64,
    /// `frame` as a source timecode.
    pub timecode: Option<String>,
    pub speaker: Option<String>,
    /// The text before the match, on one line.
    pub before: String,
    pub text: String,
    pub after: String,
}

/// The cluster's speech recognition setup.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SpeechSetup {
    /// `null` until an administrator has added a model.
    pub model: Option<SpeechModel>,
    /// Names of the running nodes and pool workers that have a speech engine.
    pub nodes: Vec<String>,
    /// Whether one of their engines uses a GPU.
    pub has_gpu: bool,
    /// What is missing and how to add it, in full sentences. Empty if videos can be transcribed.
    pub missing: Vec<String>,
    /// The caller's projects in which new videos are transcribed automatically.
    pub rules: Vec<SpeechRule>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SpeechModel {
    pub name: String,
    pub size_bytes: u64,
    /// BLAKE3 hash of the model's file.
    pub blake3: Option<String>,
    /// Whether no node or archive has the file, so that it must be added again.
    pub is_lost: bool,
}

/// Makes an uploaded file the cluster's speech model.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewSpeechModel {
    /// A finished upload of a Whisper model in whisper.cpp's format, named `*.ggml`.
    pub file: VideoId,
}

/// Transcribes a project's videos automatically.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SpeechRule {
    pub project: ProjectId,
    /// `null` if the language is detected.
    pub language: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_belongs_to_the_nearest_frame() {
        let frame = |num, den, ms| frame_at(FrameRate::new(num, den).unwrap(), ms);
        assert_eq!([19, 20, 59].map(|ms| frame(25, 1, ms)), [0, 1, 1]);
        assert_eq!([33, 5000].map(|ms| frame(30_000, 1001, ms)), [1, 150]);
    }
}
