//! Tests of an origin that other nodes serve over real connections.

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use catalog::Command;
use catalog::cluster::node::{Node, Role};
use catalog::command::AssignJob;
use catalog::render::job::Kind;
use coordinator::raft;
use futures::{StreamExt as _, TryStreamExt as _};
use media::hls::names;
use node_base::authority::Identity;
use node_base::config::{self, ByteSize};
use node_base::runtime::Reading;
use protocol::cluster::alpn::{ORIGIN, SERVER_NAME};
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, ClusterId, NodeId};
use testkit::commands;
use testkit::world::{World, add, at_ms, complete, finish_probe, node, probe, rendered};
use tokio_util::sync::CancellationToken;
use transport::{Pool, Router};

use super::*;
use crate::bandwidth::Link;
use crate::blob::fixture;
use crate::origin::check::{self, Outcome};
use crate::origin::fake_store::{self, Behaviour, FakeStore};
use crate::origin::{Error, Headers, Origin, keys};

const CLIENT: NodeId = NodeId(9);
const HEADERS: Headers = Headers {
    content_type: "video/mp4",
    cache_control: "public",
};

/// A client, and the nodes `a` and `b` that serve the same store.
struct Cluster {
    data: tempfile::TempDir,
    section: config::Origin,
    servers: [(Origin, quinn::Endpoint); 2],
    client: Origin,
    catalog: raft::Handle,
}

impl Cluster {
    async fn start(section: config::Origin, role: Role) -> Self {
        let data = tempfile::tempdir().unwrap();
        let identity = Identity::open(&data.path().join("tls")).unwrap();
        let section = config::Origin {
            nodes: vec!["a".to_owned(), "b".to_owned()],
            part_size: ByteSize::from_bytes(5 << 20),
            ..section
        };
        let catalog = raft::Handle::in_memory(NodeId(1));
        let announce = commands::announce(Node {
            role,
            ..node(CLIENT.0)
        });
        fixture::propose(&catalog, announce).await;

        let mut peers = Vec::new();
        let servers = ["a", "b"].map(|name| {
            let origin = Origin::from_section(&section, data.path(), &fake_store::keys).unwrap();
            let (handle, admit) = (origin.clone().into(), Box::new(|_: &_| Some(CLIENT)));
            let (catalog, cluster) = (catalog.clone(), identity.cluster());
            let server = Server::new(handle, catalog, cluster, Link::unlimited(), admit);

            let (endpoint, address) = fixture::endpoint(&identity, ORIGIN);
            let router = Router::default().route(ORIGIN.names(), Arc::new(server), 10);
            tokio::spawn(router.run(endpoint.clone(), CancellationToken::new()));
            peers.push(Peer {
                name: name.to_owned(),
                address,
                certificate_name: SERVER_NAME.to_owned(),
                id: None,
                is_at_other_site: name == "b",
            });
            (origin, endpoint)
        });

        let pool = || Pool::patient(None, identity.peer_config(ORIGIN.names()).unwrap()).unwrap();
        let peers = Reading::new(move || peers.clone());
        let route = Route::new(peers, [pool(), pool()], &Link::unlimited());
        let client = Origin::through_peers(&section, data.path(), route, 0).unwrap();
        Self {
            data,
            section,
            servers,
            client,
            catalog,
        }
    }

    async fn with_folder() -> Self {
        Self::start(config::Origin::default(), Role::Voter).await
    }

    fn kill(&self, at: usize) {
        self.servers[at].1.close(0_u32.into(), b"killed");
    }
}

fn pattern(length: usize) -> Bytes {
    let mut bytes = vec![0; length];
    blake3::Hasher::new().finalize_xof().fill(&mut bytes);
    bytes.into()
}

#[tokio::test]
async fn the_check_passes_through_a_peer_for_a_folder_and_a_bucket() {
    let store = FakeStore::start(Behaviour::default());
    let bucket = config::Origin {
        url: format!("{}/a/prefix", store.section().url),
        ..store.section()
    };

    for section in [config::Origin::default(), bucket] {
        let cluster = Cluster::start(section, Role::Voter).await;
        let (client, section) = (cluster.client.clone(), &cluster.section);
        let page = "https://page.example";
        let nowhere = Path::new("/nowhere");
        let direct = check::run(section, cluster.data.path(), &fake_store::keys, page).await;
        let report = check::run_on(client, section, nowhere, &|_| None, page).await;

        for name in [
            "put",
            "look",
            "read",
            "range",
            "list",
            "create_once",
            "stale_update",
            "multipart",
            "abort",
            "delete",
        ] {
            let outcome = |report: &check::Report| {
                let step = report.steps.iter().find(|step| step.name == name);
                step.map(|step| step.outcome)
            };
            assert_eq!(outcome(&report), outcome(&direct), "{name}: {report:#?}");
        }
        assert_eq!(report.steps[1].outcome, Outcome::Ok, "{report:#?}");
    }
}

