//! Turns the plan of a listing into the files and shots to send.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use api_types::upload::ingest::{IngestAction, IngestRole};
use node_base::card_manifest::id_of_key;
use node_base::checksum_files::ChecksumEntry;
use node_base::listing::skipped::Reason;
use node_base::upload_client::Finished;
use protocol::id::{BlobHash, CardId, ProjectId, VideoId};
use protocol::name::folded;
use protocol::upload::card::{CardLocation, split};
use protocol::upload::{CHUNK_SIZE, Detect, Intake};
use serde_json::{Value, json};

use super::choices::Choices;
use super::events::ExpectedVideo;
use super::grade::Grading;
use super::listing::{Listed, Scope};
use super::plan::Planned;
use super::sequence::planned::{self as shots, ShotPlan};
use super::subtitles;
use crate::{Error, Kind, table};

/// Number of operating system files that a notice names. macOS can write one beside every file.
const SYSTEM_FILES_NAMED: usize = 10;

/// A file to upload.
#[derive(Debug, Clone, Default)]
pub(super) struct Item {
    pub(super) path: PathBuf,
    /// As listed in its folder. `None` for a file that is on no card.
    pub(super) size_bytes: Option<u64>,
    pub(super) location: Option<CardLocation>,
    /// The id of its card in the API. In a project, it can differ from the id in `location`.
    pub(super) card: Option<CardId>,
    /// The project of its plan, which can have followed a shot. `None` for the library.
    pub(super) project: Option<ProjectId>,
    pub(super) intake: Option<Box<Intake>>,
    /// Expected hash from a checksum file.
    pub(super) checksum: Option<ChecksumEntry>,
    /// Whether the file is only stored and not rendered, such as a sidecar.
    pub(super) is_kept: bool,
    pub(super) is_shot_audio: bool,
    /// `None` without a plan.
    pub(super) role: Option<IngestRole>,
    pub(super) grading: Grading,
    /// The video that already has this file, which then isn't sent.
    pub(super) stored: Option<VideoId>,
    /// Hash of the file, if there was one to compare it with and it can be read.
    pub(super) hash: Option<BlobHash>,
    pub(super) expected: ExpectedVideo,
    /// Its folded name and its size, if the node checks whether it is a duplicate.
    pub(super) duplicate_key: Option<(String, u64)>,
}

impl Item {
    /// A file that belongs to no card.
    pub(super) fn single(path: PathBuf) -> Self {
        Self {
            is_kept: subtitles::is_subtitles(&path),
            path,
            ..Self::default()
        }
    }

    /// The result for a file that needn't be sent.
    pub(super) fn finished(&self) -> Option<Finished> {
        Some(Finished {
            video: self.stored?,
            hash: self.hash?,
            was_there: true,
            was_sent: false,
            storage: None,
        })
    }

    /// Its checksum, if that is verified during the upload, so that the file is read only once. A
    /// file that is small, was already read or has the wrong size is verified first.
    pub(super) fn streamed_checksum(&self) -> Option<&ChecksumEntry> {
        let size_bytes = self.size_bytes.filter(|size| *size > CHUNK_SIZE.into())?;
        let is_new = self.hash.is_none() && !self.is_shot_audio;
        let entry = self
            .checksum
            .as_ref()
            .filter(|it| is_new && it.hash.is_some());
        entry.filter(|it| it.size_bytes.is_none_or(|size| size == size_bytes))
    }

    /// Whether it is a grade file that the node pairs with its media.
    pub(super) fn is_grade_for_node(&self) -> bool {
        self.grading == Grading::Node && self.role == Some(IngestRole::Grade)
    }
}

/// Why a file or folder is not uploaded.
#[derive(Debug)]
pub(super) struct Skipped {
    /// As in the `skipped` event.
    pub(super) reason: Value,
    /// A clause, such as `it is hidden`.
    pub(super) detail: String,
    pub(super) may_hold_data: bool,
}

impl Skipped {
    pub(super) fn message(&self, path: &Path) -> String {
        format!("{} was skipped: {}", path.display(), self.detail)
    }
}

impl From<Reason> for Skipped {
    fn from(reason: Reason) -> Self {
        Self {
            reason: json!(reason),
            detail: reason.text().to_owned(),
            may_hold_data: reason.may_hold_data(),
        }
    }
}

/// The upload of a folder, or of the files that were named in one.
#[derive(Debug, Default)]
pub(super) struct Folder {
    /// `None` for named files, and for a folder that has only image sequences.
    pub(super) card: Option<CardId>,
    pub(super) is_camera_card: bool,
    pub(super) name: String,
    pub(super) items: Vec<Item>,
    /// Empty files.
    pub(super) empty: Vec<CardLocation>,
    /// Complete sentences.
    pub(super) warnings: Vec<String>,
    /// A sentence for each checksum file that lists missing files or can't be used.
    pub(super) checksum_gaps: Vec<String>,
    pub(super) skipped: BTreeMap<PathBuf, Skipped>,
    /// The operating system files that are left out. They don't make a card unsafe to erase.
    pub(super) system_files: BTreeSet<PathBuf>,
    pub(super) shots: Vec<ShotPlan>,
    /// Number of its shots, including those that `--frames` excludes.
    pub(super) shot_count: usize,
}

