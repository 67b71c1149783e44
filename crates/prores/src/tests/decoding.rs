//! Tests half-size decoding, bands, and the pixels that verification returns.

use super::*;

#[test]
fn half_size_matches_the_scaled_source() {
    for profile in [Profile::Lt, Profile::P4444] {
        // The waves are smooth, so scaling only averages each 2x2 pixels.
        let mean: Pattern = |plane, x, y| {
            let corners = [(0, 0), (0, 1), (1, 0), (1, 1)];
            corners
                .map(|(dx, dy)| waves(plane, 2 * x + dx, 2 * y + dy) / 4.0)
                .iter()
                .sum()
        };
        let expected = Image::new(format(profile, 118, 38), mean);
        let frame = Image::new(format(profile, 236, 76), waves).encode();

        for (found, plane) in decode(&frame, Size::Half)
            .unwrap()
            .iter()
            .zip(&expected.planes)
        {
            // A luma shift of half a source pixel would give 28 dB.
            let psnr = psnr(found, plane, expected.format.depth);
            assert!(psnr > 42.0, "{profile:?}: {psnr}");
        }
    }
}

#[test]
fn the_output_depends_on_neither_the_bands_nor_the_processor() {
    // The largest frame has more slices than a batch.
    for (width, height) in [(1, 1), (17, 33), (131, 47), (235, 150)] {
        for (profile, scan, size) in [
            (Profile::Lt, SCANS[0], Size::Half),
            (Profile::P4444, SCANS[0], Size::Half),
            (Profile::Hq, SCANS[2], Size::Full),
        ] {
            let format = Format {
                scan,
                ..format(profile, width, height)
            };
            let bytes = Image::new(format, grain).encode();
            let expected = decode(&bytes, size).unwrap();

            let mut frame = Frame::parse(&bytes).unwrap();
            for (simd, count) in instruction_sets().into_iter().zip([3, 100, 0, 2]) {
                frame.simd = simd;
                assert!(
                    decode_with(&frame, size, count).unwrap() == expected,
                    "{format:?} {simd:?}"
                );
            }
        }
    }
}

#[test]
fn fields_and_fine_detail_need_the_full_size() {
    let zone_plate: Pattern =
        |_, x, y| 0.5 + 0.4 * (f32::from(x).hypot(y.into()).powi(2) / 300.0).sin();
    let smallest = |scan, pattern| {
        let bytes = Image::new(
            Format {
                scan,
                ..format(Profile::Hq, 512, 320)
            },
            pattern,
        )
        .encode();
        Frame::parse(&bytes).unwrap().smallest_size()
    };

    assert_eq!(smallest(Scan::Progressive, grain), Size::Half);
    assert_eq!(smallest(Scan::Progressive, zone_plate), Size::Full);
    assert_eq!(smallest(Scan::TopFieldFirst, grain), Size::Full);
}

#[test]
fn verification_returns_the_pixels_of_a_full_decode() {
    let (columns, lines) = ([0, 7, 7, 8, 127, 128, 234], [0, 1, 15, 16, 31, 32, 33, 74]);

    for scan in SCANS {
        let bytes = Image::new(
            Format {
                scan,
                ..format(Profile::Hq, 235, 75)
            },
            grain,
        )
        .encode();
        let [luma, ..] = decode(&bytes, Size::Full).unwrap();
        let found = Frame::parse(&bytes)
            .unwrap()
            .verify(&columns, &lines)
            .unwrap();

        let expected = lines.map(|y| columns.map(|x| luma[y * 235 + x])).concat();
        assert_eq!(found.len(), expected.len());
        for (found, expected) in found.into_iter().zip(expected) {
            assert!((u16::from(found) * 4).abs_diff(expected) <= 2, "{scan:?}");
        }
    }
}

#[test]
fn omitted_matrices_have_their_defaults() {
    let original = Image::new(format(Profile::Lt, 48, 32), waves).encode();
    let with = |flags: u8, matrices: &[[u8; 64]]| {
        let mut bytes = [
            &original[..MATRICES],
            &matrices.concat(),
            &original[PICTURE..],
        ]
        .concat();
        bytes[9] = u8::try_from(20 + matrices.len() * 64).unwrap();
        bytes[MATRICES - 1] = flags;
        decode(&bytes, Size::Half).unwrap()
    };
    let (default, custom) = ([4; 64], [3; 64]);

    assert_eq!(with(0b00, &[]), with(0b11, &[default, default]));
    assert_eq!(with(0b10, &[custom]), with(0b11, &[custom, custom]));
    assert_eq!(with(0b01, &[custom]), with(0b11, &[default, custom]));
    let (mixed, plain) = (with(0b01, &[custom]), with(0b00, &[]));
    assert!(mixed[0] == plain[0] && mixed[1] != plain[1]);
}

#[test]
fn other_variants_are_unsupported() {
    let fields = Format {
        scan: Scan::TopFieldFirst,
        ..format(Profile::Lt, 32, 32)
    };
    let mut bytes = Image::new(fields, waves).encode();
    assert!(matches!(
        decode(&bytes, Size::Half),
        Err(Error::Unsupported(_))
    ));

    bytes[4..8].copy_from_slice(b"prrf");
    assert_eq!(decode(&bytes, Size::Full), Err(Error::Unsupported("RAW")));
}

#[test]
fn small_targets_are_refused() {
    let bytes = Image::new(format(Profile::Lt, 32, 32), waves).encode();
    let frame = Frame::parse(&bytes).unwrap();

    for (length, stride, fits) in [(512, 32, true), (511, 32, false), (512, 31, false)] {
        let mut planes = [(); 3].map(|()| vec![0; length]);
        let targets = planes.each_mut().map(|bytes| Target { bytes, stride });
        assert_eq!(frame.bands(Size::Half, targets, 1).is_ok(), fits);
    }
}
