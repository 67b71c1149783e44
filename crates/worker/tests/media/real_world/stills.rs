//! Tests still images and animations, from the file to the rendered pixels.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use image::codecs::gif::GifEncoder;
use image::codecs::jpeg::JpegEncoder;
use image::codecs::png::PngEncoder;
use image::codecs::webp::WebPEncoder;
use image::{Delay, DynamicImage, Frame, ImageBuffer, ImageEncoder, Rgb, RgbImage, Rgba};
use moxcms::ColorProfile;
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, poster};
use protocol::preset::Preset;
use protocol::subclip::Mode;
use protocol::worker::{StillsTask, Task};
use tempfile::TempDir;
use testkit_base::samples;

use crate::acceptance::proxy;
use crate::audio_files::made;
use crate::first_or_all;
use crate::render::{joined, ladder, probe, rendered};
use crate::subclips::cut;
use crate::subclips::offered;

const RED: [u8; 3] = [200, 30, 30];
const GREEN: [u8; 3] = [30, 180, 60];
const BLUE: [u8; 3] = [40, 50, 210];
const GREY: [u8; 3] = [128, 128, 128];

/// The colours at the centres of a frame's quarters, in reading order.
type Quarters = [[u8; 3]; 4];
const QUARTERS: Quarters = [RED, GREEN, BLUE, GREY];

fn folder() -> TempDir {
    gst::init().expect("GStreamer is installed");
    tempfile::tempdir().expect("a temporary folder")
}

fn write(folder: &TempDir, name: &str, bytes: &[u8]) -> PathBuf {
    let path = folder.path().join(name);
    fs::write(&path, bytes).expect("writable");
    path
}

fn quartered(width: u32, height: u32) -> DynamicImage {
    let quarter = |x, y| usize::from(x >= width / 2) + 2 * usize::from(y >= height / 2);
    RgbImage::from_fn(width, height, |x, y| Rgb(QUARTERS[quarter(x, y)])).into()
}

/// Encodes `image` with the EXIF data and the ICC profile, unless they are empty.
fn encoded(extension: &str, image: &DynamicImage, exif: &[u8], profile: &[u8]) -> Vec<u8> {
    fn run(mut encoder: impl ImageEncoder, image: &DynamicImage, exif: &[u8], profile: &[u8]) {
        if !exif.is_empty() {
            encoder.set_exif_metadata(exif.to_vec()).expect("supported");
        }
        if !profile.is_empty() {
            encoder
                .set_icc_profile(profile.to_vec())
                .expect("supported");
        }
        image.write_with_encoder(encoder).expect("encodable");
    }
    let mut bytes = Vec::new();
    let out = &mut bytes;
    match extension {
        "jpg" => run(JpegEncoder::new_with_quality(out, 95), image, exif, profile),
        "png" => run(PngEncoder::new(out), image, exif, profile),
        _ => run(WebPEncoder::new_lossless(out), image, exif, profile),
    }
    bytes
}

/// A big-endian TIFF file or EXIF block. `data` starts at offset 8, and the directories follow it.
/// Each entry is a tag, a type, a count, and a value or offset.
fn tiff(data: &[u8], pages: &[&[(u16, u16, u32, u32)]]) -> Vec<u8> {
    let offset = |length: usize| u32::try_from(length).expect("small").to_be_bytes();
    let mut bytes = [&b"MM\0\x2a"[..], &offset(8 + data.len()), data].concat();
    for (number, entries) in (1..).zip(pages) {
        bytes.extend(&offset(entries.len())[2..]);
        for &(tag, kind, count, value) in *entries {
            let shift = if (kind, count) == (3, 1) { 16 } else { 0 };
            bytes.extend([tag, kind].into_iter().flat_map(u16::to_be_bytes));
            bytes.extend(
                [count, value << shift]
                    .into_iter()
                    .flat_map(u32::to_be_bytes),
            );
        }
        let is_last = number == pages.len();
        bytes.extend(offset(if is_last { 0 } else { bytes.len() + 4 }));
    }
    bytes
}

/// A TIFF file in which each page has 16x16 pixels with the samples `pixel`.
fn plain_tiff(pixel: &[u8], pages: usize, more: &[(u16, u16, u32, u32)]) -> Vec<u8> {
    let samples = u32::try_from(pixel.len()).expect("small");
    let mut entries = vec![
        (256, 3, 1, 16),
        (257, 3, 1, 16),
        (258, 3, 1, 8),
        (273, 4, 1, 8),
        (277, 3, 1, samples),
        (279, 4, 1, 256 * samples),
    ];
    entries.extend(more);
    entries.sort_unstable();
    tiff(&pixel.repeat(256), &vec![&entries[..]; pages])
}

