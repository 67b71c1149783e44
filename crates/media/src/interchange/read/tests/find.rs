//! Tests of matching events to videos, including videos with the same file name.

use super::*;

fn on_card(card: &str, start: &str) -> Candidate {
    Candidate {
        card: Some(card.to_owned()),
        ..candidate("C0001.MP4", None, start, 1000)
    }
}

fn event(number: u32, reel: &str, name: &str, hour: &str) -> String {
    format!(
        "{number:03}  {reel} V C {hour}:00:01:00 {hour}:00:02:00 01:00:00:00 01:00:01:00\n* FROM CLIP NAME: {name}\n"
    )
}

#[test]
fn cuts_without_a_video_say_why() {
    let check = |reel: &str, name: &str, hour: &str, reason: &str| {
        let results = describe(&event(1, reel, name, hour), videos());
        assert_eq!(results[0].0, None);
        assert!(results[0].1.contains(reason), "{results:?}");
    };
    check(
        "C003",
        "other.mov",
        "01",
        "no video is named \"other.mov\" or has the reel \"C003\"",
    );
    let elsewhere = "the timecodes are outside \"A001C003.mov\", which runs from 01:00:00:00";
    check("AX", "A001C003", "02", elsewhere);
    let list = "001  AX V C 01:00:01:00 01:00:02:00 01:00:00:00 01:00:01:00";
    assert!(
        describe(list, videos())[0]
            .1
            .contains("has no file name or reel")
    );
    let unprobed = ["new.mov".to_owned()].into_iter();
    let cuts = parse(event(1, "AX", "new.mov", "01")).unwrap().cuts;
    let found = Library::new(videos(), unprobed).find(&cuts);
    assert_eq!(
        found[0].reason,
        Some(Reason::Unprobed("new.mov".to_owned()))
    );
}

/// Every camera card has a C0001.
#[test]
fn files_of_one_name_are_told_apart() {
    let cards = vec![
        on_card("A001", "01:00:00:00"),
        on_card("B001", "01:00:00:00"),
        on_card("B002", "05:00:00:00"),
        Candidate {
            filename: "C0002.MP4".to_owned(),
            ..on_card("B001", "02:00:00:00")
        },
        Candidate {
            filename: "C0003.MP4".to_owned(),
            ..on_card("B001", "03:00:00:00")
        },
    ];
    let check = |list: &str, video: usize, reason: &str| {
        let results = describe(list, cards.clone());
        assert_eq!(
            results[0].0.map(|(index, ..)| index),
            Some(video),
            "{list}{results:?}"
        );
        assert!(
            results[0].1.starts_with(reason) && results[0].1.is_empty() == reason.is_empty(),
            "{results:?}"
        );
    };
    let name = "C0001.MP4";
    check(&event(1, "AX", name, "05"), 2, "");
    check(&event(1, "B001", name, "01"), 1, "");
    check(&event(1, "AX", "/san/B001/CLIP/C0001.MP4", "01"), 1, "");
    check(&event(1, "AX", name, "01"), 0, "2 videos match; compare");
    // Other events in the list make one video more likely, but never make the match confident.
    let others = event(2, "AX", "C0002.MP4", "02") + &event(3, "AX", "C0003.MP4", "03");
    let likelier =
        "2 videos match, and the one on card \"B001\" is the most likely because 2 other events";
    check(&(event(1, "AX", name, "01") + &others), 1, likelier);
}

#[test]
fn a_reel_alone_is_not_enough_for_a_file_of_another_name() {
    let list = event(1, "A001R1AB", "C0007.mov", "01");
    let results = describe(&list, videos());
    assert_eq!(
        results,
        [(
            Some((0, 25, 50)),
            "matched by reel and timecode only".to_owned()
        )]
    );
    // A user-assigned clip name is not a conflicting file name.
    assert_eq!(found(&event(1, "A001R1AB", "take 3", "01"))[0].1, 0);
}

#[test]
fn a_cut_that_does_not_quite_fit_is_doubtful() {
    let check = |start: &str, end: &str, name: &str, expected: (usize, u64, u64), reason: &str| {
        let list =
            format!("001  AX V C {start} {end} 00:00:00:00 00:00:02:00\n* FROM CLIP NAME: {name}");
        let results = describe(&list, videos());
        assert_eq!(results[0].0, Some(expected));
        assert!(results[0].1.contains(reason), "{results:?}");
    };
    let outside = "the event extends beyond the video by 5 frames";
    check(
        "01:00:38:05",
        "01:00:40:05",
        "A001C003",
        (0, 955, 1000),
        outside,
    );
    let from_zero = "only match when counted from the first frame";
    check(
        "00:00:01:00",
        "00:00:03:00",
        "A001C003",
        (0, 25, 75),
        from_zero,
    );
    check(
        "01:00:01:00",
        "01:00:03:00",
        "A001-C003.mov",
        (0, 25, 75),
        "the name only partly matches",
    );
}

/// A table for a single video has no file names.
#[test]
fn a_list_can_be_for_a_chosen_video() {
    let chosen = || Library::of_chosen(vec![candidate("talk.mp4", None, "00:00:00:00", 1000)]);
    let find = |list: &str| chosen().find(&parse(list).unwrap().cuts);
    let found = find("1.2,4,Intro\n10,,End\n");
    let frames = found
        .iter()
        .map(|found| (found.reason.is_none(), found.offers[0].frames.start));
    assert_eq!(frames.collect::<Vec<_>>(), [(true, 30), (true, 250)]);
    let found = find("File,In,Out\nother.mp4,1.0,2.0\n");
    assert_eq!(
        found[0].reason,
        Some(Reason::OtherFile("other.mp4".to_owned()))
    );
}
