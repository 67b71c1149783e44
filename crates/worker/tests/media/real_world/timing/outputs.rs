//! Generates videos with numbered frames and a beep, and checks every output against them.

use std::fs;
use std::path::{Path, PathBuf};

use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::preset::Preset;
use protocol::subclip::Mode;
use protocol::worker::{Task, Urgency};
use tempfile::TempDir;

use crate::acceptance::proxy;
use crate::audio_files::made;
use crate::real_world::{AUDIO_STREAM, VIDEO_STREAM, convert_all};
use crate::render::{audio, joined, ladder, probe, rendered, stills};
use crate::subclips::cut;
use crate::subclips::offered;

/// Eight bars that show the frame number in binary.
const NUMBERED: &str = "geq=lum=40+160*mod(floor(N/pow(2\\,floor(X/32)))\\,2):cb=128:cr=128";
/// Output options that give one byte for each bar.
const BARS: &str = "-vf scale=8:1:flags=area -fps_mode passthrough -pix_fmt gray -f rawvideo";
/// Output options that give eight bytes for each millisecond of audio.
const SAMPLES: &str = "-ac 1 -ar 8000 -f s8";
/// Number of frames that [`Source::new`] generates, at 25 fps.
pub(crate) const FRAMES: u8 = 60;
/// The frame at which the beep starts.
pub(crate) const BEEP_FRAME: u8 = 40;
/// Maximum error of the audio: half a frame.
pub(crate) const SYNC_MS: usize = 20;

/// A generated file.
pub(crate) struct Source {
    pub(crate) path: PathBuf,
    _folder: TempDir,
}

impl Source {
    /// Generates a video with audio. `rest` continues the video filters.
    pub(crate) fn new(name: &str, rest: &str) -> Self {
        let beep = "aevalsrc=between(t\\,1.6\\,1.7)*sin(6000*t)/2:s=48000:d=2.4";
        Self::at_rate(name, "25", FRAMES, &format!("-f lavfi -i {beep}"), rest)
    }

