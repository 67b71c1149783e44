//! Lists the folders, patterns and files on the command line, so that a node can plan their upload.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use api_types::upload::ingest::{IngestFile, IngestListing};
use node_base::checksum_files::{ChecksumFiles, Findings};
use node_base::listing::skipped::Reason;
use node_base::listing::stable_files::FileStamp;
use node_base::listing::{finished, stamp};
use node_base::platform::slash_path;
use node_base::runtime::blocking;
use protocol::sequence::name::{Arrival, Pattern, group};
use protocol::sequence::set::FrameSet;
use protocol::upload::Detect;
use protocol::upload::card::{self, check_path};

use super::choices::Choices;
use super::sequence::find::{self, Shot, folder_name};
use crate::{Error, Kind};

/// How the user selected the files of a listing.
#[derive(Debug)]
pub(super) enum Scope {
    Folder,
    /// Files of one folder that were named one by one.
    Files,
    /// One sequence, with the frame lists that selected its frames.
    Pattern(Pattern, Vec<FrameSet>),
}

/// The files of one plan.
#[derive(Debug)]
pub(super) struct Listed {
    /// As the user wrote it, so it can be empty for the working directory.
    pub(super) root: PathBuf,
    pub(super) scope: Scope,
    pub(super) listing: IngestListing,
    /// Where each file of the listing is on this machine.
    pub(super) paths: Vec<PathBuf>,
    /// The entries that aren't listed, relative to `root`.
    pub(super) skipped: BTreeMap<PathBuf, Reason>,
    /// Like `skipped`, for the entries that operating systems create.
    pub(super) system_files: Vec<PathBuf>,
    pub(super) checksums: ChecksumFiles,
    pub(super) findings: Findings,
}

impl Listed {
    pub(super) const fn is_folder(&self) -> bool {
        matches!(self.scope, Scope::Folder)
    }

    fn new(root: &Path, scope: Scope) -> Self {
        Self {
            root: root.to_owned(),
            scope,
            listing: IngestListing {
                source_folder: Some(folder_name(root)),
                ..IngestListing::default()
            },
            paths: Vec::new(),
            skipped: BTreeMap::new(),
            system_files: Vec::new(),
            checksums: ChecksumFiles::default(),
            findings: Findings::default(),
        }
    }

    fn add(&mut self, path: PathBuf, listed_path: String, stamp: Option<&FileStamp>) {
        self.paths.push(path);
        self.listing.files.push(IngestFile {
            path: listed_path,
            size_bytes: stamp.map_or(0, |stamp| stamp.size_bytes),
            modified_ms: stamp.and_then(|stamp| i64::try_from(stamp.modified_ns / 1_000_000).ok()),
            ..IngestFile::default()
        });
    }
}

/// The listings of one command.
#[derive(Debug, Default)]
pub(super) struct Listings {
    pub(super) listed: Vec<Listed>,
    /// Paths that aren't regular files. Opening one reports why.
    pub(super) unlisted: Vec<PathBuf>,
}

pub(super) async fn list(choices: &Choices<'_>) -> Result<Listings, Error> {
    let options = &choices.args.sequence;
    let are_frames = options.is_explicit();
    let paths = choices.args.paths.clone();
    let frames = options.frames.clone();
    let takes_patterns = !options.no_sequences;
    let verifies = choices.allows(Detect::CHECKSUMS);

    blocking(move || -> Result<Listings, Error> {
        let mut all = Listings::default();
        let mut named: BTreeMap<PathBuf, BTreeSet<PathBuf>> = BTreeMap::new();
        for path in paths {
            if path.is_dir() {
                all.listed.push(of_folder(&path, verifies)?);
            } else if path.is_file() {
                let dir = path.parent().map(Path::to_owned).unwrap_or_default();
                named.entry(dir).or_default().insert(path);
            } else if takes_patterns && let Some((shot, audio)) = find::of_pattern(&path)? {
                all.listed.extend(of_shot(shot, &audio, frames.as_ref()));
            } else {
                all.unlisted.push(path);
            }
        }

        for (dir, files) in named {
            let listed = of_named(&dir, files, are_frames, frames.as_ref());
            all.listed.extend(listed);
        }
        Ok(all)
    })
    .await
}

