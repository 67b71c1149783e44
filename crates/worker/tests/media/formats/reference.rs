//! Decodes reference frames and audio with ffmpeg.
//!
//! All files are decoded in one process, because starting ffmpeg takes longer than decoding a short
//! video.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::media::{FrameRate, Resolution};
use serde_json::Value;

/// Size of the grid on which frames are compared.
const GRID: (usize, usize) = (32, 18);
/// Small frames get fewer cells, of at least this many pixels per side. Cells smaller than a
/// transform block don't average out encoding artefacts.
const CELL_MIN: usize = 8;
/// Taller cells are averaged in two steps. In one step, swscale's vertical filter is off by several
/// levels for YUV frames.
const CELL_ROWS_MAX: usize = 64;
/// The fewest cells per side.
const CELLS_MIN: usize = 4;
/// Sample rate for comparing audio.
pub(crate) const SAMPLE_RATE: usize = 48_000;

/// Mean red, green and blue in each cell of the grid.
pub(crate) type Frame = Vec<u8>;

/// The streams of a file to decode.
#[derive(Debug, Clone)]
pub(crate) struct Streams {
    path: PathBuf,
    /// The video's ffmpeg stream specifier, and a colour matrix option for files where ffmpeg would
    /// assume the wrong matrix.
    video: Option<(String, String)>,
    /// A filter that ends with a comma, or is empty.
    filter: String,
    /// Indices of the audio streams to decode.
    audio: Vec<usize>,
    /// Indices of the audio streams that have no packets. Mapping one would make ffmpeg decode
    /// nothing at all.
    silent: Vec<usize>,
    /// Audio samples before the first video frame.
    skipped: usize,
}

/// ffmpeg's decoded output for a file.
#[derive(Debug, Default)]
pub(crate) struct Decoded {
    /// All frames, upright.
    pub(crate) frames: Vec<Frame>,
    /// Interleaved stereo samples of each audio stream, from the start of the video on.
    pub(crate) audio: BTreeMap<usize, Vec<f32>>,
}

impl Streams {
    /// Selects the video stream that players show, and the audio streams `audio`. The video is
    /// always decoded, because ffmpeg would otherwise count time from the start of the audio.
    pub(super) fn of_source(path: &Path, audio: Vec<usize>) -> Result<Self, String> {
        let probe = Probe::of(path)?;
        let video = probe.video().ok_or("ffprobe finds no video")?;
        let start = probe.start(path, video)?;
        #[allow(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            clippy::cast_precision_loss
        )]
        let skipped = (start.max(0.0) * SAMPLE_RATE as f64).round() as usize;
        let (silent, audio) = audio
            .into_iter()
            .partition(|&number| probe.is_empty(number));
        Ok(Self {
            path: path.to_owned(),
            video: Some((video["index"].to_string(), matrix(path, video)?)),
            filter: String::new(),
            audio,
            silent,
            skipped,
        })
    }

    /// Selects the streams of a rendered file: its video if `frames` is set, and its first
    /// `audio_tracks` audio streams. Its video must state a matrix, unless
    /// [`Self::with_assumed_matrix`] follows.
    pub(crate) fn of_result(path: PathBuf, frames: bool, audio_tracks: usize) -> Self {
        Self {
            path,
            video: frames.then(|| ("v:0".to_owned(), String::new())),
            filter: String::new(),
            audio: (0..audio_tracks).collect(),
            silent: Vec::new(),
            skipped: 0,
        }
    }

    /// Reads an unspecified matrix as players do. A ProRes proxy keeps that of its source.
    pub(super) fn with_assumed_matrix(self) -> Result<Self, String> {
        let video = Self::of_source(&self.path, Vec::new())?.video;
        Ok(Self { video, ..self })
    }

    /// Repeats each frame for as long as it is shown, as a player does.
    pub(super) fn at_rate(self, rate: FrameRate) -> Self {
        let filter = format!("fps={rate},");
        Self { filter, ..self }
    }

    /// Shows only the clean aperture of a MOV file, as an NLE does.
    pub(super) fn cropped(self) -> Self {
        let filter = super::aperture::crop_filter(&self.path);
        Self { filter, ..self }
    }
}

