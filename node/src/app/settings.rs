//! Applies changes of cluster-wide settings in this node's configuration file to the cluster when
//! the node starts.
//!
//! Each node has its own file, which may be outdated. So a node records the values on which its
//! file and the cluster last agreed. A value in the file that differs from this record was edited
//! there and is proposed once; any other difference was made in the cluster and is kept.
//! The sign-in policy only gets stricter this way, because a restored old file looks like an edit.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use catalog::Catalog;
use coordinator::raft::{self, Handle};
use node_base::config::shared::{self, DISABLE_PASSWORDS, REQUIRE_TOTP, RULES, Shared};
use node_base::config::{Config, Outline};
use node_base::runtime::try_blocking;
use node_cluster::file_guard;
use node_cluster::settings::{self, RECORD};
use protocol::id::ClusterId;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

/// Interval between reads of the file. An edit that was applied to the cluster must be recorded
/// before the file is edited again.
const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// Minimum time between two comparisons of the cluster's settings, however often it commits.
const COMPARE_PAUSE: Duration = Duration::from_millis(100);
/// Pause before another attempt if there is no leader.
const RETRY: Duration = Duration::from_secs(1);

/// The values on which this node's file and the cluster last agreed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Record {
    /// The cluster that this record belongs to; it is ignored in any other.
    cluster: ClusterId,
    agreed: Shared,
}

impl Record {
    fn load(data_dir: &Path, cluster: ClusterId) -> Option<Self> {
        let path = data_dir.join(RECORD);
        let bytes = match fs::read(&path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return None,
            Err(error) => {
                warn!(path = %path.display(), %error, "cannot read the record of applied settings");
                return None;
            }
        };
        let record: Self = serde_json::from_slice(&bytes)
            .inspect_err(
                |error| warn!(path = %path.display(), %error, "invalid record of applied settings"),
            )
            .ok()?;
        (record.cluster == cluster).then_some(record)
    }

    fn save(&self, data_dir: &Path) -> io::Result<()> {
        let bytes = serde_json::to_vec_pretty(self)?;
        durable::replace(&data_dir.join(RECORD), &bytes, 0o666)
    }

    /// Returns the settings that were edited in the file since it last agreed with the cluster.
    fn changed_in(&self, file: &Shared, cluster: &Shared) -> Shared {
        // A setting that did not exist in an older version had its default value.
        let default = Config::default().shared();
        let before = |key: &String| self.agreed.get(key).or_else(|| default.get(key));
        // A default changed by an upgrade is not an edit. It replaces the old default, but not a
        // value that was chosen in the cluster.
        let first = settings::of_cluster(&Catalog::default());
        let is_overruled = |key: &String, value: &Value| {
            before(key) == first.get(key)
                && default.get(key) == Some(value)
                && cluster.get(key) != first.get(key)
        };
        let changed = file
            .iter()
            .filter(|(key, value)| before(key) != Some(value) && !is_overruled(key, value));
        let changed = changed.map(|(key, value)| (key.clone(), value.clone()));
        changed
            .chain(settings::removed_rules(&self.agreed, file))
            .collect()
    }

    /// Records the values on which both agree. Returns whether the record changed.
    fn agree(&mut self, file: &Shared, cluster: &Shared) -> bool {
        let before = self.agreed.clone();
        let same = file
            .iter()
            .filter(|(key, value)| cluster.get(*key) == Some(value));
        // Forget the rules that were deleted from both the file and the cluster.
        self.agreed.retain(|key, _| {
            !key.starts_with(RULES) || file.contains_key(key) || cluster.contains_key(key)
        });
        self.agreed
            .extend(same.map(|(key, value)| (key.clone(), value.clone())));
        self.agreed != before
    }
}

/// Compares the file with the cluster's settings and applies edits.
#[derive(Debug)]
pub(super) struct Service {
    pub(super) catalog: Handle,
    pub(super) cluster: ClusterId,
    pub(super) data_dir: PathBuf,
    /// Settings with which the node was started.
    pub(super) config: Shared,
    /// The outline of the file with those settings.
    pub(super) outline: Outline,
    /// The keys that have their default only because that file omits them.
    pub(super) omitted: Vec<String>,
    /// The names of the other nodes in that file.
    pub(super) other_nodes: Vec<String>,
    /// Path of the file, which is read repeatedly; `None` if the node was started without one.
    pub(super) path: Option<PathBuf>,
    /// Current settings of the file, for `/readyz`.
    pub(super) file: watch::Sender<Option<Shared>>,
}

