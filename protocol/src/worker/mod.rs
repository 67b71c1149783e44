//! Pure: the protocol between a node and the sandboxed worker process that decodes media.
//!
//! The node writes one [`Request`] to the worker's standard input and closes it. If the worker
//! gets media or further requests from the node, a [`Supply`] follows the request instead.
//!
//! The worker writes [`Event`]s to its standard output, ending with [`Event::Done`] or
//! [`Event::Failed`]. If neither arrives, because the worker exits, is killed by a signal or hangs,
//! the failure is [`FailureClass::Crashed`].
//!
//! In both directions, a message is a frame: a four-byte big-endian length, followed by one
//! [`crate::codec`] record. [`write_frame`] and [`read_frame`] implement this for blocking pipes.
//!
//! [`FailureClass::Crashed`]: crate::failure::FailureClass::Crashed

mod file;

use std::io::{self, Read, Write};
use std::ops::Range;

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

pub use self::file::{FileTask, Step};
use crate::Record;
use crate::blob::Pages;
use crate::codec;
use crate::failure::Failure;
use crate::gpu::{Api, Comparison, Gpu};
use crate::grade::Cdl;
use crate::job::Progress;
use crate::media::audio_roles::AudioSource;
use crate::media::probe::Probe;
use crate::media::{FrameRange, Rendition, Resolution, waveform};
use crate::preset::Lut;
use crate::sequence::FrameNumber;
use crate::stringout::{Conform, Format, Piece};
use crate::transcript::speech::PIECE_MARGIN_MS;

/// Maximum size of a record on a blocking pipe. It fits a task with the largest LUT and subtitles.
const PIPE_MAX: usize = 4 << 20;

/// One job attempt, with everything that the worker needs to know.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Request {
    /// Absolute path of the original, to which the worker has read-only access. For an image
    /// sequence, it is the frame list.
    pub input: String,
    /// Absolute paths of the other files of a spanned recording, in order. A video file is followed
    /// by its audio files, if the camera stores audio separately.
    pub parts: Vec<String>,
    /// Display name of the file for messages; never used as a path.
    pub filename: String,
    /// Absolute path of an empty folder for the results. The worker can write nowhere else.
    pub output: String,
    pub task: Task,
    /// The GPU that this attempt can use. The worker runs every stage on it that it offers and that
    /// suits the task.
    pub gpu: Option<Gpu>,
}

/// The chunks of the input that are on disk, as ranges of chunk numbers. A chunk has
/// [`crate::upload::CHUNK_SIZE`] bytes.
pub type AvailableChunks = Vec<Range<u32>>;

/// What the node supplies on standard input while the worker runs.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Supply {
    /// Only these chunks of the input are on disk. An [`Arrival`] follows for each request.
    Chunks(AvailableChunks),
    /// Like [`Self::Chunks`], for an input that is still uploading. A chunk can take any time.
    Upload(AvailableChunks),
    /// The input is an image sequence. A [`FrameReply`] follows for each [`Event::NeedFrame`], in
    /// the same order.
    Frames {
        /// The LUT of the view, if it has one.
        lut: Option<Lut>,
    },
    /// The whole input is on disk. After [`Event::Done`], another [`Request`] for it can follow.
    Requests,
}

/// The part of the input that the node has put on disk for the worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Arrival {
    Chunk(u32),
    Pages(u32, Pages),
}

/// The node's answer to [`Event::NeedFrame`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum FrameReply {
    /// The file follows as plain bytes.
    File { size_bytes: u64 },
    /// No attempt can read the file. The reason is a full sentence for users.
    Unreadable { reason: String },
}

