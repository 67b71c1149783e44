//! Tests of plans, from listings to the role and action of each file.

use std::collections::BTreeMap;
use std::sync::Arc;

use api_types::upload::ingest::{IngestFile, PlannedFile};
use protocol::id::{CardId, ProjectId, VideoId};
use protocol::sequence::list::{Frame, FrameList, Location};
use protocol::upload::{Detect, Intake};

use super::*;

const VIDEO: VideoId = VideoId::LEAST;

/// A project in which every file with the content `x` is a duplicate.
struct Project {
    card: StoredCard,
    sequences: Vec<StoredSequence>,
}

impl Project {
    fn new() -> Self {
        Self {
            card: StoredCard {
                id: CardId::of_key("card"),
                key: "card".to_owned(),
                paths: BTreeMap::new(),
            },
            sequences: Vec::new(),
        }
    }

    /// Has frames 1 and 2 of `a.#.exr`, each in its own pack and with the content `x`.
    fn with_sequence(change: fn(&mut StoredSequence)) -> Self {
        let mut list = FrameList::new("a.#.exr".parse().unwrap());
        list.frames.extend((0..2_u32).map(|pack| Frame {
            number: i64::from(pack) + 1,
            size_bytes: 1,
            hash: Some(BlobHash::of(b"x")),
            location: Location::Packed { pack, offset: 0 },
        }));
        let mut sequence = StoredSequence {
            video: VIDEO,
            project: ProjectId::LIBRARY,
            is_exact: true,
            is_in_place: false,
            is_pending: false,
            revision: 7,
            list: Arc::new(list),
            available_packs: vec![true; 2],
        };
        change(&mut sequence);
        Self {
            sequences: vec![sequence],
            ..Self::new()
        }
    }
}

impl Library for Project {
    fn destination(&self) -> (ProjectId, String) {
        NoLibrary.destination()
    }

    fn card(&self) -> CardLookup<'_> {
        CardLookup::Found(&self.card)
    }

    fn may_be_duplicate(&self, _: &IngestFile, _: &Intake) -> bool {
        true
    }

    fn duplicate_of(&self, file: &IngestFile, _: &Intake) -> Option<Duplicate> {
        (file.blake3 == Some(BlobHash::of(b"x"))).then_some(Duplicate {
            video: VIDEO,
            needs_bytes: false,
        })
    }

    fn sequences(&self, _: usize) -> &[StoredSequence] {
        &self.sequences
    }
}

/// The folder `/mnt/Coast`. A word is `PATH=CONTENT`, or the path of an unhashed file of one byte.
fn folder(files: &str) -> IngestListing {
    let files = files.split_whitespace().map(|word| {
        let (path, content) = word.split_once('=').unzip();
        IngestFile {
            path: path.unwrap_or(word).to_owned(),
            size_bytes: content.map_or(1, str::len) as u64,
            blake3: content.map(|content| BlobHash::of(content.as_bytes())),
            ..IngestFile::default()
        }
    });
    IngestListing {
        name: Some("Coast".to_owned()),
        source_folder: Some("/mnt/Coast".to_owned()),
        files: files.collect(),
        ..IngestListing::default()
    }
}

fn options(detect: Detect) -> IngestOptions {
    IngestOptions {
        detect,
        ..IngestOptions::default()
    }
}

/// The action of each file, or the reason for skipping it.
fn actions(plan: &IngestPlan) -> String {
    let action = |file: &PlannedFile| {
        file.reason
            .clone()
            .unwrap_or_else(|| format!("{:?}", file.action))
    };
    plan.files.iter().map(action).collect::<Vec<_>>().join(" ")
}

fn intake(plan: &IngestPlan, file: usize) -> &Intake {
    &plan.intakes[plan.files[file].intake.unwrap()]
}

#[track_caller]
fn check(library: &dyn Library, detect: Detect, files: &str, expected: &str) -> IngestPlan {
    let found = plan(&folder(files), &options(detect), Mode::Upload, library).unwrap();
    assert_eq!(actions(&found), expected);
    assert_eq!(found.is_final, !expected.contains("Hash"));
    found
}

#[test]
fn a_camera_card_hides_only_its_own_frames() {
    let files = "v1/a.1001.exr v1/a.wav A001/PRIVATE/b.1001.dpx take.braw";
    let found = check(&NoLibrary, Detect::ALL, files, "Send Send Batch Batch");

    assert_eq!(found.shots.len(), 1);
    assert_eq!(found.shots[0].path, "v1/a.####.exr");
    assert_eq!(found.shots[0].folder, "/mnt/Coast/v1");
    assert_eq!(intake(&found, 1).destination.path, "Coast/v1");
    assert_eq!(found.camera_cards, ["", "A001"]);
    assert_eq!(found.card.unwrap().files, 3);
}

