//! Tests of the replication queues, in virtual time, and of the audit.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::archive::{ArchiveCommand, ArchiveFiles, Details, Finding, Mount, Report};
use catalog::cluster::node::Node;
use node_base::authority::Identity;
use protocol::cluster::alpn::VERIFY;
use protocol::cluster::node_status::Capacity;
use protocol::format_level::FormatLevel;
use protocol::id::BlobHash;
use testkit::cluster::{status_report, voter};
use testkit::commands;
use testkit::world::{World, at_ms, blob};
use transport::{Pool, Router};

use super::*;
use crate::blob::{Store, fixture};

const GB: u64 = 1_000_000_000;

/// A cluster whose nodes are numbered from 1.
struct Cluster {
    world: World,
    trackers: BTreeMap<u64, Tracker>,
    /// The nodes that stopped reporting at time 0.
    offline: Vec<u64>,
    full: Vec<u64>,
    /// The capacities that the next poll sees.
    capacities: BTreeMap<u64, Capacity>,
}

impl Cluster {
    fn new(sites: &[&str]) -> Self {
        let mut cluster = Self {
            world: World::at_level(FormatLevel::NEWEST),
            trackers: BTreeMap::new(),
            offline: Vec::new(),
            full: Vec::new(),
            capacities: BTreeMap::new(),
        };
        for (id, site) in (1..).zip(sites) {
            let node = Node {
                site: (*site).to_owned(),
                ..voter(NodeId(id))
            };
            cluster.apply(commands::announce(node));
        }
        cluster
    }

    fn apply(&mut self, command: Command) {
        self.world.apply(at_ms(0), command).reply.unwrap();
    }

    fn upload(&mut self, number: u64, size_bytes: u64, holders: &[u64]) -> VideoId {
        let (video, commands) =
            fixture::upload(number, blob(number), size_bytes, NodeId(holders[0]));
        for command in commands {
            self.apply(command);
        }
        for holder in holders {
            self.copy(video, *holder);
        }
        video
    }

    fn copy(&mut self, video: VideoId, node: u64) {
        let blob = self.world.catalog.video(video).unwrap().blob.unwrap();
        let node = NodeId(node);
        let copy = AddCopy { video, blob, node };
        self.apply(Command::Cluster(ClusterCommand::AddCopy(copy)));
    }

    /// The tasks that node `me` starts at this time.
    fn poll(&mut self, me: u64, secs: i64) -> Vec<Task> {
        let (catalog, now) = (&self.world.catalog, at_ms(secs * 1000));
        let online = catalog.nodes().map(|node| node.id);
        let online = online.filter(|id| !self.offline.contains(&id.0));
        let reports = online.map(|id| {
            let mut report = status_report(id, now);
            if self.full.contains(&id.0) {
                report.disk_free_bytes = 0;
            }
            if let Some(capacity) = self.capacities.get(&id.0) {
                report.limit_to(*capacity);
            }
            (id, report)
        });
        let reports: Table = Arc::new(reports.collect());
        let view = View {
            me: NodeId(me),
            now,
            began: at_ms(0),
            reachable: reachable_nodes(NodeId(me), &reports, now),
            reports,
            speeds: BTreeMap::new(),
            tapes: ["tape".to_owned()].into(),
        };
        let tracker = self.trackers.entry(me).or_default();
        tracker.poll(catalog, &view);
        tracker.start(catalog, &view)
    }

    fn started(&mut self, me: u64, secs: i64) -> Vec<VideoId> {
        self.poll(me, secs).iter().map(|task| task.video).collect()
    }

    /// Nodes 1 and 2 have the only two copies of each file, and no job reads them.
    fn with_files(sites: &[&str], sizes: impl Iterator<Item = u64>) -> Self {
        let mut cluster = Self::new(sites);
        for (number, size_bytes) in (0..).zip(sizes) {
            let video = cluster.upload(number, size_bytes, &[1, 2]);
            let job = cluster
                .world
                .catalog
                .jobs_of_video(video)
                .next()
                .unwrap()
                .id;
            cluster.apply(Command::CancelJob { job });
        }
        cluster
    }

