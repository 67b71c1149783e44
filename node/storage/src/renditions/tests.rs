//! Tests of the store, and of reading it from another node over a real connection.

use std::collections::BTreeMap;
use std::fs;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::{ChangeProject, UserCommand};
use catalog::cluster::node::Node;
use catalog::placement::SiteRulesChange;
use media::hls::names;
use node_base::authority::Identity;
use protocol::cluster::alpn::RENDITION;
use protocol::cluster::node_status::StatusReport;
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, ProjectId, UserId};
use protocol::media::manifest::Manifest;
use testkit::world::{
    World, add, at_ms, complete, finish_probe, fresh_reports, node, probe, video_id,
};
use testkit::{commands, samples};
use tokio_util::sync::CancellationToken;
use transport::{Pool, Router};

use super::*;
use crate::blob::fixture::{self, announce};

fn generation() -> GenerationId {
    GenerationId::derived(at_ms(0), 1, 0)
}

fn key(name: &str) -> String {
    names::key(video_id(1), generation(), name)
}

/// Adds posters that consist of one file with `bytes`, and returns its key.
fn add_poster(store: &Store, bytes: &[u8], data: &Path) -> String {
    let result = tempfile::tempdir_in(data).unwrap();
    let object = samples::write_object(result.path(), "stills/poster", "jpg", bytes);
    let name = object.name.clone();
    let still = samples::still(320, 180, object);
    let manifest = Manifest {
        stills: vec![still],
        ..Manifest::default()
    };
    let text = serde_json::to_vec(&manifest).unwrap();
    fs::write(result.path().join(Manifest::FILE_NAME), text).unwrap();
    let folder = store.folder(video_id(1), generation());
    folder.add_unit(Unit::Stills, result.path()).unwrap();
    key(&name)
}

#[test]
fn only_keys_of_files_in_a_generation_are_valid() {
    assert!(Key::parse(&key("720p/media.m3u8")).is_some());
    for name in [
        "",
        "../x.m4s",
        "a//b.m4s",
        "/etc/hosts",
        ".complete",
        "a/..",
    ] {
        assert_eq!(Key::parse(&key(name)), None, "{name}");
    }
    for key in ["", "hls", "hls/../../tls/node.key", "audit/1.json"] {
        assert_eq!(Key::parse(key), None, "{key}");
    }
}

#[test]
fn files_survive_a_restart_and_fixed_names_need_the_right_fingerprint() {
    let data = tempfile::tempdir().unwrap();
    let poster = add_poster(
        &Store::open(data.path(), crate::folders::Guard::default()).unwrap(),
        b"image",
        data.path(),
    );
    let store = Store::open(data.path(), crate::folders::Guard::default()).unwrap();
    assert_eq!(store.videos().unwrap(), [video_id(1)]);
    let (manifest, folder) = (
        key("units/stills.json"),
        store.folder(video_id(1), generation()),
    );
    let [old, new] = [b"old", b"new"].map(|text| BlobHash::of(text));
    let has = |key: &str, fingerprint| store.open_file(key, fingerprint).is_some();
    assert!(has(&poster, Some(old)) && has(&manifest, None) && !has(&key("stills"), None));
    assert!(!has(&manifest, Some(old)));
    folder.mark_complete(old).unwrap();
    assert!(has(&manifest, Some(old)) && !has(&manifest, Some(new)));
    add_poster(&store, b"rendered again", data.path());
    assert!(!has(&manifest, Some(old)));
    folder.remove().unwrap();
    assert!(!has(&poster, None));
    assert_eq!(store.videos().unwrap(), []);
}

