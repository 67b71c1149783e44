//! Tests that events have every frame that a timeline shows, in transitions and at any speed.

use serde_json::json;

use super::*;

/// The frames that each event shows, and how many more the video lacks. Every match must be confident.
pub(super) fn shown(list: &str, purpose: Purpose) -> Vec<(u64, u64, u64)> {
    let cuts = parse_for(list.as_bytes(), purpose).unwrap().cuts;
    let matches = library(videos()).find(&cuts);
    let shown = matches.into_iter().map(|found| {
        assert_eq!(found.reason, None, "{list}");
        let offer = &found.offers[0];
        (offer.shown.start, offer.shown.end, offer.missing_frames)
    });
    shown.collect()
}

#[track_caller]
pub(super) fn check(list: &str, expected: &[(u64, u64)]) {
    let expected: Vec<_> = expected.iter().map(|it| (it.0, it.1, 0)).collect();
    assert_eq!(shown(list, Purpose::Pull), expected, "{list}");
}

/// Frames of `A001C003.mov` or of the timeline as timecodes.
fn timecodes(frames: &[u64]) -> String {
    let timecodes = frames.iter().map(|frame| {
        let seconds = frame / 25;
        format!(
            "01:{:02}:{:02}:{:02}",
            seconds / 60,
            seconds % 60,
            frame % 25
        )
    });
    timecodes.collect::<Vec<_>>().join(" ")
}

/// An EDL line for `A001C003.mov`.
pub(super) fn event(number: u32, kind: &str, frames: [u64; 4]) -> String {
    format!("{number:03} A001R1AB {kind} {}\n", timecodes(&frames))
}

pub(super) fn motion(speed: &str, start: u64) -> String {
    format!("M2 A001R1AB {speed} {}\n", timecodes(&[start]))
}

pub(super) fn xmeml(items: &[String]) -> String {
    format!(
        "<xmeml><sequence><media><video><track>{}</track></video></media></sequence></xmeml>",
        items.concat()
    )
}

pub(super) fn clip_item([start, end, first, last]: [i32; 4], effect: &str) -> String {
    format!(
        "<clipitem><rate><timebase>25</timebase></rate><start>{start}</start><end>{end}</end>\
        <in>{first}</in><out>{last}</out>\
        <file id='f'><name>A001C003.mov</name><duration>1000</duration></file>{effect}</clipitem>"
    )
}

fn transition_item(start: u32, end: u32, alignment: &str) -> String {
    format!(
        "<transitionitem><start>{start}</start><end>{end}</end>\
        <alignment>{alignment}</alignment></transitionitem>"
    )
}

pub(super) fn time_remap(percent: i32, keyframes: &[(u32, u32)]) -> String {
    let keyframes = keyframes.iter().map(|(when, value)| {
        format!("<keyframe><when>{when}</when><value>{value}</value></keyframe>")
    });
    format!(
        "<filter><effect><effectid>timeremap</effectid>\
        <parameter><parameterid>speed</parameterid><value>{percent}</value></parameter>\
        <parameter><parameterid>graphdict</parameterid>{}</parameter></effect></filter>",
        keyframes.collect::<Vec<_>>().concat()
    )
}

/// The compound clip `m` contains the whole video.
pub(super) fn fcpxml(items: &[String]) -> String {
    format!(
        "<fcpxml><resources><format id='f' frameDuration='1/25s'/>\
        <asset id='a' name='A001C003' format='f' start='3600s' duration='40s'/>\
        <media id='m'><sequence tcStart='3600s'><spine><asset-clip ref='a' offset='3600s'/></spine>\
        </sequence></media></resources><project><sequence><spine>{}</spine></sequence></project></fcpxml>",
        items.concat()
    )
}

pub(super) fn asset_clip([offset, start, duration]: [u32; 3], keyframes: &[(u32, u32)]) -> String {
    let keyframes = keyframes.iter().map(|(time, value)| {
        let [time, value] = [time, value].map(|frame| frame + 90_000);
        format!("<timept time='{time}/25s' value='{value}/25s'/>")
    });
    format!(
        "<asset-clip ref='a' offset='{offset}/25s' start='{}/25s' duration='{duration}/25s'>\
        <timeMap>{}</timeMap></asset-clip>",
        start + 90_000,
        keyframes.collect::<Vec<_>>().concat()
    )
}

