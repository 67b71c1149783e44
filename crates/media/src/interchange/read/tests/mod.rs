//! Tests of timeline import with lists as NLEs, users and Reelmesh write them.

mod conflicts;
mod edl;
mod exports;
mod find;
mod limits;
mod oracle;
mod retimes;
mod spans;
mod table;
mod timelines;
mod transitions;

use proptest::prelude::*;
use protocol::media::FrameRate;

use super::*;
use crate::interchange::{self, Format, Reel};

fn candidate(filename: &str, reel: Option<&str>, start: &str, frames: u64) -> Candidate {
    Candidate {
        filename: filename.to_owned(),
        reel: match reel {
            Some(reel) => Reel::OfFile(reel.to_owned()),
            None => Reel::None {
                filename: filename.to_owned(),
                namesake: String::new(),
            },
        },
        clock: Clock::starting(FrameRate::new(25, 1).unwrap(), start).unwrap(),
        frames,
        card: None,
        project: "Library".to_owned(),
        origin: Origin::default(),
    }
}

fn videos() -> Vec<Candidate> {
    vec![
        candidate("A001C003.mov", Some("A001R1AB"), "01:00:00:00", 1000),
        candidate("B002C001.mov", Some("B002R1AB"), "01:00:00:00", 1000),
        candidate("Café.mov", None, "00:00:00:00", 500),
        candidate("night.mov", None, "23:59:59:00", 500),
    ]
}

fn library(videos: Vec<Candidate>) -> Library {
    Library::new(videos, std::iter::empty())
}

/// A matched event: its name, the index of its video, its frames, and the first frame of each
/// marker.
type Found = (Option<String>, usize, (u64, u64), Vec<u64>);

/// Matches each event of `list`, and asserts that every match is confident.
fn found(list: &str) -> Vec<Found> {
    found_in(list, videos())
}

fn found_in(list: &str, videos: Vec<Candidate>) -> Vec<Found> {
    let library = library(videos);
    let cuts = parse(list).unwrap().cuts;
    let matches = library.find(&cuts).into_iter().zip(cuts);
    let found = matches.map(|(found, cut)| {
        assert_eq!(found.reason, None, "{cut:?}");
        let Offer { index, frames, .. } = found.offers[0];
        let video = library.candidate(index);
        let markers = cut.markers.iter().map(|marker| {
            let frames = marker.on(&video.clock, frames.start, video.frames);
            frames.unwrap().start
        });
        let markers = markers.collect();
        (cut.name, index, (frames.start, frames.end), markers)
    });
    found.collect()
}

/// The index and frames of the best video, and the reason if the match is not confident.
type Matched = (Option<(usize, u64, u64)>, String);

fn describe(list: &str, videos: Vec<Candidate>) -> Vec<Matched> {
    let cuts = parse(list).unwrap().cuts;
    let matches = library(videos).find(&cuts).into_iter();
    let results = matches.map(|found| {
        let best = found.offers.first();
        let best = best.map(|offer| (offer.index, offer.frames.start, offer.frames.end));
        let reason = found.reason.map(|reason| reason.to_string());
        (best, reason.unwrap_or_default())
    });
    results.collect()
}

#[test]
fn what_is_exported_is_found_again() {
    for format in Format::ALL {
        if format.is_marker_list() {
            continue;
        }
        let source = interchange::tests::source(25, 1, false);
        let candidate = Candidate {
            filename: source.filename.clone(),
            reel: source.reel.clone(),
            clock: source.clock,
            frames: source.frames,
            card: None,
            project: "Library".to_owned(),
            origin: Origin::default(),
        };
        let document = interchange::write(format, "t", std::slice::from_ref(&source)).unwrap();
        let cuts = parse(document.text).unwrap().cuts;
        let matches = library(vec![candidate]).find(&cuts);
        let frames = |index: usize| {
            assert_eq!(matches[index].reason, None, "{format:?}: {:?}", cuts[index]);
            matches[index].offers[0].frames
        };
        let clips = cuts.iter().enumerate().filter(|(_, cut)| !cut.is_marker);
        let clips = clips.map(|(index, cut)| (cut.name.clone().unwrap(), frames(index)));
        let expected = source
            .subclips
            .iter()
            .map(|clip| (interchange::one_line(&clip.name), clip.frames));
        assert_eq!(
            clips.collect::<Vec<_>>(),
            expected.collect::<Vec<_>>(),
            "{format:?}"
        );
        // ALE has no markers.
        if matches!(format, Format::Ale(_)) {
            continue;
        }
        let markers = cuts.iter().enumerate().flat_map(|(index, cut)| {
            let start = frames(index).start;
            let markers = cut.markers.iter();
            markers.map(move |marker| marker.on(&source.clock, start, source.frames))
        });
        let starts: Vec<u64> = markers.map(|frames| frames.unwrap().start).collect();
        assert_eq!(starts[..2], [0, 50], "{format:?}");
    }
}

