//! Tests image sequences, from the frames' files to the rendered pixels.

pub(crate) mod shot;

use std::io::Cursor;
use std::path::Path;
use std::process::Command;

use exr::prelude::{Image, SpecificChannels, WritableImage as _};
use image::{DynamicImage, ImageBuffer, ImageFormat, Rgb, RgbImage, Rgba};
use protocol::media::{FrameRange, Resolution};
use protocol::preset::Preset;
use protocol::sequence::colour::ColourSpace;
use protocol::sequence::{Format, FrameNumber};
use protocol::subclip::Mode;
use protocol::worker::Task;

use self::shot::{Shot, colours, colours_at};
use crate::acceptance::proxy;
use crate::render::{ladder, probe, rendered, stills};
use crate::subclips::cut;

fn encoded(image: impl Into<DynamicImage>, format: ImageFormat) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    image.into().write_to(&mut file, format).expect("encodable");
    file.into_inner()
}

fn png(width: u32, height: u32, colour: [u8; 3]) -> Vec<u8> {
    let image = RgbImage::from_pixel(width, height, Rgb(colour));
    encoded(image, ImageFormat::Png)
}

fn exr(size: (usize, usize), pixel_aspect: f32, [red, green, blue]: [f32; 3]) -> Vec<u8> {
    let mut image = Image::from_channels(size, SpecificChannels::rgb(|_| (red, green, blue)));
    image.attributes.pixel_aspect = pixel_aspect;
    let mut file = Cursor::new(Vec::new());
    image.write().to_buffered(&mut file).expect("encodable");
    file.into_inner()
}

/// A frame whose grey level is six times its distance from frame 1000.
fn numbered(number: FrameNumber) -> (FrameNumber, Vec<u8>) {
    let level = u8::try_from((number - 1000) * 6).expect("a short shot");
    (number, png(256, 128, [level; 3]))
}

/// The numbers of the [`numbered`] frames in a video.
fn numbers(path: &Path) -> Vec<FrameNumber> {
    let number = |colour: [u8; 3]| 1000 + (FrameNumber::from(colour[1]) + 3) / 6;
    colours(path).into_iter().map(number).collect()
}

#[track_caller]
fn assert_close(found: [u8; 3], expected: [u8; 3]) {
    let is_close = (0..3).all(|at| found[at].abs_diff(expected[at]) <= 1);
    assert!(is_close, "{found:?} instead of {expected:?}");
}

#[test]
fn gaps_and_bad_frames_hold_a_neighbour_in_every_piece() {
    let mut cut_off = numbered(1020).1;
    cut_off.truncate(100);
    let good = [1003, 1004, 1010, 1030, 1036].map(numbered);
    let bad = [
        (1001, b"text".to_vec()),
        (1020, cut_off),
        (1031, Vec::new()),
    ];
    let shot = Shot::new(good.into_iter().chain(bad));
    let mut probe = shot.probe();
    let sequence = probe.sequence().unwrap();
    assert_eq!((sequence.first, sequence.header.number), (1001, 1003));
    assert_eq!(probe.video.frames, 36);

    let runs = [(1003, 3), (1004, 6), (1010, 20), (1030, 6), (1036, 1)];
    let expected = runs.map(|(number, count)| vec![number; count]).concat();
    let (whole, manifest) = shot.piece(&probe, 0, 36);
    assert_eq!(numbers(&whole), expected);
    let reasons = ["not an OpenEXR", "incomplete", "deleted"];
    assert_eq!(manifest.bad_frames.len(), reasons.len());
    for ((bad, number), reason) in manifest
        .bad_frames
        .iter()
        .zip([1001, 1020, 1031])
        .zip(reasons)
    {
        assert_eq!(bad.filename, format!("sh010.{number}.exr"));
        assert!(
            bad.number == number && bad.reason.contains(reason),
            "{bad:?}"
        );
    }

    // A piece reads each of its frames once, and goes back only as far as the frame that it holds.
    shot.reads.lock().clear();
    let (piece, manifest) = shot.piece(&probe, 24, 36);
    assert_eq!(numbers(&piece), expected[24..]);
    assert_eq!(manifest.bad_frames.len(), 1);
    let mut reads = shot.reads.lock().clone();
    reads.sort_unstable();
    assert_eq!(reads, [1010, 1020, 1030, 1036]);

    // The expected range can start long before the first file.
    probe.found.sequence.as_mut().unwrap().first = 900;
    assert_eq!(numbers(&shot.piece(&probe, 24, 36).0), [1003; 12]);
}

