//! Tests of time effects, multicam angles, mixed rates and disabled tracks, as NLEs write them.

use serde_json::json;

use super::transitions::{
    asset_clip, check, clip_item, event, fcpxml, motion, otio_clip, otio_range, otio_track, shown,
    time_remap, xmeml,
};
use super::*;

/// Checks the frames of a list that doesn't say them exactly, and that it warns of that.
#[track_caller]
fn check_widened(list: &str, expected: &[(u64, u64)]) {
    check(list, expected);
    assert_eq!(shown(list, Purpose::Subclips), shown(list, Purpose::Pull));

    let warnings = parse(list).unwrap().warnings().concat();
    assert!(
        warnings.contains("every frame that it could show"),
        "{list}"
    );
}

fn with_effects(mut item: serde_json::Value, effects: serde_json::Value) -> serde_json::Value {
    item["effects"] = effects;
    item
}

fn lookup(offsets: &[f64]) -> serde_json::Value {
    json!({ "OTIO_SCHEMA": "TimeEffect.1", "metadata": { "lookup": offsets } })
}

fn rate(timebase: u32) -> String {
    format!("<rate><timebase>{timebase}</timebase></rate>")
}

fn at_rate(sequence: &str, timebase: u32) -> String {
    sequence.replacen("<media>", &(rate(timebase) + "<media>"), 1)
}

#[test]
fn a_reversed_otio_clip_starts_at_its_earliest_frame() {
    check(&otio_clip(100, 40, -1.5).to_string(), &[(100, 160)]);
    check(&otio_clip(69, 100, -0.31).to_string(), &[(69, 100)]);

    let mut trimmed = otio_track(&[otio_clip(100, 40, -2.0)]);
    trimmed["source_range"] = otio_range(0, 10);
    check(&trimmed.to_string(), &[(160, 180)]);

    let mut converted = otio_clip(100, 40, -1.0);
    converted["metadata"] = json!({ "cmx_3600": {} });
    check_widened(&converted.to_string(), &[(61, 140)]);
    assert_eq!(found(&converted.to_string())[0].2, (61, 101));
}

#[test]
fn premiere_has_other_conventions_for_otio() {
    let list = |speed| {
        let mut track = otio_track(&[otio_clip(100, 40, speed)]);
        track["metadata"] = json!({ "PremierePro_OTIO": {} });
        track.to_string()
    };
    check(&list(2.0), &[(100, 180)]);
    check_widened(&list(0.5), &[(100, 140)]);
    check_widened(&list(-1.0), &[(0, 1000)]);
}

#[test]
fn a_lookup_moves_each_frame() {
    let list = |effects| with_effects(otio_clip(50, 4, 1.0), effects).to_string();
    let double = json!({ "OTIO_SCHEMA": "LinearTimeWarp.1", "time_scalar": 2 });

    check(&list(json!([lookup(&[0.0, 2.0, 4.0, 6.0])])), &[(50, 60)]);
    check(&list(json!([lookup(&[9.0, 3.0, -7.5, 0.0])])), &[(44, 60)]);
    check(&list(json!([double, lookup(&[2.0; 4])])), &[(54, 62)]);
    let stacked = json!([
        lookup(&[0.0, 0.0, 5.0, 20.0]),
        lookup(&[0.0, 0.0, 0.0, -1.0])
    ]);
    check(&list(stacked), &[(50, 58)]);
}

