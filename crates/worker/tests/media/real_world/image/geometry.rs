//! Crop, rotation and mirroring, from every kind of metadata.

use std::path::Path;

use protocol::media::probe::Probe;
use protocol::subclip::Mode;

use super::{Video, boxed, check_grid, check_grids, ffmpeg, probe_of, prores_proxy};
use crate::first_or_all;

const H264: &str = "-c:v libx264 -preset ultrafast -pix_fmt yuv420p -g 3";
/// Four grey quadrants.
const QUADRANTS: &str = "color=s=128x64:d=0.2,format=gray,geq=lum='40+60*gte(X,64)+120*gte(Y,32)'";
const STORED: [&[u8]; 2] = [&[40, 100], &[160, 220]];
const MIRRORED: [&[u8]; 2] = [&[100, 40], &[220, 160]];
const CLOCKWISE: [&[u8]; 2] = [&[160, 40], &[220, 100]];
const ANTICLOCKWISE: [&[u8]; 2] = [&[100, 220], &[40, 160]];
const ONE: i32 = 0x1_0000;

/// Checks the outputs that contain upright frames.
#[track_caller]
fn check_rendered(video: &Video, display: &str, expected: &[&[u8]]) -> Probe {
    let probe = video.probe();
    assert_eq!(probe.video.display.to_string(), display);
    assert_eq!(probe.warnings, Vec::<String>::new());
    assert!(
        probe.web.entries.is_empty(),
        "it must not be published as it is"
    );
    let subclip = video.subclip(&probe, 1, Mode::Encode);
    assert_eq!(probe_of(&subclip).video.coded, probe.video.display.even());
    let files = video.playback(&probe).into_iter().chain([subclip]);
    check_grids(files, "null", expected);
    probe
}

#[test]
fn all_orientations_apply_to_every_output() {
    let cases: [(_, _, [&[u8]; 2]); 7] = [
        ([0, ONE, -ONE, 0], "64x128", CLOCKWISE),
        ([-ONE, 0, 0, ONE], "128x64", MIRRORED),
        ([0, ONE, ONE, 0], "64x128", [&[40, 160], &[100, 220]]),
        ([-ONE, 0, 0, -ONE], "128x64", [&[220, 160], &[100, 40]]),
        ([0, -ONE, ONE, 0], "64x128", ANTICLOCKWISE),
        ([ONE, 0, 0, -ONE], "128x64", [&[160, 220], &[40, 100]]),
        ([0, -ONE, -ONE, 0], "64x128", [&[220, 100], &[160, 40]]),
    ];
    for (matrix, display, expected) in first_or_all(3, cases) {
        let video = Video::new("a.mp4", QUADRANTS, H264).with_matrix("tkhd", matrix);
        let probe = check_rendered(&video, display, &expected);
        let proxy = video.proxy(&probe, &prores_proxy());
        let subclip = video.subclip(&probe, 1, Mode::Smart);
        check_grids([video.path.clone(), proxy, subclip], "null", &expected);
    }
}

#[test]
fn the_movie_matrix_applies_too() {
    let video = Video::new("a.mov", QUADRANTS, H264).with_matrix("mvhd", [0, ONE, -ONE, 0]);
    let probe = check_rendered(&video, "64x128", &CLOCKWISE);
    check_grid(&video.subclip(&probe, 1, Mode::Instant), "null", &CLOCKWISE);
}

#[test]
fn the_display_orientation_sei_applies() {
    let cases = [
        ("a.ts", "rotate=90", "64x128", ANTICLOCKWISE),
        ("a.mp4", "flip=horizontal", "128x64", MIRRORED),
    ];
    for (name, change, display, expected) in first_or_all(1, cases) {
        let options = format!("{H264} -bsf:v h264_metadata=display_orientation=insert:{change}");
        let video = Video::new(name, QUADRANTS, &options);
        let probe = check_rendered(&video, display, &expected);
        check_grid(&video.proxy(&probe, &prores_proxy()), "null", &expected);
    }
}

#[test]
fn the_matroska_projection_pose_applies() {
    let cases = [
        (0x75, -90_f32, "64x128", CLOCKWISE),
        (0x73, 180.0, "128x64", MIRRORED),
    ];
    for (id, angle, display, expected) in first_or_all(1, cases) {
        let pose = [
            [0x76, 0x70, 0x87, 0x76, id, 0x84].as_slice(),
            &angle.to_be_bytes(),
        ]
        .concat();
        let video = Video::new("a.mkv", QUADRANTS, &format!("{H264} -write_crc32 0"));
        let video = video.with_elements(&pose);
        let probe = check_rendered(&video, display, &expected);
        check_grid(&video.subclip(&probe, 1, Mode::Instant), "null", &expected);
    }
}

/// The quadrants within a white border: 32 pixels at the left, and 16 at the top and the bottom.
fn with_border(name: &str, options: &str) -> Video {
    let source = format!("{QUADRANTS},format=yuv420p,pad=160:96:32:16:white");
    Video::new(name, &source, options)
}

fn clap() -> Vec<u8> {
    [128, 1, 64, 1, 16, 1, 0, 1].map(u32::to_be_bytes).concat()
}

/// Checks that proxies and copied subclips keep the whole frame, with the crop as metadata.
fn check_crop_is_kept(video: &Video, probe: &Probe) {
    let proxy = video.proxy(probe, &prores_proxy());
    for file in [proxy, video.subclip(probe, 1, Mode::Instant)] {
        let copy = probe_of(&file).video;
        assert_eq!(
            (copy.coded, copy.display),
            (probe.video.coded, probe.video.display)
        );
        assert_eq!(copy.geometry.crop, probe.video.geometry.crop);
    }
}

