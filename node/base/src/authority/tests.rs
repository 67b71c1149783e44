//! Tests of the certificates in a temporary folder.

use std::os::unix::fs::PermissionsExt;

use protocol::cluster::alpn::{SERVER_NAME, peer_name};
use rustls::client::danger::ServerCertVerifier as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::ClientCertVerifier as _;

use super::*;

fn chain(identity: &Identity) -> Vec<CertificateDer<'static>> {
    identity.live.get().certified.cert.clone()
}

fn accepts_client(server: &Identity, client: &Identity) -> bool {
    let (chain, now) = (chain(client), UnixTime::now());
    let verified = server.live.verify_client_cert(&chain[0], &chain[1..], now);
    verified.is_ok()
}

fn accepts_server(client: &Identity, server: &Identity, name: &str) -> bool {
    let (chain, now) = (chain(server), UnixTime::now());
    let name = ServerName::try_from(name).unwrap();
    let verified = client
        .live
        .verify_server_cert(&chain[0], &chain[1..], &name, &[], now);
    verified.is_ok()
}

#[test]
fn a_restart_reads_the_same_certificates() {
    let dir = tempfile::tempdir().unwrap();
    let tls = dir.path().join("tls");
    let first = Identity::open(&tls).unwrap();
    let second = Identity::open(&tls).unwrap();
    assert_eq!(first.authority_pem(), second.authority_pem());
    assert_eq!(chain(&first), chain(&second));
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
    client_config(&identity.authority_pem(), vec![b"x".to_vec()]).unwrap();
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
    let admission = founder.admit(NodeId(2), &public_key).unwrap();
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
    let foreign = Identity::open(&dir.path().join("c")).unwrap();
    assert_ne!(foreign.cluster(), founder.cluster());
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
    let admission = founder.admit(node, key.public_key()).unwrap();
    let worker = Identity::in_memory(&key, &admission).unwrap();
    worker.peer_config(vec![b"x".to_vec()]).unwrap();
    assert_eq!(
        peers::identify(&chain(&worker)),
        Some((node, founder.cluster()))
    );
    assert!(accepts_client(&founder, &worker));
    assert!(accepts_server(&worker, &founder, SERVER_NAME));
    assert!(!accepts_server(&founder, &worker, SERVER_NAME));
    let name = peer_name(node, founder.cluster());
    assert!(!accepts_server(&founder, &worker, &name));
}

#[test]
fn a_rotation_keeps_the_cluster_id_and_survives_a_restart_after_each_step() {
    let dir = tempfile::tempdir().unwrap();
    let restarted = || Identity::open(dir.path()).unwrap();
    // Its copy in memory never learns of the new CA, like a removed voter or a running upload.
    let old = restarted();
    let ca = restarted().create_ca().unwrap();
    restarted().trust(&ca).unwrap();
    assert_eq!(restarted().signing_seed().ok(), old.signing_seed().ok());

    let issue = |ca: &str, node| restarted().certify_by(ca, node, old.public_key()).unwrap();
    for wrong in [
        issue(&old.issuer_pem(), FOUNDER),
        issue(&ca.certificate_pem, NodeId(2)),
    ] {
        let switched = restarted().switch_to(&ca, &wrong);
        assert!(matches!(switched, Err(Error::Issued)));
    }
    let kept = restarted().keep_key(&ca.certificate_pem, &old.authority_key_pem().unwrap());
    assert!(matches!(kept, Err(Error::WrongAuthorityKey)));

    let own = issue(&ca.certificate_pem, FOUNDER);
    restarted().switch_to(&ca, &own).unwrap();
    let node = restarted();
    assert!(node.is_issued_by(&ca) && node.has_authority_key());
    assert!(accepts_client(&node, &old) && accepts_client(&old, &node));
    let has_old_ca = |node: &Identity| chain(node).contains(&chain(&old)[1]);
    assert!(has_old_ca(&node), "for the holders of old tokens");

    let distrusted = node.distrusted().subscribe();
    node.retire_other_cas().unwrap();
    assert!(distrusted.has_changed().unwrap());
    for node in [node, restarted()] {
        assert_eq!(node.cluster(), old.cluster());
        assert!(!accepts_client(&node, &old) && !accepts_server(&node, &old, SERVER_NAME));
        assert!(accepts_server(&old, &node, SERVER_NAME) && !has_old_ca(&node));
        assert!(node.key_pem_of(&old.issuer_pem()).is_err());
        assert_ne!(node.signing_seed().unwrap(), old.signing_seed().unwrap());
    }
}

#[test]
fn a_voters_signature_is_valid_for_its_node_until_its_ca_is_retired() {
    let dirs = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let voter = Identity::open(dirs[0].path()).unwrap();
    let foreign = Identity::open(dirs[1].path()).unwrap();
    let (node, old) = (voter.node(), voter.voter_signatures());
    assert!(voter.is_signed_voter(node, &old));
    assert!(!voter.is_signed_voter(NodeId(2), &old));
    assert!(!voter.is_signed_voter(node, &foreign.voter_signatures()));

    // Peers may or may not trust the new CA yet.
    let ca = voter.create_ca().unwrap();
    assert!(voter.is_signed_voter(node, &voter.voter_signatures()));
    voter.trust(&ca).unwrap();
    let both = voter.voter_signatures();

    let certificate = voter.certify_by(&ca.certificate_pem, node, voter.public_key());
    voter.switch_to(&ca, &certificate.unwrap()).unwrap();
    voter.retire_other_cas().unwrap();
    assert!(voter.is_signed_voter(node, &both));
    assert!(!voter.is_signed_voter(node, &old));
}