/// The work to do.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Task {
    /// Analyses the file, and refuses it if it must not be decoded.
    Probe,
    /// Encodes a range of frames to all renditions in one pass.
    Ladder(LadderTask),
    /// Encodes the audio.
    Audio(AudioTask),
    /// Extracts poster images.
    Stills(StillsTask),
    /// Tests the software encoders and, with `gpus`, every stage of every GPU. `input` and `output`
    /// are not used.
    Hardware { gpus: bool },
    /// Renders a file, or a piece of one.
    File(Box<FileTask>),
    /// Extracts the text subtitles.
    Subtitles(SubtitlesTask),
    /// Computes a perceptual signature of every frame. `input` is part of a rendition (an init
    /// segment followed by media segments); `output` is not used.
    Signatures,
    /// Decodes audio to 16-bit mono PCM at [`PCM_SAMPLE_RATE`] Hz, and writes it to [`PCM_FILE`].
    /// `input` contains segments of an audio rendition.
    DecodedAudio,
    /// Generates sample sources in `output`, renders each on this GPU and in software, and compares
    /// the results. `input` is not used.
    GpuReport(Box<Gpu>),
    /// Renders one piece of a string-out. For a gap, `input` is not used.
    StringoutPiece(Box<StringoutPieceTask>),
    /// Encodes the audio of a whole string-out. `input` is its PCM.
    StringoutAudio(StringoutAudioTask),
    /// Decodes the audio of a piece, and extracts its speech for [`Task::Engine`].
    Speech(Box<SpeechTask>),
    /// Replaces the worker with the speech engine, inside the sandbox. `input` is the WAV file.
    Engine(Box<EngineTask>),
    /// Decodes one frame of an image sequence to [`InspectTask::FILE`].
    Inspect(Box<InspectTask>),
}

impl From<FileTask> for Task {
    fn from(task: FileTask) -> Self {
        Self::File(Box::new(task))
    }
}

impl Task {
    /// The probe result of the input, if the task has one.
    pub fn probe(&self) -> Option<&Probe> {
        match self {
            Self::Ladder(task) => Some(&task.probe),
            Self::Audio(task) => Some(&task.probe),
            Self::Stills(task) => Some(&task.probe),
            Self::File(task) => Some(&task.probe),
            Self::Subtitles(task) => Some(&task.probe),
            Self::StringoutPiece(task) => task.probe.as_ref(),
            Self::Speech(task) => Some(&task.probe),
            Self::Inspect(task) => Some(&task.probe),
            _ => None,
        }
    }

    pub const fn as_file(&self) -> Option<&FileTask> {
        match self {
            Self::File(task) => Some(task),
            _ => None,
        }
    }

    /// The synced audio recording that the task reads in addition to the input.
    pub fn recording(&self) -> Option<&Recording> {
        match self {
            Self::File(task) => task.recording.as_deref(),
            Self::StringoutPiece(task) => task.recording.as_deref(),
            _ => None,
        }
    }

    pub fn recording_mut(&mut self) -> Option<&mut Recording> {
        match self {
            Self::File(task) => task.recording.as_deref_mut(),
            Self::StringoutPiece(task) => task.recording.as_deref_mut(),
            _ => None,
        }
    }
}

/// The output file of [`Task::DecodedAudio`], with 16-bit little-endian samples.
pub const PCM_FILE: &str = "sound.pcm";
pub const PCM_SAMPLE_RATE: u32 = 16_000;

/// File name suffix of a track's progress file, which is appended to the track's name.
///
/// The file lists the segments written so far, as a [`crate::media::manifest::Track`] in JSON. It allows
/// playback before the job is done, for the audio of an input that is still uploading and for a
/// video that is rendered in one piece.
pub const PROGRESS_FILE_SUFFIX: &str = ".so-far.json";

/// Encoder types: the H.264 encoders, best first, and then the AV1 encoder.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
#[repr(u8)]
pub enum Encoder {
    Nv = 0,
    /// NVENC with the presets P1 to P7, which is a separate element before GStreamer 1.26.
    NvCuda = 1,
    Va = 2,
    VaLowPower = 3,
    Qsv = 4,
    X264 = 5,
    SvtAv1 = 6,
}

impl Encoder {
    /// All kinds, best first.
    pub const ALL: [Self; 7] = [
        Self::Nv,
        Self::NvCuda,
        Self::Va,
        Self::VaLowPower,
        Self::Qsv,
        Self::X264,
        Self::SvtAv1,
    ];