    /// Moves all originals to an archive that `readers` can access, and requests their restore.
    fn archive_and_restore(&mut self, archive: &str, readers: &[u64]) -> Vec<VideoId> {
        let mut settings = self.world.catalog.settings().clone();
        settings.archive_copies = Some(1);
        self.apply(Command::SetSettings { settings });
        for node in readers {
            self.apply(Command::Archive(ArchiveCommand::Mount(Mount {
                archive: archive.to_owned(),
                node: NodeId(*node),
                details: Some(Details {
                    id: "marker".to_owned(),
                    is_cold: archive == "tape",
                    ..Details::default()
                }),
            })));
        }

        let holdings = self.world.catalog.holdings();
        let videos: Vec<VideoId> = holdings.flat_map(|(_, ids)| ids).copied().collect();
        self.apply(Command::Archive(ArchiveCommand::Archive(ArchiveFiles {
            archive: archive.to_owned(),
            files: videos.iter().map(|video| (*video, None)).collect(),
            frees: true,
        })));

        for &video in &videos {
            let file = self.world.catalog.original(video).unwrap();
            let report = Report {
                video,
                epoch: file.archive_copies().next().unwrap().epoch,
                finding: Finding::Intact,
            };
            self.apply(Command::Archive(ArchiveCommand::Report(vec![report])));
        }
        self.apply(Command::Archive(ArchiveCommand::Free(videos.clone())));
        self.apply(Command::Archive(ArchiveCommand::Restore(videos.clone())));
        videos
    }

    /// Each node's recorded copies, as the use of a capacity of `size_bytes`.
    fn recorded(&self, size_bytes: u64) -> BTreeMap<u64, Capacity> {
        let catalog = &self.world.catalog;
        let capacity = |node: NodeId| {
            let own = catalog
                .holdings_with_sizes()
                .filter(|it| it.0.intact.contains(&node));
            let used_bytes = own.map(|(_, _, bytes)| bytes).sum();
            Capacity {
                size_bytes,
                used_bytes,
            }
        };
        catalog
            .nodes()
            .map(|it| (it.id.0, capacity(it.id)))
            .collect()
    }

    fn finish(&mut self, me: u64, task: Task, secs: i64) {
        let (video, blob, node) = (task.video, task.blob, NodeId(me));
        let command = match task.work {
            Work::Retire { keepers } => ClusterCommand::RetireCopy(RetireCopy {
                video,
                blob,
                node,
                keepers,
            }),
            _ => ClusterCommand::AddCopy(AddCopy { video, blob, node }),
        };
        let outcome = self.world.apply(at_ms(0), Command::Cluster(command));
        let tracker = self.trackers.get_mut(&me).unwrap();
        tracker.finished(video, outcome.reply.is_ok(), at_ms(secs * 1000));
    }
}

/// The nodes see reports of different ages, and tasks take different times.
#[test]
fn copies_move_to_empty_nodes_until_the_full_ones_are_relieved() {
    let layouts: [&[&str]; 3] = [&["a"; 3], &["a"; 5], &["a", "b", "a", "b"]];
    for (seed, sites) in (0..9_u64).zip(layouts.into_iter().cycle()) {
        let mut draws = (seed << 32..).map(|it| BlobHash::of(&it.to_be_bytes()).as_bytes()[0]);
        let mut below = |bound: u8| draws.next().unwrap() % bound;
        let sizes: Vec<u64> = (0..24).map(|_| u64::from(2 + below(3)) << 20).collect();
        let total_bytes: u64 = sizes.iter().sum();
        let mut cluster = Cluster::with_files(sites, sizes.into_iter());
        let mut history = vec![cluster.recorded(total_bytes); 4];
        let mut running: Vec<(u64, Task)> = Vec::new();
        for secs in (0..360).step_by(3) {
            for me in 1..=sites.len() as u64 {
                cluster.capacities = history[history.len() - 1 - usize::from(below(4))].clone();
                for task in cluster.poll(me, secs) {
                    assert!(me > 2 || matches!(task.work, Work::Retire { .. }), "{seed}");
                    running.push((me, task));
                }
            }
            for (me, task) in running.extract_if(.., |_| below(3) > 0) {
                cluster.finish(me, task, secs);
                let mut holdings = cluster.world.catalog.holdings();
                assert!(holdings.all(|(it, _)| it.intact.len() >= 2), "{seed}");
            }
            history.push(cluster.recorded(total_bytes));
        }
        let end = cluster.recorded(total_bytes);
        let used_bytes: u64 = end.values().map(|it| it.used_bytes).sum();
        assert!(
            running.is_empty() && used_bytes == 2 * total_bytes,
            "{seed}"
        );
        for donor in [1, 2] {
            let percent = end[&donor].used_bytes * 100 / total_bytes;
            assert!((40..=75).contains(&percent), "{seed}: {percent}");
        }
        cluster.capacities = end;
        let new = cluster.upload(99, 1 << 20, &[3]);
        let nodes = 1..=sites.len() as u64;
        let fetching = nodes.filter(|me| cluster.started(*me, 400).contains(&new));
        assert_eq!(fetching.count(), 1, "{seed}");
    }
}

