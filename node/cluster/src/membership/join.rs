//! Joining a cluster: a machine trades a single-use token for a node id and a certificate.

use std::fmt;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::cluster::membership::{AdmitNode, ClusterCommand};
use catalog::cluster::node::Role;
use catalog::cluster::pool::{AdmitWorker, PoolCommand};
use catalog::{Command, Reply};
use coordinator::raft::{Error as RaftError, Handle};
use futures::future::BoxFuture;
use node_base::authority::{self, Identity};
use protocol::cluster::alpn::{JOIN, Protocol, SERVER_NAME};
use protocol::cluster::join::{Admission, Answer, CLOCK_SKEW_MAX_MS, MESSAGE_MAX, Request, Token};
use protocol::format_level::{FormatLevel, FormatLevels};
use protocol::id::{BlobHash, NodeId};
use protocol::record::Decode;
use protocol::time::Timestamp;
use quinn::Connection;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};
use transport::{DialError, Handler, Pool, stream};

use super::secret_join;

/// Timeout for a frame. It is long because the response waits for a catalogue commit.
const FRAME_WITHIN: Duration = Duration::from_secs(30);
/// Time for the machine to read the response before the connection is closed.
const LINGER: Duration = Duration::from_secs(5);

/// Admits machines to the cluster.
pub struct Server {
    pub identity: Arc<Identity>,
    pub catalog: Handle,
    /// The file with the voters' join secret.
    pub secret_file: Option<PathBuf>,
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server").finish_non_exhaustive()
    }
}

impl Server {
    async fn serve(&self, connection: Connection, shutdown: CancellationToken) {
        let exchange = async {
            let (mut send, mut receive) = connection.accept_bi().await.ok()?;
            let request: Request = stream::read_frame(&mut receive, MESSAGE_MAX, FRAME_WITHIN)
                .await
                .ok()?;
            let remote = connection.remote_address();
            let level = transport::level(&connection);
            let written = if request.is_mac {
                let session = secret_join::session_of(&connection)?;
                let answer = self.answer_mac(request, &session, remote).await;
                stream::write_frame_at(level, &mut send, &answer, FRAME_WITHIN).await
            } else {
                let answer = self.answer(request, remote).await;
                stream::write_frame_at(level, &mut send, &answer, FRAME_WITHIN).await
            };
            written.ok()?;
            send.finish().ok()?;
            // The machine closes the connection once it has read the response.
            drop(tokio::time::timeout(LINGER, connection.closed()).await);
            Some(())
        };
        shutdown.run_until_cancelled(exchange).await;
    }

    async fn answer(&self, request: Request, remote: SocketAddr) -> Answer {
        let name = request.name.clone();
        let admitted = if request.is_from_pool_worker() {
            self.admit_worker(request).await
        } else {
            let token = BlobHash::of(&request.secret);
            self.admit(token, request).await.map_err(Answer::Refused)
        };
        let answer = admitted.map_or_else(|answer| answer, |it| Answer::Admitted(Box::new(it)));
        match &answer {
            Answer::Admitted(admission) => {
                info!(node = %admission.node, name, "a node joined the cluster");
            }
            Answer::Refused(why) => warn!(name, %remote, "rejected a join request: {why}"),
            Answer::Unavailable(why) | Answer::PoolFull(why) => {
                debug!(name, %remote, "cannot admit a pool worker now: {why}");
            }
        }
        answer
    }

    fn is_pool_token(&self, token: &BlobHash) -> bool {
        self.catalog
            .read(|catalog| catalog.pool_of_token(token).is_some())
    }

