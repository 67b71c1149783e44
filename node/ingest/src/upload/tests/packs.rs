//! Tests of packs of frames, uploaded over QUIC.

use catalog::sequence::Origin;
use protocol::sequence::name::Pattern;
use protocol::sequence::pack;
use testkit::commands;

use super::*;

#[tokio::test]
async fn frames_arrive_as_one_pending_pack_of_their_sequence() {
    let (world, video) = (World::new(), testkit::world::video_id(1));
    let pattern: Pattern = "a.####.exr".parse().unwrap();
    let open = commands::open_sequence(video, pattern.clone(), "shot", Origin::Uploaded);
    world
        .catalogue
        .propose(Caller::Node, open.into())
        .await
        .unwrap();
    let node = world.start();
    let files = [("a.0001.exr", CHUNK + 5), ("a.0002.exr", 700)];
    let (paths, hashes): (Vec<_>, Vec<_>) = files.iter().map(|it| world.file(it.0, it.1)).unzip();
    let source = Arc::new(Source::open_pack(video, &paths).unwrap());
    let (connection, begin) = (node.connect().await, upload_client::Begin::default());
    let finished = upload_client::upload(&connection, &source, begin, |_| {}).await;
    let finished = finished.unwrap();

    let pending: Vec<_> = world
        .catalogue
        .read(|all| all.pending_packs_of(video).map(|it| it.id).collect());
    assert_eq!(pending, [finished.video]);
    let stored = node.blobs.open_blob(&finished.hash).unwrap();
    let index = pack::index(stored, |name| pattern.number_of(name)).unwrap();
    assert!(index.members.iter().map(|it| it.hash).eq(hashes));
    node.stop().await;
}
