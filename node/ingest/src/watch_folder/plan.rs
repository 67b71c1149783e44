//! Applies the ingest plan and the `pattern` setting to the files of a watched folder.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use api_types::upload::ingest::{IngestAction, IngestOptions, IngestRole};
use ingest_plan::Mode;
use node_base::listing::stable_files::FileStamp;
use protocol::upload::card::{is_image, is_raw_footage};
use protocol::upload::{Destination, Intake};
use tracing::warn;

use super::Options;
use crate::selection::{self, Planned};

/// The plan for the last listing. A file whose path can't be stored may have no entry; `pattern`
/// then decides alone.
#[derive(Debug, Default)]
pub(super) struct Plan {
    digest: Option<u64>,
    /// The plan for each file if it is on no card.
    loose: BTreeMap<PathBuf, Planned>,
    /// The plan for each file if its top-level folder is a card.
    on_card: BTreeMap<PathBuf, Planned>,
}

impl Plan {
    /// Plans the listing `all`, unless it is unchanged.
    pub(super) fn update(&mut self, options: &Options, all: &BTreeMap<PathBuf, FileStamp>) {
        let sizes = all
            .iter()
            .filter_map(|(path, stamp)| Some((path.to_str()?, stamp.size_bytes)));
        let digest = Some(selection::digest(options.filter.detect, sizes.clone()));
        if self.digest == digest {
            return;
        }

        let mut folders: BTreeMap<&str, Vec<(&str, u64)>> = BTreeMap::new();
        for (path, size_bytes) in sizes {
            let card = path.split_once('/').filter(|_| options.cards);
            let (top, inside) = card.unwrap_or(("", path));
            folders.entry(top).or_default().push((inside, size_bytes));
        }

        *self = Self {
            digest,
            ..Self::default()
        };
        for (top, files) in folders {
            self.loose.extend(options.plan(top, &files, Mode::Scan));
            if !top.is_empty() {
                self.on_card
                    .extend(options.plan(top, &files, Mode::ScanCard));
            }
        }
    }

    /// Whether the file is imported even if it is on no card.
    pub(super) fn selects(&self, options: &Options, path: &Path, stamp: &FileStamp) -> bool {
        let is_match = options.pattern.is_match(path) || options.is_sequence_audio(path);
        match self.loose.get(path) {
            Some(file) if file.is_camera_file => false,
            Some(file) if !is_match => {
                options.follows_plan(path, file) && !self.is_backlog(options, path, stamp)
            }
            _ => is_match,
        }
    }

    /// Whether the file makes its top-level folder a card. Any new file does, if that `has_shots`.
    pub(super) fn makes_card(
        &self,
        options: &Options,
        path: &Path,
        stamp: &FileStamp,
        has_shots: bool,
    ) -> bool {
        let is_media = self
            .loose
            .get(path)
            .is_some_and(|file| file.role == IngestRole::Media);
        let is_new = !options.filter.backlog.is_old(stamp.arrived_ns());

        options.pattern.is_match(path)
            || (is_media && self.selects(options, path, stamp))
            || (is_new && (has_shots || options.takes_raw(path)))
    }

    /// Whether a file on no card stays out only because it was there before the upgrade.
    pub(super) fn is_backlog(&self, options: &Options, path: &Path, stamp: &FileStamp) -> bool {
        let backlog = &options.filter.backlog;
        if !backlog.is_old(stamp.arrived_ns())
            || options.pattern.is_match(path)
            || options.is_sequence_audio(path)
        {
            return false;
        }

        let file = self
            .loose
            .get(path)
            .filter(|file| options.follows_plan(path, file));
        let was_ignored = file.zip(path.to_str()).is_some_and(|(file, path)| {
            // Without `detect`, only the pattern selected video and audio files.
            let needed_pattern = file.role == IngestRole::Media && !is_image(path);
            (needed_pattern && !backlog.has_detect)
                || selection::was_ignored(backlog, path, file.role)
        });
        was_ignored || (options.cards && options.takes_raw(path))
    }

    pub(super) fn is_batched(&self, path: &Path) -> bool {
        self.on_card
            .get(path)
            .is_some_and(|file| file.action == IngestAction::Batch)
    }

    pub(super) fn intake(&self, path: &Path, is_on_card: bool) -> Option<Intake> {
        let files = if is_on_card {
            &self.on_card
        } else {
            &self.loose
        };
        files.get(path)?.intake.as_deref().cloned()
    }
}

impl Options {
    /// Plans the files of the top-level folder `top`, or of the watched folder if that is empty.
    fn plan(&self, top: &str, files: &[(&str, u64)], mode: Mode) -> Vec<(PathBuf, Planned)> {
        let name = if top.is_empty() { self.name() } else { top };
        let mut listing = selection::listing(name, files.iter().copied());
        listing.source_folder = Some(self.source_folder(Path::new(top)));
        let options = IngestOptions {
            detect: self.filter.detect,
            ..IngestOptions::default()
        };

        let planned = selection::plan(&listing, &options, mode).unwrap_or_else(|error| {
            warn!(folder = name, %error, "cannot plan the import of a watched folder, so only its pattern applies");
            Vec::new()
        });
        let paths = files.iter().map(|(path, _)| Path::new(top).join(path));
        paths.zip(planned).collect()
    }

    /// Whether the file is camera raw, which is imported only as part of a card.
    pub(super) fn takes_raw(&self, path: &Path) -> bool {
        !self.has_custom_pattern && path.to_str().is_some_and(is_raw_footage)
    }

    /// Whether the plan selects the file. A custom `pattern` alone selects video and audio files.
    fn follows_plan(&self, path: &Path, file: &Planned) -> bool {
        file.is_selected()
            && (!self.has_custom_pattern
                || file.role != IngestRole::Media
                || path.to_str().is_some_and(is_image))
    }

    /// The intake for an item from the relative path `folder` that is in no plan: a shot, or a file
    /// that was imported earlier. `None` if the path can't be stored.
    pub(super) fn intake_of(&self, folder: &Path) -> Option<Intake> {
        let path = match folder.to_str()? {
            "" => self.name().to_owned(),
            inside if self.cards => inside.to_owned(),
            inside => format!("{}/{inside}", self.name()),
        };
        let intake = Intake {
            source_folder: self.source_folder(folder),
            destination: Destination { into: None, path },
            detect: self.filter.detect,
            ..Intake::default()
        };
        intake.check().is_ok().then_some(intake)
    }

    /// The absolute path of the relative path `folder`.
    pub(super) fn source_folder(&self, folder: &Path) -> String {
        let whole = self.path.join(folder);
        whole.to_string_lossy().trim_end_matches('/').to_owned()
    }

    fn name(&self) -> &str {
        self.path
            .file_name()
            .and_then(OsStr::to_str)
            .unwrap_or("Watch folder")
    }
}