impl Service {
    pub(super) async fn run(self, shutdown: CancellationToken) {
        let work = async {
            let mut record = loop {
                match self.start().await {
                    Ok(record) => break record,
                    Err(error) => {
                        warn!(%error, "cannot compare the configuration file with the cluster's settings yet; retrying");
                        tokio::time::sleep(RETRY).await;
                    }
                }
            };
            loop {
                self.wait().await;
                self.poll(&mut record).await;
            }
        };
        shutdown.run_until_cancelled(work).await;
    }

    /// Returns when the file should be read again: regularly, and soon after the cluster's settings
    /// have changed, which is often because of an edit of the file.
    async fn wait(&self) {
        let before = self.catalog.read(settings::of_cluster);
        let mut commits = self.catalog.changes();
        let changed = async {
            while self.catalog.read(settings::of_cluster) == before {
                tokio::time::sleep(COMPARE_PAUSE).await;
                drop(tokio::time::timeout(RETRY, commits.changed()).await);
            }
        };
        drop(tokio::time::timeout(POLL_INTERVAL, changed).await);
    }

    /// Proposes the settings that were changed in the file since it last agreed with the cluster.
    async fn start(&self) -> Result<Record, raft::Error> {
        // The leader and the cluster's settings are only known after a linearisable read.
        self.catalog.linearize().await?;
        let known = Record::load(&self.data_dir, self.cluster);
        let mut changed = match &known {
            Some(record) => {
                record.changed_in(&self.config, &self.catalog.read(settings::of_cluster))
            }
            // The first node sets the cluster's settings; a node that joins accepts them.
            None if self.catalog.is_leader() => self.config.clone(),
            None => Shared::new(),
        };
        if let Err(error) = self.check_file()
            && self.remove_edits(&mut changed)
        {
            if self.path.is_some() {
                warn!(%error, "kept the cluster's settings instead of applying this node's configuration file");
            } else {
                info!("kept the cluster's settings, because this node has no configuration file");
            }
        }
        for key in self.remove_weaker(&mut changed) {
            warn!(
                key,
                "kept the cluster's stricter sign-in setting; run `reelmesh apply FILE` to relax it"
            );
        }
        for key in &self.omitted {
            let only = std::slice::from_ref(key);
            let check = |all: &Catalog| file_guard::check_omitted(all, &changed, only);
            if let Err(error) = self.catalog.read(check) {
                warn!(%error, "kept the cluster's stricter setting");
                changed.remove(key);
            }
        }
        match settings::apply(
            &self.catalog,
            catalog::access::caller::Caller::Node,
            &changed,
        )
        .await
        {
            Ok(sentences) => {
                for sentence in &sentences {
                    info!("applied from the configuration file: {sentence}");
                }
            }
            Err(settings::Error::Catalog(raft::Error::Rejected(rejection))) => {
                warn!(%rejection, "the cluster rejected the settings in this node's configuration file");
            }
            Err(settings::Error::Catalog(error)) => return Err(error),
            Err(settings::Error::File(error)) => {
                warn!(%error, "the settings in this node's configuration file conflict with the cluster's");
            }
        }
        let mut record = known.unwrap_or_else(|| {
            // A rejected setting isn't agreed, so the next start proposes it again.
            let mut agreed = self.config.clone();
            agreed.retain(|key, _| !changed.contains_key(key));
            Record {
                cluster: self.cluster,
                agreed,
            }
        });
        self.reconcile(&mut record, &self.config);
        self.keep(&record);
        Ok(record)
    }

    /// A file with `[[node]]` sections always lists this node, which takes its name from there. So
    /// only its other nodes can show that it is another cluster's.
    fn check_file(&self) -> Result<(), file_guard::Error> {
        let me = self.catalog.node();
        let mut members = self.catalog.read(file_guard::member_names);
        if self.outline == Outline::WithNodes {
            let own = self.catalog.read(|all| Some(all.node(me)?.name.clone()));
            members.retain(|name| !self.other_nodes.is_empty() && Some(name) != own.as_ref());
        }

        let listed: Vec<&str> = self.other_nodes.iter().map(String::as_str).collect();
        file_guard::check(self.outline, &listed, &members)
    }

