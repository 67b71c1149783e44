//! Open GOPs, hidden frames and parameter sets, in the forms that the containers give them.

use std::fs;
use std::path::PathBuf;

use container::mp4::annex_b;
use protocol::failure::FailureCode;
use protocol::file::Output;
use protocol::media::klv;
use protocol::media::probe::Keyframes;
use protocol::preset::{EditCodec, Preset};
use protocol::subclip::Clock;
use tempfile::TempDir;

use super::export::{Decoded, Export, PULL, task};
use super::{Source, range, table};
use crate::audio_files::made;
use crate::false_index::hide_mxf_frames;
use crate::probe::probe;
use crate::{first_or_all, is_long_run};

/// A copy of the source `name` with other bytes.
fn changed(name: &str, change: impl FnOnce(Vec<u8>) -> Vec<u8>) -> (TempDir, PathBuf) {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join(name);
    let bytes = fs::read(table::file(name)).expect("a file");
    fs::write(&path, change(bytes)).expect("writable");
    (folder, path)
}

/// The file at `path`, which must decode like the source `name`.
fn like(name: &str, path: PathBuf) -> Source {
    let probe = probe(&path).expect(name);
    Source {
        path,
        probe,
        ..Source::named(name)
    }
}

/// The numbers in a box of the sample table, after its version.
fn numbers(export: &Export, kind: [u8; 4]) -> Vec<i32> {
    let content = export.content(kind).unwrap_or_default();
    let words = content.as_chunks().0.iter().skip(1);
    words.map(|word| i32::from_be_bytes(*word)).collect()
}

#[test]
fn open_gops_of_mpeg2_are_read_from_stps_and_written_to_it() {
    for (name, ticks) in first_or_all(
        1,
        [("mpeg2.mov", 512), ("mpeg2.mxf", 1001), ("mpeg2.ts", 1)],
    ) {
        let mut source = Source::named(name);
        assert_eq!(
            source.probe.found.keyframes.frames[..5],
            [0, 12, 24, 36, 48]
        );

        // Earlier releases found only the first keyframe of the MOV file.
        source.probe.found.keyframes = Keyframes::of(vec![0], source.probe.video.frames);
        let pulled = source.check_copy(range(14, 40), PULL);

        assert_eq!(pulled.manifest.frames, Some(range(12, 46)), "{name}");
        assert_eq!(numbers(&pulled, *b"stss"), [1, 1], "{name}");
        assert_eq!(numbers(&pulled, *b"stps"), [2, 11, 23], "{name}");
        assert_eq!(
            numbers(&pulled, *b"cslg"),
            [1, -1, 2, 0, 34].map(|frames| frames * ticks)
        );
    }
}

#[test]
fn a_pull_from_mxf_keeps_the_pre_charge_hidden() {
    let names = [
        "mpeg2.mxf",
        "h264-open.mxf",
        "h264-422.mxf",
        "mpeg2-long.mxf",
    ];
    let hidden = [(7, 2), (1, 0), (0, 1), (11, 5), (12, 12), (23, 3)];
    let cases = names
        .into_iter()
        .flat_map(|name| hidden.map(|frames| (name, frames)));
    for (name, (pre_charge, roll_out)) in first_or_all(1, cases) {
        let whole = Source::named(name).probe;
        let (_folder, path) = changed(name, |bytes| hide_mxf_frames(&bytes, pre_charge, roll_out));
        let mut source = Source {
            hides_frames: true,
            ..like(name, path)
        };

        let (count, start) = (source.probe.video.frames, u64::from(pre_charge));
        assert_eq!(start + count + u64::from(roll_out), whole.video.frames);
        let timecode = |probe, frame| Clock::of(probe).map(|clock| clock.at(frame));
        assert_eq!(timecode(&source.probe, 0), timecode(&whole, start));

        let samples = (whole.video.frame_rate.frame_to_ns(start) * 48 + 500_000) / 1_000_000;
        let hidden_bytes = samples * 4 * u64::from(whole.audio[0].channels);
        source.decoded.audio[0].drain(..usize::try_from(hidden_bytes).expect("small"));
        source.decoded.frames.drain(..usize::from(pre_charge));
        for frames in first_or_all(
            2,
            [
                range(0, 2),
                range(count - 1, count),
                range(14, 16),
                range(0, count),
            ],
        ) {
            let shown = source.check_copy(frames, PULL).manifest.frames;
            assert!(
                shown.expect("a range").len() <= frames.len() + 24,
                "{name} {shown:?}"
            );
        }
    }
}

/// Overwrites the parameter sets in an MXF file with zeros, except those of the first `kept` frames.
fn without_sets(bytes: &[u8], kept: usize) -> Vec<u8> {
    let mut changed = bytes.to_vec();
    let essence = klv::packets(bytes).filter(|(key, _)| key[4] == 1 && key[12] == 0x15);
    let units = essence.flat_map(|(_, value)| annex_b::nal_units(value).map(|unit| &value[unit]));
    for set in units
        .filter(|unit| matches!(unit[0] & 31, 7 | 8))
        .skip(2 * kept)
    {
        let start = set.as_ptr().addr() - bytes.as_ptr().addr();
        changed[start - 3..start + set.len()].fill(0);
    }
    changed
}