#[test]
fn an_inspected_frame_has_the_colours_and_the_shape_of_playback() {
    let file = exr((64, 48), 2.0, [0.18, 0.5, 0.02]);
    let shot = Shot::new([(1, file), (2, b"text".to_vec())]);
    let mut probe = shot.probe();
    let transform = &mut probe.found.sequence.as_mut().unwrap().transform;
    transform.view = protocol::sequence::colour::View::Aces2;
    let inspect = |number: FrameNumber, exposure_millistops: i16| {
        let output = tempfile::tempdir().unwrap();
        let task = Task::Inspect(Box::new(protocol::worker::InspectTask {
            probe: probe.clone(),
            number,
            layer: None,
            channel: None,
            exposure_millistops,
        }));
        let result = crate::render::render(&shot.input, output.path(), task);
        let image = image::open(output.path().join("frame.png"));
        result.map(|_| image.unwrap().into_rgb8())
    };
    let image = inspect(1, 0).unwrap();
    assert_eq!(image.dimensions(), (128, 48));
    let (shown, played) = (image[(64, 24)].0, colours(&shot.piece(&probe, 0, 1).0)[0]);
    let is_close = (0..3).all(|at| shown[at].abs_diff(played[at]) <= 3);
    assert!(is_close, "{shown:?} instead of {played:?}");
    assert!(inspect(1, 1500).unwrap()[(64, 24)][1] > shown[1] + 20);
    // Playback would hold frame 1 instead.
    assert!(inspect(2, 0).unwrap_err().starts_with("undecodable"));
}

#[test]
fn colours_reach_the_rendition_with_srgb_tags() {
    let deep = ImageBuffer::from_pixel(64, 48, Rgba([65_535_u16, 32_896, 0, 32_896]));
    let float = ImageBuffer::from_pixel(64, 48, Rgb([0.18_f32, 0.5, 0.02]));
    let grey = RgbImage::from_pixel(64, 48, Rgb([128; 3]));
    let (linear, srgb) = (ColourSpace::LinearRec709, ColourSpace::Srgb);
    for (file, format, space, expected) in [
        (exr((64, 48), 1.0, [0.18; 3]), Format::Exr, linear, [118; 3]),
        (png(65, 47, [200, 30, 60]), Format::Png, srgb, [200, 30, 60]),
        (
            encoded(deep, ImageFormat::Png),
            Format::Png,
            srgb,
            [128, 64, 0],
        ),
        (
            encoded(float, ImageFormat::Tiff),
            Format::Tiff,
            linear,
            [118, 188, 39],
        ),
        (
            encoded(grey, ImageFormat::Jpeg),
            Format::Jpeg,
            srgb,
            [128; 3],
        ),
    ] {
        let shot = Shot::new([(1, file)]);
        let probe = shot.probe();
        let header = &probe.sequence().unwrap().header;
        assert_eq!(
            (header.format, header.assumed_colour_space),
            (format, space)
        );
        let (path, _) = shot.piece(&probe, 0, 1);
        assert_close(colours(&path)[0], expected);
        let entries = "stream=color_range,color_space,color_transfer,color_primaries";
        let mut ffprobe = Command::new("ffprobe");
        ffprobe.args(["-v", "error", "-of", "csv=p=0", "-show_entries", entries]);
        let tags = String::from_utf8(ffprobe.arg(&path).output().unwrap().stdout).unwrap();
        assert_eq!(tags.trim(), "tv,bt709,iec61966-2-1,bt709");
    }
}

#[test]
fn the_settings_choose_the_colour_space_and_the_layer() {
    let shot = Shot::new([(1, png(64, 48, [46; 3])), (2, exr((64, 48), 1.0, [1.0; 3]))]);
    let mut probe = shot.probe();
    let sequence = probe.found.sequence.as_mut().unwrap();
    sequence.transform.space = ColourSpace::LinearRec709;
    sequence.layer = Some("diffuse".to_owned());
    let (path, manifest) = shot.piece(&probe, 0, 2);
    assert_close(colours(&path)[1], [118; 3]);
    let reason = &manifest.bad_frames[0].reason;
    assert_eq!(reason, "The file has no layer named \"diffuse\".");
}

#[test]
fn frames_of_another_shape_get_black_bars() {
    let white = [1.0; 3];
    let shot = Shot::new([
        (1, exr((30, 30), 1.0, white)),
        (2, exr((64, 64), 2.0, white)),
        (3, exr((64, 64), 2.0, white)),
    ]);
    let mut probe = shot.probe();
    let header = &mut probe.found.sequence.as_mut().unwrap().header;
    assert_eq!(header.odd_frames.as_ref().unwrap()[0].number, 1);
    // A frame without the shot's default layer shows its own.
    header.layers = vec!["Ci".to_owned()];
    let (width, height) = (128, 64);
    assert_eq!(probe.video.display, Resolution { width, height });
    let (path, _) = shot.piece(&probe, 0, 2);
    let is_lit = |x| {
        colours_at(&path, x, "0.5")
            .into_iter()
            .map(|it| it[1] > 128)
    };
    assert!(is_lit("0.2").eq([false, true]) && is_lit("0.3").eq([true, true]));
}