#[test]
fn what_is_no_list_says_what_it_is() {
    assert_eq!(parse(" \n"), Err(Error::Empty));
    for text in ["nonsense", "{}", "a,b\n1,c\n"] {
        assert_eq!(parse(text), Err(Error::Unknown), "{text}");
    }
    assert!(matches!(parse("{"), Err(Error::Json(_))));
    let check = |bytes: &[u8], expected: &str| {
        let error = parse(bytes).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    };
    check(b"PK\x03\x04....xl/workbook.xml", "save it as CSV");
    check(b"{\\rtf1\\ansi TITLE: x}", "save it as plain text");
    check(b"\xd0\xcf\x11\xe0\xa1\xb1", "AAF");
}

#[test]
fn an_indented_reference_to_a_file_keeps_its_name() {
    let item = |start: u32, file: &str| {
        format!(
            "<clipitem><rate><timebase>25</timebase></rate><in>{start}</in><out>9</out><file id='f'>{file}</file></clipitem>"
        )
    };
    let items = item(1, "<name>a.mov</name>") + &item(2, "\n  ");
    let list = parse(format!("<xmeml>{items}</xmeml>")).unwrap();
    assert!(list.cuts.iter().map(Cut::media).eq(["a.mov"; 2]));
}

#[test]
fn an_empty_list_says_so() {
    for text in [
        "TITLE: nothing\nFCM: NON-DROP FRAME\n",
        "video,subclip,in,out,kind\n",
        "{\"OTIO_SCHEMA\":\"Timeline.1\"}",
        "<fcpxml version=\"1.10\"><resources/></fcpxml>",
        "<xmeml version=\"5\"><sequence/></xmeml>",
        "Heading\nFPS\t25\nColumn\nName\tStart\tEnd\nData\n",
    ] {
        let list = parse(text).unwrap();
        assert_eq!(list.cuts, [], "{text}");
        assert_eq!(
            list.warnings(),
            ["The file has no events that refer to media files."]
        );
    }
}

/// Windows, classic Mac OS and spreadsheets change line endings, encodings and byte-order marks.
#[test]
fn a_list_is_the_same_however_it_was_saved() {
    let list = "TITLE: café\n\
        001  AX       V     C        00:00:02:00 00:00:04:00 01:00:00:00 01:00:02:00\n\
        * FROM CLIP NAME: Café.mov\n";
    let expected = [(None, 2, (50, 100), vec![])];
    assert_eq!(found(list), expected);
    let utf16 = |text: &str, order: fn(u16) -> [u8; 2]| {
        text.encode_utf16().flat_map(order).collect::<Vec<u8>>()
    };
    let latin = list.chars().map(|c| u8::try_from(c).unwrap()).collect();
    for bytes in [
        format!("\u{feff}\u{feff}\r\n{}", list.replace('\n', "\r\n")).into_bytes(),
        list.replace('\n', "\r").into_bytes(),
        utf16(&format!("\u{feff}{list}"), u16::to_le_bytes),
        utf16(&format!("\u{feff}{list}"), u16::to_be_bytes),
        latin,
        format!("{list}\u{1a}\u{1a}\0\0\0").into_bytes(),
        list.replace('\n', ",,\r\n").into_bytes(),
        list.lines()
            .flat_map(|line| ["\"", line, "\"\r\n"])
            .collect::<String>()
            .into_bytes(),
    ] {
        let saved = parse(&bytes).unwrap();
        let warnings = Vec::new();
        assert_eq!(List { warnings, ..saved }, parse(list).unwrap());
    }
}