/// The ways in which a file can be damaged. `None` deletes it.
fn damaged_versions(intact: &str) -> [Option<Vec<u8>>; 5] {
    // In a certificate, this changes the public key or the name of its subject.
    let mut changed = intact.as_bytes().to_vec();
    let line = intact.lines().take(6).last().unwrap();
    let line = if line.starts_with('-') {
        intact.lines().nth(2).unwrap()
    } else {
        line
    };
    let at = intact.find(line).unwrap();
    changed[at..at + 8].copy_from_slice(b"AAAAAAAA");

    let truncated = intact.as_bytes()[..100].to_vec();
    [
        None,
        Some(Vec::new()),
        Some(vec![0xff; 300]),
        Some(truncated),
        Some(changed),
    ]
}

fn damage(path: &Path, contents: Option<Vec<u8>>) {
    match contents {
        Some(bytes) => fs::write(path, bytes).unwrap(),
        None => fs::remove_file(path).unwrap(),
    }
}

#[test]
fn each_damaged_file_is_named_and_then_repaired_with_the_ca_key() {
    for name in [NODE_KEY, NODE_CERT, AUTHORITY_CERT] {
        for (is_rotated, kind) in [false, true]
            .into_iter()
            .flat_map(|it| (0..5).map(move |kind| (it, kind)))
        {
            let dir = tempfile::tempdir().unwrap();
            let before = Identity::open(dir.path()).unwrap();
            if is_rotated {
                rotate(&before);
            }
            let path = dir.path().join(name);
            let intact = fs::read_to_string(&path).unwrap();
            damage(&path, damaged_versions(&intact)[kind].take());

            let error = Identity::read(dir.path()).unwrap_err();
            assert!(
                matches!(error, Error::Damaged { .. }),
                "{name} {kind}: {error}"
            );
            assert!(error.to_string().contains(name), "{name} {kind}: {error}");

            let repair = Repair::plan(dir.path())
                .unwrap()
                .expect("it has the CA key");
            let after = repair.apply(FOUNDER, before.cluster()).unwrap();
            assert_eq!(after.cluster(), before.cluster());
            assert!(accepts_client(&before, &after) && accepts_client(&after, &before));
            assert_eq!(
                after.signing_seed().unwrap(),
                before.signing_seed().unwrap()
            );
            assert_eq!(after.public_key() == before.public_key(), name != NODE_KEY);
        }
    }
}

fn rotate(identity: &Identity) {
    let ca = identity.create_ca().unwrap();
    identity.trust(&ca).unwrap();
    let own = identity.certify_by(&ca.certificate_pem, FOUNDER, identity.public_key());
    identity.switch_to(&ca, &own.unwrap()).unwrap();
    identity.retire_other_cas().unwrap();
}

#[test]
fn a_node_starts_without_the_ca_key_but_cannot_repair_its_files() {
    let foreign = KeyPair::generate().unwrap().serialize_pem();
    let versions = damaged_versions(&foreign).into_iter();

    for contents in versions.chain([Some(foreign.into_bytes())]) {
        let dir = tempfile::tempdir().unwrap();
        Identity::open(dir.path()).unwrap();
        damage(&dir.path().join(AUTHORITY_KEY), contents);

        assert!(!Identity::read(dir.path()).unwrap().has_authority_key());
        assert!(Repair::plan(dir.path()).unwrap().is_none());
    }
}

#[test]
fn a_damaged_certificate_does_not_turn_a_voter_into_the_first_node() {
    let dir = tempfile::tempdir().unwrap();
    let founder = Identity::open(dir.path()).unwrap();
    let repair = Repair::plan(dir.path()).unwrap().unwrap();
    repair.apply(NodeId(2), founder.cluster()).unwrap();

    let path = dir.path().join(NODE_CERT);
    let intact = fs::read(&path).unwrap();

    for at in (0..intact.len() / 2).step_by(7) {
        let mut changed = intact.clone();
        changed[at] = b'A';
        fs::write(&path, changed).unwrap();

        match Identity::load(dir.path()) {
            Ok(loaded) => assert_eq!(loaded.unwrap().node(), NodeId(2), "byte {at}"),
            Err(error) => assert!(matches!(error, Error::Damaged { .. }), "byte {at}: {error}"),
        }
    }
}

#[tokio::test]
async fn a_node_reaches_a_peer_whose_address_is_of_the_other_family() {
    let dir = tempfile::tempdir().unwrap();
    let identity = Identity::open(dir.path()).unwrap();
    let protocol = protocol::cluster::alpn::RAFT;
    let bind = |address: &str| {
        let tls = identity.server_config(protocol.names()).unwrap();
        transport::bind(address.parse().unwrap(), tls, identity.reset_secret()).unwrap()
    };
    let peer = bind("127.0.0.1:0");
    let port = peer.local_addr().unwrap().port();

    // A mapped address needs an IPv6 socket, but no IPv6 network.
    for (own, host) in [
        ("[::]:0", "127.0.0.1"),
        ("127.0.0.1:0", "[::ffff:127.0.0.1]"),
    ] {
        let tls = identity.peer_config(protocol.names()).unwrap();
        let pool = transport::Pool::patient(Some(bind(own)), tls).unwrap();
        let address = format!("{host}:{port}");
        let accept = async { peer.accept().await.unwrap().await.unwrap() };
        let (dialled, _accepted) = tokio::join!(pool.connection(&address, SERVER_NAME), accept);
        dialled.unwrap();
    }
}
