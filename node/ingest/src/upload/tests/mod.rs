//! End-to-end upload tests in one process, with a real QUIC endpoint, spool and store.
//!
//! The catalogue is in memory, but outlives the node as a durable one would.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use catalog::access::caller::Caller;
use catalog::library::video::Status;
use node_base::authority::{self, Identity};
use node_base::upload_client::{self, Event, Finished, STREAMS, Source};
use node_storage::blob::Store;
use protocol::cluster::alpn;
use protocol::error_code::ErrorCode;
use protocol::id::{BlobHash, NodeId};
use protocol::upload::{CHUNK_SIZE, ChunkHash};
use quinn::{Connection, Endpoint};
use tempfile::TempDir;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use transport::Router;

use super::active_upload::{ActiveUpload, WriterToken};
use super::spool::Spool;
use super::{Begin, Handle, Options, Service, quic, writer};

mod batches;
mod cards;
mod checksums;
mod drain;
mod eviction;
mod generated;
mod intakes;
mod offline;
mod packs;
mod roam;
mod users;

const CHUNK: u64 = CHUNK_SIZE as u64;

/// Registers an empty file as the CLI of 0.4.0 does, and returns whether the node accepts it.
async fn file_empty(
    connection: &Connection,
    location: protocol::upload::card::CardLocation,
) -> bool {
    use protocol::upload::{ANSWER_MAX, Answer, Empty, Request};
    use transport::stream::{read_frame, write_frame_at};

    let request = Request::Empty(Empty {
        location,
        secret: None,
        project: None,
    });
    let limit = std::time::Duration::from_mins(1);
    let (mut send, mut receive) = connection.open_bi().await.unwrap();
    let written = write_frame_at(transport::level(connection), &mut send, &request, limit);
    written.await.unwrap();
    send.finish().unwrap();

    let answer: Answer = read_frame(&mut receive, ANSWER_MAX, limit).await.unwrap();
    matches!(answer, Answer::Filed)
}

/// State that outlives a node: its disk and the catalogue.
struct World {
    dir: TempDir,
    catalogue: coordinator::raft::Handle,
}

/// A running node.
struct Node {
    handle: Handle,
    blobs: Store,
    address: SocketAddr,
    authority_pem: String,
    endpoint: Endpoint,
    shutdown: CancellationToken,
    router: JoinHandle<()>,
}

impl World {
    fn new() -> Self {
        Self {
            dir: tempfile::tempdir().unwrap(),
            catalogue: coordinator::raft::Handle::in_memory(NodeId(1)),
        }
    }

    fn start(&self) -> Node {
        let data = self.dir.path();
        let blobs = Store::open(data.join("blobs")).unwrap();
        let options = Options {
            reserve_bytes: 0,
            ..Options::default()
        };
        let spool = Spool::open(data.join("spool")).unwrap();
        let handle = Handle::open(options, spool, blobs.clone(), self.catalogue.clone()).unwrap();
        let identity = Identity::open(&data.join("tls")).unwrap();
        let server = Arc::new(quic::Server::new(handle.clone()));
        let router = Router::default().route(alpn::UPLOAD.names(), server, 100);
        let tls = identity.server_config(alpn::UPLOAD.names()).unwrap();
        let endpoint =
            transport::bind(([127, 0, 0, 1], 0).into(), tls, identity.reset_secret()).unwrap();
        let shutdown = CancellationToken::new();
        Node {
            handle,
            blobs,
            address: endpoint.local_addr().unwrap(),
            authority_pem: identity.authority_pem(),
            router: tokio::spawn(router.run(endpoint.clone(), shutdown.clone())),
            endpoint,
            shutdown,
        }
    }

    /// Creates a file of `size` bytes, with different contents for every `size`.
    fn file(&self, name: &str, size: u64) -> (PathBuf, BlobHash) {
        let mut bytes = vec![0; usize::try_from(size).unwrap()];
        blake3::Hasher::new()
            .update(&size.to_le_bytes())
            .finalize_xof()
            .fill(&mut bytes);
        let path = self.dir.path().join(name);
        std::fs::write(&path, &bytes).unwrap();
        (path, BlobHash::of(&bytes))
    }

