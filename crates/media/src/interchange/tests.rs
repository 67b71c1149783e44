//! Tests every format at every frame rate against golden files that NLEs have imported.
//!
//! `REELMESH_BLESS=1` rewrites the golden files; review their changes like any other.

#![allow(
    clippy::disallowed_methods,
    reason = "golden files are read, and written when asked for"
)]

use std::fmt::Write as _;

use proptest::prelude::*;
use protocol::media::FrameRate;
use protocol::media::probe;
use testkit_base::samples;

use super::*;

const GOLDEN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/interchange/golden");

/// Frame rates and drop-frame modes that cameras and NLEs use.
const RATES: [(&str, u32, u32, bool); 10] = [
    ("23.976", 24000, 1001, false),
    ("24", 24, 1, false),
    ("25", 25, 1, false),
    ("29.97 NDF", 30000, 1001, false),
    ("29.97 DF", 30000, 1001, true),
    ("30", 30, 1, false),
    ("50", 50, 1, false),
    ("59.94 NDF", 60000, 1001, false),
    ("59.94 DF", 60000, 1001, true),
    ("60", 60, 1, false),
];

/// Filename of the source in most tests.
const FILENAME: &str = "A001 \"C003\" & <漢>.mov";

pub(super) fn text(format: Format, sources: &[Source]) -> String {
    write(format, "t", sources).unwrap().text
}

pub(super) fn xml(text: &str) -> roxmltree::Document<'_> {
    let options = roxmltree::ParsingOptions {
        allow_dtd: true,
        ..roxmltree::ParsingOptions::default()
    };
    roxmltree::Document::parse_with_options(text, options).unwrap()
}

fn subclip(name: &str, start: u64, end: u64) -> Subclip {
    Subclip {
        name: name.to_owned(),
        frames: FrameRange { start, end },
        position: 0,
    }
}

fn marker(text: &str, start: u64, end: u64, colour: Colour) -> Marker {
    Marker {
        frames: FrameRange { start, end },
        colour,
        text: text.to_owned(),
        author: "Ruth".to_owned(),
        resolved: colour == Colour::Cyan,
    }
}

fn approval(name: &str, is_approved: bool) -> Approval {
    Approval {
        name: name.to_owned(),
        is_approved,
    }
}

/// A source that starts two seconds before midnight. Its second subclip crosses midnight, and its
/// third crosses a minute boundary.
pub(super) fn source(num: u32, den: u32, drop_frame: bool) -> Source {
    let mark = if drop_frame { ';' } else { ':' };
    let rate = FrameRate::new(num, den).unwrap();
    let clock = Clock::starting(rate, &format!("23:59:58{mark}00")).unwrap();
    let second = u64::from(clock.start().counting().per_second());
    Source {
        filename: FILENAME.to_owned(),
        kind: ItemKind::Video,
        location: Location::Name(FILENAME.to_owned()),
        reel: Reel::OfFile("A001R1AB".to_owned()),
        clock,
        timecode: TimecodeOrigin::Track,
        frames: 1000 * second,
        frame_format: FrameFormat {
            size: samples::resolution(1920, 1080),
            pixel_aspect: (1, 1),
            display: samples::resolution(1920, 1080),
            field_order: "progressive".to_owned(),
            colour: probe::Colour {
                primaries: 1,
                transfer: 1,
                matrix: 1,
                full_range: false,
            },
        },
        audio: vec![1, 1],
        sample_rate: 48000,
        recording: None,
        subclips: vec![
            subclip("first", 0, second),
            subclip("a & b <\"c\"> 'd'\nlong 名", second, 3 * second + 1),
            subclip("=SUM(1,2)", 61 * second, 63 * second),
        ],
        markers: vec![
            marker("too \"dark\" & <here>\nJan: brighter", 0, 1, Colour::Red),
            marker("over midnight", 2 * second, 4 * second, Colour::Cyan),
            // Outside all subclips.
            marker("=later", 70 * second, 70 * second + 1, Colour::Magenta),
        ],
        approvals: Vec::new(),
        grade: None,
        logging: Logging::default(),
        sequence: None,
    }
}

#[test]
fn an_ale_has_the_video_format_of_the_project_whatever_the_size_of_its_clips() {
    for (width, height) in [(3840, 2160), (4096, 1716), (1280, 720)] {
        let mut sources = [source(25, 1, false)];
        sources[0].frame_format.size = samples::resolution(width, height);
        let headings = ["1080", "720", "PAL", "NTSC", "CUSTOM"];
        for (format, heading) in ale::VideoFormat::ALL.into_iter().zip(headings) {
            let text = text(Format::Ale(format), &sources);
            assert!(text.contains(&format!("VIDEO_FORMAT\t{heading}\r\n")));
        }
    }
}