/// Decodes every frame of a file with ffmpeg.
fn quarters(path: &Path) -> Vec<Quarters> {
    let filter = "scale=8:8:flags=area+accurate_rnd+full_chroma_int,format=rgb24";
    let output = Command::new("ffmpeg")
        .args(["-v", "error", "-nostdin", "-i"])
        .arg(path)
        .args(["-vf", &format!("format=yuv444p,{filter}")])
        .args(["-fps_mode", "passthrough", "-f", "rawvideo", "-"])
        .output()
        .expect("ffmpeg is installed");
    let frames = output.stdout.as_chunks::<3>().0.chunks(64);
    frames.map(|it| [it[9], it[14], it[49], it[54]]).collect()
}

#[track_caller]
fn assert_colours(found: &[Quarters], expected: &[Quarters], what: &Path) {
    let samples = |frames: &[Quarters]| frames.as_flattened().as_flattened().to_vec();
    let mut pairs = samples(found).into_iter().zip(samples(expected));
    assert!(
        found.len() == expected.len() && pairs.all(|(one, other)| one.abs_diff(other) <= 6),
        "{}: {found:?} instead of {expected:?}",
        what.display()
    );
}

/// Probes a file, and checks the frames of its top rendition.
#[track_caller]
fn check(input: &Path, expected: &[Quarters]) -> Probe {
    let source = probe(input).unwrap_or_else(|error| panic!("{}: {error}", input.display()));
    media::verify::facts(&source).expect("plausible");
    assert!(source.is_image_file());
    let (start, end) = (0, source.video.frames);
    let task = Task::Ladder(ladder(&source, FrameRange { start, end }));
    let output = folder();
    let manifest = rendered(input, output.path(), &task);
    let manifest = manifest.unwrap_or_else(|error| panic!("{}: {error}", input.display()));
    let found = quarters(&joined(output.path(), &manifest.tracks[0]));
    assert_colours(&found, expected, input);
    source
}

/// The message with which a file is refused.
fn refusal(filename: &str, bytes: &[u8]) -> String {
    let folder = folder();
    let result = worker::jobs::probe::run(&samples::probe_request(
        &write(&folder, "original", bytes),
        filename,
    ));
    result.expect_err("refused").message
}

#[track_caller]
fn assert_warns(source: &Probe, text: &str) {
    let warnings = &source.warnings;
    assert!(
        matches!(&warnings[..], [only] if only.contains(text)),
        "{warnings:?}"
    );
}

#[test]
fn every_sample_format_has_the_right_colours() {
    let folder = folder();
    let source = write(&folder, "in", &encoded("png", &quartered(66, 50), &[], &[]));
    let palette = "-vf split[a][b];[a]palettegen[p];[b][p]paletteuse";
    let cases = [
        ("a.jpg", "-q:v 1 -pix_fmt yuvj420p"),
        ("48.png", "-pix_fmt rgb48be"),
        ("palette.tiff", palette),
        ("a.webp", "-lossless 1 -pix_fmt bgra"),
        ("palette.png", palette),
        ("lzw.tiff", "-pix_fmt rgb24 -compression_algo lzw"),
        ("48.tiff", "-pix_fmt rgb48le"),
        ("a.gif", palette),
    ];
    for (name, options) in first_or_all(4, cases) {
        let options = format!("-i {} {options}", source.display());
        let found = check(&made(folder.path(), name, &options), &[QUARTERS]);
        assert!(found.is_still() && found.notices.is_empty(), "{found:?}");
        assert_eq!(found.video.duration_ns, 1_000_000_000);
    }
    for (name, format) in [("grey.png", "gray16be"), ("grey.tiff", "gray")] {
        let options = format!(
            "-i {} -vf crop=32:24:34:26 -pix_fmt {format}",
            source.display()
        );
        check(&made(folder.path(), name, &options), &[[GREY; 4]]);
    }
    let ycbcr = plain_tiff(&[81, 99, 213], 1, &[(262, 3, 1, 6)]);
    check(&write(&folder, "ycbcr.tiff", &ycbcr), &[[RED; 4]]);
    let cmyk = plain_tiff(&[55, 225, 225, 0], 1, &[(262, 3, 1, 5)]);
    let cmyk = check(&write(&folder, "cmyk.tiff", &cmyk), &[[RED; 4]]);
    assert_warns(&cmyk, "CMYK");
    let pages = plain_tiff(&RED, 2, &[(262, 3, 1, 2)]);
    let pages = check(&write(&folder, "pages.tiff", &pages), &[[RED; 4]]);
    assert_warns(&pages, "several pages");
}

