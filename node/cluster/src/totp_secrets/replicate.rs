//! Copies TOTP secrets between voters and learners, over the `reelmesh-ca` protocol.

use std::collections::BTreeSet;
use std::time::Duration;

use catalog::Catalog;
use catalog::access::users::TotpSecret;
use coordinator::raft::Handle;
use futures::stream::{FuturesUnordered, StreamExt as _};
use node_base::runtime::blocking;
use protocol::cluster::ca::{Request, Response};
use protocol::id::{BlobHash, NodeId};
use protocol::time::Backoff;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use tracing::{debug, warn};

use super::Store;
use crate::rpc;

/// It is short, because a new secret has only one copy until another node has polled.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Pause before the files are checked again, unless a user enrols.
const RECHECK: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_mins(1));
/// Timeout for another node's response, for which it has to ask the leader.
const RESPONSE_WITHIN: Duration = Duration::from_secs(10);
/// Hashes in one request, which fill half of its maximum size.
const BATCH: usize = 256;

/// Fetches the secrets that this node lacks. `client` speaks the `reelmesh-ca` protocol.
pub async fn run(store: Store, client: rpc::Client, shutdown: CancellationToken) {
    shutdown
        .run_until_cancelled(Box::pin(poll(&store, &client)))
        .await;
}

async fn poll(store: &Store, client: &rpc::Client) {
    let me = client.catalog.node();
    let mut checked = BTreeSet::new();
    let mut pause = RECHECK.first;
    let mut due = Instant::now();

    loop {
        sleep(POLL_INTERVAL).await;
        let ids = client.catalog.read(Catalog::totp_ids);
        if ids.is_empty() || !client.catalog.read(Catalog::totp_holders).contains(&me) {
            continue;
        }
        if ids != checked {
            checked.clone_from(&ids);
            pause = RECHECK.first;
        } else if Instant::now() < due {
            continue;
        }

        let reader = store.clone();
        let is_missing = move |id: &BlobHash| reader.get(*id).is_none();
        let missing: Vec<_> = blocking(move || ids.into_iter().filter(is_missing).collect()).await;
        for batch in missing.chunks(BATCH) {
            fetch(store, client, batch).await;
        }

        due = Instant::now() + pause;
        pause = RECHECK.after(pause);
    }
}

/// Asks all other holders at once, because each may have only some of the secrets.
async fn fetch(store: &Store, client: &rpc::Client, ids: &[BlobHash]) {
    let request = &Request {
        totp_secrets: ids.to_vec(),
        ..Default::default()
    };
    let mut holders = client.catalog.read(Catalog::totp_holders);
    holders.remove(&client.catalog.node());
    let mut calls = FuturesUnordered::new();
    for node in holders {
        calls.push(async move {
            let response: Result<Response, rpc::Error> =
                client.call(node, request, RESPONSE_WITHIN).await;
            response
                .map_err(|error| error.to_string())
                .and_then(|response| response.0)
        });
    }

    let mut missing: BTreeSet<BlobHash> = ids.iter().copied().collect();
    while let Some(response) = calls.next().await {
        let text = response
            .inspect_err(|why| debug!(%why, "a node sent no TOTP secrets"))
            .unwrap_or_default();
        let mut secrets: Vec<_> = text
            .lines()
            .map(|line| TotpSecret(line.to_owned()))
            .collect();
        secrets.retain(|secret| missing.remove(&secret.id()));

        let store = store.clone();
        if let Err(error) = blocking(move || store.put(&secrets)).await {
            warn!(%error, "cannot store TOTP secrets");
        }
        if missing.is_empty() {
            return;
        }
    }
    warn!(
        users = missing.len(),
        "cannot fetch TOTP secrets from another node yet; these users need a recovery code on this node"
    );
}

/// Answers the request of the peer that connected as `node`, with the public key whose hash is `key`.
pub(crate) async fn respond(
    store: Store,
    catalog: &Handle,
    node: NodeId,
    key: BlobHash,
    ids: Vec<BlobHash>,
) -> Result<String, String> {
    // This replica may not know yet that the peer was demoted or removed.
    catalog
        .linearize()
        .await
        .map_err(|error| error.to_string())?;
    let is_holder = catalog.read(|catalog| {
        catalog.can_request_from_ca(node, &key, false) && catalog.totp_holders().contains(&node)
    });
    if !is_holder {
        warn!(%node, "refused a request for TOTP secrets");
        return Err("only voters and learners get TOTP secrets".to_owned());
    }

    let read = move || {
        let secrets = ids.into_iter().filter_map(|id| store.get(id));
        secrets.map(|secret| secret.0).collect::<Vec<_>>()
    };
    Ok(blocking(read).await.join("\n"))
}

#[cfg(test)]
mod tests {
    use catalog::access::caller::Caller;
    use catalog::cluster::node::{Node, Role};
    use testkit::cluster::voter;
    use testkit::commands;

    use super::*;

    #[tokio::test]
    async fn only_voters_and_learners_get_secrets() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::new(dir.path());
        let secrets = ["A", "B"].map(|text| TotpSecret(text.to_owned()));
        store.put(&secrets).unwrap();
        let catalog = Handle::in_memory(NodeId(1));

        for (id, role, expected) in [
            (1, Some(Role::Voter), Some("A\nB")),
            (2, Some(Role::Learner), Some("A\nB")),
            (3, Some(Role::Worker), None),
            (4, None, None),
        ] {
            let node = NodeId(id);
            if let Some(role) = role {
                let announce = commands::announce(Node {
                    role,
                    ..voter(node)
                });
                catalog.propose(Caller::Node, announce).await.unwrap();
            }

            let ids = vec![secrets[0].id(), BlobHash::of(b"unknown"), secrets[1].id()];
            let response = respond(store.clone(), &catalog, node, BlobHash::default(), ids).await;
            assert_eq!(response.ok().as_deref(), expected, "{role:?}");
        }
    }
}