    /// Name of the GStreamer element of a software encoder.
    pub const fn software_element(self) -> Option<&'static str> {
        match self {
            Self::X264 => Some("x264enc"),
            Self::SvtAv1 => Some("svtav1enc"),
            _ => None,
        }
    }

    /// Prefix and suffix of the encoder's GStreamer element names. The first device has nothing in
    /// between. Other devices have a number or the name of the device file, as in
    /// `nvh264device1enc` and `varenderD129h264enc`.
    const fn affixes(self) -> (&'static str, &'static str) {
        match self {
            Self::Nv => ("nvh264", "enc"),
            Self::NvCuda => ("nvcudah264", "enc"),
            Self::Va => ("va", "h264enc"),
            Self::VaLowPower => ("va", "h264lpenc"),
            Self::Qsv => ("qsvh264", "enc"),
            Self::X264 => ("x264", "enc"),
            Self::SvtAv1 => ("svtav1", "enc"),
        }
    }

    /// Whether the GStreamer element called `name` is an encoder of this kind.
    pub fn is_element(self, name: &str) -> bool {
        let (begin, end) = self.affixes();
        let between = name
            .strip_prefix(begin)
            .and_then(|name| name.strip_suffix(end));
        match (self, between) {
            // Accept only a device file name in between, so that `vaapih264enc` from another plugin
            // does not match.
            (Self::Va | Self::VaLowPower, Some(between)) => {
                between.is_empty() || between.starts_with("render")
            }
            (Self::X264 | Self::SvtAv1, between) => between == Some(""),
            (_, between) => between.is_some(),
        }
    }
}

/// How soon a viewer needs the result of a task, least urgent first. It decides the task's share
/// of the CPU and how its threads are used.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize,
)]
#[repr(u8)]
pub enum Urgency {
    /// Throughput matters more than latency.
    #[default]
    Background = 0,
    /// A viewer will probably need it within seconds.
    Prefetch = 1,
    /// The first piece of a video that can't be rendered on demand. Playback starts with it, so its
    /// first segment is rendered early in the smallest rendition.
    Opening = 2,
    /// A viewer is waiting for the whole result.
    Requested = 3,
}

impl Urgency {
    /// Whether it is one of the urgencies that on-demand renders have.
    pub const fn is_on_demand(self) -> bool {
        matches!(self, Self::Prefetch | Self::Requested)
    }
}

/// Encodes a range of frames to all renditions.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct LadderTask {
    pub probe: Probe,
    /// Source frames to encode. Segment boundaries are counted from frame 0 of the source.
    pub frames: FrameRange,
    /// The renditions to encode, highest first.
    pub renditions: Vec<Rendition>,
    /// The top rendition, if it is a copy of the source video instead of an encode.
    pub kept: Option<Rendition>,
    /// First frames of all segments in the range; empty if segments have a fixed length.
    pub cuts: Vec<u64>,
    /// Number of the first segment in `cuts`.
    pub first_segment: u64,
    /// Frames at which every rendition has a keyframe, including `cuts`; empty if `cuts` is.
    pub keys: Vec<u64>,
    /// Frames between forced IDR frames if `keys` is empty; divides `segment_frames`.
    pub gop_frames: u32,
    /// Frames of a full segment. `frames.start` is a multiple of it, or the start of the second GOP
    /// of the source.
    pub segment_frames: u32,
    /// Number of threads for all encoders together.
    pub threads: u16,
    /// Thumbnails for the scrubbing sprite sheet; `None` for segments on demand.
    pub cells: Option<Cells>,
    /// Whether samples are located by the index of the file instead of a demuxer. This guarantees
    /// that a range of a file and a copy of that range have the same frames.
    pub by_index: bool,
    pub urgency: Urgency,
    /// The same frames of a proxy, to encode from the same decode. It is ignored on a GPU.
    pub proxy: Option<Box<FileTask>>,
}

impl LadderTask {
    /// The subfolder with the output of `proxy`. It is missing if the proxy couldn't be encoded.
    pub const PROXY_FOLDER: &'static str = "shared-proxy";