#[test]
fn exif_orientation_is_applied() {
    let folder = folder();
    let cases = [
        ("jpg", 6, [BLUE, RED, GREY, GREEN], "48x64"),
        ("jpg", 2, [GREEN, RED, GREY, BLUE], "64x48"),
        ("png", 8, [GREEN, GREY, RED, BLUE], "48x64"),
        ("webp", 5, [RED, BLUE, GREEN, GREY], "48x64"),
    ];
    for (extension, code, expected, size) in first_or_all(1, cases) {
        let exif = tiff(&[], &[&[(274, 3, 1, code)]]);
        let bytes = encoded(extension, &quartered(64, 48), &exif, &[]);
        let found = check(&write(&folder, extension, &bytes), &[expected]);
        assert_eq!(found.video.display.to_string(), size);
    }
}

#[test]
fn the_date_and_camera_are_read_from_exif() {
    let texts = b"SONY\0ILCE-1\x002024:01:31 08:15:00\0+09:00\0\0";
    let exif_ifd = tiff(texts, &[&[(36_867, 2, 20, 20), (36_881, 2, 7, 40)]]);
    let entries = [(271, 2, 5, 8), (272, 2, 7, 13), (34_665, 4, 1, 48)];
    let exif = tiff(&exif_ifd[8..], &[&entries]);
    let bytes = encoded("jpg", &quartered(16, 16), &exif, &[]);
    let found = probe(&write(&folder(), "a.jpg", &bytes)).expect("readable");
    let recording = &found.found.recording;
    assert_eq!(recording.camera.as_deref(), Some("SONY ILCE-1"));
    assert_eq!(recording.at.as_deref(), Some("2024-01-31T08:15:00+09:00"));
}

#[test]
fn icc_profiles_are_converted_to_srgb() {
    let folder = folder();
    let p3 = ColorProfile::new_display_p3().encode().expect("valid");
    let linear = ColorProfile::new_gray_with_gamma(1.0);
    let linear = linear.encode().expect("valid");
    // In Display P3, this is the pure red of sRGB.
    let red: DynamicImage = RgbImage::from_pixel(32, 32, Rgb([234, 51, 35])).into();
    let deep: DynamicImage = red.to_rgb16().into();
    let grey: DynamicImage = ImageBuffer::from_pixel(32, 32, image::Luma([55_u8])).into();
    for (extension, image, profile, expected) in [
        ("webp", &red, &p3, [255, 0, 0]),
        ("png", &deep, &p3, [255, 0, 0]),
        ("jpg", &grey, &linear, GREY),
    ] {
        let bytes = encoded(extension, image, &[], profile);
        let found = check(&write(&folder, extension, &bytes), &[[expected; 4]]);
        assert!(found.notices.is_empty(), "{:?}", found.notices);
    }
    let bytes = encoded("jpg", &quartered(64, 48), &[], b"not a profile");
    let found = check(&write(&folder, "invalid", &bytes), &[QUARTERS]);
    assert_warns(&found, "ICC profile");
}

#[test]
fn alpha_is_composited_over_black() {
    let folder = folder();
    let pixel = |x, _| Rgba([255_u8, 255, 255, if x < 16 { 0 } else { 128 }]);
    let image: DynamicImage = ImageBuffer::from_fn(32, 32, pixel).into();
    let srgb = ColorProfile::new_srgb().encode().expect("valid");
    for (extension, image, profile) in [
        ("png", image.to_luma_alpha16().into(), &[][..]),
        ("png", image.clone(), &srgb),
        ("webp", image, &[]),
    ] {
        let input = write(
            &folder,
            extension,
            &encoded(extension, &image, &[], profile),
        );
        let found = check(&input, &[[[0; 3], GREY, [0; 3], GREY]]);
        assert_eq!(found.notices, ["Transparent areas are shown over black."]);
    }
    for (kind, level) in [(1, 128), (2, 255)] {
        let tags = [(262, 3, 1, 2), (338, 3, 1, kind)];
        let bytes = plain_tiff(&[level, level, level, 128], 1, &tags);
        check(&write(&folder, "a.tiff", &bytes), &[[GREY; 4]]);
    }
}

