//! Checks that the manual's format tables match the test videos that render correctly.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::facts::option;
use super::sample::TestVideo;
use super::table;
use crate::cases::{Expect, cases};

const PAGE: &str = "../../docs/reference/media-formats.md";
const BEGIN: &str = "<!-- formats: written by the tests of the worker, REELMESH_BLESS=1 -->\n";
const END: &str = "<!-- end of formats -->\n";

/// Maps ffmpeg encoder names to format names.
const NAMES: [(&str, &str); 44] = [
    ("$AVC", "H.264"),
    ("libx264", "H.264"),
    ("libx265", "HEVC"),
    ("libvpx-vp9", "VP9"),
    ("prores_ks", "ProRes"),
    ("dnxhd", "DNxHD, DNxHR"),
    ("cfhd", "CineForm"),
    ("mjpeg", "Motion JPEG"),
    ("jpeg2000", "JPEG 2000"),
    ("png", "PNG"),
    ("qtrle", "QuickTime Animation"),
    ("rpza", "Apple Video"),
    ("svq1", "Sorenson"),
    ("huffyuv", "HuffYUV"),
    ("dvvideo", "DV"),
    ("pal-dvd", "MPEG-2"),
    ("mpeg2video", "MPEG-2"),
    ("mpeg1video", "MPEG-1"),
    ("mpeg4", "MPEG-4"),
    ("msmpeg4", "MS MPEG-4"),
    ("msmpeg4v2", "MS MPEG-4"),
    ("wmv1", "Windows Media Video"),
    ("wmv2", "Windows Media Video"),
    ("cinepak", "Cinepak"),
    ("flv", "Flash Video"),
    ("h263", "H.263"),
    ("v210", "uncompressed"),
    ("rawvideo", "uncompressed"),
    ("aac", "AAC"),
    ("alac", "ALAC"),
    ("flac", "FLAC"),
    ("libopus", "Opus"),
    ("libmp3lame", "MP3"),
    ("mp2", "MP2"),
    ("ac3", "AC-3"),
    ("eac3", "E-AC-3"),
    ("truehd", "TrueHD"),
    ("wmav2", "Windows Media Audio"),
    ("adpcm_ima_qt", "IMA ADPCM"),
    ("pcm_mulaw", "µ-law"),
    ("pcm_s16le", "PCM"),
    ("pcm_s16be", "PCM"),
    ("pcm_s24le", "PCM"),
    ("pcm_f32le", "PCM"),
];

fn name(encoder: &str) -> Option<&'static str> {
    let known = NAMES.iter().find(|(known, _)| *known == encoder);
    known.map(|(_, name)| *name)
}

/// The formats whose encoders follow one of `flags` in a video's command.
fn encoders<'a>(
    video: &'a TestVideo,
    flags: &'a [&'a str],
) -> impl Iterator<Item = &'static str> + 'a {
    let words: Vec<&str> = video.make.split([' ', ';']).collect();
    let behind = |pair: &[&str]| flags.contains(&pair[0]).then(|| name(pair[1])).flatten();
    words
        .windows(2)
        .filter_map(behind)
        .collect::<Vec<_>>()
        .into_iter()
}

/// The format name for a codec in a probe result.
fn probed_name(codec: &str) -> &'static str {
    match codec {
        "av1" => "AV1",
        "ffv1" => "FFV1",
        "h264" => "H.264",
        "hevc" => "HEVC",
        "mp3" => "MP3",
        "mpeg2" => "MPEG-2",
        "opus" => "Opus",
        "pcm" => "PCM",
        "prores" => "ProRes",
        "theora" => "Theora",
        "vorbis" => "Vorbis",
        "vp8" => "VP8",
        "vp9" => "VP9",
        _ => name(codec).unwrap_or_else(|| panic!("add a format name for {codec}")),
    }
}

/// A table of codecs, with the extensions of the test files that use them.
#[derive(Default)]
struct CodecTable(BTreeMap<&'static str, BTreeSet<String>>);

impl CodecTable {
    fn add(&mut self, codec: &'static str, filename: &str) {
        let extension = filename.rsplit('.').next().unwrap_or_default();
        let extensions = self.0.entry(codec).or_default();
        extensions.insert(extension.to_owned());
    }

    fn into_markdown(self, title: &str) -> String {
        let mut lines = vec![format!("| {title} | Tested in |\n|---|---|\n")];
        for (codec, extensions) in self.0 {
            let extensions: Vec<String> = extensions.into_iter().collect();
            lines.push(format!("| {codec} | {} |\n", extensions.join(", ")));
        }
        lines.concat()
    }
}

#[test]
fn the_manual_lists_the_tested_formats() {
    let (mut video, mut audio) = (CodecTable::default(), CodecTable::default());
    for file in table::test_videos() {
        // The commands of reported files share a prelude that names codecs which they don't use.
        if option(&file.expect, "refused").is_some() || file.name.starts_with("reported-") {
            continue;
        }
        let default = file.make.contains("$AVC").then_some("H.264");
        for codec in encoders(&file, &["-c:v", "-c:v:1", "-target"]).chain(default) {
            video.add(codec, &file.name);
        }
        for codec in encoders(&file, &["-c:a"]) {
            audio.add(codec, &file.name);
        }
    }
    for case in cases() {
        if let Expect::Probe(facts) = &case.expect {
            video.add(probed_name(facts.codec), case.name);
            for (codec, ..) in &facts.audio {
                audio.add(probed_name(codec), case.name);
            }
        }
    }
    let tables = format!(
        "{BEGIN}\n{}\n{}\n{END}",
        video.into_markdown("Video codec"),
        audio.into_markdown("Audio codec")
    );
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(PAGE);
    let page = std::fs::read_to_string(&path).expect("the manual");
    let (before, rest) = page.split_once(BEGIN).expect("the place of the tables");
    let (_, after) = rest.split_once(END).expect("their end");
    let expected = format!("{before}{tables}{after}");
    if std::env::var_os("REELMESH_BLESS").is_some() {
        std::fs::write(&path, expected).expect("the manual can be written");
        return;
    }
    assert!(page == expected, "run this test with REELMESH_BLESS=1");
}
