//! Tests of frame lists, mostly against a model that handles one frame at a time.

use proptest::collection::{btree_map, vec};
use proptest::prelude::*;

use super::*;

/// The content of each frame.
type Shot = BTreeMap<FrameNumber, u8>;

fn shot() -> impl Strategy<Value = Shot> {
    btree_map(-5..25_i64, 0..3_u8, 1..12)
}

fn empty() -> FrameList {
    FrameList::new(Pattern {
        prefix: "a.".to_owned(),
        padding: 4,
        suffix: ".exr".to_owned(),
    })
}

fn members(shot: &Shot) -> Vec<Member> {
    let member = |((&number, &content), offset)| Member {
        number,
        offset,
        size_bytes: 1,
        hash: BlobHash::of(&[content]),
    };
    shot.iter().zip(0..).map(member).collect()
}

fn list_of(shot: &Shot) -> FrameList {
    let (mut list, pack) = (empty(), BlobHash::of(b"pack"));
    list.add_pack(pack, &members(shot), &[pack])
        .expect("a short shot");
    list
}

fn numbered(numbers: &[FrameNumber]) -> FrameList {
    list_of(&numbers.iter().map(|it| (*it, 0)).collect())
}

const fn range(first: FrameNumber, last: FrameNumber) -> NumberRange {
    NumberRange { first, last }
}

fn numbers(ranges: &[NumberRange]) -> Vec<FrameNumber> {
    ranges.iter().flat_map(|it| it.first..=it.last).collect()
}

proptest! {
    #[test]
    fn the_later_pack_wins_in_any_order_of_indexing(
        (shots, turns) in vec(shot(), 1..6).prop_flat_map(|shots| {
            let turns: Vec<usize> = (0..shots.len()).collect();
            (Just(shots), Just(turns).prop_shuffle())
        })
    ) {
        let order: Vec<_> = (0..shots.len()).map(|it| BlobHash::of(&it.to_le_bytes())).collect();
        let build = |turns: &[usize]| {
            let mut list = empty();
            for &turn in turns {
                list.add_pack(order[turn], &members(&shots[turn]), &order).unwrap();
            }
            list
        };
        let list = build(&turns);
        prop_assert_eq!(&list, &build(&(0..shots.len()).collect::<Vec<_>>()));
        let newest: Shot = shots.iter().flatten().map(|(number, it)| (*number, *it)).collect();
        prop_assert_eq!(list.changes_since(&list_of(&newest), None), []);
        prop_assert_eq!(list.files(), newest.len() as u64);
        prop_assert_eq!(FrameList::from_bytes(&list.to_bytes()), Ok(list));
    }

    #[test]
    fn changes_are_the_frames_that_show_another_file(old in shot(), added in shot()) {
        let mut new = old.clone();
        new.extend(added);
        let shown = |shot: &Shot, at| {
            let held = shot.range(..=at).next_back().or_else(|| shot.first_key_value());
            held.map(|(number, content)| (*number, *content))
        };
        let expected: Vec<_> = (-8..=30).filter(|at| shown(&old, *at) != shown(&new, *at)).collect();
        let changes = list_of(&new).changes_since(&list_of(&old), Some(range(-8, 30)));
        prop_assert_eq!(numbers(&changes), expected);
        prop_assert!(changes.is_sorted_by(|a, b| a.last + 1 < b.first));
    }

    #[test]
    fn missing_frames_are_the_expected_ones_without_a_file(shot in shot(), step in 1..4_i64) {
        let present: Vec<_> = shot.keys().map(|it| it * step).collect();
        let list = numbered(&present);
        let expected: FrameSet = format!("-24-80x{step}").parse().unwrap();
        let absent: Vec<_> = expected.numbers().filter(|it| !present.contains(it)).collect();
        let count = expected.count_missing(list.range().unwrap(), list.files());
        prop_assert_eq!(count, absent.len() as u64);
        prop_assert_eq!(numbers(&list.missing(Some(&expected))), absent);
    }

    #[test]
    fn damaged_bytes_never_cause_a_panic(shot in shot(), at: prop::sample::Index, byte: u8) {
        let mut bytes = list_of(&shot).to_bytes();
        *at.get_mut(&mut bytes) = byte;
        if let Ok(mut list) = FrameList::from_bytes(&bytes) {
            list.replace_packs(&BTreeMap::new(), BlobHash::of(b"merged"));
            prop_assert!(list.frames.iter().all(|it| list.get(it.number) == Some(it)));
        }
    }
}

#[test]
fn a_shot_on_twos_has_no_missing_frames() {
    let list = numbered(&[1, 3, 5, 7, 11]);
    assert_eq!(list.step(), 2);
    assert_eq!(list.missing(None), [range(9, 10)]);
    assert_eq!(numbered(&[1, 3, 5]).step(), 1);
    // A farm that starts a task every ten frames hasn't rendered the rest yet.
    assert_eq!(numbers(&numbered(&[1, 11, 21, 31]).missing(None)).len(), 27);
}

#[test]
fn the_expected_frames_override_the_inferred_step() {
    let missing = |present: &[FrameNumber], expected: &str| {
        numbers(&numbered(present).missing(Some(&expected.parse().unwrap())))
    };
    assert_eq!(missing(&[1, 3, 5, 7, 9], "1-9"), [2, 4, 6, 8]);
    assert_eq!(missing(&[1, 5, 9, 13], "1-14x2"), [3, 7, 11]);
    assert_eq!(missing(&[1, 3, 5, 7], "1,4,5,8-9"), [4, 8, 9]);
    assert_eq!(missing(&[], "1-3"), [1, 2, 3]);
}

#[test]
fn hashing_or_deleting_an_in_place_file_changes_nothing() {
    let with = |hash, location| {
        let mut list = empty();
        list.merge([Frame {
            number: 7,
            size_bytes: 1,
            hash,
            location,
        }]);
        list
    };
    let at = |modified_ns| Location::InPlace { modified_ns };
    let hash = Some(BlobHash::of(b"a"));
    let (listed, hashed) = (with(None, at(1)), with(hash, at(1)));
    assert_eq!(hashed.changes_since(&listed, None), []);
    assert_eq!(with(hash, at(2)).changes_since(&hashed, None), []);
    assert_eq!(with(hash, Location::Gone).changes_since(&hashed, None), []);
    let rewritten = with(None, at(2));
    assert_eq!(rewritten.changes_since(&hashed, None), [range(7, 7)]);
}

#[test]
fn merged_packs_shift_their_frames() {
    let packs = [b"a", b"b", b"c"].map(|it| BlobHash::of(it));
    let mut list = empty();
    for (pack, number) in packs.into_iter().zip(1..) {
        let members = members(&Shot::from([(number, 0)]));
        list.add_pack(pack, &members, &packs).unwrap();
    }
    let merged = BlobHash::of(b"ab");
    list.replace_packs(&[(packs[0], 0), (packs[1], 512)].into(), merged);
    assert_eq!(list.packs, [merged, packs[2]]);
    let locations: Vec<_> = list.frames.iter().map(|it| it.location).collect();
    let at = |pack, offset| Location::Packed { pack, offset };
    assert_eq!(locations, [at(0, 0), at(0, 512), at(1, 0)]);
}

#[test]
fn a_pack_that_makes_the_sequence_too_long_changes_nothing() {
    let (mut list, pack) = (numbered(&[0]), BlobHash::of(b"far"));
    let far = members(&Shot::from([(1_000_000, 0)]));
    assert_eq!(list.add_pack(pack, &far, &[]), Err(TooLong));
    assert_eq!(list, numbered(&[0]));
}