#[test]
fn any_size_gets_a_rendition_and_a_large_poster() {
    let folder = folder();
    let cases = [
        (1, 1, "2x2"),
        (33, 17, "32x16"),
        (20_000, 10, "4096x2"),
        (16, 8192, "8x4096"),
    ];
    for (width, height, large) in first_or_all(2, cases) {
        let image = RgbImage::from_pixel(width, height, Rgb(GREEN)).into();
        let input = write(&folder, "a.png", &encoded("png", &image, &[], &[]));
        let source = if width.max(height) < 100 {
            check(&input, &[[GREEN; 4]])
        } else {
            probe(&input).expect("readable")
        };
        let task = Task::Stills(StillsTask {
            widths: poster::extra_class(&source).into_iter().collect(),
            probe: source,
        });
        let output = folder.path().join(large);
        let manifest = rendered(&input, &output, &task).expect("rendered");
        let webp = &manifest.stills[1];
        assert_eq!(webp.resolution.to_string(), large);
        let path = output.join(&webp.object.name);
        assert_colours(&quarters(&path), &[[GREEN; 4]], &path);
    }
}

/// A GIF that shows red, green and blue for these times.
fn gif(delays_ms: [u32; 3]) -> Vec<u8> {
    let mut bytes = Vec::new();
    let frames = [RED, GREEN, BLUE].into_iter().zip(delays_ms);
    let frames = frames.map(|([red, green, blue], ms)| {
        let image = ImageBuffer::from_pixel(256, 144, Rgba([red, green, blue, 255]));
        Frame::from_parts(image, 0, 0, Delay::from_numer_denom_ms(ms, 1))
    });
    GifEncoder::new(&mut bytes)
        .encode_frames(frames)
        .expect("encodable");
    bytes
}

#[test]
fn an_animation_keeps_its_timing_in_renditions_proxies_and_subclips() {
    let folder = folder();
    let input = write(&folder, "a.gif", &gif([0, 300, 10]));
    let expected = [RED, GREEN, GREEN, GREEN, BLUE].map(|colour| [colour; 4]);
    let source = check(&input, &expected);
    assert_eq!(source.video.frame_rate.to_string(), "10");
    assert!(!source.is_still());
    let (_folder, path, _) = proxy(&input, &source, &Preset::built_in()[0]).expect("rendered");
    assert_colours(&quarters(&path), &expected, &path);
    for mode in [Mode::Smart, Mode::Encode] {
        let frames = FrameRange { start: 3, end: 5 };
        let (_folder, path) = cut(&input, &source, frames, mode).expect("rendered");
        assert_colours(&quarters(&path), &expected[3..], &path);
    }
}

#[test]
fn gif_apng_and_webp_animations_show_every_frame() {
    let folder = folder();
    // Only a part of each frame changes, so the encoders write partial frames.
    let mut image = quartered(64, 48).into_rgb8();
    let mut expected = Vec::new();
    for (number, colour) in [RED, BLUE, GREY, GREEN].into_iter().enumerate() {
        image::imageops::replace(&mut image, &RgbImage::from_pixel(32, 24, Rgb(colour)), 0, 0);
        let bytes = encoded("png", &image.clone().into(), &[], &[]);
        write(&folder, &format!("{number}.png"), &bytes);
        expected.push([colour, GREEN, BLUE, GREY]);
    }
    for (name, options) in [
        ("a.gif", "-vf split[a][b];[a]palettegen[p];[b][p]paletteuse"),
        ("a.apng", ""),
        ("a.webp", "-c:v libwebp_anim -lossless 1 -pix_fmt bgra"),
    ] {
        let options = format!("-r 25 -i {}/%d.png {options}", folder.path().display());
        let found = check(&made(folder.path(), name, &options), &expected);
        assert_eq!(found.video.frame_rate.to_string(), "25", "{name}");
        assert!(found.notices.is_empty(), "{:?}", found.notices);
    }
}

#[test]
fn gif_disposal_restores_the_background_or_the_previous_frame() {
    let mut bytes = [b"GIF89a\x20\0\x20\0\x81\0\0", QUARTERS.as_flattened()].concat();
    // Each frame fills one quarter. The last one is transparent.
    for (index, disposal, is_clear) in [(0, 1, 0), (1, 2, 0), (2, 3, 0), (3, 1, 0), (0, 1, 1)] {
        bytes.extend([b'!', 0xf9, 4, disposal << 2 | is_clear, 10, 0, 0, 0]);
        bytes.extend([b',', index % 2 * 16, 0, index / 2 * 16, 0, 16, 0, 16, 0, 0]);
        // Four pixels, each as a clear code and an index of three bits.
        let codes = ((4 | u32::from(index) << 3) * 0x04_1041).to_le_bytes();
        bytes.extend([&[2, 193][..], &codes[..3].repeat(64), &[5, 0]].concat());
    }
    let black = [0; 3];
    let expected = [
        [RED, black, black, black],
        [RED, GREEN, black, black],
        [RED, black, BLUE, black],
        [RED, black, black, GREY],
        [RED, black, black, GREY],
    ];
    check(&write(&folder(), "a.gif", &bytes), &expected);
}