#[test]
fn a_checksum_file_makes_no_camera_card() {
    let found = check(&NoLibrary, Detect::ALL, "a.1.dpx a.mhl", "Send Batch");
    assert!(found.camera_cards.is_empty() && found.shots[0].needs_confirmation);
}

#[test]
fn shots_and_empty_files_alone_have_no_card() {
    let found = check(
        &NoLibrary,
        Detect::ALL,
        "a.1.exr a.wav done=",
        "Send Send empty",
    );
    assert!(found.card.is_none() && !found.shots[0].needs_confirmation);
}

#[test]
fn skipped_data_counts_as_missing_from_the_card() {
    let files = "a.mov b= .DS_Store Thumbs.db .git/c ../d a.mov";
    let count = |detect, expected| {
        check(&NoLibrary, detect, files, expected)
            .card
            .unwrap()
            .files
    };

    assert_eq!(
        count(
            Detect::ALL,
            "Send Empty system system hidden bad_path bad_path"
        ),
        5
    );
    assert_eq!(
        count(
            Detect::CARD,
            "Send Empty system Batch hidden bad_path bad_path"
        ),
        6
    );
}

#[test]
fn the_audio_of_a_shot_is_on_its_card() {
    let detect = Detect::CARD.with(Detect::SEQUENCES);
    let files = "a.1.exr a.wav=y a.mov";
    let found = check(&Project::new(), detect, files, "Send Send Send");

    assert_eq!(found.card.unwrap().files, 2);
}

#[test]
fn every_occupied_card_path_is_hashed_and_compared() {
    let file = |needs_bytes| Occupant::File {
        video: VIDEO,
        hash: BlobHash::of(b"x"),
        needs_bytes,
    };
    let mut library = Project::new();
    for (path, occupant) in [
        ("a.mov", file(false)),
        ("b.xml", file(true)),
        ("c", Occupant::Empty),
    ] {
        library.card.paths.insert(path.to_owned(), occupant);
    }

    check(
        &library,
        Detect::NONE,
        "a.mov b.xml c d",
        "Hash Hash Hash Batch",
    );
    check(
        &library,
        Detect::NONE,
        "a.mov=x b.xml=x c=x",
        "Stored Send Send",
    );

    let changed = check(&library, Detect::NONE, "a.mov=y", "Send");
    assert!(changed.warnings[0].starts_with("a.mov differs"));
    let emptied = check(&library, Detect::NONE, "a.mov= d", "Empty Batch");
    assert!(emptied.warnings[0].starts_with("a.mov is now empty"));
    assert_eq!(emptied.card.unwrap().files, 4);
}

#[test]
fn equal_files_in_one_folder_are_two_items() {
    let files = "1/a.mov=x 2/a.mov=x";
    check(&Project::new(), Detect::ALL, files, "Stored Send");
    check(&Project::new(), Detect::CARD, files, "Send Send");
}

#[test]
fn only_new_and_changed_frames_are_sent() {
    let library = Project::with_sequence(|_| {});
    check(&library, Detect::ALL, "a.1.exr a.3.exr", "Hash Send");

    let found = check(
        &library,
        Detect::ALL,
        "a.1.exr=x a.2.exr=y a.3.exr",
        "Stored Send Send",
    );
    assert_eq!(found.shots[0].replaced_frames, 1);
}

#[test]
fn a_shot_that_shares_no_frame_with_its_sequence_is_disjoint() {
    let is_disjoint = |library: &Project, files, expected| {
        check(library, Detect::ALL, files, expected).shots[0].is_disjoint
    };

    let mut library = Project::with_sequence(|_| {});
    assert!(is_disjoint(&library, "a.3.exr", "Send"));
    assert!(!is_disjoint(&library, "a.2.exr=x a.3.exr", "Stored Send"));

    Arc::make_mut(&mut library.sequences[0].list).frames.clear();
    assert!(!is_disjoint(&library, "a.3.exr", "Send"));

    library.sequences[0].is_pending = true;
    assert!(is_disjoint(&library, "a.3.exr", "Send"));
}

#[test]
fn frames_in_a_lost_pack_are_sent_again() {
    let library = Project::with_sequence(|stored| stored.available_packs[1] = false);
    let found = check(&library, Detect::ALL, "a.1.exr=x a.2.exr=x", "Stored Send");
    assert_eq!(found.shots[0].replaced_frames, 0);
}