#[test]
fn nothing_moves_unless_a_node_is_nearly_full_and_another_is_much_emptier() {
    for (fills, moves) in [
        ([84, 84, 0], false),
        ([99, 99, 90], false),
        ([85, 0, 0], true),
    ] {
        let mut cluster = Cluster::with_files(&["berlin"; 3], [1].into_iter());
        for (node, used_bytes) in (1..).zip(fills) {
            let capacity = Capacity {
                size_bytes: 100,
                used_bytes,
            };
            cluster.capacities.insert(node, capacity);
        }
        // A missing copy goes first, and to the emptier node.
        let missing = cluster.upload(9, 1, &[2]);
        assert_eq!(cluster.started(3, 0), [missing]);
        cluster.copy(missing, 3);
        cluster
            .trackers
            .get_mut(&3)
            .unwrap()
            .finished(missing, true, at_ms(0));
        assert_eq!(!cluster.started(3, 3).is_empty(), moves, "{fills:?}");
    }
}

#[test]
fn new_originals_are_copied_at_once_and_old_ones_after_ten_minutes() {
    let mut cluster = Cluster::new(&["berlin", "berlin", "lyon"]);
    let old = cluster.upload(1, 1, &[1, 3]);
    let new = cluster.upload(2, 1, &[1]);
    cluster.offline = vec![3];
    assert_eq!(cluster.started(2, 20), [new]);
    assert!(cluster.started(2, 590).is_empty());
    assert_eq!(cluster.started(2, 600), [old]);
}

#[test]
fn a_slow_link_gets_a_local_copy_first_which_is_removed_later() {
    let mut cluster = Cluster::new(&["berlin", "berlin", "lyon"]);
    let video = cluster.upload(1, GB, &[1]);
    assert_eq!(cluster.poll(3, 0)[0].work, Work::Fetch { is_remote: true });
    assert!(cluster.poll(1, 0).is_empty() && cluster.poll(2, 0).is_empty());
    assert_eq!(cluster.trackers[&3].backlog(), (GB, 0));
    assert_eq!(cluster.trackers[&1].backlog(), (0, GB));
    assert_eq!(cluster.poll(2, 5)[0].work, Work::Fetch { is_remote: false });
    cluster.copy(video, 2);
    let tracker = cluster.trackers.get_mut(&2).unwrap();
    tracker.finished(video, true, at_ms(6000));
    assert!(cluster.poll(1, 20).is_empty() && cluster.poll(2, 20).is_empty());

    cluster.copy(video, 3);
    let tasks: Vec<Task> = [1, 2]
        .into_iter()
        .flat_map(|me| cluster.poll(me, 30))
        .collect();
    let [
        Task {
            work: Work::Retire { keepers },
            ..
        },
    ] = &tasks[..]
    else {
        panic!("{tasks:?}");
    };
    assert!(keepers.len() == 2 && keepers.contains(&NodeId(3)));
}

