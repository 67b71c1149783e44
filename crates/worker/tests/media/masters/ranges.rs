//! Tests that an encoded range has exactly the frames and samples that the whole proxy has there.

use std::path::{Path, PathBuf};

use protocol::file::Output;
use protocol::media::FrameRange;
use protocol::media::manifest::Manifest;
use protocol::preset::{BurnIn, EditCodec, Preset};
use protocol::subclip::{Clock, Method};
use testkit_base::samples;

use super::{Source, read};
use crate::named_or_all;
use crate::render::{probe, render};

const FRAMES: FrameRange = FrameRange { start: 17, end: 23 };
const MOVING: &str = "testsrc2=s=128x64:r=24:d=1.25";

/// The burned-in timecode makes repeated frames differ.
fn with_timecode(preset: Preset) -> Preset {
    let burn_in = BurnIn {
        timecode: true,
        name: false,
    };
    Preset { burn_in, ..preset }
}

fn encode(source: &Source, preset: &Preset, frames: FrameRange) -> PathBuf {
    let folder = tempfile::tempdir_in(&source.folder)
        .expect("writable")
        .keep();
    let task = samples::file_task(source.probe.clone(), frames, Output::of_preset(preset));
    render(&source.path, &folder, task.into()).expect("rendered");

    let manifest = std::fs::read(folder.join(Manifest::FILE_NAME)).expect("written");
    let manifest: Manifest = serde_json::from_slice(&manifest).expect("valid");
    assert_eq!((manifest.frames, manifest.path), (Some(frames), None));
    assert_eq!(manifest.method, Some(Method::Encode(preset.codec)));
    assert!(manifest.proxy.is_none());
    let name = manifest.subclip.expect("a file").name;
    assert!(name.starts_with("clip-"), "{name}");

    let file = folder.join(name);
    let facts = probe(&file).expect("readable");
    let start = Clock::of(&source.probe).map(|clock| clock.at(frames.start));
    assert_eq!(Clock::of(&facts).map(|clock| clock.start()), start);
    assert_eq!(
        (facts.video.frames, &facts.reel),
        (frames.len(), &source.probe.reel)
    );
    file
}

fn frame_hashes(path: &Path) -> Vec<String> {
    let text = String::from_utf8(read(path, "-map 0:v -c copy -f framemd5")).expect("text");
    let frames = text.lines().filter(|line| !line.starts_with('#'));
    let hashes = frames.filter_map(|line| line.split(',').nth(5));
    hashes.map(str::to_owned).collect()
}

fn pcm(path: &Path) -> Vec<i16> {
    let bytes = read(path, "-map 0:a:0 -f s16le");
    let samples = bytes.as_chunks().0.iter().copied();
    samples.map(i16::from_le_bytes).collect()
}

#[test]
fn a_range_is_a_part_of_the_whole_proxy() {
    let audio = |rate: u32, seconds: f32| format!("[out0];sine=f=1234:r={rate}:d={seconds}[out1]");
    let plain = format!("{MOVING}{}", audio(48_000, 1.25));
    let h264 = "-c:v libx264 -g 12 -bf 2 -pix_fmt yuv420p";
    let cases = [
        // Frame 17 starts halfway between two samples.
        ("long-gop.mov", format!("{MOVING}{}", audio(44_100, 1.25)), format!("{h264} -c:a pcm_s16le -timecode 10:00:00:10 -metadata:s:v reel_name=A001")),
        ("variable.mp4", format!("{MOVING},select=not(between(n\\,15\\,18)+eq(n\\,21)){}", audio(48_000, 1.25)), format!("{h264} -fps_mode vfr -c:a aac -aac_pns 0")),
        ("sequential.flv", plain.clone(), "-c:v flv -c:a pcm_s16le -ar 44100".to_owned()),
        ("held.mov", format!("testsrc2=s=128x64:r=24:d=0.8{}", audio(48_000, 4.0)), format!("{h264} -c:a pcm_s16le")),
        ("interlaced.mxf", plain.clone(), "-c:v mpeg2video -g 12 -bf 2 -flags +ildct+ilme -top 1 -c:a pcm_s24le -timecode 01:00:00:00".to_owned()),
        ("long-gop.ts", plain.clone(), format!("{h264} -c:a ac3")),
        ("aac.mp4", format!("{MOVING}{}", audio(44_100, 1.25)), format!("{h264} -c:a aac -aac_pns 0")),
        ("intra.mkv", plain.clone(), "-c:v prores_aw -c:a pcm_s16le".to_owned()),
        ("intra.mxf", plain, "-c:v prores_aw -c:a pcm_s16le".to_owned()),
    ];
    let names = ["long-gop.mov", "variable.mp4"];

    for (name, graph, options) in named_or_all(&names, cases, |case| case.0) {
        let source = Source::new(name, &graph, &options);
        let video = &source.probe.video;
        assert_eq!(video.variable_frame_rate, name == "variable.mp4", "{name}");
        assert_eq!(video.random_access, name != "sequential.flv", "{name}");
        assert_eq!(video.held_frames > 0, name == "held.mov", "{name}");
        // A whole proxy repeats the timecode of a repeated variable-rate frame.
        let mut preset = Preset::master(EditCodec::Prores422);
        if !video.variable_frame_rate {
            preset = with_timecode(preset);
        }

        let (whole, part) = (
            source.proxy(preset.clone(), None),
            encode(&source, &preset, FRAMES),
        );
        assert_eq!(frame_hashes(&part), frame_hashes(&whole)[17..23], "{name}");

        let rate = source.probe.audio[0].sample_rate as usize;
        let [start, end] = [17, 23].map(|frame| (frame * rate + 12) / 24);
        let found = pcm(&part);
        // tsdemux shifts the whole proxy's audio by a sample. AC-3 starts with 256 samples of delay.
        let expected = match name {
            "long-gop.ts" => pcm(&source.path).split_off(256),
            _ => pcm(&whole),
        };
        assert_eq!(found.len(), end - start, "{name}");
        // An offset of one sample would differ by hundreds. Lossy decoders add random dither.
        let tolerance = if options.contains("pcm") { 0 } else { 30 };
        let pairs = found.iter().zip(&expected[start..end]);
        let difference = pairs.map(|(one, other)| one.abs_diff(*other)).max();
        assert!(difference <= Some(tolerance), "{name}: {difference:?}");
    }
}

#[test]
fn a_range_of_a_sequence_reads_only_its_frames() {
    let source = Source::new("a%d.dpx", MOVING, "-pix_fmt gbrp10le");
    let preset = with_timecode(Preset::master(EditCodec::ProresHq));
    let whole = source.proxy(preset.clone(), None);

    let reads = &source.shot.as_ref().unwrap().reads;
    reads.lock().clear();
    let part = encode(&source, &preset, FRAMES);

    assert_eq!(frame_hashes(&part), frame_hashes(&whole)[17..23]);
    reads.lock().sort_unstable();
    assert_eq!(*reads.lock(), [18, 19, 20, 21, 22, 23]);
}

#[test]
fn every_edit_preset_encodes_ranges() {
    let graph = "testsrc2=s=256x128:r=24:d=0.5";
    let source = Source::new("a.mp4", graph, "-c:v libx264 -g 5 -pix_fmt yuv420p");

    let ranges = [(11, 12), (0, 1), (7, 10), (0, 12)];
    for (preset, (start, end)) in Preset::built_in().into_iter().zip(ranges) {
        encode(&source, &preset, FrameRange { start, end });
    }
}