    fn status(&self, finished: &Finished) -> Option<(Status, Option<BlobHash>)> {
        self.catalogue.read(|catalogue| {
            let video = catalogue.video(finished.video)?;
            Some((video.status, video.blob))
        })
    }
}

impl Node {
    async fn connect(&self) -> Connection {
        self.connect_by(self.address).await
    }

    async fn begin(&self, filename: &str, size_bytes: u64) -> super::Opened {
        let opened = self.handle.begin(Caller::Node, begin(filename, size_bytes));
        opened.await.unwrap()
    }

    /// Connects through `address`.
    async fn connect_by(&self, address: SocketAddr) -> Connection {
        let tls = authority::client_config(&self.authority_pem, alpn::UPLOAD.names()).unwrap();
        let endpoint = transport::bind_client(address, tls).unwrap();
        let connecting = endpoint.connect(address, alpn::SERVER_NAME);
        connecting.unwrap().await.unwrap()
    }

    async fn upload(&self, path: &std::path::Path) -> Result<Finished, upload_client::Error> {
        let source = Arc::new(Source::open(path).unwrap().expect("not empty"));
        upload_client::upload(
            &self.connect().await,
            &source,
            upload_client::Begin::default(),
            |_| {},
        )
        .await
    }

    async fn stop(self) {
        self.shutdown.cancel();
        self.router.await.unwrap();
    }

    /// Stops the node with as little cleanup as is possible within one process.
    async fn kill(self) {
        self.router.abort();
        self.endpoint.close(0_u32.into(), b"");
        drop(self.router.await);
    }
}

fn begin(filename: &str, size_bytes: u64) -> Begin<'_> {
    Begin {
        filename,
        size_bytes,
        ..Begin::default()
    }
}

/// Sends whole chunks of `bytes` in any order, as a QUIC client does.
async fn put_chunks(
    live: &Arc<ActiveUpload>,
    ticket: &WriterToken,
    bytes: &bytes::Bytes,
    chunks: impl IntoIterator<Item = u32>,
) {
    for index in chunks {
        let start = usize::try_from(live.layout().offset(index)).unwrap();
        let chunk = bytes.slice(start..start + CHUNK_SIZE as usize);
        let hash = ChunkHash::of(live.layout(), index, &chunk);
        let piece = futures::stream::iter([Ok::<_, std::io::Error>(chunk)]);
        writer::put(live, ticket, index, hash, piece).await.unwrap();
    }
}

#[tokio::test]
async fn a_file_becomes_a_video_under_its_hash() {
    let world = World::new();
    let node = world.start();
    for (name, size) in [
        ("one.mov", 1),
        ("exact.mov", CHUNK),
        ("影片.mov", 3 * CHUNK + 17),
    ] {
        let (path, hash) = world.file(name, size);
        let finished = node.upload(&path).await.unwrap();
        assert_eq!(finished.hash, hash);
        assert!(!finished.was_there && node.blobs.verify(&hash).unwrap());
        let (status, blob) = world.status(&finished).unwrap();
        assert_eq!((status, blob), (Status::Probing, Some(hash)));
    }
    assert!(node.handle.progress().borrow().is_empty());
    node.stop().await;
}

/// Files below `folder` that this process has open.
fn open_files(folder: &std::path::Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir("/proc/self/fd").unwrap();
    entries
        .filter_map(|entry| std::fs::read_link(entry.unwrap().path()).ok())
        .filter(|path| path.starts_with(folder))
        .collect()
}

#[tokio::test]
async fn a_finished_upload_holds_no_file_open() {
    let world = World::new();
    let node = world.start();
    let (path, _) = world.file("reel.mov", CHUNK + 1);
    node.upload(&path).await.unwrap();
    let none = Vec::<PathBuf>::new();
    assert_eq!(open_files(world.dir.path()), none);
    node.stop().await;
    let node = world.start();
    assert!(node.upload(&path).await.unwrap().was_there);
    assert_eq!(open_files(world.dir.path()), none);
    node.stop().await;
}