fn dissolve(offset: u32, duration: u32) -> String {
    format!("<transition offset='{offset}/25s' duration='{duration}/25s'/>")
}

fn otio_time(frames: u32) -> serde_json::Value {
    json!({ "value": frames, "rate": 25 })
}

pub(super) fn otio_range(start: u32, duration: u32) -> serde_json::Value {
    json!({ "start_time": otio_time(start), "duration": otio_time(duration) })
}

pub(super) fn otio_clip(start: u32, duration: u32, speed: f64) -> serde_json::Value {
    json!({
        "OTIO_SCHEMA": "Clip.1",
        "source_range": otio_range(start, duration),
        "media_reference": { "target_url": "A001C003.mov", "available_range": otio_range(0, 1000) },
        "effects": [{ "OTIO_SCHEMA": "LinearTimeWarp.1", "time_scalar": speed }],
    })
}

fn otio_transition(before: u32, after: u32) -> serde_json::Value {
    json!({ "OTIO_SCHEMA": "Transition.1", "in_offset": otio_time(before), "out_offset": otio_time(after) })
}

pub(super) fn otio_track(children: &[serde_json::Value]) -> serde_json::Value {
    json!({ "OTIO_SCHEMA": "Track.1", "children": children })
}

/// Seven clips of 50 frames: a cut, a dissolve, a reversed clip, double speed, a dissolve out of
/// double speed, and a clip that overlaps the first. The dissolves last 10 frames and are centred.
#[test]
fn the_same_edit_has_the_same_frames_in_every_format() {
    let edl = [
        event(1, "V C", [0, 50, 0, 50]),
        event(2, "V C", [100, 145, 50, 95]),
        event(3, "V C", [145, 145, 95, 95]),
        event(3, "V D 010", [195, 250, 95, 150]),
        event(4, "V C", [349, 399, 150, 200]),
        motion("-025.0", 349),
        event(5, "V C", [400, 450, 200, 250]),
        motion("050.0", 400),
        event(6, "V C", [600, 645, 250, 295]),
        motion("050.0", 600),
        event(7, "V C", [690, 690, 295, 295]),
        event(7, "V D 010", [20, 75, 295, 350]),
        motion("050.0", 690),
    ];
    let double = time_remap(200, &[(0, 0), (500, 1000)]);
    let xmeml = xmeml(&[
        clip_item([0, 50, 0, 50], ""),
        clip_item([50, -1, 100, 155], ""),
        transition_item(95, 105, "center"),
        clip_item([-1, 150, 195, 250], ""),
        clip_item([150, 200, 650, 700], &time_remap(-100, &[])),
        clip_item([200, 250, 200, 250], &double),
        clip_item([250, -1, 300, 355], &double),
        transition_item(295, 305, "center"),
        clip_item([-1, 350, 20, 75], ""),
    ]);
    let double = [(0, 0), (500, 1000)];
    let fcpxml = fcpxml(&[
        asset_clip([0, 0, 50], &[]),
        asset_clip([50, 100, 50], &[]),
        dissolve(95, 10),
        asset_clip([100, 200, 50], &[]),
        asset_clip([150, 650, 50], &[(0, 1000), (1000, 0)]),
        asset_clip([200, 200, 50], &double),
        asset_clip([250, 300, 50], &double),
        dissolve(295, 10),
        asset_clip([300, 25, 50], &[]),
    ]);
    let otio = otio_track(&[
        otio_clip(0, 50, 1.0),
        otio_clip(100, 50, 1.0),
        otio_transition(5, 5),
        otio_clip(200, 50, 1.0),
        otio_clip(300, 50, -1.0),
        otio_clip(400, 50, 2.0),
        otio_clip(600, 50, 2.0),
        otio_transition(5, 5),
        otio_clip(25, 50, 1.0),
    ]);

    let expected = [
        (0, 50),
        (100, 155),
        (195, 250),
        (300, 350),
        (400, 500),
        (600, 710),
        (20, 75),
    ];
    for list in [edl.concat(), xmeml, fcpxml, otio.to_string()] {
        check(&list, &expected);
        assert_eq!(shown(&list, Purpose::Subclips), shown(&list, Purpose::Pull));
    }
}

