//! Publishes the HTTPS CA in the catalogue, and issues HTTPS certificates to nodes without its key.

use anyhow::{Context as _, bail, ensure};
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::ca::{CaCommand, CaState, HttpsCa};
use catalog::cluster::membership::ClusterCommand;
use catalog::cluster::node::Role;
use coordinator::raft;
use node_base::authority::https::{CLOCK_TOLERANCE, Ca, Names};
use node_base::runtime::now;
use protocol::cluster::ca::HttpsRequest;
use protocol::id::NodeId;
use protocol::time::Timestamp;

/// A proposal has no effect if another node's came first.
const ATTEMPTS: usize = 5;

/// Creates or extends the CA certificate in the catalogue, unless it already covers `names`.
pub async fn publish(catalog: &raft::Handle, ca: &Ca, names: &Names) -> anyhow::Result<()> {
    for _ in 0..ATTEMPTS {
        let state = catalog.read(|catalog| catalog.ca().clone());
        let Some(next) = next_revision(&state, ca, names)? else {
            return Ok(());
        };
        let command = Command::Cluster(ClusterCommand::Ca(CaCommand::SetHttps(next)));
        let proposed = catalog.propose(Caller::Node, command).await;
        proposed.context("cannot store the HTTPS CA in the catalogue")?;
    }
    bail!("other nodes are changing the HTTPS CA")
}

/// Names are only added, so nodes with different configuration files don't undo each other's
/// changes. A rotation starts a new list.
fn next_revision(state: &CaState, ca: &Ca, names: &Names) -> anyhow::Result<Option<HttpsCa>> {
    let names = match &state.https {
        Some(current) if ca.has_key_of(&current.certificate_pem) => {
            let covered = Names::parse(&current.names)?;
            let extended = covered.union(names)?;
            if extended == covered {
                return Ok(None);
            }
            extended
        }
        Some(_) => {
            let newest = state.newest.as_ref();
            let is_newest = newest.is_some_and(|newest| ca.has_key_of(&newest.certificate_pem));
            ensure!(is_newest, "a rotation of the cluster's CA is in progress");
            names.clone()
        }
        None => names.clone(),
    };
    Ok(Some(HttpsCa {
        revision: state.next_https_revision(),
        certificate_pem: ca.self_signed(&names)?,
        names: names.to_strings(),
    }))
}

/// Issues a certificate to the member `node`, which has connected with `public_key`.
pub(crate) async fn respond(
    catalog: &raft::Handle,
    ca: &Ca,
    node: NodeId,
    public_key: &[u8],
    request: &HttpsRequest,
) -> anyhow::Result<String> {
    let role = catalog.read(|catalog| catalog.node(node).map(|node| node.role));
    check(role, request.at, now())?;
    let hosts = Names::parse_hosts(&request.hosts)?;
    let names = Names::parse(&request.ca_names)?.union(&hosts)?;
    publish(catalog, ca, &names).await?;
    Ok(ca.certify(&hosts, public_key, now())?)
}

fn check(role: Option<Role>, sent_at: Timestamp, now: Timestamp) -> anyhow::Result<()> {
    // A node chooses its own names, so a worker could pose as a voter to users.
    ensure!(
        matches!(role, Some(Role::Voter | Role::Learner)),
        "only voters and learners get HTTPS certificates"
    );
    ensure!(
        now.since(sent_at).max(sent_at.since(now)) <= CLOCK_TOLERANCE,
        "its clock differs from this node's by more than a day; correct the wrong one"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use node_base::authority::Identity;

    use super::*;

    #[test]
    fn names_accumulate_until_a_rotation_and_the_old_key_never_returns() {
        let dir = tempfile::tempdir().unwrap();
        let identity = Identity::open(dir.path()).unwrap();
        let rotated = identity.create_ca().unwrap();
        let old = identity.https_ca(&identity.issuer_pem()).unwrap();
        let new = identity.https_ca(&rotated.certificate_pem).unwrap();
        let mut state = CaState {
            newest: Some(rotated),
            ..CaState::default()
        };
        let mut add = |ca: &Ca, name: &str| {
            let names = Names::parse(&[name.to_owned()]).unwrap();
            if let Some(next) = next_revision(&state, ca, &names).ok()? {
                state.https = Some(next);
            }
            let current = state.https.as_ref()?;
            Some(format!("{}: {}", current.revision, current.names.join(" ")))
        };
        assert_eq!(add(&old, "a").unwrap(), "1: a");
        assert_eq!(add(&old, "b").unwrap(), "2: a b");
        assert_eq!(add(&old, "a").unwrap(), "2: a b");
        assert_eq!(add(&new, "b").unwrap(), "3: b");
        assert_eq!(add(&old, "a"), None);
    }

    #[test]
    fn workers_and_nodes_with_wrong_clocks_are_refused() {
        let hour = |hours: i64| Timestamp::from_millis(hours * 3_600_000);
        let accepts = |role: Role, sent: i64| check(Some(role), hour(sent), hour(100)).is_ok();
        assert!(!accepts(Role::Worker, 100));
        let accepted = [75, 76, 124, 125].map(|sent| accepts(Role::Learner, sent));
        assert_eq!(accepted, [false, true, true, false]);
    }
}
