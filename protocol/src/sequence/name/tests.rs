//! Tests of the names of image sequences.

use proptest::prelude::*;
use serde::Deserialize;

use super::*;

/// The contents of `cases.json`.
#[derive(Deserialize)]
struct Cases {
    groups: Vec<GroupCase>,
    /// The typed text, its pattern unless it is invalid, and its range.
    patterns: Vec<(String, Option<String>, Option<[FrameNumber; 2]>)>,
    /// What `findSequencesInList` of the Python library fileseq returns.
    fileseq: Vec<Reference>,
}

#[derive(Deserialize)]
struct GroupCase {
    title: String,
    folder: String,
    arrivals: Vec<String>,
    explicit: Vec<String>,
    names: Vec<String>,
    /// The pattern, first frame, last frame and number of frames.
    sequences: Vec<(String, FrameNumber, FrameNumber, usize)>,
}

#[derive(Deserialize)]
struct Reference {
    names: Vec<String>,
    prefix: String,
    padding: u8,
    suffix: String,
    numbers: Vec<FrameNumber>,
}

fn cases() -> Cases {
    serde_json::from_str(include_str!("cases.json")).expect("valid cases")
}

fn pattern(text: &str) -> Pattern {
    text.parse().expect("a valid pattern")
}

fn live(names: &[String]) -> Grouped<'_> {
    group("", names.iter().map(String::as_str), &[], Arrival::Live)
}

#[test]
fn frames_are_grouped_and_photos_are_not() {
    for case in cases().groups {
        let explicit: Vec<_> = case.explicit.iter().map(|it| pattern(it)).collect();
        for arrival in &case.arrivals {
            let arrival = match arrival.as_str() {
                "live" => Arrival::Live,
                _ => Arrival::Finished,
            };
            let names = case.names.iter().map(String::as_str);
            let sequences = group(&case.folder, names, &explicit, arrival).sequences;
            let found = sequences.iter().map(|Group { pattern, numbers }| {
                let count = numbers.len();
                (pattern.to_string(), numbers[0], numbers[count - 1], count)
            });
            assert_eq!(found.collect::<Vec<_>>(), case.sequences, "{}", case.title);
        }
    }
}

#[test]
fn typed_patterns_are_parsed() {
    for (text, pattern, range) in cases().patterns {
        let found = text.parse::<Selection>().ok();
        assert_eq!(found.as_ref().map(|it| it.pattern.to_string()), pattern);
        let found = found.and_then(|it| it.frames).map(|it| it.range());
        assert_eq!(found.map(|it| [it.first, it.last]), range, "{text}");
    }
}

#[test]
fn ordinary_names_are_grouped_as_fileseq_does() {
    for it in cases().fileseq {
        let pattern = Pattern {
            prefix: it.prefix,
            padding: it.padding,
            suffix: it.suffix,
        };
        let numbers = it.numbers;
        assert_eq!(live(&it.names).sequences, [Group { pattern, numbers }]);
    }
}

#[test]
fn versions_of_one_shot_have_one_key() {
    for (folder, name) in [
        ("sh010", "sh010_v00N.####.exr"),
        ("sh010/v00N", "beauty.####.exr"),
        ("sh010/comp_VN/exr/", "sh010_plate_v001_comp_v0N_####.exr"),
    ] {
        let version = |number: &str| {
            let found = pattern(&name.replace('N', number)).version(&folder.replace('N', number));
            found.unwrap()
        };
        let (one, two) = (version("1"), version("2"));
        assert_eq!((one.number, two.number, one.key), (1, 2, two.key));
    }
    let key = |folder, name| pattern(name).version(folder).map(|it| it.key);
    assert_ne!(key("sh010/v1", "a.#.exr"), key("sh020/v1", "a.#.exr"));
    assert_ne!(key("v1", "beauty.#.exr"), key("v1", "depth.#.exr"));
    assert_eq!(key("nov2024", "env2_v8engine.#.exr"), None);
}

#[test]
fn the_closest_wav_name_matches_best() {
    let shot = pattern("sh010_comp_v002.####.exr");
    let names = ["sh01.wav", "SH010.WAV", "sh010_comp_v002.wav"];
    let matches = names.map(|name| shot.audio_match("", name));
    assert_eq!(matches, [None, Some(5), Some(15)]);
    assert_eq!(shot.audio_match("", "sh010_comp_v001.wav"), None);
    assert_eq!(pattern("####.png").shot("show/sh020/"), "sh020");
}

/// Names and patterns made of the pieces that the parsers react to.
fn odd_name() -> impl Strategy<Value = String> {
    const PIECES: [&str; 28] = [
        "a", "v", "d", "é", "0", "00", "1", "42", "1001", "20240131", ".", ".", "_", "-", "-", " ",
        "#", "@", "%", "%04d", "$F", "[", "]", "[1-9]", "/", "\0", "img", "tmp",
    ];
    let pieces = prop::collection::vec(prop::sample::select(&PIECES[..]), 0..8);
    let endings = &[".exr", ".exr", ".PNG", ".jpg", ".exr 1-5", ""][..];
    (pieces, prop::sample::select(endings)).prop_map(|(pieces, ending)| pieces.concat() + ending)
}

proptest! {
    #[test]
    fn a_live_pattern_is_the_same_for_every_frame(
        prefix in "sh[0-9]{3}(_v00[1-9])?[._]",
        (padding, range) in prop_oneof![Just((1, 0..1000_i64)), Just((4, -999..20_000))],
        seeds in prop::collection::vec(0..100_000_i64, 1..8),
    ) {
        let pattern = Pattern { prefix, padding, suffix: ".exr".to_owned() };
        let mut names = Vec::new();
        for seed in seeds {
            names.push(pattern.filename(range.start + seed % (range.end - range.start)));
            let found: Vec<_> = live(&names).sequences.into_iter().map(|it| it.pattern).collect();
            prop_assert_eq!(found, std::slice::from_ref(&pattern));
        }
    }

    #[test]
    fn fuzz_names_and_patterns_round_trip(name in odd_name(), number in -999..100_000_i64) {
        if let Some((pattern, number)) = Pattern::of(&name) {
            prop_assert_eq!(&pattern.filename(number), &name);
            prop_assert_eq!(pattern.number_of(&name), Some(number));
            prop_assert_eq!(pattern.to_string().parse(), Ok(pattern));
        }
        if let Ok(pattern) = name.parse::<Pattern>() {
            let filename = pattern.filename(number);
            prop_assert!(!filename.contains(['/', '\0']));
            let is_readable = number >= 0 || allows_sign(&pattern.prefix);
            let is_readable = is_readable && usize::from(pattern.padding) <= DIGITS;
            prop_assert!(!is_readable || pattern.number_of(&filename) == Some(number));
            prop_assert!(pattern.version(&name).is_none_or(|it| it.key.contains("v*")));
            prop_assert_eq!(pattern.to_string().parse(), Ok(pattern));
        }
    }

    #[test]
    fn fuzz_grouping_keeps_every_name_once(names in prop::collection::btree_set(odd_name(), 0..5)) {
        let names: Vec<_> = names.into_iter().collect();
        let grouped = live(&names);
        let mut found: Vec<_> = grouped.others.iter().map(|it| (*it).to_owned()).collect();
        for Group { pattern, numbers } in &grouped.sequences {
            found.extend(numbers.iter().map(|it| pattern.filename(*it)));
        }
        found.sort();
        prop_assert_eq!(found, names);
    }
}
