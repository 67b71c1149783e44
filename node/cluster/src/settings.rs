//! Compares the cluster-wide settings of a file with the cluster's, and applies them.

use std::path::Path;

use catalog::access::caller::Caller;
use catalog::cluster::settings::loosened;
use catalog::editing::proxy::ProxyCommand;
use catalog::{Catalog, Command, Rejection, Stamp};
use coordinator::raft::{self, Handle};
use node_base::config;
use node_base::config::shared::{self, RULES, Shared};
use node_base::config::startup::StartedWith;
use node_base::runtime::now;
use protocol::codec;
use protocol::name::folded;
use serde_json::Value;
use tokio::sync::watch;
use tracing::{info, warn};

use crate::node_status::{Table, is_online};
use crate::proxy_rule;

/// The file in the data folder that records the values on which the node's configuration file and
/// the cluster last agreed.
pub const RECORD: &str = "settings.json";

/// Largest number of differences that a warning lists.
const NAMED_MAX: usize = 3;

/// Why the settings could not be applied.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    File(#[from] config::Error),
    #[error(transparent)]
    Catalog(#[from] raft::Error),
}

impl Error {
    /// Whether it is certain that [`apply_with`] has changed nothing.
    pub const fn changed_nothing(&self) -> bool {
        matches!(
            self,
            Self::File(_) | Self::Catalog(raft::Error::Rejected(_) | raft::Error::NotLeader { .. })
        )
    }
}

/// Whether a file is applied, or only compared and checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    Apply,
    DryRun,
}

/// The changes that a file makes, as sentences.
#[derive(Debug)]
pub struct Report {
    pub sentences: Vec<String>,
    /// One for each security or retention setting that the file loosens.
    pub warnings: Vec<String>,
}

/// The settings of the cluster.
pub fn of_cluster(catalog: &Catalog) -> Shared {
    let rules = proxy_rule::sections(catalog);
    shared::from_stored(catalog.settings(), &catalog.presets(), &rules)
}

/// A key with different values in the file and in the cluster.
struct Difference {
    key: String,
    file: Value,
    /// `None` for a preset that the cluster does not have.
    cluster: Option<Value>,
}

fn differences(catalog: &Catalog, file: &Shared) -> Vec<Difference> {
    let mut cluster = of_cluster(catalog);
    let differs = |(key, value): (&String, &Value)| {
        let found = cluster.remove(key);
        let known = found.as_ref().unwrap_or(&Value::Null);
        (!is_same(value, known)).then(|| Difference {
            key: key.clone(),
            file: value.clone(),
            cluster: found,
        })
    };
    file.iter().filter_map(differs).collect()
}

/// Whether two values are equivalent. The project name in a rule is case-insensitive.
fn is_same(one: &Value, other: &Value) -> bool {
    let plain = |value: &Value| {
        let mut value = value.clone();
        if let Some(Value::String(project)) = value.get_mut("project") {
            *project = folded(project);
        }
        value
    };
    one == other || plain(one) == plain(other)
}

/// Returns entries that delete the rules which are in `agreed` but no longer in `file`.
pub fn removed_rules(agreed: &Shared, file: &Shared) -> Shared {
    // Names are case-insensitive, so a rule whose name changed only in case was not removed.
    let is_in_file = |key: &str| file.keys().any(|other| folded(other) == folded(key));
    let keys = agreed.keys();
    let removed = keys.filter(|key| key.starts_with(RULES) && !is_in_file(key));
    removed.map(|key| (key.clone(), Value::Null)).collect()
}

/// Returns `file` with entries that delete the rules which were removed from the configuration file
/// of the node in `data_dir`. Rules that were never in that file, such as those from the web UI,
/// are kept.
pub async fn with_removed_rules(data_dir: &Path, file: &Shared) -> Shared {
    if !is_whole_file(file) {
        return file.clone();
    }
    let bytes = tokio::fs::read(data_dir.join(RECORD)).await;
    let record: Value = serde_json::from_slice(&bytes.unwrap_or_default()).unwrap_or_default();
    let agreed: Shared = serde_json::from_value(record["agreed"].clone()).unwrap_or_default();
    let mut all = removed_rules(&agreed, file);
    all.extend(file.clone());
    all
}