#[test]
fn a_similar_sequence_must_share_a_frame_and_differ_in_none() {
    let library = Project::with_sequence(|stored| stored.is_exact = false);
    let is_duplicate =
        |files, expected| check(&library, Detect::ALL, files, expected).shots[0].is_duplicate;

    assert!(is_duplicate("a.1.exr=x a.3.exr", "Stored Send"));
    assert!(is_duplicate("1/a.1.exr=x 2/a.1.exr=x", "Stored Send"));
    assert!(!is_duplicate("a.1.exr=x a.2.exr=y", "Send Send"));
    assert!(!is_duplicate("a.3.exr", "Send"));
}

#[test]
fn an_in_place_sequence_with_the_same_frames_gets_those_that_are_not_packed() {
    let library = Project::with_sequence(|stored| {
        stored.is_exact = false;
        stored.is_in_place = true;
        Arc::make_mut(&mut stored.list).frames[1].location = Location::InPlace { modified_ns: 1 };
    });
    let video = |files, expected| check(&library, Detect::ALL, files, expected).shots[0].video;

    assert_eq!(video("a.1.exr=x a.2.exr=x", "Stored Send"), Some(VIDEO));
    assert_eq!(video("a.1.exr=x a.3.exr", "Send Send"), None);
    assert_eq!(video("a.1.exr=x", "Send"), None);
}

#[test]
fn an_uploaded_sequence_is_preferred_to_an_older_one_in_place() {
    let mut library = Project::with_sequence(|stored| stored.is_exact = false);
    library.sequences.push(library.sequences[0].clone());
    library.sequences[0].is_in_place = true;
    library.sequences[0].available_packs.clear();

    check(
        &library,
        Detect::ALL,
        "a.1.exr=x a.2.exr=x",
        "Stored Stored",
    );
}

#[test]
fn a_shot_is_stored_only_if_all_its_frames_are_in_indexed_packs() {
    let stored_as = |files: &str, change: fn(&mut StoredSequence)| {
        let listing = folder(files);
        let mut draft = Draft::new(&listing, &options(Detect::ALL), Mode::Upload).unwrap();
        draft.compare(&listing, &Project::with_sequence(change));
        draft.shots[0].stored_as
    };

    assert_eq!(stored_as("a.1.exr=x", |_| {}), Some((VIDEO, 7)));
    assert_eq!(stored_as("a.1.exr=x a.3.exr=", |_| {}), None);
    assert_eq!(
        stored_as("a.1.exr=x", |stored| stored.is_pending = true),
        None
    );
    assert_eq!(
        stored_as("a.1.exr=x", |stored| stored.is_in_place = true),
        None
    );
}

#[test]
fn a_pattern_selects_its_frames_and_the_best_audio() {
    let options = IngestOptions {
        pattern: Some("a_comp.#.png".to_owned()),
        source_name: Some("shot".to_owned()),
        ..options(Detect::FILE)
    };
    let listing = folder("a_comp.1.png a_comp.WAV a.wav b.1.exr");
    let found = plan(&listing, &options, Mode::Upload, &NoLibrary).unwrap();

    assert_eq!(actions(&found), "Send Send not_selected not_selected");
    assert_eq!(found.shots[0].folder, "shot");
    assert!(intake(&found, 1).detect.has(Detect::DUPLICATES) && intake(&found, 1).ignores_source);
}

#[test]
fn a_scan_selects_by_its_options_and_never_a_camera_proxy() {
    let listing = folder(
        "CLIP/C1.MP4 SUB/C1S03.MP4 Proxy/a.mp4 a.cdl a.pdf a.jpg CONTENTS/AUDIO/0001AB00.MXF",
    );
    let scan = |detect| plan(&listing, &options(detect), Mode::Scan, &NoLibrary).unwrap();

    let all = scan(Detect::ALL);
    assert_eq!(
        actions(&all),
        "Send camera_file not_selected Send Send Send Send"
    );
    assert!(all.card.is_none() && intake(&all, 3).is_sidecar && !intake(&all, 2).is_sidecar);
    assert_eq!(actions(&scan(Detect::FILE)).matches("Send").count(), 1);
}

#[test]
fn too_many_files_are_an_error() {
    let error = |count: usize| {
        let names: Vec<String> = (0..count).map(|number| number.to_string()).collect();
        plan(
            &folder(&names.join(" ")),
            &options(Detect::NONE),
            Mode::Upload,
            &NoLibrary,
        )
        .err()
    };

    assert_eq!(error(10_001), Some(Error::TooManyCardFiles(10_001)));
    assert_eq!(error(200_001), Some(Error::TooManyEntries(200_001)));
}
