//! Joining a cluster with a join secret.
//!
//! The new machine doesn't know the cluster's CA, so it accepts any certificate. Each side then sends
//! a MAC of the TLS session's exporter value (RFC 8446, 7.5), which is useless in any other session.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use catalog::cluster::node::Role;
use catalog::cluster::open_names::{Closed, token_hash};
use node_base::authority::{self, Identity};
use node_base::config;
use node_base::join_secret::{JoinSecret, Side};
use node_base::runtime::{blocking, now};
use protocol::cluster::join::{Admission, Answer, MacAnswer, Request};
use protocol::format_level::{FormatLevel, FormatLevels};
use protocol::id::BlobHash;
use quinn::Connection;
use tracing::{info, warn};

use super::join::{Machine, Server, dial, exchange};

/// Bounds of the backoff between two rounds of requests.
const RETRY_MIN: Duration = Duration::from_millis(250);
const RETRY_MAX: Duration = Duration::from_secs(5);

/// Asks the voters at `addresses` until one admits this machine, and stores the received identity in
/// `tls`. Refusals are retried too, because an operator can resolve each without restarting this node.
///
/// # Errors
/// `secret_file` has no secret for `role`, or `tls` can't be written.
pub async fn join(
    tls: &Path,
    secret_file: &Path,
    role: config::Role,
    machine: &Machine,
    addresses: &[String],
) -> anyhow::Result<(Identity, FormatLevel)> {
    let public_key = authority::candidate_key(tls)?;
    let mut pause = RETRY_MIN;
    let mut logged = vec![String::new(); addresses.len()];
    loop {
        let secret = JoinSecret::read(secret_file, role)?;
        for (address, logged) in addresses.iter().zip(&mut logged) {
            match request_admission(address, &secret, machine, &public_key).await {
                Ok(admission) => {
                    Identity::keep(tls, &admission)?;
                    info!(node = %admission.node, "joined the cluster");
                    return Ok((Identity::open(tls)?, admission.level));
                }
                Err(reason) if reason != *logged => {
                    warn!(voter = %address, %reason, "cannot join the cluster yet; retrying");
                    *logged = reason;
                }
                Err(_) => {}
            }
        }

        tokio::time::sleep(pause).await;
        pause = RETRY_MAX.min(pause * 2);
    }
}

async fn request_admission(
    address: &str,
    secret: &JoinSecret,
    machine: &Machine,
    public_key: &[u8],
) -> Result<Admission, String> {
    let connection = dial(address, None)
        .await
        .map_err(|error| error.to_string())?;
    let session = session_of(&connection).ok_or("the TLS handshake is incomplete")?;
    let request = request(secret, &session, machine, public_key);
    verify(secret, &session, exchange(&connection, &request).await?)
}

/// A value that only the two ends of this TLS session share.
pub(super) fn session_of(connection: &Connection) -> Option<[u8; 32]> {
    let mut session = [0; 32];
    connection
        .export_keying_material(&mut session, b"EXPORTER-reelmesh-join", b"")
        .ok()?;
    Some(session)
}

fn request(
    secret: &JoinSecret,
    session: &[u8; 32],
    machine: &Machine,
    public_key: &[u8],
) -> Request {
    Request {
        secret: secret.mac(Side::Client, session),
        name: machine.name.clone(),
        site: machine.site.clone(),
        address: machine.address.clone(),
        public_key: public_key.to_vec(),
        at: now(),
        levels: FormatLevels::OWN,
        is_mac: true,
    }
}

/// Uses nothing from a response without a valid MAC, not even its error message.
fn verify(
    secret: &JoinSecret,
    session: &[u8; 32],
    response: MacAnswer,
) -> Result<Admission, String> {
    if !response
        .mac
        .is_some_and(|mac| secret.verifies(Side::Server, session, &mac))
    {
        return Err("the voter has a different join secret, or none; check its log, and the file on both machines".to_owned());
    }
    match response.answer {
        Answer::Admitted(admission) => Ok(*admission),
        Answer::Refused(why) | Answer::Unavailable(why) | Answer::PoolFull(why) => Err(why),
    }
}

impl Server {
    pub(super) async fn answer_mac(
        &self,
        request: Request,
        session: &[u8; 32],
        remote: SocketAddr,
    ) -> MacAnswer {
        let name = request.name.clone();
        let (secret, role) = match self.authenticate(session, &request.secret).await {
            Ok(found) => found,
            Err(why) => {
                warn!(name, %remote, "rejected a join request: {why}");
                let answer = Answer::Refused(String::new());
                return MacAnswer { mac: None, answer };
            }
        };

        let answer = match self.admit_by_name(role, request).await {
            Ok(admission) => {
                info!(node = %admission.node, name, "a node joined the cluster");
                Answer::Admitted(Box::new(admission))
            }
            Err(why) => {
                warn!(name, %remote, "rejected a join request: {why}");
                Answer::Refused(why)
            }
        };
        let mac = Some(secret.mac(Side::Server, session));
        MacAnswer { mac, answer }
    }