#[tokio::test]
async fn another_node_reads_whole_files_and_ranges() {
    let data = tempfile::tempdir().unwrap();
    let identity = Identity::open(&data.path().join("tls")).unwrap();
    let store = Store::open(data.path(), crate::folders::Guard::default()).unwrap();
    let bytes: Vec<u8> = (0..=250).cycle().take(3 << 20).collect();
    let poster = add_poster(&store, &bytes, data.path());
    let (holder, me) = (NodeId(1), NodeId(2));
    let (endpoint, address) = fixture::endpoint(&identity, RENDITION);
    let server = Server {
        store,
        edge: crate::edge::Edge::in_memory(origin::Origin::in_memory(), 1 << 20),
        link: Link::unlimited(),
        is_allowed: Box::new(|_, _| true),
        admit: Box::new(move |_| Some(me)),
    };
    let shutdown = CancellationToken::new();
    let router = Router::default().route(RENDITION.names(), Arc::new(server), 10);
    let served = tokio::spawn(router.run(endpoint.clone(), shutdown.clone()));

    let catalog = raft::Handle::in_memory(me);
    let command = announce(holder, &address);
    catalog.propose(Caller::Node, command).await.unwrap();
    let tls = identity.peer_config(RENDITION.names()).unwrap();
    let client = rpc::Client {
        catalog,
        cluster: identity.cluster(),
        pool: Pool::patient(Some(endpoint), tls).unwrap(),
    };
    let peers = Peers::new(client, Link::unlimited());
    let read = async |nodes: &[NodeId], key: &str, offset, length| {
        let request = ReadFile {
            key: key.to_owned(),
            offset,
            length,
            ..ReadFile::default()
        };
        match Box::pin(peers.open(nodes, &request)).await? {
            Some(file) => Ok(Some(file.bytes().await.unwrap().to_vec())),
            None => Ok::<_, rpc::Error>(None),
        }
    };
    // Node 3 has no address, like a node that is down.
    let (both, missing) = ([NodeId(3), holder], key("other.m4s"));
    let whole = read(&both, &poster, 0, u64::MAX).await.unwrap();
    assert_eq!(whole.as_ref(), Some(&bytes));
    let part = read(&both, &poster, 1000, 300_000).await.unwrap();
    assert_eq!(part.as_deref(), Some(&bytes[1000..301_000]));
    let beyond = read(&both, &poster, u64::MAX, 1).await.unwrap();
    assert_eq!(beyond, Some(Vec::new()));
    assert_eq!(read(&[holder], &missing, 0, 1).await.unwrap(), None);
    assert!(read(&both, &missing, 0, 1).await.is_err());
    shutdown.cancel();
    served.await.unwrap();
}

#[test]
fn a_node_that_is_gone_or_full_leaves_its_renditions_to_another() {
    let mut world = World::at_level(FormatLevel::NEWEST);
    let project = ProjectId::LIBRARY;
    let nodes = [(1, "lyon"), (2, "lyon"), (3, "berlin")].map(|(id, site)| {
        let site = site.to_owned();
        commands::announce(Node { site, ..node(id) })
    });
    let rule = UserCommand::ChangeProject(ChangeProject {
        project,
        sites: SiteRulesChange {
            renditions: Some(["lyon".to_owned()].into()),
            ..SiteRulesChange::default()
        },
        ..ChangeProject::default()
    });
    let rules = [
        commands::create_user(UserId::from_uuid(uuid::Uuid::from_u128(1)), "admin", true),
        rule,
    ];
    for command in nodes.into_iter().chain(rules.map(Command::Users)) {
        world.apply(at_ms(0), command).reply.unwrap();
    }
    add(&mut world, 1, "a.mov", 0);
    complete(&mut world, 1);
    finish_probe(&mut world, 1, probe(1920, 1080, 100, true));
    let catalog = &world.catalog;
    let generation = catalog.generations().next().unwrap();

    let (now, me) = (at_ms(700_000), NodeId(1));
    let fetcher = |reports: &BTreeMap<NodeId, StatusReport>, me| {
        let rule = placement::Rule::of(catalog, (me, None), reports, now, at_ms(0));
        rule.duties(catalog, me, generation).pop()?.fetcher
    };
    let mut reports = fresh_reports(catalog, now);
    for report in reports.values_mut() {
        (report.disk_total_bytes, report.disk_free_bytes) = (1 << 40, 1 << 39);
        report.disk_reserve_bytes = 1 << 30;
    }
    let chosen = fetcher(&reports, me).unwrap();
    let other = NodeId(3 - chosen.0);
    assert_eq!(fetcher(&reports, NodeId(2)), Some(chosen));
    assert_eq!(fetcher(&reports, NodeId(3)), None);
    for (seen_ms, free_bytes, expected) in [
        (200_000, 1 << 39, chosen),
        (100_000, 1 << 39, other),
        (700_000, 2 << 30, other),
    ] {
        let mut reports = reports.clone();
        let report = reports.get_mut(&chosen).unwrap();
        (report.at, report.disk_free_bytes) = (at_ms(seen_ms), free_bytes);
        assert_eq!(fetcher(&reports, other), Some(expected));
    }
}
