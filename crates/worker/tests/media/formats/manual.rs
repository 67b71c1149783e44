//! Checks that the manual's format tables match the test videos that render correctly.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::facts::option;
use super::sample::TestVideo;
use super::table;

const PAGE: &str = "../../docs/reference/rendering.md";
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

/// A table of codecs, with the file extensions of the test videos that use them.
fn codecs(title: &str, videos: &[TestVideo], flags: &[&str]) -> String {
    let mut rows: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for video in videos {
        let ending = video.name.rsplit('.').next().unwrap_or_default();
        let mut named: Vec<&str> = encoders(video, flags).collect();
        if title == "video" && video.make.contains("$AVC") {
            named.push("H.264");
        }
        for codec in named {
            rows.entry(codec).or_default().insert(ending);
        }
    }
    let rows = rows.into_iter().map(|(codec, endings)| {
        let endings: Vec<&str> = endings.into_iter().collect();
        format!("| {codec} | {} |\n", endings.join(", "))
    });
    format!("| {title} | in |\n|---|---|\n{}", rows.collect::<String>())
}

#[test]
fn the_manual_lists_the_formats_of_the_films() {
    let videos = table::films().into_iter();
    let videos: Vec<TestVideo> = videos
        .filter(|video| option(&video.expect, "refused").is_none())
        .collect();
    let tables = format!(
        "{BEGIN}\n{}\n{}\n{END}",
        codecs("video", &videos, &["-c:v", "-c:v:1", "-target"]),
        codecs("sound", &videos, &["-c:a"])
    );
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(PAGE);
    let page = std::fs::read_to_string(&path).expect("the manual");
    let (before, rest) = page.split_once(BEGIN).expect("the place of the tables");
    let (_, after) = rest.split_once(END).expect("their end");
    let wanted = format!("{before}{tables}{after}");
    if std::env::var_os("REELMESH_BLESS").is_some() {
        std::fs::write(&path, wanted).expect("the manual can be written");
        return;
    }
    assert!(page == wanted, "run this test with REELMESH_BLESS=1");
}