/// An API client can also send individual settings, which says nothing about the rules.
pub fn is_whole_file(file: &Shared) -> bool {
    let is_sent = |key: &&str| shared::OPTIONAL_KEYS.contains(key) || file.contains_key(*key);
    shared::KEYS.iter().all(is_sent)
}

/// Applies a node's own file like [`apply_with`], but its rules separately. A rule for a project
/// that doesn't exist yet must not keep a starting node from applying its other settings.
///
/// # Errors
/// As for [`apply_with`].
pub async fn apply(catalog: &Handle, caller: Caller, file: &Shared) -> Result<Vec<String>, Error> {
    let entries = file.clone().into_iter();
    let (rules, others): (Shared, Shared) = entries.partition(|(key, _)| key.starts_with(RULES));
    let apply = |file| apply_with(catalog, caller, file, Vec::new(), Mode::Apply);

    let mut sentences = apply(&others).await?.sentences;
    let rules = apply(&rules).await.inspect_err(|_| {
        for sentence in &sentences {
            info!("applied from the configuration file, before its rules failed: {sentence}");
        }
    })?;
    sentences.extend(rules.sentences);
    Ok(sentences)
}

/// Applies the settings of `file` and then the commands `later`, in one transaction. Settings
/// missing in the file are kept. The report's warnings are also logged.
///
/// A command carries all settings. So two clients that change different settings within one round
/// trip can revert each other's change; `/readyz` then reports the difference.
///
/// # Errors
/// A value is out of bounds, or the cluster has no leader.
pub async fn apply_with(
    catalog: &Handle,
    caller: Caller,
    file: &Shared,
    later: Vec<Command>,
    mode: Mode,
) -> Result<Report, Error> {
    catalog.linearize().await?;
    let (found, before) =
        catalog.read(|catalog| (differences(catalog, file), catalog.settings().clone()));
    let changes = found.iter().map(|one| (one.key.clone(), one.file.clone()));
    let is_rule = |(key, _): &(String, Value)| key.starts_with(RULES);
    let (rules, changes): (Vec<_>, Vec<_>) = changes.partition(is_rule);
    let (settings, presets) = shared::change(&before, &changes.into_iter().collect())?;
    let warnings: Vec<String> = loosened(catalog.level(), &before, &settings)
        .iter()
        .map(|change| format!("The file loosens {change}."))
        .collect();

    let mut commands = Vec::new();
    if settings != before {
        commands.push(Command::SetSettings { settings });
    }
    for mut preset in presets {
        // The file has no keys for overlays, so keep those that were saved through the API.
        let known = catalog.read(|catalog| {
            let known = catalog.preset(&preset.name);
            known.filter(|known| catalog.is_preset_saved(&known.name))
        });
        preset.overlays = known.map(|known| known.overlays).unwrap_or_default();
        commands.push(Command::Proxy(ProxyCommand::SavePreset { preset }));
    }
    // Apply rules last, because a rule can use a preset from the same file.
    for (key, value) in rules {
        let name = key.strip_prefix(RULES).unwrap_or_default();
        let command = catalog.read(|catalog| proxy_rule::command(catalog, name, &value))?;
        commands.extend(command.map(Command::Rule));
    }
    commands.extend(later);

    let proposed = match mode {
        Mode::Apply => catalog.propose_all(caller, commands).await.map(drop),
        Mode::DryRun => apply_to_copy(catalog, caller, commands).map_err(raft::Error::from),
    };
    proposed?;

    let describe = match mode {
        Mode::Apply => Difference::made,
        Mode::DryRun => Difference::planned,
    };
    if mode == Mode::Apply {
        for warning in &warnings {
            warn!("{warning}");
        }
    }
    Ok(Report {
        sentences: found.iter().map(describe).collect(),
        warnings,
    })
}

