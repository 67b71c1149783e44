//! Tests of the certificates in a temporary folder.

use std::os::unix::fs::PermissionsExt;

use protocol::cluster::alpn::{SERVER_NAME, peer_name};
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;

use super::*;

#[test]
fn a_restart_reads_the_same_certificates() {
    let dir = tempfile::tempdir().unwrap();
    let tls = dir.path().join("tls");
    let first = Identity::open(&tls).unwrap();
    let second = Identity::open(&tls).unwrap();
    assert_eq!(first.authority_pem(), second.authority_pem());
    assert_eq!(first.chain, second.chain);
    for key in [AUTHORITY_KEY, NODE_KEY] {
        let mode = fs::metadata(tls.join(key)).unwrap().permissions().mode();
        assert_eq!(
            mode & 0o777,
            0o600,
            "{key} must only be readable by the node"
        );
    }
}

#[test]
fn an_interrupted_first_start_is_completed() {
    let dir = tempfile::tempdir().unwrap();
    Identity::open(dir.path()).unwrap();
    fs::remove_file(dir.path().join(NODE_CERT)).unwrap();
    let identity = Identity::open(dir.path()).unwrap();
    identity.server_config(vec![b"x".to_vec()]).unwrap();
    client_config(identity.authority_pem(), vec![b"x".to_vec()]).unwrap();
}

#[test]
fn a_joined_node_has_the_same_cluster_and_its_own_id() {
    let dir = tempfile::tempdir().unwrap();
    let founder = Identity::open(&dir.path().join("a")).unwrap();
    let other = dir.path().join("b");
    let public_key = candidate_key(&other).unwrap();
    assert_eq!(
        candidate_key(&other).unwrap(),
        public_key,
        "a second attempt"
    );
    let admission = Admission {
        node: NodeId(2),
        certificate_pem: founder.certify(NodeId(2), &public_key).unwrap(),
        authority_pem: founder.authority_pem().to_owned(),
        authority_key_pem: None,
        level: protocol::cluster::format_level::Since::default(),
    };
    Identity::keep(&other, &admission).unwrap();
    let joined = Identity::load(&other).unwrap().unwrap();
    assert_eq!(
        (joined.node(), joined.cluster()),
        (NodeId(2), founder.cluster())
    );
    assert!(founder.is_founder() && !joined.is_founder());
    assert!(founder.signing_seed().is_ok() && joined.signing_seed().is_err());
    joined.server_config(Vec::new()).unwrap();
    joined.peer_config(vec![b"x".to_vec()]).unwrap();
    assert!(matches!(
        joined.certify(NodeId(3), &public_key),
        Err(Error::NoAuthorityKey)
    ));
    assert!(matches!(
        founder.certify(NodeId(3), b"no key"),
        Err(Error::PublicKey)
    ));
    let stranger = Identity::open(&dir.path().join("c")).unwrap();
    assert_ne!(stranger.cluster(), founder.cluster());
}

#[test]
fn an_invalid_certificate_is_an_error() {
    assert!(client_config("hello", vec![b"x".to_vec()]).is_err());
}

#[test]
fn a_pool_worker_can_authenticate_only_as_a_client() {
    let dir = tempfile::tempdir().unwrap();
    let founder = Identity::open(dir.path()).unwrap();
    let (node, key) = (NodeId::FIRST_POOL_WORKER, MemoryKey::generate().unwrap());
    let admission = Admission {
        node,
        certificate_pem: founder.certify(node, key.public_key()).unwrap(),
        authority_pem: founder.authority_pem().to_owned(),
        authority_key_pem: None,
        level: protocol::cluster::format_level::Since::default(),
    };
    let worker = Identity::in_memory(&key, &admission).unwrap();
    worker.peer_config(vec![b"x".to_vec()]).unwrap();
    assert_eq!(
        peers::identify(&worker.chain),
        Some((node, founder.cluster()))
    );

    let now = rustls::pki_types::UnixTime::now();
    let clients = WebPkiClientVerifier::builder_with_provider(founder.roots().unwrap(), provider());
    let clients = clients.build().unwrap();
    assert!(
        clients
            .verify_client_cert(&worker.chain[0], &[], now)
            .is_ok()
    );
    let servers = WebPkiServerVerifier::builder_with_provider(founder.roots().unwrap(), provider());
    let servers = servers.build().unwrap();
    let is_server = |identity: &Identity, name: &str| {
        let name = rustls::pki_types::ServerName::try_from(name).unwrap();
        let verified = servers.verify_server_cert(&identity.chain[0], &[], &name, &[], now);
        verified.is_ok()
    };
    assert!(is_server(&founder, SERVER_NAME));
    assert!(!is_server(&worker, SERVER_NAME));
    assert!(!is_server(&worker, &peer_name(node, founder.cluster())));
}
