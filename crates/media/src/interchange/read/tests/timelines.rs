//! Tests of FCPXML, Final Cut Pro 7 XML and OTIO.

use super::*;

/// Checks the video and frames of each event, and the counts of skipped titles, disabled clips and
/// audio files.
fn check(list: &str, expected: &[(usize, u64, u64)], left_out: [usize; 3]) {
    let found = found(list);
    let found = found
        .iter()
        .map(|(_, video, (start, end), _)| (*video, *start, *end));
    assert_eq!(found.collect::<Vec<_>>(), expected, "{list}");
    let LeftOut {
        titles,
        disabled,
        audio_only,
        ..
    } = parse(list).unwrap().left_out;
    assert_eq!([titles, disabled, audio_only], left_out);
}

fn fcpxml(spine: &str) -> String {
    format!(
        "<?xml version=\"1.0\"?><!DOCTYPE fcpxml><fcpxml version=\"1.11\"><resources>\
        <asset id=\"r1\" name=\"A001C003\" start=\"3600s\" duration=\"40s\" hasVideo=\"1\" hasAudio=\"1\">\
        <media-rep src=\"file:///cards/A001C003.mov\"/></asset>\
        <asset id=\"r2\" name=\"B002C001\" start=\"3600s\" duration=\"40s\" hasVideo=\"1\"/>\
        <asset id=\"r3\" name=\"music\" start=\"0s\" duration=\"90s\" hasAudio=\"1\"><media-rep src=\"file:///music.wav\"/></asset>\
        <media id=\"r4\"><sequence duration=\"20s\" tcStart=\"0s\"><spine>\
        <asset-clip ref=\"r1\" offset=\"0s\" start=\"3610s\" duration=\"10s\"/>\
        <asset-clip ref=\"r2\" offset=\"10s\" start=\"3600s\" duration=\"10s\"/></spine></sequence></media>\
        <media id=\"r5\"><multicam tcStart=\"0s\"><mc-angle angleID=\"a\"><asset-clip ref=\"r1\" offset=\"0s\" duration=\"40s\"/></mc-angle>\
        <mc-angle angleID=\"b\"><gap offset=\"0s\" duration=\"5s\"/><asset-clip ref=\"r2\" offset=\"5s\" duration=\"35s\"/></mc-angle></multicam></media>\
        </resources><library><event name=\"Day 1\"><asset-clip ref=\"r2\" name=\"B002C001\"/><project name=\"Cut 2\"><sequence tcStart=\"3600s\">\
        <spine>{spine}</spine></sequence></project></event></library></fcpxml>"
    )
}

#[test]
fn clips_inside_others_are_found_as_far_as_they_are_seen() {
    let check = |spine: &str, expected: &[(usize, u64, u64)], left_out| {
        check(&fcpxml(spine), expected, left_out);
    };
    check(
        "<asset-clip ref=\"r1\" offset=\"3600s\" start=\"3601s\" duration=\"1s\"/><gap offset=\"3601s\" duration=\"9s\">\
        <asset-clip ref=\"r2\" lane=\"1\" offset=\"2s\" start=\"3602s\" duration=\"2s\"/></gap>",
        &[(0, 25, 50), (1, 50, 100)],
        [0, 0, 0],
    );
    // A compound clip: the last two seconds of its first clip, and the first of its second.
    check(
        "<ref-clip ref=\"r4\" offset=\"3600s\" start=\"8s\" duration=\"3s\"/>",
        &[(0, 450, 500), (1, 0, 25)],
        [0, 0, 0],
    );
    check(
        "<mc-clip ref=\"r5\" offset=\"3600s\" start=\"6s\" duration=\"2s\"><mc-source angleID=\"b\" srcEnable=\"video\"/>\
        <mc-source angleID=\"a\" srcEnable=\"audio\"/></mc-clip>",
        &[(1, 25, 75)],
        [0, 0, 0],
    );
    check(
        "<sync-clip offset=\"3600s\" start=\"3602s\" duration=\"2s\"><asset-clip ref=\"r1\" offset=\"3600s\" duration=\"40s\"/>\
        <asset-clip ref=\"r3\" lane=\"-1\" offset=\"3600s\" duration=\"40s\"/></sync-clip>",
        &[(0, 50, 100)],
        [0, 0, 1],
    );
    check(
        "<audition offset=\"3600s\"><asset-clip ref=\"r1\" start=\"3601s\" duration=\"1s\"/><asset-clip ref=\"r2\" duration=\"1s\"/></audition>\
        <title ref=\"r9\" offset=\"3601s\" duration=\"5s\"/><asset-clip ref=\"r2\" offset=\"3606s\" enabled=\"0\" duration=\"1s\"/>",
        &[(0, 25, 50)],
        [1, 1, 0],
    );
    // The structure used up to version 1.5.
    check(
        "<clip name=\"x\" offset=\"3600s\" start=\"3601s\" duration=\"1s\"><video ref=\"r1\" offset=\"3600s\" start=\"3600s\" duration=\"40s\">\
        <audio ref=\"r1\" lane=\"-1\" offset=\"3600s\" start=\"3600s\" duration=\"40s\"/></video></clip>",
        &[(0, 25, 50)],
        [0, 0, 0],
    );
    // At double speed.
    check(
        "<asset-clip ref=\"r1\" offset=\"3600s\" start=\"3601s\" duration=\"1s\"><timeMap><timept time=\"0s\" value=\"0s\"/>\
        <timept time=\"20s\" value=\"40s\"/></timeMap></asset-clip>",
        &[(0, 50, 100)],
        [0, 0, 0],
    );
}