fn of_folder(root: &Path, verifies: bool) -> Result<Listed, Error> {
    let unreadable = |error: std::io::Error| {
        let message = format!("cannot read folder {}: {error}", root.display());
        Error::new(Kind::Failed, message)
    };
    // Resolve `.` and `..`, which have no name of their own.
    let whole = root.canonicalize().map_err(unreadable)?;
    let name = whole.file_name().unwrap_or_default().to_string_lossy();
    let name = if name.is_empty() { "card" } else { &*name };
    let found = finished(root).map_err(unreadable)?;

    let mut listed = Listed::new(root, Scope::Folder);
    listed.listing.name = Some(name.to_owned());
    for (path, stamp) in &found.files {
        listed.add(root.join(path), card_path(path)?, Some(stamp));
    }

    // An empty folder holds no data, so one that a card can't record is left out.
    listed.listing.empty_folders = found
        .empty_folders
        .iter()
        .filter_map(|folder| card_path(folder).ok())
        .take(card::FILES_MAX)
        .collect();
    listed.listing.skipped = found
        .skipped
        .iter()
        .filter(|(_, reason)| reason.may_hold_data())
        .map(|(path, _)| path.to_string_lossy().replace('\\', "/"))
        .collect();

    if verifies {
        listed.findings = listed.checksums.refresh(root, &found.files);
    }
    listed.skipped = found.skipped;
    listed.system_files = found.system_files;
    Ok(listed)
}

/// Fails if a card can't have a file at this relative path.
fn card_path(path: &Path) -> Result<String, Error> {
    let text = slash_path(path).ok_or_else(|| {
        let message = format!("the name of {} is not valid Unicode", path.display());
        Error::new(Kind::Usage, message)
    })?;

    check_path(&text).map_err(|error| {
        Error::new(Kind::Usage, format!("{}: {error}", path.display()))
            .hint("rename the file, or upload the other files individually")
    })?;
    Ok(text.into_owned())
}

/// Lists the selected `frames` of a shot, and the WAV files among which the plan finds its audio.
fn of_shot(shot: Shot, audio: &[PathBuf], frames: Option<&FrameSet>) -> Option<Listed> {
    let shot = shot.select(frames)?;
    let files = shot.frames().chain(audio.iter().cloned()).collect();
    let scope = Scope::Pattern(shot.pattern, shot.selections);
    of_files(&shot.dir, scope, files)
}

/// With `are_frames`, numbered images are a sequence however few there are. Otherwise the plan decides.
fn of_named(
    dir: &Path,
    mut files: BTreeSet<PathBuf>,
    are_frames: bool,
    frames: Option<&FrameSet>,
) -> Vec<Listed> {
    let mut all = Vec::new();
    if are_frames {
        let audio: Vec<PathBuf> = files
            .iter()
            .filter(|path| find::is_wav(path))
            .cloned()
            .collect();
        let names = files.iter().filter_map(|path| path.file_name()?.to_str());
        let sequences = group(&folder_name(dir), names, &[], Arrival::Live).sequences;
        for sequence in sequences {
            let shot = Shot::new(dir, sequence.pattern, sequence.numbers);
            for frame in shot.frames() {
                files.remove(&frame);
            }
            all.extend(of_shot(shot, &audio, frames));
        }
    }

    all.extend(of_files(dir, Scope::Files, files));
    all
}

/// `None` if there are no `files`.
fn of_files(dir: &Path, scope: Scope, files: BTreeSet<PathBuf>) -> Option<Listed> {
    let mut listed = Listed::new(dir, scope);
    for path in files {
        let name = path.file_name().unwrap_or_default();
        let name = name.to_string_lossy().into_owned();
        // A file that can't be read is reported when its upload fails.
        let found = path.metadata().ok().as_ref().map(stamp);
        listed.add(path, name, found.as_ref());
    }
    (!listed.paths.is_empty()).then_some(listed)
}