    /// Whether it renders a piece of a video, as opposed to segments on demand.
    pub const fn is_piece(&self) -> bool {
        self.cells.is_some()
    }

    /// All renditions, copied or encoded, highest first.
    pub fn all(&self) -> impl Iterator<Item = &Rendition> {
        self.kept.iter().chain(&self.renditions)
    }
}

/// Thumbnails for the scrubbing sprite sheet, at a constant interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Cells {
    /// Interval in frames, counted from frame 0 of the source.
    pub every_frames: u32,
    pub size: Resolution,
}

/// Encodes a range of the audio.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct AudioTask {
    pub probe: Probe,
    /// Audio renditions to encode; players select the first one by default.
    pub outputs: Vec<AudioOutput>,
    /// Bit rate of each rendition in kbit/s.
    pub kbps: u32,
    /// Duration of a full video segment in nanoseconds. Audio is cut at the nearest AAC frame.
    pub segment_ns: u64,
    /// Start times of the video segments in nanoseconds; empty if they have a fixed length.
    pub cuts_ns: Vec<u64>,
    /// AAC frames to output, out of [`AudioTask::frames_in_all`].
    pub frames: Range<u64>,
    /// Number of AAC frames in the whole video.
    pub frames_in_all: u64,
    /// Whether only `frames` and a short pre-roll are encoded. Otherwise all earlier frames are
    /// encoded too, and discarded. It must be the same for all pieces of a video.
    pub is_independent: bool,
    pub urgency: Urgency,
}

impl AudioTask {
    /// Samples in an AAC frame (ISO/IEC 14496-3, 4.5.2.1.1).
    pub const FRAME_SAMPLES: u64 = 1024;

    /// Samples per bucket at the finest zoom level of the video's waveform.
    pub fn samples_per_bucket(&self) -> u32 {
        waveform::samples_per_bucket(self.frames_in_all.saturating_mul(Self::FRAME_SAMPLES))
    }

    /// The samples whose waveform this piece computes, if any. An independent piece computes the
    /// buckets that start in it. Otherwise, the last piece computes all buckets. An on-demand
    /// render computes none.
    pub fn waveform_samples(&self) -> Option<Range<u64>> {
        let length = self.frames_in_all.saturating_mul(Self::FRAME_SAMPLES);
        if !self.is_independent {
            return self.is_last().then_some(0..length);
        }
        if self.urgency.is_on_demand() {
            return None;
        }
        let bucket = u64::from(self.samples_per_bucket());
        let boundary = |frame: u64| {
            let sample = frame.saturating_mul(Self::FRAME_SAMPLES);
            sample.div_ceil(bucket).saturating_mul(bucket).min(length)
        };
        Some(boundary(self.frames.start)..boundary(self.frames.end))
    }

    /// Whether this is the last piece.
    pub fn is_last(&self) -> bool {
        self.frames.end >= self.frames_in_all
    }

    /// Positions of all source tracks that the outputs need, in order.
    pub fn tracks(&self) -> Vec<u16> {
        let all = self.outputs.iter().flat_map(|output| &output.tracks);
        let set: std::collections::BTreeSet<u16> = all.copied().collect();
        set.into_iter().collect()
    }
}

/// One audio rendition, in stereo.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct AudioOutput {
    /// Name of the rendition, such as `audio`; also the name of its folder.
    pub name: String,
    /// Display name.
    pub label: Option<String>,
    /// ISO 639 code.
    pub language: Option<String>,
    /// Positions in [`Probe::audio`] of the tracks to mix.
    pub tracks: Vec<u16>,
    /// The channels to mix, for those tracks that are not mixed as a whole.
    #[since(4)]
    pub channels: Vec<AudioSource>,
}

#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct SubtitlesTask {
    pub probe: Probe,
}

#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct StillsTask {
    pub probe: Probe,
    /// Requested widths in pixels; an image is never wider than the source.
    pub widths: Vec<u32>,
}

/// One frame of an image sequence, as a user inspects it.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct InspectTask {
    pub probe: Probe,
    pub number: FrameNumber,
    /// `None` for the layer that plays.
    pub layer: Option<String>,
    /// The only channel to show.
    pub channel: Option<String>,
    pub exposure_millistops: i16,
}