#[test]
fn a_full_or_stuck_node_does_not_block_the_others() {
    for is_full in [true, false] {
        let mut cluster = Cluster::new(&["berlin", "lyon", "berlin"]);
        let video = cluster.upload(1, 1, &[1]);
        cluster.full = if is_full { vec![2] } else { Vec::new() };
        assert_eq!(cluster.started(3, 0).len(), usize::from(is_full));
        assert_eq!(cluster.started(3, 5).contains(&video), !is_full);
    }
    let mut cluster = Cluster::new(&["berlin"; 3]);
    let video = cluster.upload(1, 1, &[1]);
    let first = [2, 3].map(|me| cluster.started(me, 0).len());
    let other = if first == [1, 0] { 3 } else { 2 };
    assert_eq!(first.iter().sum::<usize>(), 1);
    assert!(cluster.started(other, 59).is_empty());
    assert_eq!(cluster.started(other, 63), [video]);
}

#[test]
fn small_files_pass_large_ones_and_need_no_pause() {
    let mut cluster = Cluster::new(&["berlin", "berlin"]);
    for number in 0..505 {
        cluster.upload(number, if number < 5 { GB } else { 1 }, &[1]);
    }
    let mut copied = 0;
    loop {
        let mut tasks = cluster.poll(2, 0);
        tasks.retain(|task| task.size_bytes == 1);
        if tasks.is_empty() {
            break;
        }
        for task in tasks {
            cluster.copy(task.video, 2);
            let tracker = cluster.trackers.get_mut(&2).unwrap();
            tracker.finished(task.video, true, at_ms(0));
            copied += 1;
        }
    }
    assert_eq!(copied, 500);
}

#[test]
fn originals_with_the_fewest_copies_go_first() {
    let mut cluster = Cluster::new(&["berlin", "berlin", "lyon"]);
    for number in 0..10 {
        cluster.upload(number, GB, &[1, 2]);
    }
    let single = cluster.upload(10, GB, &[1]);
    assert_eq!(cluster.started(3, 0)[0], single);
}

#[test]
fn surveys_back_off_until_something_changes() {
    let mut cluster = Cluster::new(&["berlin", "berlin"]);
    let video = cluster.upload(1, 1, &[1]);
    cluster.full = vec![2];
    for secs in (0..600).step_by(3) {
        assert!(cluster.started(2, secs).is_empty());
    }
    // At 0, 3, 9, 21, 45, 93, 189 and 381 s.
    assert_eq!(cluster.trackers[&2].surveys, 8);
    cluster.full.clear();
    assert_eq!(cluster.started(2, 600), [video]);
}

#[test]
fn a_mismatch_that_audits_cannot_resolve_starts_fewer_and_fewer_of_them() {
    let video = Cluster::new(&["berlin"]).upload(1, 1, &[1]);
    let mut checks = audit::SpotChecks::default();
    let audits: Vec<u32> = (1..=20)
        .filter(|_| checks.needs_audit(vec![(video, true)]))
        .collect();
    assert_eq!(audits, [1, 2, 4, 8, 16]);
    assert!(checks.needs_audit(vec![(video, false)]));
    assert!(!checks.needs_audit(Vec::new()));
}

#[tokio::test]
async fn a_missing_file_stops_counting_until_it_is_back() {
    let (me, dir) = (NodeId(1), tempfile::tempdir().unwrap());
    let catalog = Handle::in_memory(me);
    let store = Store::open(dir.path().join("blobs")).unwrap();
    let hash = BlobHash::of(b"original");
    let (video, uploaded) = fixture::upload(1, hash, 8, me);
    for command in [fixture::announce(me, "")].into_iter().chain(uploaded) {
        catalog.propose(Caller::Node, command).await.unwrap();
    }
    let is_lost = || catalog.read(|all| all.lacks_original(all.video(video).unwrap()));
    audit::audit(&catalog, &store).await.unwrap();
    assert!(is_lost());
    for (bytes, is_damaged) in [(b"orig1nal", true), (b"original", false)] {
        let from = dir.path().join("from");
        std::fs::write(&from, bytes).unwrap();
        drop(store.adopt(&from, &hash).unwrap());
        audit::audit(&catalog, &store).await.unwrap();
        assert_eq!(is_lost(), is_damaged);
    }
}

