//! Tests of nodes whose keys are damaged.

use std::fs;

use api_types::cluster::ca::CaStatus;

use super::{Cluster, done, eventually, reelmesh, refused};

/// A cluster whose first node is running, and has a bin.
fn with_bin() -> Cluster {
    let mut cluster = Cluster::new();
    done(&[
        "cluster",
        "init",
        "--config",
        &cluster.file(),
        "--node",
        "a",
    ]);
    cluster.start(0, None);
    eventually("it is ready", || cluster.fetch(0, "/readyz"));
    done(&[
        "bins",
        "create",
        "Selects",
        "--server",
        &cluster.machines[0].url,
    ]);
    cluster
}

fn check_has_bin(cluster: &Cluster, at: usize) {
    eventually("it is ready", || cluster.fetch(at, "/readyz"));
    let bins = done(&["bins", "ls", "--server", &cluster.machines[at].url]);
    assert!(bins.contains("Selects"), "{bins}");
}

#[test]
fn the_only_voter_replaces_its_damaged_keys_and_can_still_get_the_ca_key() {
    let mut cluster = with_bin();
    let (file, url) = (cluster.file(), cluster.machines[0].url.clone());
    let tls = cluster.path("a").join("tls");
    let key_holders = |cluster: &Cluster, count| {
        eventually("the voters have the CA key", || {
            let ca: CaStatus = cluster.json(0, "/api/v1/cluster/ca")?;
            (ca.key_holders.len() == count).then_some(())
        });
    };
    done(&["cluster", "rotate-ca", "--server", &url]);

    cluster.machines[0].kill();
    fs::write(tls.join("node.key"), "").expect("written");
    fs::remove_file(tls.join("node.pem")).expect("removed");
    let doctor = reelmesh(&["doctor", "--config", &file, "--node", "a"]);
    let report = String::from_utf8_lossy(&doctor.stdout);
    assert!(
        !doctor.status.success() && report.contains("node.pem is missing"),
        "{report}"
    );
    refused(&["cluster", "init", "--config", &file, "--node", "a"]);
    let needless = refused(&["cluster", "recover", "--config", &file, "--node", "a"]);
    assert!(needless.contains("needs no recovery"), "{needless}");

    cluster.start(0, None);
    check_has_bin(&cluster, 0);

    // Other voters give the CA key only to the node key that the catalogue has recorded.
    for at in [1, 2] {
        let token = cluster.token(0);
        cluster.start(at, Some(&token));
    }
    done(&["apply", &file, "--server", &url]);
    key_holders(&cluster, 3);
    cluster.machines[0].kill();
    fs::write(tls.join("authority.key"), "").expect("written");
    cluster.start(0, None);
    eventually("it fetches the CA key", || {
        let key = fs::read(tls.join("authority.key")).ok()?;
        (!key.is_empty()).then_some(())
    });

    // One of several voters can't replace its key, and doesn't recover while the others run.
    cluster.machines[0].kill();
    fs::write(tls.join("node.key"), "").expect("written");
    let error = refused(&["serve", "--config", &file, "--node", "a"]);
    assert!(
        error.contains("node.key is empty or damaged") && error.contains("nodes rm"),
        "{error}"
    );
    let needless = refused(&["cluster", "recover", "--config", &file, "--node", "a"]);
    assert!(needless.contains("is still running"), "{needless}");
}

#[test]
fn a_node_without_any_keys_is_recovered() {
    let mut cluster = with_bin();
    let file = cluster.file();
    cluster.machines[0].kill();
    fs::remove_dir_all(cluster.path("a").join("tls")).expect("removed");
    let error = refused(&["serve", "--config", &file, "--node", "a"]);
    assert!(error.contains("cluster recover"), "{error}");

    let recover = ["cluster", "recover", "--config", &file, "--node", "a"];
    done(&[&recover[..], &["--confirm-nodes-lost"]].concat());
    cluster.start(0, None);
    check_has_bin(&cluster, 0);
}
