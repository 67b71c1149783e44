//! Tests master codecs and encoded ranges, and reads the results with FFmpeg.

mod alpha;
mod formats;
mod levels;
mod luts;
mod quality;
mod ranges;
mod tags;

use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::media::format::Format;
use protocol::media::probe::Probe;
use protocol::preset::{EditCodec, Lut, Preset};
use protocol::subclip::Method;
use tempfile::TempDir;

use crate::acceptance::proxy_with_lut;
use crate::render::{ffmpeg, probe};
use crate::sequences::shot::Shot;

/// A generated file or image sequence.
struct Source {
    path: PathBuf,
    probe: Probe,
    shot: Option<Shot>,
    folder: TempDir,
}

impl Source {
    /// Writes the output of the filter graph `graph` to a file called `name`. With `%d` in the name,
    /// it is an image sequence.
    fn new(name: &str, graph: &str, options: &str) -> Self {
        gst::init().expect("GStreamer is installed");
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join(name);
        let options = with_tagged_frames(options);
        ffmpeg(&["-f", "lavfi", "-i", graph], &options, &path);

        let shot = name.contains("%d").then(|| {
            Shot::new((1..).map_while(|number| {
                let file = folder.path().join(name.replace("%d", &number.to_string()));
                Some((number, std::fs::read(file).ok()?))
            }))
        });
        let path = shot.as_ref().map_or(path, |shot| shot.input.clone());
        Self {
            probe: probe(&path).expect(name),
            path,
            shot,
            folder,
        }
    }

    fn master(&self, codec: EditCodec) -> PathBuf {
        self.proxy(Preset::master(codec), None)
    }

    /// Renders a proxy, and checks that it has the predicted format.
    fn proxy(&self, mut preset: Preset, lut: Option<&Lut>) -> PathBuf {
        let name = self.path.display();
        preset.lut = lut.map(Lut::hash);
        let rendered = proxy_with_lut(&self.path, &self.probe, &preset, lut);
        let (_folder, file, proxy) =
            rendered.unwrap_or_else(|error| panic!("{name}, {preset:?}: {error}"));

        let mut found = Format::of(&proxy.facts);
        found.is_encoded = true;
        found.bit_depth = found.bit_depth.min(10);
        let predicted = worker::jobs::file::format::of(&self.probe, Method::Encode(preset.codec));
        assert_eq!(found, predicted, "{name}");

        let kept = self.folder.path().join(&proxy.object.name);
        std::fs::rename(file, &kept).expect("both folders are temporary");
        kept
    }
}

/// Also sets the colour tags in `options` on the frames. FFmpeg 7 would otherwise convert the frames
/// to that matrix and range, and ignore the other tags.
fn with_tagged_frames(options: &str) -> String {
    let words: Vec<&str> = options.split_whitespace().collect();
    let tags = words.windows(2).filter_map(|pair| match pair[0] {
        "-color_range" => Some(format!("range={}", pair[1])),
        "-colorspace" | "-color_primaries" | "-color_trc" => {
            Some(format!("{}={}", &pair[0][1..], pair[1]))
        }
        _ => None,
    });

    match tags.collect::<Vec<_>>().join(":").as_str() {
        "" => options.to_owned(),
        tags => format!("-vf setparams={tags} {options}"),
    }
}

/// What FFmpeg writes for `path` with `options`.
fn read(path: &Path, options: &str) -> Vec<u8> {
    let input = ["-i", path.to_str().expect("a plain path")];
    ffmpeg(&input, options, Path::new("-"))
}

/// One plane of the first frame, `y`, `u`, `v` or `a`, with 10 bits.
fn plane(path: &Path, name: char) -> Vec<u16> {
    let format = video_facts(path, "stream=pix_fmt");
    let options = format!("-frames:v 1 -vf extractplanes={name} -f rawvideo");
    let bytes = read(path, &options);

    let words = bytes.as_chunks().0.iter().copied().map(u16::from_le_bytes);
    match format.rsplit_once('p') {
        Some((_, "10le")) => words.collect(),
        Some((_, "12le")) => words.map(|word| ((word + 2) / 4).min(1023)).collect(),
        _ => bytes.iter().map(|byte| u16::from(*byte) * 4).collect(),
    }
}

/// The values of `entries` for the video stream or its first frame, separated by commas.
fn video_facts(path: &Path, entries: &str) -> String {
    let options = "-v error -select_streams v -read_intervals %+#1 -of csv=p=0 -show_entries";
    let mut command = Command::new("ffprobe");
    let output = command
        .args(options.split(' '))
        .arg(entries)
        .arg(path)
        .output();
    let text = String::from_utf8(output.expect("FFmpeg is installed").stdout).expect("text");
    text.trim().to_owned()
}

/// The largest difference between two planes.
fn distance(one: &[u16], other: &[u16]) -> u16 {
    assert_eq!(one.len(), other.len());
    let differences = one
        .iter()
        .zip(other)
        .map(|(one, other)| one.abs_diff(*other));
    differences.max().expect("planes are not empty")
}