#[tokio::test]
async fn an_upload_begun_over_http_resumes_over_quic() {
    let world = World::new();
    let node = world.start();
    let (path, hash) = world.file("reel.mov", 3 * CHUNK + 17);
    let bytes = bytes::Bytes::from(std::fs::read(&path).unwrap());
    let sent = usize::try_from(CHUNK + 1000).unwrap();
    let opened = node.begin("reel.mov", 3 * CHUNK + 17).await;
    let piece = futures::stream::iter([Ok::<_, std::io::Error>(bytes.slice(..sent))]);
    writer::append(&opened.live, &opened.ticket.unwrap(), 0, piece)
        .await
        .unwrap();
    // A different file with the same name and length must not resume the upload.
    let other = node.begin("reel.mov", 3 * CHUNK + 17).await;
    let piece = bytes::Bytes::from(vec![7; sent]);
    let piece = futures::stream::iter([Ok::<_, std::io::Error>(piece)]);
    writer::append(&other.live, &other.ticket.unwrap(), 0, piece)
        .await
        .unwrap();
    let source = Arc::new(Source::open(&path).unwrap().expect("not empty"));
    let resumed = Arc::new(AtomicU64::new(0));
    let seen = Arc::clone(&resumed);
    let finished = upload_client::upload(
        &node.connect().await,
        &source,
        upload_client::Begin::default(),
        move |event| {
            if let Event::Opened { resumed_bytes, .. } = event {
                seen.store(resumed_bytes, Ordering::Relaxed);
            }
        },
    )
    .await
    .unwrap();
    assert_eq!((finished.video, finished.hash), (opened.live.video(), hash));
    assert_eq!(resumed.load(Ordering::Relaxed), CHUNK);
    node.stop().await;
}

#[tokio::test]
async fn an_upload_begun_over_quic_resumes_in_order() {
    let world = World::new();
    let node = world.start();
    let (path, hash) = world.file("reel.mov", 3 * CHUNK + 17);
    let bytes = bytes::Bytes::from(std::fs::read(&path).unwrap());
    let opened = node.begin("reel.mov", 3 * CHUNK + 17).await;
    let (live, ticket) = (opened.live, opened.ticket.unwrap());
    put_chunks(&live, &ticket, &bytes, [0, 2]).await;
    let opened = node.handle.take_over(live.upload()).await.unwrap();
    let rest = bytes.slice(CHUNK_SIZE as usize..);
    let piece = futures::stream::iter([Ok::<_, std::io::Error>(rest)]);
    let reached = writer::append(&live, &opened.ticket.unwrap(), CHUNK, piece).await;
    assert_eq!(reached.unwrap(), bytes.len() as u64);
    assert_eq!(node.handle.finish(&live, None).await.unwrap(), hash);
    node.stop().await;
}

#[tokio::test]
async fn a_second_upload_of_the_same_file_sends_nothing() {
    let world = World::new();
    let node = world.start();
    let (path, _) = world.file("reel.mov", CHUNK + 1);
    let first = node.upload(&path).await.unwrap();
    let second = node.upload(&path).await.unwrap();
    assert_eq!((second.video, second.was_there), (first.video, true));
    // The file is still recognised after a restart, until its video is deleted.
    node.stop().await;
    let node = world.start();
    assert!(node.upload(&path).await.unwrap().was_there);
    let delete = catalog::Command::DeleteVideo { video: first.video };
    world.catalogue.propose(Caller::Node, delete).await.unwrap();
    let again = node.upload(&path).await.unwrap();
    assert!(!again.was_there && again.video != first.video);
    node.stop().await;
}

