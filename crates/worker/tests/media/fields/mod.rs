//! Verifies field order by content: sources have numbered fields, and ffmpeg decodes every output.

mod irregular;
mod sweep;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::file::{self, CopyMode};
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Resolution};
use protocol::preset::{EditCodec, Preset};
use protocol::subclip::Mode;
use protocol::worker::{FileTask, Task};
use tempfile::TempDir;
use testkit_base::samples;

use crate::formats::subprocess::{report, run_ignored_test};
use crate::pieces::{self, Plan};
use crate::render::{ffmpeg, rendered};
use crate::stringouts::{self, Rendered};
use crate::{acceptance, subclips};

/// Each field has one colour. Its luma and its Cb are these values, plus `STEP` times its number.
const FIRST_COLOUR: [u8; 2] = [84, 92];
const STEP: u8 = 8;
/// Field numbers start again after this many.
const NUMBERS: u64 = 10;

/// A filter graph for `frames` frames in `format`, whose fields are numbered in display order. Both
/// fields of a progressive frame have its even number.
fn numbered(order: &str, format: &str, size: &str, rate: &str, frames: u64) -> String {
    let (parity, flag) = match order {
        "tff" => ("mod(Y,2)", "tff"),
        "bff" => ("1-mod(Y,2)", "bff"),
        _ => ("0", "prog"),
    };
    let [luma, cb] =
        FIRST_COLOUR.map(|first| format!("{first}+{STEP}*mod(2*N+{parity},{NUMBERS})"));
    let (width, height) = size.split_once('x').expect("a size");

    // `geq` is slow, so it fills only a narrow frame.
    format!(
        "color=s=8x{height}:r={rate},trim=end_frame={frames},format={format},geq=lum='{luma}':cb='{cb}':cr=128,\
         scale={width}:{height}:flags=neighbor,setsar=1,setfield={flag}"
    )
}

/// The options with which an encoder codes fields in this `order`.
fn field_coding(order: &str) -> &'static str {
    match order {
        "tff" => "-flags +ildct -top 1",
        "bff" => "-flags +ildct -top 0",
        _ => "",
    }
}

/// A source file in its own folder.
struct Source {
    folder: TempDir,
    path: PathBuf,
}

impl Source {
    fn named(name: &str) -> Self {
        gst::init().expect("GStreamer is installed");
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join(name);
        Self { folder, path }
    }

    fn encoded(name: &str, graph: &str, options: &str) -> Self {
        let source = Self::named(name);
        ffmpeg(&["-f", "lavfi", "-i", graph], options, &source.path);
        source
    }

    /// Replaces every occurrence of `old` in the file.
    fn replace(&self, old: &[u8], new: &[u8]) {
        let mut bytes = fs::read(&self.path).expect("readable");
        let starts = positions(&bytes, old);
        assert!(!starts.is_empty(), "{old:?} is not in the file");
        for start in starts {
            bytes[start..start + new.len()].copy_from_slice(new);
        }
        fs::write(&self.path, bytes).expect("writable");
    }

    /// Renders every output in a child process, and returns what is wrong. The source must have the
    /// field `order`, and two different fields in each frame from `first_interlaced` on.
    fn check(&self, order: &str, first_interlaced: u64) -> Vec<String> {
        let expected = format!("{order} {first_interlaced}");
        run_ignored_test("fields::check_one_source", &self.path, &expected)
    }
}

fn positions(bytes: &[u8], pattern: &[u8]) -> Vec<usize> {
    let windows = bytes.windows(pattern.len()).enumerate();
    let matches = windows.filter(|(_, window)| *window == pattern);
    matches.map(|(start, _)| start).collect()
}

#[test]
#[ignore = "run by the other tests of this module, with a file in REELMESH_FILM"]
fn check_one_source() {
    report(|source, expected| {
        let (order, first_interlaced) = expected.split_once(' ').expect("two words");
        let first_interlaced: u64 = first_interlaced.parse().expect("a number");
        let probe = match crate::probe::probe(source) {
            Err(failure) if crate::platform::is_refusal(&failure) => return Vec::new(),
            result => result.expect("a probe result"),
        };
        assert_eq!(probe.video.field_order, order, "the probe's field order");

        let errors = outputs(source, &probe).into_iter().filter_map(|output| {
            let name = &output.name;
            let error = output.check(source, &probe, first_interlaced).err()?;
            Some(format!("{name}: {error}"))
        });
        errors.collect()
    });
}

/// A rendered file.
struct Output {
    name: String,
    path: PathBuf,
    keeps_fields: bool,
}