    async fn admit_worker(&self, request: Request) -> Result<Admission, Answer> {
        let unavailable = |error: &dyn fmt::Display| Answer::Unavailable(error.to_string());
        self.identity
            .authority_key_pem()
            .map_err(|error| unavailable(&error))?;
        authority::check_public_key(&request.public_key)
            .map_err(|error| Answer::Refused(error.to_string()))?;
        check_clocks(self.catalog.time_of_day(), request.at).map_err(Answer::Refused)?;
        let token = BlobHash::of(&request.secret);
        if !self.is_pool_token(&token) {
            // The token may be newer than this replica.
            self.catalog
                .linearize()
                .await
                .map_err(|error| unavailable(&error))?;
            if !self.is_pool_token(&token) {
                return Err(Answer::Refused(
                    self.why_not_a_pool_token(&token).to_owned(),
                ));
            }
        }
        let admit = Command::Pool(PoolCommand::AdmitWorker(AdmitWorker {
            token,
            key: BlobHash::of(&request.public_key),
            host: request.name,
            levels: request.levels,
        }));
        match self.catalog.propose(Caller::Node, admit).await {
            Ok(Reply::NodeAdmitted { node, .. }) => self
                .admission(node, false, &request.public_key)
                .map_err(|error| unavailable(&error)),
            Ok(reply) => Err(unavailable(&format!(
                "unexpected reply from the catalogue: {reply:?}"
            ))),
            Err(RaftError::Rejected(why)) if why.kind() == catalog::rejection::Kind::Limit => {
                Err(Answer::PoolFull(why.to_string()))
            }
            Err(RaftError::Rejected(why)) => Err(Answer::Refused(why.to_string())),
            Err(error) => Err(unavailable(&error)),
        }
    }

    fn why_not_a_pool_token(&self, token: &BlobHash) -> &'static str {
        if self
            .catalog
            .read(|catalog| catalog.tokens().any(|known| known.hash == *token))
        {
            "this is a single-use join token for `reelmesh serve`; create a pool token with `reelmesh tokens create --pool NAME`"
        } else {
            "the pool token was revoked or does not exist; create another with `reelmesh tokens create --pool NAME`"
        }
    }

    pub(super) async fn admit(
        &self,
        token: BlobHash,
        request: Request,
    ) -> Result<Admission, String> {
        check_clocks(self.catalog.time_of_day(), request.at)?;
        // Check the keys before consuming the token, so that a failure does not waste it.
        self.identity
            .authority_key_pem()
            .map_err(|error| error.to_string())?;
        authority::check_public_key(&request.public_key).map_err(|error| error.to_string())?;
        let admit = Command::Cluster(ClusterCommand::AdmitNode(AdmitNode {
            token,
            key: BlobHash::of(&request.public_key),
            name: request.name,
            site: request.site,
            address: request.address,
            levels: request.levels,
        }));
        let (node, role) = match self.catalog.propose(Caller::Node, admit).await {
            Ok(Reply::NodeAdmitted { node, role }) => (node, role),
            Ok(reply) => return Err(format!("unexpected reply from the catalogue: {reply:?}")),
            // After a rejection, this replica is recent enough to know the token.
            Err(RaftError::Rejected(_)) if self.is_pool_token(&token) => {
                return Err("this is a pool token, which only `reelmesh work` accepts; create a single-use token with `reelmesh tokens create`".to_owned());
            }
            Err(error @ RaftError::NotLeader { .. }) => {
                return Err(format!("{error}; then try again"));
            }
            Err(error) => return Err(error.to_string()),
        };
        // A used token still admits the same public key, which is no secret. So only a voter that
        // has never started gets the CA key here; others fetch it over a peer connection.
        let member = self.catalog.read(|catalog| catalog.node(node).cloned());
        let member = member.filter(|member| member.removed_at.is_none()).ok_or(
            "the node that used this join token was removed; create another with `reelmesh tokens create`",
        )?;
        let is_new_voter =
            role == Role::Voter && member.role == Role::Voter && member.version.is_empty();
        self.admission(node, is_new_voter, &request.public_key)
            .map_err(|error| error.to_string())
    }

    fn admission(
        &self,
        node: NodeId,
        with_key: bool,
        public_key: &[u8],
    ) -> Result<Admission, authority::Error> {
        let authority_key_pem = with_key.then(|| self.identity.authority_key_pem());
        Ok(Admission {
            authority_key_pem: authority_key_pem.transpose()?,
            level: self.catalog.level(),
            ..self.identity.admit(node, public_key)?
        })
    }
}