#[tokio::test]
async fn an_upload_resumes_after_a_kill_without_resending_acknowledged_chunks() {
    let world = World::new();
    let (path, hash) = world.file("long.mov", 16 * CHUNK + 5);
    let node = world.start();
    let acknowledged = Arc::new(AtomicU64::new(0));
    let killed = {
        let source = Arc::new(Source::open(&path).unwrap().unwrap());
        let connection = node.connect().await;
        let (stored, enough) = (Arc::clone(&acknowledged), CancellationToken::new());
        let (signal, victim) = (enough.clone(), connection.clone());
        let upload = tokio::spawn(async move {
            upload_client::upload(
                &victim,
                &source,
                upload_client::Begin::default(),
                move |event| {
                    if let Event::Stored { bytes, .. } = event
                        && stored.fetch_add(bytes.into(), Ordering::SeqCst) >= 2 * CHUNK
                    {
                        signal.cancel();
                    }
                },
            )
            .await
        });
        enough.cancelled().await;
        node.kill().await;
        upload.await.unwrap()
    };
    let error = killed.expect_err("the node was killed");
    assert!(error.is_retryable(), "{error:?}");

    let node = world.start();
    let source = Arc::new(Source::open(&path).unwrap().unwrap());
    let (resumed, sent) = (Arc::new(AtomicU64::new(0)), Arc::new(AtomicU64::new(0)));
    let (resumed_by, sent_by) = (Arc::clone(&resumed), Arc::clone(&sent));
    let finished = upload_client::upload(
        &node.connect().await,
        &source,
        upload_client::Begin::default(),
        move |event| match event {
            Event::Opened { resumed_bytes, .. } => {
                resumed_by.store(resumed_bytes, Ordering::SeqCst);
            }
            Event::Stored { bytes, .. } => drop(sent_by.fetch_add(bytes.into(), Ordering::SeqCst)),
            Event::Hashing { .. } | Event::Verifying { .. } => {}
        },
    )
    .await
    .unwrap();
    let acknowledged = acknowledged.load(Ordering::SeqCst);
    let resumed = resumed.load(Ordering::SeqCst);
    let sent = sent.load(Ordering::SeqCst);
    assert!(resumed >= acknowledged, "{resumed} of {acknowledged}");
    assert_eq!(resumed + sent, source.size_bytes());
    // At most the chunks in flight are sent twice.
    let twice = acknowledged + STREAMS as u64 * CHUNK - resumed;
    assert!(twice <= STREAMS as u64 * CHUNK);
    assert_eq!(finished.hash, hash);
    assert!(node.blobs.verify(&hash).unwrap());
    node.stop().await;
}

#[tokio::test]
async fn chunks_damaged_while_the_node_was_down_are_requested_again() {
    use std::os::unix::fs::FileExt;
    let world = World::new();
    let node = world.start();
    let (path, hash) = world.file("rot.mov", 3 * CHUNK);
    let opened = node.begin("rot.mov", 3 * CHUNK).await;
    let (live, ticket) = (opened.live, opened.ticket.unwrap());
    let bytes = bytes::Bytes::from(std::fs::read(&path).unwrap());
    put_chunks(&live, &ticket, &bytes, [0, 1]).await;
    node.stop().await;
    let data = std::fs::OpenOptions::new()
        .write(true)
        .open(live.folder().data_path());
    data.unwrap().write_all_at(b"rot", CHUNK + 10).unwrap();
    drop(live);

    let node = world.start();
    let upload_client::Error::Refused(refused) = node.upload(&path).await.unwrap_err() else {
        panic!("the node must refuse");
    };
    assert_eq!(refused.code, ErrorCode::Incomplete);
    let finished = node.upload(&path).await.unwrap();
    assert_eq!(finished.hash, hash);
    assert!(node.blobs.verify(&hash).unwrap());
    node.stop().await;
}

#[tokio::test]
async fn a_crash_between_adoption_and_registration_is_repaired_at_start() {
    let world = World::new();
    let (path, hash) = world.file("crash.mov", CHUNK + 9);
    let node = world.start();
    // All chunks were received and the file was moved, but the catalogue has not been updated.
    let opened = node.begin("crash.mov", CHUNK + 9).await;
    let bytes = bytes::Bytes::from(std::fs::read(&path).unwrap());
    let stream = futures::stream::iter([Ok::<_, std::io::Error>(bytes)]);
    let ticket = opened.ticket.unwrap();
    let offset = writer::append(&opened.live, &ticket, 0, stream)
        .await
        .unwrap();
    assert_eq!(offset, CHUNK + 9);
    opened
        .live
        .set_stage(super::session::Stage::Adopting(hash))
        .unwrap();
    drop(
        node.blobs
            .adopt(&opened.live.folder().data_path(), &hash)
            .unwrap(),
    );
    let video = opened.live.video();
    drop(opened.live);
    node.kill().await;

    let node = world.start();
    Service::new(node.handle.clone()).reconcile().await.unwrap();
    let blob = world
        .catalogue
        .read(|catalogue| catalogue.video(video).unwrap().blob);
    assert_eq!(blob, Some(hash));
    node.stop().await;
}