impl InspectTask {
    /// The output file.
    pub const FILE: &'static str = "frame.png";
}

/// A video's synced audio recording, to be included in a file or a string-out.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Recording {
    /// Absolute path of the recording, to which the worker has read-only access.
    pub input: String,
    /// Absolute paths of the other files of a take that has one file per track.
    pub parts: Vec<String>,
    pub probe: Probe,
    /// Where the recording starts on the video's timeline. Negative if it started before the video.
    pub start_ns: i64,
}

/// One piece of a video's speech recognition.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct SpeechTask {
    /// The probe result of the input, which is the synced recording if the video has one.
    pub probe: Probe,
    /// Where the input starts on the video's timeline.
    pub start_ns: i64,
    pub piece_ms: Range<u64>,
    /// Duration of the video.
    pub duration_ms: u64,
    /// Whisper's code; `None` to detect the language.
    pub language: Option<String>,
    /// Number of threads for the engine.
    pub threads: u16,
}

impl SpeechTask {
    /// The output file with the speech. It is empty if there is none.
    pub const WAV_FILE: &'static str = "speech.wav";
    /// The output file that maps the times in the WAV file to the video's timeline, as JSON.
    pub const LAYOUT_FILE: &'static str = "layout.json";

    /// The piece with its margins.
    pub fn decoded_ms(&self) -> Range<u64> {
        let end_ms = self.piece_ms.end.saturating_add(PIECE_MARGIN_MS);
        self.piece_ms.start.saturating_sub(PIECE_MARGIN_MS)..end_ms.min(self.duration_ms)
    }
}

/// One run of the speech engine.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct EngineTask {
    /// Absolute path of the binary, without symbolic links.
    pub program: String,
    pub arguments: Vec<String>,
    /// Its library folders and the model.
    pub readable: Vec<String>,
    /// Size of the model, for which the engine gets additional memory.
    pub model_bytes: u64,
    /// The kinds of GPU that it can use.
    pub gpus: Vec<Api>,
    /// Its NVIDIA GPU, as the value of `CUDA_VISIBLE_DEVICES`.
    pub cuda_device: Option<String>,
}

/// Renders a piece to a track for each rendition, a poster, and PCM unless it is silent.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct StringoutPieceTask {
    pub piece: Piece,
    /// `None` for a gap.
    pub probe: Option<Probe>,
    pub lut: Option<Lut>,
    /// Applied before `lut`, and only together with one.
    pub grade: Option<Cdl>,
    /// Synced audio, which replaces the video's own.
    pub recording: Option<Box<Recording>>,
    /// Highest first.
    pub renditions: Vec<Rendition>,
    /// Frames between IDR frames, counted from the start of the piece; divides `segment_frames`.
    pub gop_frames: u32,
    pub segment_frames: u32,
    pub threads: u16,
}

impl StringoutPieceTask {
    /// Maximum width of the poster in pixels.
    pub const POSTER_WIDTH: u32 = 640;

    /// The item whose frames are decoded; `None` if the piece is black.
    pub fn visible_item(&self) -> Option<Conform> {
        let is_audio = self.probe.as_ref().is_some_and(Probe::is_audio);
        self.piece.item.filter(|_| !is_audio)
    }

    /// The frames of the result, which starts at time 0.
    pub const fn frames(&self) -> FrameRange {
        FrameRange {
            start: 0,
            end: self.piece.offsets.len(),
        }
    }
}

/// Encodes raw PCM to one AAC track.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct StringoutAudioTask {
    pub format: Format,
    /// Duration of the string-out in video frames.
    pub frames: u64,
    pub kbps: u32,
    /// Duration of a full segment in video frames.
    pub segment_frames: u32,
}

impl StringoutAudioTask {
    /// Name of the track.
    pub const TRACK: &'static str = "audio";
    /// Size of one stereo sample in a string-out's PCM, which is 16-bit little-endian.
    pub const SAMPLE_BYTES: u64 = 4;