#[test]
fn avc_intra_needs_its_parameter_sets_only_in_the_first_frame() {
    let names = [
        "avc-intra-small.mxf",
        "avc-intra.mxf",
        "avc-intra-small-atom.mxf",
        "avc-intra-atom.mxf",
        "avc-intra-fields.mxf",
    ];
    for name in first_or_all(1, names) {
        let (_folder, path) = changed(name, |bytes| without_sets(&bytes, 1));
        let source = like(name, path);
        let count = source.probe.video.frames;
        let frames = range(count - 3, count - 1);

        assert_eq!(
            source.check_copy(frames, PULL).manifest.frames,
            Some(frames),
            "{name}"
        );

        let master = |source: &Source| {
            let preset = Preset::master(EditCodec::Prores422);
            let task = task(&source.probe, frames, &Output::of_preset(&preset));
            let export = Export::render(&source.path, task);
            Decoded::of(&export.expect(name).path, 0, false).frames
        };
        assert_eq!(master(&source), master(&Source::named(name)), "{name}");

        let (_folder, path) = changed(name, |bytes| without_sets(&bytes, 0));
        let refusal = probe(&path).expect_err(name);
        assert_eq!(refusal.code, FailureCode::UnsupportedCodec, "{name}");
        assert!(refusal.message.contains("without parameter sets"), "{name}");
    }
}

#[test]
fn parameter_sets_stay_in_the_samples_only_if_they_change() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let x265 = "-c:v libx265 -preset ultrafast -x265-params frame-threads=1:log-level=error:bframes=0:info=0:";
    let codecs = [
        (
            "-c:v libx264 -bf 0 -x264-params ",
            "cabac=0",
            "h264",
            [b"avc1", b"avc3"],
            0x68,
        ),
        (x265, "signhide=1", "hevc", [b"hvc1", b"hev1"], 0x44),
    ];
    for (encoder, other, format, codes, pps) in first_or_all(1, codecs) {
        let halves = [
            ("testsrc2", "qp=30".to_owned()),
            ("testsrc", format!("qp=30:{other}")),
        ];
        let halves = halves.map(|(pattern, options)| {
            let input = format!("-f lavfi -i {pattern}=s=256x144:r=25:d=0.2 -pix_fmt yuv420p");
            let arguments = format!("{input} {encoder}{options} -f {format}");
            fs::read(made(folder.path(), "half", &arguments)).expect("a file")
        });
        let stream = folder.path().join("stream");
        fs::write(&stream, halves.concat()).expect("writable");
        let arguments = format!(
            "-f {format} -i {} -c copy -bsf:v setts=pts=DTS",
            stream.display()
        );
        let source = Source::at(made(folder.path(), "in.ts", &arguments), format);

        for (end, code, count) in [(5, codes[0], 0), (10, codes[1], 2)] {
            let pulled = source.check_copy(range(0, end), PULL);
            let bytes = fs::read(&pulled.path).expect("a file");
            let samples = protocol::media::isobmff::descend(&bytes, &[*b"mdat"]).expect("samples");
            let is_pps = |unit: &&[u8]| matches!(unit, [0, 0, 0, 1..20, header] if *header == pps);

            assert_eq!(&pulled.content(*b"stsd").expect("an index")[12..16], code);
            assert_eq!(samples.windows(5).filter(is_pps).count(), count, "{format}");
        }
    }
}

#[test]
fn every_code_of_a_supported_codec_is_read() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let intra = "-s 256x144 -c:v libx264 -g 1 -pix_fmt yuv422p10le";
    let families = [
        (
            format!("{intra} -x264-params repeat-headers=1 -tag:v ai12"),
            "ai12",
            "h264",
            "aivx,AVin,avlg,xalg",
        ),
        (
            intra.to_owned(),
            "avc1",
            "h264",
            "xalg,avlg,aivx,rv64,avc2,avc4",
        ),
        (
            "-s 960x720 -r 50 -c:v dvvideo -pix_fmt yuv422p".to_owned(),
            "dvhq",
            "dv",
            "dvhq,dvhp,dvh1,dvh2,dvh3,dvh4,AVd1",
        ),
        (
            "-s 720x576 -c:v dvvideo".to_owned(),
            "dvcp",
            "dv",
            "AVdv,dvlp,dvl ",
        ),
        (
            "-c:v mpeg1video".to_owned(),
            "m1v ",
            "mpeg1",
            "m1v ,m1v1,mp1v",
        ),
        ("-c:v mjpeg".to_owned(), "jpeg", "mjpeg", "AVRn"),
        ("-c:v png".to_owned(), "png ", "png", "MNG "),
        ("-c:v svq1".to_owned(), "SVQ1", "svq1", "svq1"),
    ];
    for (options, written, codec, codes) in first_or_all(1, families) {
        let arguments = format!("-f lavfi -i testsrc2=r=25:d=0.2 {options}");
        let path = made(folder.path(), "in.mov", &arguments);
        let (mut bytes, decoded) = (
            fs::read(&path).expect("a file"),
            Decoded::of(&path, 0, false),
        );
        let stsd = bytes.windows(4).rposition(|kind| kind == b"stsd");
        let entry = stsd.expect("an index") + 16;
        assert_eq!(&bytes[entry..entry + 4], written.as_bytes());

        for code in first_or_all(1, codes.split(',')) {
            bytes[entry..entry + 4].copy_from_slice(code.as_bytes());
            fs::write(&path, &bytes).expect("writable");
            let found = probe(&path).expect(code);

            assert_eq!(found.video.codec, codec, "{code}");
            assert_eq!(found.video.frames, decoded.frames.len() as u64, "{code}");
            if is_long_run() {
                let task = task(&found, range(1, 3), &Output::H264);
                let export = Export::render(&path, task).expect(code);
                assert_eq!(
                    Decoded::of(&export.path, 0, false).frames.len(),
                    2,
                    "{code}"
                );
            }
        }
    }
}
