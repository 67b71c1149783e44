//! `[cluster]`: the cluster's name and the number of copies of each original.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::{Error, Span};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Cluster {
    /// Shown in the web UI and in metrics.
    pub name: String,
    /// Number of machines that store each original, if there are enough.
    pub copies: u32,
    /// Number of archives that must have an original before the nodes' copies are removed.
    /// `None` means the number of copies of its project.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub archive_copies: Option<u32>,
    /// How long all nodes must run a new version before the format level is raised, after which
    /// older versions cannot read the data. Zero: never raise it automatically.
    pub raise_level_after: Span,
    /// Whether the cluster does a rolling restart after the binary has been replaced.
    pub restart_after_upgrade: bool,
    /// File with the join secret for this machine's role.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub join_secret_file: Option<PathBuf>,
}

impl Default for Cluster {
    fn default() -> Self {
        Self {
            name: "reelmesh".to_owned(),
            copies: 2,
            archive_copies: None,
            raise_level_after: Span::from_millis(86_400_000),
            restart_after_upgrade: true,
            join_secret_file: None,
        }
    }
}

impl Cluster {
    /// `None` if the format level is only raised manually.
    pub fn raise_level_after(&self) -> Option<protocol::time::Span> {
        Some(self.raise_level_after.into()).filter(|span| *span > protocol::time::Span::default())
    }

    /// The file with this machine's join secret. The environment overrides the setting.
    pub fn join_secret_path(&self) -> Option<PathBuf> {
        std::env::var_os("REELMESH_JOIN_SECRET_FILE")
            .filter(|path| !path.is_empty())
            .map(PathBuf::from)
            .or_else(|| self.join_secret_file.clone())
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        for (key, copies) in [
            ("cluster.copies", self.copies),
            ("cluster.archive_copies", self.archive_copies.unwrap_or(1)),
        ] {
            if !(1..=16).contains(&copies) {
                let problem = format!("{copies} is not between 1 and 16");
                return Err(Error::invalid(key, problem));
            }
        }
        Ok(())
    }
}