fn outputs(source: &Path, probe: &Probe) -> Vec<Output> {
    let mut outputs = Vec::new();
    let mut keep = |name: &str, file: &Path, keeps_fields| {
        let path = source.with_file_name(name);
        fs::copy(file, &path).expect("writable");
        let name = name.to_owned();
        outputs.push(Output {
            name,
            path,
            keeps_fields,
        });
    };
    let video = &probe.video;
    let frames = FrameRange {
        start: 0,
        end: video.frames,
    };
    let small = Resolution {
        width: 96,
        height: 72,
    };

    let renditions = pieces::render(source, probe, small, Plan::Pieces).expect("a rendition");
    let damage = &renditions.manifests[0].damage;
    assert!(damage.is_empty(), "called damaged: {damage:?}");
    keep("rendition.mp4", &renditions.files[0], false);

    let item = stringouts::piece(probe, 0..video.frames, small, video.frame_rate);
    keep("stringout.mp4", &Rendered::piece(source, &item).file, false);

    for mut preset in presets() {
        // Scaling must not mix the fields.
        preset.lines = (video.coded.height / 2).max(protocol::preset::LINES_MIN);
        let (_folder, file, proxy) = acceptance::proxy(source, probe, &preset)
            .unwrap_or_else(|error| panic!("{}: {error}", preset.name));
        let keeps_fields = !preset.codec.is_review();
        if keeps_fields {
            assert_eq!(proxy.facts.video.field_order, video.field_order);
        }
        keep(&preset.name, &file, keeps_fields);
    }

    let (_folder, file) = subclips::cut(source, probe, frames, Mode::Encode).expect("a subclip");
    keep("encode.mov", &file, video.hdr);

    // This copies the frames, or encodes them with a master codec.
    let folder = source.with_file_name("original");
    let task = Task::from(FileTask {
        size_bytes: source.metadata().expect("it exists").len(),
        ..samples::file_task(
            probe.clone(),
            frames,
            file::Output::Copy(CopyMode::Original),
        )
    });
    let manifest = rendered(source, &folder, &task).expect("a subclip at original quality");
    let file = folder.join(manifest.subclip.expect("a file").name);
    keep("original.mov", &file, true);

    outputs
}

/// A preset for each encoder.
fn presets() -> Vec<Preset> {
    let [review, _] = Preset::built_in_review();
    let mut presets = Preset::built_in();
    presets.retain(|preset| preset.codec != EditCodec::ProresLt);
    presets.extend([review, Preset::master(EditCodec::ProresHq)]);
    presets
}

impl Output {
    fn check(&self, source: &Path, probe: &Probe, first_interlaced: u64) -> Result<(), String> {
        let video = &probe.video;
        let wanted = if self.keeps_fields {
            video.field_order.as_str()
        } else {
            "progressive"
        };
        let (stated, flags) = stated_orders(&self.path);
        let fields = field_numbers(&self.path, probe);
        if fields.len() as u64 != video.frames {
            return Err(format!(
                "{} frames instead of {}",
                fields.len(),
                video.frames
            ));
        }
        // A copy keeps the description of its original, even one that the bitstream contradicts.
        let is_like_source = || self.name == "original.mov" && stated == stated_orders(source).0;
        if stated != wanted && !is_like_source() {
            return Err(format!("the file is {stated} instead of {wanted}"));
        }

        for ((frame, mut found), flag) in (0..).zip(fields).zip(flags) {
            // A frame's own flag comes first, as in ffmpeg's filters.
            let order = if flag == "progressive" { wanted } else { flag };
            if order == "bff" {
                found.reverse();
            }

            let has_two = wanted != "progressive" && frame >= first_interlaced;
            let expected = [0, u64::from(has_two)].map(|field| Some((2 * frame + field) % NUMBERS));
            if found != expected || (order == "progressive") != (wanted == "progressive") {
                return Err(format!(
                    "frame {frame} is {order} with the fields {found:?} instead of {expected:?}"
                ));
            }
        }
        Ok(())
    }
}

/// The field order of the track, and that of each frame, according to ffprobe.
fn stated_orders(path: &Path) -> (&'static str, Vec<&'static str>) {
    let options = "-v error -select_streams v -of json -show_entries \
                   stream=field_order:frame=interlaced_frame,top_field_first";
    let mut command = Command::new("ffprobe");
    let output = command.args(options.split_whitespace()).arg(path).output();
    let json: serde_json::Value =
        serde_json::from_slice(&output.expect("FFmpeg is installed").stdout).expect("JSON");

    let stated = match json["streams"][0]["field_order"].as_str() {
        Some("tt" | "tb") => "tff",
        Some("bb" | "bt") => "bff",
        _ => "progressive",
    };
    let frames = json["frames"].as_array().into_iter().flatten();
    let flags = frames.map(|frame| {
        match (
            frame["interlaced_frame"] == 1,
            frame["top_field_first"] == 1,
        ) {
            (false, _) => "progressive",
            (true, true) => "tff",
            (true, false) => "bff",
        }
    });
    (stated, flags.collect())
}

/// The numbers of the top and the bottom field of each frame; `None` if fields are mixed, or if luma
/// and chroma are from different ones.
fn field_numbers(path: &Path, source: &Probe) -> Vec<[Option<u64>; 2]> {
    const SIDE: usize = 16;
    let colour = source.video.resolved_colour.expect("resolved").values;
    let matrix = match colour.matrix {
        1 => "bt709",
        9 => "bt2020",
        _ => "bt601",
    };
    // The top field goes to the upper half, and the bottom field to the lower half.
    let options = format!(
        "-map 0:v -vsync passthrough -f rawvideo -vf il=l=d:c=d,\
         scale={SIDE}:{SIDE}:flags=area+accurate_rnd:out_color_matrix={matrix}:out_range=tv,format=yuv444p"
    );
    let input = ["-threads", "1", "-i", path.to_str().expect("a plain path")];
    let frames = ffmpeg(&input, &options, Path::new("-"));

    let number = |frame: &[u8], row: usize| {
        let values = [0, 1].map(|plane| frame[(plane * SIDE + row) * SIDE + SIDE / 2]);
        (0..NUMBERS).find(|number| {
            let is_near = |(value, first): (&u8, u8)| {
                u64::from(*value).abs_diff(u64::from(first) + number * u64::from(STEP)) <= 3
            };
            values.iter().zip(FIRST_COLOUR).all(is_near)
        })
    };
    let frames = frames.chunks(3 * SIDE * SIDE);
    frames
        .map(|frame| [SIDE / 4, SIDE * 3 / 4].map(|row| number(frame, row)))
        .collect()
}
