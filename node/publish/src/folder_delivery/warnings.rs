//! Tracks delivery problems, with one warning per cause until it is resolved.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use node_base::delivery_journal::FOLDER;
use tokio::sync::watch;
use tracing::{info, warn};

use super::Error;

/// The cause of a problem, which affects the whole folder or some of its files.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cause {
    Folder,
    Project,
    Full,
    InTheWay,
    Origin,
    Original,
    Disk,
}

#[derive(Debug)]
struct Problem {
    why: String,
    /// Paths of the affected files, without extension. Empty if the whole folder is affected.
    files: BTreeSet<String>,
}

/// The current problems of one delivery folder.
#[derive(Debug)]
pub(super) struct Problems {
    folder: String,
    standing: BTreeMap<Cause, Problem>,
    /// The warning about [`super::kept`] files.
    kept: Option<String>,
    warnings: watch::Sender<Vec<String>>,
}

impl Cause {
    /// Whether the cause affects the whole folder.
    const fn is_whole(self) -> bool {
        matches!(self, Self::Folder | Self::Project)
    }

    /// Returns the cause of `error`, or `None` if it is transient.
    pub(super) const fn of(error: &Error) -> Option<Self> {
        Some(match error {
            Error::Busy => return None,
            Error::Full => Self::Full,
            Error::InTheWay => Self::InTheWay,
            Error::Origin(_) | Error::Damaged => Self::Origin,
            Error::Original(_) => Self::Original,
            Error::Unreliable | Error::Io(_) => Self::Disk,
        })
    }
}

impl Problems {
    pub(super) fn new(folder: &Path) -> (Self, watch::Receiver<Vec<String>>) {
        let (warnings, receiver) = watch::channel(Vec::new());
        let troubles = Self {
            folder: folder.display().to_string(),
            standing: BTreeMap::new(),
            kept: None,
            warnings,
        };
        (troubles, receiver)
    }

    /// The channel of the warnings, for a task that runs while a step is blocked.
    pub(super) fn sender(&self) -> watch::Sender<Vec<String>> {
        self.warnings.clone()
    }

    /// Reports a problem with the file at `place`, or with the whole folder if `place` is `None`.
    pub(super) fn report(&mut self, cause: Cause, why: String, stem: Option<&str>) {
        if stem.is_none() {
            health::report_error(&self.task(), anyhow::anyhow!("{why}"));
        }

        let is_new = !self.standing.contains_key(&cause);
        let trouble = self.standing.entry(cause).or_insert_with(|| Problem {
            why: String::new(),
            files: BTreeSet::new(),
        });
        trouble.why = why;
        let is_new_file = stem.is_some_and(|stem| trouble.files.insert(stem.to_owned()));
        if is_new {
            warn!("{}", sentence(&self.folder, trouble));
        } else if is_new_file {
            info!(
                folder = self.folder,
                place = stem,
                why = trouble.why,
                "cannot deliver another file"
            );
        }
        self.publish();
    }

    /// Clears a problem that affected the whole folder.
    pub(super) fn end(&mut self, cause: Cause) {
        if self.standing.remove(&cause).is_some() {
            info!(folder = self.folder, "delivery resumed");
            health::report(&self.task(), anyhow::Ok(()));
            self.publish();
        }
    }

    /// Sets the number of restricted files that the file `list` keeps in the folder.
    pub(super) fn set_kept(&mut self, count: usize, list: &str) {
        let folder = &self.folder;
        let kept = (count > 0).then(|| {
            format!(
                "Files of restricted projects that were delivered to {folder} before an upgrade: {count}. {folder}/{FOLDER}/{list} lists them; empty that file to remove them."
            )
        });
        if let Some(warning) = kept.as_ref().filter(|_| self.kept.is_none()) {
            warn!("{warning}");
        }
        self.kept = kept;
        self.publish();
    }

    fn task(&self) -> String {
        format!("delivery to {}", self.folder)
    }

    /// Clears the problem with the file at `stem`.
    pub(super) fn done(&mut self, stem: &str) {
        let mut standing = self.standing.values_mut();
        if standing.any(|trouble| trouble.files.remove(stem)) {
            self.retain(|_| true);
        }
    }

    /// Keeps only the files for which `is_open` is true. The others were delivered or deleted.
    pub(super) fn retain(&mut self, is_open: impl Fn(&str) -> bool) {
        let before = self.standing.len();
        self.standing.retain(|cause, trouble| {
            trouble.files.retain(|stem| is_open(stem));
            cause.is_whole() || !trouble.files.is_empty()
        });
        if self.standing.len() < before {
            info!(
                folder = self.folder,
                "an earlier delivery problem is resolved"
            );
        }
        self.publish();
    }

    fn publish(&self) {
        let standing = self.standing.values();
        let sentences: Vec<String> = standing
            .map(|trouble| sentence(&self.folder, trouble))
            .chain(self.kept.clone())
            .collect();
        self.warnings.send_if_modified(|warnings| {
            let is_changed = *warnings != sentences;
            *warnings = sentences;
            is_changed
        });
    }
}

fn sentence(folder: &str, Problem { why, files }: &Problem) -> String {
    match (files.first(), files.len()) {
        (None, _) => format!("Files can't be delivered to {folder}: {why}."),
        (Some(file), 1) => format!("{file} can't be delivered to {folder}: {why}."),
        (Some(file), count) => {
            format!("{count} files, including {file}, can't be delivered to {folder}: {why}.")
        }
    }
}