/// Decodes all of `files`, whose source is displayed at `size`.
pub(crate) fn decode(files: &[Streams], size: Resolution) -> Result<Vec<Decoded>, String> {
    let folder = tempfile::tempdir().map_err(|error| error.to_string())?;
    let video_path = |file: usize| folder.path().join(format!("{file}.rgb"));
    let audio_path =
        |file: usize, number: usize| folder.path().join(format!("{file}-{number}.f32"));
    let mut command = Command::new("ffmpeg");
    command.args(["-v", "error", "-nostdin", "-vsync", "passthrough"]);
    for file in files {
        command.args(["-threads", "1", "-i"]).arg(&file.path);
    }
    let cells = |side: u32, most: usize| (side as usize / CELL_MIN).clamp(CELLS_MIN, most);
    let (width, height) = (cells(size.width, GRID.0), cells(size.height, GRID.1));
    for (at, file) in files.iter().enumerate() {
        if let Some((stream, matrix)) = &file.video {
            let first = &file.filter;
            let scale = |rows, matrix: &str| {
                let flags = "area+accurate_rnd+full_chroma_int+full_chroma_inp";
                format!("scale={width}:{rows}:flags={flags}{matrix},format=rgb24")
            };
            let filter = if size.height as usize > height * CELL_ROWS_MAX {
                format!("{first}{},{}", scale(height * 8, matrix), scale(height, ""))
            } else {
                format!("{first}{}", scale(height, matrix))
            };
            command.args(["-map", &format!("{at}:{stream}"), "-vf", &filter]);
            command.args(["-f", "rawvideo"]).arg(video_path(at));
        }
        for &number in &file.audio {
            command.args(["-map", &format!("{at}:a:{number}"), "-ac", "2"]);
            command.args(["-af", "aresample=async=1000:first_pts=0"]);
            command.args(["-ar", &SAMPLE_RATE.to_string(), "-f", "f32le"]);
            command.arg(audio_path(at, number));
        }
    }
    let output = command
        .output()
        .map_err(|error| format!("ffmpeg cannot be started: {error}"))?;
    let read = |path: PathBuf| {
        let bytes = std::fs::read(path);
        bytes.map_err(|_| String::from_utf8_lossy(&output.stderr).replace('\n', " "))
    };
    let decoded = files.iter().enumerate().map(|(at, file)| {
        let mut decoded = Decoded::default();
        if file.video.is_some() {
            let bytes = read(video_path(at))?;
            let frames = bytes.chunks_exact(width * height * 3);
            decoded.frames = frames.map(<[u8]>::to_vec).collect();
        }
        for &number in &file.audio {
            let bytes = read(audio_path(at, number))?;
            let (samples, _) = bytes.as_chunks();
            let samples = samples.iter().skip(file.skipped * 2);
            let samples = samples.map(|bytes| f32::from_le_bytes(*bytes));
            decoded.audio.insert(number, samples.collect());
        }
        let silent = file.silent.iter().map(|&number| (number, Vec::new()));
        decoded.audio.extend(silent);
        Ok(decoded)
    });
    decoded.collect()
}