#[test]
fn compound_clips_that_contain_each_other_end() {
    let level = |number: usize| {
        let inner = format!(
            "<ref-clip ref=\"m{}\" offset=\"0s\" duration=\"9s\"/>",
            number + 1
        );
        format!(
            "<media id=\"m{number}\"><sequence duration=\"9s\"><spine>{}</spine></sequence></media>",
            inner.repeat(10)
        )
    };
    let media: String = (0..12).map(level).collect();
    let list = format!(
        "<fcpxml><resources>{media}</resources><project><sequence><spine><ref-clip ref=\"m0\" offset=\"0s\"/></spine></sequence></project></fcpxml>"
    );
    assert_eq!(parse(list), Err(Error::TooMany));
}

fn xmeml(track: &str) -> String {
    format!(
        "<!DOCTYPE xmeml><xmeml version=\"4\"><sequence id=\"s1\"><name>Cut 2</name><media><video><track>{track}</track></video></media>\
        </sequence></xmeml>"
    )
}

fn item(points: [i32; 4], inner: &str) -> String {
    let [start, end, first, last] = points;
    format!(
        "<clipitem><name>x</name><rate><timebase>25</timebase><ntsc>FALSE</ntsc></rate><start>{start}</start><end>{end}</end>\
        <in>{first}</in><out>{last}</out>{inner}</clipitem>"
    )
}

#[test]
fn sequences_inside_others_are_found_as_far_as_they_are_seen() {
    let file = "<file id=\"f1\"><name>A001C003.mov</name><duration>1000</duration></file>";
    let other = "<file id=\"f2\"><name>Café.mov</name></file>";
    let transition = "<transitionitem><start>90</start><end>110</end></transitionitem>";
    let plain = item([0, -1, 25, 135], file) + transition + &item([-1, 200, 40, 150], other);
    check(&xmeml(&plain), &[(0, 25, 135), (2, 40, 150)], [0, 0, 0]);
    let inner = format!(
        "<sequence id=\"s2\"><media><video><track>{plain}</track></video></media></sequence>"
    );
    let nested = item([0, 50, 100, 150], &inner) + &item([50, 60, 0, 10], "<sequence id=\"s2\"/>");
    // The second clip begins at 90, with its frame 40.
    let expected = [(0, 125, 135), (2, 50, 100), (0, 25, 35)];
    check(&xmeml(&nested), &expected, [0, 0, 0]);
    let title = "<generatoritem><name>Title</name></generatoritem>".to_owned();
    let disabled = item([0, 10, 0, 10], &format!("<enabled>FALSE</enabled>{file}"));
    check(
        &xmeml(&(title + &disabled + &item([0, 5, 0, 5], file))),
        &[(0, 0, 5)],
        [1, 1, 0],
    );
}

