//! Test of a cluster whose voters all get new addresses at the same time.

use std::fs;

use api_types::cluster::node::Node;

use super::{Cluster, NAMES, done, eventually, reserve_address};

#[test]
fn voters_elect_a_leader_after_all_their_ports_have_changed() {
    let mut cluster = Cluster::new();
    let file = cluster.file();
    done(&["cluster", "init", "--config", &file, "--node", "a"]);
    cluster.start(0, None);
    for at in 1..NAMES.len() {
        let token = cluster.token(0);
        cluster.start(at, Some(&token));
    }
    done(&["apply", &file, "--server", &cluster.machines[0].url]);
    for at in 0..NAMES.len() {
        eventually("all are voters", || {
            let nodes = cluster.nodes(at);
            let voters = nodes.iter().filter(|node| node.member == "voter");
            (voters.count() == NAMES.len()).then_some(())
        });
    }

    let moved = NAMES.map(|_| reserve_address().to_string());
    let mut text = fs::read_to_string(&file).expect("there");
    for (node, address) in cluster.nodes(0).iter().zip(&moved) {
        let old = format!("quic = \"{}\"", node.address);
        assert!(text.contains(&old), "{text}");
        text = text.replace(&old, &format!("quic = \"{address}\""));
    }
    for machine in &mut cluster.machines {
        machine.kill();
    }
    fs::write(&file, text).expect("written");
    for at in 0..NAMES.len() {
        cluster.start(at, None);
    }

    for at in 0..NAMES.len() {
        eventually("it has a leader", || cluster.fetch(at, "/readyz"));
        eventually("the catalogue has the new addresses", || {
            let nodes = cluster.nodes(at);
            let has_moved = |node: &&Node| moved.contains(&node.address) && node.state == "up";
            (nodes.iter().filter(has_moved).count() == NAMES.len()).then_some(())
        });
    }
}
