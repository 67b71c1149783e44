//! Assembles a node: opens its stores and ports, and passes handles, keys and configuration to all
//! services.

mod announce;
mod archives;
pub(crate) mod binary_upgrade;
mod contacts;
pub(crate) mod data_folder;
mod defaults;
mod deliveries;
mod doctor;
mod identity;
mod in_place;
mod keys;
mod net;
pub(crate) mod origin;
pub(crate) mod pause;
pub(crate) mod pool_worker;
mod preview;
pub(crate) mod recover;
mod reload;
mod replica;
mod reserve_file;
mod services;
mod settings;
mod slots;
mod start;
mod watches;
mod web_ui;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use coordinator::raft;
use node_base::config::{self, Config};
use node_telemetry::metrics;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::signal::unix::{SignalKind, signal};
use tracing::{info, warn};
use transport::Threads;

use data_folder::DataFolder;
use defaults::Postponed;
use identity::identify;
use services::Services;

use crate::backups::restore;

pub(crate) use data_folder::TooNew;
pub(crate) use doctor::{GpuReport, check_origin, examine};
pub(crate) use identity::{JoinToken, found, join_only};

/// Longest wait for a service that may be stuck in a hung mount. Their work resumes after a restart.
const FEATURE_STOP_TIMEOUT: Duration = Duration::from_secs(2);

const JOINING: &str = "This node is waiting for a voter to admit it. Its log has the reason.";

/// Start options in addition to the machine's section of the configuration file.
#[derive(Debug, Clone, Default)]
pub(crate) struct Start {
    /// Path of the configuration file, which is read again on SIGHUP.
    pub file: Option<PathBuf>,
    /// Join token, for a machine that has not joined yet.
    pub token: Option<JoinToken>,
}

/// An assembled node.
#[derive(Debug)]
pub(crate) struct App {
    services: Services,
    /// The address of the web UI; `None` on a worker without the catalogue.
    pub(crate) url: Option<String>,
    pub(crate) requires_token: bool,
    postponed: Box<Postponed>,
    catalog: raft::Handle,
    statuses: node_cluster::node_status::Handle,
    file: Option<PathBuf>,
    /// Declared after the endpoint to outlive it: the catalogue is closed on these threads.
    _threads: Threads,
    /// Locks the data folder while the node runs, because two processes on it would corrupt it.
    folder: DataFolder,
}

impl App {
    /// Opens all stores and ports of this node before any work starts.
    ///
    /// # Errors
    /// A port or the data folder is in use, the folder is damaged, the disk fails, or the cluster
    /// rejects this machine.
    pub(crate) async fn load(
        mut config: Config,
        mut node: config::Node,
        options: Start,
    ) -> anyhow::Result<Self> {
        let _reloads = reload::ignore()?;
        for warning in config.warnings() {
            warn!("{}; {}", warning.problem, warning.remedy);
        }
        allow_open_files();
        // `reelmesh found` must wait from the moment at which the node seems to be up.
        let search =
            node_storage::deletion_guard::found::begin_search(&node.data_dir.join("blobs"));
        let mut listeners = start::api::Listeners::open(node.http).await?;
        let address = listeners.acceptor.address();
        let folder = DataFolder::open(&node.data_dir)?;
        reserve_file::release_if_full(folder.path());
        restore::finish(folder.path())?;
        let fingerprints = config.fingerprints(&node.name).unwrap_or_default();
        let postponed = Postponed::apply(&mut config, &mut node, &folder)?;
        let metrics = metrics::install().context("cannot start metrics")?;
        let identity = {
            let joined = Box::pin(identify(&config, &node, &folder, options.token.as_ref()));
            let socket = listeners.socket.as_ref();
            Arc::new(if config.cluster.join_secret_path().is_some() {
                listeners
                    .acceptor
                    .refuse_during(socket, JOINING, joined)
                    .await?
            } else {
                joined.await?
            })
        };
        let url = node
            .has_catalogue()
            .then(|| url_to_open(&config, &node, address));

        // Services stop in reverse order: first those that accept work, last the catalogue.
        let [mut services, mut features, mut rendering] =
            [(); 3].map(|()| Services::of(node.has_catalogue()));
        let core = start::core::start(
            config,
            node,
            fingerprints,
            &folder,
            identity,
            &mut listeners,
            &mut services,
        );
        let mut core = Box::pin(core).await?;
        let holds_level = postponed.apply_with(&mut core.config, &core.catalog);
        features.add_on_replica("reserve file", |stop| {
            reserve_file::maintain(core.data_dir.clone(), stop)
        });
        start::storage::start(&core, search, &mut features)?;
        let ingest = start::ingest::start(&core, address.port(), &mut features)?;
        let publish = start::publish::start(&core, &mut features);
        let backups = start::backups::start(&core, options.file.is_some(), &mut features)?;
        let mail = start::notify::start(&core, &mut features);
        let render = start::render::start(&core, &ingest, &mut rendering)?;
        start::sync::start(&core, &render, &mut features);
        let cluster = start::cluster::start(
            &core,
            options.file.clone(),
            &render.runner,
            holds_level,
            &mut services,
        );
        services.append(features.stopping_within(FEATURE_STOP_TIMEOUT));
        services.append(rendering);
        let handles = start::api::Handles {
            backups,
            mail,
            metrics,
            cluster,
            ingest,
            render,
            publish,
        };
        start::api::start(
            &core,
            listeners,
            handles,
            options.file.clone(),
            &mut services,
        )?;
        Ok(Self {
            services,
            url,
            requires_token: core.config.requires_token(),
            postponed,
            catalog: core.catalog,
            statuses: core.statuses,
            file: options.file,
            _threads: core.net.threads,
            folder,
        })
    }

