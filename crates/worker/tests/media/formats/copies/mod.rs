//! Pulls and other copies have the frames, audio and metadata of their originals, bit for bit.

mod export;
mod gops;
mod metadata;
mod smart;
mod table;

use std::fs;
use std::ops::Range;
use std::path::PathBuf;
use std::process::Command;

use protocol::failure::{FailureClass, FailureCode};
use protocol::file::Output;
use protocol::media::FrameRange;
use protocol::media::format::Format;
use protocol::media::probe::Probe;
use protocol::preset::{EditCodec, Preset};
use protocol::subclip::{Clock, Method};
use testkit_base::samples;
use worker::jobs::file::{format, method};

use self::export::{Decoded, Export, INSTANT, ORIGINAL, PULL, SMART, task};
use super::sample::TestVideo;
use crate::probe::probe;
use crate::{first_or_all, is_long_run, named_or_all, platform, worker_process};

const fn range(start: u64, end: u64) -> FrameRange {
    FrameRange { start, end }
}

/// A source, and what ffmpeg decodes from it.
struct Source {
    name: String,
    path: PathBuf,
    probe: Probe,
    decoded: Decoded,
    /// Whether the file stores frames that it doesn't play.
    hides_frames: bool,
}

impl Source {
    fn named(name: &str) -> Self {
        Self::at(table::file(name), name)
    }

    fn at(path: PathBuf, name: &str) -> Self {
        let probe = probe(&path).expect(name);
        Self {
            name: name.to_owned(),
            decoded: Decoded::of(&path, probe.audio.len(), false),
            path,
            probe,
            hides_frames: false,
        }
    }

    /// Renders `frames`, and checks the method, the metadata and the predicted format.
    fn export(&self, frames: FrameRange, output: &Output, by: Method) -> Export {
        let label = format!("{} {frames:?} {output:?}", self.name);
        let export = Export::render(&self.path, task(&self.probe, frames, output));
        let export = export.expect(&label);
        assert_eq!(export.manifest.method, Some(by), "{label}");

        let (source, found) = (&self.probe, probe(&export.path).expect(&label));
        let shown = export.manifest.frames.expect("a range");
        let (start, is_variable) = (shown.start, source.video.variable_frame_rate);
        assert!(is_variable || found.video.frames == shown.len(), "{label}");
        let timecode = Clock::of(source).map(|clock| clock.at(start).to_string());
        assert_eq!(
            found.timecode.as_ref().map(|it| it.text.clone()),
            timecode,
            "{label}"
        );
        assert_eq!(found.reel, source.reel, "{label}");

        let predicted = format::of(source, by);
        let mut actual = Format {
            codec: predicted.codec.clone(),
            is_encoded: by != Method::Copy,
            ..Format::of(&found)
        };
        if by == Method::Encode(EditCodec::Prores4444) {
            // The file has 12 bits, but its encoder gets only 10.
            actual.bit_depth = 10;
        }
        assert_eq!(actual, predicted, "{label}");

        if by == Method::Copy {
            let appearance = |probe: &Probe| {
                let video = probe.video.clone();
                let colour = video.resolved_colour.map(|colour| colour.values);
                (video.codec, video.display, video.field_order, colour)
            };
            assert_eq!(appearance(&found), appearance(source), "{label}");
        }
        export
    }

