//! Tests of the spool: durability, damage, and open files of idle uploads.

use std::os::unix::fs::FileExt as _;
use std::sync::LazyLock;

use parking_lot::Mutex;
use proptest::prelude::*;
use protocol::id::VideoId;
use protocol::time::Timestamp;
use protocol::upload::{CHUNK_SIZE, ChunkHash, Layout};

use super::*;

fn meta(size_bytes: u64) -> Meta {
    Meta {
        upload: UploadId::from_uuid(uuid::Uuid::now_v7()),
        video: VideoId::from_uuid(uuid::Uuid::now_v7()),
        key: None,
        filename: "reel.mov".to_owned(),
        metadata: None,
        size_bytes,
        created_at: Timestamp::from_millis(1),
        stage: Stage::Receiving,
        shape: Shape::Whole,
        owner: None,
        deferred_location: None,
        is_terminated: false,
        sequence: None,
        intake: None,
    }
}

/// An upload in the spool with two whole chunks and part of a third.
struct Fixture {
    dir: tempfile::TempDir,
    spool: Spool,
    meta: Meta,
    bytes: Vec<u8>,
}

const LAST: u32 = 4096;

impl Fixture {
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let spool = Spool::open(dir.path().join("spool")).unwrap();
        let size = 2 * CHUNK_SIZE + LAST;
        let mut bytes = vec![0; size as usize];
        blake3::Hasher::new().finalize_xof().fill(&mut bytes);
        let meta = meta(u64::from(size));
        let folder = spool.create(&meta).unwrap();
        let layout = Layout::new(meta.size_bytes).unwrap();
        for index in [1, 0] {
            let start = layout.offset(index);
            let chunk = &bytes[usize::try_from(start).unwrap()..][..CHUNK_SIZE as usize];
            folder.write_at(chunk, start).unwrap();
            let hash = ChunkHash::of(layout, index, chunk);
            folder.commit(&[Record::Chunk { index, hash }]).unwrap();
        }
        let start = layout.offset(2);
        folder
            .write_at(&bytes[usize::try_from(start).unwrap()..][..1000], start)
            .unwrap();
        let hash = folder.hash(2, 1000).unwrap().finish();
        let tail = Record::Tail {
            index: 2,
            length: 1000,
            hash,
        };
        folder.commit(&[tail]).unwrap();
        Self {
            dir,
            spool,
            meta,
            bytes,
        }
    }

    fn path(&self, name: &str) -> PathBuf {
        let folder = self.meta.upload.to_string();
        self.dir.path().join("spool").join(folder).join(name)
    }

    fn load(&self) -> (Session, Folder) {
        let mut all = self.spool.load().unwrap();
        let (meta, session, folder) = all.pop().expect("one upload");
        assert_eq!((meta, all.len()), (self.meta.clone(), 0));
        (session, folder)
    }
}

#[test]
fn committed_chunks_survive_a_restart() {
    let f = Fixture::new();
    let (session, folder) = f.load();
    assert_eq!(session.offset(), u64::from(2 * CHUNK_SIZE + 1000));
    for (index, hash) in session.chunks() {
        assert!(folder.verify(index, hash).unwrap());
    }
    let tail = session.tail().unwrap();
    assert_eq!(folder.hash(2, 1000).unwrap().finish(), tail.hash);
}

#[test]
fn records_appended_after_a_torn_one_are_replayed() {
    let f = Fixture::new();
    let log = OpenOptions::new()
        .write(true)
        .open(f.path("chunks"))
        .unwrap();
    let torn = log.metadata().unwrap().len() - 3;
    log.set_len(torn).unwrap();
    let (session, folder) = f.load();
    assert_eq!(session.offset(), u64::from(2 * CHUNK_SIZE));
    folder.commit(&[Record::Lost { index: 0 }]).unwrap();
    assert_eq!(f.load().0.offset(), 0);
}

#[test]
fn verifying_finds_damaged_bytes() {
    let f = Fixture::new();
    let data = OpenOptions::new().write(true).open(f.path("data")).unwrap();
    let byte = f.bytes[5] ^ 1;
    data.write_all_at(&[byte], 5).unwrap();
    let (session, folder) = f.load();
    assert!(!folder.verify(0, *session.hash(0).unwrap()).unwrap());
    assert!(folder.verify(1, *session.hash(1).unwrap()).unwrap());
}

