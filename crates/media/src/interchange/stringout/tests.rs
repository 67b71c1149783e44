//! Tests a string-out with gaps, a repeated item and three frame rates in every format.

use protocol::media::FrameRate;
use testkit_base::samples;

use super::*;
use crate::interchange::read::{self, Purpose};
use crate::interchange::{AudioFile, Location, Recording, Subclip, ale, tests};

/// The source and frames of each item, and its duration at 25 fps.
const ITEMS: [(Option<usize>, u64, u64, u64); 7] = [
    (None, 0, 0, 5),
    (Some(0), 11, 31, 10),
    (Some(1), 0, 20, 20),
    (None, 0, 0, 3),
    (Some(2), 7, 37, 25),
    (Some(0), 11, 31, 10),
    (None, 0, 0, 2),
];

fn range(start: u64, end: u64) -> FrameRange {
    FrameRange { start, end }
}

fn fixture() -> (Stringout, Vec<Source>) {
    let rates = [(50, 1, false), (25, 1, false), (30_000, 1001, true)];
    let mut sources = rates.map(|(num, den, is_drop_frame)| Source {
        filename: format!("{num}.mov"),
        location: Location::Name(format!("{num}.mov")),
        subclips: Vec::new(),
        markers: Vec::new(),
        ..tests::source(num, den, is_drop_frame)
    });
    for (text, start, end) in [("overlaps", 0, 15), ("inside", 21, 22), ("beyond", 31, 40)] {
        sources[0].markers.push(Marker {
            frames: range(start, end),
            colour: protocol::marker::Colour::Red,
            text: text.to_owned(),
            author: String::new(),
            resolved: false,
        });
    }
    let mut items: Vec<FrameRange> = Vec::new();
    for (position, (source, start, end, length)) in ITEMS.into_iter().enumerate() {
        let at = items.last().map_or(0, |last| last.end);
        items.push(range(at, at + length));
        if let Some(source) = source {
            sources[source].subclips.push(Subclip {
                name: "take".to_owned(),
                frames: range(start, end),
                position,
            });
        }
    }
    let format = protocol::stringout::Format {
        size: samples::resolution(1280, 720),
        rate: FrameRate::new(25, 1).unwrap(),
    };
    (Stringout { format, items }, sources.into())
}

fn export(format: Format) -> Document {
    let (stringout, sources) = fixture();
    stringout.write(format, "t", sources).unwrap()
}

/// Checks that `text` contains the `parts` in this order.
#[track_caller]
fn check(text: &str, parts: &[&str]) {
    parts.iter().fold(text, |rest, part| {
        let found = rest.split_once(part);
        found.unwrap_or_else(|| panic!("no {part} in {text}")).1
    });
}

#[test]
fn every_timeline_is_imported_again_with_its_repeated_item() {
    let (_, sources) = fixture();
    for format in Format::ALL.into_iter().filter(|it| !it.is_marker_list()) {
        let mut list = read::parse_for(export(format).text.as_bytes(), Purpose::Stringout).unwrap();
        list.cuts.retain(|cut| !cut.is_marker);
        assert_eq!(list.cuts.len(), 4, "{format:?}");
        let merged = read::parse(export(format).text).unwrap().cuts;
        let subclips = merged.iter().filter(|cut| !cut.is_marker);
        assert_eq!(subclips.count(), 3, "{format:?}");

        let items = ITEMS.into_iter().filter(|item| item.0.is_some());
        // This format counts source frames at the timeline's rate.
        let tolerance = u64::from(format == Format::Fcp7xml);
        for (cut, (source, start, end, _)) in list.cuts.iter().zip(items) {
            let source = &sources[source.unwrap()];
            assert_eq!(cut.files[0], source.filename, "{format:?}");
            let found = cut.range.on(&source.clock, source.frames).unwrap().frames;
            let error = found.start.abs_diff(start).max(found.end.abs_diff(end));
            assert!(error <= tolerance, "{format:?}: {found:?}");
        }
    }
}

#[test]
fn an_edl_has_black_gaps_and_one_frame_rate() {
    let Document { text, warnings } = export(Format::Edl);
    let lines = [
        "001  BL       V     C        00:00:00:00 00:00:00:05 01:00:00:00 01:00:00:05\r\n\r\n",
        "002  A001R1AB AA/V  C        23:59:58:05 23:59:58:15 01:00:00:05 01:00:00:15",
        "* COMMENT: NATIVE 23:59:58:11 23:59:58:31 50 FPS",
        "* LOC: 01:00:00:10 RED     inside",
        "005  A001R1AB AA/V  C        23:59:58:05 23:59:59:05 01:00:01:13 01:00:02:13",
        "007  BL       V     C        00:00:00:00 00:00:00:02 01:00:02:23 01:00:03:00",
    ];
    check(&text, &lines);
    check(&warnings.join(" "), &["converted to 25 fps", "3 items"]);
}

#[test]
fn only_comments_on_included_frames_are_exported() {
    for format in Format::ALL {
        let text = export(format).text;
        check(&text, &["overlaps", "inside"]);
        assert!(!text.contains("beyond"), "{format:?}");
        let only_gaps = fixture().0.write(format, "t", Vec::new());
        assert_eq!(only_gaps, Err(Error::Empty));
    }
    assert_eq!(
        export(Format::AvidMarkers).text,
        "Reelmesh\t01:00:00:05\tV1\tred\toverlaps\t2\nReelmesh\t01:00:00:10\tV1\tred\tinside\t1\n"
    );
    let text = export(Format::PremiereMarkers).text;
    check(&text, &["<width>1280", "item-4-a2", "inside", "<in>10<"]);
}