#[test]
fn the_outgoing_side_of_a_dissolve_belongs_to_the_event_that_it_continues() {
    let numbers = |list: &str| {
        let cuts = parse(list).unwrap().cuts.into_iter();
        cuts.map(|cut| cut.number.unwrap()).collect::<Vec<_>>()
    };
    let list = |outgoing: u64| {
        [
            event(2, "AA/V C", [100, 125, 0, 25]),
            event(8, "V C", [outgoing, outgoing, 25, 25]),
            event(8, "V W001 010", [300, 325, 25, 50]),
        ]
        .concat()
    };

    check(&list(125), &[(100, 135), (300, 325)]);
    assert_eq!(numbers(&list(125)), ["002", "008"]);
    check(&list(200), &[(100, 125), (200, 210), (300, 325)]);
    assert_eq!(numbers(&list(200)), ["002", "008", "008"]);

    for outgoing in [125, 200] {
        let items = shown(&list(outgoing), Purpose::Stringout);
        assert_eq!(items, [(100, 125, 0), (300, 325, 0)]);
    }
}

#[test]
fn a_fade_to_black_continues_at_the_speed_of_its_clip() {
    let list = |speed: &str, outgoing: u64| {
        [
            event(1, "V C", [100, 125, 0, 25]),
            motion(speed, 100),
            event(2, "V C", [outgoing, outgoing, 25, 25]),
            format!("002 BL V D 011 {}\n", timecodes(&[0, 11, 25, 36])),
        ]
        .concat()
    };
    check(&list("025.0", 125), &[(100, 136)]);
    check(&list("012.5", 112), &[(100, 118)]);
    check(&list("-025.0", 75), &[(65, 101)]);
    check(&list("000.0", 100), &[(100, 101)]);
}

#[test]
fn a_reversed_event_can_start_at_either_point() {
    check(
        &(event(1, "V C", [100, 150, 0, 50]) + &motion("-025.0", 149)),
        &[(100, 150)],
    );
    check(
        &(event(1, "V C", [149, 99, 0, 50]) + &motion("-025.0", 149)),
        &[(100, 150)],
    );
}

#[test]
fn transitions_outside_the_video_are_clipped_and_counted() {
    let edl = [
        event(1, "V C", [990, 995, 0, 5]),
        "001 A001R1AB V D 030 00:59:59:05 01:00:00:15 01:00:00:05 01:00:01:15\n".to_owned(),
    ];
    let xmeml = xmeml(&[
        clip_item([0, -1, 990, 1025], ""),
        transition_item(5, 35, "start"),
        clip_item([-1, 40, -20, 15], ""),
    ]);
    let fcpxml = fcpxml(&[
        asset_clip([0, 990, 10], &[]),
        dissolve(5, 30),
        asset_clip([10, 0, 30], &[]),
    ]);

    let expected = [(990, 1000, 25), (0, 15, 20)];
    assert_eq!(shown(&edl.concat(), Purpose::Pull), expected);

    // These give the length of the media, so the NLE holds its first and last frame.
    check(&xmeml, &[(990, 1000), (0, 15)]);
    check(&fcpxml, &[(990, 1000), (0, 30)]);
}

#[test]
fn a_pull_has_repeats_and_the_audio_of_a_split_edit() {
    let list = [
        event(1, "V C", [100, 150, 0, 50]),
        event(1, "AA C", [100, 160, 0, 60]),
        event(2, "V C", [100, 150, 50, 100]),
    ]
    .concat();
    check(&list, &[(100, 150), (100, 160), (100, 150)]);
    assert_eq!(shown(&list, Purpose::Subclips), [(100, 150, 0)]);

    let clip =
        "<asset-clip ref='a' start='3604s' duration='2s' audioStart='3603s' audioDuration='3s'/>";
    check(&fcpxml(&[clip.to_owned()]), &[(75, 150)]);
}