#[test]
fn retimed_items_give_the_frames_that_are_used() {
    let check = |points, parameters: &str, ticks: &str, expected: (usize, u64, u64)| {
        let inner = format!(
            "{ticks}<file id=\"f1\"><name>A001C003.mov</name><duration>1000</duration></file><filter><effect><effectid>timeremap</effectid>\
            {parameters}</effect></filter>"
        );
        check(&xmeml(&item(points, &inner)), &[expected], [0, 0, 0]);
    };
    let speed = |value: &str| {
        format!("<parameter><parameterid>speed</parameterid><value>{value}</value></parameter>")
    };
    check([0, 50, 100, 150], &speed("50"), "", (0, 50, 75));
    check([0, 50, 100, 150], &speed("200"), "", (0, 200, 300));
    let ticks =
        "<pproTicksIn>2032128000000</pproTicksIn><pproTicksOut>3048192000000</pproTicksOut>";
    check([0, 50, 100, 150], &speed("200"), ticks, (0, 200, 300));
    // The in and out points are source frames, although the clip is retimed.
    check([0, 50, 100, 200], &speed("200"), "", (0, 100, 200));
    let reverse = "<parameter><parameterid>reverse</parameterid><value>TRUE</value></parameter>";
    check(
        [0, 50, 100, 150],
        &(speed("100") + reverse),
        "",
        (0, 850, 900),
    );
}

/// Hiero writes fractions.
#[test]
fn loosely_written_numbers_are_read() {
    let list = "<!DOCTYPE xmeml><xmeml version=\"4\"><sequence><media><video><track><clipitem><name>x</name>\
        <rate><ntsc>FALSE</ntsc><timebase>25</timebase></rate><in>25.0</in><out>50.0</out>\
        <file id=\"f\"><pathurl>file://localhost/D%3a/in/A001C003.mxf</pathurl></file>\
        </clipitem></track></video></media></sequence></xmeml>";
    assert_eq!(found(list), [(Some("x".to_owned()), 0, (25, 50), vec![])]);
}

fn time(value: u64, rate: f64) -> serde_json::Value {
    serde_json::json!({ "OTIO_SCHEMA": "RationalTime.1", "value": value, "rate": rate })
}

fn range(start: u64, length: u64, rate: f64) -> serde_json::Value {
    serde_json::json!({ "OTIO_SCHEMA": "TimeRange.1", "start_time": time(start, rate), "duration": time(length, rate) })
}

fn timeline(children: &serde_json::Value, used: &serde_json::Value) -> String {
    serde_json::json!({
        "OTIO_SCHEMA": "Timeline.1",
        "name": "Cut 2",
        "tracks": { "OTIO_SCHEMA": "Stack.1", "children": [
            { "OTIO_SCHEMA": "Track.1", "kind": "Video", "source_range": used, "children": children },
        ] },
    })
    .to_string()
}

#[test]
fn clips_of_otio_are_found_whatever_the_media_begins_with() {
    let check = |available: serde_json::Value, used, expected| {
        let clip = serde_json::json!({
            "OTIO_SCHEMA": "Clip.2",
            "name": "take 3",
            "source_range": used,
            "markers": [],
            "media_references": { "DEFAULT_MEDIA": {
                "OTIO_SCHEMA": "ExternalReference.1",
                "target_url": "file:///in/A001C003%2Emov",
                "available_range": available,
            } },
            "active_media_reference_key": "DEFAULT_MEDIA",
        });
        let timeline = timeline(&serde_json::json!([clip]), &serde_json::Value::Null);
        let name = Some("take 3".to_owned());
        assert_eq!(found(&timeline), [(name, 0, expected, vec![])]);
    };
    let null = serde_json::Value::Null;
    check(range(90_000, 1000, 25.0), range(90_010, 10, 25.0), (10, 20));
    check(range(0, 1000, 25.0), range(10, 10, 25.0), (10, 20));
    check(range(0, 1000, 25.0), range(90_010, 10, 25.0), (10, 20));
    check(null, range(90_010, 10, 25.0), (10, 20));
    check(range(0, 2000, 50.0), range(20, 20, 50.0), (10, 20));
}