#[test]
fn synced_audio_is_conformed_with_its_item() {
    let (stringout, mut sources) = fixture();
    // It starts at source frame 15, two timeline frames into the item.
    sources[0].recording = Some(Recording {
        files: vec![AudioFile {
            filename: "a.wav".to_owned(),
            location: Location::Name("a.wav".to_owned()),
            audio: vec![1],
        }],
        embedded_tracks: 0,
        sample_rate: 48_000,
        samples: 480_000,
        first_sample: 0,
        start_ns: 300_000_000,
    });
    let text = |format| stringout.write(format, "t", sources.clone()).unwrap().text;
    let item = ["id=\"item-1-r1\"", "<out>8<", "<start>7<", "<end>15<"];
    check(&text(Format::Fcp7xml), &item);
    let clip = "offset=\"107997875/1250s\" name=\"a.wav\" start=\"0s\" duration=\"8/25s\"";
    check(&text(Format::Fcpxml), &["<conform-rate", clip]);
}

#[test]
fn audio_files_have_no_video_and_stills_have_their_duration() {
    let (stringout, mut sources) = fixture();
    sources[0].kind = ItemKind::Audio;
    let still = &mut sources[2];
    (still.kind, still.frames, still.audio) = (ItemKind::Still, 1, Vec::new());
    still.subclips[0].frames = range(0, 1);
    still.logging.rating = 5;
    let text = |format: Format| stringout.write(format, "t", sources.clone()).unwrap().text;

    let events = [
        "002  A001R1AB AA    C ",
        "005  A001R1AB V     C        00:00:00:00 00:00:01:00 01:00:01:13 01:00:02:13",
    ];
    check(&text(Format::Edl), &events);
    let rows = ["take\tA1A2\t", "take\tV\t00:00:00:00\t00:00:01:00"];
    check(&text(Format::Ale(ale::VideoFormat::DEFAULT)), &rows);
    check(&text(Format::Csv), &["00:00:00:00,00:00:01:00,0,25,25,"]);

    let xml = text(Format::Fcp7xml);
    assert!(!xml.contains("item-1-v") && !xml.contains("subclip-1-v"));
    let still = [
        "id=\"item-3-v\"",
        "<start>38<",
        "<end>63<",
        "<stillframe>TRUE<",
    ];
    check(&xml, &still);
    check(&xml, &["id=\"item-1-a1\"", "inside", "id=\"item-1-a2\""]);

    let elements = [
        "name=\"50.mov\" start=\"86398s\" duration=\"1000s\" hasAudio=",
        "FFVideoFormatRateUndefined\" frameDuration=\"1/25s\"",
        "start=\"0s\" duration=\"0s\" hasVideo=",
        "<clip offset=\"90038/25s\" name=\"take\" start=\"0s\" duration=\"1s\">",
        "<video ref=\"r6\" offset=\"0s\" start=\"0s\" duration=\"1s\"/>",
        "key=\"com.reelmesh.rating\" value=\"5\"",
        "</clip>",
    ];
    check(&text(Format::Fcpxml), &elements);

    let otio: serde_json::Value = serde_json::from_str(&text(Format::Otio)).unwrap();
    let item = |track: usize, index: usize| &otio["tracks"]["children"][track]["children"][index];
    assert_eq!(item(0, 1)["OTIO_SCHEMA"], "Gap.1");
    assert_eq!(item(1, 1)["markers"][1]["name"], "inside");
    assert_eq!(item(0, 4)["source_range"]["duration"]["value"], 25);
}

#[test]
fn audio_files_and_stills_have_no_frame_rate_to_warn_about() {
    let (stringout, mut sources) = fixture();
    sources[0].kind = ItemKind::Audio;
    let still = &mut sources[2];
    (still.kind, still.frames, still.audio) = (ItemKind::Still, 1, Vec::new());
    still.subclips[0].frames = range(0, 1);
    for format in Format::ALL {
        let document = stringout.write(format, "t", sources.clone()).unwrap();
        let warnings = document.warnings.join(" ");
        assert!(!warnings.contains("videos such as"), "{warnings}");
    }
}

#[test]
fn an_edl_labels_a_still_or_an_audio_file_only_if_it_is_renamed() {
    for (kind, labels) in [
        (ItemKind::Video, 4),
        (ItemKind::Audio, 3),
        (ItemKind::Still, 3),
    ] {
        let (stringout, mut sources) = fixture();
        sources[0].kind = kind;
        for clip in &mut sources[0].subclips {
            clip.frames = range(0, 1);
        }
        sources[0].subclips[0].name = "50.mov".to_owned();
        let text = stringout.write(Format::Edl, "t", sources).unwrap().text;
        assert_eq!(text.matches("COMMENT: SUBCLIP").count(), labels, "{text}");
    }
}

#[test]
fn an_edited_event_overrides_its_native_timecodes() {
    for format in [Format::Ale(ale::VideoFormat::DEFAULT), Format::Edl] {
        let text = export(format).text;
        let list = read::parse(text.replacen("23:59:58:05", "23:59:58:06", 1)).unwrap();
        assert_eq!(
            list.cuts[0].range.describe(),
            ["23:59:58:06", "23:59:58:15"]
        );
    }
}

#[test]
fn a_locator_on_a_conformed_event_returns_to_its_source_frame() {
    let list = read::parse(export(Format::Edl).text).unwrap();
    let frames = list.cuts[0].markers[1].on(&fixture().1[0].clock, 11, 100);
    assert_eq!(frames.unwrap().start, 21);
}

#[test]
fn edl_comments_can_have_no_break_spaces() {
    let text = export(Format::Edl).text;
    let pasted = text.replace("COMMENT: ", "COMMENT:\u{a0}");
    assert_eq!(read::parse(pasted), read::parse(text));
}
