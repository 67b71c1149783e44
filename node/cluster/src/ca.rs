//! Fetches the CA key on a voter that lacks it, and does this node's part of a CA rotation.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, bail};
use catalog::access::caller::Caller;
use catalog::cluster::ca::{CaCommand, Confirm, HoldsCaKey, Stage, Step};
use catalog::cluster::membership::ClusterCommand;
use catalog::cluster::node::{Node, Role};
use catalog::{Catalog, Command};
use futures::stream::{FuturesUnordered, StreamExt as _};
use node_base::authority::{self, Identity};
use node_base::runtime::blocking;
use protocol::cluster::ca::{NewCa, Request, Response};
use protocol::id::BlobHash;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use super::rpc;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Pause before a step that failed is repeated.
const RETRY_AFTER: Duration = Duration::from_secs(2);
/// Timeout for another node's response, for which it has to ask the leader.
const RESPONSE_WITHIN: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub struct Service {
    pub identity: Arc<Identity>,
    /// A client of the `reelmesh-ca` protocol.
    pub client: rpc::Client,
    pub warnings: watch::Sender<Vec<String>>,
}

/// A step that keeps failing.
#[derive(Clone, Copy)]
struct Failure {
    step: Step,
    attempts: u32,
    retry_at: Instant,
}

impl Service {
    pub async fn run(self, shutdown: CancellationToken) {
        shutdown.run_until_cancelled(Box::pin(self.poll())).await;
    }

    async fn poll(&self) {
        let catalog = &self.client.catalog;
        let mut failure: Option<Failure> = None;
        loop {
            let step = catalog.read(|catalog| self.next_step(catalog));
            failure = failure.filter(|failure| Some(failure.step) == step);
            let is_due = failure.is_none_or(|failure| failure.retry_at <= Instant::now());
            if let Some(step) = step.filter(|_| is_due) {
                let attempts = failure.map_or(1, |failure| failure.attempts.saturating_add(1));
                failure = self.take(step).await.err().map(|error| {
                    // One failure is usual during an election or a restart.
                    if attempts == 2 {
                        warn!(
                            ?step,
                            "cannot update this node's certificates yet: {error:#}"
                        );
                    } else {
                        debug!(
                            ?step,
                            "cannot update this node's certificates yet: {error:#}"
                        );
                    }
                    health::report_error("update of certificates", error);
                    Failure {
                        step,
                        attempts,
                        retry_at: Instant::now() + RETRY_AFTER,
                    }
                });
            }
            self.warnings.send_replace(catalog.read(warnings));
            sleep(POLL_INTERVAL).await;
        }
    }

    fn next_step(&self, catalog: &Catalog) -> Option<Step> {
        let node = self.identity.node();
        if catalog.has_outdated_key(node, &BlobHash::of(self.identity.public_key())) {
            return Some(Step::RecordKey);
        }
        catalog.next_ca_step(node, self.identity.has_authority_key())
    }

    async fn take(&self, step: Step) -> anyhow::Result<()> {
        let (catalog, node) = (&self.client.catalog, self.identity.node());
        // A replica that is catching up passes through the stages of earlier rotations.
        catalog.linearize().await?;
        let has_key = self.identity.has_authority_key();
        let (due, newest) = catalog.read(|it| (self.next_step(it), it.ca().newest.clone()));
        if due != Some(step) {
            return Ok(());
        }
        let rotation = |command| ClusterCommand::Ca(command);
        let command = match step {
            Step::FetchKey => return self.fetch_key(self.identity.issuer_pem()).await,
            Step::Report => ClusterCommand::HoldsCaKey(HoldsCaKey {
                node,
                holds: has_key,
            }),
            Step::RecordKey => {
                let key = BlobHash::of(self.identity.public_key());
                rotation(CaCommand::RecordKey { node, key })
            }
            Step::Create => {
                let ca = self.store(Identity::create_ca).await?;
                rotation(CaCommand::Create { node, ca })
            }
            Step::Confirm(stage) => {
                let ca = newest.context("the rotation has no new CA")?;
                self.complete(stage, &ca).await?;
                info!(
                    stage = stage.as_str(),
                    "completed a stage of the CA rotation"
                );
                rotation(CaCommand::Confirm(Confirm {
                    node,
                    stage,
                    ca: ca.id(),
                    has_key: self.identity.key_pem_of(&ca.certificate_pem).is_ok(),
                }))
            }
            Step::Advance => rotation(CaCommand::Advance),
        };
        catalog
            .propose(Caller::Node, Command::Cluster(command))
            .await?;
        Ok(())
    }

    /// Does this node's part of `stage`, and of the earlier stages if it joined after them.
    async fn complete(&self, stage: Stage, ca: &NewCa) -> anyhow::Result<()> {
        let (node, ca_pem) = (self.identity.node(), &ca.certificate_pem);
        let new = ca.clone();
        self.store(move |identity| identity.trust(&new)).await?;
        if stage == Stage::Trust {
            let role = self
                .client
                .catalog
                .read(|it| it.node(node).map(|node| node.role));
            if role == Some(Role::Voter) && self.identity.key_pem_of(ca_pem).is_err() {
                self.fetch_key(ca_pem.clone()).await?;
            }
            return Ok(());
        }
        if !self.identity.is_issued_by(ca) {
            let own = self
                .identity
                .certify_by(ca_pem, node, self.identity.public_key());
            let certificate = match own {
                Ok(certificate) => certificate,
                Err(_) => self.request(ca_pem.clone(), false).await?,
            };
            let new = ca.clone();
            self.store(move |identity| identity.switch_to(&new, &certificate))
                .await?;
        }
        if stage == Stage::Retire {
            self.store(Identity::retire_other_cas).await?;
        }
        Ok(())
    }

