//! Checks our frames with libavcodec's decoder, and compares them with those of its best encoder.

#![expect(clippy::disallowed_types, reason = "the tests run ffmpeg")]

use std::io::Write;
use std::process::{Command, Stdio};

use super::*;

/// Runs `input` through ffmpeg, and returns its output or its errors.
fn ffmpeg(input: &[u8], input_options: &str, output_options: &str) -> Result<Vec<u8>, String> {
    let arguments = format!("-v error -xerror {input_options} -i - {output_options} -f rawvideo -");
    let mut child = Command::new("ffmpeg")
        .args(arguments.split_whitespace())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("ffmpeg is installed");
    // There is only one frame, so ffmpeg reads all of it before it writes.
    child.stdin.take().unwrap().write_all(input).unwrap();

    let output = child.wait_with_output().unwrap();
    if output.stderr.is_empty() {
        Ok(output.stdout)
    } else {
        Err(String::from_utf8_lossy(&output.stderr).into_owned())
    }
}

/// The planes that libavcodec decodes from a frame in `format`.
fn reference(frame: &[u8], format: &Format) -> Result<Vec<Vec<u16>>, String> {
    // The decoder takes its depth from the container's tag.
    let tag = if format.profile == Profile::P4444 {
        "ap4h"
    } else {
        "apch"
    };
    let options = format!(
        "-f image2pipe -frame_size {} -c:v prores -tag:v {tag}",
        frame.len()
    );
    let mut samples = to_samples(&ffmpeg(frame, &options, "")?).into_iter();

    let count = 3 + usize::from(format.alpha_depth.is_some());
    let size = |plane| usize::from(width(format, plane)) * usize::from(format.height);
    let planes = (0..count).map(|plane| samples.by_ref().take(size(plane)).collect());
    let planes = planes.collect();
    assert_eq!(samples.len(), 0);
    Ok(planes)
}

/// The frame that `prores_ks` makes of a 10-bit `image`.
fn encoded_by_libavcodec(image: &Image, options: &str) -> Vec<u8> {
    let Format {
        profile,
        width,
        height,
        ..
    } = image.format;
    let layout = match (profile, image.planes.len()) {
        (Profile::P4444, 4) => "yuva444",
        (Profile::P4444, _) => "yuv444",
        _ => "yuv422",
    };
    let input = format!("-f rawvideo -s {width}x{height} -pix_fmt {layout}p10le");
    let output = format!("-c:v prores_ks -profile:v {} {options}", profile as u8);
    ffmpeg(&to_bytes(&image.planes.concat()), &input, &output).unwrap()
}

/// Checks that both decoders agree on `frame`, and returns libavcodec's planes.
fn decode_with_both(frame: &[u8], format: &Format) -> Vec<Vec<u16>> {
    let expected = reference(frame, format).unwrap();
    for (found, expected) in decode(frame, Size::Full).unwrap().iter().zip(&expected) {
        let errors = found
            .iter()
            .zip(expected)
            .map(|(one, other)| one.abs_diff(*other));
        assert!(errors.max() <= Some(1), "{format:?}");
    }
    expected
}

fn check_round_trip(format: Format, psnr_min: f64) {
    let image = Image::new(format, waves);
    let planes = decode_with_both(&image.encode(), &format);

    for (found, expected) in planes.iter().zip(&image.planes) {
        let psnr = psnr(found, expected, format.depth);
        assert!(psnr > psnr_min, "{format:?}: {psnr}");
    }
}

#[test]
fn every_profile_and_scan_is_decoded() {
    for (profile, psnr_min) in PROFILES.into_iter().zip([30.0, 41.0, 48.0, 56.0, 59.0]) {
        for scan in SCANS {
            // Each row has slices of 8, 4, 2 and 1 macroblocks, and the last ones are incomplete.
            check_round_trip(
                Format {
                    scan,
                    ..format(profile, 235, 75)
                },
                psnr_min,
            );
        }
    }
}

#[test]
fn tiny_and_odd_sizes_are_decoded() {
    // With 33 lines, the fields differ in their number of macroblock rows.
    for (width, height) in [(1, 1), (2, 3), (17, 33)] {
        for (profile, scan) in [(Profile::Hq, SCANS[2]), (Profile::P4444, SCANS[0])] {
            check_round_trip(
                Format {
                    scan,
                    ..format(profile, width, height)
                },
                50.0,
            );
        }
    }
}

#[test]
fn the_largest_levels_are_decoded() {
    // One block of black and white pixels leaves enough bits for the finest quantiser.
    let pattern: Pattern = |_, x, y| {
        f32::from(if x < 8 && y < 8 {
            (x + y) % 2
        } else {
            x / 8 % 2
        })
    };
    let image = Image::new(format(Profile::Hq, 128, 16), pattern);
    let frame = image.encode();

    assert_eq!(frame[PICTURE + 8 + 2 + 1], 1, "the quantiser");
    // Decoders keep samples four steps away from both ends.
    assert!(
        psnr(
            &decode_with_both(&frame, &image.format)[0],
            &image.planes[0],
            10
        ) > 47.0
    );
}

