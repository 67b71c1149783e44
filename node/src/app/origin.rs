//! Gives commands the origin that a node uses: after any moves, and through its peers if necessary.

use anyhow::Context as _;
use node_base::authority::Identity;
use node_base::config::{self, Config, Role};
use node_base::runtime::Reading;
use node_storage::bandwidth::Link;
use node_storage::origin::check::{self, Outcome, Report, Step};
use node_storage::origin::peer::{Peer, Route};
use node_storage::origin::{Environment, Origin, saved_moves};
use protocol::cluster::alpn::{ORIGIN, SERVER_NAME};
use transport::Pool;

/// The `[origin]` that applies on `node`, which differs from the file's after a move.
pub(crate) fn section(config: &Config, node: &config::Node) -> config::Origin {
    let configured = config.configured_origin();
    // The node itself has accepted the saved location, so it can't be invalid.
    let moved = configured.after(&saved_moves(&node.data_dir));
    moved.unwrap_or(configured)
}

/// Tests the origin as `node` reaches it.
pub(super) async fn check(
    config: &Config,
    node: &config::Node,
    environment: Environment<'_>,
    page: &str,
) -> Report {
    let section = section(config, node);
    if section.location().is_direct_on(&node.name) {
        return Box::pin(check::run(&section, &node.data_dir, environment, page)).await;
    }

    let through = format!("this node uses it through {}", section.nodes.join(", "));
    let (outcome, seen) = match through_peers(config, node, &section) {
        Ok(Some(_)) if node.role == Role::Worker => (
            Outcome::Skipped,
            format!(
                "{through}; a worker can't test it, because it gets only the files of its jobs"
            ),
        ),
        Ok(Some(origin)) => {
            return Box::pin(check::run_on(
                origin,
                &section,
                &node.data_dir,
                environment,
                page,
            ))
            .await;
        }
        Ok(None) => (
            Outcome::Skipped,
            format!("{through}; it can be tested once this node has joined"),
        ),
        Err(error) => (Outcome::Failed, format!("{error:#}")),
    };

    let step = Step {
        name: "settings",
        outcome,
        seen,
        remedy: None,
        took_ms: 0,
    };
    Report {
        url: section.location().to_string(),
        steps: vec![step],
        class: None,
    }
}

/// Opens the origin with the keys of `node`; `None` if it has none yet.
fn through_peers(
    config: &Config,
    node: &config::Node,
    section: &config::Origin,
) -> anyhow::Result<Option<Origin>> {
    let identity = Identity::load(&node.data_dir.join("tls"));
    let Some(identity) = identity.context("cannot read this node's keys")? else {
        return Ok(None);
    };
    let pool = || anyhow::Ok(Pool::client(identity.peer_config(ORIGIN.names())?)?);

    // The file has no node IDs, so any certificate of this cluster is accepted at these addresses.
    let peers = config.nodes.iter().filter(|it| it.role != Role::Worker);
    let peers = peers.map(|peer| Peer {
        name: peer.name.clone(),
        address: peer.peer_address().unwrap_or_default(),
        certificate_name: SERVER_NAME.to_owned(),
        id: None,
        is_at_other_site: peer.site != node.site,
    });
    let peers: Vec<Peer> = peers.collect();

    let peers = Reading::new(move || peers.clone());
    let route = Route::new(peers, [pool()?, pool()?], &Link::unlimited());
    let version = saved_moves(&node.data_dir).version;
    Ok(Some(Origin::through_peers(
        section,
        &node.data_dir,
        route,
        version,
    )?))
}