/// Finds out whether the catalogue would reject `commands`.
fn apply_to_copy(
    catalog: &Handle,
    caller: Caller,
    commands: Vec<Command>,
) -> Result<(), Rejection> {
    let mut copy = catalog.read(Catalog::clone);
    let next_index = *catalog.changes().borrow() + 1;

    for (index, command) in (next_index..).zip(commands) {
        if let Err(codec::Error::NeedsLevel { needed }) = codec::encode_at(copy.level(), &command) {
            return Err(Rejection::WrongState {
                what: "the cluster".to_owned(),
                state: format!(
                    "below format level {needed}, which this file requires; upgrade all nodes, then run `reelmesh cluster finalise`"
                ),
            });
        }
        let stamp = Stamp::new(index, catalog.now());
        copy.apply_by(stamp, caller.by(), command).reply?;
    }
    Ok(())
}

/// The settings that the online nodes read when they started.
pub fn started_with(catalog: &Handle, statuses: &watch::Receiver<Table>) -> StartedWith {
    let reports = Table::clone(&statuses.borrow());
    catalog.read(|catalog| {
        let nodes = catalog.permanent_members().filter_map(|node| {
            let report = reports.get(&node.id).filter(|it| is_online(it, now()))?;
            Some((node.name.clone(), report.started_with.clone()))
        });
        nodes.collect()
    })
}

impl Difference {
    /// Describes the change after it was applied.
    fn made(&self) -> String {
        let (key, now) = (&self.key, shared::text(&self.file));
        match &self.cluster {
            Some(_) if self.file.is_null() && key.starts_with(RULES) => {
                format!("{key} was deleted.")
            }
            Some(before) if self.file.is_null() => {
                format!("{key} is no longer set; it was {}.", shared::text(before))
            }
            Some(before) => format!("{key} is now {now}; it was {}.", shared::text(before)),
            None => format!("{key} was added: {now}."),
        }
    }

    /// Describes the change in a dry run.
    fn planned(&self) -> String {
        let (key, new) = (&self.key, shared::text(&self.file));
        match &self.cluster {
            Some(_) if self.file.is_null() && key.starts_with(RULES) => {
                format!("{key} would be deleted.")
            }
            Some(current) if self.file.is_null() => {
                format!(
                    "{key} would no longer be set; it is {}.",
                    shared::text(current)
                )
            }
            Some(current) => format!("{key} would be {new}; it is {}.", shared::text(current)),
            None => format!("{key} would be added: {new}."),
        }
    }

    fn standing(&self) -> String {
        let (key, file) = (&self.key, shared::text(&self.file));
        match &self.cluster {
            Some(cluster) => format!(
                "{key} is {file} in the file and {} in the cluster",
                shared::text(cluster)
            ),
            None => format!("{key} is in the file but not in the cluster"),
        }
    }
}

/// A warning about differences between `file` and the cluster's settings, with the fix.
pub fn warning(catalog: &Handle, file: &Shared) -> Option<String> {
    let found = catalog.read(|catalog| differences(catalog, file));
    if found.is_empty() {
        return None;
    }
    let mut named: Vec<String> = found
        .iter()
        .take(NAMED_MAX)
        .map(Difference::standing)
        .collect();
    if found.len() > NAMED_MAX {
        named.push(format!("and {} more", found.len() - NAMED_MAX));
    }
    Some(format!(
        "This node's configuration file differs from the cluster's settings: {}. Run `reelmesh apply FILE` to apply the file to the cluster, or replace the file if it is outdated.",
        named.join("; ")
    ))
}

#[cfg(test)]
mod tests {
    use node_base::config::Config;
    use protocol::id::NodeId;

    use super::*;

    const FILE: &str = r#"
        [[node]]
        name = "a"
        [[rule]]
        name = "Dailies"
        filter = { camera = "ARRI*", tags = ["Take 1", "good"], bits = 10, hdr = false, rate = 29.97 }
        [[rule]]
        name = "All"
        preset = "dnxhr-lb"
        past = true
    "#;