#[test]
fn alpha_is_lossless() {
    // Runs of every length, small and large steps in both directions, and both extremes.
    let pattern: Pattern = |plane, x, y| match y / 16 {
        0 => f32::from(x / 128),
        1 => f32::from(x.isqrt() * (y % 3)) / 40.0,
        2 => 0.5 + (noise(plane, x, y) - 0.5) / f32::from(1_u16 << (y % 16)),
        _ => noise(plane, x, y),
    };

    for (depth, scan) in [
        (8, SCANS[0]),
        (10, SCANS[1]),
        (12, SCANS[2]),
        (16, SCANS[0]),
    ] {
        let format = Format {
            scan,
            alpha_depth: Some(depth),
            ..format(Profile::P4444, 235, 75)
        };
        let image = Image::new(format, pattern);
        let frame = image.encode();
        assert!(Frame::parse(&frame).unwrap().verify(&[], &[]).is_ok());

        // libavcodec outputs 12 bits.
        let common = depth.min(12);
        let found = reference(&frame, &format).unwrap().remove(3);
        for (found, expected) in found.iter().zip(&image.planes[3]) {
            assert_eq!(
                found >> (12 - common),
                expected >> (depth - common),
                "{depth} bits"
            );
        }
        assert_eq!([found[0], found[234]], [0, 4095]);
    }
}

#[test]
fn quality_and_size_match_those_of_libavcodec() {
    let fine_detail: Pattern =
        |_, x, y| 0.5 + 0.3 * (f32::from(x).hypot(y.into()).powi(2) / 200.0).sin();
    let skin: Pattern =
        |plane, x, y| waves(plane, x / 4, y / 4) + noise(plane, x / 2, y / 2) / 80.0;

    for profile in &PROFILES[2..] {
        for (name, pattern) in [
            ("grain", grain as Pattern),
            ("detail", fine_detail),
            ("skin", skin),
        ] {
            let format = Format {
                depth: 10,
                ..format(*profile, 384, 128)
            };
            let image = Image::new(format, pattern);
            let frames = [image.encode(), encoded_by_libavcodec(&image, "")];

            let [own, theirs] = frames.each_ref().map(|frame| {
                let mut samples = decode(frame, Size::Full).unwrap().concat();
                if *profile == Profile::P4444 {
                    samples = samples.iter().map(|sample| (sample + 2) / 4).collect();
                }
                psnr(&samples, &image.planes.concat(), 10)
            });
            let [size, their_size] = frames.map(|frame| frame.len());
            let case =
                format!("{profile:?} {name}: {own} dB, {size} B; {theirs} dB, {their_size} B");
            println!("{case}");
            assert!(own > theirs - 0.2, "{case}");
            assert!(size.abs_diff(their_size) < their_size / 20, "{case}");
        }
    }
}

#[test]
fn frames_of_libavcodec_are_decoded() {
    for (profile, alpha_depth, options) in [
        (Profile::Proxy, None, "-mbs_per_slice 2"),
        (Profile::Lt, None, "-q:v 64"),
        (Profile::Hq, None, "-flags +ildct"),
        (Profile::P4444, None, "-mbs_per_slice 1"),
        (Profile::P4444, Some(10), ""),
        (Profile::P4444, None, "-profile:v 4444xq"),
        (Profile::Standard, None, "-c:v prores_aw"),
        (Profile::P4444, None, "-c:v prores_aw"),
    ] {
        let format = Format {
            depth: 10,
            alpha_depth,
            ..format(profile, 236, 76)
        };
        decode_with_both(
            &encoded_by_libavcodec(&Image::new(format, grain), options),
            &format,
        );
    }
}

#[test]
fn verification_catches_the_damage_that_libavcodec_reports() {
    let format = format(Profile::Hq, 160, 16);
    let frame = Image::new(format, grain).encode();
    let mut reported = 0;

    for at in (PICTURE..frame.len()).step_by(frame.len() / 16) {
        let mut damaged = frame.clone();
        for (byte, x) in damaged[at..].iter_mut().zip(0..24) {
            *byte = if noise(at, x, 0) < 0.5 { 0 } else { !*byte };
        }

        if let Err(error) = reference(&damaged, &format) {
            let verified = Frame::parse(&damaged).and_then(|frame| frame.verify(&[], &[]));
            assert_eq!(verified, Err(Error::Damaged), "at {at}: {error}");
            reported += 1;
        }
    }
    assert!(reported >= 8, "{reported}");
}