#[tokio::test]
async fn a_keeper_reads_its_copy_and_flags_it_if_it_is_damaged() {
    let (keeper, dir) = (NodeId(1), tempfile::tempdir().unwrap());
    let identity = Identity::open(&dir.path().join("tls")).unwrap();
    let (endpoint, address) = fixture::endpoint(&identity, VERIFY);
    let catalog = Handle::in_memory(keeper);
    let announce = fixture::announce(keeper, &address);
    catalog.propose(Caller::Node, announce).await.unwrap();
    let store = Store::open(dir.path().join("blobs")).unwrap();
    let verifier = verify::Verifier::new(catalog.clone(), store.clone());
    let server = rpc::Server::new(verifier, Box::new(|_| Some(NodeId(2))));
    let shutdown = CancellationToken::new();
    let router = Router::default().route(VERIFY.names(), server, 100);
    let served = tokio::spawn(router.run(endpoint.clone(), shutdown.clone()));
    let tls = identity.peer_config(VERIFY.names()).unwrap();
    let client = rpc::Client {
        catalog: catalog.clone(),
        cluster: identity.cluster(),
        pool: Pool::patient(Some(endpoint), tls).unwrap(),
    };
    for (number, content, on_disk) in [
        (1, b"a", Some(b"a")),
        (2, b"b", Some(b"x")),
        (3, b"c", None),
    ] {
        let hash = BlobHash::of(content);
        let (video, uploaded) = fixture::upload(number, hash, 1, keeper);
        for command in uploaded {
            catalog.propose(Caller::Node, command).await.unwrap();
        }
        if let Some(bytes) = on_disk {
            let from = dir.path().join("from");
            std::fs::write(&from, bytes).unwrap();
            drop(store.adopt(&from, &hash).unwrap());
        }
        let is_intact = verify::request(&client, keeper, hash, 1).await.unwrap();
        assert_eq!(is_intact, on_disk == Some(content));
        let is_lost = catalog.read(|all| all.lacks_original(all.video(video).unwrap()));
        assert_eq!(is_lost, !is_intact);
    }
    shutdown.cancel();
    served.await.unwrap();
}

#[test]
fn only_the_node_with_the_tape_restores_from_it_one_file_at_a_time() {
    let sizes = [1, 128, 3, 4, 5, 6].into_iter().map(|mib: u64| mib << 20);
    let mut cluster = Cluster::with_files(&["a"; 3], sizes);
    let videos = cluster.archive_and_restore("tape", &[3]);
    for (node, secs) in [(1, 0), (2, 0), (1, 3600), (2, 3600)] {
        assert!(cluster.started(node, secs).is_empty());
    }

    for video in videos {
        let mut tasks = cluster.poll(3, 3600);
        assert_eq!((tasks.len(), tasks[0].video), (1, video));
        cluster.finish(3, tasks.remove(0), 3600);
    }
}

#[test]
fn a_restore_reads_a_bucket_once() {
    let mut cluster = Cluster::with_files(&["a"; 2], std::iter::once(1000));
    let videos = cluster.archive_and_restore("bucket", &[1, 2]);
    assert_eq!(cluster.started(1, 0), videos);
    assert!(cluster.started(2, 0).is_empty());

    cluster.copy(videos[0], 1);
    assert_eq!(cluster.started(2, 3), videos);
}

#[test]
fn only_the_lowest_online_node_of_a_shared_folder_counts() {
    use protocol::cluster::node_status::StatusReport;

    let now = Timestamp::from_millis(100_000);
    let counted = |offline: u64| {
        // Node 3 hasn't seen the others' markers yet, and node 4 has its own folder.
        let reports = [(1, vec![2, 3]), (2, vec![1, 3]), (3, vec![]), (4, vec![])];
        let table = reports.map(|(node, sharers)| {
            let at = if node == offline {
                Timestamp::default()
            } else {
                now
            };
            let report = StatusReport {
                shares_originals_with: sharers.into_iter().map(NodeId).collect(),
                ..StatusReport::empty(NodeId(node), at)
            };
            (NodeId(node), report)
        });
        reachable_nodes(NodeId(3), &Table::new(table.into()), now)
    };

    assert_eq!(counted(0), [1, 4].map(NodeId).into());
    assert_eq!(counted(1), [2, 4].map(NodeId).into());
}