    fn read(text: &str) -> Config {
        let config: Config = toml::from_str(text).unwrap();
        config.check().unwrap();
        config
    }

    #[tokio::test]
    async fn the_rules_of_a_file_reach_the_cluster_once() {
        let catalog = Handle::in_memory(NodeId(1));
        let defaults = Config::default().shared();
        apply(&catalog, Caller::Node, &defaults).await.unwrap();
        let file = read(FILE).shared();
        let changes = apply(&catalog, Caller::Node, &file).await.unwrap();
        assert_eq!(changes.len(), 2, "{changes:?}");
        assert_eq!(apply(&catalog, Caller::Node, &file).await.unwrap(), [""; 0]);
        catalog.read(|catalog| {
            let rule = catalog.rule_called("dailies").unwrap();
            let filter: Vec<String> = rule
                .filter
                .iter()
                .map(|(name, value)| format!("{name}={value}"))
                .collect();
            let expected = "bits=10 camera=ARRI* hdr=false rate=29.97 tags=Take 1,good";
            assert_eq!(filter.join(" "), expected);
            assert!(rule.since.is_some());
        });
        let other = FILE.replace("ARRI*", "Sony*");
        let changes = apply(&catalog, Caller::Node, &read(&other).shared())
            .await
            .unwrap();
        assert!(changes[0].starts_with("rule.Dailies is now"), "{changes:?}");
    }

    #[tokio::test]
    async fn a_rule_that_cannot_work_is_refused_with_its_name() {
        let catalog = Handle::in_memory(NodeId(1));
        for (wrong, expected) in [
            ("filter = { lens = \"50 mm\" }", "lens"),
            ("project = \"Feature\"", "Feature"),
        ] {
            let text = format!("[[node]]\nname = \"a\"\n[[rule]]\nname = \"x\"\n{wrong}");
            let refused = apply(&catalog, Caller::Node, &read(&text).shared()).await;
            let refused = refused.unwrap_err().to_string();
            assert!(
                refused.contains("rule \"x\"") && refused.contains(expected),
                "{refused}"
            );
        }
    }

    #[tokio::test]
    async fn a_rejected_rule_keeps_the_settings_of_its_request_from_being_applied() {
        let catalog = Handle::in_memory(NodeId(1));
        let text = FILE.replace("dnxhr-lb", "unknown");
        let file = read(&format!("[render]\nlazy = \"in-place\"\n{text}")).shared();
        let before = catalog.read(of_cluster);
        for mode in [Mode::DryRun, Mode::Apply] {
            let refused = apply_with(&catalog, Caller::Node, &file, Vec::new(), mode).await;
            let error = refused.unwrap_err();
            assert!(matches!(error, Error::Catalog(_)), "{error:?}");
            assert!(error.changed_nothing());
            assert_eq!(catalog.read(of_cluster), before);
        }
    }

    #[tokio::test]
    async fn a_site_is_applied_and_removed() {
        let catalog = Handle::in_memory(NodeId(1));
        let limit = || catalog.read(|catalog| catalog.site("here")?.bytes_per_s);
        let file = read("[[site]]\nname = \"here\"\nbandwidth = \"8000kbit/s\"").shared();
        apply(&catalog, Caller::Node, &file).await.unwrap();
        assert_eq!((limit(), warning(&catalog, &file)), (Some(1_000_000), None));
        let changes = apply(&catalog, Caller::Node, &read("").shared()).await;
        let changes = changes.unwrap();
        assert!(
            changes[0].starts_with("site is no longer set; it was"),
            "{changes:?}"
        );
        assert_eq!(limit(), None);
    }

    #[tokio::test]
    async fn lazy_rendering_is_applied() {
        let catalog = Handle::in_memory(NodeId(1));
        let file = read("[render]\nlazy = \"in-place\"\n[[node]]\nname = \"a\"").shared();
        apply(&catalog, Caller::Node, &file).await.unwrap();
        assert_eq!(
            catalog.read(|c| c.settings().ladder.lazy),
            protocol::media::Lazy::InPlace
        );
    }
}