    /// Keeps only this version's defaults for settings that were never chosen, which a node without
    /// a file needs too. Returns whether it removed a value that differs from the cluster's.
    fn remove_edits(&self, changes: &mut Shared) -> bool {
        let cluster = self.catalog.read(settings::of_cluster);
        let first = settings::of_cluster(&Catalog::default());
        let default = Config::default().shared();

        changes.retain(|key, value| cluster.get(key) != Some(value));
        let count = changes.len();
        changes.retain(|key, value| {
            default.get(key) == Some(value) && cluster.get(key) == first.get(key)
        });
        changes.len() < count
    }

    /// Removes the settings that would relax the cluster's sign-in policy, and returns their keys.
    fn remove_weaker(&self, changes: &mut Shared) -> Vec<&'static str> {
        let file = shared::sign_in_policy(changes);
        let strict = file.stricter(self.catalog.read(|catalog| catalog.settings().sign_in));
        let mut removed = Vec::new();
        for (key, is_weaker) in [
            (REQUIRE_TOTP, file.require_totp != strict.require_totp),
            (
                DISABLE_PASSWORDS,
                file.disable_passwords != strict.disable_passwords,
            ),
        ] {
            if is_weaker && changes.remove(key).is_some() {
                removed.push(key);
            }
        }
        removed
    }

    async fn poll(&self, record: &mut Record) {
        let Some(path) = self.path.clone() else {
            return;
        };
        let read = try_blocking(move || Config::load(Some(&path)));
        // The file is missing or incomplete: read it again at the next check.
        let Ok(Ok(mut config)) = read.await else {
            return;
        };
        super::defaults::keep_open(&mut config, &self.catalog);
        // An empty file is never applied, so it differs from nothing.
        if config.outline == Outline::Empty {
            return;
        }
        let file = config.shared();
        if self.reconcile(record, &file) {
            self.keep(record);
        }
        self.file.send_if_modified(|current| {
            let is_new = current.as_ref() != Some(&file);
            *current = Some(file);
            is_new
        });
    }

    fn reconcile(&self, record: &mut Record, file: &Shared) -> bool {
        record.agree(file, &self.catalog.read(settings::of_cluster))
    }

    fn keep(&self, record: &Record) {
        if let Err(error) = record.save(&self.data_dir) {
            warn!(%error, "cannot save the record of applied settings");
        }
    }
}

#[cfg(test)]
mod tests {
    use node_base::config::shared::KEYS;
    use protocol::id::NodeId;
    use protocol::time::Timestamp;
    use serde_json::json;
    use tempfile::TempDir;

    use super::*;

    fn cluster() -> ClusterId {
        ClusterId::derived(Timestamp::default(), 1, 0)
    }

    /// A machine with its configuration file. All machines share one catalogue.
    struct Machine {
        dir: TempDir,
        catalog: Handle,
    }

    impl Machine {
        fn new(catalog: &Handle) -> Self {
            let dir = TempDir::new().unwrap();
            let machine = Self {
                dir,
                catalog: catalog.clone(),
            };
            machine.write(DEFAULTS);
            // Start with the record that a node has after joining: the defaults.
            let record = Record {
                cluster: cluster(),
                agreed: Config::default().shared(),
            };
            record.save(machine.dir.path()).unwrap();
            machine
        }

        fn write(&self, text: &str) {
            fs::write(self.dir.path().join("cluster.toml"), text).unwrap();
        }

        fn service(&self) -> Service {
            let path = self.dir.path().join("cluster.toml");
            let loaded = Config::load(Some(&path)).unwrap();
            let config = loaded.shared();
            Service {
                catalog: self.catalog.clone(),
                cluster: cluster(),
                data_dir: self.dir.path().to_owned(),
                file: watch::channel(Some(config.clone())).0,
                outline: loaded.outline,
                omitted: loaded.omitted,
                config,
                other_nodes: Vec::new(),
                path: Some(path),
            }
        }

        async fn restart(&self) {
            self.service().start().await.unwrap();
        }