    /// The link that creates the first administrator; `None` once the cluster has users.
    pub(crate) fn setup_url(&self) -> Option<String> {
        let has_users = self.catalog.read(catalog::Catalog::has_users);
        let url = self.url.as_ref().filter(|_| !has_users)?;
        Some(format!("{url}{}", node_api::setup_path()?))
    }

    /// Runs until SIGINT or SIGTERM, or until the cluster wants this node to restart. SIGHUP
    /// applies the configuration file again.
    ///
    /// # Errors
    /// A service of the node failed.
    pub(crate) async fn run(self) -> anyhow::Result<Ended> {
        let mut terminate = signal(SignalKind::terminate()).context("cannot handle SIGTERM")?;
        let mut interrupt = signal(SignalKind::interrupt()).context("cannot handle SIGINT")?;
        let mut hang_up = signal(SignalKind::hangup()).context("cannot handle SIGHUP")?;
        let (catalog, statuses, file) = (self.catalog, self.statuses.watch(), self.file);
        let data_dir = self.folder.path();
        let mut restarts = catalog.restarts();
        let mut ended = Ended::Stopped;
        let stop = async {
            let restart = async {
                let requested = match &mut restarts {
                    Some(requested) => requested.wait_for(|requested| *requested).await.is_ok(),
                    None => false,
                };
                if !requested {
                    std::future::pending::<()>().await;
                }
            };
            tokio::pin!(restart);
            let mut defaults = Box::pin(self.postponed.restart_due(&catalog));
            loop {
                tokio::select! {
                    _ = terminate.recv() => {
                        info!("received SIGTERM; shutting down");
                        return;
                    }
                    _ = interrupt.recv() => {
                        info!("received SIGINT; shutting down");
                        return;
                    }
                    () = &mut restart => {
                        info!("restarting with the installed version");
                        ended = Ended::Restart;
                        return;
                    }
                    () = &mut defaults => {
                        info!("restarting with the defaults for this node's role and addresses");
                        ended = Ended::Restart;
                        return;
                    }
                    _ = hang_up.recv() => {
                        reload::apply_file(&catalog, &statuses, data_dir, file.as_deref()).await;
                    }
                }
            }
        };
        self.services.run(stop, || catalog.is_disk_full()).await?;
        Ok(ended)
    }
}

/// Why a node ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ended {
    Stopped,
    /// Restart into the newly installed binary.
    Restart,
}

/// The address at which a user opens the web UI of a node that listens on `bound`.
pub(crate) fn url_to_open(config: &Config, node: &config::Node, bound: SocketAddr) -> String {
    let node = config::Node {
        http: bound,
        ..node.clone()
    };
    let public = config.http.public_url.as_ref().map(ToString::to_string);
    public
        .or_else(|| node.page_url())
        .unwrap_or_else(|| format!("http://localhost:{}", bound.port()))
}

/// Raises the limit of open files to the system's maximum. Each unfinished upload holds two and
/// each viewer one, and the usual limit of 1024 exists only for programs that call `select`.
fn allow_open_files() {
    let standing = getrlimit(Resource::Nofile);
    let raised = Rlimit {
        current: standing.maximum,
        ..standing
    };
    if let Err(error) = setrlimit(Resource::Nofile, raised) {
        warn!(%error, "cannot raise the open file limit");
    }
}

/// Reads an environment variable; an empty one counts as unset.
pub(crate) fn environment(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_to_open_is_one_that_a_browser_can_reach() {
        let url = |text: &str, bound: &str| {
            let config: Config =
                toml::from_str(&format!("{text}\n[[node]]\nname = \"a\"")).unwrap();
            url_to_open(&config, &config.nodes[0], bound.parse().unwrap())
        };
        assert_eq!(url("", "127.0.0.1:8080"), "http://127.0.0.1:8080");
        assert!(!url("", "0.0.0.0:9000").contains("0.0.0.0"));
        let public = "[http]\npublic_url = \"https://video.example\"";
        assert_eq!(url(public, "0.0.0.0:8080"), "https://video.example");
    }
}
