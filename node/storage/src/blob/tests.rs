//! Tests of originals on two nodes over a real connection: transfer, reading, damage and repair.

use std::fs::{self, Permissions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::PathBuf;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use coordinator::raft;
use futures::TryStreamExt;
use media::checksum::{Algorithm, Hasher};
use node_base::authority::Identity;
use protocol::blob::PART_BYTES;
use protocol::cluster::alpn::BLOB;
use protocol::id::{BlobHash, NodeId};
use tokio_util::sync::CancellationToken;

use super::transfer::{Error, Fetcher};
use super::{Store, fixture};

const HOLDER: NodeId = NodeId(1);
const ME: NodeId = NodeId(2);

struct World {
    dir: tempfile::TempDir,
    holder: Store,
    fetcher: Fetcher,
    hash: BlobHash,
    shutdown: CancellationToken,
    served: tokio::task::JoinHandle<()>,
}

/// Two stores and a connection between them. The holder stores `bytes` under the hash of `said`.
async fn world(bytes: &[u8], said: &[u8]) -> World {
    let dir = tempfile::tempdir().unwrap();
    let identity = Identity::open(&dir.path().join("tls")).unwrap();
    let store = |name: &str| Store::open(dir.path().join(name).join("blobs")).unwrap();
    let (holder, mine) = (store("holder"), store("mine"));
    let hash = BlobHash::of(said);
    let from = dir.path().join("original");
    fs::write(&from, bytes).unwrap();
    drop(holder.adopt(&from, &hash).unwrap());

    let (endpoint, address) = fixture::endpoint(&identity, BLOB);
    let server = Fetcher::alone(holder.clone(), raft::Handle::in_memory(HOLDER));
    let shutdown = CancellationToken::new();
    let served = fixture::serve(server, endpoint.clone(), shutdown.clone());

    let catalog = raft::Handle::in_memory(ME);
    let (video, uploaded) = fixture::upload(1, hash, said.len() as u64, HOLDER);
    let nodes = [
        fixture::announce(HOLDER, &address),
        fixture::announce(ME, "127.0.0.1:1"),
    ];
    // The catalogue lists this node as a holder too, although its store is empty.
    let copy = Command::Cluster(ClusterCommand::AddCopy(AddCopy {
        video,
        blob: hash,
        node: ME,
    }));
    for command in nodes.into_iter().chain(uploaded).chain([copy]) {
        catalog.propose(Caller::Node, command).await.unwrap();
    }
    let fetcher = fixture::fetcher(mine, catalog, &identity, endpoint);
    World {
        dir,
        holder,
        fetcher,
        hash,
        shutdown,
        served,
    }
}

impl World {
    async fn end(self) {
        self.shutdown.cancel();
        self.served.await.unwrap();
    }

    fn part(&self) -> PathBuf {
        let name = format!("{}.part", self.hash);
        self.fetcher.store().root().join("incoming").join(name)
    }

    /// Reads `range` of the original; `None` if the stream cannot start or ends with an error.
    async fn answer(&self, range: Range<u64>) -> Option<Vec<u8>> {
        let size_bytes = original().len() as u64;
        let original = self.fetcher.open(self.hash, size_bytes).await.ok()?;
        let parts = original.bytes(range).await.ok()?;
        let parts: io::Result<Vec<_>> = parts.try_collect().await;
        Some(parts.ok()?.concat())
    }

    /// Flips a bit of the original on this node's disk.
    fn rot(&self, offset: u64) {
        let path = self.fetcher.store().path(&self.hash);
        fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
        let file = fs::File::options().read(true).write(true).open(&path);
        let file = file.unwrap();
        let mut byte = [0];
        file.read_exact_at(&mut byte, offset).unwrap();
        file.write_all_at(&[byte[0] ^ 1], offset).unwrap();
    }

    /// Simulates a store written by a version without chunk hashes.
    fn forget_chunk_hashes(&self) {
        let beside = self.fetcher.store().root().with_file_name("chunk-hashes");
        for entry in fs::read_dir(beside).unwrap() {
            let path = entry.unwrap().path();
            if path.is_file() {
                fs::remove_file(path).unwrap();
            }
        }
        self.fetcher.store().forget_lists();
    }
}

fn original() -> Vec<u8> {
    (0..9_000_000_u32).map(|n| (n % 251) as u8).collect()
}

#[tokio::test]
async fn an_original_is_fetched_whole_and_read_in_parts() {
    let bytes = original();
    let world = world(&bytes, &bytes).await;
    let tail = world
        .fetcher
        .read(world.hash, 8_999_990, 100)
        .await
        .unwrap();
    assert_eq!(tail, bytes[8_999_990..]);
    // Two concurrent requests cause one transfer.
    let (one, two) = tokio::join!(
        world.fetcher.ensure(world.hash),
        world.fetcher.ensure(world.hash)
    );
    one.unwrap();
    two.unwrap();
    assert!(world.fetcher.store().verify(&world.hash).unwrap());
    assert!(!world.part().exists());
    world.end().await;
}

#[tokio::test]
async fn an_extent_across_chunks_is_read_without_the_rest_and_verified() {
    let bytes = original();
    let world = world(&bytes, &bytes).await;
    let expected = &bytes[4_000_000..8_500_000];
    let read = |hash| {
        let extent = super::extent::Extent {
            blob: world.hash,
            in_place: None,
            offset: 4_000_000,
            length: expected.len() as u64,
            hash: Some(hash),
        };
        let (_, holders) = world.fetcher.holders(world.hash).unwrap();
        world.fetcher.read_extent(extent, holders)
    };
    assert!(read(BlobHash::of(expected)).await.unwrap() == expected);
    assert!(!world.fetcher.store().contains(&world.hash));
    let wrong = read(BlobHash::of(b"other")).await.unwrap_err();
    assert_eq!(wrong.reasons, ["node 1: sent corrupt data"]);
    world.end().await;
}

#[tokio::test]
async fn an_interrupted_transfer_resumes_and_wrong_earlier_data_is_detected() {
    let bytes = original();
    let world = world(&bytes, &bytes).await;
    let half = usize::try_from(PART_BYTES).unwrap() + 1000;
    fs::write(world.part(), &bytes[..half]).unwrap();
    world.fetcher.ensure(world.hash).await.unwrap();
    assert!(world.fetcher.store().verify(&world.hash).unwrap());
    world.fetcher.store().lose(&world.hash);
    fs::write(world.part(), vec![7; half]).unwrap();
    let wrong = world.fetcher.ensure(world.hash).await;
    assert!(matches!(wrong, Err(Error::NoHolder(_))), "{wrong:?}");
    assert!(!world.fetcher.store().contains(&world.hash));
    world.fetcher.ensure(world.hash).await.unwrap();
    world.end().await;
}

#[tokio::test]
async fn a_holder_with_wrong_or_missing_bytes_is_rejected() {
    let bytes = original();
    let mut rotten = bytes.clone();
    rotten[5_000_000] ^= 1;
    let world = world(&rotten, &bytes).await;
    let refused = world.fetcher.ensure(world.hash).await;
    assert!(matches!(refused, Err(Error::NoHolder(_))), "{refused:?}");
    assert!(!world.fetcher.store().contains(&world.hash));
    world.holder.lose(&world.hash);
    let missing = world.fetcher.ensure(world.hash).await.unwrap_err();
    assert!(
        missing.to_string().contains("does not have the original"),
        "{missing}"
    );
    assert!(world.dir.path().exists());
    world.end().await;
}

#[tokio::test]
async fn damaged_chunks_are_read_from_another_node_within_the_same_answer() {
    let bytes = original();
    let world = world(&bytes, &bytes).await;
    let size = bytes.len() as u64;
    world.fetcher.ensure(world.hash).await.unwrap();
    world.rot(5_000_000);
    assert_eq!(
        world.answer(4_999_999..5_000_002).await.unwrap(),
        bytes[4_999_999..5_000_002]
    );
    let store = world.fetcher.store();
    assert!(store.is_damaged(&world.hash));
    assert!(world.answer(0..size).await.unwrap() == bytes);
    // `ensure` repairs the local copy.
    world.fetcher.ensure(world.hash).await.unwrap();
    assert!(!store.is_damaged(&world.hash) && store.verify(&world.hash).unwrap());
    let mode = fs::metadata(store.path(&world.hash)).unwrap().permissions();
    assert_eq!(mode.mode() & 0o777, 0o444);
    world.end().await;
}

#[tokio::test]
async fn a_damaged_original_without_another_copy_is_never_served_whole() {
    let bytes = original();
    let world = world(&bytes, &bytes).await;
    let size = bytes.len() as u64;
    world.fetcher.ensure(world.hash).await.unwrap();
    world.holder.lose(&world.hash);
    world.rot(5_000_000);
    for _ in 0..2 {
        assert_eq!(world.answer(0..size).await, None);
    }
    assert_eq!(world.answer(5_000_000..5_000_001).await, None);
    let tail = world.answer(size - 9..size).await.unwrap();
    assert_eq!(
        tail,
        bytes[bytes.len() - 9..],
        "undamaged ranges stay readable"
    );
    let refused = world.fetcher.ensure(world.hash).await.unwrap_err();
    assert!(refused.to_string().contains("is damaged"), "{refused}");
    // Uploading the file again repairs the original.
    fixture::adopt(world.fetcher.store(), &bytes);
    assert!(world.answer(0..size).await.unwrap() == bytes);
    world.end().await;
}

#[tokio::test]
async fn a_digest_is_computed_once_and_not_given_for_a_copy_that_is_known_to_be_damaged() {
    let world = world(b"not the original", &original()).await;
    let store = world.fetcher.store();
    fixture::adopt(store, &original());
    let stored = world.fetcher.open(world.hash, 9_000_000).await.unwrap();
    let mut md5 = Hasher::new(Algorithm::Md5);
    md5.update(&original());
    assert_eq!(stored.digest(Algorithm::Md5).await.unwrap(), md5.text());

    // A read would now fail, so these are lookups.
    world.rot(5_000_000);
    assert_eq!(stored.digest(Algorithm::Md5).await.unwrap(), md5.text());
    stored.verified_digest(Algorithm::Md5).await.unwrap();

    // A damaged record is ignored.
    let path = store.digests_path(&world.hash);
    let record = fs::read_to_string(&path).unwrap();
    fs::write(&path, record.replace(&md5.text(), &"0".repeat(32))).unwrap();
    assert_eq!(store.digest(&world.hash, Algorithm::Md5), None);
    fs::write(&path, record).unwrap();

    // Without a recent verification, the copy is read, which finds the damage.
    fs::remove_dir_all(path.with_file_name("verified")).unwrap();
    stored.verified_digest(Algorithm::Md5).await.unwrap_err();
    stored.digest(Algorithm::Md5).await.unwrap_err();
    world.end().await;
}

#[tokio::test]
async fn an_original_without_chunk_hashes_is_verified_too() {
    let bytes = original();
    let world = world(&bytes, &bytes).await;
    let size = bytes.len() as u64;
    world.fetcher.ensure(world.hash).await.unwrap();
    world.forget_chunk_hashes();
    let part = world.answer(5_000_000..5_000_009).await.unwrap();
    assert_eq!(part, bytes[5_000_000..5_000_009]);
    world.forget_chunk_hashes();
    assert!(world.answer(0..size).await.unwrap() == bytes);
    let store = world.fetcher.store();
    assert!(store.chunk_hashes(&world.hash, size).is_some());

    world.forget_chunk_hashes();
    world.rot(5_000_000);
    assert_eq!(
        world.answer(0..size).await,
        None,
        "the answer is incomplete"
    );
    assert!(world.answer(0..size).await.unwrap() == bytes, "the next");
    world.fetcher.ensure(world.hash).await.unwrap();
    assert!(store.verify(&world.hash).unwrap());
    world.end().await;
}

#[tokio::test]
async fn a_node_sends_no_damaged_bytes_to_others() {
    let bytes = original();
    let world = world(&bytes, &bytes).await;
    assert!(world.holder.verify(&world.hash).unwrap());
    let path = world.holder.path(&world.hash);
    fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
    let file = fs::File::options().write(true).open(&path).unwrap();
    file.write_all_at(b"x", 5_000_000).unwrap();
    let lost = world.fetcher.read(world.hash, 5_000_000, 1).await;
    assert!(matches!(lost, Err(Error::NoHolder(_))), "{lost:?}");
    assert!(world.holder.is_damaged(&world.hash));
    let correct = world.fetcher.read(world.hash, 0, 1).await.unwrap();
    assert_eq!(correct, bytes[..1]);
    world.end().await;
}

#[tokio::test]
async fn a_render_gets_only_the_chunks_that_it_reads() {
    let bytes = original();
    let world = world(&bytes, &bytes).await;
    // Without chunk hashes, a single chunk cannot be verified.
    assert!(world.fetcher.parts(world.hash).await.unwrap().is_none());
    assert!(world.holder.verify(&world.hash).unwrap());
    let parts = world.fetcher.parts(world.hash).await.unwrap().unwrap();
    let beside = world.fetcher.parts(world.hash).await.unwrap().unwrap();
    let (one, two) = tokio::join!(parts.bring(1), beside.bring(1));
    one.unwrap();
    two.unwrap();
    assert!(matches!(parts.bring(3).await, Err(Error::NoHolder(_))));
    let chunk = usize::try_from(PART_BYTES).unwrap();
    let read = fs::read(parts.path()).unwrap();
    assert_eq!(read.len(), bytes.len());
    assert!(read[chunk..2 * chunk] == bytes[chunk..2 * chunk]);
    assert!(read[..chunk].iter().all(|byte| *byte == 0));
    assert!(!world.fetcher.store().contains(&world.hash));

    // Fetched chunks stay cached, so the next render can read them after the holder loses the file.
    drop((parts, beside));
    world.holder.lose(&world.hash);
    let next = world.fetcher.parts(world.hash).await.unwrap().unwrap();
    next.bring(1).await.unwrap();
    assert!(next.bring(2).await.is_err());
    world.end().await;
}

#[tokio::test]
async fn a_whole_copy_reuses_the_chunks_that_a_render_has_fetched() {
    let bytes = original();
    let world = world(&bytes, &bytes).await;
    assert!(world.holder.verify(&world.hash).unwrap());
    let parts = world.fetcher.parts(world.hash).await.unwrap().unwrap();
    parts.bring(1).await.unwrap();

    // The holder's chunk is damaged afterwards, so the copy is whole only if it isn't read again.
    let path = world.holder.path(&world.hash);
    fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
    let file = fs::File::options().write(true).open(path).unwrap();
    file.write_all_at(b"damage", PART_BYTES + 10).unwrap();

    world.fetcher.ensure(world.hash).await.unwrap();
    assert!(world.fetcher.store().verify(&world.hash).unwrap());
    world.end().await;
}

#[tokio::test]
async fn a_render_can_get_some_pages_of_a_chunk_but_not_of_a_damaged_one() {
    let bytes = original();
    let world = world(&bytes, &bytes).await;
    assert!(world.holder.verify(&world.hash).unwrap());
    let parts = world.fetcher.parts(world.hash).await.unwrap().unwrap();

    let pages = protocol::blob::Pages::of(1, &(PART_BYTES + 5000..PART_BYTES + 9000));
    parts.bring_pages(1, pages).await.unwrap();
    let chunk = usize::try_from(PART_BYTES).unwrap();
    let wanted = chunk + 4096..chunk + 3 * 4096;
    let mut expected = vec![0; bytes.len()];
    expected[wanted.clone()].copy_from_slice(&bytes[wanted]);
    assert!(fs::read(parts.path()).unwrap() == expected);

    let path = world.holder.readable(&world.hash).unwrap();
    fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
    let mut damaged = bytes;
    damaged[0] ^= 1;
    fs::write(path, damaged).unwrap();
    assert!(parts.bring_pages(0, pages).await.is_err());
    world.end().await;
}

#[tokio::test]
async fn a_transfer_that_was_interrupted_while_it_was_stored_is_completed() {
    let world = world(b"original", b"original").await;
    fs::write(world.part(), b"original").unwrap();
    fs::set_permissions(world.part(), Permissions::from_mode(0o444)).unwrap();
    world.fetcher.ensure(world.hash).await.unwrap();
    assert!(world.fetcher.store().verify(&world.hash).unwrap());
    world.end().await;
}

#[tokio::test]
async fn a_second_copy_replaces_a_file_whose_damage_was_unknown() {
    let world = world(b"original", b"original").await;
    world.fetcher.ensure(world.hash).await.unwrap();
    world.rot(3);
    let kept = world.fetcher.keep_from(world.hash, 8, HOLDER).await;
    drop(kept.unwrap());
    assert!(world.fetcher.store().verify(&world.hash).unwrap());
    world.end().await;
}
