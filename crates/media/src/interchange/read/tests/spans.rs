//! Tests of events that name one file of a spanned recording.

use super::*;

/// A recording of two files with 1000 frames each, and its second file.
fn recording(second_start: &str, is_exact: bool) -> Vec<Candidate> {
    let mut video = candidate("GX010007.MP4", Some("R001"), "01:00:00:00", 2000);
    video.origin.first_file_frames = Some(1000);
    let mut part = candidate("GX020007.MP4", Some("R001"), second_start, 1000);
    part.origin.part = Some(PartStart {
        frame: 1000,
        is_exact,
    });
    vec![video, part]
}

fn check(list: &str, videos: Vec<Candidate>, frames: (u64, u64), reason: &str) {
    let [(best, found)] = describe(list, videos).try_into().unwrap();
    assert_eq!(best.map(|(_, start, end)| (start, end)), Some(frames));
    assert!(
        found.contains(reason) && found.is_empty() == reason.is_empty(),
        "{list}: {found}"
    );
}

#[test]
fn an_event_in_a_later_file_has_the_frames_of_the_joined_video() {
    for (start, points) in [
        ("01:00:40:00", "01:00:40:05,01:00:41:05"),
        ("01:00:00:00", "01:00:00:05,01:00:01:05"),
        ("00:00:00:00", "00:00:00:05,00:00:01:05"),
    ] {
        let list = format!("File,In,Out\nGX020007.MP4,{points}\n");
        check(&list, recording(start, true), (1005, 1030), "");
        check(&list, recording(start, false), (1005, 1030), "may be off");
    }
}

#[test]
fn a_reel_that_matches_the_video_and_its_file_is_not_ambiguous() {
    let list = "001 R001 V C 01:00:40:05 01:00:41:05 01:00:00:00 01:00:01:00";
    check(list, recording("01:00:40:00", true), (1005, 1030), "");
}

#[test]
fn a_timeline_can_have_the_duration_of_the_first_file_or_of_all() {
    for (seconds, reason) in [(40, ""), (80, ""), (60, "the duration is")] {
        let list = format!(
            r#"<fcpxml><resources><format id="f" frameDuration="1/25s"/>
            <asset id="a" name="GX010007" format="f" start="3600s" duration="{seconds}s"/></resources>
            <project><sequence><spine><asset-clip ref="a" start="3601s" duration="1s"/>
            </spine></sequence></project></fcpxml>"#
        );
        check(&list, recording("01:00:40:00", true), (25, 50), reason);
    }
}
