//! Subclips that start within a GOP decode and encode only the frames that they must.

use std::path::Path;
use std::process::Command;

use protocol::file::Output;
use protocol::media::FrameRange;
use protocol::preset::EditCodec;
use protocol::subclip::Method;
use testkit_base::samples;
use worker::jobs::file::method;

use super::export::{Decoded, Export, ORIGINAL, SMART, task};
use super::{Source, range, table};
use crate::probe::probe;
use crate::{first_or_all, worker_process};

/// The output of ffmpeg or ffprobe for `path`, which must decode without an error.
fn output_of(program: &str, path: &Path, options: &str) -> Vec<u8> {
    let mut command = Command::new(program);
    command.args(["-v", "error", "-i"]).arg(path);
    let output = command.args(options.split(' ')).output();

    let output = output.expect("ffmpeg is installed");
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    output.stdout
}

/// The samples of all planes of `count` frames from `start`, scaled to 16 bits.
fn samples_of(path: &Path, start: u64, count: u64) -> Vec<f64> {
    let filter = format!("trim=start_frame={start},scale=in_range=tv:out_range=tv");
    let format = "-vsync passthrough -pix_fmt yuv444p16le -f rawvideo -";
    let options = format!("-vf {filter} -frames:v {count} {format}");

    let bytes = output_of("ffmpeg", path, &options);
    let words = bytes.as_chunks().0.iter();
    words.map(|word| u16::from_le_bytes(*word).into()).collect()
}

/// What a decoder says about the first frame: its format, colours and static HDR metadata.
fn description_of(path: &Path) -> Vec<String> {
    let options = "-select_streams v -read_intervals %+#1 -show_frames";
    let text = String::from_utf8(output_of("ffprobe", path, options)).expect("text");

    let keys = "width height pix_fmt sample_aspect color_ chroma_ red_ max_";
    let is_kept = |line: &&str| keys.split(' ').any(|key| line.starts_with(key));
    text.lines().filter(is_kept).map(str::to_owned).collect()
}

/// Checks that `frames` are encoded almost without loss up to `keyframe`, and copied from there.
fn check(source: &Source, frames: FrameRange, keyframe: u64, output: &Output) {
    let label = format!("{} {frames:?}", source.name);
    assert_eq!(
        method::predict(&source.probe, frames, output),
        Method::Smart
    );
    let export = source.export(frames, output, Method::Smart);
    let (path, head) = (&export.path, keyframe - frames.start);

    let found = Decoded::of(path, 0, true);
    let copied = &source.decoded.frames[source.source_frames(range(keyframe, frames.end))];
    assert_eq!(found.frames.len() as u64, frames.len(), "{label}");
    assert!(found.frames.ends_with(copied), "{label}");
    assert!(found.unedited.starts_with(&found.frames), "{label}");
    assert_eq!(description_of(path), description_of(&source.path));

    // The record of the track has the High tier of the head, with the source's level or else 4.1.
    let bytes = std::fs::read(path).expect("a file");
    let at = bytes.windows(4).position(|name| name == b"hvcC");
    let record = &bytes[at.expect("a record") + 4..];
    let level = if source.name.contains("noise") {
        150
    } else {
        123
    };
    assert_eq!((record[1] & 0x20, record[12]), (0x20, level), "{label}");

    let [own, original] = [(path, 0), (&source.path, frames.start)]
        .map(|(path, start)| samples_of(path, start, head));
    assert!(!own.is_empty() && own.len() == original.len(), "{label}");
    let errors = own.iter().zip(&original).map(|(a, b)| (a - b).powi(2));
    let count = f64::from(u32::try_from(own.len()).expect("small"));
    let psnr = 10.0 * (65_535_f64.powi(2) * count / errors.sum::<f64>()).log10();
    assert!(psnr > 48.0, "{label}: {psnr} dB");

    // The file is a source too: all its frames decode without a fallback.
    let (all, facts) = (range(0, frames.len()), probe(path).expect(&label));
    assert_eq!(facts.video.rotation, source.probe.video.rotation, "{label}");
    let again = Export::render(path, task(&facts, all, &Output::H264)).expect(&label);
    assert_eq!((again.manifest.path, again.manifest.damage), (None, vec![]));
}

/// The sources have a keyframe every 12 frames. Most have open GOPs, with leading frames.
#[test]
fn hevc_is_encoded_up_to_a_keyframe_and_copied_from_there() {
    let names = [
        "hevc.mp4",
        "hevc-422.mov",
        "hevc-noise.mp4",
        "hevc-hlg.mov",
        "hevc.ts",
        "hevc-leading.mp4",
        "hevc.mkv",
        "hevc-rotated.mov",
    ];
    for source in first_or_all(3, names).into_iter().map(Source::named) {
        if gst::ElementFactory::find("x265enc").is_none() {
            source.export(range(14, 47), ORIGINAL, Method::Encode(EditCodec::ProresHq));
            continue;
        }

        assert_eq!(
            source.probe.video.rotation != 0,
            source.name.contains("rotated")
        );
        let keyframe = (source.probe.video.frames - 1) / 12 * 12;
        check(&source, range(14, 47), 24, ORIGINAL);
        check(&source, range(keyframe - 1, keyframe + 1), keyframe, SMART);
    }
}

#[test]
fn hevc_with_dolby_vision_is_not_smart_rendered() {
    // A NAL unit of type 62 replaces the access unit delimiter.
    let mut bytes = std::fs::read(table::file("hevc-422.mov")).expect("a file");
    for at in 0..bytes.len() {
        if bytes[at..].starts_with(&[0, 0, 0, 3, 35 << 1, 1]) {
            bytes[at + 4] = 62 << 1;
        }
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("dolby.mov");
    std::fs::write(&path, bytes).expect("writable");

    let (source, frames) = (probe(&path).expect("a good file"), range(22, 26));
    let export = Export::render(&path, task(&source, frames, ORIGINAL)).expect("it is encoded");

    let master = Method::Encode(EditCodec::ProresHq);
    assert_eq!(export.manifest.method, Some(master));
    assert_eq!(method::predict(&source, frames, ORIGINAL), master);
}

#[test]
fn an_encoded_subclip_decodes_only_the_reference_frames_of_its_gop_before_it() {
    for name in first_or_all(2, ["h264-fragments.mp4", "h264.ts", "h264.flv"]) {
        let (path, folder) = (table::file(name), tempfile::tempdir().expect("a folder"));
        let source = probe(&path).expect(name);
        let task = task(&source, range(47, 48), &Output::H264);

        let mut command = Command::new(std::env::current_exe().expect("this test"));
        command.env("GST_DEBUG", "libav:6");
        let request = samples::request(&path, name, folder.path(), task);
        let (result, log) = worker_process::run(command, &request);
        result.expect(name);

        // The GOP has 12 frames, and one more is decoded to verify the file.
        let is_input = |line: &&str| line.contains("avdec_h264") && line.contains("Received new");
        let decoded = log.lines().filter(is_input).count();
        assert!((2..=9).contains(&decoded), "{name}: {decoded}");
    }
}
