//! Checks the folder of the scheduled backups, and the age of the newest one.

use crate::backups;
use node_base::config::{self, Config};
use node_base::runtime::now;
use node_storage::origin::check::Outcome;

use super::{CheckResult, check_mount};

pub(super) async fn check(config: &Config, node: &config::Node) -> CheckResult {
    if !config.backup.is_enabled() {
        let seen = "scheduled backups are turned off".to_owned();
        return (Outcome::Skipped, seen, None);
    }
    let folder = node.data_dir.join(&config.backup.folder);
    let (config, node) = (config.clone(), node.clone());
    check_mount(&folder, move |_| newest(&config, &node)).await
}

fn newest(config: &Config, node: &config::Node) -> CheckResult {
    let (folder, stored) = match backups::list(config, node) {
        Ok(found) => found,
        Err(error) => return (Outcome::Warning, error.to_string(), None),
    };
    let folder = folder.display();
    let Some(at) = stored.iter().map(|backup| backup.at).max() else {
        let seen = format!("scheduled backups will be written to {folder}");
        return (Outcome::Ok, seen, None);
    };
    let seen = format!("the newest backup in {folder} is from {at}");
    if now().since(at).as_millis() / 2 > config.backup.every.as_millis() {
        let fix = "start the node if it is stopped; otherwise check its warnings".to_owned();
        return (Outcome::Warning, seen, Some(fix));
    }
    (Outcome::Ok, seen, None)
}
