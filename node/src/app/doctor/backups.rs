//! Checks the destinations of the scheduled backups, and the age of the newest one in each.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use node_base::authority::Identity;
use node_base::config::{self, Config};
use node_base::runtime::now;
use node_storage::archive::marker;
use node_storage::origin::check::{Outcome, existing_cluster};
use node_storage::origin::{Environment, Origin};
use protocol::time::Timestamp;

use super::{CheckResult, MOUNT_TIMEOUT, check_mount, existing_ancestor, ok, on_mount, warning};
use crate::backups::{self, archive, encryption};

const CHECK_NODE: &str = "start the node if it is stopped; otherwise check its warnings";

pub(super) async fn check(
    config: &Config,
    node: &config::Node,
    environment: Environment<'_>,
) -> Vec<CheckResult> {
    if !config.backup.is_enabled() {
        let seen = "scheduled backups are turned off".to_owned();
        return vec![(Outcome::Skipped, seen, None)];
    }

    let folder = node.data_dir.join(&config.backup.folder);
    let (own_config, own_node) = (config.clone(), node.clone());
    let mut results = vec![check_mount(&folder, move |_| in_folder(&own_config, &own_node)).await];
    let mut shares_disk = is_on_data_disk(&folder, node).await;

    for section in &config.archives {
        if !config.backup.archives.contains(&section.name) {
            continue;
        }

        shares_disk &= match section.folder() {
            Some(path) if section.is_on(node) => is_on_data_disk(path, node).await,
            _ => false,
        };
        if section.is_on(node) {
            let result = Box::pin(in_archive(config, node, section, environment)).await;
            results.push(result.unwrap_or_else(|error| {
                let seen = format!("cannot back up to the archive {}: {error}", section.name);
                (Outcome::Warning, seen, None)
            }));
        }
    }

    if shares_disk {
        results.push(warning(
            "all backups are on the same disk as the data folder, and would be lost with it",
            "add an archive on other storage to backup.archives, or move backup.folder to another disk; see docs/guides/recover-from-a-disaster.md",
        ));
    }
    results
}

fn in_folder(config: &Config, node: &config::Node) -> CheckResult {
    let (folder, stored) = match backups::list(config, node) {
        Ok(found) => found,
        Err(error) => return (Outcome::Warning, error.to_string(), None),
    };

    let folder = folder.display().to_string();
    match stored.iter().map(|backup| backup.at).max() {
        Some(at) => check_age(config, &folder, at),
        None => ok(format!("scheduled backups will be written to {folder}")),
    }
}

async fn in_archive(
    config: &Config,
    node: &config::Node,
    section: &config::Archive,
    environment: Environment<'_>,
) -> Result<CheckResult, backups::Error> {
    encryption::public_key(config)?;
    let store = Origin::for_archive(section, None, environment)?;
    let destination = format!("the archive {}", section.name);

    // The first start of the cluster writes the marker.
    if existing_cluster(&node.data_dir).is_none() {
        let found = tokio::time::timeout(MOUNT_TIMEOUT, marker::read(&store, &section.name))
            .await
            .map_err(|_| backups::Error::Unavailable)?;
        if matches!(found, Ok(None)) {
            return Ok(ok(format!(
                "scheduled backups will be written to {destination}"
            )));
        }
    }

    let all = tokio::time::timeout(MOUNT_TIMEOUT, archive::list(&store, &section.name))
        .await
        .map_err(|_| backups::Error::Unavailable)??;

    // A node without readable keys has written no backups.
    let identity = Identity::load(&node.data_dir.join("tls")).ok().flatten();
    let cluster = identity.map(|identity| identity.cluster());
    let newest = all
        .iter()
        .rfind(|backup| Some(backup.stored.cluster) == cluster);

    Ok(match newest {
        Some(newest) => check_age(config, &destination, newest.stored.at),
        None => warning(
            format!("{destination} has no backup of this cluster"),
            CHECK_NODE,
        ),
    })
}

fn check_age(config: &Config, destination: &str, at: Timestamp) -> CheckResult {
    let seen = format!("the newest backup in {destination} is from {at}");
    if now().since(at).as_millis() / 2 > config.backup.every.as_millis() {
        return warning(seen, CHECK_NODE);
    }
    ok(seen)
}

async fn is_on_data_disk(folder: &Path, node: &config::Node) -> bool {
    let data_dir = node.data_dir.clone();
    let is_same = on_mount(folder, move |path| device(path) == device(&data_dir)).await;

    // The data folder responds, so a folder that hangs is on another disk.
    is_same.unwrap_or(false)
}

fn device(path: &Path) -> Option<u64> {
    Some(fs::metadata(existing_ancestor(path)).ok()?.dev())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn backups_that_are_only_on_the_data_disk_get_a_warning() {
        let dir = tempfile::tempdir().unwrap();
        let mut config = Config::default();
        config.nodes[0].data_dir = dir.path().to_owned();

        let results = check(&config, &config.nodes[0], &|_| None).await;
        let (outcome, seen, _) = results.last().unwrap();
        assert_eq!(*outcome, Outcome::Warning);
        assert!(seen.contains("same disk"), "{seen}");
    }

    #[tokio::test]
    async fn an_archive_needs_no_marker_before_the_first_start() {
        let dir = tempfile::tempdir().unwrap();
        let nas = dir.path().join("nas");
        let file = dir.path().join("cluster.toml");
        let text = format!("[[archive]]\nname = 'nas'\nurl = '{}'\n", nas.display());
        fs::create_dir_all(&nas).unwrap();
        fs::write(&file, text).unwrap();

        let mut config = Config::load(Some(file.as_path())).unwrap();
        config.nodes[0].data_dir = dir.path().join("data");
        config.backup.archives = vec!["nas".to_owned()];
        config.backup.public_key = age::x25519::Identity::generate().to_public().to_string();

        let results = check(&config, &config.nodes[0], &|_| None).await;
        let (outcome, seen, _) = &results[1];
        assert_eq!(seen, "scheduled backups will be written to the archive nas");
        assert_eq!(*outcome, Outcome::Ok);
    }
}