proptest! {
    #[test]
    fn any_text_is_read_or_refused(
        text in "(001  A V C 0[0-9]:00:0[0-9]:00 00:00:0[0-9]:0[0-9] 0[01]:00:00:00 01:00:00:00\n)?(M2  A  -?[0-9]{1,20}.[0-9] 00:00:00:00\n)?(\\* ?(LOC|FROM CLIP NAME|FINAL CUT PRO REEL):.{0,30}\n){0,3}.{0,40}",
    ) {
        check_any(&text)?;
    }

    #[test]
    fn any_table_is_read(
        text in "(File|Reel|Name)[,;\t](In|Start Frame|Start)[,;\t](Out|Duration|End)\n(([a-z.\"]{0,6}|-?[0-9:;.,]{0,20})[,;\t]){0,12}\n(([0-9:;.]{0,24})[,;\n]){0,12}",
    ) {
        check_any(&text)?;
    }

    /// Uses extreme numbers that no NLE would write.
    #[test]
    fn any_timeline_is_read(numbers in proptest::collection::vec("-?[0-9]{1,20}", 10), shape in 0..3) {
        let [a, b, c, d, e, f, g, h, i, j] = <&[String; 10]>::try_from(numbers.as_slice()).unwrap();
        let text = match shape {
            0 => format!(
                "<fcpxml><resources><asset id=\"a\" name=\"night\" start=\"{a}/{b}s\" duration=\"{c}s\"/>\
                <media id=\"m\"><sequence tcStart=\"{d}s\"><spine><ref-clip ref=\"m\" offset=\"{e}s\"/>\
                <asset-clip ref=\"a\" offset=\"{f}s\" start=\"{g}/{h}s\" duration=\"{i}s\"><timeMap>\
                <timept time=\"{j}s\" value=\"{a}s\"/><timept time=\"{b}s\" value=\"{c}s\"/></timeMap></asset-clip>\
                </spine></sequence></media></resources><project><sequence><spine>\
                <ref-clip ref=\"m\" offset=\"{d}s\" start=\"{e}s\" duration=\"{f}s\"/></spine></sequence></project></fcpxml>"
            ),
            1 => format!(
                "<xmeml><sequence id=\"s\"><media><video><track><clipitem><rate><timebase>{a}</timebase></rate>\
                <in>{b}</in><out>{c}</out><start>{d}</start><end>{e}</end><file id=\"f\"><name>night</name>\
                <duration>{f}</duration><timecode><frame>{g}</frame></timecode></file><filter><effect>\
                <effectid>timeremap</effectid><parameter><parameterid>speed</parameterid><value>{h}.5</value>\
                </parameter></effect></filter></clipitem><clipitem><in>{i}</in><out>{j}</out><sequence id=\"s\"/>\
                </clipitem></track></video></media></sequence></xmeml>"
            ),
            _ => {
                let time = |value: &str, rate: &str| format!("{{\"value\":{value}.5,\"rate\":{rate}}}");
                let range = |start, length, rate| {
                    format!("{{\"start_time\":{},\"duration\":{}}}", time(start, rate), time(length, rate))
                };
                let digits = |text: &str| text.trim_start_matches(['-', '0']).to_owned() + "1";
                let [a, b, c, d, e, f, g] = [a, b, c, d, e, f, g].map(|text| digits(text));
                format!(
                    "{{\"OTIO_SCHEMA\":\"Track.1\",\"source_range\":{},\"children\":[{{\"OTIO_SCHEMA\":\"Clip.1\",\
                    \"name\":\"night\",\"source_range\":{},\"effects\":[{{\"OTIO_SCHEMA\":\"LinearTimeWarp.1\",\
                    \"time_scalar\":{h}}}]}}]}}",
                    range(&a, &b, "25"), range(&c, &d, &format!("{}.{}", &e[..1], f)), h = g
                )
            }
        };
        check_any(&text)?;
    }
}

fn check_any(text: &str) -> Result<(), TestCaseError> {
    let Ok(list) = parse(text) else {
        return Ok(());
    };
    let library = library(videos());
    for (found, cut) in library.find(&list.cuts).into_iter().zip(&list.cuts) {
        prop_assert!(found.reason.is_some() || found.offers.len() == 1);
        for offer in found.offers {
            let video = library.candidate(offer.index);
            prop_assert!(offer.frames.is_within(video.frames));
            for marker in &cut.markers {
                let _any = marker.on(&video.clock, offer.frames.start, video.frames);
            }
        }
        let _any = cut.range.describe();
    }
    Ok(())
}