#[test]
fn an_unknown_time_effect_takes_the_whole_video() {
    let otio = |effect| with_effects(otio_clip(100, 50, 1.0), json!([effect])).to_string();
    let item = |effect: &str| xmeml(&[clip_item([0, 50, 100, 150], effect)]);
    let variable = time_remap(100, &[(0, 0), (10, 20)]).replace(
        "</effect>",
        "<parameter><parameterid>variablespeed</parameterid><value>1</value></parameter></effect>",
    );
    let clip = asset_clip([0, 100, 50], &[]);

    for list in [
        otio(json!({ "OTIO_SCHEMA": "TimeEffect.1", "name": "Motion Control" })),
        otio(json!({ "OTIO_SCHEMA": "LinearTimeWarp.1", "time_scalar": null })),
        otio(json!({ "OTIO_SCHEMA": "Effect.1", "effect_name": "Time Warp" })),
        item(&variable),
        item(&time_remap(0, &[])),
        item("<filter><effect><name>Twixtor Pro</name></effect></filter>"),
        fcpxml(&[clip.replace("<timeMap>", "<filter-video name='Twixtor'/><timeMap>")]),
        fcpxml(&[clip.replace("<timeMap>", "<timeMap><timept time='0s' value='later'/>")]),
        // The map ends before the clip starts.
        fcpxml(&[asset_clip([0, 100, 50], &[(0, 100), (50, 200)])]),
        event(1, "V C", [100, 150, 0, 50]) + "* TIMEWARP EFFECT\n",
    ] {
        check_widened(&list, &[(0, 1000)]);
        assert_eq!(shown(&list, Purpose::Stringout), [(100, 150, 0)]);
    }

    // The points of slow motion can be beyond the video.
    let late = clip_item([0, 50, 5000, 5050], &variable);
    check_widened(&xmeml(&[late]), &[(0, 1000)]);
}

#[test]
fn an_unreadable_otio_range_takes_the_whole_video() {
    let mut clip = otio_clip(100, 50, 0.5);
    clip["source_range"]["start_time"]["rate"] = json!(null);
    check_widened(&clip.to_string(), &[(0, 1000)]);
}

#[test]
fn other_effects_change_nothing() {
    let effects = json!([
        { "OTIO_SCHEMA": "Effect.1", "effect_name": "Resolve Effect" },
        { "OTIO_SCHEMA": "TimeEffect.1", "enabled": false },
    ]);
    for list in [
        with_effects(otio_clip(100, 50, 1.0), effects).to_string(),
        event(1, "V C", [100, 125, 0, 25]) + &motion("050.0", 100) + "* TIMEWARP EFFECT\n",
    ] {
        check(&list, &[(100, 150)]);
        assert_eq!(parse(list).unwrap().warnings(), [""; 0]);
    }
}

#[test]
fn an_unknown_effect_on_a_nested_sequence_takes_all_of_its_clips() {
    let mut nested = otio_track(&[otio_clip(100, 50, 1.0), otio_clip(300, 50, 1.0)]);
    nested["source_range"] = otio_range(10, 20);
    let list = with_effects(nested, json!([{ "OTIO_SCHEMA": "TimeEffect.1" }])).to_string();

    check_widened(&list, &[(100, 150), (300, 350)]);
    assert_eq!(shown(&list, Purpose::Stringout), [(110, 130, 0)]);
}

#[test]
fn a_cut_within_an_eased_ramp_takes_the_whole_ramp() {
    let ramp = [(0, 0), (100, 100), (200, 500)];
    let list = |start, attributes: &str| {
        let point = "<timept time='90100/25s'";
        let clip = asset_clip([0, start, 20], &ramp);
        fcpxml(&[clip.replace(point, &format!("{point} {attributes}"))])
    };
    let eased = "interp='smooth2' inTime='10/25s' outTime='10/25s'";
    check(&list(75, "interp='linear'"), &[(75, 95)]);
    check(&list(60, eased), &[(60, 80)]);
    check_widened(&list(75, eased), &[(75, 140)]);
    check_widened(&list(75, ""), &[(0, 500)]);

    let curved = time_remap(100, &ramp).replace("<when>100", "<outbez/><when>100");
    check_widened(
        &xmeml(&[clip_item([0, 20, 90, 110], &curved)]),
        &[(90, 500)],
    );
}