        /// Runs the node for a short time.
        async fn poll(&self) {
            let mut record = Record::load(self.dir.path(), cluster()).unwrap();
            self.service().poll(&mut record).await;
        }
    }

    const PRIVATE: &str = "[delivery]\nprivate = true";
    const DEFAULTS: &str = "[delivery]\nprivate = false";

    fn is_private(catalog: &Handle) -> bool {
        catalog.read(|catalog| catalog.settings().delivery_private)
    }

    #[tokio::test]
    async fn a_rolling_restart_applies_a_setting_and_an_old_file_does_not_revert_it() {
        let catalog = Handle::in_memory(NodeId(1));
        let machines = [Machine::new(&catalog), Machine::new(&catalog)];
        machines[0].write(PRIVATE);
        machines[0].restart().await;
        assert!(is_private(&catalog));
        // The second machine has the old file.
        for _ in 0..2 {
            machines[1].restart().await;
            assert!(is_private(&catalog));
        }
        machines[0].restart().await;
        machines[1].write("[render]\naudio_kbps = 96\n[delivery]\nprivate = true");
        machines[1].restart().await;
        let settings = catalog.read(|catalog| catalog.settings().clone());
        assert_eq!(settings.ladder.audio_kbps, 96);
        assert!(settings.delivery_private);
        machines[0].restart().await;
        assert_eq!(catalog.read(|catalog| catalog.settings().clone()), settings);
    }

    #[tokio::test]
    async fn a_restart_with_an_empty_file_keeps_the_settings_and_rules() {
        let catalog = Handle::in_memory(NodeId(1));
        let machine = Machine::new(&catalog);
        machine.write(&format!("{PRIVATE}\n[[rule]]\nname = \"Dailies\""));
        machine.restart().await;

        machine.write("");
        machine.restart().await;
        // A node that was restored from a backup has no record.
        fs::remove_file(machine.dir.path().join(RECORD)).unwrap();
        machine.restart().await;

        assert!(is_private(&catalog));
        assert_eq!(catalog.read(|catalog| catalog.rules().count()), 1);
    }

    #[tokio::test]
    async fn a_restart_loosens_only_the_keys_that_the_file_sets() {
        let catalog = Handle::in_memory(NodeId(1));
        let machine = Machine::new(&catalog);
        machine.write(&format!("{PRIVATE}\n[limits]\ntrash = \"365d\""));
        machine.restart().await;
        let trash = || catalog.read(|catalog| catalog.settings().trash_kept_for);
        let year = trash();

        machine.write(DEFAULTS);
        machine.restart().await;
        assert!(year.is_some() && trash() == year);
        assert!(!is_private(&catalog));
    }

    #[tokio::test]
    async fn no_restart_relaxes_the_sign_in_policy() {
        let catalog = Handle::in_memory(NodeId(1));
        let machine = Machine::new(&catalog);
        machine.write("[auth]\nrequire_totp = \"all\"");
        machine.restart().await;

        for old in [DEFAULTS, "[auth]\nrequire_totp = \"administrators\""] {
            machine.write(old);
            machine.restart().await;
            // A node that was restored from a backup has no record.
            fs::remove_file(machine.dir.path().join(RECORD)).unwrap();
            machine.restart().await;
            assert_eq!(catalog.read(settings::of_cluster)[REQUIRE_TOTP], "all");
        }
    }

    #[tokio::test]
    async fn a_new_default_replaces_the_old_one_but_no_ladder_that_was_chosen() {
        let heights_after_upgrade = async |chosen: Option<Value>| {
            let catalog = Handle::in_memory(NodeId(1));
            let machine = Machine::new(&catalog);
            let record = Record {
                cluster: cluster(),
                agreed: catalog.read(settings::of_cluster),
            };
            record.save(machine.dir.path()).unwrap();
            let change = chosen.map(|ladder| ("render.ladder".to_owned(), ladder));
            let change: Shared = change.into_iter().collect();
            settings::apply(&catalog, catalog::access::caller::Caller::Node, &change)
                .await
                .unwrap();
            machine.write("");
            machine.restart().await;
            let rungs = catalog.read(|catalog| catalog.settings().ladder.rungs.clone());
            rungs.iter().map(|rung| rung.height).collect::<Vec<_>>()
        };
        assert_eq!(heights_after_upgrade(None).await, [1080, 720, 480, 360]);
        let chosen = json!([{ "height": 540, "video_kbps": 2000 }]);
        assert_eq!(heights_after_upgrade(Some(chosen)).await, [540]);
    }