/// Uploads a file in order, so that all bytes are on disk, and disconnects without finishing.
async fn received(node: &Node, path: &std::path::Path) -> Arc<ActiveUpload> {
    let bytes = bytes::Bytes::from(std::fs::read(path).unwrap());
    let begin = begin("all.mov", bytes.len() as u64);
    let opened = node.handle.begin(Caller::Node, begin).await.unwrap();
    let stream = futures::stream::iter([Ok::<_, std::io::Error>(bytes)]);
    let ticket = opened.ticket.unwrap();
    writer::append(&opened.live, &ticket, 0, stream)
        .await
        .unwrap();
    opened.live
}

#[tokio::test]
async fn an_upload_whose_last_byte_came_before_a_crash_is_finished_at_start() {
    let world = World::new();
    let (path, hash) = world.file("all.mov", CHUNK + 9);
    let node = world.start();
    let video = received(&node, &path).await.video();
    node.kill().await;
    let node = world.start();
    Service::new(node.handle.clone()).reconcile().await.unwrap();
    let blob = world
        .catalogue
        .read(|catalogue| catalogue.video(video).unwrap().blob);
    assert_eq!(blob, Some(hash));
    node.stop().await;
}

#[tokio::test]
async fn an_upload_whose_data_was_removed_by_hand_is_given_up() {
    let world = World::new();
    let (path, hash) = world.file("all.mov", 10);
    let node = world.start();
    let live = received(&node, &path).await;
    live.set_stage(super::session::Stage::Adopting(hash))
        .unwrap();
    std::fs::remove_file(live.folder().data_path()).unwrap();
    Service::new(node.handle.clone()).reconcile().await.unwrap();
    assert!(node.handle.find(live.upload()).is_err());
    let left = world.catalogue.read(|catalogue| catalogue.videos().count());
    assert_eq!(left, 0);
    node.stop().await;
}

#[tokio::test]
async fn an_upload_is_registered_even_if_its_client_disconnects_while_opening() {
    let world = World::new();
    let node = world.start();
    {
        let opening = node.handle.begin(Caller::Node, begin("left.mov", CHUNK));
        let mut opening = std::pin::pin!(opening);
        assert!(futures::poll!(&mut opening).is_pending());
    }
    let found = async {
        while node.handle.announced().is_empty() {
            tokio::time::sleep(std::time::Duration::from_millis(5)).await;
        }
    };
    let patience = std::time::Duration::from_secs(20);
    tokio::time::timeout(patience, found)
        .await
        .expect("registered, so that it can expire");
    node.stop().await;
}

#[tokio::test]
async fn spool_and_catalogue_are_reconciled() {
    let world = World::new();
    let node = world.start();
    let kept = node.begin("kept.mov", 10).await.live;
    let deleted = node.begin("deleted.mov", 10).await.live;
    let wiped = node.begin("wiped.mov", 10).await.live;
    let abort = catalog::Command::AbortUpload {
        upload: deleted.upload(),
    };
    world.catalogue.propose(Caller::Node, abort).await.unwrap();
    node.kill().await;
    let spool = Spool::open(world.dir.path().join("spool")).unwrap();
    spool.remove(wiped.upload()).unwrap();

    let node = world.start();
    Service::new(node.handle.clone()).reconcile().await.unwrap();
    assert!(node.handle.find(kept.upload()).is_ok());
    assert!(
        node.handle.find(deleted.upload()).is_err(),
        "its video is gone"
    );
    let left: Vec<_> = world
        .catalogue
        .read(|catalogue| catalogue.uploads().map(|upload| upload.id).collect());
    assert_eq!(left, [kept.upload()], "an upload without data is given up");
    assert_eq!(spool.load().unwrap().len(), 1);
    node.stop().await;
}

#[tokio::test]
async fn an_inactive_upload_expires() {
    let world = World::new();
    let node = world.start();
    let upload = node.begin("old.mov", 10).await.live.upload();
    node.kill().await;
    let log = world
        .dir
        .path()
        .join("spool")
        .join(upload.to_string())
        .join("chunks");
    let old = std::time::SystemTime::now() - std::time::Duration::from_hours(8 * 24);
    std::fs::File::open(log).unwrap().set_modified(old).unwrap();
    // Also backdate the creation time in the session file, so that the upload counts as expired.
    let spool = Spool::open(world.dir.path().join("spool")).unwrap();
    let (mut meta, _, folder) = spool.load().unwrap().pop().unwrap();
    meta.created_at = protocol::time::Timestamp::from_millis(0);
    folder.write_meta(&meta).unwrap();

    let node = world.start();
    Service::new(node.handle.clone()).reconcile().await.unwrap();
    assert!(node.handle.find(upload).is_err());
    assert_eq!(
        world
            .catalogue
            .read(|catalogue| catalogue.uploads().count()),
        0
    );
    node.stop().await;
}

