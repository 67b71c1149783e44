//! Tests of a cluster without shared storage: its origin's node is stopped, lost and replaced.

use std::fs;

use api_types::Page;
use api_types::library::video::{Video, VideoStatus};
use api_types::storage::usage::StorageReport;

use super::{Cluster, NAMES, check_playlists, done, eventually, refused, write_video};

impl Cluster {
    /// Starts three voters, of which only `a` has the origin.
    fn without_shared_storage() -> Self {
        let mut cluster = Self::new();
        let file = cluster.file();
        let text = fs::read_to_string(&file).expect("there");
        let rest = text.split_once("[limits]").expect("it follows [origin]").1;
        fs::write(&file, format!("[origin]\nnodes = [\"a\"]\n[limits]{rest}")).expect("written");

        done(&["cluster", "init", "--config", &file, "--node", "a"]);
        cluster.start(0, None);
        for at in 1..NAMES.len() {
            let token = cluster.token(0);
            cluster.start(at, Some(&token));
        }
        cluster.run(0, &["apply", &file]);
        cluster.wait_until_up();
        cluster
    }

    fn run(&self, at: usize, args: &[&str]) -> String {
        done(&[args, &["--server", &self.machines[at].url]].concat())
    }

    fn add_video(&self, at: usize, name: &str, seconds: u32) {
        let path = self.path(name).display().to_string();
        write_video(&path, "320x180", seconds);
        self.run(at, &["upload", &path]);
    }

    fn video(&self, at: usize, name: &str, is_due: impl Fn(&Video) -> bool) -> Video {
        eventually(name, || {
            let page: Page<Video> = self.json(at, &format!("/api/v1/videos?q={name}"))?;
            page.items.into_iter().find(&is_due)
        })
    }

    fn ready_video(&self, at: usize, name: &str) -> Video {
        self.video(at, name, |video| video.status == VideoStatus::Ready)
    }

    /// Waits until every rendered file has its second copy.
    fn wait_for_second_copies(&self, at: usize) {
        eventually("all files have second copies", || {
            let report: StorageReport = self.json(at, "/api/v1/storage")?;
            let disks = report.nodes.iter().filter_map(|node| node.disk);
            let copied: u64 = disks.map(|disk| disk.second_copies_bytes).sum();
            (copied == report.total.renditions_bytes + report.total.proxies_bytes).then_some(())
        });
    }

    fn wait_for_jobs(&self, at: usize, video: &Video) {
        let path = format!("/api/v1/jobs?video={}", video.id);
        eventually("all jobs are done", || {
            let page: Page<serde_json::Value> = self.json(at, &path)?;
            let mut jobs = page.items.iter();
            jobs.all(|job| job["state"] == "done").then_some(())
        });
    }

    fn job_count(&self, at: usize, video: &Video) -> (usize, u64) {
        let path = format!("/api/v1/jobs?video={}", video.id);
        let page: Page<serde_json::Value> = self.json(at, &path).expect("jobs");
        let attempts = page.items.iter().filter_map(|job| job["attempts"].as_u64());
        (page.items.len(), attempts.sum())
    }
}