#[test]
fn an_edl_with_more_than_999_events_has_a_warning() {
    for (events, expected) in [(999, 0), (1000, 1)] {
        let mut sources = [source(25, 1, false)];
        sources[0].subclips = (0..events).map(|at| subclip("a", at, at + 1)).collect();
        let markers = (0..events).map(|at| marker("b", at, at + 1, Colour::Red));
        sources[0].markers = markers.collect();
        for format in [Format::Edl, Format::ResolveMarkers] {
            let warnings = write(format, "t", &sources).unwrap().warnings;
            assert_eq!(warnings.len(), expected, "{warnings:?}");
            assert!(warnings.iter().all(|it| it.contains("has 1000 events")));
        }
    }
}

#[test]
fn every_format_matches_its_golden_files() {
    let bless = std::env::var_os("REELMESH_BLESS").is_some();
    for format in Format::ALL {
        let mut text = String::new();
        for (name, num, den, drop_frame) in RATES {
            let document = write(format, "Reel & <1>", &[source(num, den, drop_frame)]).unwrap();
            writeln!(text, "=== {name}\n{}", document.text).unwrap();
        }
        let path = format!("{GOLDEN}/{}.txt", format.as_str());
        if bless {
            std::fs::write(&path, &text).unwrap();
        }
        let golden = std::fs::read_to_string(&path).unwrap_or_default();
        assert!(text == golden, "{path} is written differently now:\n{text}");
    }
}

#[test]
fn xml_is_well_formed_and_keeps_every_name() {
    for (format, names) in [
        (Format::Fcpxml, "asset-clip"),
        (Format::FcpxmlResolve, "asset-clip"),
        (Format::Fcp7xml, "clipitem"),
    ] {
        for (_, num, den, drop_frame) in RATES {
            let text = text(format, &[source(num, den, drop_frame)]);
            let document = xml(&text);
            let found: Vec<String> = document
                .descendants()
                .filter(|node| node.has_tag_name(names))
                .flat_map(|node| {
                    let inner = node
                        .children()
                        .filter(|child| child.has_tag_name("name") || child.has_tag_name("note"));
                    let inner = inner.filter_map(|child| child.text());
                    let all = node.attribute("name").into_iter().chain(inner);
                    all.map(str::to_owned).collect::<Vec<_>>()
                })
                .collect();
            for name in ["first", "a & b <\"c\"> 'd' long 名", "=SUM(1,2)"] {
                assert!(found.iter().any(|found| found == name), "{name}: {found:?}");
            }
            let file = |node: roxmltree::Node<'_, '_>| {
                node.has_tag_name("asset") || node.has_tag_name("file")
            };
            assert!(text.contains("A001%20%22C003%22%20%26%20%3C%E6%BC%A2%3E.mov"));
            assert!(document.descendants().any(file));
        }
    }
}

/// Every frame of a subclip has the timecode of the source.
#[test]
fn an_edl_gives_back_the_frames_that_went_in() {
    for (name, num, den, drop_frame) in RATES {
        let source = source(num, den, drop_frame);
        let text = text(Format::Edl, std::slice::from_ref(&source));
        let fcm = if drop_frame {
            "DROP FRAME"
        } else {
            "NON-DROP FRAME"
        };
        assert!(text.contains(&format!("\r\nFCM: {fcm}\r\n")), "{name}");
        let lines = text.lines().filter(|line| line.starts_with("00"));
        let mut end = one_hour(&source.clock);
        for (line, clip) in lines.zip(&source.subclips) {
            let words: Vec<&str> = line.split_whitespace().collect();
            assert_eq!(words[1], "A001R1AB");
            assert_eq!(source.clock.frame_of(words[4]), Ok(clip.frames.start));
            assert_eq!(source.clock.frame_of(words[5]), Ok(clip.frames.end));
            assert_eq!(words[6], end.to_string());
            end = end.plus(clip.frames.len());
            assert_eq!(words[7], end.to_string(), "{name}");
        }
    }
}

