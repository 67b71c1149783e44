//! Starts webhooks and email.

use node_base::config::Config;
use node_notify::{Mailer, Proxy};
use node_storage::origin::Environment;
use tracing::warn;

use super::Warnings;
use super::core::Core;
use crate::app::environment;
use crate::app::services::Services;

pub(crate) fn start(core: &Core, services: &mut Services) -> Warnings {
    let Core {
        config, catalog, ..
    } = core;
    let machines = config.nodes.iter();
    let machines = machines.flat_map(|node| [node.http.to_string(), node.quic.to_string()]);
    let private = config
        .notify
        .private_targets
        .iter()
        .map(|network| network.0);
    let sender = node_notify::Sender::new(catalog.clone(), machines.collect(), private.collect());
    let sender = sender.through(Proxy::new(&config.notify, environment));
    let public_url = config.http.public_url.clone();
    services.add_on_replica("webhooks", |stop| {
        node_notify::run(catalog.clone(), sender, public_url, stop)
    });

    let mailer = mailer(config, &environment);
    if mailer.is_none() && config.mail.address().is_some() {
        warn!(
            "email is disabled; set public_url under [http] so that emails can link to the web UI"
        );
    }
    let mail = node_notify::mail::Service::new(catalog.clone(), mailer);
    let warnings = mail.warnings();
    services.add_on_replica("mail", |stop| mail.run(stop));
    warnings
}

/// Creates the mailer if `cluster.toml` has a mail server and the web UI's public URL.
pub(crate) fn mailer(config: &Config, environment: Environment<'_>) -> Option<Mailer> {
    let secret = environment(Mailer::secret_variable(&config.mail));
    let mailer = Mailer::new(&config.mail, secret, config.http.public_url.as_ref())?;
    Some(mailer.through(Proxy::new(&config.notify, environment)))
}