/// The filter option for the matrix of `video`, a stream of `path`; empty if ffmpeg picks the right
/// one. For untagged files ffmpeg always assumes BT.601, whereas players choose by frame size. RGB
/// has no matrix.
fn matrix(path: &Path, video: &Value) -> Result<String, String> {
    let side = |name: &str| video[name].as_u64().unwrap_or(0);
    let is_hd = side("width") >= 1280 || side("height") > 576;
    let format = video["pix_fmt"].as_str().unwrap_or_default();
    let is_rgb = ["rgb", "bgr", "gbr", "pal8", "argb", "0rgb", "0bgr"]
        .iter()
        .any(|name| format.contains(name));
    let is_known = |name: &str| !matches!(name, "unknown" | "reserved" | "gbr");
    if is_rgb || is_known(video["color_space"].as_str().unwrap_or("unknown")) {
        return Ok(String::new());
    }
    // The ProRes decoder overrides the container's matrix with that of the frames, even if theirs
    // is unspecified. Players keep the container's.
    let undecoded = Probe::with(path, &["-nofind_stream_info"])?;
    let number = &video["index"];
    let mut streams = undecoded.streams.iter();
    let stream = streams.find(|stream| stream["index"] == *number);
    let named = stream.and_then(|stream| stream["color_space"].as_str());
    let matrix = match named.filter(|name| is_known(name)) {
        Some("bt470bg" | "smpte170m") => "bt601",
        Some("bt2020nc" | "bt2020c") => "bt2020",
        Some(name) => name,
        None if is_hd => "bt709",
        None => "bt601",
    };
    Ok(format!(":in_color_matrix={matrix}"))
}

/// The `ffprobe` output for a file.
struct Probe {
    streams: Vec<Value>,
    format: Value,
    frames: Value,
}

impl Probe {
    fn of(path: &Path) -> Result<Self, String> {
        Self::with(path, &["-count_packets"])
    }

    fn with(path: &Path, options: &[&str]) -> Result<Self, String> {
        let output = Command::new("ffprobe")
            .args(["-v", "error", "-show_streams", "-show_format"])
            .args(options)
            .args(["-of", "json"])
            .arg(path)
            .output()
            .map_err(|error| format!("ffprobe cannot be started: {error}"))?;
        let mut found: Value =
            serde_json::from_slice(&output.stdout).map_err(|error| error.to_string())?;
        let streams = match found["streams"].take() {
            Value::Array(streams) => streams,
            _ => Vec::new(),
        };
        Ok(Self {
            streams,
            format: found["format"].take(),
            frames: found["frames"].take(),
        })
    }

    /// The video stream that players show: the one with the most frames, or the first of those if
    /// there is a tie.
    fn video(&self) -> Option<&Value> {
        let frames = |stream: &Value| -> u64 {
            let text = stream["nb_read_packets"].as_str().unwrap_or("0");
            text.parse().unwrap_or(2)
        };
        let streams = self.streams.iter();
        let videos = streams.filter(|stream| {
            stream["codec_type"] == "video" && stream["disposition"]["attached_pic"] != 1
        });
        let mut videos: Vec<&Value> = videos.collect();
        videos.sort_by_key(|stream| std::cmp::Reverse(frames(stream).min(2)));
        videos.first().copied()
    }

    /// Whether the audio stream `number` has no packet.
    fn is_empty(&self, number: usize) -> bool {
        let streams = self.streams.iter();
        let mut audio_tracks = streams.filter(|stream| stream["codec_type"] == "audio");
        let stream = audio_tracks.nth(number);
        stream.is_some_and(|stream| stream["nb_read_packets"].as_str().is_none())
    }

    /// Time of the first decoded frame of `video`, in seconds from the start of the file. This is
    /// after the stream's start time if the file begins in the middle of a GOP.
    fn start(&self, path: &Path, video: &Value) -> Result<f64, String> {
        let seconds = |value: &Value| value.as_str()?.parse::<f64>().ok();
        let index = video["index"].to_string();
        let options = ["-select_streams", &index, "-show_entries", "frame=pts_time"];
        let options = [&options[..], &["-read_intervals", "%+#300"]].concat();
        let first = seconds(&Self::with(path, &options)?.frames[0]["pts_time"]);
        // AVI has no presentation times; ffmpeg makes them up from the decoder's delay.
        let first = first.filter(|_| self.format["format_name"] != "avi");
        let start = first.or_else(|| seconds(&video["start_time"]));
        Ok(start.unwrap_or(0.0) - seconds(&self.format["start_time"]).unwrap_or(0.0))
    }
}