    /// Copies `frames`, and compares the frames and the PCM with the original's.
    fn check_copy(&self, frames: FrameRange, output: &Output) -> Export {
        let export = self.export(frames, output, Method::Copy);
        let shown = export.manifest.frames.expect("a range");
        let label = format!("{} {frames:?} {output:?}, with {shown:?}", self.name);
        let found = Decoded::of(&export.path, self.probe.audio.len(), true);
        let position = |hash| self.decoded.frames.iter().position(|known| known == hash);
        let [edited, unedited] = [&found.frames, &found.unedited]
            .map(|all| all.iter().map(position).collect::<Vec<_>>());

        let expected: Vec<_> = self.source_frames(shown).map(Some).collect();
        assert_eq!(edited, expected, "{label}");
        if output == PULL {
            assert!(
                shown.start <= frames.start && frames.end <= shown.end,
                "{label}"
            );
            assert!(
                self.hides_frames || unedited == expected,
                "{label}: {unedited:?}"
            );
        } else {
            assert_eq!((shown, &export.manifest.layout), (frames, &None), "{label}");
            let is_exact = unedited.starts_with(&expected);
            assert!(is_exact || output == INSTANT, "{label}");
        }

        let rate = self.probe.video.frame_rate;
        let tracks = self
            .probe
            .audio
            .iter()
            .zip(&self.decoded.audio)
            .zip(&found.audio);
        for ((track, all), copied) in tracks.filter(|((track, _), _)| track.codec == "pcm") {
            let offset = |frame: u64| {
                let (num, den) = (u64::from(rate.num()), u64::from(rate.den()));
                let sample = (frame * den * u64::from(track.sample_rate) + num / 2) / num;
                usize::try_from(sample * 4 * u64::from(track.channels)).expect("small")
            };
            let (start, end) = (offset(shown.start), offset(shown.end));
            // A track that ends within the last frame can be padded.
            let original = &all[start..end.min(all.len())];
            assert!(
                copied.starts_with(original) && copied.len() <= end - start,
                "{label}"
            );
        }
        export
    }

    /// The stored frames that `frames` show. The variable-rate source lacks every seventh frame.
    fn source_frames(&self, frames: FrameRange) -> Range<usize> {
        let is_variable = self.probe.video.variable_frame_rate;
        let before = |end| (0..end).filter(|it| !is_variable || it % 7 != 3).count();
        before(frames.start + 1) - 1..before(frames.end)
    }
}

fn check(video: &TestVideo) {
    if platform::refuses(&table::file(&video.name)) {
        return;
    }
    let source = Source::named(&video.name);
    let (probe, count) = (&source.probe, source.probe.video.frames);
    assert!(method::can_pull(probe), "{}", video.name);
    if matches!(&*probe.video.codec, "prores" | "dnxhd") {
        assert_eq!(probe.found.keyframes.longest_gap, 1, "{}", video.name);
    }

    // With 60 frames, the first range starts with a leading frame of an open GOP.
    let ranges = [
        range(count * 3 / 5 - 1, count * 2 / 3 + 1),
        range(count - 1, count),
        range(0, 1),
        range(count / 4, count / 4 + 1),
        range(0, count),
    ];
    for frames in first_or_all(1, ranges) {
        let pulled = source.check_copy(frames, PULL);
        assert_eq!(
            &pulled.content(*b"stsd").expect("an index")[12..16],
            video.expect.as_bytes(),
            "{}",
            video.name
        );

        let shown = pulled.manifest.frames.expect("a range");
        let gop = probe.found.keyframes.longest_gap;
        assert!(
            shown.len() <= frames.len() + 2 * gop,
            "{} {shown:?}",
            video.name
        );

        if is_long_run() {
            source.check_copy(frames, INSTANT);
            let from_keyframe = range(shown.start, frames.end);
            source.check_copy(from_keyframe, ORIGINAL);
        }
    }
}

/// Checks the sources of one of `families` of codecs: those with these `names`, or all in a long run.
fn check_all(families: &[&str], names: &[&str]) {
    let mut sources = table::sources();
    sources.retain(|source| families.iter().any(|it| source.name.starts_with(it)));

    let mut sources = named_or_all(names, sources, |source| &source.name);
    sources.retain(|source| std::panic::catch_unwind(|| check(source)).is_err());
    let failed: Vec<_> = sources.iter().map(|source| &source.name).collect();
    assert!(failed.is_empty(), "{failed:?}");
}

#[test]
fn prores_is_pulled_bit_for_bit() {
    check_all(&["prores"], &["prores.mxf", "prores.mkv"]);
}

