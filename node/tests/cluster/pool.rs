//! Tests of pool workers that join a real node.

use std::fs;
use std::process::{Child, Command, Stdio};

use api_types::Page;
use api_types::cluster::node::Node;
use api_types::library::video::{Video, VideoStatus};
use rustix::process::{Pid, Signal, kill_process};

use super::{Cluster, PROGRAM, done, eventually, refused};

/// A `reelmesh work` process, which is killed on drop.
struct Worker(Child);

impl Worker {
    fn start(cluster: &Cluster, token: &str, options: &[&str]) -> Self {
        let mut command = command(cluster, &["work", "--sandbox", "best-effort", "--no-gpu"]);
        command.args(["--disk-reserve", "16MiB"]).args(options);
        command.env("REELMESH_JOIN_TOKEN", token);
        command.env("XDG_CACHE_HOME", cluster.path("cache"));
        command.env("REELMESH_SCRATCH", cluster.path("scratch"));
        Self(command.spawn().expect("starts"))
    }

    fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.0), signal).expect("it runs");
    }

    fn exit_code(&mut self) -> Option<i32> {
        eventually("the worker exits", || self.0.try_wait().expect("a child")).code()
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

/// A command whose pauses affect only this test.
fn command(cluster: &Cluster, args: &[&str]) -> Command {
    let mut command = Command::new(PROGRAM);
    command.args(args).stdin(Stdio::null());
    command.env("REELMESH_PAUSE_DIR", cluster.path("pause"));
    command.env("REELMESH_TEST_SHARED_MACHINE", "1");
    command
}

/// Starts one node that renders nothing itself. Returns the cluster and a pool token.
fn cluster_with_pool() -> (Cluster, String) {
    let mut cluster = Cluster::new();
    let file = cluster.file();
    let text = fs::read_to_string(&file).expect("there");
    let (first, _) = text
        .split_once("[[node]]\nname = \"b\"")
        .expect("a second node");
    let first = first.replace("[ingest]\ncopies = 2\n", "");
    fs::write(&file, format!("{first}slots = 0\n")).expect("written");
    cluster.start(0, None);
    let url = cluster.machines[0].url.clone();
    // The format level can't be raised until the node has registered itself.
    eventually("the node is registered", || {
        let nodes = String::from_utf8(cluster.fetch(0, "/api/v1/nodes")?).ok()?;
        nodes.contains(r#""name":"a""#).then_some(())
    });
    done(&["cluster", "finalise", "--server", &url]);
    let token = done(&["tokens", "create", "--pool", "night", "--server", &url]);
    (cluster, token.trim().to_owned())
}

fn workers(cluster: &Cluster) -> Vec<Node> {
    let page: Option<Page<Node>> = cluster.json(0, "/api/v1/pools/night/workers");
    page.expect("the pool exists").items
}

fn ready_worker(cluster: &Cluster) -> Node {
    eventually("a worker is ready", || {
        workers(cluster)
            .into_iter()
            .find(|it| !it.encoders.is_empty())
    })
}

#[test]
fn a_worker_renders_pauses_and_leaves_nothing_behind() {
    let (cluster, token) = cluster_with_pool();
    let mut worker = Worker::start(&cluster, &token, &[]);
    let reel = cluster.path("reel.mp4").display().to_string();
    super::write_video(&reel, "320x180", 2);
    done(&["upload", "--server", &cluster.machines[0].url, &reel]);
    eventually("the video is ready", || {
        let page: Page<Video> = cluster.json(0, "/api/v1/videos")?;
        let video = page.items.first()?;
        assert_ne!(video.status, VideoStatus::Failed, "{:?}", video.error);
        (video.status == VideoStatus::Ready).then_some(())
    });

    for (action, hold) in [("pause", Some("paused")), ("resume", None)] {
        assert!(
            command(&cluster, &[action])
                .status()
                .expect("runs")
                .success()
        );
        eventually(action, || {
            (ready_worker(&cluster).hold.as_deref() == hold).then_some(())
        });
    }

    worker.signal(Signal::TERM);
    assert_eq!(worker.exit_code(), Some(0));
    eventually("it is gone", || workers(&cluster).is_empty().then_some(()));
    assert_eq!(
        fs::read_dir(cluster.path("scratch"))
            .expect("there")
            .count(),
        0
    );
}

#[test]
fn a_forgotten_worker_joins_again_until_its_token_is_revoked() {
    let (cluster, token) = cluster_with_pool();
    let mut worker = Worker::start(&cluster, &token, &[]);
    let before = ready_worker(&cluster).id;
    worker.signal(Signal::STOP);
    eventually("it is forgotten", || {
        workers(&cluster).is_empty().then_some(())
    });
    worker.signal(Signal::CONT);
    assert_ne!(ready_worker(&cluster).id, before);
    done(&["pools", "rm", "night", "--server", &cluster.machines[0].url]);
    assert_eq!(worker.exit_code(), Some(5));
}

#[test]
fn each_token_works_only_with_its_own_command() {
    let (cluster, token) = cluster_with_pool();
    let single_use = cluster.token(0);
    assert_eq!(
        Worker::start(&cluster, &single_use, &[]).exit_code(),
        Some(5)
    );
    let data_dir = cluster.path("other").display().to_string();
    let error = refused(&["join", "--data-dir", &data_dir, "--token", &token]);
    assert!(error.contains("this is a pool token"), "{error}");
    let mut worker = Worker::start(&cluster, &token, &["--exit-when-idle", "1s"]);
    assert_eq!(worker.exit_code(), Some(0));
}

#[test]
fn a_worker_joins_at_a_given_address_if_those_in_its_token_are_outdated() {
    let (cluster, token) = cluster_with_pool();
    let mut token: protocol::cluster::join::Token = token.parse().expect("a token");
    let silent = std::net::UdpSocket::bind("127.0.0.1:0").expect("a free port");
    let outdated = silent.local_addr().expect("bound").to_string();
    let current = std::mem::replace(&mut token.addresses, vec![outdated]).join(",");
    let _worker = Worker::start(&cluster, &token.to_string(), &["--address", &current]);
    ready_worker(&cluster);
}

#[test]
fn a_token_with_another_ca_is_rejected() {
    let (cluster, token) = cluster_with_pool();
    let mut token: protocol::cluster::join::Token = token.parse().expect("a token");
    token.authority = protocol::id::BlobHash::of(b"another CA");
    let mut worker = Worker::start(&cluster, &token.to_string(), &[]);
    assert_eq!(worker.exit_code(), Some(5));
}
