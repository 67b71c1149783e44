//! `[ingest]`: how uploads are stored.

use serde::{Deserialize, Serialize};

use super::Error;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Ingest {
    /// Number of machines that must have a part of an upload before it is acknowledged.
    pub copies: u8,
}

impl Default for Ingest {
    fn default() -> Self {
        Self { copies: 1 }
    }
}

impl Ingest {
    pub(super) fn check(&self) -> Result<(), Error> {
        if !(1..=2).contains(&self.copies) {
            return Err(Error::invalid(
                "ingest.copies",
                format!("must be 1 or 2, not {}", self.copies),
            ));
        }
        Ok(())
    }
}