#[tokio::test]
async fn unacceptable_files_are_refused_with_a_reason() {
    let world = World::new();
    let node = world.start();
    let code = |name: &str, size| {
        let (handle, name) = (node.handle.clone(), name.to_owned());
        async move {
            handle
                .begin(Caller::Node, begin(&name, size))
                .await
                .unwrap_err()
                .code()
        }
    };
    assert_eq!(code("a.mov", 0).await, ErrorCode::EmptyFile);
    assert_eq!(code("a.mov", u64::MAX).await, ErrorCode::TooLarge);
    assert_eq!(code("a.mov", 1 << 40).await, ErrorCode::NoSpace);
    assert_eq!(code("..", 1).await, ErrorCode::InvalidName);
    assert_eq!(code(&"名".repeat(400), 1).await, ErrorCode::InvalidName);
    let long = format!("{}.mov", "名".repeat(300));
    let opened = node.begin(&long, 1).await;
    assert_eq!(opened.live.meta().filename.chars().count(), 255);
    let opened = node.begin("../../etc/passwd", 1).await;
    assert_eq!(opened.live.meta().filename, "passwd");
    assert_eq!(
        world
            .catalogue
            .read(|catalogue| catalogue.uploads().count()),
        2
    );
    node.stop().await;
}

#[tokio::test]
async fn a_new_writer_replaces_a_stalled_one_and_keeps_its_data() {
    let world = World::new();
    let node = world.start();
    let opened = node.begin("tus.mov", CHUNK + 100).await;
    let upload = opened.live.upload();
    // A sender that stalls after 1000 bytes.
    let (bytes, stream) = tokio::sync::mpsc::channel(1);
    bytes
        .send(Ok::<_, std::io::Error>(bytes::Bytes::from(vec![7; 1000])))
        .await
        .unwrap();
    let (live, ticket) = (Arc::clone(&opened.live), opened.ticket.unwrap());
    let stale = tokio::spawn(async move {
        let stream = tokio_stream::wrappers::ReceiverStream::new(stream);
        writer::append(&live, &ticket, 0, stream).await
    });
    // Succeeds once the writer has taken the first slice from the queue.
    drop(bytes.reserve().await.unwrap());
    tokio::task::yield_now().await;
    let newer = node.handle.take_over(upload).await.unwrap();
    assert!(matches!(
        stale.await.unwrap(),
        Err(super::Error::Superseded)
    ));
    assert_eq!(newer.live.session().offset(), 1000);
    // The upload resumes in the middle of the chunk, also after a restart.
    node.kill().await;
    let node = world.start();
    let newer = node.handle.take_over(upload).await.unwrap();
    let rest = bytes::Bytes::from(vec![7; usize::try_from(CHUNK).unwrap() - 900]);
    let stream = futures::stream::iter([Ok::<_, std::io::Error>(rest)]);
    let ticket = newer.ticket.unwrap();
    let offset = writer::append(&newer.live, &ticket, 1000, stream)
        .await
        .unwrap();
    assert_eq!(offset, CHUNK + 100);
    let hash = node.handle.finish(&newer.live, None).await.unwrap();
    let whole = vec![7; usize::try_from(CHUNK).unwrap() + 100];
    assert_eq!(hash, BlobHash::of(&whole));
    node.stop().await;
}

#[tokio::test]
async fn a_client_without_the_certificate_authority_cannot_connect() {
    let (world, other) = (World::new(), World::new());
    let (node, foreign) = (world.start(), other.start());
    let tls = authority::client_config(&foreign.authority_pem, alpn::UPLOAD.names()).unwrap();
    let endpoint = transport::bind_client(node.address, tls).unwrap();
    let connecting = endpoint.connect(node.address, alpn::SERVER_NAME).unwrap();
    assert!(connecting.await.is_err());
    node.stop().await;
    foreign.stop().await;
}