/// Rejects excessive clock skew, which breaks leases and makes logs hard to compare.
fn check_clocks(ours: Timestamp, theirs: Timestamp) -> Result<(), String> {
    let (ahead, behind) = (theirs.since(ours), ours.since(theirs));
    let differ = ahead.max(behind);
    if differ.as_millis() <= CLOCK_SKEW_MAX_MS {
        return Ok(());
    }
    let way = if ahead > behind { "ahead of" } else { "behind" };
    Err(format!(
        "this machine's clock is {} s {way} the cluster's; correct it, preferably with NTP, and try again",
        differ.as_millis() / 1000
    ))
}

impl Handler for Server {
    fn accept(&self, connection: Connection, shutdown: CancellationToken) -> BoxFuture<'_, ()> {
        Box::pin(self.serve(connection, shutdown))
    }
}

/// Why a machine could not join.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(
        "the join token expired at {0}; create a new one with `reelmesh tokens create`, or correct this machine's clock if it is wrong"
    )]
    Expired(Timestamp),
    #[error("the cluster rejected the join request: {0}")]
    Refused(String),
    #[error("cannot reach any node of the cluster: {0}")]
    Unreachable(String),
    #[error(transparent)]
    Keys(#[from] authority::Error),
    #[error(transparent)]
    Transport(#[from] transport::Error),
}

/// Properties of the machine that joins.
#[derive(Debug, Clone)]
pub struct Machine {
    pub name: String,
    pub site: String,
    pub address: String,
}

/// Tries each node that `token` lists, and stores the received identity in `tls`. Returns the
/// identity and the cluster's format level.
///
/// # Errors
/// No node responds, or the cluster refuses; the message says what to do.
pub async fn join(
    tls: &Path,
    token: &Token,
    machine: &Machine,
    now: Timestamp,
) -> Result<(Identity, FormatLevel), Error> {
    if token.expires_at <= now {
        return Err(Error::Expired(token.expires_at));
    }
    let request = Request {
        secret: token.secret,
        name: machine.name.clone(),
        site: machine.site.clone(),
        address: machine.address.clone(),
        public_key: authority::candidate_key(tls)?,
        at: now,
        levels: FormatLevels::OWN,
        is_mac: false,
    };
    let mut failures = Failures::default();
    for address in &token.addresses {
        let answer = match connect(address, token.authority).await {
            Ok(connection) => exchange(&connection, &request).await,
            Err(error) => {
                failures.add_dial(&error);
                continue;
            }
        };
        match answer {
            Ok(Answer::Admitted(admission)) => {
                Identity::keep(tls, &admission)?;
                info!(node = %admission.node, "joined the cluster");
                return Ok((Identity::open(tls)?, admission.level));
            }
            Ok(Answer::Refused(why)) => return Err(Error::Refused(why)),
            Ok(Answer::Unavailable(why) | Answer::PoolFull(why)) | Err(why) => {
                failures.add_response(why);
            }
        }
    }
    if failures.is_other_cluster() {
        return Err(Error::Refused(format!(
            "{OTHER_CLUSTER}; create a new one with `reelmesh tokens create`"
        )));
    }
    Err(Error::Unreachable(failures.reasons.join("; ")))
}

pub(super) const OTHER_CLUSTER: &str =
    "the token belongs to another cluster, or predates a restore or a CA rotation";

/// Why the nodes in a token did not admit a machine.
#[derive(Debug, Default)]
pub(super) struct Failures {
    pub(super) reasons: Vec<String>,
    /// Whether a node has a different CA than the token.
    has_other_ca: bool,
    /// Whether a node responded in any other way.
    has_response: bool,
}

impl Failures {
    pub(super) fn add_dial(&mut self, error: &DialError) {
        match error {
            DialError::Foreign { address, why } if why.contains("UnknownIssuer") => {
                self.has_other_ca = true;
                self.reasons.push(format!("{address}: {OTHER_CLUSTER}"));
            }
            DialError::Foreign { .. }
            | DialError::Incompatible { .. }
            | DialError::Unwanted { .. }
            | DialError::Full => {
                self.add_response(error.to_string());
            }
            DialError::NoHost { .. } | DialError::Silent { .. } | DialError::Other { .. } => {
                self.reasons.push(error.to_string());
            }
        }
    }

    pub(super) fn add_response(&mut self, why: String) {
        self.has_response = true;
        self.reasons.push(why);
    }

    /// Whether every node that responded has a different CA than the token.
    pub(super) const fn is_other_cluster(&self) -> bool {
        self.has_other_ca && !self.has_response
    }
}

/// Connects to a node whose CA certificate has the hash `authority`.
pub(super) async fn connect(address: &str, authority: BlobHash) -> Result<Connection, DialError> {
    dial(address, Some(authority)).await
}

/// Like [`connect`]. Without `authority`, the server isn't authenticated.
pub(super) async fn dial(
    address: &str,
    authority: Option<BlobHash>,
) -> Result<Connection, DialError> {
    dial_for(JOIN, address, authority).await
}

/// Like [`dial`], for any protocol.
pub(super) async fn dial_for(
    protocol: Protocol,
    address: &str,
    authority: Option<BlobHash>,
) -> Result<Connection, DialError> {
    let other = |error: &dyn fmt::Display| DialError::Other {
        address: address.to_owned(),
        why: error.to_string(),
    };
    let tls = match authority {
        Some(hash) => authority::pinned_config(hash, protocol.names()),
        None => authority::unverified_config(protocol.names()),
    };
    let tls = tls.map_err(|e| other(&e))?;
    let pool = Pool::client(tls).map_err(|e| other(&e))?;
    pool.connection(address, SERVER_NAME).await
}

/// Sends a join request, and closes the connection after the response.
pub(super) async fn exchange<T: Decode<()>>(
    connection: &Connection,
    request: &Request,
) -> Result<T, String> {
    let text = |error: &dyn fmt::Display| error.to_string();
    let exchange = async {
        let (mut send, mut receive) = connection.open_bi().await.map_err(|e| text(&e))?;
        let level = transport::level(connection);
        stream::write_frame_at(level, &mut send, request, FRAME_WITHIN)
            .await
            .map_err(|e| text(&e))?;
        drop(send.finish());
        stream::read_frame(&mut receive, MESSAGE_MAX, FRAME_WITHIN)
            .await
            .map_err(|e| text(&e))
    };
    let answer = exchange.await;
    connection.close(0_u32.into(), b"done");
    answer
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_clock_is_reported_with_its_offset() {
        let at = Timestamp::from_millis;
        assert_eq!(check_clocks(at(0), at(30_000)), Ok(()));
        let ahead = check_clocks(at(0), at(3_600_000)).unwrap_err();
        assert!(ahead.contains("3600 s ahead"), "{ahead}");
        let behind = check_clocks(at(3_600_000), at(0)).unwrap_err();
        assert!(behind.contains("3600 s behind"), "{behind}");
    }

    #[test]
    fn a_token_is_of_another_cluster_if_every_responding_node_has_another_ca() {
        let address = "a:7443".to_owned();
        let mut failures = Failures::default();
        failures.add_dial(&DialError::Silent {
            address: address.clone(),
        });
        assert!(!failures.is_other_cluster());
        let why = "invalid peer certificate: UnknownIssuer".to_owned();
        failures.add_dial(&DialError::Foreign { address, why });
        assert!(failures.is_other_cluster());
        failures.add_response("no leader".to_owned());
        assert!(!failures.is_other_cluster());
    }
}
