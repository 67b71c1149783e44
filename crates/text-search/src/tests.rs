//! Tests of searches, excerpts, and opening an index again.

use std::collections::BTreeMap;
use std::fs;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

/// A document whose cues start every second.
fn put(key: u8, cues: &[&str]) -> Change<u8> {
    let mut text = Text::default();
    for (cue, second) in cues.iter().zip(0..) {
        text.start_cue((second == 1).then_some("Ada"));
        text.push(cue, second * 1000);
    }
    let revision = cues.len() as u64;
    Change::Put {
        key,
        revision,
        text,
    }
}

fn index_of(changes: Vec<Change<u8>>) -> (tempfile::TempDir, Index<u8>) {
    let folder = tempfile::tempdir().unwrap();
    let mut index = Index::create(folder.path()).unwrap();
    index.apply(changes, drop).unwrap();
    (folder, index)
}

fn search(index: &Index<u8>, text: &str) -> Vec<(u8, u128)> {
    index.snapshot().search(&Query::parse(text)).unwrap()
}

fn hits(index: &Index<u8>, text: &str) -> Vec<Hit<u8>> {
    let snapshot = index.snapshot();
    snapshot.hits(&Query::parse(text), &[1, 2], 3).unwrap()
}

#[test]
fn words_and_phrases_are_found_across_cues() {
    let (_folder, index) = index_of(vec![
        put(1, &["We don’t film in", "the Café today."]),
        put(2, &["The film: 私は東京", "に住んでいます"]),
    ]);
    assert_eq!(search(&index, "FILM cafe"), [(1, 0b11), (2, 0b01)]);
    assert_eq!(search(&index, "\"in the cafe\""), [(1, 1)]);
    assert_eq!(search(&index, "don't – dont"), [(1, 0b111)]);
    assert_eq!(search(&index, "東京に"), [(2, 1)]);
    for absent in ["\"the in\"", "京東", "fil", "–", ""] {
        assert!(search(&index, absent).is_empty(), "{absent}");
    }
}

#[test]
fn a_word_finds_its_plural_and_singular_unless_it_is_quoted() {
    let (_folder, index) = index_of(vec![
        put(1, &["Boats, ferries, boxes, bateaux"]),
        put(2, &["His princess cares for a boat"]),
    ]);
    assert_eq!(search(&index, "boat boats"), [(1, 0b11), (2, 0b11)]);
    assert_eq!(search(&index, "ferry box bateau"), [(1, 0b111)]);
    assert_eq!(search(&index, "\"boat\""), [(2, 1)]);
    assert!(search(&index, "hi princes car").is_empty());
    assert_eq!(hits(&index, "boat")[0].text, "Boats");
}

#[test]
fn hits_have_context_and_prefer_the_whole_phrase() {
    let filler = "and so on ".repeat(30);
    let (_folder, index) = index_of(vec![
        put(1, &["Blue, not red.", &filler, "A red door"]),
        put(2, &[&filler, "Paint it Red,", "blue or\ngreen."]),
    ]);
    let exact = Hit {
        key: 2,
        start_ms: 1000,
        speaker: Some("Ada".to_owned()),
        before: "…and so on and so on and so on  Paint it ".to_owned(),
        text: "Red, blue".to_owned(),
        after: " or green.".to_owned(),
    };
    assert_eq!(hits(&index, "red blue"), [exact]);
    let apart = hits(&index, "blue door");
    let apart: Vec<_> = apart.iter().map(|it| (&*it.text, it.start_ms)).collect();
    assert_eq!(apart, [("Blue", 0), ("door", 2000)]);
    assert_eq!(hits(&index, "so").len(), 3);
    assert_eq!(hits(&index, "door")[0].speaker, None);
}

#[test]
fn deleted_text_is_erased_from_the_files_even_after_a_restart() {
    const SECRET: &str = "Qz7XkW2vJ9";
    let mut changes: Vec<_> = (2..10).map(|key| put(key, &["draft"])).collect();
    changes.push(put(1, &[SECRET]));
    let (folder, mut index) = index_of(changes);
    let is_on_disk = || {
        fs::read_dir(folder.path()).unwrap().any(|entry| {
            let bytes = fs::read(entry.unwrap().path()).unwrap();
            String::from_utf8_lossy(&bytes).contains(SECRET)
        })
    };
    index.apply(vec![Change::Remove(1)], drop).unwrap();
    assert!(is_on_disk());

    drop(index);
    let mut index = Index::<u8>::open(folder.path()).unwrap();
    while index.has_deleted_text() {
        index.erase_deleted_text().unwrap();
    }
    assert!(!is_on_disk());
    assert_eq!(search(&index, "draft").len(), 8);
}

#[test]
fn damage_is_detected_when_the_index_is_opened() {
    let (folder, _) = index_of(vec![put(1, &["one", "two"])]);
    let index = Index::<u8>::open(folder.path()).unwrap();
    assert_eq!(index.snapshot().documents().collect::<Vec<_>>(), [(1, 2)]);
    drop(index);
    let mut files = fs::read_dir(folder.path())
        .unwrap()
        .map(|it| it.unwrap().path());
    let store = files.find(|path| path.extension().is_some_and(|it| it == "store"));
    let store = store.unwrap();
    let mut bytes = fs::read(&store).unwrap();
    bytes[0] ^= 1;
    fs::write(store, bytes).unwrap();
    assert!(matches!(
        Index::<u8>::open(folder.path()),
        Err(Error::Damaged)
    ));
    assert!(search(&Index::create(folder.path()).unwrap(), "one").is_empty());
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 4, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    /// Each Han character is a token, so a phrase search is a substring search.
    #[test]
    fn results_are_always_those_of_a_scan(
        changes in prop::collection::vec((0_u8..10, prop::option::weighted(0.8, "[一二三]{0,150}")), 24),
        phrases in prop::collection::vec("[一二三]{1,6}", 20),
    ) {
        let (_folder, mut index) = index_of(Vec::new());
        let mut model = BTreeMap::new();
        for batch in changes.chunks(2) {
            let batch = batch.iter().map(|(key, text)| {
                model.insert(*key, text.clone().unwrap_or_default());
                text.as_deref().map_or(Change::Remove(*key), |text| put(*key, &[text]))
            });
            index.apply(batch.collect(), drop).unwrap();
        }
        for phrase in &phrases {
            let expected = model.iter().filter(|(_, text)| text.contains(phrase));
            let expected: Vec<(u8, u128)> = expected.map(|(key, _)| (*key, 1)).collect();
            prop_assert_eq!(search(&index, phrase), expected);
            prop_assert!(hits(&index, phrase).iter().all(|hit| hit.text == *phrase));
        }
    }
}
