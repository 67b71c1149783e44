//! Audio survives unusual packets, and changes of format within a file.

use std::path::Path;

use protocol::worker::Task;

use super::{H264, RATE, Source, VIDEO, decoded, floats, peak, samples, tone};
use crate::audio_files::made;
use crate::first_or_all;

#[test]
fn latm_has_no_gap_before_its_configuration_is_repeated() {
    let audio = format!("{} -ac 2 -c:a aac -mpegts_flags latm", tone("0.5", "1"));
    let source = Source::new("a.ts", &format!("{VIDEO} {audio} {H264}"));
    for found in [source.rendition(), samples(&source.proxy().1, 0)] {
        let mut parts = found[RATE / 20..RATE * 9 / 10].chunks(RATE / 200);
        assert_eq!(parts.position(|part| peak(part) < 0.25), None);
    }
}

#[test]
fn dvd_pcm_with_24_bits_is_decoded_exactly() {
    let cases = [("mono|c0=c0", 48_000), ("stereo|c0=c0|c1=0.5*c0", 96_000)];
    for (layout, rate) in first_or_all(1, cases) {
        let audio = format!("{} -af pan={layout}", tone("0.5", "1"));
        let codecs = format!("-c:v mpeg2video -c:a pcm_dvd -sample_fmt s32 -ar {rate}");
        let source = Source::new("a.vob", &format!("{VIDEO} {audio} {codecs}"));
        let all = |file: &Path| floats(&decoded(file, "-vn -f f32le"))[..40_000].to_vec();
        assert!(all(&source.proxy().1) == all(&source.path), "{layout}");
    }
}

#[test]
fn a_stereo_part_of_a_surround_track_is_not_upmixed() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let parts = [6, 2, 6].map(|channels| {
        let arguments = format!("{} -af pan={channels}c|c0=c0", tone("0.5", "0.384"));
        std::fs::read(made(folder.path(), "part.ac3", &arguments)).expect("generated")
    });
    let audio = folder.path().join("a.ac3");
    std::fs::write(&audio, parts.concat()).expect("writable");
    let arguments = format!("{VIDEO} -i {} {H264} -c:a copy", audio.display());
    let source = Source::new("a.ts", &arguments);
    let found = floats(&decoded(&source.proxy().1, "-vn -ss 0.5 -t 0.2 -f f32le"));
    for (channel, expected) in [0.5, 0.0, 0.0, 0.0, 0.0, 0.0].into_iter().enumerate() {
        let own: Vec<f32> = found.iter().copied().skip(channel).step_by(6).collect();
        assert!((peak(&own) - expected).abs() < 0.02, "{channel}");
    }
}

#[test]
fn surround_opus_is_decoded() {
    for (name, layout) in first_or_all(1, [("a.mkv", "7.1"), ("a.mp4", "5.1"), ("a.ts", "5.1")]) {
        let audio = format!("{} -af pan={layout}|c0=c0 -c:a libopus", tone("0.5", "1"));
        let source = Source::new(name, &format!("{VIDEO} {audio} {H264}"));
        assert_eq!(source.probe.audio.len(), 1, "{name}");
        assert!(peak(&source.rendition()[RATE / 2..]) > 0.1, "{name}");
    }
}

#[test]
fn amr_in_3gp_is_decoded() {
    let cases = [("#!AMR\n", 0x3c, 31), ("#!AMR-WB\n", 0x44, 60)];
    for (magic, header, size) in first_or_all(1, cases) {
        // ffmpeg has no AMR encoder of its own. Arbitrary bits decode to noise.
        let frame: Vec<u8> = [header].into_iter().chain(40..40 + size).collect();
        let folder = tempfile::tempdir().expect("a temporary folder");
        let audio = folder.path().join("a.amr");
        std::fs::write(&audio, [magic.as_bytes(), &frame.repeat(50)].concat()).expect("writable");
        let arguments = format!("-i {} -c copy", audio.display());
        let Some(source) = Source::unless_refused("a.3gp", &arguments) else {
            continue;
        };
        assert!(source.probe.warnings.is_empty(), "{:?}", source.probe);
        assert!(peak(&source.rendition()[RATE / 2..]) > 0.001, "{magic}");
    }
}

#[test]
fn a_chained_ogg_file_is_refused_with_the_reason() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let audio = tone("0.5", "1");
    let cases = [
        format!("{audio} -c:a libvorbis"),
        format!("{audio} -c:a libopus"),
        format!("{VIDEO} {audio} -c:v libtheora -c:a libvorbis"),
    ];
    for streams in first_or_all(1, cases) {
        let links = [0, 2].map(|serial| {
            let arguments = format!("{streams} -fflags +bitexact -serial_offset {serial}");
            std::fs::read(made(folder.path(), "link.ogg", &arguments)).expect("generated")
        });
        let path = folder.path().join("a.ogg");
        let request = testkit_base::samples::request(&path, "a.ogg", folder.path(), Task::Probe);
        std::fs::write(&path, &links[0]).expect("writable");
        if crate::platform::refuses(&path) {
            continue;
        }
        worker::render(&request, &mut |_| ()).expect("one link is accepted");
        std::fs::write(&path, links.concat()).expect("writable");
        let failure = worker::render(&request, &mut |_| ()).expect_err("refused");
        assert!(failure.message.contains("chained Ogg"), "{failure:?}");
    }
}