/// Uses the output of `OpenTimelineIO`'s EDL adapter.
#[test]
fn converted_lists_are_found_by_their_reel() {
    let clip = |start, length, effects: serde_json::Value| {
        serde_json::json!({
            "OTIO_SCHEMA": "Clip.1",
            "name": "take 3",
            "source_range": range(start, length, 25.0),
            "media_reference": { "OTIO_SCHEMA": "MissingReference.1", "name": null },
            "metadata": { "cmx_3600": { "reel": "A001R1AB", "comments": ["SOURCE FILE: A001C003"] } },
            "effects": effects,
        })
    };
    let none = serde_json::json!([]);
    let warp = serde_json::json!([{ "OTIO_SCHEMA": "LinearTimeWarp.1", "time_scalar": 2.0 }]);
    let clips = serde_json::json!([
        clip(90_000, 100, none.clone()),
        { "OTIO_SCHEMA": "Gap.1", "source_range": range(0, 50, 25.0) },
        clip(90_200, 50, warp),
        clip(90_500, 50, none),
    ]);
    let null = serde_json::Value::Null;
    check(
        &timeline(&clips, &null),
        &[(0, 0, 100), (0, 200, 300), (0, 500, 550)],
        [0; 3],
    );
    // A track of which only a part is used.
    let used = range(90, 100, 25.0);
    check(
        &timeline(&clips, &used),
        &[(0, 90, 100), (0, 200, 280)],
        [0; 3],
    );
}

#[test]
fn huge_frame_numbers_in_fcp7_markers_do_not_overflow() {
    let max = u64::MAX;
    let xml = format!(
        "<xmeml><sequence><media><video><track><clipitem><name>a.mov</name>\
         <rate><timebase>25</timebase></rate><start>{max}</start><in>0</in><out>10</out>\
         <file id='a'><name>a.mov</name></file>\
         <marker><in>{max}</in><out>-1</out></marker><marker><in>5</in><out>-1</out></marker>\
         </clipitem></track></video></media></sequence></xmeml>"
    );
    assert_eq!(parse(&xml).unwrap().cuts[0].markers.len(), 2);
    let list = markers::parse(xml.as_bytes()).unwrap();
    assert_eq!(list.markers.len(), 2);
}

#[test]
fn a_conformed_clip_uses_one_frame_per_frame_of_the_timeline() {
    let frames = |timeline: &str, duration: &str, conform: &str| {
        let list = format!(
            r#"<fcpxml><resources><format id="t" frameDuration="{timeline}s"/>
            <asset id="a" name="Café" start="0s" duration="20s"/></resources>
            <project><sequence format="t"><spine>
            <asset-clip ref="a" offset="0s" start="10/25s" duration="{duration}s">
            <conform-rate srcFrameRate="25" {conform}/></asset-clip>
            </spine></sequence></project></fcpxml>"#
        );
        found(&list)[0].2
    };
    assert_eq!(frames("1/24", "96/24", ""), (10, 106));
    assert_eq!(frames("1001/24000", "96096/24000", ""), (10, 106));
    // These play at normal speed.
    assert_eq!(frames("1/24", "96/24", "scaleEnabled=\"0\""), (10, 110));
    assert_eq!(frames("1/30", "120/30", ""), (10, 110));
}

#[test]
fn an_ntsc_clip_is_conformed_to_the_next_whole_rate() {
    for rate in [24, 30, 50, 60] {
        let list = format!(
            r#"<fcpxml><resources><format id="t" frameDuration="1/{rate}s"/>
            <asset id="a" name="A001" start="0s" duration="200s"/></resources>
            <project><sequence format="t"><spine><asset-clip ref="a" offset="0s" duration="100s">
            <conform-rate srcFrameRate="23.98"/></asset-clip></spine></sequence></project></fcpxml>"#
        );
        let range = parse(list).unwrap().cuts[0].range.describe();
        assert_eq!(range, ["0.000 s", "100.100 s"], "{rate}");
    }
}
