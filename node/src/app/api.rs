//! Fills the state that the handlers of the HTTP API share.

use std::collections::BTreeMap;
use std::sync::Arc;

use node_base::authority::Identity;
use node_base::config::{Config, Node};
use node_core::auth::{key_rotation, oidc};
use node_ingest::upload;
use node_publish::sweep::Sweeper;
use protocol::id::UploadId;
use tokio::sync::watch;

/// Copies the configuration into `api`, and sets whether this node can admit others.
pub(super) fn configure(api: &mut node_api::Api, config: &Config, identity: &Identity) {
    api.disk_floor_bytes = config.limits.disk_reserve.as_bytes();
    api.delivery = key_rotation::options(
        config,
        identity
            .signing_seed()
            .ok()
            .map(node_core::auth::rotation::Seed::new),
    );
    api.stale_for = config.auth.stale.into();
    api.oidc = oidc::Provider::new(config.oidc.clone());
    api.mailer = super::mailer(config, &super::environment);
    api.raise_level_after = config.cluster.raise_level_after();
    let page = |node: &Node| Some((node.name.clone(), node.page_url()?));
    let pages = node_api::Pages::new(config.nodes.iter().filter_map(page));
    api.pages = pages.behind(config.http.public_url.clone());
    api.membership = Some(node_api::cluster::membership::Membership {
        authority: identity.authority_hash(),
        admits: identity.authority_key_pem().is_ok(),
    });
    api.sweeping = node_api::cluster::origin_sweep::SweepSettings {
        sweeper: Sweeper::default(),
        grace: config.origin.sweep_grace.into(),
    };
}

/// Bytes on disk of each unfinished upload, for the web UI.
pub(super) fn received_bytes(
    uploads: &upload::Handle,
) -> watch::Receiver<Arc<BTreeMap<UploadId, u64>>> {
    let mut progress = uploads.progress();
    let (sender, receiver) = watch::channel(Arc::default());
    tokio::spawn(async move {
        loop {
            let bytes = progress
                .borrow_and_update()
                .iter()
                .map(|(id, progress)| (*id, progress.received_bytes))
                .collect();
            if sender.send(Arc::new(bytes)).is_err() || progress.changed().await.is_err() {
                return;
            }
        }
    });
    receiver
}
