//! Tests the encoder's headers, sizes and determinism.

use super::*;

#[test]
fn frames_say_their_size_fields_and_colours() {
    let format = Format {
        scan: Scan::BottomFieldFirst,
        ..format(Profile::Proxy, 50, 34)
    };
    let frame = Image::new(format, waves).encode();

    assert_eq!(
        frame[..4],
        u32::try_from(frame.len()).unwrap().to_be_bytes()
    );
    assert_eq!(frame[10..12], [0, 0]);
    assert_eq!(
        frame[16..26],
        [0, 50, 0, 34, 0b1000_1000, 0x10, 9, 16, 9, 0x40]
    );
    // Each field has 17 lines, so two macroblock rows, each with one slice of four macroblocks.
    assert_eq!(frame[PICTURE + 5..][..3], [0, 2, 3 << 4]);
}

#[test]
fn frames_say_their_alpha_and_aspect_ratio() {
    for (alpha_depth, pixel_aspect, alpha, aspect) in [
        (None, (1, 1), 0, 1),
        (Some(8), (16, 15), 1, 2),
        (Some(10), (64, 45), 2, 3),
        (Some(16), (2, 1), 2, 0),
    ] {
        let format = Format {
            pixel_aspect,
            alpha_depth,
            ..format(Profile::P4444, 40, 32)
        };
        let frame = Image::new(format, waves).encode();

        assert_eq!([frame[11], frame[20] >> 6], [1, 3], "version and chroma");
        assert_eq!([frame[25] & 15, frame[21] >> 4], [alpha, aspect]);
    }
}

#[test]
fn incomplete_frames_and_invalid_formats_are_refused() {
    let valid = Format {
        alpha_depth: Some(10),
        ..format(Profile::P4444, 50, 34)
    };
    let image = Image::new(valid, waves);
    let encodes = |change: fn(&mut Format)| {
        let mut format = valid;
        change(&mut format);
        image.encode_with(&mut Encoder::new(format)).is_some()
    };

    assert!(encodes(|_| ()));
    assert!(!encodes(|format| format.height += 1));
    assert!(!encodes(|format| format.height = 0));
    assert!(!encodes(|format| format.width = 0));
    assert!(!encodes(|format| format.depth = 17));
    assert!(!encodes(|format| format.profile = Profile::Hq));

    let opaque = Image::new(format(Profile::P4444, 50, 34), waves);
    assert_eq!(opaque.encode_with(&mut Encoder::new(valid)), None);
}

#[test]
fn the_bytes_depend_on_neither_the_processor_nor_earlier_frames() {
    for profile in PROFILES {
        let format = format(profile, 235, 75);
        let (image, earlier) = (Image::new(format, grain), Image::new(format, noise));
        let expected = image.encode();

        for simd in instruction_sets() {
            let mut encoder = Encoder::new(format);
            encoder.simd = simd;
            earlier.encode_with(&mut encoder).unwrap();
            assert!(
                image.encode_with(&mut encoder).unwrap() == expected,
                "{profile:?} {simd:?}"
            );
        }
    }
}

#[test]
fn samples_beyond_the_depth_are_clipped() {
    let mut image = Image::new(format(Profile::Hq, 48, 16), |plane, x, y| {
        noise(plane, x, y).round()
    });
    let expected = image.encode();

    for sample in image.planes.iter_mut().flatten() {
        *sample *= 64;
    }
    assert!(image.encode() == expected);
}

#[test]
fn detail_between_the_sampled_slices_stays_within_the_budget() {
    // Of these 192 slices, those on the black squares of a chessboard are sampled.
    let pattern: Pattern = |plane, x, y| {
        let column = if plane == 0 { x / 128 } else { x / 64 };
        let strength = if (column + y / 16) % 2 == 0 { 0.0 } else { 0.5 };
        0.25 + strength * noise(plane, x, y)
    };
    let size = Image::new(format(Profile::Hq, 1024, 384), pattern)
        .encode()
        .len();

    let budget = 1550 * 64 * 24 / 8;
    assert!(size.abs_diff(budget) < budget / 20, "{size} of {budget}");
}

#[test]
fn alpha_does_not_change_the_colour_planes() {
    let opaque = format(Profile::P4444, 256, 64);
    let with_alpha = Format {
        alpha_depth: Some(16),
        ..opaque
    };
    let [opaque, with_alpha] =
        [opaque, with_alpha].map(|format| Image::new(format, grain).encode());

    assert!(decode(&opaque, Size::Full).unwrap() == decode(&with_alpha, Size::Full).unwrap());
    assert!(with_alpha.len() < opaque.len() + 256 * 64 * 18 / 8 + 64);
}