    pub fn samples(&self) -> u64 {
        self.format.sample_at(self.frames)
    }

    /// The duration in AAC frames, rounded to the nearest as for a video. At least 1.
    pub fn aac_frames(&self) -> u64 {
        let frame = AudioTask::FRAME_SAMPLES;
        (self.samples().saturating_add(frame / 2) / frame).max(1)
    }
}

/// A message from the worker. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
#[repr(u8)]
pub enum Event {
    /// The worker is sandboxed and has loaded GStreamer.
    Started {
        /// Version of GStreamer.
        gstreamer: String,
    } = 0,
    /// Sent at least once a second while frames are processed.
    Progress(Progress) = 1,
    Done(Output) = 2,
    Failed(Failure) = 3,
    /// The worker will read these chunks of its input, in this order.
    #[serde(rename = "Wanted")]
    NeedChunks(Vec<u32>) = 4,
    /// The worker needs the file of this frame of an image sequence.
    #[serde(rename = "WantedFrame")]
    NeedFrame(FrameNumber) = 5,
    /// The worker will read only these pages of a chunk.
    NeedPages(u32, Pages) = 6,
}

/// The result of a task. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
#[repr(u8)]
pub enum Output {
    Probe(Box<Probe>) = 0,
    /// The output folder contains the results, and their manifest as
    /// [`crate::media::manifest::Manifest::FILE_NAME`].
    Manifest = 1,
    Hardware {
        /// The software encoders that passed their trial.
        software: Vec<Encoder>,
        /// Every GPU of the machine, including unusable ones.
        gpus: Vec<Gpu>,
        /// The installed software encoders that failed their trial, with the reason as a clause.
        failures: Vec<(Encoder, String)>,
        /// The elements of [`crate::media::elements`] that are not installed.
        missing_elements: Vec<String>,
    } = 2,
    Signatures(Signatures) = 3,
    /// The decoded audio is in the output folder.
    #[serde(rename = "Sound")]
    DecodedAudio = 4,
    GpuReport(Vec<Comparison>) = 5,
    /// The engine has exited with status 0.
    Engine = 6,
    /// The image of the inspected frame is in the output folder.
    Image = 7,
}

/// Perceptual signatures of frames, used to find the same frames in another version of a video.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Signatures {
    /// 32 bytes for each frame.
    pub frames: Vec<u8>,
    /// Size of the black bars at the top, bottom, left and right, in thousandths of the frame;
    /// `None` if the image is entirely black.
    pub bars: Option<[u16; 4]>,
}

/// Why a frame could not be read or written.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("the pipe to the other process failed: {0}")]
    Io(#[from] io::Error),
    #[error("the message is {size} bytes, but the limit is {max}")]
    TooLarge { size: usize, max: usize },
    #[error(transparent)]
    Record(#[from] codec::Error),
}

/// Writes `value` as one frame and flushes.
///
/// # Errors
/// [`Error::Record`] if the record is too large, [`Error::Io`] if the other process has ended.
pub fn write_frame<T: Encode>(writer: &mut impl Write, value: &T) -> Result<(), Error> {
    writer.write_all(&frame(value)?)?;
    writer.flush()?;
    Ok(())
}

/// Encodes `value` as one frame.
///
/// # Errors
/// [`Error::Record`] if the record is too large.
pub fn frame<T: Encode>(value: &T) -> Result<Vec<u8>, Error> {
    let record = codec::encode_up_to::<PIPE_MAX, T>(value)?;
    let size = u32::try_from(record.len()).expect("a record is below 4 MiB");
    let mut bytes = Vec::with_capacity(record.len() + 4);
    bytes.extend_from_slice(&size.to_be_bytes());
    bytes.extend_from_slice(&record);
    Ok(bytes)
}

/// Reads the next frame; `None` if the pipe was closed after a complete frame.
///
/// # Errors
/// The pipe fails, or its content is not a complete frame with one valid record.
pub fn read_frame<T: Decode<()>>(reader: &mut impl Read) -> Result<Option<T>, Error> {
    let mut header = [0; 4];
    let mut filled = 0;
    while filled < header.len() {
        match reader.read(&mut header[filled..]) {
            Ok(0) if filled == 0 => return Ok(None),
            Ok(0) => return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into()),
            Ok(read) => filled += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error.into()),
        }
    }
    let mut record = vec![0; size_up_to(header, PIPE_MAX)?];
    reader.read_exact(&mut record)?;
    Ok(Some(codec::decode_up_to::<PIPE_MAX, T>(&record)?))
}