    /// Finds the role whose secret made `mac`. The file is read for each request, so that a new
    /// secret needs no restart.
    async fn authenticate(
        &self,
        session: &[u8; 32],
        mac: &[u8; 32],
    ) -> Result<(JoinSecret, Role), String> {
        let path = self
            .secret_file
            .clone()
            .ok_or("this node has no join secret; set cluster.join_secret_file and restart it")?;
        let voters = blocking(move || JoinSecret::read(&path, config::Role::Voter))
            .await
            .map_err(|error| error.to_string())?;

        [
            (voters.for_role(config::Role::Learner), Role::Learner),
            (voters.for_role(config::Role::Worker), Role::Worker),
            (voters, Role::Voter),
        ]
        .into_iter()
        .find(|(secret, _)| secret.verifies(Side::Client, session, mac))
        .ok_or_else(|| "the machine has a different join secret".to_owned())
    }

    async fn admit_by_name(&self, role: Role, request: Request) -> Result<Admission, String> {
        self.catalog
            .linearize()
            .await
            .map_err(|error| error.to_string())?;

        // This explains a refusal, and keeps retries out of the Raft log. The admission itself is
        // checked again when it is applied.
        let key = BlobHash::of(&request.public_key);
        let at = self.catalog.now();
        self.catalog
            .read(|catalog| catalog.check_open_name(&request.name, role, key, at))
            .map_err(|closed| explain(closed, role))?;

        self.admit(token_hash(&request.name, role), request).await
    }
}

fn explain(closed: Closed, role: Role) -> String {
    match closed {
        Closed::Taken => "a node with this name has already joined. If its data folder's disk is not mounted, mount it and restart the node. If its data is lost, run `reelmesh nodes rm NAME`, then `reelmesh apply FILE --readmit NAME`".to_owned(),
        Closed::Removed => "a node with this name was removed; to admit it again, run `reelmesh apply FILE --readmit NAME`".to_owned(),
        Closed::Unlisted => format!(
            "the cluster does not expect a {} with this name; list it in cluster.toml, and run `reelmesh apply FILE` on a node of the cluster",
            role.as_str()
        ),
        Closed::Expired => "the time for this voter to join has expired; run `reelmesh apply FILE` on a node of the cluster".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use catalog::Command;
    use catalog::access::caller::Caller;
    use catalog::cluster::membership::ClusterCommand;
    use catalog::cluster::open_names::OpenNames;
    use coordinator::raft::Handle;
    use node_base::authority::MemoryKey;
    use protocol::id::NodeId;

    use super::*;

    const SESSION: [u8; 32] = [1; 32];

    /// A voter that expects the voter `b` and the worker `w`.
    async fn server(dir: &Path, secret: &JoinSecret) -> Server {
        std::fs::write(dir.join("secret"), secret.to_text()).unwrap();
        let catalog = Handle::in_memory_at(NodeId(1), Arc::new(now));
        let open = ClusterCommand::OpenNames(OpenNames {
            nodes: [
                ("b".to_owned(), Role::Voter),
                ("w".to_owned(), Role::Worker),
            ]
            .into(),
            ..Default::default()
        });
        catalog
            .propose(Caller::Node, Command::Cluster(open))
            .await
            .unwrap();
        Server {
            identity: Arc::new(Identity::open(&dir.join("tls")).unwrap()),
            catalog,
            secret_file: Some(dir.join("secret")),
        }
    }

    async fn send(server: &Server, secret: &JoinSecret, name: &str) -> MacAnswer {
        let remote = SocketAddr::from(([127, 0, 0, 1], 1));
        let machine = Machine {
            name: name.to_owned(),
            site: String::new(),
            address: remote.to_string(),
        };
        let key = MemoryKey::generate().unwrap();
        let request = request(secret, &SESSION, &machine, key.public_key());
        server.answer_mac(request, &SESSION, remote).await
    }

    #[tokio::test]
    async fn only_the_voters_secret_gets_the_ca_key() {
        let dir = tempfile::tempdir().unwrap();
        let voters = JoinSecret::generate().unwrap();
        let workers = voters.for_role(config::Role::Worker);
        let server = server(dir.path(), &voters).await;

        let refused = verify(&workers, &SESSION, send(&server, &workers, "b").await).unwrap_err();
        assert!(refused.contains("does not expect a worker"), "{refused}");

        for (secret, name, has_key) in [(&workers, "w", false), (&voters, "b", true)] {
            let admission = verify(secret, &SESSION, send(&server, secret, name).await).unwrap();
            assert_eq!(admission.authority_key_pem.is_some(), has_key);
        }
    }

    #[tokio::test]
    async fn both_sides_need_the_current_secret_and_the_same_session() {
        let dir = tempfile::tempdir().unwrap();
        let old = JoinSecret::generate().unwrap();
        let new = JoinSecret::generate().unwrap();
        let server = server(dir.path(), &old).await;
        std::fs::write(dir.path().join("secret"), new.to_text()).unwrap();

        let refused = send(&server, &old, "b").await;
        assert_eq!(refused.mac, None);
        assert_eq!(refused.answer, Answer::Refused(String::new()));

        let admitted = send(&server, &new, "b").await;
        assert!(verify(&new, &SESSION, admitted.clone()).is_ok());
        assert!(verify(&old, &SESSION, admitted.clone()).is_err());
        assert!(verify(&new, &[2; 32], admitted.clone()).is_err());
        assert!(
            verify(
                &new,
                &SESSION,
                MacAnswer {
                    mac: None,
                    ..admitted
                }
            )
            .is_err()
        );
    }
}
