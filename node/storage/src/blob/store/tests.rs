//! Tests of the store in a temporary folder.

use std::io::Read;

use super::*;

struct Fixture {
    dir: tempfile::TempDir,
    store: Store,
}

impl Fixture {
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        Self { dir, store }
    }

    fn file(&self, name: &str, bytes: &[u8]) -> (PathBuf, BlobHash) {
        let path = self.dir.path().join(name);
        fs::write(&path, bytes).unwrap();
        (path, BlobHash::of(bytes))
    }
}

#[test]
fn an_adopted_file_is_read_only_and_found_by_its_hash() {
    let f = Fixture::new();
    let (from, hash) = f.file("a", b"reel one");
    assert!(!f.store.contains(&hash));
    let path = f.store.adopt(&from, &hash).unwrap();
    assert_eq!(path, f.store.path(&hash));
    assert!(f.store.contains(&hash) && !from.exists());
    assert_eq!(f.store.size(&hash).unwrap(), 8);
    let mut text = String::new();
    let mut blob = f.store.open_blob(&hash).unwrap();
    blob.read_to_string(&mut text).unwrap();
    assert_eq!(text, "reel one");
    let mode = fs::metadata(&path).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o444);
    assert_eq!(f.store.list().unwrap(), vec![hash]);
    assert!(f.store.verify(&hash).unwrap());
}

#[test]
fn adopting_twice_is_adopting_once() {
    let f = Fixture::new();
    let (one, hash) = f.file("one", b"same");
    let (two, _) = f.file("two", b"same");
    f.store.adopt(&one, &hash).unwrap();
    f.store.adopt(&two, &hash).unwrap();
    assert!(!two.exists());
    assert_eq!(f.store.list().unwrap().len(), 1);
}

#[test]
fn a_second_copy_replaces_only_a_damaged_blob() {
    let f = Fixture::new();
    let adopt = || {
        let (from, hash) = f.file("copy", b"same");
        f.store.adopt(&from, &hash).unwrap()
    };
    let path = adopt();
    let in_use = File::open(&path).unwrap();
    adopt();
    assert_eq!(in_use.metadata().unwrap().nlink(), 1, "the inode stays");
    fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
    fs::write(&path, b"sane").unwrap();
    assert_eq!(fs::read(adopt()).unwrap(), b"same");
}

#[test]
fn a_blob_is_never_overwritten() {
    let f = Fixture::new();
    let (one, hash) = f.file("one", b"first");
    f.store.adopt(&one, &hash).unwrap();
    let (other, _) = f.file("other", b"something else");
    let refused = f.store.adopt(&other, &hash);
    assert!(matches!(refused, Err(Error::Damaged { .. })), "{refused:?}");
    assert!(other.exists() && f.store.verify(&hash).unwrap());
}

#[test]
fn an_interrupted_adoption_can_be_repeated() {
    let f = Fixture::new();
    // A crash after the subfolder was created and the file made read-only.
    let (from, hash) = f.file("a", b"half");
    fs::create_dir(f.store.path(&hash).parent().unwrap()).unwrap();
    fs::set_permissions(&from, Permissions::from_mode(0o444)).unwrap();
    assert!(!f.store.contains(&hash) && f.store.list().unwrap().is_empty());
    f.store.adopt(&from, &hash).unwrap();
    assert!(f.store.verify(&hash).unwrap());
}

#[test]
fn verify_detects_a_damaged_blob() {
    let f = Fixture::new();
    let (from, hash) = f.file("a", b"good bytes");
    let path = f.store.adopt(&from, &hash).unwrap();
    fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
    fs::write(&path, b"baad bytes").unwrap();
    assert!(!f.store.verify(&hash).unwrap());
}

#[test]
fn opening_a_missing_blob_fails_and_removing_it_succeeds() {
    let f = Fixture::new();
    let hash = BlobHash::of(b"nowhere");
    assert!(matches!(f.store.open_blob(&hash), Err(Error::NotFound(_))));
    assert!(matches!(f.store.size(&hash), Err(Error::NotFound(_))));
    f.store.remove(&hash).unwrap();
}

#[test]
fn free_space_is_reported() {
    let space = Fixture::new().store.space().unwrap();
    assert!(space.free_bytes > 0 && space.free_bytes <= space.total_bytes);
}