#[test]
fn a_truncated_file_has_a_warning_or_is_refused_as_incomplete() {
    let folder = folder();
    let bytes = gif([100; 3]);
    let input = write(&folder, "a.gif", &bytes[..bytes.len() - 20]);
    assert_warns(&check(&input, &[[RED; 4], [GREEN; 4]]), "end of the file");
    let bytes = encoded("jpg", &quartered(64, 48), &[], &[]);
    let input = write(&folder, "a.jpg", &bytes[..bytes.len() - 20]);
    assert_warns(&probe(&input).expect("readable"), "end of the file");
    for bytes in [
        encoded("png", &quartered(64, 48), &[], &[]),
        encoded("webp", &quartered(64, 48), &[], &[]),
        plain_tiff(&RED, 1, &[(262, 3, 1, 2)]),
    ] {
        let error = refusal("half", &bytes[..bytes.len() / 2]);
        assert!(error.contains("This image is incomplete"), "{error}");
    }
}

#[test]
fn other_images_are_refused_with_the_reason() {
    let folder = folder();
    let rgb = (262, 3, 1, 2);
    let mut huge = encoded("jpg", &quartered(16, 16), &[], &[]);
    let header = huge.windows(2).position(|it| it == [0xff, 0xc0]);
    huge[header.expect("a frame header") + 5..][..4].fill(0xf0);
    for (bytes, reason) in [
        (b"\0\0\0\x18ftypheic\0\0\0\0mif1heic".to_vec(), "HEIC"),
        (b"\0\0\0\x18ftypavif\0\0\0\0mif1avif".to_vec(), "AVIF"),
        (b"8BPS\0\x01".to_vec(), "PSD"),
        (b"\x76\x2f\x31\x01\x02\0\0\0".to_vec(), "OpenEXR"),
        (
            plain_tiff(&RED, 1, &[rgb, (50_706, 1, 4, 0x0104_0000)]),
            "camera raw",
        ),
        (
            plain_tiff(&RED, 1, &[rgb, (254, 4, 1, 1), (330, 4, 1, 8)]),
            "camera raw",
        ),
        (plain_tiff(&RED, 1, &[(262, 3, 1, 8)]), "Lab colour"),
        (huge, "250 megapixels"),
    ] {
        let error = refusal("image", &bytes);
        assert!(error.contains(reason), "{error}");
    }
    assert!(refusal("a.ARW", &plain_tiff(&RED, 1, &[rgb])).contains("camera raw"));
    let still = write(
        &folder,
        "a.png",
        &encoded("png", &quartered(16, 16), &[], &[]),
    );
    let still = probe(&still).expect("readable");
    let error = offered(Mode::Encode, &still).expect_err("a still");
    assert!(error.contains("still image"), "{error}");
}

#[test]
fn a_photo_with_a_voice_memo_is_shown() {
    let folder = folder();
    let sources = "-f lavfi -i color=red:s=64x48:r=1:d=1 -f lavfi -i sine=d=1";
    let cases = [
        ("jpeg.mov", "-c:v mjpeg -c:a pcm_u8"),
        ("png.mov", "-c:v png -c:a aac"),
        ("mpeg4.mp4", "-c:v mpeg4 -c:a aac"),
    ];
    for (name, codecs) in first_or_all(1, cases) {
        let input = made(folder.path(), name, &format!("{sources} {codecs}"));
        let source = probe(&input).expect("readable");
        let size = source.video.display.to_string();
        assert_eq!((&*size, source.audio.len()), ("64x48", 1), "{name}");
    }
}

#[test]
fn a_photo_lasts_as_long_as_its_voice_memo() {
    let folder = folder();
    let options =
        "-f lavfi -i color=red:s=64x48:r=10:d=0.1 -f lavfi -i sine=d=5 -c:v mjpeg -c:a pcm_u8";
    let source = probe(&made(folder.path(), "a.mov", options)).expect("readable");
    assert_eq!((source.source_frames(), source.video.frames), (1, 50));
}