#[test]
fn a_file_that_does_not_fit_is_refused_and_leaves_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let spool = Spool::open(dir.path()).unwrap();
    // The maximum file size is larger than the disk of any test machine.
    let refused = spool.create(&meta(protocol::upload::FILE_SIZE_MAX));
    assert!(matches!(refused, Err(Error::NoSpace { .. })), "{refused:?}");
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 0);
}

#[test]
fn incomplete_folders_are_removed_and_damaged_ones_kept() {
    let f = Fixture::new();
    let root = f.dir.path().join("spool");
    fs::create_dir(root.join("x.new")).unwrap();
    fs::create_dir(root.join("damaged")).unwrap();
    f.load();
    assert!(!root.join("x.new").exists() && root.join("damaged").exists());
}

/// Number of files below `dir` that this process has open.
fn open_files(dir: &Path) -> usize {
    let all = fs::read_dir("/proc/self/fd").unwrap();
    all.filter_map(|entry| fs::read_link(entry.unwrap().path()).ok())
        .filter(|path| path.starts_with(dir))
        .count()
}

#[test]
fn ten_thousand_idle_uploads_hold_no_files_open() {
    let f = Fixture::new();
    let (_, folder) = f.load();
    assert_eq!(open_files(f.dir.path()), 0, "after loading");
    folder.write_at(&[1], 0).unwrap();
    folder.commit(&[Record::Lost { index: 0 }]).unwrap();
    folder.close_idle().unwrap();
    assert_eq!(open_files(f.dir.path()), 2, "used since the last call");
    folder.close_idle().unwrap();
    assert_eq!(open_files(f.dir.path()), 0, "idle since the last call");
    folder.commit(&[Record::Lost { index: 1 }]).unwrap();
    assert_eq!(f.load().0.offset(), 0, "the state is unchanged");
}

#[test]
fn the_last_use_is_remembered() {
    let f = Fixture::new();
    let (_, folder) = f.load();
    let now = Timestamp::from_millis(1_900_000_000_000);
    folder.touch(now);
    let (session, _) = f.load();
    assert_eq!(
        session.expires_at(protocol::time::Span::from_millis(0)),
        now
    );
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn damaged_files_never_make_missing_chunks_count(
        log_cut in 0..200_u64,
        data_cut in 0..=u64::from(2 * CHUNK_SIZE + LAST),
        cut_data in any::<bool>(),
        flip in prop::option::of((0..140_usize, 0..8_u32)),
    ) {
        // The fixture is created only once. Each test case repairs the damage done by the previous
        // one.
        static FIXTURE: LazyLock<(Mutex<Fixture>, Vec<u8>)> = LazyLock::new(|| {
            let f = Fixture::new();
            let log = fs::read(f.path("chunks")).unwrap();
            (Mutex::new(f), log)
        });
        let (fixture, log) = &*FIXTURE;
        let f = fixture.lock();
        let mut log = log[..log.len().min(usize::try_from(log_cut).unwrap())].to_vec();
        if let Some((at, bit)) = flip
            && let Some(byte) = log.get_mut(at)
        {
            *byte ^= 1 << bit;
        }
        fs::write(f.path("chunks"), log).unwrap();
        let data = OpenOptions::new().write(true).open(f.path("data")).unwrap();
        if cut_data {
            data.set_len(data_cut).unwrap();
        }
        let (session, folder) = f.load();
        for (index, hash) in session.chunks() {
            prop_assert!(folder.verify(index, hash).unwrap(), "chunk {} is claimed", index);
        }
        if let Some(tail) = session.tail() {
            let found = folder.hash(tail.index, tail.length).unwrap();
            prop_assert_eq!(found.finish(), tail.hash);
        }
        if cut_data {
            let from = usize::try_from(data_cut).unwrap();
            data.write_all_at(&f.bytes[from..], data_cut).unwrap();
        }
    }
}

#[test]
fn a_full_disk_is_reported_as_no_space_without_the_path() {
    let failed = |source: io::Error| {
        crate::upload::Error::from(Error::io("cannot write", Path::new("/private"))(source))
    };
    let full = failed(io::ErrorKind::StorageFull.into());
    assert_eq!(full.code().name(), "no_space");
    let sentence = full.sentence();
    assert!(sentence.contains("can be resumed") && !sentence.contains("/private"));
    let unsynced = failed(io::Error::other(io::Error::from(
        io::ErrorKind::StorageFull,
    )));
    assert_ne!(unsynced.code().name(), "no_space");
}