#[test]
fn markers_keep_their_frames() {
    for (name, num, den, drop_frame) in RATES {
        let source = source(num, den, drop_frame);
        let second = u64::from(source.clock.start().counting().per_second());
        let sources = std::slice::from_ref(&source);
        let edl = text(Format::Edl, sources);
        let begin = one_hour(&source.clock);
        let first = format!("* LOC: {begin} RED     too \"dark\" & <here> Jan: brighter\r\n");
        assert!(edl.contains(&first), "{name}: {edl}");
        let second_one = format!(
            "* LOC: {} CYAN    over midnight\r\n",
            begin.plus(2 * second)
        );
        assert!(edl.contains(&second_one), "{name}: {edl}");

        let otio = text(Format::Otio, sources);
        let value: serde_json::Value = serde_json::from_str(&otio).unwrap();
        let clip = &value["tracks"]["children"][0]["children"][1];
        let marked = &clip["markers"][0]["marked_range"];
        assert_eq!(
            marked["start_time"]["value"].as_u64().unwrap(),
            clip["source_range"]["start_time"]["value"]
                .as_u64()
                .unwrap()
                + second,
            "{name}"
        );
        assert_eq!(marked["duration"]["value"], 2 * second);

        let xml = text(Format::Fcp7xml, sources);
        // The marker appears twice: relative to the in point in the subclip, and relative to the
        // start of the file in the sequence.
        for (begin, end) in [(second, 3 * second), (2 * second, 4 * second)] {
            let found = xml.lines().map(str::trim).collect::<String>();
            let points = format!("<in>{begin}</in><out>{end}</out><pproColor>");
            assert!(found.contains(&points), "{name}");
        }
    }
}

#[test]
fn a_video_with_markers_alone_is_taken_whole() {
    let mut source = source(25, 1, false);
    source.subclips.clear();
    let list = text(Format::Edl, std::slice::from_ref(&source));
    assert_eq!(list.matches("* LOC: ").count(), 3);
    assert_eq!(list.matches("* COMMENT: SUBCLIP ").count(), 1);
    let table = text(Format::Csv, &[source]);
    assert_eq!(table.lines().count(), 4, "there is no extra subclip");
}

#[test]
fn csv_fields_are_quoted_and_formulas_disabled() {
    let text = text(Format::Csv, &[source(25, 1, false)]);
    assert!(text.contains(",\"'=SUM(1,2)\","), "{text}");
    assert!(text.contains("\"A001 \"\"C003\"\" & <漢>.mov\""), "{text}");
    assert_eq!(text.matches("\r\n").count(), 7);
    assert!(
        text.contains(",marker,'=later,magenta,Ruth,no\r\n"),
        "{text}"
    );
}

#[test]
fn a_formula_after_a_semicolon_is_disabled_and_read_back() {
    let field = csv::to_text(&[["ok;=1+1;".to_owned()]]).replace('\r', "");
    assert_eq!(field, "ok;'=1+1;\n");

    let splitter = read::rows::Splitter::new(',', read::rows::Quotes::Enclosing);
    assert_eq!(splitter.numbered(&field).unwrap()[0].0, ["ok;=1+1;"]);
}

#[test]
fn otio_counts_from_the_sources_own_timecode() {
    let text = text(Format::Otio, &[source(30000, 1001, true)]);
    let value: serde_json::Value = serde_json::from_str(&text).unwrap();
    let clip = &value["tracks"]["children"][0]["children"][1];
    let start = &clip["source_range"]["start_time"];
    // 23:59:59;00 with drop-frame counting.
    assert_eq!(start["value"], 2_589_408 - 60 + 30);
    assert_eq!(start["rate"].to_string(), "29.97002997002997");
    assert_eq!(clip["metadata"]["reelmesh"]["out"], "00:00:01;01");
    assert_eq!(value["global_start_time"]["value"], 107_892);
}

#[test]
fn sources_that_a_format_cannot_combine_are_refused_or_separated() {
    let sources = [source(25, 1, false), source(30000, 1001, true)];
    let error = write(Format::Edl, "t", &sources).unwrap_err();
    assert!(matches!(error, Error::Mixed { .. }));
    for format in [Format::Fcpxml, Format::Fcp7xml] {
        let document = write(format, "t", &sources).unwrap();
        assert!(!document.text.contains("<sequence"), "clips alone");
        assert!(
            document.warnings[0].contains("without a timeline"),
            "{format:?}"
        );
        assert!(text(format, &sources[..1]).contains("<sequence"));
    }
    let mut nothing = source(25, 1, false);
    nothing.subclips.clear();
    nothing.markers.clear();
    for format in Format::ALL {
        let empty = write(format, "t", std::slice::from_ref(&nothing));
        assert_eq!(empty, Err(Error::Empty));
    }
}

fn audio_file(name: &str, audio: Vec<u16>) -> AudioFile {
    AudioFile {
        filename: name.to_owned(),
        location: Location::Name(name.to_owned()),
        audio,
    }
}