#[test]
fn a_clip_holds_the_last_frame_of_its_media() {
    for speed in [1.01, 2.0, 100.0] {
        check(&otio_clip(880, 120, speed).to_string(), &[(880, 1000)]);
    }
    let double = time_remap(200, &[]);
    check(
        &xmeml(&[clip_item([0, 50, 490, 540], &double)]),
        &[(980, 1000)],
    );

    // The timeline's media is longer than the video, so frames are missing.
    let mut clip = otio_clip(880, 120, 2.0);
    clip["media_reference"]["available_range"] = otio_range(0, 1001);
    let cuts = parse(clip.to_string()).unwrap().cuts;
    assert_eq!(library(videos()).find(&cuts)[0].offers[0].missing_frames, 1);
}

#[test]
fn an_fcp7_item_lasts_as_long_as_its_longer_range() {
    check(&xmeml(&[clip_item([1574, 1618, 7, 50], "")]), &[(7, 51)]);
    check(&xmeml(&[clip_item([1574, 1618, 7, 52], "")]), &[(7, 52)]);
}

#[test]
fn an_fcp7_freeze_frame_is_at_its_offset() {
    let freeze = "<stillframe>TRUE</stillframe><stillframeoffset>20</stillframeoffset>";
    check(&xmeml(&[clip_item([0, 50, 500, 550], freeze)]), &[(20, 21)]);
}

#[test]
fn the_points_of_an_fcp7_item_can_count_at_either_rate() {
    let list = |points, ticks| at_rate(&xmeml(&[clip_item(points, ticks)]), 50);
    let ticks =
        "<pproTicksIn>1016064000000</pproTicksIn><pproTicksOut>1524096000000</pproTicksOut>";

    check(&list([0, 100, 100, 150], ""), &[(100, 150)]);
    check(&list([0, 100, 200, 300], ticks), &[(100, 150)]);
    check_widened(&list([0, 100, 200, 300], ""), &[(100, 300)]);
    assert_eq!(found(&list([0, 100, 200, 300], ""))[0].2, (100, 150));
}

#[test]
fn a_nested_fcp7_sequence_has_its_own_rate() {
    let inner = at_rate(&xmeml(&[clip_item([0, 1000, 0, 1000], "")]), 25);
    let inner = inner.replace("<xmeml>", "").replace("</xmeml>", "");
    let item = format!(
        "<clipitem><start>0</start><end>100</end><in>200</in><out>300</out>{inner}</clipitem>"
    );
    check(&at_rate(&xmeml(&[item]), 50), &[(100, 150)]);
}

#[test]
fn a_pull_has_the_frames_that_are_partly_shown_at_another_rate() {
    let item = clip_item([0, 24, 18, 42], "").replace(&rate(25), &rate(24));
    let list = xmeml(&[item.replace("1000", "960")]);
    check(&list, &[(18, 44)]);
    assert_eq!(shown(&list, Purpose::Subclips), [(19, 44, 0)]);
}

/// At 22 hours, 23.976 fps and 24000/1001 fps are two frames apart.
#[test]
fn otio_times_are_converted_with_their_written_rates() {
    let start = |value: f64| {
        let range = |value: f64, rate: f64| json!({ "start_time": { "value": value, "rate": rate }, "duration": { "value": 9, "rate": rate } });
        let mut clip = otio_clip(0, 1, 1.0);
        clip["source_range"] = range(value, 24000.0 / 1001.0);
        clip["media_reference"]["available_range"] = range(1_900_000.0, 23.976);
        parse(clip.to_string()).unwrap().cuts[0].range.describe()[0].clone()
    };
    assert_eq!(start(1_900_009.9), "1900008");
    assert_eq!(start(1_900_008.0), "1900008");
}

