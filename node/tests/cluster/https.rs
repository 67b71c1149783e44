//! Tests HTTPS certificates from the cluster, with a client that trusts only its HTTPS CA.

use std::fs;

use api_types::cluster::ca::CaStatus;

use super::{Cluster, done, eventually};

/// Whether a client that has imported `ca` can connect to node `at`.
fn connects(cluster: &Cluster, at: usize, ca: &str) -> bool {
    let url = cluster.machines[at].url.replace("http:", "https:");
    let root = reqwest::Certificate::from_pem(ca.as_bytes()).expect("a certificate");
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(async {
        let client = reqwest::Client::builder().no_proxy().tls_certs_only([root]);
        let request = client
            .build()
            .expect("a client")
            .get(format!("{url}/healthz"));
        request.send().await.is_ok()
    })
}

/// Waits until the CA that node `at` offers is valid for that node, and returns it.
fn working_ca(cluster: &Cluster, at: usize) -> String {
    eventually("HTTPS works", || {
        let ca = String::from_utf8(cluster.fetch(at, "/api/v1/https-ca.crt")?).ok()?;
        connects(cluster, at, &ca).then_some(ca)
    })
}

fn configure(cluster: &Cluster, after: &str, lines: &str) {
    let text = fs::read_to_string(cluster.file()).expect("there");
    let text = text.replace(after, &format!("{after}\n{lines}"));
    fs::write(cluster.file(), text).expect("written");
}

#[test]
fn certificates_follow_new_nodes_and_a_rotation_and_outlive_the_first_node() {
    let mut cluster = Cluster::new();
    configure(&cluster, "[[node]]", "slots = 0\ncertificate = \"auto\"");
    let file = cluster.file();
    let first = cluster.machines[0].url.clone();
    done(&["cluster", "init", "--config", &file, "--node", "a"]);
    cluster.start(0, None);
    let original = working_ca(&cluster, 0);
    assert_eq!(done(&["cluster", "https-ca", "--server", &first]), original);
    let profile = cluster.fetch(0, "/api/v1/https-ca.mobileconfig");
    let expected = node_base::authority::https::apple_profile(&original).expect("valid");
    assert_eq!(profile, Some(expected.into_bytes()));

    // The running voter doesn't know this name.
    configure(&cluster, "name = \"c\"", "certificate_names = [\"c.test\"]");
    for at in [1, 2] {
        let token = done(&["tokens", "create", "--role", "learner", "--server", &first]);
        cluster.start(at, Some(token.trim()));
        working_ca(&cluster, at);
    }
    let trusted = [0, 1, 2].map(|at| connects(&cluster, at, &original));
    assert_eq!(trusted, [true, true, false]);

    let extended = working_ca(&cluster, 2);
    done(&["cluster", "rotate-ca", "--server", &first]);
    for at in 0..3 {
        eventually("the certificate is replaced", || {
            (!connects(&cluster, at, &extended)).then_some(())
        });
        working_ca(&cluster, at);
    }
    let rotated = working_ca(&cluster, 2);

    done(&["apply", &file, "--server", &first]);
    eventually("the voters have the key", || {
        let ca: CaStatus = cluster.json(1, "/api/v1/cluster/ca")?;
        (ca.key_holders.len() == 3).then_some(())
    });
    cluster.machines[0].kill();
    cluster.machines[2].kill();
    fs::write(cluster.path("c/tls/https.pem"), "damaged").expect("written");
    cluster.start(2, None);
    assert_eq!(working_ca(&cluster, 2), rotated);
}
