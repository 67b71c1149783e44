//! Tests the placeholders, and that every row of the table is in use.

use std::path::Path;

use protocol::preset;

use super::{Rejection, capture, fill, reword, size, split, table};

/// Names that resemble placeholders, quoting or parts of stored phrases.
const NAMES: [&str; 8] = [
    "{name} {field} {limit} {",
    "a\" in \"b",
    "back\\",
    "the marker",
    "its files were lost",
    "x keeps in bytes",
    "x\"; say where it begins",
    "Łódź 名",
];

fn wrong_state(what: &str, state: &str) -> String {
    let (what, state) = (what.to_owned(), state.to_owned());
    Rejection::WrongState { what, state }.to_string()
}

fn limit(what: &str, given: u64, limit: u64) -> String {
    let what = what.to_owned();
    Rejection::Limit { what, given, limit }.to_string()
}

/// Every table, with each row as its stored phrases and its sentence.
fn tables() -> Vec<Vec<(Vec<&'static str>, &'static str)>> {
    let pairs = [
        table::FIELDS,
        table::NOT_FOUND,
        table::EXISTS,
        table::DENIED,
        table::LIMITS,
        table::TEXTS,
    ];
    let mut tables = Vec::new();
    for rows in pairs {
        tables.push(rows.iter().map(|row| (vec![row.0], row.1)).collect());
    }
    let rows = table::WRONG_STATE.iter();
    tables.push(rows.map(|row| (vec![row.0, row.1], row.2)).collect());
    tables
}

/// The literals and the placeholder names of a phrase or sentence.
fn parts(mut text: &str) -> (Vec<&str>, Vec<&str>) {
    let (mut literals, mut names) = (Vec::new(), Vec::new());
    while let Some((literal, name, rest)) = split(text) {
        literals.push(literal);
        names.push(name.trim_end_matches(":?"));
        text = rest;
    }
    literals.push(text);
    (literals, names)
}

/// Concatenates the source files below `folder`, except those of this module.
#[expect(clippy::disallowed_methods, reason = "the test reads the source tree")]
fn source(folder: &Path) -> String {
    let mut text = String::new();
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() && !path.ends_with("wording") {
            text.push_str(&source(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            text.push_str(&std::fs::read_to_string(path).unwrap());
        }
    }
    text
}

#[test]
fn every_stored_phrase_occurs_in_the_source() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let folders = [
        "src",
        "../../coordinator/src",
        "../../protocol/src/cluster",
        "../../protocol/src/preset",
    ];
    let code = folders.map(|folder| source(&root.join(folder))).concat();
    for (phrases, _) in tables().concat() {
        for literal in phrases.iter().flat_map(|phrase| parts(phrase).0) {
            assert!(code.contains(literal.trim()), "{literal:?} of {phrases:?}");
        }
    }
}

#[test]
fn the_table_does_not_grow() {
    let advice = "don't add a row for a new rejection; append a variant to `rejection::Reason`";
    assert_eq!(tables().concat().len(), 200, "{advice}");
}

#[test]
fn no_row_is_hidden_by_an_earlier_one() {
    for rows in tables() {
        for (index, (phrases, _)) in rows.iter().enumerate() {
            let sample = |phrase: &&str| parts(phrase).0.join("\"x\"");
            let samples: Vec<String> = phrases.iter().map(sample).collect();
            let first = rows.iter().position(|(other, _)| {
                let mut pairs = other.iter().zip(&samples);
                pairs.all(|(phrase, text)| capture(phrase, text).is_some())
            });
            assert_eq!(first, Some(index), "{phrases:?}");
        }
    }
}

#[test]
fn sentences_use_only_placeholders_that_have_a_value() {
    for (phrases, sentence) in tables().concat() {
        let mut known: Vec<&str> = phrases.iter().flat_map(|phrase| parts(phrase).1).collect();
        if table::LIMITS.iter().any(|row| row.1 == sentence) {
            known.extend(["given", "limit", "limit_size", "excess_size"]);
        }
        for name in parts(sentence).1 {
            assert!(known.contains(&name), "{name} in {sentence:?}");
        }
    }
}

#[test]
fn a_phrase_must_match_the_whole_text() {
    assert_eq!(capture("job {id}", "job 7"), Some(vec![("id", "7")]));
    assert_eq!(capture("job {id}", "a job 7"), None);
    assert_eq!(capture("API token", "API token \"a\""), None);
    assert_eq!(capture("bin {name:?}", "bin 7"), None);
    assert_eq!(capture("bin {name:?}", "bin \"a\" b"), None);
    assert_eq!(capture("bin {name:?}", "bin \"a\\\""), None);
    let values = capture("{id} ({why})", "7 (a (b))").unwrap();
    assert_eq!(fill("{why}: {id}", &values), "a (b): 7");
}

#[test]
fn names_pass_through_unchanged() {
    for name in NAMES {
        assert_eq!(
            wrong_state(name, "disabled"),
            format!("the account of {name} is disabled; an administrator can enable it")
        );
        let what = format!("place of {name:?} in {name:?}; say where it begins");
        assert_eq!(
            Rejection::NotFound { what }.to_string(),
            format!(
                "no sync point is known for {name:?} in {name:?}; specify where the audio starts"
            )
        );
        let owner = format!("project {name:?}");
        let over = Rejection::check_quota(&owner, 2_350_000_000, 2_000_000_000).unwrap_err();
        assert_eq!(
            over.to_string(),
            format!("the storage quota of {owner} (2 GB) would be exceeded by 350 MB")
        );
    }
}

#[test]
fn fields_and_clauses_are_reworded_too() {
    assert_eq!(
        limit("the marker's text's number of characters", 12, 10),
        "the comment is too long (12 characters; the limit is 10)"
    );
    let state = format!("not usable: {}", preset::Error::LutSize(70));
    assert_eq!(
        wrong_state("the look", &state),
        "the LUT can't be used: a LUT must have 2 to 65 points per axis, but this one has 70"
    );
}

#[test]
fn a_lower_bound_is_called_a_minimum() {
    assert_eq!(
        limit("the ladder's number of rungs", 0, 1),
        "the number of renditions in the ladder is 0, but the minimum is 1"
    );
}

#[test]
fn unknown_phrases_use_the_fallback() {
    let what = "widget 7".to_owned();
    let missing = Rejection::NotFound { what: what.clone() };
    assert_eq!(missing.to_string(), "there is no widget 7");
    let exists = Rejection::Exists { what };
    assert_eq!(exists.to_string(), "widget 7 already exists");
    assert_eq!(
        wrong_state("widget 7", "busy"),
        "this is not possible because widget 7 is busy"
    );
    assert_eq!(
        limit("the number of widgets", 8, 7),
        "the number of widgets would be 8, but the limit is 7"
    );
    assert_eq!(Rejection::Denied("no".to_owned()).to_string(), "no");
    assert_eq!(reword("The worker crashed."), "The worker crashed.");
}

#[test]
fn sizes_use_decimal_units() {
    let sizes = [0, 1, 999, 1_000, 1_590_000, u64::MAX].map(size);
    let expected = [
        "0 bytes",
        "1 byte",
        "999 bytes",
        "1 kB",
        "1.5 MB",
        "18446744 TB",
    ];
    assert_eq!(sizes, expected);
}