impl Folder {
    pub(super) fn new(
        choices: &Choices<'_>,
        listed: &Listed,
        planned: &Planned,
    ) -> Result<Self, Error> {
        let plan = &planned.plan;
        let skipped = listed.skipped.iter();
        let mut folder = Self {
            card: plan.card.as_ref().map(|card| card.id),
            is_camera_card: plan.camera_cards.iter().any(String::is_empty),
            name: listed.listing.name.clone().unwrap_or_default(),
            warnings: listed.findings.warnings.clone(),
            checksum_gaps: listed.findings.gaps.clone(),
            skipped: skipped
                .map(|(path, reason)| (listed.root.join(path), Skipped::from(*reason)))
                .collect(),
            system_files: listed
                .system_files
                .iter()
                .map(|path| listed.root.join(path))
                .collect(),
            shots: shots::of(choices, listed, planned)?,
            shot_count: plan.shots.len(),
            ..Self::default()
        };
        for warning in &plan.warnings {
            folder.warnings.push(format!("Warning: {warning}"));
        }

        for (index, file) in plan.files.iter().enumerate() {
            if file.shot.is_some() {
                continue;
            }

            let item = item(choices, listed, planned, index);
            let reason = file.reason.as_deref().unwrap_or_default();
            // The upload of such a file fails, with its own message and exit code.
            let must_fail = matches!(listed.scope, Scope::Files) || reason == "too_large";
            match file.action {
                IngestAction::Empty => folder.empty.extend(item.location),
                IngestAction::Skip if !must_fail => {
                    if listed.is_folder() {
                        folder.skip(item.path, reason, file.detail.clone());
                    }
                }
                IngestAction::Skip if reason == "restricted_shot" => {
                    let detail = file.detail.as_deref().unwrap_or(reason);
                    let message = format!("cannot upload {}: {detail}", item.path.display());
                    return Err(Error::new(Kind::Refused, message));
                }
                _ => folder.items.push(item),
            }
        }

        if listed.is_folder() && folder.items.is_empty() && plan.shots.is_empty() {
            let mut parts = vec![format!("{} has no files to upload", listed.root.display())];
            parts.extend(folder.skipped.iter().map(|(path, why)| why.message(path)));
            parts.extend(
                folder
                    .system_files
                    .iter()
                    .take(SYSTEM_FILES_NAMED)
                    .map(|path| {
                        format!(
                            "{} was skipped: the operating system created it",
                            path.display()
                        )
                    }),
            );
            return Err(Error::new(Kind::Refused, parts.join("; ")));
        }
        Ok(folder)
    }

    /// Names the operating system files that are left out, if there are any.
    pub(super) fn system_files_notice(&self) -> Option<String> {
        if self.system_files.is_empty() {
            return None;
        }

        // The files that users can see come first.
        let mut paths: Vec<&PathBuf> = self.system_files.iter().collect();
        paths.sort_by_key(|path| {
            let name = path.file_name().unwrap_or_default();
            name.as_encoded_bytes().starts_with(b".")
        });

        let mut names: Vec<String> = paths
            .iter()
            .take(SYSTEM_FILES_NAMED)
            .map(|path| path.display().to_string())
            .collect();
        if paths.len() > names.len() {
            names.push(format!("and {} more", paths.len() - names.len()));
        }

        let count = table::count(paths.len() as u64, "operating system file");
        let notice = format!("Left out {count}: {}", names.join(", "));
        Some(table::printable(&notice))
    }

    fn skip(&mut self, path: PathBuf, reason: &str, detail: Option<String>) {
        match reason {
            "system" => {
                self.system_files.insert(path);
            }
            "empty" => {
                let warning = format!("The empty file {} was not uploaded.", path.display());
                self.warnings.push(warning);
            }
            _ => {
                let skipped = Skipped {
                    reason: json!(reason),
                    detail: detail.unwrap_or_default(),
                    may_hold_data: true,
                };
                self.skipped.insert(path, skipped);
            }
        }
    }
}

fn item(choices: &Choices<'_>, listed: &Listed, planned: &Planned, index: usize) -> Item {
    let plan = &planned.plan;
    let entry = &planned.request.listing.files[index];
    let file = &plan.files[index];
    let intake = file.intake.and_then(|at| plan.intakes.get(at));

    let finds_duplicates = intake.is_some_and(|intake| intake.detect.has(Detect::DUPLICATES));
    let expected = match file.video {
        Some(video) => ExpectedVideo::Existing(video),
        // The other tasks of a render farm send the same file.
        None if file.role == IngestRole::ShotAudio => ExpectedVideo::Unknown,
        None => ExpectedVideo::New,
    };

    let mut item = Item {
        expected,
        duplicate_key: finds_duplicates.then(|| (folded(split(&entry.path).1), entry.size_bytes)),
        project: Some(plan.project).filter(|id| *id != ProjectId::LIBRARY),
        intake: intake.cloned().map(Box::new),
        checksum: listed.checksums.checksum(Path::new(&entry.path)),
        is_shot_audio: file.role == IngestRole::ShotAudio,
        role: Some(file.role),
        grading: Grading::of(choices, listed),
        stored: file.video.filter(|_| file.action == IngestAction::Stored),
        hash: entry.blake3.filter(|hash| *hash != ingest_plan::UNREADABLE),
        ..Item::single(listed.paths[index].clone())
    };

    if let Some(card) = &plan.card {
        item.size_bytes = Some(entry.size_bytes);
        item.card = Some(card.id);
        item.is_kept = !matches!(file.role, IngestRole::Media | IngestRole::ShotAudio);
        item.location = Some(CardLocation {
            card: id_of_key(&card.key),
            name: card.name.clone(),
            path: entry.path.clone(),
            files: Some(card.files),
            expected: None,
        });
    }
    item
}