#[test]
fn the_clean_aperture_applies() {
    let video = with_border("a.mov", H264).with_box(b"clap", &clap());
    let probe = check_rendered(&video, "128x64", &STORED);
    check_crop_is_kept(&video, &probe);
}

#[test]
fn frames_are_cropped_before_they_are_rotated() {
    let video = with_border("a.mov", "-c:v libx264 -pix_fmt yuv422p10le");
    let video = video.with_box(b"clap", &clap());
    check_rendered(
        &video.with_matrix("tkhd", [0, ONE, -ONE, 0]),
        "64x128",
        &CLOCKWISE,
    );
}

#[test]
fn the_track_aperture_applies() {
    let size = |kind, width: u32, height: u32| {
        boxed(
            kind,
            &[0, width << 16, height << 16]
                .map(u32::to_be_bytes)
                .concat(),
        )
    };
    let tapt = [
        size(b"clef", 128, 64),
        size(b"prof", 128, 96),
        size(b"enof", 128, 96),
    ];
    let source = format!("{QUADRANTS},format=yuv420p,pad=128:96:0:16:white");
    let video = Video::new("a.mp4", &source, H264);
    let video = video.with_box_in(&["moov", "trak"], b"tapt", &tapt.concat());
    check_rendered(&video, "128x64", &STORED);
}

#[test]
fn the_matroska_crop_applies() {
    let crop = [
        0x54, 0xaa, 0x81, 16, 0x54, 0xbb, 0x81, 16, 0x54, 0xcc, 0x81, 32,
    ];
    let video = with_border("a.mkv", &format!("{H264} -write_crc32 0")).with_elements(&crop);
    let probe = check_rendered(&video, "128x64", &STORED);
    check_crop_is_kept(&video, &probe);
}

#[test]
fn the_vbi_lines_of_imx_are_cropped() {
    let source = "color=black:s=720x576:d=0.08,pad=720:608:0:32:white";
    let options = "-c:v mpeg2video -pix_fmt yuv422p -g 1 -flags +ildct+low_delay -top 1 -dc 10 \
        -intra_vlc 1 -non_linear_quant 1 -qmax 28 -b:v 30M -minrate 30M -maxrate 30M \
        -bufsize 1200000 -rc_init_occupancy 1200000 -aspect 16:9 -f mxf_d10";
    let video = Video::new("a.mxf", source, options);
    let probe = video.probe();
    assert_eq!(probe.video.display.to_string(), "1024x576");
    let [rendition, ..] = video.playback(&probe);
    check_grid(&rendition, "crop=iw:8:0:0", &[&[0]]);
}

#[test]
fn mxf_keeps_square_pixels_if_the_width_is_not_a_multiple_of_16() {
    let cases = [
        ("66x50", "-c:v mpeg2video"),
        ("854x480", "-c:v mpeg2video"),
        ("360x640", "-c:v libx264 -preset ultrafast"),
    ];
    for (size, codec) in first_or_all(1, cases) {
        let video = Video::new("a.mxf", &format!("color=s={size}:d=0.08"), codec)
            .probe()
            .video;
        assert_eq!(video.display.to_string(), size);
        assert_eq!(video.pixel_aspect, (1, 1), "{size}");
    }
}

#[test]
fn burned_in_text_is_inside_the_crop() {
    let video = Video::new("a.mov", "color=black:s=320x180:d=0.08", H264);
    let video = video.with_box(
        b"clap",
        &[320, 1, 100, 1, 0, 1, 0, 1].map(u32::to_be_bytes).concat(),
    );
    let mut preset = prores_proxy();
    (preset.burn_in.name, preset.burn_in.timecode) = (true, true);
    let proxy = video.proxy(&video.probe(), &preset);
    let input = ["-i", proxy.to_str().unwrap()];
    // FFmpeg 7.1 applies the crop, which the padding undoes.
    let frame = ffmpeg(
        &input,
        "-frames:v 1 -vf pad=320:180:0:(oh-ih)/2 -pix_fmt gray -f rawvideo",
        Path::new("-"),
    );
    let is_lit = |band: &[u8]| band.iter().any(|pixel| *pixel > 60);
    let bands = frame.chunks(320 * 20).enumerate();
    let lit: Vec<usize> = bands
        .filter_map(|(band, it)| is_lit(it).then_some(band))
        .collect();
    // The crop leaves bands 2 to 6.
    assert_eq!(lit, [2, 6]);
}

#[test]
fn a_burned_in_timecode_runs_on_in_held_frames() {
    let source = "color=gray:s=320x180:d=0.2[out0];sine=d=1:r=48000[out1]";
    let uneven = "-vf setpts=PTS+gt(N\\,2)*0.013/TB -vsync passthrough -enc_time_base 1/1000";
    let cases = [("a.mov", ""), ("a.mkv", ""), ("uneven.mkv", uneven)];
    for (name, options) in first_or_all(1, cases) {
        let video = Video::new(name, source, &format!("{H264} {options} -c:a pcm_s16le"));
        let probe = video.probe();
        assert!(probe.video.held_frames > 0, "{name}");
        let mut preset = prores_proxy();
        preset.burn_in.timecode = true;
        let proxy = video.proxy(&probe, &preset);
        let input = ["-i", proxy.to_str().unwrap()];
        let frames = ffmpeg(&input, "-pix_fmt gray -f rawvideo", Path::new("-"));
        let distinct: std::collections::BTreeSet<_> = frames.chunks(320 * 180).collect();
        assert_eq!(distinct.len() as u64, probe.video.frames, "{name}");
    }
}