#[test]
fn videos_and_proxies_outlive_the_node_with_the_origin() {
    let mut cluster = Cluster::without_shared_storage();
    let file = cluster.file();
    let checked = done(&["origin", "check", "--config", &file, "--node", "c"]);
    assert!(checked.contains("ready to use"), "{checked}");

    cluster.add_video(1, "first.mp4", 2);
    let first = cluster.ready_video(1, "first.mp4");
    let playlist = first.hls_url.clone().expect("it plays");
    let download = |cluster: &Cluster, at: usize, name: &str| {
        let path = cluster.path(name).display().to_string();
        cluster.run(at, &["proxies", "create", "first.mp4", "-o", &path]);
        fs::read(path).expect("downloaded")
    };
    let proxy = download(&cluster, 0, "before.mov");
    cluster.wait_for_second_copies(1);
    assert!(!cluster.path("b/origin").exists());

    let url = cluster.machines[1].url.clone();
    let refusal = refused(&["nodes", "rm", "a", "--server", &url]);
    assert!(refusal.contains("origin move"), "{refusal}");
    let refusal = refused(&["origin", "move", "b", "--lost", "--server", &url]);
    assert!(refusal.contains("it is not lost"), "{refusal}");

    // While the node is down, published files come from their copies, and new ones from outboxes.
    cluster.machines[0].kill();
    for at in [1, 2] {
        check_playlists(&cluster, at, &playlist);
        assert!(download(&cluster, at, &format!("during-{at}.mov")) == proxy);
    }
    eventually("a has been replaced as the leader", || {
        (cluster.leader(1) != 0).then_some(())
    });
    cluster.add_video(1, "second.mp4", 3);
    let second = cluster.video(2, "second.mp4", |video| video.hls_url.is_some());
    // The playlist lists segments before they are rendered, and outboxes play only once the nodes
    // have noticed the outage.
    cluster.wait_for_jobs(2, &second);
    eventually("no node can publish", || {
        let nodes: Page<serde_json::Value> = cluster.json(1, "/api/v1/nodes")?;
        let failing = nodes
            .items
            .iter()
            .filter(|it| it["publish_problem"].is_string());
        (failing.count() >= 2).then_some(())
    });
    let waiting = second.hls_url.expect("it plays");
    eventually("its playlist is served", || cluster.fetch(2, &waiting));
    check_playlists(&cluster, 2, &waiting);

    // The new origin takes the second copies, so nothing is rendered again.
    let jobs = cluster.job_count(1, &first);
    let refusal = refused(&["origin", "move", "c", "--server", &url]);
    assert!(refusal.contains("--lost"), "{refusal}");
    let unmounted = format!("c:{}", cluster.path("raid/origin").display());
    cluster.run(1, &["origin", "move", &unmounted, "--lost", "--no-wait"]);
    eventually("the missing parent folder is reported", || {
        let status: serde_json::Value = cluster.json(1, "/api/v1/origin")?;
        let problems = status["moving"]["problems"].to_string();
        problems.contains("there is no folder").then_some(())
    });
    let moved = cluster.run(1, &["origin", "move", "c", "--lost"]);
    assert!(moved.contains("nodes = [\"c\"]"), "{moved}");
    assert!(cluster.path(&format!("c/origin{playlist}")).exists());
    assert_eq!(cluster.job_count(1, &first), jobs);
    cluster.ready_video(1, "second.mp4");

    // The old node follows the move when it returns, although its file still names itself.
    cluster.start(0, None);
    cluster.wait_until_up();
    let share = cluster.path("share").display().to_string();
    fs::create_dir(&share).expect("created");
    cluster.run(0, &["origin", "move", &share, "--no-wait"]);
    cluster.machines[2].kill();
    cluster.start(2, None);
    cluster.wait_until_up();
    cluster.run(0, &["origin", "move", &share]);

    fs::remove_dir_all(cluster.path("c/origin")).expect("it is no longer used");
    cluster.add_video(2, "third.mp4", 1);
    for name in ["first.mp4", "second.mp4", "third.mp4"] {
        let playlist = cluster.ready_video(2, name).hls_url.expect("it plays");
        assert!(cluster.path(&format!("share{playlist}")).exists());
        check_playlists(&cluster, 2, &playlist);
    }
    assert!(download(&cluster, 0, "after.mov") == proxy);
    eventually("the second copies are removed", || {
        let is_empty = |name: &&str| {
            let videos = fs::read_dir(cluster.path(&format!("{name}/renditions/hls")));
            videos.map_or(true, |mut videos| videos.next().is_none())
        };
        NAMES.iter().all(is_empty).then_some(())
    });
}
