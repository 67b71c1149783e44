//! Test of a node that becomes a worker, and then a learner again.

use std::fs;

use super::{Cluster, done, eventually};

#[test]
fn a_worker_deletes_its_replica_and_gets_another_when_it_is_promoted() {
    let mut cluster = Cluster::new();
    let file = cluster.file();
    let first = cluster.machines[0].url.clone();
    let text = fs::read_to_string(&file).expect("there");
    let (text, _) = text.rsplit_once("[[node]]").expect("three nodes");
    let restart_as = |cluster: &mut Cluster, role: &str| {
        fs::write(&file, format!("{text}role = \"{role}\"\n")).expect("written");
        cluster.machines[1].kill();
        cluster.start(1, None);
        eventually("the node has reported its new settings", || {
            let planned = done(&["apply", &file, "--dry-run", "--server", &first]);
            (!planned.contains("restart them")).then_some(())
        });
        done(&["apply", &file, "--server", &first]);
    };

    fs::write(&file, format!("{text}role = \"learner\"\n")).expect("written");
    done(&["cluster", "init", "--config", &file, "--node", "a"]);
    cluster.start(0, None);
    let token = done(&["tokens", "create", "--role", "learner", "--server", &first]);
    cluster.start(1, Some(token.trim()));
    eventually("it is ready", || cluster.fetch(1, "/readyz"));

    restart_as(&mut cluster, "worker");
    eventually("the replica is deleted", || {
        let folders = ["b/raft", "b/raft.deleted", "b/snap"].map(|name| cluster.path(name));
        let has_left = cluster.nodes(0).iter().any(|node| node.member == "none");
        (has_left && folders.iter().all(|folder| !folder.exists())).then_some(())
    });
    assert_eq!(cluster.fetch(1, "/api/v1/videos"), None);

    restart_as(&mut cluster, "learner");
    eventually("it has the catalogue again", || {
        (cluster.nodes(1).len() == 2).then_some(())
    });
}
