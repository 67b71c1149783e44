//! Tests that the CA key outlives the first node, and that a rotation makes the old key useless.

use std::fs;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};

use api_types::cluster::ca::CaStatus;
use node_base::authority::{Identity, MemoryKey};
use protocol::cluster::alpn::{RAFT, SERVER_NAME};
use protocol::id::NodeId;

use super::{Cluster, PATIENCE, done, eventually, reelmesh, refused};

/// The endpoint of a machine that has the CA key in `old`, and poses as node 3.
fn impostor(old: &Identity, target: SocketAddr) -> quinn::Endpoint {
    let (node, key) = (NodeId(3), MemoryKey::generate().expect("a key"));
    let admission = old.admit(node, key.public_key()).expect("the CA key");
    let identity = Identity::in_memory(&key, &admission).expect("valid");
    let tls = identity.peer_config(RAFT.names()).expect("valid");
    transport::bind_client(target, tls).expect("a port")
}

fn wait_for_holders(cluster: &Cluster, names: &[&str]) -> CaStatus {
    eventually("the voters have the key", || {
        let ca: CaStatus = cluster.json(1, "/api/v1/cluster/ca")?;
        (ca.key_holders == names).then_some(ca)
    })
}

/// Starts a with the learners b and c, promotes them, and replaces a with a new machine. Returns
/// the keys of the removed machine.
fn replace_first_node(cluster: &mut Cluster) -> Identity {
    let file = cluster.file();
    let text = fs::read_to_string(&file).expect("there");
    fs::write(&file, text.replace("[[node]]\n", "[[node]]\nslots = 0\n")).expect("written");
    let [first, second] = [0, 1].map(|at| cluster.machines[at].url.clone());
    done(&["cluster", "init", "--config", &file, "--node", "a"]);
    cluster.start(0, None);
    for at in [1, 2] {
        let token = done(&["tokens", "create", "--role", "learner", "--server", &first]);
        cluster.start(at, Some(token.trim()));
    }
    wait_for_holders(cluster, &["a"]);
    done(&["apply", &file, "--server", &first]);
    wait_for_holders(cluster, &["a", "b", "c"]);

    done(&["nodes", "rm", "a", "--server", &second]);
    cluster.machines[0].kill();
    fs::rename(cluster.path("a"), cluster.path("removed")).expect("moved");
    let token = cluster.token(1);
    cluster.start(0, Some(&token));
    let old = Identity::load(&cluster.path("removed/tls"));
    old.expect("readable").expect("there")
}

#[test]
fn promoted_voters_admit_nodes_and_a_rotation_locks_out_the_removed_voter() {
    let mut cluster = Cluster::new();
    let old = replace_first_node(&mut cluster);
    let before = wait_for_holders(&cluster, &["b", "c", "a"]);
    let (file, unused_token) = (cluster.file(), cluster.token(1));
    let [second, third] = [1, 2].map(|at| cluster.machines[at].url.clone());

    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let _context = runtime.enter();
    let b = cluster.nodes(1).into_iter().find(|node| node.name == "b");
    let address: SocketAddr = b.expect("a member").address.parse().expect("an address");
    let endpoint = impostor(&old, address);
    let connect = || runtime.block_on(endpoint.connect(address, SERVER_NAME).expect("valid"));
    let closed = |connection: quinn::Connection| {
        let reason = runtime.block_on(tokio::time::timeout(PATIENCE, connection.closed()));
        reason.expect("it is closed").to_string()
    };
    let open = connect().expect("the old CA is still trusted");

    let is_rotating = AtomicBool::new(true);
    let rotated = std::thread::scope(|scope| {
        scope.spawn(|| {
            // Each token is a write through a node that didn't start the rotation.
            while is_rotating.load(Ordering::Relaxed) {
                done(&[
                    "tokens",
                    "create",
                    "--role=voter",
                    "--valid-for",
                    "1s",
                    "--server",
                    &third,
                ]);
            }
        });
        let rotated = reelmesh(&["cluster", "rotate-ca", "--json", "--server", &second]);
        is_rotating.store(false, Ordering::Relaxed);
        rotated
    });
    assert!(rotated.status.success(), "{rotated:?}");
    let after: CaStatus = serde_json::from_slice(&rotated.stdout).expect("JSON");
    assert_ne!(after.fingerprint, before.fingerprint);
    assert_eq!(after.key_holders, before.key_holders);

    let reason = closed(open);
    assert!(reason.contains("CA was rotated"), "{reason}");
    // In TLS 1.3, a client can finish its handshake before the server checks its certificate.
    let reason = connect().map_or_else(|error| error.to_string(), closed);
    assert!(reason.contains("invalid peer certificate"), "{reason}");

    let folder = cluster.path("d").display().to_string();
    let error = refused(&[
        "join",
        "--config",
        &file,
        "--node",
        "b",
        "--data-dir",
        &folder,
        "--token",
        &unused_token,
    ]);
    assert!(error.contains("CA rotation"), "{error}");
    cluster.machines[2].kill();
    cluster.start(2, None);
    eventually("it rejoins after a restart", || cluster.fetch(2, "/readyz"));

    // The removed machine returns with its old data folder.
    cluster.machines[0].kill();
    fs::rename(cluster.path("a"), cluster.path("replacement")).expect("moved");
    fs::rename(cluster.path("removed"), cluster.path("a")).expect("moved");
    cluster.start(0, None);
    eventually("it reports its removal", || {
        let status = reelmesh(&["status", "--server", &cluster.machines[0].url]);
        let text = String::from_utf8_lossy(&status.stdout);
        text.contains("will not sync").then_some(())
    });
}