#[test]
fn every_file_of_a_take_is_exported_or_named_in_a_warning() {
    let mut source = source(25, 1, false);
    let names = ["T01_Tr1.WAV", "T01_Tr2.WAV", "T01_Tr3.WAV"];
    source.recording = Some(Recording {
        files: names.map(|name| audio_file(name, vec![1])).into(),
        embedded_tracks: 0,
        sample_rate: 48_000,
        samples: 48_000 * 60,
        first_sample: 480_000,
        start_ns: -500_000_000,
    });
    let sources = std::slice::from_ref(&source);
    let otio: serde_json::Value = serde_json::from_str(&text(Format::Otio, sources)).unwrap();
    for (track, name) in (3..).zip(names) {
        let clip = &otio["tracks"]["children"][track]["children"][0];
        assert_eq!(clip["media_reference"]["name"], name);
    }
    for format in [Format::Fcpxml, Format::FcpxmlResolve] {
        let text = text(format, sources);
        xml(&text);
        assert!(text.contains(r#"id="s1-3" name="T01_Tr3.WAV""#), "{text}");
        assert_eq!(text.matches(r#"ref="s1-3" lane="-3""#).count(), 2);
    }
    let fcp7 = text(Format::Fcp7xml, sources);
    xml(&fcp7);
    for name in names {
        assert_eq!(fcp7.matches(&format!("<pathurl>{name}<")).count(), 1);
    }
    // Each mono file has only channel 1.
    for item in fcp7.split("<pproTicksIn>").skip(1) {
        let (_, channel) = item.split_once("<trackindex>").unwrap();
        assert!(channel.starts_with("1<"), "{item}");
    }
    assert_eq!(fcp7.matches("<pproTicksIn>").count(), 3 * 2);
    for format in [Format::Edl, Format::Csv] {
        let warnings = write(format, "t", sources).unwrap().warnings.join(" ");
        assert!(warnings.contains(&names.join(", ")), "{warnings}");
    }
}

#[test]
fn recordings_have_tracks_of_their_own_and_the_camera_is_muted() {
    let mut source = source(25, 1, false);
    source.recording = Some(Recording {
        files: vec![audio_file("12A-3.wav", vec![2, 1])],
        embedded_tracks: 0,
        sample_rate: 48_000,
        samples: 48_000 * 60,
        first_sample: 480_000,
        // The third subclip starts after the recording ends.
        start_ns: -500_000_000,
    });
    let sources = std::slice::from_ref(&source);
    let otio = text(Format::Otio, sources);
    let value: serde_json::Value = serde_json::from_str(&otio).unwrap();
    let tracks = value["tracks"]["children"].as_array().unwrap();
    let names: Vec<_> = tracks.iter().map(|track| track["name"].as_str()).collect();
    assert_eq!(names, ["V1", "A1", "A2", "A3", "A4"].map(Some));
    let item = |track: usize, item: usize| &tracks[track]["children"][item];
    assert_eq!(item(1, 0)["enabled"], false);
    assert_eq!(item(1, 2).get("enabled"), None);
    assert_eq!(item(4, 2)["OTIO_SCHEMA"], "Gap.1");
    let start = &item(3, 1)["source_range"]["start_time"];
    assert_eq!(
        (&start["value"], &start["rate"]),
        (&552_000.into(), &48_000.into())
    );

    for format in [Format::Fcpxml, Format::FcpxmlResolve] {
        let text = text(format, sources);
        assert_eq!(text.matches("<adjust-volume amount=\"-96dB\"/>").count(), 2);
        assert_eq!(text.matches("lane=\"-1\"").count(), 2);
        // 11.5 s after midnight.
        assert!(text.contains("start=\"552000/48000s\""), "{text}");
        xml(&text);
    }
    let text = text(Format::Fcp7xml, sources);
    xml(&text);
    // Two channels of the camera, and three of the recorder.
    assert_eq!(text.matches("<enabled>FALSE</enabled>").count(), 2 * 2);
    assert_eq!(text.matches("<pproTicksIn>").count(), 3 * 2);
    assert!(
        text.contains("<pproTicksIn>381024000000</pproTicksIn>"),
        "{text}"
    );
    let list = write(Format::Edl, "t", sources).unwrap();
    assert!(
        list.warnings
            .iter()
            .any(|warning| warning.ends_with("12A-3.wav."))
    );
}

/// Regression test: a marker in two subclips was written twice, and one outside all subclips was
/// lost.
#[test]
fn every_marker_is_in_every_document_once() {
    let mut source = source(25, 1, false);
    let marker = |text: &str, start| marker(text, start, start + 1, Colour::Red);
    source.subclips = vec![subclip("one", 150, 250), subclip("two", 180, 260)];
    source.markers = vec![
        marker("early", 10),
        marker("shared", 200),
        marker("second", 255),
    ];
    for format in Format::ALL {
        let Document { text, warnings } =
            write(format, "t", std::slice::from_ref(&source)).unwrap();
        // The XML formats have both individual clips and a timeline. The first marker is outside
        // all subclips, so it is not on the timeline.
        let (shared, early, what) = match format {
            Format::Fcpxml | Format::FcpxmlResolve => (2, 1, "value=\""),
            Format::Fcp7xml => (2, 1, "<name>"),
            Format::PremiereMarkers => (1, 1, "<name>"),
            Format::Otio => (1, 1, "\"comment\": \""),
            Format::Ale(_)
            | Format::AvidMarkers
            | Format::Csv
            | Format::Edl
            | Format::EdlLongReels
            | Format::ResolveMarkers => (1, 1, ""),
        };
        let count = |marker: &str| text.matches(&format!("{what}{marker}")).count();
        assert_eq!(
            (count("early"), count("shared"), count("second")),
            (early, shared, shared),
            "{format:?}: {text}"
        );
        let is_named = warnings
            .iter()
            .any(|warning| warning.contains("outside the subclips"));
        let has_position = matches!(
            format,
            Format::AvidMarkers | Format::Csv | Format::PremiereMarkers | Format::ResolveMarkers
        );
        assert_ne!(is_named, has_position, "{format:?}: {warnings:?}");
    }
}

/// In Premiere's own files, `clipindex` is the index of an item on its own track.
#[test]
fn links_name_the_place_on_the_track() {
    let sources = [vec![], vec![1], vec![2], vec![1; 8], vec![2]].map(|audio| {
        let mut source = source(25, 1, false);
        source.audio = audio;
        source.subclips.truncate(1);
        source
    });
    let text = text(Format::Fcp7xml, &sources);
    let document = xml(&text);
    let child = |node: roxmltree::Node<'_, '_>, name: &str| {
        let mut children = node.children();
        let child = children.find(|child| child.has_tag_name(name)).unwrap();
        child.text().unwrap_or_default().to_owned()
    };
    let sequence = document
        .descendants()
        .find(|node| node.has_tag_name("sequence"));
    let mut inner = sequence.unwrap().children();
    let media = inner.find(|node| node.has_tag_name("media"));
    let mut positions = std::collections::BTreeMap::new();
    for kind in ["video", "audio"] {
        let mut kinds = media.unwrap().children();
        let all = kinds.find(|node| node.has_tag_name(kind));
        let tracks = all
            .unwrap()
            .children()
            .filter(|node| node.has_tag_name("track"));
        for (track, track_number) in tracks.zip(1..) {
            let items = track
                .children()
                .filter(|node| node.has_tag_name("clipitem"));
            for (item, index) in items.zip(1..) {
                let id = item.attribute("id").unwrap().to_owned();
                positions.insert(id, (kind.to_owned(), track_number, index));
            }
        }
    }
    assert_eq!(positions.len(), 5 + 1 + 2 + 8 + 2);
    let links: Vec<_> = sequence
        .unwrap()
        .descendants()
        .filter(|node| node.has_tag_name("link"))
        .collect();
    assert_eq!(
        links.len(),
        2 * 2 + 3 * 3 + 9 * 9 + 3 * 3,
        "a silent clip has none"
    );
    for link in links {
        let found = (
            child(link, "mediatype"),
            child(link, "trackindex").parse().unwrap(),
            child(link, "clipindex").parse().unwrap(),
        );
        assert_eq!(positions[&child(link, "linkclipref")], found);
    }
}

#[test]
fn stereo_pairs_are_marked_as_in_files_from_premiere() {
    for (audio, pairs) in [
        (vec![2], 1),
        (vec![2, 1, 2], 2),
        (vec![1, 1], 0),
        (vec![6], 0),
    ] {
        let mut sources = [source(25, 1, false)];
        sources[0].audio = audio;
        sources[0].subclips.truncate(1);

        // The first has the clip both in the sequence and in the bin.
        for (format, copies) in [(Format::Fcp7xml, 2), (Format::PremiereMarkers, 1)] {
            let text = text(format, &sources);
            let count = |part: &str| text.matches(part).count();
            assert_eq!(count("premiereTrackType=\"Stereo\""), 2 * pairs * copies);
            assert_eq!(count("premiereChannelType=\"stereo\""), 2 * pairs * copies);
            assert_eq!(count("<outputchannelindex>2<"), pairs * copies);
            assert_eq!(text.contains(&format!("<groupindex>{pairs}<")), pairs > 0);
        }
    }
}

#[test]
fn only_the_camera_is_muted_in_a_file_that_contains_its_recording() {
    let mut sources = [source(25, 1, false)];
    sources[0].audio = vec![2, 1];
    sources[0].subclips.truncate(1);
    sources[0].recording = Some(Recording {
        files: Vec::new(),
        embedded_tracks: 1,
        sample_rate: 48_000,
        samples: 48_000,
        first_sample: 0,
        start_ns: 0,
    });

    let count = |format, part: &str| text(format, &sources).matches(part).count();
    assert_eq!(count(Format::Fcp7xml, "<enabled>FALSE<"), 2);
    assert_eq!(count(Format::Fcp7xml, r#"id="item-1-a3""#), 1);
    assert_eq!(count(Format::Otio, r#""enabled": false"#), 1);
    assert_eq!(count(Format::Fcpxml, "adjust-volume"), 0);
    for component in [
        r#"srcCh="1, 2" role="dialogue" active="0""#,
        r#"srcCh="3" role="dialogue" active="1""#,
    ] {
        assert_eq!(count(Format::Fcpxml, component), 1);
    }
}

#[test]
fn a_timeline_has_the_size_of_its_first_video() {
    let mut sources = [source(25, 1, false), source(25, 1, false)];
    sources[0].kind = ItemKind::Audio;
    sources[1].frame_format.size = samples::resolution(1280, 720);

    let text = text(Format::Fcpxml, &sources);
    assert!(text.contains(r#"id="r0" frameDuration="1/25s" width="1280""#));
    assert!(text.contains(r#"<sequence format="r0""#) && !text.contains(r#""r1""#));
}

#[test]
fn an_edl_can_keep_long_reel_names() {
    let name = "A001C003_240101_R1AB";
    let mut sources = [source(25, 1, false)];
    sources[0].reel = Reel::OfFile(name.to_owned());

    let text = text(Format::EdlLongReels, &sources);
    assert!(text.contains(&format!("001  {name:<32} AA/V")) && !text.contains("RM_"));
    assert_eq!(
        read::parse(text).unwrap().cuts[0].reel.as_deref(),
        Some(name)
    );
}

#[test]
fn ale_headings_with_the_same_first_14_characters_have_a_warning() {
    for (other, is_warned) in [("location_notes_b", true), ("location_noted", false)] {
        let mut sources = [source(25, 1, false)];
        for name in ["location_notes_a", other] {
            sources[0]
                .logging
                .fields
                .insert(name.to_owned(), "1".to_owned());
        }

        let document = write(Format::Ale(ale::VideoFormat::DEFAULT), "t", &sources).unwrap();
        assert_eq!(document.warnings.join(" ").contains(other), is_warned);
    }
}

#[test]
fn otio_has_a_track_for_each_audio_track_of_the_files() {
    let mut sources = [source(25, 1, false), source(25, 1, false)];
    sources[0].audio = vec![2];
    let text = text(Format::Otio, &sources);
    let value: serde_json::Value = serde_json::from_str(&text).unwrap();
    let tracks = value["tracks"]["children"].as_array().unwrap();
    let described = tracks.iter().map(|track| {
        let children = track["children"].as_array().unwrap().iter();
        let kinds = children.map(|child| child["OTIO_SCHEMA"].as_str().unwrap());
        (track["name"].as_str().unwrap(), kinds.collect::<Vec<_>>())
    });
    let clips = ["Clip.1"; 6];
    let one_is_silent = ["Gap.1", "Gap.1", "Gap.1", "Clip.1", "Clip.1", "Clip.1"];
    assert_eq!(
        described.collect::<Vec<_>>(),
        [
            ("V1", clips.to_vec()),
            ("A1", clips.to_vec()),
            ("A2", one_is_silent.to_vec())
        ]
    );
    let url = &tracks[1]["children"][0]["media_reference"]["target_url"];
    assert_eq!(url, FILENAME, "Resolve does not decode it");
}

/// Final Cut rejects clips outside the media range, and ignores timecode that is stored in
/// metadata.
#[test]
fn media_begin_where_the_program_sees_them_begin() {
    let mut source = source(25, 1, false);
    let check = |source: &Source, format, start: &str, clip: &str| {
        let text = text(format, std::slice::from_ref(source));
        let document = xml(&text);
        let of = |name| {
            let mut nodes = document.descendants();
            let node = nodes.find(|node| node.has_tag_name(name)).unwrap();
            node.attribute("start").unwrap().to_owned()
        };
        assert_eq!(
            (&*of("asset"), &*of("asset-clip")),
            (start, clip),
            "{format:?}"
        );
    };
    source.subclips.remove(0);
    check(&source, Format::Fcpxml, "86398s", "86399s");
    check(&source, Format::FcpxmlResolve, "86398s", "86399s");
    source.timecode = TimecodeOrigin::Metadata;
    check(&source, Format::Fcpxml, "0s", "1s");
    check(&source, Format::FcpxmlResolve, "86398s", "86399s");
}

#[test]
fn frames_are_described_as_they_are_stored() {
    let mut source = source(25, 1, false);
    source.frame_format.size.width = 1440;
    source.frame_format.pixel_aspect = (4, 3);
    source.frame_format.field_order = "tff".to_owned();
    source.location = Location::within("/Volumes/SAN", None, "a b.mov");
    let sources = std::slice::from_ref(&source);
    let fcpxml = text(Format::Fcpxml, sources);
    for part in [
        "<format id=\"r1\" frameDuration=\"1/25s\" fieldOrder=\"upper first\" width=\"1440\" height=\"1080\" paspH=\"4\" paspV=\"3\" colorSpace=\"1-1-1 (Rec. 709)\"/>",
        "src=\"file:///Volumes/SAN/a%20b.mov\"",
        "<md key=\"com.apple.proapps.studio.reel\" value=\"A001R1AB\"/>",
    ] {
        assert!(fcpxml.contains(part), "{part}: {fcpxml}");
    }
    let fcp7xml: String = text(Format::Fcp7xml, sources)
        .lines()
        .map(str::trim)
        .collect();
    for part in [
        "<width>1440</width><height>1080</height><anamorphic>FALSE</anamorphic><pixelaspectratio>HD-(1440x1080)</pixelaspectratio><fielddominance>upper</fielddominance>",
        "<pathurl>file://localhost/Volumes/SAN/a%20b.mov</pathurl>",
        "<reel><name>A001R1AB</name></reel>",
    ] {
        assert!(fcp7xml.contains(part), "{part}: {fcp7xml}");
    }
    let otio = text(Format::Otio, sources);
    assert!(
        otio.contains("\"target_url\": \"/Volumes/SAN/a b.mov\""),
        "{otio}"
    );
}

#[test]
fn a_long_reel_stands_in_a_comment_and_a_missing_one_is_not_made_up() {
    let mut source = source(25, 1, false);
    source.subclips.truncate(1);
    source.reel = Reel::OfFile("A001C003_240101_R1AB".to_owned());
    let list = text(Format::Edl, std::slice::from_ref(&source));
    let line = list.lines().find(|line| line.starts_with("001  ")).unwrap();
    let short = line.split_whitespace().nth(1).unwrap();
    let comment = format!("FINAL CUT PRO REEL: A001C003_240101_R1AB REPLACED BY: {short}\r\n");
    assert!(list.contains(&comment), "{list}");
    source.reel = Reel::None {
        filename: "x.mov".to_owned(),
        namesake: String::new(),
    };
    for format in [Format::Fcpxml, Format::Fcp7xml, Format::Otio] {
        let text = text(format, std::slice::from_ref(&source));
        assert!(!text.contains("<reel>") && !text.contains("studio.reel"));
        assert!(!text.contains("\"reel\": \""), "{text}");
    }
    let list = text(Format::Edl, &[source]);
    assert!(list.contains("\r\n001  AX       "), "{list}");
}

/// Regression test: at 120 fps, timecodes had three digits for frames, which no NLE reads.
#[test]
fn timecodes_of_lists_have_two_digits_for_frames() {
    for (num, den) in [(120, 1), (120_000, 1001), (100, 1)] {
        let fast = source(num, den, false);
        for format in [Format::AvidMarkers, Format::Edl, Format::ResolveMarkers] {
            let error = write(format, "t", std::slice::from_ref(&fast)).unwrap_err();
            assert!(matches!(error, Error::TooFast { .. }), "{error}");
        }
    }
}

#[test]
fn markers_for_resolve_stand_at_the_timecode_of_the_video() {
    let mut source = source(25, 1, false);
    let marker = |text: &str, start, end, colour| marker(text, start, end, colour);
    source.markers = vec![
        marker("a | b", 0, 1, Colour::Blue),
        marker("", 0, 5, Colour::Red),
        marker("over midnight", 50, 100, Colour::Magenta),
    ];
    let list = text(Format::ResolveMarkers, std::slice::from_ref(&source));
    assert_eq!(
        list,
        "TITLE: t\r\nFCM: NON-DROP FRAME\r\n\r\n\
        001  001      V     C        23:59:58:00 23:59:58:01 23:59:58:00 23:59:58:01\r\n \
        |C:ResolveColorBlue |M:a / b (Ruth) / Ruth |D:1\r\n\r\n\
        002  001      V     C        00:00:00:00 00:00:00:01 00:00:00:00 00:00:00:01\r\n \
        |C:ResolveColorFuchsia |M:over midnight (Ruth) |D:50\r\n"
    );
    source.clock = Clock::starting(source.clock.rate(), "00:00:00:00").unwrap();
    source.timecode = TimecodeOrigin::None;
    let list = text(Format::ResolveMarkers, std::slice::from_ref(&source));
    assert!(list.contains(" 01:00:02:00 01:00:02:01\r\n"), "{list}");
    let two = [source.clone(), source];
    let error = write(Format::ResolveMarkers, "t", &two).unwrap_err();
    assert_eq!(error, Error::SeveralVideos(2));
}

#[test]
fn markers_for_avid_and_premiere_stand_on_the_timeline() {
    let mut source = source(25, 1, false);
    source.markers[0].frames.start = 0;
    source.markers[1].author = String::new();
    source.markers.truncate(2);
    source.approvals = vec![approval("Ana\tMaria", true), approval("Jan", false)];
    let sources = std::slice::from_ref(&source);
    assert_eq!(
        text(Format::AvidMarkers, sources),
        "Reelmesh\t23:59:58:00\tV1\tgreen\tApproved by Ana Maria / Needs changes, says Jan \
        / too \"dark\" & <here> Jan: brighter (Ruth)\t1\n\
        Reelmesh\t00:00:00:00\tV1\tcyan\tover midnight\t50\n"
    );
    let premiere = text(Format::PremiereMarkers, sources);
    let document = xml(&premiere);
    let markers = document
        .descendants()
        .filter(|node| node.has_tag_name("marker"));
    let markers = markers.map(|marker| {
        assert!(marker.parent_element().unwrap().has_tag_name("sequence"));
        let texts = marker.children().filter_map(|child| child.text());
        let texts = texts.map(str::trim).filter(|text| !text.is_empty());
        texts.collect::<Vec<_>>().join("|")
    });
    assert_eq!(
        markers.collect::<Vec<_>>()[..3],
        [
            "Approved by Ana Maria|Approved by Ana Maria|0|-1|4281828977",
            "Needs changes, says Jan|Needs changes, says Jan|0|-1|4281740498",
            "too \"dark\" & <here> Jan: brighter|too \"dark\" & <here> Jan: brighter (Ruth)|0|-1|4281740498",
        ]
    );
    assert!(premiere.contains("<string>23:59:58:00</string>"));
}

#[test]
fn approvals_are_in_every_document() {
    let mut source = source(25, 1, false);
    source.subclips.clear();
    source.markers.clear();
    source.approvals = vec![approval("=Ana", true), approval("Jan", false)];
    for format in Format::ALL {
        let text = text(format, std::slice::from_ref(&source));
        if format == Format::Csv {
            assert!(text.contains(",verdict,approved,,'=Ana,\r\n"), "{text}");
            assert!(text.contains(",verdict,needs changes,,Jan,\r\n"), "{text}");
            assert_eq!(text.lines().count(), 3);
        } else {
            assert!(text.contains("Approved by =Ana"), "{format:?}: {text}");
            assert!(text.contains("Needs changes, says Jan"), "{format:?}");
        }
    }
    let table = text(Format::Csv, &[source]);
    assert_eq!(read::parse(table).unwrap().cuts, [], "no subclips");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]
    #[test]
    fn no_name_breaks_a_document(name in "\\PC{0,40}|.{0,40}", filename in ".{0,40}") {
        let mut source = source(25, 1, false);
        source.filename = filename;
        source.subclips[0].name = name;
        for format in Format::ALL {
            let text = text(format, std::slice::from_ref(&source));
            match format {
                Format::Fcpxml
                | Format::FcpxmlResolve
                | Format::Fcp7xml
                | Format::PremiereMarkers => drop(xml(&text)),
                Format::Ale(_) => prop_assert_eq!(text.lines().count(), 10 + 3),
                Format::AvidMarkers => prop_assert_eq!(text.lines().count(), 3),
                Format::Otio => {
                    serde_json::from_str::<serde_json::Value>(&text).unwrap();
                }
                Format::Edl | Format::EdlLongReels => prop_assert_eq!(text.lines().count(), 2 + 3 * 5 + 3),
                Format::ResolveMarkers => prop_assert_eq!(text.lines().count(), 2 + 3 * 3),
                Format::Csv => prop_assert_eq!(text.lines().count(), 4 + 3),
            }
        }
    }
}
