//! Asks the ingest plan which files of a watched folder or an external storage to import, and how.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use api_types::upload::ingest::{
    IngestAction, IngestFile, IngestListing, IngestOptions, IngestRole,
};
use ingest_plan::{Error, Mode, NoLibrary};
use node_base::listing::backlog::Backlog;
use protocol::upload::card::is_image;
use protocol::upload::{Detect, Intake};

/// The plan for one file.
#[derive(Debug, Clone)]
pub(crate) struct Planned {
    pub(crate) role: IngestRole,
    pub(crate) action: IngestAction,
    /// Whether it is a camera's proxy or thumbnail.
    pub(crate) is_camera_file: bool,
    pub(crate) intake: Option<Arc<Intake>>,
}

impl Planned {
    pub(crate) const fn is_selected(&self) -> bool {
        matches!(self.action, IngestAction::Send | IngestAction::Batch)
    }
}

/// Lists the folder `name` from the paths and sizes of its files.
pub(crate) fn listing<'a>(
    name: &str,
    files: impl Iterator<Item = (&'a str, u64)>,
) -> IngestListing {
    let files = files.map(|(path, size_bytes)| IngestFile {
        path: path.to_owned(),
        size_bytes,
        ..IngestFile::default()
    });
    IngestListing {
        name: Some(name.to_owned()),
        files: files.collect(),
        ..IngestListing::default()
    }
}

/// Plans each file of `listing`, in its order. The catalogue finds the duplicates when they arrive.
pub(crate) fn plan(
    listing: &IngestListing,
    options: &IngestOptions,
    mode: Mode,
) -> Result<Vec<Planned>, Error> {
    let plan = ingest_plan::plan(listing, options, mode, &NoLibrary)?;
    let intakes: Vec<Arc<Intake>> = plan.intakes.into_iter().map(Arc::new).collect();

    let files = plan.files.into_iter().map(|file| Planned {
        role: file.role,
        action: file.action,
        is_camera_file: file.reason.as_deref() == Some("camera_file"),
        intake: file.intake.and_then(|index| intakes.get(index).cloned()),
    });
    Ok(files.collect())
}

/// Whether a scan with the same settings ignored such a file before the upgrade.
pub(crate) fn was_ignored(backlog: &Backlog, path: &str, role: IngestRole) -> bool {
    match role {
        IngestRole::Subtitles => false,
        IngestRole::Media => is_image(path) && !backlog.has_stills,
        _ => !backlog.has_detect,
    }
}

/// Identifies the input of a plan, so that an unchanged folder isn't planned again.
pub(crate) fn digest<'a>(detect: Detect, files: impl Iterator<Item = (&'a str, u64)>) -> u64 {
    let mut hasher = DefaultHasher::new();
    detect.to_string().hash(&mut hasher);
    for file in files {
        file.hash(&mut hasher);
    }
    hasher.finish()
}