#[test]
fn other_intra_frame_codecs_are_pulled_bit_for_bit() {
    check_all(
        &["dnx", "dv", "mjpeg", "imx", "avc-intra"],
        &["dnxhr-atom.mxf"],
    );
}

#[test]
fn h264_is_pulled_in_whole_gops() {
    check_all(
        &["h264"],
        &["h264-422.mxf", "h264-fields.m2ts", "h264-variable.mp4"],
    );
}

#[test]
fn hevc_and_mpeg2_are_pulled_in_whole_gops() {
    check_all(&["hevc", "mpeg2", "xdcam"], &["hevc.mp4", "mpeg2.mxf"]);
}

#[test]
fn a_pull_can_start_at_every_open_gop() {
    let names = ["h264-open.mxf", "h264-open.mp4", "hevc.ts", "mpeg2.ts"];
    for source in first_or_all(1, names).into_iter().map(Source::named) {
        for keyframe in first_or_all(1, &source.probe.found.keyframes.frames[1..]) {
            let start = u64::from(*keyframe);
            let pulled = source.check_copy(range(start, start + 1), PULL);
            assert_eq!(pulled.manifest.frames.map(|it| it.start), Some(start));
        }
    }
}

#[test]
fn a_stream_that_has_its_parameter_sets_only_once_is_copied() {
    let mut bytes = fs::read(table::file("h264.ts")).expect("a file");
    let is_set = |unit: &[u8]| matches!(unit, [0, 0, 1, 0x67 | 0x68]);
    let sets: Vec<usize> = (3..bytes.len())
        .filter(|at| is_set(&bytes[at - 3..=*at]))
        .collect();
    for at in &sets[2..] {
        // Decoders ignore this type of NAL unit.
        bytes[*at] = 24;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("once.ts");
    fs::write(&path, bytes).expect("writable");

    Source::at(path, "once.ts").check_copy(range(38, 41), INSTANT);
}

#[test]
fn a_pull_from_mxf_stores_no_frames_and_loads_no_gstreamer() {
    let path = table::file("dnxhr.mxf");
    let source = probe(&path).expect("a good file");
    let task = task(&source, range(30, 40), PULL);

    let manifest = Export::render(&path, task.clone())
        .expect("it is copied")
        .manifest;
    assert_eq!(manifest.layout.expect("a layout").extents.len(), 10);
    let pcm_bytes = 10 * 1920 * 4;
    assert!(manifest.subclip.expect("a file").size_bytes < pcm_bytes + 4096);

    let folder = tempfile::tempdir().expect("a temporary folder");
    let mut command = Command::new(std::env::current_exe().expect("this test"));
    command.env("GST_DEBUG", "GST_INIT:4");
    let request = samples::request(&path, "A001C001.mxf", folder.path(), task);
    let (result, log) = worker_process::run(command, &request);
    assert_eq!((result.err(), log.as_str()), (None, ""));
}

#[test]
fn a_pull_leaves_out_held_frames_and_never_encodes() {
    let path = table::file("dnxhr.mxf");
    let mut source = probe(&path).expect("a good file");
    source.set_held_frames(20);
    let pull = |path: &PathBuf, frames| {
        let task = task(&source, frames, PULL);
        let frames = Export::render(path, task).map(|export| export.manifest.frames);
        frames.map_err(|failure| (failure.class, failure.code))
    };
    let refused = Err((FailureClass::Input, FailureCode::SubclipNotCut));

    assert_eq!(pull(&path, range(55, 70)), Ok(Some(range(55, 60))));
    assert_eq!(pull(&path, range(60, 70)), refused);

    let folder = tempfile::tempdir().expect("a temporary folder");
    let (damaged, mut bytes) = (
        folder.path().join("damaged"),
        fs::read(&path).expect("a file"),
    );
    let size = bytes.len();
    bytes[size / 2..size * 3 / 5].fill(0);
    fs::write(&damaged, bytes).expect("writable");
    assert_eq!(pull(&damaged, range(28, 40)), refused);
}

#[test]
fn only_instant_subclips_copy_located_frames() {
    let (source, frames) = (Source::named("prores-fields.mxf"), range(3, 9));

    source.check_copy(frames, INSTANT);
    for output in first_or_all(1, [SMART, &Output::H264]) {
        assert_eq!(method::predict(&source.probe, frames, output), Method::H264);
        source.export(frames, output, Method::H264);
    }
}

#[test]
fn original_quality_takes_the_method_that_loses_least() {
    let master = Method::Encode(EditCodec::ProresHq);
    let cases = [
        ("h264-422.mxf", range(12, 17), Method::Copy),
        ("h264-422.mxf", range(13, 27), master),
        ("h264.flv", range(7, 17), Method::Smart),
        ("h264-open.mp4", range(13, 27), master),
        ("h264-open.mxf", range(13, 27), master),
        ("h264-open.mp4", range(24, 31), Method::Copy),
        ("hevc-leading.mp4", range(12, 17), Method::Copy),
        ("mpeg2.mxf", range(13, 17), master),
        ("hevc.mp4", range(13, 17), master),
        ("prores-alpha.mxf", range(13, 17), Method::Copy),
    ];
    for (name, frames, expected) in first_or_all(3, cases) {
        let source = Source::named(name);
        assert_eq!(
            method::predict(&source.probe, frames, ORIGINAL),
            expected,
            "{name}"
        );

        if expected == Method::Copy {
            source.check_copy(frames, ORIGINAL);
        } else {
            let export = source.export(frames, ORIGINAL, expected);
            assert_eq!(export.manifest.frames, Some(frames), "{name}");
        }
    }
}

/// The probe result of a Matroska file doesn't show that its GOPs are open.
#[test]
fn a_failed_smart_render_at_original_quality_is_never_h264() {
    let (source, master) = (Source::named("h264-open.mkv"), EditCodec::ProresHq);

    let method = Method::Encode(master);
    source.export(range(21, 26), ORIGINAL, method);
}

#[test]
fn held_frames_at_original_quality_are_never_h264() {
    let mut source = Source::named("prores-alpha.mxf");
    source.probe.set_held_frames(5);

    let master = Method::Encode(EditCodec::Prores4444);
    source.export(range(58, 63), ORIGINAL, master);
}

#[test]
fn a_preset_encodes_frames_that_could_be_copied() {
    let (path, frames) = (table::file("dnxhr.mxf"), range(3, 6));
    let source = probe(&path).expect("a good file");
    let preset = Preset::master(EditCodec::Prores422);
    let task = task(&source, frames, &Output::of_preset(&preset));

    let manifest = Export::render(&path, task).expect("it is encoded").manifest;

    assert_eq!(manifest.method, Some(Method::Encode(preset.codec)));
    assert_eq!(manifest.frames, Some(frames));
}

#[test]
fn a_pull_of_a_trimmed_file_hides_the_frames_that_the_file_hides() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("trimmed.mp4");
    let trimmed = Command::new("ffmpeg")
        .args(["-v", "error", "-ss", "0.2", "-i"])
        .arg(table::file("hevc.mp4"))
        .args(["-map", "0:v", "-c", "copy"])
        .arg(&path)
        .status();
    assert!(trimmed.expect("ffmpeg runs").success());
    let source = Source::at(path, "trimmed.mp4");

    let export = source.export(range(2, 4), PULL, Method::Copy);

    let shown = export.manifest.frames.expect("a range");
    let found = Decoded::of(&export.path, 0, true);
    assert!(shown.start == 0 && shown.end >= 4, "{shown:?}");
    assert_eq!(found.frames, source.decoded.frames[..found.frames.len()]);
    assert_eq!(found.frames.len() as u64, shown.len());
    assert_eq!(found.unedited.len(), found.frames.len() + 5);
}