    /// Generates a video of `frames` frames, with the further input `audio`.
    pub(super) fn at_rate(name: &str, rate: &str, frames: u8, audio: &str, rest: &str) -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let video = format!("-f lavfi -i color=s=256x4:r={rate},trim=end_frame={frames}");
        let arguments = format!("{video} {audio} -vf {NUMBERED},scale=256:144{rest}");
        Self {
            path: made(folder.path(), name, &arguments),
            _folder: folder,
        }
    }

    /// Replaces the bytes of the file.
    pub(crate) fn changed(self, change: impl FnOnce(Vec<u8>) -> Vec<u8>) -> Self {
        let bytes = fs::read(&self.path).expect("it was generated");
        fs::write(&self.path, change(bytes)).expect("it can be written");
        self
    }

    /// Copies the streams into a new file, with further output `options`.
    pub(super) fn remuxed(self, name: &str, options: &str) -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let arguments = format!("-i {} -c copy {options}", self.path.display());
        Self {
            path: made(folder.path(), name, arguments.trim_end()),
            _folder: folder,
        }
    }

    /// The frame numbers that ffmpeg decodes.
    pub(super) fn decoded(&self) -> Vec<u8> {
        numbers(&convert_all(&[(self.path.as_path(), VIDEO_STREAM, BARS)])[0])
    }

    /// Checks that every output shows the source frames `expected`, with its audio in sync.
    pub(super) fn check(&self, expected: &[u8]) -> Probe {
        let (path, name) = (&self.path, self.path.display());
        let found = probe(path).unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_eq!(found.video.frames, expected.len() as u64, "{name}");
        let folder = tempfile::tempdir().expect("a temporary folder");
        let render = |kind: &str, task: &Task| {
            let folder = folder.path().join(kind);
            let manifest = rendered(path, &folder, task);
            let manifest = manifest.unwrap_or_else(|error| panic!("{name}, {kind}: {error}"));
            manifest.tracks.first().map(|track| joined(&folder, track))
        };
        let mut outputs = Vec::new();
        let range = |start: usize, end: usize| FrameRange {
            start: start as u64,
            end: end as u64,
        };
        let mut task = ladder(&found, range(0, expected.len()));
        task.renditions.truncate(1);
        let video = render("rendition", &Task::Ladder(task)).expect("a track");
        let track = audio(&found).ok().and_then(|mut task| {
            // Read the audio by the index if there is one. The proxy reads it with the demuxer.
            if let Task::Audio(task) = &mut task {
                task.is_independent = true;
            }
            render("audio", &task)
        });
        let track = Some(track.unwrap_or_default());
        outputs.push(Output::new("rendition", video, track, expected));
        if found.video.random_access && expected.len() > 24 {
            for (start, end) in [(0, 12), (12, 24)] {
                let mut task = ladder(&found, range(start, end));
                task.renditions.truncate(1);
                (task.cuts, task.keys) = (vec![start as u64], vec![start as u64]);
                (task.cells, task.urgency) = (None, Urgency::Requested);
                let piece = render(&format!("piece{start}"), &Task::Ladder(task));
                let piece = piece.expect("a track");
                outputs.push(Output::new("piece", piece, None, &expected[start..end]));
            }
        }
        let posters = folder.path().join("posters");
        let manifest = rendered(path, &posters, &stills(&found));
        let manifest = manifest.unwrap_or_else(|error| panic!("{name}, poster: {error}"));
        let poster = posters.join(&manifest.stills[0].object.name);

        let mut presets = Preset::built_in().into_iter();
        let preset = presets.find(|preset| preset.name == "prores-proxy");
        let made = proxy(path, &found, &preset.expect("built in"));
        let (_folder, file, _) = made.unwrap_or_else(|error| panic!("{name}, proxy: {error}"));
        outputs.push(Output::new("proxy", file.clone(), Some(file), expected));

        let (start, end) = (expected.len() / 8, expected.len());
        let is_offered = |mode: &Mode| offered(*mode, &found).is_ok();
        for mode in [Mode::Smart, Mode::Instant].into_iter().filter(is_offered) {
            // A copy has the source's own frames, without repeats.
            if mode == Mode::Smart || expected.is_sorted_by(|a, b| a < b) {
                let made = cut(path, &found, range(start, end), mode);
                let (_folder, file) = made.unwrap_or_else(|it| panic!("{name}, {mode:?}: {it:?}"));
                let (kind, shown) = (format!("{mode:?}"), &expected[start..]);
                let kept = folder.path().join(&kind);
                let kept = kept.with_extension(file.extension().unwrap_or_default());
                fs::rename(file, &kept).expect("writable");
                outputs.push(Output::new(&kind, kept.clone(), Some(kept), shown));
            }
        }
        let poster = self.compare(&outputs, &poster, !found.audio.is_empty());
        assert!(expected.contains(&poster), "{name}, poster: frame {poster}");
        found
    }

    /// Checks the frames and the beep of `outputs`, and returns the frame that `poster` shows.
    fn compare(&self, outputs: &[Output], poster: &Path, has_audio: bool) -> u8 {
        let mut jobs = vec![(poster, VIDEO_STREAM, BARS)];
        for output in outputs {
            jobs.push((output.video.as_path(), VIDEO_STREAM, BARS));
            if let Some((audio, _)) = output.beep.as_ref().filter(|_| has_audio) {
                jobs.push((audio.as_path(), AUDIO_STREAM, SAMPLES));
            }
        }
        let mut decoded = convert_all(&jobs).into_iter();
        let mut next = || decoded.next().expect("each job has an output");
        let poster = numbers(&next())[0];
        for output in outputs {
            let name = format!("{}, {}", self.path.display(), output.kind);
            assert_eq!(numbers(&next()), output.shown, "{name}");
            if let Some((_, frame)) = output.beep.as_ref().filter(|_| has_audio) {
                let (heard, seen) = (beep_ms(&next()), *frame * 40);
                let message = format!("{name}: the beep is at {heard} ms, not {seen} ms");
                assert!(heard.abs_diff(seen) <= SYNC_MS, "{message}");
            }
        }
        poster
    }
}

/// A rendered file, and the source frames that it must show.
struct Output {
    kind: String,
    video: PathBuf,
    shown: Vec<u8>,
    /// The file with the audio, and the output frame at which the beep must start.
    beep: Option<(PathBuf, usize)>,
}

impl Output {
    fn new(kind: &str, video: PathBuf, audio: Option<PathBuf>, shown: &[u8]) -> Self {
        Self {
            kind: kind.to_owned(),
            video,
            shown: shown.to_vec(),
            beep: audio.zip(shown.iter().position(|number| *number == BEEP_FRAME)),
        }
    }
}

/// The frame numbers that ffmpeg decodes from each of `files`.
pub(super) fn frame_numbers(files: &[&Path]) -> Vec<Vec<u8>> {
    let jobs: Vec<_> = files
        .iter()
        .map(|file| (*file, VIDEO_STREAM, BARS))
        .collect();
    convert_all(&jobs)
        .iter()
        .map(|bars| numbers(bars))
        .collect()
}

/// The frame numbers in a video that was converted with [`BARS`].
fn numbers(frames: &[u8]) -> Vec<u8> {
    let number = |bars: &[u8]| {
        let bits = bars.iter().map(|bar| u8::from(*bar > 120));
        bits.rfold(0, |sum, bit| sum << 1 | bit)
    };
    frames.chunks(8).map(number).collect()
}

/// The start of the beep in audio that was converted with [`SAMPLES`].
fn beep_ms(samples: &[u8]) -> usize {
    let is_loud = |sample: &u8| sample.cast_signed().unsigned_abs() > 16;
    samples.iter().position(is_loud).unwrap_or(0) / 8
}

/// Whether `probe` has a warning that contains `text`.
pub(crate) fn warns(probe: &Probe, text: &str) -> bool {
    probe.warnings.iter().any(|warning| warning.contains(text))
}