    #[tokio::test]
    async fn what_the_first_start_could_not_apply_is_proposed_again() {
        let catalog = Handle::in_memory(NodeId(1));
        let machine = Machine::new(&catalog);
        fs::remove_file(machine.dir.path().join(RECORD)).unwrap();
        let valid = "[[rule]]\nname = \"Dailies\"\n";
        let invalid = "[[rule]]\nname = \"Other\"\nproject = \"Missing\"";
        let rules = || catalog.read(|catalog| catalog.rules().count());

        machine.write(&format!("{valid}{invalid}"));
        machine.restart().await;
        assert_eq!(rules(), 0);

        machine.write(valid);
        machine.restart().await;
        assert_eq!(rules(), 1);
    }

    #[tokio::test]
    async fn the_next_edit_can_revert_an_applied_setting() {
        let catalog = Handle::in_memory(NodeId(1));
        let machine = Machine::new(&catalog);
        machine.write(PRIVATE);
        let change = Shared::from([("delivery.private".to_owned(), json!(true))]);
        settings::apply(&catalog, catalog::access::caller::Caller::Node, &change)
            .await
            .unwrap();
        machine.poll().await;
        machine.write(DEFAULTS);
        machine.restart().await;
        assert!(!is_private(&catalog));
    }

    #[tokio::test]
    async fn a_rule_that_is_deleted_in_the_file_is_deleted_in_the_cluster() {
        let catalog = Handle::in_memory(NodeId(1));
        let machines = [Machine::new(&catalog), Machine::new(&catalog)];
        machines[0].write("[[rule]]\nname = \"Dailies\"");
        machines[0].restart().await;
        // The second machine's file never had the rule, so its restart must not delete it.
        machines[1].restart().await;
        let rules = || catalog.read(|catalog| catalog.rules().count());
        assert_eq!(rules(), 1);
        machines[0].write(DEFAULTS);
        machines[0].restart().await;
        assert_eq!(rules(), 0);
        machines[0].restart().await;
    }

    #[tokio::test]
    async fn apply_deletes_only_the_rules_that_were_removed_from_the_file() {
        let catalog = Handle::in_memory(NodeId(1));
        let (machine, other) = (Machine::new(&catalog), Machine::new(&catalog));
        other.write("[[rule]]\nname = \"Other\"");
        other.restart().await;
        machine.write("[[rule]]\nname = \"Dailies\"\n[[rule]]\nname = \"sync\"");
        machine.restart().await;
        machine.write("[[rule]]\nname = \"Sync\"");
        let partial = Shared::from([("delivery.private".to_owned(), json!(false))]);
        for (file, expected) in [
            (partial, vec!["dailies", "other", "sync"]),
            (machine.service().config, vec!["other", "sync"]),
        ] {
            let file = settings::with_removed_rules(machine.dir.path(), &file).await;
            let caller = catalog::access::caller::Caller::Node;
            settings::apply(&catalog, caller, &file).await.unwrap();
            let mut names: Vec<String> = catalog.read(|catalog| {
                let rules = catalog.rules();
                rules.map(|rule| rule.name.to_lowercase()).collect()
            });
            names.sort();
            assert_eq!(names, expected);
        }
    }

    #[test]
    fn no_service_takes_a_cluster_wide_setting_from_the_file() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/app/start");
        for entry in fs::read_dir(folder).unwrap() {
            let source = fs::read_to_string(entry.unwrap().path()).unwrap();
            // The file's ladder sizes the GPUs only until the job runner has read the catalogue.
            for key in KEYS.iter().filter(|key| **key != "render.ladder") {
                assert!(!source.contains(&format!("config.{key}")), "{key}");
            }
        }
    }

    #[tokio::test]
    async fn the_first_node_sets_the_settings_of_the_cluster() {
        let catalog = Handle::in_memory(NodeId(1));
        let machine = Machine::new(&catalog);
        fs::remove_file(machine.dir.path().join(RECORD)).unwrap();
        machine.write(PRIVATE);
        machine.restart().await;
        assert!(is_private(&catalog));
    }
}
