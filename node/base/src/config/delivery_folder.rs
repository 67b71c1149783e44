//! `[[deliver]]`: folders into which finished files are written, beside their originals.

use std::collections::BTreeSet;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::{Error, Node, Role};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeliveryFolder {
    /// Site whose machines have this folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    /// Name of the machine with this folder, instead of a site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    pub path: PathBuf,
    /// Name of the project whose videos are delivered. Default: all projects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<String>,
    /// Only deliver edit proxies with this preset. Default: the newest proxy of each video.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preset: Option<String>,
    #[serde(default = "FileKind::all")]
    pub files: BTreeSet<FileKind>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name_conflicts: Option<NameConflicts>,
}

/// Where a proxy goes if another one already has its path.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NameConflicts {
    /// `C0001-3fa9c2d1.mov`
    Suffix,
    /// `C0001-3fa9c2d1/C0001.mov`, which keeps the name that NLEs relink by.
    #[default]
    Folder,
}

/// Files that can be delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FileKind {
    Proxies,
    Subclips,
    #[serde(rename = "hash-lists")]
    ChecksumFiles,
}

impl FileKind {
    fn all() -> BTreeSet<Self> {
        [Self::Proxies, Self::Subclips, Self::ChecksumFiles].into()
    }
}

impl DeliveryFolder {
    /// Whether `node` delivers into this folder. A site's workers do not, because they have no
    /// originals and may be laptops that leave the site.
    pub fn is_on(&self, node: &Node) -> bool {
        match &self.site {
            Some(site) => node.site == *site && node.role != Role::Worker,
            None => self.node.as_ref() == Some(&node.name),
        }
    }

    pub(super) fn check(&self, nodes: &[Node]) -> Result<(), Error> {
        if self.site.is_some() == self.node.is_some() {
            return Err(Error::invalid(
                "deliver.site",
                "set either `site` or `node`, to specify which nodes have this folder mounted",
            ));
        }
        if !nodes.iter().any(|node| self.is_on(node)) {
            return Err(match &self.site {
                Some(site) => Error::invalid(
                    "deliver.site",
                    format!(
                        "site {site:?} has no node that can deliver files; it needs a voter or a learner"
                    ),
                ),
                None => Error::invalid(
                    "deliver.node",
                    format!(
                        "there is no node {:?} in this file",
                        self.node.as_deref().unwrap_or_default()
                    ),
                ),
            });
        }
        if !self.path.has_root() || self.path.parent().is_none() {
            return Err(Error::invalid(
                "deliver.path",
                format!(
                    "{} is not a valid folder; use an absolute path, such as /mnt/san/dailies",
                    self.path.display()
                ),
            ));
        }
        if self.files.is_empty() {
            return Err(Error::invalid(
                "deliver.files",
                "the list is empty; add \"proxies\", \"subclips\" or \"hash-lists\", or omit the key to deliver all three",
            ));
        }
        Ok(())
    }
}

/// Checks that no machine has two deliveries into one folder, which would remove each other's files.
pub(super) fn check_apart(folders: &[DeliveryFolder], nodes: &[Node]) -> Result<(), Error> {
    for (number, folder) in folders.iter().enumerate() {
        let same = folders[..number].iter().find(|other| {
            let is_shared = |node: &Node| folder.is_on(node) && other.is_on(node);
            other.path == folder.path && nodes.iter().any(is_shared)
        });
        if same.is_some() {
            return Err(Error::invalid(
                "deliver.path",
                format!(
                    "two [[deliver]] sections write to {} on the same node; give each its own subfolder",
                    folder.path.display()
                ),
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::config::Config;

    fn checked(sections: &str) -> Result<Config, String> {
        let text = format!("[[node]]\nname = \"a\"\nsite = \"london\"\n{sections}");
        let config: Config = toml::from_str(&text).map_err(|error| error.to_string())?;
        config.check().map_err(|error| error.to_string())?;
        Ok(config)
    }

    #[test]
    fn a_folder_belongs_to_a_site_or_a_node() {
        let config = checked("[[deliver]]\nsite = \"london\"\npath = \"/san\"").unwrap();
        assert_eq!(config.delivery_folders[0].files.len(), 3);
        let refused = |section: &str, key: &str| {
            let error = checked(&format!("[[deliver]]\n{section}")).unwrap_err();
            assert!(error.contains(key), "{section}: {error}");
        };
        refused("path = \"/san\"", "deliver.site");
        refused(
            "site = \"london\"\nnode = \"a\"\npath = \"/san\"",
            "deliver.site",
        );
        refused("site = \"paris\"\npath = \"/san\"", "deliver.site");
        refused("node = \"b\"\npath = \"/san\"", "deliver.node");
        refused("node = \"a\"\npath = \"san\"", "deliver.path");
        refused("node = \"a\"\npath = \"/\"", "deliver.path");
        refused("node = \"a\"\npath = \"/san\"\nfiles = []", "deliver.files");
        refused(
            "node = \"a\"\npath = \"/san\"\nfiles = [\"films\"]",
            "films",
        );
        let twice =
            "node = \"a\"\npath = \"/san\"\n[[deliver]]\nsite = \"london\"\npath = \"/san/\"";
        refused(twice, "subfolder");
    }
}
