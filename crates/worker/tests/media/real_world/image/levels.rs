//! RGB, full-range and 8-bit sources get the standard YUV values in renditions, proxies and subclips.

use std::path::Path;

use protocol::subclip::Mode;

use super::{Video, ffmpeg, prores_proxy};
use crate::first_or_all;

/// Checks the centre of a flat frame in every output against Y, Cb and Cr in 8-bit levels.
#[track_caller]
fn check(video: &Video, expected: [u8; 3]) {
    let probe = video.probe();
    let [rendition, ..] = video.playback(&probe);
    let proxy = video.proxy(&probe, &prores_proxy());
    for file in [rendition, proxy, video.subclip(&probe, 1, Mode::Encode)] {
        let input = ["-i", file.to_str().expect("a plain path")];
        let options = "-frames:v 1 -vf crop=2:2,format=yuv444p10le -f rawvideo";
        let bytes = ffmpeg(&input, options, Path::new("-"));
        let sample = |at: usize| (u16::from_le_bytes([bytes[at], bytes[at + 1]]) + 2) / 4;
        let found = [0, 8, 16].map(sample);
        assert_eq!(found, expected.map(u16::from), "{}", file.display());
    }
}

fn rgb(name: &str, colour: &str, size: &str, codec: &str) -> Video {
    let source = format!("color={colour}:s={size}:d=0.12,format=rgb24");
    Video::new(name, &source, codec)
}

#[test]
fn rgb_grey_has_no_tint() {
    let cases = [
        ("a.mov", "-c:v png"),
        ("a.mov", "-c:v qtrle -pix_fmt argb"),
        ("a.mkv", "-c:v ffv1 -pix_fmt gbrp10le"),
    ];
    for (name, codec) in first_or_all(1, cases) {
        check(&rgb(name, "0xd2d2d2", "128x64", codec), [196, 128, 128]);
    }
}

/// The values are those of the 75% magenta bar in BT.601 and in BT.709.
#[test]
fn rgb_colours_get_their_standard_values() {
    let magenta = |size| rgb("a.mov", "0xbf00bf", size, "-c:v png");
    check(&magenta("129x65"), [84, 184, 198]);
    check(&magenta("1280x64"), [63, 193, 204]);
}

#[test]
fn grey_of_8_bit_h264_has_no_tint_in_a_10_bit_proxy() {
    let source = "color=s=128x64:d=0.12,geq=lum=196:cb=128:cr=128";
    check(
        &Video::new("a.mp4", source, "-c:v libx264"),
        [196, 128, 128],
    );
}

#[test]
fn grey_of_8_bit_wide_gamut_video_has_no_tint() {
    let cases = [
        ("smpte432", "bt709"),
        ("smpte431", "bt470bg"),
        ("bt2020", "bt2020nc"),
    ];
    for (primaries, matrix) in first_or_all(1, cases) {
        let tags = format!("colorprim={primaries}:transfer=bt709:colormatrix={matrix}");
        let source = "color=s=128x64:d=0.12,geq=lum=196:cb=128:cr=128";
        check(
            &Video::new(
                "a.mp4",
                source,
                &format!("-c:v libx264 -x264-params {tags}"),
            ),
            [196, 128, 128],
        );
    }
}

#[test]
fn full_range_chroma_is_scaled_around_grey() {
    for format in first_or_all(1, ["yuvj422p", "yuvj420p"]) {
        let source = format!("color=s=128x64:d=0.12,format={format},geq=lum=126:cb=125:cr=131");
        check(
            &Video::new("a.avi", &source, "-c:v mjpeg -q:v 1"),
            [126, 125, 131],
        );
    }
}
