//! Pure: the source, destination and detection that a file carries into the library.

use serde::{Deserialize, Serialize};

use super::Detect;
use super::card::{PATH_BYTES_MAX, check_path};
use crate::Record;
use crate::fields::{self, Fields};
use crate::id::FolderId;

/// Space for the fields of an [`Intake`], which must fit into an HTTP header.
const FIELDS_BYTES: usize = 2 << 10;

/// Where a file comes from, where it goes, and what is detected. Send it as the plan gives it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Intake {
    /// The client's folder with the file, absolute if possible; empty if it is unknown.
    #[serde(default)]
    pub source_folder: String,
    #[serde(default)]
    pub destination: Destination,
    pub detect: Detect,
    /// Whether a file from another card or source folder can be a duplicate too.
    #[serde(default)]
    pub ignores_source: bool,
    /// Whether the file is only stored, and is no item of the library.
    #[serde(default)]
    pub is_sidecar: bool,
    /// The fields of a new item. An item with other values is no duplicate.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(value_type = std::collections::BTreeMap<String, String>))]
    pub fields: Fields,
}

/// A folder of a project, which is created if it doesn't exist.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Destination {
    /// The folder at which `path` starts; by default, the project's top folder.
    pub into: Option<FolderId>,
    /// Folder names, separated by `/`. It can be empty.
    pub path: String,
}

/// Why an [`Intake`] is invalid, as a clause.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum IntakeError {
    #[error("the source folder must be one line of at most {PATH_BYTES_MAX} bytes")]
    Source,
    #[error("the destination must be a relative path of at most {PATH_BYTES_MAX} bytes")]
    Destination,
    #[error("an upload can carry at most {FIELDS_BYTES} bytes of fields; set them afterwards")]
    FieldsTooLarge,
    #[error(transparent)]
    Field(#[from] fields::Error),
}

impl Intake {
    /// Checks the paths and the fields.
    pub fn check(&self) -> Result<(), IntakeError> {
        let source = &self.source_folder;
        if source.len() > PATH_BYTES_MAX || source.contains(char::is_control) {
            return Err(IntakeError::Source);
        }

        let path = &self.destination.path;
        if !path.is_empty() && check_path(path).is_err() {
            return Err(IntakeError::Destination);
        }

        if self.fields.len() > fields::FIELDS_PER_VIDEO_MAX {
            return Err(fields::Error::Count.into());
        }
        let mut size_bytes = 0;
        for (name, value) in &self.fields {
            fields::check(name, value)?;
            size_bytes += name.len() + value.len();
        }
        if size_bytes > FIELDS_BYTES {
            return Err(IntakeError::FieldsTooLarge);
        }
        Ok(())
    }
}