#[test]
fn lines_that_cannot_be_read_are_counted() {
    let list = [
        event(1, "V C", [100, 150, 0, 50]),
        motion("fast", 100),
        event(2, "V C", [200, 200, 50, 100]),
        "003 A001R1AB V C 01:00:0\n".to_owned(),
    ];
    assert_eq!(parse(list.concat()).unwrap().left_out.unreadable, 3);
}

#[test]
fn slow_motion_is_rounded_outwards() {
    let item = clip_item([0, 50, 101, 151], &time_remap(50, &[]));
    check(&xmeml(&[item]), &[(50, 76)]);
    let clip = asset_clip([0, 101, 50], &[(0, 0), (2000, 1000)]);
    check(&fcpxml(&[clip]), &[(50, 76)]);
}

#[test]
fn a_ramp_has_the_frames_at_which_it_turns() {
    let ramp = [(0, 100), (25, 200), (50, 150)];
    let item = clip_item([0, 50, 0, 50], &time_remap(100, &ramp));
    check(&xmeml(&[item]), &[(100, 200)]);
    check(&fcpxml(&[asset_clip([0, 0, 50], &ramp)]), &[(100, 200)]);

    let freeze = time_remap(0, &[(0, 70), (50, 70)]);
    check(&xmeml(&[clip_item([0, 50, 0, 50], &freeze)]), &[(70, 71)]);
}

#[test]
fn a_transition_extends_fcp7_items_that_end_at_the_edit_point() {
    let list = |alignment: &str, end: u32| {
        xmeml(&[
            clip_item([0, 50, 100, 150], ""),
            transition_item(40, end, alignment),
            clip_item([50, 100, 200, 250], ""),
        ])
    };
    check(&list("center", 60), &[(100, 160), (190, 250)]);
    check(&list("end", 50), &[(100, 150), (190, 250)]);
    check(&list("end-black", 50), &[(100, 150), (200, 250)]);
}

#[test]
fn the_speed_of_a_nested_sequence_applies_to_its_clips() {
    let nested = format!(
        "<clipitem><start>0</start><end>50</end><in>50</in><out>100</out>\
        <sequence><media><video><track>{}</track></video></media></sequence>{}</clipitem>",
        clip_item([0, 1000, 0, 1000], ""),
        time_remap(200, &[])
    );
    check(&xmeml(&[nested]), &[(100, 200)]);

    let compound = asset_clip([0, 50, 50], &[(0, 0), (500, 1000)])
        .replace("asset-clip", "ref-clip")
        .replace("ref='a'", "ref='m'");
    check(&fcpxml(&[compound]), &[(100, 200)]);

    let mut track = otio_track(&[otio_clip(0, 1000, 1.0)]);
    track["source_range"] = otio_range(100, 50);
    track["effects"] = json!([{ "OTIO_SCHEMA": "LinearTimeWarp.1", "time_scalar": 2 }]);
    check(&track.to_string(), &[(100, 200)]);
}

#[test]
fn a_nested_clip_is_trimmed_before_its_speed_applies() {
    let mut track = otio_track(&[otio_clip(100, 50, 2.0)]);
    track["source_range"] = otio_range(10, 20);
    check(&track.to_string(), &[(120, 160)]);
}

#[test]
fn a_nested_clip_can_be_visible_only_during_a_transition() {
    let mut nested = otio_track(&[otio_clip(100, 50, 1.0), otio_clip(300, 50, 1.0)]);
    nested["source_range"] = otio_range(0, 50);
    let list = otio_track(&[nested, otio_transition(0, 10), otio_clip(500, 50, 1.0)]).to_string();

    check(&list, &[(100, 150), (300, 310), (500, 550)]);
    let items = shown(&list, Purpose::Stringout);
    assert_eq!(items, [(100, 150, 0), (500, 550, 0)]);
}