#[tokio::test]
async fn objects_of_any_size_arrive_whole_and_in_ranges() {
    let cluster = Cluster::with_folder().await;
    let client = &cluster.client;

    for length in [0, 1, 1 << 20, (1 << 20) + 1, 27 << 20] {
        let (bytes, size) = (pattern(length), length as u64);
        let source = futures::stream::iter([Ok(bytes.clone())]).boxed();
        client.put_from("a/b", source, size, HEADERS).await.unwrap();

        assert!(client.get("a/b", size).await.unwrap() == bytes, "{length}");
        assert!(cluster.servers[0].0.get("a/b", size).await.unwrap() == bytes);
        let object = client.open_object("a/b", Some(size / 3..size + 9)).await;
        let chunks: Vec<Bytes> = object.unwrap().stream.try_collect().await.unwrap();
        assert!(chunks.concat() == bytes[length / 3..], "{length}");
    }
    assert!(client.get("a/c", 1).await.unwrap_err().is_not_found());
}

#[tokio::test]
async fn more_uploads_than_a_connection_has_streams_all_finish() {
    let cluster = Cluster::with_folder().await;
    let bytes = pattern(6 << 20);

    let uploads = (0..70).map(|number| {
        let (client, source) = (
            cluster.client.clone(),
            futures::stream::iter([Ok(bytes.clone())]),
        );
        async move {
            let key = format!("large/{number}");
            client
                .put_from(&key, source.boxed(), 6 << 20, HEADERS)
                .await?;
            client.delete(&key).await
        }
    });
    futures::future::try_join_all(uploads).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn an_upload_has_no_time_limit_while_its_parts_arrive() {
    let (next_part, began) = (
        tokio::sync::watch::Sender::new(0),
        tokio::time::Instant::now(),
    );
    let send = async {
        for number in 1..=10 {
            tokio::time::sleep(transfer::TIMEOUT / 2).await;
            next_part.send_replace(number);
        }
    };
    let stalled = async {
        server::stalled(next_part.subscribe()).await;
        began.elapsed()
    };

    assert_eq!(tokio::join!(stalled, send).0, transfer::TIMEOUT * 6);
}

#[tokio::test]
async fn a_folder_keeps_its_reserve_but_takes_markers_and_deletions() {
    let cluster = Cluster::with_folder().await;
    cluster.servers[0]
        .0
        .put("old", pattern(5000))
        .await
        .unwrap();
    let [server, _] = cluster
        .servers
        .each_ref()
        .map(|(origin, _)| origin.clone().with_reserve(u64::MAX));

    for origin in [&server, &cluster.client] {
        for length in [5000, 6 << 20] {
            let source = futures::stream::iter([Ok(pattern(length))]).boxed();
            let written = origin.put_from("new", source, length as u64, HEADERS);
            let error = written.await.unwrap_err();
            assert!(error.is_full() && error.is_outage(), "{error}");
            assert!(error.to_string().contains("limits.disk_reserve"), "{error}");
        }
        origin.put("nodes/marker", pattern(100)).await.unwrap();
        origin.delete("nodes/marker").await.unwrap();
        origin.delete("old").await.unwrap();
    }
    assert!(server.list("").await.unwrap().is_empty());
}

#[tokio::test]
async fn a_file_that_cannot_fit_is_refused_before_its_first_part() {
    let cluster = Cluster::with_folder().await;
    let [server, _] = cluster
        .servers
        .each_ref()
        .map(|(origin, _)| origin.clone().with_reserve(0));

    for origin in [&server, &cluster.client] {
        let options = super::super::upload::ObjectBytes::options(1 << 60, <_>::default());
        let first_part = async {
            let store = &origin.inner.store;
            let mut upload = store.put_multipart_opts(&"new".into(), options).await?;
            upload.put_part(pattern(1).into()).await
        };
        let error = Error::of("write", "new")(first_part.await.unwrap_err());
        assert!(error.is_full(), "{error}");
    }
}

#[tokio::test]
async fn a_long_listing_has_every_object() {
    let cluster = Cluster::with_folder().await;
    let folder = cluster.data.path().join("origin/many");
    std::fs::create_dir_all(&folder).unwrap();
    for number in 0..1001 {
        std::fs::write(folder.join(number.to_string()), b"x").unwrap();
    }

    let listed = cluster.client.list("many").await.unwrap();
    assert_eq!(listed.len(), 1001);
    cluster.client.delete_all(listed.into_keys()).await.unwrap();
    assert!(cluster.client.list("many").await.unwrap().is_empty());
}

#[tokio::test]
async fn a_read_continues_on_another_node_and_fails_without_any() {
    let cluster = Cluster::with_folder().await;
    let (client, bytes) = (&cluster.client, pattern(20 << 20));
    cluster.servers[0].0.put("a", bytes.clone()).await.unwrap();

    let mut stream = client.open_object("a", None).await.unwrap().stream;
    let first = stream.try_next().await.unwrap().unwrap();
    cluster.kill(0);
    let rest: Vec<Bytes> = stream.try_collect().await.unwrap();
    assert!([first.to_vec(), rest.concat()].concat() == bytes);

    cluster.kill(1);
    let error = client.size("a").await.unwrap_err();
    assert!(error.is_outage(), "{error}");
}

#[tokio::test]
async fn an_upload_whose_node_dies_leaves_no_object() {
    let cluster = Cluster::with_folder().await;
    let part = pattern(5 << 20);

    let source = futures::stream::iter(0..8).map(|number| {
        if number == 7 {
            cluster.kill(0);
            cluster.kill(1);
        }
        Ok(part.clone())
    });
    let written = cluster
        .client
        .put_from("a", source.boxed(), 40 << 20, HEADERS);

    assert!(written.await.unwrap_err().is_outage());
    assert_eq!(cluster.servers[0].0.size("a").await.unwrap(), None);
}

#[tokio::test]
async fn a_node_whose_origin_is_in_doubt_serves_nothing() {
    let cluster = Cluster::with_folder().await;
    let doubt = |at: usize| {
        let text = "the origin is empty: is it mounted?".to_owned();
        cluster.servers[at].0.set_doubt(Some(text));
    };

    doubt(0);
    assert_eq!(cluster.client.size("a").await.unwrap(), None);

    doubt(1);
    let read = cluster.client.size("a").await.map(drop);
    for error in [read, cluster.client.put("a", Bytes::new()).await].map(Result::unwrap_err) {
        assert!(error.is_outage(), "{error}");
        assert!(error.to_string().contains("is it mounted?"), "{error}");
    }
}

#[tokio::test]
async fn a_failed_write_is_an_outage_only_if_the_node_can_write_nothing() {
    let cluster = Cluster::with_folder().await;
    let (client, server) = (&cluster.client, &cluster.servers[0].0);
    // A folder can't have an object below a file.
    server.put("file", pattern(1)).await.unwrap();
    let error = client.put("file/a", pattern(1)).await.unwrap_err();
    assert!(!error.is_outage(), "{error}");

    let cluster = Cluster::with_folder().await;
    let (client, server) = (&cluster.client, &cluster.servers[0].0);
    // The test writes go below `nodes` too.
    server.put("nodes", pattern(1)).await.unwrap();
    let error = client.put("nodes/a", pattern(1)).await.unwrap_err();
    assert!(error.is_outage(), "{error}");
}

#[tokio::test]
async fn no_key_leaves_the_origin() {
    let cluster = Cluster::with_folder().await;
    let store = &cluster.client.inner.store;

    // `Origin` would reject these itself, so the paths are built from escaped parts.
    let path = object_store::path::Path::from_iter(["..", "tls", "node.key"]);
    let read = store
        .get_opts(&path, object_store::GetOptions::default())
        .await;
    assert!(matches!(read, Err(object_store::Error::NotFound { .. })));
    for key in ["../tls/node.key", "a/../../b", "a//b"] {
        let error = cluster.servers[0].0.path(key).unwrap_err();
        assert!(matches!(error, Error::Key { .. }), "{key}");
    }
}

#[tokio::test]
async fn a_worker_can_neither_list_nor_delete() {
    let cluster = Cluster::start(config::Origin::default(), Role::Worker).await;
    let (client, server) = (&cluster.client, &cluster.servers[0].0);
    server.put("trail/a", pattern(1)).await.unwrap();

    client.probe_write(CLIENT).await.unwrap();
    let results = [
        client.get("trail/a", 1).await.map(drop),
        client.list("trail").await.map(drop),
        client.delete("trail/a").await,
        client.put("trail/a", Bytes::new()).await,
    ];
    for error in results.map(Result::unwrap_err) {
        assert!(error.to_string().contains("its own jobs"), "{error}");
    }
    assert_eq!(server.size("trail/a").await.unwrap(), Some(1));
}

/// Gives the client an unpublished result, and returns the folder of its generation.
async fn folder_of_result(catalog: &raft::Handle) -> String {
    let video = testkit::world::video_id(1);
    let running = async |is_probe: bool| {
        let job = catalog.read(|all| {
            let mut jobs = all.jobs_of_video(video);
            jobs.find(|job| (job.kind == Kind::Probe) == is_probe)
                .cloned()
        });
        let job = job.unwrap();
        let until = catalog.now() + protocol::time::Span::from_secs(600);
        let assign = AssignJob::new(job.id, CLIENT, until);
        fixture::propose(catalog, Command::AssignJob(assign)).await;
        job
    };

    fixture::propose(catalog, commands::open(1, "a.mov", 1, CLIENT)).await;
    fixture::propose(catalog, commands::complete(1, CLIENT)).await;
    let found = probe(1920, 1080, 100, true);
    let probed = commands::finish_probe(running(true).await.id, 1, CLIENT, found);
    fixture::propose(catalog, probed).await;

    let job = running(false).await;
    let [_, Command::FinishJob(mut finish), _] = catalog.read(|all| rendered(all, &job, at_ms(0)))
    else {
        unreachable!("the second command finishes the job");
    };
    (finish.node, finish.epoch) = (CLIENT, 1);
    fixture::propose(catalog, Command::FinishJob(finish)).await;
    catalog.read(|all| keys::key_of(all.rendered_units_on(CLIENT).next().unwrap().0, ""))
}

#[tokio::test]
async fn a_worker_cannot_replace_a_segment_with_other_bytes() {
    let cluster = Cluster::start(config::Origin::default(), Role::Worker).await;
    let folder = folder_of_result(&cluster.catalog).await;

    // The larger file is sent in parts.
    for length in [10, 11 << 20] {
        let bytes = pattern(length);
        let key = format!("{folder}0-{}.m4s", BlobHash::of(&bytes).short());
        let put = async |bytes: Bytes| {
            let body = futures::stream::iter([Ok(bytes)]).boxed();
            let size_bytes = length as u64;
            cluster
                .client
                .put_from(&key, body, size_bytes, HEADERS)
                .await
        };

        put(bytes.clone()).await.unwrap();
        let error = put(vec![0; length].into()).await.map(drop).unwrap_err();
        assert!(error.to_string().contains("hash in its name"), "{error}");
        let stored = cluster.servers[0].0.get(&key, 12 << 20).await.unwrap();
        assert!(stored == bytes);
    }
}

#[test]
fn a_worker_gets_only_the_keys_of_its_own_results() {
    let mut world = World::at_level(FormatLevel::NEWEST);
    for id in [1, 2] {
        let role = Role::Worker;
        let announce = commands::announce(Node { role, ..node(id) });
        world.apply(at_ms(0), announce).reply.unwrap();
    }
    add(&mut world, 1, "a.mov", 0);
    complete(&mut world, 1);
    finish_probe(&mut world, 1, probe(1920, 1080, 100, true));

    let catalog = world.catalog.clone();
    let mut jobs = catalog.jobs_of_video(testkit::world::video_id(1));
    let job = jobs.find(|job| job.kind != Kind::Probe).unwrap();
    let Kind::Unit { generation, unit } = job.kind else {
        unreachable!("it is not a probe");
    };
    let key = |name: &str| keys::key_of(catalog.generation(generation).unwrap(), name);
    let (segment, manifest) = (
        key("720p/0-0123456789abcdef.m4s"),
        key(&names::unit_manifest(unit)),
    );
    let cluster = ClusterId::from_uuid(uuid::Uuid::nil());
    let can_write = |world: &World, node: NodeId, key: &str| {
        is_allowed(&world.catalog, cluster, node, Access::Write(key))
    };

    assert!(!can_write(&world, NodeId(1), &segment));
    let [assign, finish, publish] = rendered(&catalog, job, at_ms(60_000));
    for command in [assign, finish] {
        world.apply(at_ms(0), command).reply.unwrap();
    }
    assert!(can_write(&world, NodeId(1), &segment) && can_write(&world, NodeId(1), &manifest));
    for other in [
        key(names::MASTER),
        key("units/other.json"),
        keys::mark(cluster),
    ] {
        assert!(!can_write(&world, NodeId(1), &other), "{other}");
    }
    for node in [NodeId(2), NodeId(3), NodeId::FIRST_POOL_WORKER] {
        assert!(!can_write(&world, node, &segment), "{node}");
    }

    world.apply(at_ms(0), publish).reply.unwrap();
    assert!(!can_write(&world, NodeId(1), &segment));
}