/// Decodes the record length from a frame header. The node uses this because it must neither block
/// nor trust the worker.
///
/// # Errors
/// [`Error::TooLarge`], so that a malicious length causes no allocation.
pub fn frame_size(header: [u8; 4]) -> Result<usize, Error> {
    size_up_to(header, codec::RECORD_MAX)
}

fn size_up_to(header: [u8; 4], max: usize) -> Result<usize, Error> {
    let size = usize::try_from(u32::from_be_bytes(header)).unwrap_or(usize::MAX);
    if size > max {
        return Err(Error::TooLarge { size, max });
    }
    Ok(size)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::preset::LUT_SIZE_MAX;

    #[test]
    fn encoder_elements_are_recognised_by_name() {
        let kind = |name: &str| Encoder::ALL.into_iter().find(|kind| kind.is_element(name));
        for (name, expected) in [
            ("nvh264enc", Some(Encoder::Nv)),
            ("nvh264device1enc", Some(Encoder::Nv)),
            ("nvcudah264enc", Some(Encoder::NvCuda)),
            ("vah264enc", Some(Encoder::Va)),
            ("varenderD129h264lpenc", Some(Encoder::VaLowPower)),
            ("qsvh264device1enc", Some(Encoder::Qsv)),
            ("v4l2video11h264enc", None),
            ("x264enc", Some(Encoder::X264)),
            ("vaapih264enc", None),
            ("nvh265enc", None),
            ("x264device1enc", None),
        ] {
            assert_eq!(kind(name), expected, "{name}");
        }
    }

    #[test]
    fn frames_are_read_in_order_until_the_pipe_ends() {
        let mut pipe = Vec::new();
        let events = [
            Event::Started {
                gstreamer: "1.22.0".to_owned(),
            },
            Event::Done(Output::Hardware {
                software: vec![Encoder::X264],
                failures: Vec::new(),
                missing_elements: Vec::new(),
                gpus: Vec::new(),
            }),
        ];
        for event in &events {
            write_frame(&mut pipe, event).expect("a vector takes everything");
        }
        let mut reader = pipe.as_slice();
        for event in events {
            assert_eq!(read_frame(&mut reader).expect("whole"), Some(event));
        }
        assert!(read_frame::<Event>(&mut reader).expect("ended").is_none());
    }

    #[test]
    fn new_fields_reach_the_worker_at_every_format_level() {
        let news = crate::preset::EditCodec::H264;
        let bytes = frame(&news).expect("small");
        assert_eq!(
            read_frame(&mut bytes.as_slice()).expect("whole"),
            Some(news)
        );
    }

    #[test]
    fn a_lut_of_the_largest_size_fits_into_a_task() {
        let lut = Lut {
            name: "day".to_owned(),
            size: LUT_SIZE_MAX,
            input: crate::preset::LutInput::Levels,
            table: vec![u16::MAX; usize::from(LUT_SIZE_MAX).pow(3) * 3],
        };
        let bytes = frame(&lut).expect("small enough");
        assert_eq!(read_frame(&mut bytes.as_slice()).expect("whole"), Some(lut));
    }

    #[test]
    fn truncated_and_oversized_frames_are_errors() {
        let bytes = frame(&Event::Done(Output::Manifest)).expect("small");
        for len in 1..bytes.len() {
            assert!(read_frame::<Event>(&mut &bytes[..len]).is_err());
        }
        let hostile = [0xff, 0xff, 0xff, 0xff, 1, 2, 3];
        assert!(matches!(
            read_frame::<Event>(&mut hostile.as_slice()),
            Err(Error::TooLarge { .. })
        ));
    }
}