/// Forwards datagrams between one client and the current address in `node`.
async fn relay(socket: tokio::net::UdpSocket, node: tokio::sync::watch::Receiver<SocketAddr>) {
    let mut client = None;
    let mut buffer = vec![0; 65_536];
    loop {
        let (length, from) = socket.recv_from(&mut buffer).await.unwrap();
        let node = *node.borrow();
        let to = if from == node { client } else { Some(node) };
        if from.port() != node.port() && client.is_none() {
            client = Some(from);
        }
        if let Some(to) = to {
            drop(socket.send_to(&buffer[..length], to).await);
        }
    }
}

#[tokio::test]
async fn a_client_detects_a_restart_of_its_node_at_once() {
    let world = World::new();
    let node = world.start();
    let socket = tokio::net::UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let address = socket.local_addr().unwrap();
    let (switch, upstream) = tokio::sync::watch::channel(node.address);
    let relay = tokio::spawn(relay(socket, upstream));
    let connection = node.connect_by(address).await;
    // Restarts the same node, with the same keys but without the connection. The first instance
    // cannot send a close frame any more.
    let identity = Identity::open(&world.dir.path().join("tls")).unwrap();
    let tls = identity.server_config(alpn::UPLOAD.names());
    let secret = identity.reset_secret();
    let back = transport::bind(([127, 0, 0, 1], 0).into(), tls.unwrap(), secret).unwrap();
    switch.send(back.local_addr().unwrap()).unwrap();
    let (mut send, _recv) = connection.open_bi().await.unwrap();
    drop(send.write_all(&[0; 1000]).await);
    assert_eq!(connection.closed().await, quinn::ConnectionError::Reset);
    relay.abort();
    node.stop().await;
}

#[tokio::test]
async fn chunks_with_a_wrong_hash_are_refused_and_the_upload_continues() {
    use protocol::upload::{Answer, ChunkHash, Put, Request};
    let world = World::new();
    let node = world.start();
    let (path, hash) = world.file("lie.mov", 2 * CHUNK);
    let source = Arc::new(Source::open(&path).unwrap().unwrap());
    let connection = node.connect().await;
    let opened = upload_client::open(&connection, &source, upload_client::Begin::default())
        .await
        .unwrap();
    let ask = async |put: Put, bytes: Vec<u8>| {
        let (mut send, mut recv) = connection.open_bi().await.unwrap();
        let wait = std::time::Duration::from_secs(10);
        transport::stream::write_frame(&mut send, &Request::Put(put), wait)
            .await
            .unwrap();
        // The node may refuse before it has read everything.
        drop(send.write_all(&bytes).await);
        drop(send.finish());
        transport::stream::read_frame::<Answer>(&mut recv, 1024, wait)
            .await
            .unwrap()
    };
    let put = Put {
        upload: opened.upload,
        index: 0,
        hash: ChunkHash::from_bytes([1; 32]),
        length: CHUNK_SIZE,
    };
    let chunk = vec![0; CHUNK_SIZE as usize];
    let too_long = vec![0; CHUNK_SIZE as usize + 1];
    for (put, bytes, code) in [
        (put, chunk.clone(), ErrorCode::ChunkMismatch),
        (put, chunk[1..].to_vec(), ErrorCode::ChunkMismatch),
        (put, too_long, ErrorCode::ChunkMismatch),
        (
            Put { index: 9, ..put },
            Vec::new(),
            ErrorCode::InvalidRequest,
        ),
        (Put { length: 1, ..put }, vec![0], ErrorCode::InvalidRequest),
    ] {
        let answer = ask(put, bytes).await;
        assert!(
            matches!(&answer, Answer::Refused(r) if r.code == code),
            "{answer:?}"
        );
    }
    assert_eq!(
        node.handle.find(opened.upload).unwrap().session().missing(),
        2
    );
    let finished = upload_client::upload(
        &connection,
        &source,
        upload_client::Begin::default(),
        |_| {},
    )
    .await
    .unwrap();
    assert_eq!(finished.hash, hash);
    node.stop().await;
}

#[test]
fn a_request_that_stalls_can_be_retried() {
    use transport::stream::Error::{Deadline, Ended};
    for error in [Deadline, Ended] {
        assert!(super::Error::from(error).code().is_retryable());
    }
}
