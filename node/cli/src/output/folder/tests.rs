//! Tests of a folder with a journal.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Write as _;

use super::*;

const LAYOUT: Layout = Layout {
    state: ".reelmesh-download",
    title: "library",
    ignored: &[],
    conflicts: Conflicts::Number,
};

struct Stored {
    path: String,
    is_present: bool,
}

fn open(root: &Path, should_verify: bool) -> Result<Folder, Error> {
    let mut folder = Folder::open(root, LAYOUT, false)?;
    folder.should_verify = should_verify;
    Ok(folder)
}

/// Stores `content` under `key` unless it is present.
async fn store(folder: &mut Folder, key: &str, preferred: &str, content: &[u8]) -> Stored {
    let digest = Digest::of(content);
    let chosen = folder.choose(key, preferred, (&digest).into()).await;
    let (path, presence) = chosen.unwrap();
    if presence == Presence::Absent {
        let mut part = folder.stage(&path).unwrap();
        part.write(content).unwrap();
        part.commit().unwrap();
    }

    folder.remember(key, &path, &digest, true).unwrap();
    let is_present = presence != Presence::Absent;
    Stored { path, is_present }
}

async fn partial(folder: &Folder) -> Part {
    let (path, partials) = (folder.root.join("c.mov"), folder.partial_folder());
    let part = Part::resumed(&path, "3", Some(&partials), Rc::default());
    part.await.unwrap()
}

#[test]
fn paths_must_stay_inside_the_folder() {
    let dir = tempfile::tempdir().unwrap();
    let folder = open(dir.path(), false).unwrap();
    for path in ["a.mov", "sh010/a..b.mov", "sh010/ascmhl/1.mhl"] {
        assert!(folder.path(path).is_ok(), "{path}");
    }

    let outside = ["", "/a", "../a", "a/../../b", "a//b", "./a", "a/"];
    let reserved = ["ASCMHL/a", ".reelmesh-download/journal"];
    for path in outside.into_iter().chain(reserved) {
        assert!(folder.path(path).is_err(), "{path}");
    }
}

#[tokio::test]
async fn a_file_in_place_of_a_parent_folder_is_an_error() {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("a"), "own").unwrap();
    let mut folder = open(dir.path(), false).unwrap();
    assert!(folder.put("1", "a/b.json", b"1").await.is_err());
}

#[tokio::test]
async fn names_are_unique_and_stable_in_any_order() {
    const NAMES: [&str; 8] = [
        "a.mov", "A.MOV", "a-2.mov", "NUL", "_nul", "../a.mov", "é", "e\u{301}",
    ];
    for seed in 0..8_u8 {
        let dir = tempfile::tempdir().unwrap();
        let mut paths = BTreeMap::new();
        for run in 0..3_u8 {
            let mut folder = open(dir.path(), false).unwrap();
            for pick in &blake3::hash(&[seed, run]).as_bytes()[..12] {
                let key = (pick % 16).to_string();
                let name = NAMES[usize::from(pick % 8)];
                let location = store(&mut folder, &key, name, key.as_bytes()).await;
                assert_eq!(location.is_present, paths.contains_key(&key));
                let first = paths.entry(key).or_insert_with(|| location.path.clone());
                assert_eq!(*first, location.path, "seed {seed}");
            }
        }
        let distinct: BTreeSet<String> = paths.values().map(|path| folded(path)).collect();
        assert_eq!(distinct.len(), paths.len(), "seed {seed}");
        for (key, path) in paths {
            assert_eq!(fs::read_to_string(dir.path().join(path)).unwrap(), key);
        }
    }
}

#[tokio::test]
async fn other_files_and_changed_files_are_never_replaced() {
    let dir = tempfile::tempdir().unwrap();
    let read = |path: &str| fs::read_to_string(dir.path().join(path)).unwrap();
    fs::write(dir.path().join("a.mov"), "own").unwrap();
    let mut folder = open(dir.path(), false).unwrap();
    assert_eq!(
        store(&mut folder, "1", "a.mov", b"one").await.path,
        "a-2.mov"
    );
    folder.put("2", "a.json", b"1").await.unwrap();
    folder.put("2", "a.json", b"2").await.unwrap();
    assert_eq!(read("a.json"), "2");
    fs::write(dir.path().join("a.json"), "edited").unwrap();
    folder.put("2", "a.json", b"3").await.unwrap();
    assert_eq!([read("a.json"), read("a-2.json")], ["edited", "3"]);

    // Damage that keeps the size and the modification time is found only by verifying.
    let mut file = File::options()
        .write(true)
        .open(dir.path().join("a-2.mov"))
        .unwrap();
    let modified = file.metadata().unwrap().modified().unwrap();
    file.write_all(b"bad").unwrap();
    file.set_modified(modified).unwrap();
    assert!(store(&mut folder, "1", "a.mov", b"one").await.is_present);
    drop(folder);
    let mut folder = open(dir.path(), true).unwrap();
    assert!(!store(&mut folder, "1", "a.mov", b"one").await.is_present);
    assert_eq!(
        ["a.mov", "a-2.mov", "a-3.mov"].map(read),
        ["own", "bad", "one"]
    );
}

#[tokio::test]
async fn a_run_continues_after_a_crash() {
    let dir = tempfile::tempdir().unwrap();
    let mut folder = open(dir.path(), false).unwrap();
    assert!(open(dir.path(), false).is_err());
    store(&mut folder, "1", "a.mov", b"one").await;
    store(&mut folder, "2", "b.mov", b"two").await;
    partial(&folder).await.write(b"thr").unwrap();
    drop(folder);
    let journal = dir.path().join(LAYOUT.state).join("journal");
    let text = fs::read(&journal).unwrap();
    fs::write(&journal, &text[..text.len() - 5]).unwrap();

    for _ in 0..2 {
        let mut folder = open(dir.path(), false).unwrap();
        assert!(store(&mut folder, "2", "b.mov", b"two").await.is_present);
        assert_eq!(partial(&folder).await.size_bytes(), 3);
        folder.finish().unwrap();
    }
    let lists = fs::read_dir(dir.path().join("ascmhl")).unwrap();
    let mut lists: Vec<_> = lists.map(|entry| entry.unwrap().path()).collect();
    lists.sort();
    assert_eq!(lists[1..], [dir.path().join(mhl::CHAIN)]);
    let listed = mhl::parse(fs::read(&lists[0]).unwrap()).unwrap();
    let paths: Vec<_> = listed.iter().map(|file| file.path.as_str()).collect();
    assert_eq!(paths, ["a.mov", "b.mov"]);
}
