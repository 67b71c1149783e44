//! Tests of a node that reads in-place frames from the node that mounts their folder.

use std::sync::Arc;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::sequence::Origin;
use coordinator::raft::Handle;
use node_base::authority::Identity;
use protocol::cluster::alpn::BLOB;
use protocol::id::{BlobHash, NodeId};
use protocol::sequence::list::{Frame, FrameList, Location};
use protocol::sequence::name::Pattern;
use testkit::commands;
use testkit::world::video_id;
use tokio_util::sync::CancellationToken;

use super::*;
use crate::blob::in_place::{InPlace, state};
use crate::blob::{Store, fixture};

const MOUNTER: NodeId = NodeId(1);
const ME: NodeId = NodeId(2);

fn pattern() -> Pattern {
    "a.####.exr".parse().expect("a valid pattern")
}

/// The catalogue of `node`, with one in-place sequence.
async fn catalog(node: NodeId, address: &str) -> Handle {
    let mount = commands::mount("farm", MOUNTER);
    let open = commands::open_sequence(
        video_id(1),
        pattern(),
        "shot",
        Origin::InPlace {
            storage: "farm".to_owned(),
        },
    );
    let catalog = Handle::in_memory(node);
    for command in [
        fixture::announce(MOUNTER, address),
        fixture::announce(ME, "127.0.0.1:1"),
        Command::InPlace(mount),
        open.into(),
    ] {
        let reply = catalog.propose(Caller::Node, command).await;
        reply.expect("a valid command");
    }
    catalog
}

#[tokio::test]
async fn an_in_place_frame_is_read_through_another_node_until_it_changes() {
    let dir = tempfile::tempdir().unwrap();
    let (farm, video) = (dir.path().join("farm"), video_id(1));
    let path = farm.join("shot/a.0007.exr");
    // More than one range.
    let bytes: Vec<u8> = (0..5_000_000_u32).map(|n| (n % 251) as u8).collect();
    std::fs::create_dir_all(farm.join("shot")).unwrap();
    std::fs::write(&path, &bytes).unwrap();

    let identity = Identity::open(&dir.path().join("tls")).unwrap();
    let store = |name: &str| Store::open(dir.path().join(name).join("blobs")).unwrap();
    let (endpoint, address) = fixture::endpoint(&identity, BLOB);
    let mounter = Fetcher::alone(store("mounter"), catalog(MOUNTER, &address).await);
    mounter.store().read_in_place(InPlace {
        folders: [("farm".to_owned(), farm.clone())].into(),
        buckets: [].into(),
        catalog: mounter.catalog().clone(),
    });
    let shutdown = CancellationToken::new();
    let served = fixture::serve(mounter, endpoint.clone(), shutdown.clone());
    let mine = catalog(ME, &address).await;
    let reader = Reader::new(fixture::fetcher(store("mine"), mine, &identity, endpoint));

    let frame = Frame {
        number: 7,
        size_bytes: bytes.len() as u64,
        hash: Some(BlobHash::of(&bytes)),
        location: Location::InPlace {
            modified_ns: state(&path.metadata().unwrap()).modified_ns,
        },
    };
    let mut list = FrameList::new(pattern());
    list.merge([frame]);
    let change = ListChange {
        video,
        previous: None,
        list: Arc::new(list),
        dirty: Vec::new(),
        packs: Vec::new(),
    };
    reader.propose_list(change).await.unwrap();
    let (_, list) = reader.list_with_hash(video).await.unwrap();
    assert!(reader.frame(video, &list, &frame).await.unwrap() == bytes);

    let hash = Some(BlobHash::of(b"other"));
    let other = reader.frame(video, &list, &Frame { hash, ..frame }).await;
    assert!(matches!(other, Err(Error::Changed(_))));
    std::fs::write(&path, b"rendered again").unwrap();
    let changed = reader.frame(video, &list, &frame).await;
    assert!(matches!(changed, Err(Error::Changed(_))));
    std::fs::remove_dir_all(&farm).unwrap();
    let unmounted = reader.frame(video, &list, &frame).await;
    assert!(matches!(unmounted, Err(Error::Unavailable(_))));
    shutdown.cancel();
    served.await.unwrap();
}
