//! Decides when a node's protective defaults take effect, so that they lock no clients out.
//!
//! Below format level 7, a node keeps the defaults of earlier releases. While its file lacks a key
//! that an administrator has to choose, the node raises an alert and holds up that format level.

use std::io;
use std::time::Duration;

use anyhow::Context as _;
use catalog::Catalog;
use coordinator::raft::Handle;
use node_base::config::{self, Catalogue, Config, Warning};
use node_base::runtime::blocking;
use protocol::cluster::node_status::ProblemKind;
use tokio::sync::watch;

use super::data_folder::DataFolder;
use super::replica;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The defaults that a node has postponed at its start.
#[derive(Debug)]
pub(super) struct Postponed {
    /// The configuration and this node's section, as they are in the file.
    file: Config,
    node: config::Node,
    folder: DataFolder,
    is_upgrading: bool,
    keeps_replica: bool,
    holds_level: watch::Sender<bool>,
}

impl Postponed {
    /// Sets the keys whose defaults have to wait.
    ///
    /// # Errors
    /// The node isn't being upgraded, and its file lacks a key that it needs.
    pub(super) fn apply(
        config: &mut Config,
        node: &mut config::Node,
        folder: &DataFolder,
    ) -> anyhow::Result<Box<Self>> {
        let level = folder.level().context("cannot read the format level")?;
        let has_replica = replica::is_in_use(folder.path());
        let postponed = Box::new(Self {
            file: config.clone(),
            node: node.clone(),
            folder: folder.clone(),
            is_upgrading: has_replica && !level.protects_by_default(),
            keeps_replica: has_replica && node.catalogue.is_none() && !node.has_catalogue(),
            holds_level: watch::Sender::default(),
        });

        if postponed.is_upgrading {
            config.keep_plain_http();
            node.certificate.get_or_insert_default();
        } else {
            config.check_choices(node)?;
        }
        if postponed.keeps_replica {
            node.catalogue = Some(Catalogue::All);
        }
        Ok(postponed)
    }

    /// Continues [`Self::apply`] once the catalogue is open. Returns whether the node holds up the
    /// next format level.
    pub(super) fn apply_with(
        &self,
        config: &mut Config,
        catalog: &Handle,
    ) -> watch::Receiver<bool> {
        if self.is_upgrading {
            keep_open(config, catalog);
        }
        self.report(&self.choices(catalog));
        self.holds_level.subscribe()
    }

    /// Keeps the alert up to date, and returns if the node has to restart to use its defaults.
    pub(super) async fn restart_due(&self, catalog: &Handle) {
        if !self.is_upgrading && !self.keeps_replica {
            return std::future::pending().await;
        }

        loop {
            let choices = self.choices(catalog);
            self.report(&choices);

            // The format level can rise while a worker is offline, and so without its choices.
            let level = catalog.level();
            let gives_up =
                self.keeps_replica && choices.is_empty() && replica::is_unneeded(catalog);
            if level.protects_by_default() && (gives_up || !choices.is_empty()) {
                let folder = self.folder.clone();
                let recorded = blocking(move || {
                    folder.support(level)?;
                    if gives_up {
                        replica::mark_unused(folder.path())?;
                    }
                    io::Result::Ok(())
                });
                match recorded.await {
                    Ok(()) => return,
                    Err(error) => health::report_error("change of defaults", error),
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    fn choices(&self, catalog: &Handle) -> Vec<Warning> {
        if !self.is_upgrading {
            return Vec::new();
        }
        let has_users = catalog.read(Catalog::has_users);
        self.file.upgrade_choices(&self.node, has_users)
    }

    fn report(&self, choices: &[Warning]) {
        let is_held = !choices.is_empty();
        self.holds_level
            .send_if_modified(|known| std::mem::replace(known, is_held) != is_held);

        let texts = choices
            .iter()
            .map(|choice| format!("{} ({})", choice.problem, choice.remedy));
        let problem = is_held.then(|| {
            format!(
                "it can't be finalised, because {}. Edit cluster.toml, and restart this node",
                texts.collect::<Vec<_>>().join(", and ")
            )
        });
        health::report_ability(ProblemKind::Task, "upgrade", problem);
    }
}

/// Leaves a cluster without users open until its upgrade is finalised, unless the file has the key.
pub(super) fn keep_open(config: &mut Config, catalog: &Handle) {
    if catalog.read(|all| !all.level().protects_by_default() && !all.has_users()) {
        config.auth.require_token.get_or_insert(false);
    }
}
