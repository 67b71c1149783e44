//! `[backup]`: scheduled backups of the catalogue.

use std::fs;
use std::path::{Component, Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::{Archive, Config, Error, Node, Span, Store};

const EVERY_MIN: Span = Span::from_millis(10_000);
const EVERY_MAX: Span = Span::from_millis(366 * 86_400_000);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Backup {
    /// Folder for the backups. A relative path starts at the node's data folder.
    pub folder: PathBuf,
    /// Time between two backups; 0s: never.
    pub every: Span,
    /// Number of backups that each node keeps.
    pub keep: u32,
    /// Names of the archives that also get backups.
    pub archives: Vec<String>,
    /// The age recipient to which the backups in archives are encrypted.
    pub public_key: String,
}

impl Default for Backup {
    fn default() -> Self {
        Self {
            folder: PathBuf::from("backups"),
            every: Span::from_millis(86_400_000),
            keep: 7,
            archives: Vec::new(),
            public_key: String::new(),
        }
    }
}

impl Backup {
    pub const fn is_enabled(&self) -> bool {
        self.every.as_millis() > 0
    }

    pub(super) fn check(&self, archives: &[Archive]) -> Result<(), Error> {
        if self.folder.as_os_str().is_empty() {
            return Err(Error::invalid(
                "backup.folder",
                "must not be empty; to turn scheduled backups off, set backup.every = \"0s\"",
            ));
        }
        if self.is_enabled() && !(EVERY_MIN..=EVERY_MAX).contains(&self.every) {
            return Err(Error::invalid(
                "backup.every",
                "must be between \"10s\" and \"366d\", or \"0s\" to turn scheduled backups off",
            ));
        }
        if self.keep == 0 {
            return Err(Error::invalid(
                "backup.keep",
                "must be at least 1; to turn scheduled backups off, set backup.every = \"0s\"",
            ));
        }

        let needs_key = !self.archives.is_empty() || !self.public_key.is_empty();
        if needs_key && !self.public_key.starts_with("age1") {
            return Err(Error::invalid(
                "backup.public_key",
                "must be the public key that `reelmesh recovery-key create` prints, which starts with \"age1\"",
            ));
        }
        for name in &self.archives {
            if !archives.iter().any(|archive| archive.name == *name) {
                let problem = format!(
                    "no [[archive]] is named {name:?}; add its section, or remove the name"
                );
                return Err(Error::invalid("backup.archives", problem));
            }
        }
        Ok(())
    }

    /// Resolves the backup folder on the machine of `node`. Blocks on the disk.
    ///
    /// # Errors
    /// The folder is inside one whose files are published or imported. A backup contains the
    /// signing keys, so it must stay private.
    pub fn folder_on(config: &Config, node: &Node) -> Result<PathBuf, Error> {
        let folder = resolve(&node.data_dir.join(&config.backup.folder));
        let mut others = Vec::new();
        if let Ok(Store::Folder(origin)) = config.origin.store() {
            others.push(("the origin", node.data_dir.join(origin)));
        }
        // The folders of other nodes count too, because they can be network shares.
        let deliveries = config.delivery_folders.iter();
        others.extend(deliveries.map(|other| ("the delivery folder", other.path.clone())));
        let watches = config.watches.iter();
        others.extend(watches.map(|other| ("the watched folder", other.path.clone())));
        for (kind, other) in others {
            if folder.starts_with(resolve(&other)) {
                return Err(Error::invalid(
                    "backup.folder",
                    format!(
                        "{} is inside {kind} {}, but backups contain secret keys; choose a private folder",
                        folder.display(),
                        other.display()
                    ),
                ));
            }
        }
        Ok(folder)
    }
}

/// Makes `path` absolute and follows its symbolic links, even if its last parts don't exist yet.
fn resolve(path: &Path) -> PathBuf {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let mut resolved = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir {
            resolved.pop();
        } else {
            resolved.push(part);
            resolved = fs::canonicalize(&resolved).unwrap_or(resolved);
        }
    }
    resolved
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_values_are_refused_with_their_key() {
        let check = |text: &str| toml::from_str::<Backup>(text).unwrap().check(&[]);
        assert!(check("").is_ok() && check("every = \"0s\"").is_ok());
        for (text, key) in [
            ("folder = \"\"", "backup.folder"),
            ("every = \"9s\"", "backup.every"),
            ("every = \"367d\"", "backup.every"),
            ("keep = 0", "backup.keep"),
            ("archives = ['nas']", "backup.public_key"),
            ("public_key = 'AGE-SECRET-KEY-1'", "backup.public_key"),
            ("archives = ['nas']\npublic_key = 'age1'", "backup.archives"),
        ] {
            assert!(check(text).unwrap_err().to_string().starts_with(key));
        }
    }

    #[cfg(unix)]
    #[test]
    fn a_folder_inside_a_public_one_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().canonicalize().unwrap();
        fs::create_dir_all(root.join("data/origin")).unwrap();
        std::os::unix::fs::symlink(root.join("data/origin"), root.join("link")).unwrap();
        let text = format!(
            "[[node]]\nname = \"a\"\ndata_dir = \"{0}/data\"\n\
             [[watch]]\nnode = \"a\"\npath = \"{0}/in\"\n\
             [[deliver]]\nnode = \"a\"\npath = \"{0}/out\"",
            root.display()
        );
        let mut config: Config = toml::from_str(&text).unwrap();
        let mut folder_on = |folder: &str| {
            config.backup.folder = folder.into();
            Backup::folder_on(&config, &config.nodes[0]).map_err(|error| error.to_string())
        };
        assert_eq!(folder_on("backups"), Ok(root.join("data/backups")));
        assert_eq!(folder_on("origin-2"), Ok(root.join("data/origin-2")));
        for (folder, kind) in [
            ("origin", "the origin"),
            ("new/../origin/a/b", "the origin"),
            ("../link/backups", "the origin"),
            ("../in/backups", "the watched folder"),
            ("../out", "the delivery folder"),
        ] {
            assert!(folder_on(folder).unwrap_err().contains(kind), "{folder}");
        }
    }
}