    async fn fetch_key(&self, ca_pem: String) -> anyhow::Result<()> {
        let key = self.request(ca_pem.clone(), true).await?;
        self.store(move |identity| identity.keep_key(&ca_pem, &key))
            .await?;
        info!("received the cluster's CA key from another node");
        Ok(())
    }

    async fn request(&self, ca_pem: String, needs_key: bool) -> anyhow::Result<String> {
        let request = Request {
            ca_pem,
            needs_key,
            ..Default::default()
        };
        ask_key_holders(&self.client, &request).await
    }

    async fn store<T: Send + 'static>(
        &self,
        change: impl FnOnce(&Identity) -> Result<T, authority::Error> + Send + 'static,
    ) -> Result<T, authority::Error> {
        let identity = Arc::clone(&self.identity);
        blocking(move || change(&identity)).await
    }
}

/// Asks all nodes that may have the CA's key at once, and returns the first positive response.
pub async fn ask_key_holders(client: &rpc::Client, request: &Request) -> anyhow::Result<String> {
    let mut sources = client.catalog.read(Catalog::ca_key_sources);
    sources.remove(&client.catalog.node());
    let mut calls = FuturesUnordered::new();
    for node in sources {
        calls.push(async move {
            let call = client.call(node, request, RESPONSE_WITHIN);
            let response: Result<Response, rpc::Error> = call.await;
            (node, response)
        });
    }
    let mut reasons = Vec::new();
    while let Some((node, response)) = calls.next().await {
        match response {
            Ok(Response(Ok(pem))) => return Ok(pem),
            Ok(Response(Err(why))) => reasons.push(format!("node {node}: {why}")),
            Err(error) => reasons.push(format!("node {node}: {error}")),
        }
    }
    if reasons.is_empty() {
        bail!("no node has the CA key. Run `reelmesh cluster rotate-ca` to create a new one");
    }
    bail!("no node with the CA key responded ({})", reasons.join("; "))
}

fn warnings(catalog: &Catalog) -> Vec<String> {
    let names = |nodes: &[&Node]| {
        let names: Vec<&str> = nodes.iter().map(|node| node.name.as_str()).collect();
        names.join(", ")
    };
    if catalog.ca().stage != Stage::Idle {
        let waiting = match names(&catalog.nodes_delaying_rotation()) {
            nodes if nodes.is_empty() => nodes,
            nodes => format!(" It is waiting for these nodes: {nodes}."),
        };
        return vec![format!(
            "A rotation of the cluster's CA has not finished, so the old key is still valid.{waiting} Run `reelmesh cluster rotate-ca --status` for details."
        )];
    }
    let lacks_key = |node: &&Node| {
        let has_reported = catalog.ca().holders.get(&node.id) == Some(&false);
        node.role == Role::Voter && has_reported
    };
    let voters: Vec<&Node> = catalog.permanent_members().filter(lacks_key).collect();
    if voters.is_empty() {
        return Vec::new();
    }
    let remedy = if catalog.ca_key_holders().is_empty() {
        "No other node has it either. Run `reelmesh cluster rotate-ca` to create a new CA."
    } else {
        "They get it automatically once a node that has it is online. `reelmesh cluster rotate-ca --status` lists those nodes."
    };
    vec![format!(
        "These voters don't have the cluster's CA key, so they can't admit nodes or pool workers: {}. {remedy}",
        names(&voters)
    )]
}

#[cfg(test)]
mod tests {
    use catalog::cluster::ca::CaState;
    use catalog::snapshot::Record;
    use protocol::id::NodeId;
    use testkit::cluster::voter;

    use super::*;

    fn warning(stage: Stage, holds: [bool; 2]) -> String {
        let nodes = [NodeId(1), NodeId(2)];
        let state = CaState {
            stage,
            holders: nodes.into_iter().zip(holds).collect(),
            ..CaState::default()
        };
        let records = [Record::Ca(state)].into_iter();
        let records = records.chain(nodes.map(|id| Record::Node(voter(id))));
        warnings(&Catalog::from_records(records)).concat()
    }

    #[test]
    fn voters_without_the_key_and_unfinished_rotations_cause_warnings() {
        assert_eq!(warning(Stage::Idle, [true, true]), "");
        let promoted = warning(Stage::Idle, [true, false]);
        assert!(
            promoted.contains("workers: node-2. They get it"),
            "{promoted}"
        );
        let lost = warning(Stage::Idle, [false, false]);
        assert!(lost.contains("node-1, node-2. No other node"), "{lost}");
        let waiting = warning(Stage::Trust, [true, true]);
        assert!(
            waiting.contains("these nodes: node-1, node-2."),
            "{waiting}"
        );
    }
}
