//! `[cluster]`: the cluster's name and the number of copies of each original.

use serde::{Deserialize, Serialize};

use super::{Error, Span};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Cluster {
    /// Shown on the web page and in metrics.
    pub name: String,
    /// Number of machines that store each original, if there are enough.
    pub copies: u32,
    /// How long all nodes must run a new version before the cluster uses what older versions cannot
    /// read; zero: never by itself.
    pub raise_level_after: Span,
    /// Whether the cluster restarts its nodes one after another when their program was replaced.
    pub restart_after_upgrade: bool,
}

impl Default for Cluster {
    fn default() -> Self {
        Self {
            name: "reelmesh".to_owned(),
            copies: 2,
            raise_level_after: Span::from_millis(3_600_000),
            restart_after_upgrade: true,
        }
    }
}

impl Cluster {
    /// `None` if only a command raises the level.
    pub fn raise_level_after(&self) -> Option<protocol::time::Span> {
        Some(self.raise_level_after.into()).filter(|span| *span > protocol::time::Span::default())
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        if !(1..=16).contains(&self.copies) {
            return Err(Error::invalid(
                "cluster.copies",
                format!("{} is not between 1 and 16", self.copies),
            ));
        }
        Ok(())
    }
}