#[test]
fn posters_subclips_and_proxies_show_the_right_frames() {
    let shot = Shot::new((1001..=1030).map(numbered));
    let probe = shot.probe();
    let output = tempfile::tempdir().unwrap();
    let manifest = rendered(&shot.input, output.path(), &stills(&probe)).unwrap();
    assert_eq!(manifest.stills.len(), 6);

    for mode in [Mode::Smart, Mode::Encode] {
        shot.reads.lock().clear();
        let (start, end) = (17, 22);
        let (_folder, path) = cut(&shot.input, &probe, FrameRange { start, end }, mode).unwrap();
        assert_eq!(numbers(&path), (1018..=1022).collect::<Vec<_>>());
        assert_eq!(shot.reads.lock().len(), 5);
    }
    for preset in Preset::built_in() {
        let (_folder, path, _) = proxy(&shot.input, &probe, &preset).unwrap();
        assert_eq!(
            numbers(&path),
            (1001..=1030).collect::<Vec<_>>(),
            "{}",
            preset.name
        );
    }
}

#[test]
fn a_piece_of_a_stringout_shows_the_right_frames() {
    let shot = Shot::new([1001, 1002, 1004, 1005].map(numbered));
    let probe = shot.probe();
    // The second item starts on the missing frame, and must not show the one before it.
    for (item, expected) in [(1..4, [1002, 1002, 1004]), (2..5, [1004, 1004, 1005])] {
        let task =
            crate::stringouts::piece(&probe, item, probe.video.display, probe.video.frame_rate);
        let result = crate::stringouts::Rendered::piece(&shot.input, &task);

        let found = colours(&result.file);
        assert_eq!(found.len(), expected.len());
        for (found, number) in found.into_iter().zip(expected) {
            // The BT.709 levels that have the light of the sRGB levels 12, 24 and 30.
            let level = match number {
                1002 => 25,
                1004 => 36,
                _ => 42,
            };
            assert_close(found, [level; 3]);
        }
    }
}

#[test]
fn a_file_reports_only_the_missing_frames_that_it_holds() {
    let with_gap = Shot::new([1001, 1002, 1004, 1005].map(numbered));
    let on_twos = Shot::new((1001..=1021).step_by(2).map(numbered));

    for (shot, item, expected) in [
        (&with_gap, 0..2, vec![]),
        (&with_gap, 1..4, vec![1003]),
        (&on_twos, 1..4, vec![]),
    ] {
        let probe = shot.probe();
        let piece =
            crate::stringouts::piece(&probe, item, probe.video.display, probe.video.frame_rate);
        let output = tempfile::tempdir().unwrap();
        let task = Task::StringoutPiece(Box::new(piece));
        let manifest = rendered(&shot.input, output.path(), &task).unwrap();

        let reported: Vec<FrameNumber> = manifest
            .bad_frames
            .iter()
            .map(|frame| frame.number)
            .collect();
        assert_eq!(reported, expected);
    }
}

#[test]
fn a_review_file_has_the_frames_and_colours_of_the_renditions() {
    let red = (1005, png(256, 128, [200, 30, 60]));
    let shot = Shot::new([1001, 1002, 1004].map(numbered).into_iter().chain([red]));
    let probe = shot.probe();
    let [_, review] = Preset::built_in_review();
    let (_folder, path, made) = proxy(&shot.input, &probe, &review).unwrap();
    let shown = colours(&path);
    assert_eq!(shown.len(), 6);
    let expected = [[6; 3], [12; 3], [12; 3], [24; 3], [200, 30, 60]];
    for (shown, expected) in shown[1..].iter().zip(expected) {
        assert_close(*shown, expected);
    }
    assert_eq!(made.facts.video.colour.transfer, 13);
}

#[test]
fn without_a_readable_frame_the_probe_fails() {
    let shot = Shot::new([(1, b"text".to_vec())]);
    assert_eq!(probe(&shot.input).unwrap_err(), "undecodable: ");
}

#[test]
fn bad_frames_become_black_but_deleted_ones_do_not() {
    let probe = Shot::new([numbered(1001)]).probe();
    let damaged = Shot::new([(1001, b"text".to_vec())]);
    assert_close(colours(&damaged.piece(&probe, 0, 1).0)[0], [0; 3]);

    let deleted = Shot::new([(1001, Vec::new())]);
    let task = Task::Ladder(ladder(&probe, FrameRange { start: 0, end: 1 }));
    let output = tempfile::tempdir().unwrap();
    let result = rendered(&deleted.input, output.path(), &task);
    assert_eq!(result.unwrap_err(), "undecodable: ");
}