#[test]
fn a_multiclip_shows_its_active_angle() {
    let angle = |name: &str, is_active: bool, start: i32| {
        let item = clip_item([start, start + 1000, 0, 1000], "");
        let item = item
            .replace("id='f'", &format!("id='{name}'"))
            .replace("A001C003", name);
        format!(
            "<angle><activevideoangle>{is_active}</activevideoangle>\
            <clip><media><video><track>{item}</track></video></media></clip></angle>"
        )
    };
    let list = |is_active, sync: &str| {
        let item = |first: u32, multiclip: &str| {
            let last = first + 30;
            format!("<clipitem><in>{first}</in><out>{last}</out>{multiclip}</clipitem>")
        };
        let angles = angle("A001C003", false, 0) + &angle("B002C001", is_active, 5);
        xmeml(&[
            item(10, &format!("<multiclip id='m'>{sync}{angles}</multiclip>")),
            item(100, "<multiclip id='m'/>"),
        ])
    };

    let events = found(&list(true, "")).into_iter();
    let events: Vec<_> = events
        .map(|(_, video, frames, _)| (video, frames))
        .collect();
    assert_eq!(events, [(1, (5, 35)), (1, (95, 125))]);
    check_widened(&list(true, "<synctype>3</synctype>"), &[(0, 1000); 2]);
    check_widened(&list(false, ""), &[(0, 1000); 4]);
}

#[test]
fn a_disabled_track_shows_nothing() {
    let hidden = clip_item([0, 30, 500, 530], "");
    let tracks = format!("</track><track>{hidden}<enabled>FALSE</enabled>");
    let xmeml = xmeml(&[clip_item([0, 30, 10, 40], ""), tracks]);

    let mut hidden = otio_track(&[otio_track(&[otio_clip(500, 30, 1.0)])]);
    hidden["enabled"] = json!(false);
    let tracks = [otio_track(&[otio_clip(10, 30, 1.0)]), hidden];
    let otio = json!({ "OTIO_SCHEMA": "Stack.1", "children": tracks });

    for list in [xmeml, otio.to_string()] {
        check(&list, &[(10, 40)]);
        assert_eq!(parse(list).unwrap().left_out.disabled, 1);
    }
}

#[test]
fn an_fcpxml_clip_can_start_before_its_container() {
    let list =
        "<sync-clip duration='2s'><asset-clip ref='a' offset='-4s' duration='40s'/></sync-clip>";
    check(&fcpxml(&[list.to_owned()]), &[(100, 150)]);
}

#[test]
fn a_stringout_warns_of_speed_changes() {
    let warns = |list: &str| {
        let list = parse_for(list.as_bytes(), Purpose::Stringout).unwrap();
        list.warnings()
            .concat()
            .contains("forwards at normal speed")
    };
    let item = |effect: &str| xmeml(&[clip_item([0, 50, 100, 150], effect)]);
    let cut = event(1, "V C", [100, 150, 0, 50]);

    for list in [
        otio_clip(100, 40, -1.0).to_string(),
        otio_clip(100, 40, 0.0).to_string(),
        item(&time_remap(200, &[])),
        fcpxml(&[asset_clip([0, 0, 50], &[(0, 100), (50, 200)])]),
        cut.clone() + "M2 A001R1AB -025.0 01:00:04:00\n",
        cut.clone() + "* TIMEWARP EFFECT\n",
    ] {
        assert!(warns(&list), "{list}");
    }
    for list in [
        otio_clip(100, 40, 1.0).to_string(),
        item(&time_remap(100, &[])),
        fcpxml(&[asset_clip([0, 0, 50], &[(0, 100), (50, 150)])]),
        cut,
    ] {
        assert!(!warns(&list), "{list}");
    }
}

#[test]
fn frames_are_described_as_timecodes() {
    let mut clip = otio_clip(0, 1, 1.0);
    clip["source_range"] = otio_range(90_010, 40);
    let cut = parse(clip.to_string()).unwrap().cuts.remove(0);
    assert_eq!(cut.describe(true), ["01:00:00:10", "01:00:02:00"]);
}

#[test]
fn a_merged_event_lists_its_repeats() {
    let events = [
        event(1, "V C", [100, 150, 0, 50]),
        event(2, "A C", [100, 150, 0, 50]),
        event(3, "V C", [100, 150, 50, 100]),
    ];
    let cuts = parse(events.concat()).unwrap().cuts;
    assert_eq!(cuts.len(), 1);
    assert_eq!(cuts[0].repeated_by, ["003"]);
}
