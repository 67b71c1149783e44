//! Starts publishing to the origin and to delivery folders, and the services that look after the CDN.

use node_auth::signed_url::cdn_check;
use node_auth::signed_url::key_derivation::{self, Seed};
use node_auth::signed_url::key_rotation;
use node_base::runtime::{Reading, now};
use node_publish::sweep::{self, Sweeper};
use node_publish::{audit_archive, cdn_purge, origin_move};
use node_storage::bandwidth::Class;
use protocol::id::NodeId;
use protocol::time::Span;
use tokio::sync::watch;

use super::Warnings;
use super::core::Core;
use crate::app::deliveries;
use crate::app::services::Services;

pub(crate) struct Publish {
    /// Nodes that appear to publish to a different origin.
    pub(crate) nodes_with_other_origin: watch::Receiver<Vec<NodeId>>,
    pub(crate) sweeper: Sweeper,
    pub(crate) signing: Reading<key_derivation::Options>,
    pub(crate) warnings: Vec<Warnings>,
}

/// The seed depends on the CA key, which can arrive or change while the node runs.
fn signing(core: &Core) -> Reading<key_derivation::Options> {
    let options = key_rotation::options(&core.config, None);
    let identity = std::sync::Arc::clone(&core.identity);
    Reading::new(move || key_derivation::Options {
        seed: identity.signing_seed().ok().map(Seed::new),
        ..options
    })
}

pub(crate) fn start(core: &Core, services: &mut Services) -> Publish {
    let Core {
        config,
        catalog,
        origin,
        ..
    } = core;
    let origin = &origin.as_class(Class::Proxy);
    let parts = deliveries::Parts {
        data_dir: &core.data_dir,
        cluster: core.identity.cluster(),
        catalog,
        edge: &core.edge.as_class(Class::Proxy),
        originals: &core.originals,
        statuses: core.statuses.watch(),
    };
    let mut warnings = vec![core.origin_warnings.clone()];
    for (service, warning) in deliveries::open(config, &core.node, &parts) {
        services.add_on_replica("delivery folder", |stop| service.run(stop));
        warnings.push(warning);
    }

    let edge = core.edge.clone();
    let options = node_publish::Options {
        outbox: core.data_dir.join("outbox"),
        outbox_guard: core.folders.guard(&core.data_dir.join("outbox")),
        retired_grace: config.origin.retired_grace.into(),
        statuses: core.statuses.watch(),
        growing: config.origin.growing_playlists,
        keep: node_publish::OnWritten::new(move |key, bytes| edge.keep(key, bytes)),
    };
    let publish = node_publish::Service::new(options, catalog.clone(), origin.clone());
    let publish = publish.with_site(
        core.link.clone(),
        core.renditions.clone(),
        core.edge.clone(),
    );
    let nodes_with_other_origin = publish.nodes_with_other_origin();
    services.add("publish", |stop| publish.run(stop));

    let keeper = node_storage::renditions::keeper::Service::new(
        core.renditions.clone(),
        origin,
        core.link.clone(),
        config.limits.disk_reserve.as_bytes(),
    );
    services.add_on_replica("local renditions", |stop| keeper.run(stop));

    start_audit_archive(core, origin, services);
    start_moves(core, services);

    let sweeper = Sweeper::default();
    let (every, grace) = (
        config.origin.sweep_every.into(),
        config.origin.sweep_grace.into(),
    );
    services.add_on_replica("sweep origin", |stop| {
        sweep::regularly(
            sweeper.clone(),
            origin.clone(),
            catalog.clone(),
            every,
            grace,
            stop,
        )
    });

    let command = config.delivery.purge_command.clone();
    services.add_on_replica("CDN purge", |stop| {
        cdn_purge::run(catalog.clone(), command, stop)
    });
    let signing = signing(core);
    services.add_on_replica("key rotation", |stop| {
        key_rotation::keys(catalog.clone(), signing.clone(), now, stop)
    });
    let (sender, warning) = watch::channel(Vec::new());
    services.add_on_replica("CDN check", |stop| {
        cdn_check::run(catalog.clone(), signing.clone(), now, sender, stop)
    });
    warnings.push(warning);
    Publish {
        nodes_with_other_origin,
        sweeper,
        signing,
        warnings,
    }
}

fn start_audit_archive(
    core: &Core,
    origin: &node_storage::origin::Handle,
    services: &mut Services,
) {
    let (catalog, renditions) = (&core.catalog, &core.renditions);
    let kept_for = Some(core.config.limits.history.into());
    let kept_for = kept_for.filter(|span: &Span| span.as_millis() > 0);
    services.add_on_replica("audit archive", |stop| {
        audit_archive::run(
            catalog.clone(),
            origin.clone(),
            renditions.clone(),
            kept_for,
            stop,
        )
    });

    let copies = audit_archive::copies::Service {
        catalog: catalog.clone(),
        origin: origin.clone(),
        renditions: renditions.clone(),
        kept_for,
    };
    services.add_on_replica("audit archive copies", |stop| copies.run(stop));
}

fn start_moves(core: &Core, services: &mut Services) {
    let (opener, config) = (core.origin_opener.clone(), core.config.clone());
    let moves = origin_move::Service {
        catalog: core.catalog.clone(),
        cluster: core.identity.cluster(),
        origin: core.origin.clone(),
        open: std::sync::Arc::new(move |location| opener.destination(location, &config)),
        renditions: core.renditions.clone(),
        statuses: core.statuses.watch(),
        report: core.origin_move.clone(),
    };
    services.add_on_replica("origin move", |stop| moves.run(stop));

    let (catalog, origin) = (core.catalog.clone(), core.origin.clone());
    services.add_on_replica("origin supervisor", |stop| {
        origin_move::supervisor::run(catalog, origin, stop)
    });
}
