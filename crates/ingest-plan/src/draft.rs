//! Pure: the first step of a plan, which needs only the listing.

use std::collections::BTreeSet;

use api_types::upload::ingest::{
    IngestAction, IngestListing, IngestOptions, IngestPlan, IngestRole, LISTING_ENTRIES_MAX,
    PlannedFile, PlannedShot,
};
use protocol::id::ProjectId;
use protocol::sequence::name::Selection;
use protocol::upload::card::{FILES_MAX, camera_root_in};
use protocol::upload::{Detect, batch, display_name};

use crate::intakes::{Intakes, Kind};
use crate::paths::{is_recording, is_system_file, join, split};
use crate::roles::{self, Skip};
use crate::shots::{self, Shot};
use crate::{Error, Mode};

/// Longest name of a card or a folder, in characters.
const NAME_CHARS: usize = 255;

/// A plan in the making. Until [`Self::compare`], it sends every selected file.
#[derive(Debug, Clone)]
pub struct Draft {
    pub plan: IngestPlan,
    /// The frames of each of the plan's shots.
    pub shots: Vec<Shot>,
    /// `None` if the listing has no card.
    pub card_name: Option<String>,
    /// The indexes of the card's files, including the empty ones.
    pub card_files: Vec<usize>,
    /// Number of skipped entries that may hold data.
    pub(crate) skipped: usize,
}

impl Draft {
    /// Finds the card, the shots, and the role and intake of each file.
    pub fn new(
        listing: &IngestListing,
        options: &IngestOptions,
        mode: Mode,
    ) -> Result<Self, Error> {
        Self::with_shots(listing, options, mode, &|_| true)
    }

    /// Like [`Self::new`], but the frames of a shot are ordinary files unless `is_wanted` accepts the
    /// shot's path.
    pub fn with_shots(
        listing: &IngestListing,
        options: &IngestOptions,
        mode: Mode,
        is_wanted: &dyn Fn(&str) -> bool,
    ) -> Result<Self, Error> {
        let is_upload = mode == Mode::Upload;
        let entries = listing.files.len() + listing.skipped.len() + listing.empty_folders.len();
        if is_upload && entries > LISTING_ENTRIES_MAX {
            return Err(Error::TooManyEntries(entries));
        }
        let selection = options
            .pattern
            .as_deref()
            .map(str::parse::<Selection>)
            .transpose()
            .map_err(|error| Error::BadPattern(error.to_string()))?;
        let name = listing
            .name
            .as_deref()
            .map(|name| display_name(name, NAME_CHARS).unwrap_or_else(|_| "card".to_owned()));
        let mut intakes = Intakes::new(listing, options, name.as_deref())?;

        let is_folder = name.is_some() || !is_upload;
        // With less detection, a card gets every file that isn't hidden, even `Thumbs.db`.
        let skips_system_files = is_upload && options.detect.with(Detect::SEQUENCES) == Detect::ALL;
        let (mut files, unusable) = roles::check_paths(listing, is_folder, skips_system_files);
        let camera_cards = camera_cards(listing, &files, name.as_deref());
        let finds_shots = selection.is_some() || options.detect.has(Detect::SEQUENCES);
        let shots = if is_upload && finds_shots {
            shots::find(
                listing,
                options.detect,
                selection.as_ref(),
                is_wanted,
                &mut files,
            )
        } else {
            Vec::new()
        };
        roles::assign(listing, is_folder, &mut files);

        let mut card_files = Vec::new();
        if mode == Mode::Scan {
            roles::select(listing, options.detect, &mut files);
        } else if selection.is_some() {
            for file in files.iter_mut().filter(|file| !is_of_shot(file)) {
                Skip::NotSelected.apply(file);
            }
        } else if name.is_some() {
            card_files = files_of_card(listing, &files, mode);
        }
        let has_card = !card_files.is_empty();
        let card_entries = card_files.len() + shots.len();
        if is_upload && has_card && card_entries > FILES_MAX {
            return Err(Error::TooManyCardFiles(card_entries));
        }

        for (file, listed) in files.iter_mut().zip(&listing.files) {
            // A watch folder's pattern can still select such a file, which then becomes an item.
            let is_optional = mode == Mode::Scan && Skip::NotSelected.is_reason_of(file);
            let directory = split(&listed.path).0;
            if is_optional {
                file.intake = Some(intakes.index(directory, Kind::Item));
            } else if file.action != IngestAction::Skip && file.role != IngestRole::Frame {
                let kind = Kind::of(file.role, is_folder, has_card);
                file.intake = Some(intakes.index(directory, kind));
                choose_transfer(file, listed.size_bytes, has_card);
            }
        }

        let planned_shots = shots
            .iter()
            .map(|shot| PlannedShot {
                path: join(&shot.directory, &shot.pattern.to_string()),
                pattern: shot.pattern.to_string(),
                folder: intakes.source_folder(&shot.directory),
                intake: intakes.index(&shot.directory, Kind::Item),
                video: None,
                is_duplicate: false,
                replaced_frames: 0,
                is_disjoint: false,
                needs_confirmation: false,
            })
            .collect();
        let unlisted = listing
            .skipped
            .iter()
            .filter(|path| !is_system_file(split(path).1))
            .count();

        Ok(Self {
            plan: IngestPlan {
                project: ProjectId::LIBRARY,
                destination: options.into_path.trim_matches('/').to_owned(),
                is_final: false,
                uses_intake: true,
                card: None,
                camera_cards,
                shots: planned_shots,
                files,
                intakes: intakes.finish(),
                warnings: Vec::new(),
            },
            shots,
            card_name: name.filter(|_| has_card),
            card_files,
            skipped: unusable + unlisted,
        })
    }

    /// Whether the listing has nothing to upload but frames and their WAV files.
    pub fn has_only_shots(&self) -> bool {
        let mut files = self.plan.files.iter();
        files.all(|file| is_of_shot(file) || file.action == IngestAction::Skip)
    }

    /// Skips the new files in the folder of a shot that is in another, restricted project. Call it
    /// after [`Self::compare`], so that they count as missing from the card.
    pub fn withhold_files_beside(&mut self, listing: &IngestListing, shot: usize) {
        let directory = &self.shots[shot].directory;
        for (file, listed) in self.plan.files.iter_mut().zip(&listing.files) {
            let is_new = matches!(file.action, IngestAction::Send | IngestAction::Batch)
                && file.video.is_none();
            if is_new && file.shot.is_none() && split(&listed.path).0 == directory {
                Skip::RestrictedShot.apply(file);
            }
        }

        let files = &self.plan.files;
        self.card_files
            .retain(|&index| !Skip::RestrictedShot.is_reason_of(&files[index]));
    }

    /// The indexes of the files whose samples identify the card: its recordings, or all its files if
    /// it has none.
    pub fn identifying_files(&self, listing: &IngestListing) -> Vec<usize> {
        let (recordings, others): (Vec<usize>, Vec<usize>) = self
            .card_files
            .iter()
            .copied()
            .filter(|&index| listing.files[index].size_bytes > 0)
            .partition(|&index| is_recording(&listing.files[index].path));
        if recordings.is_empty() {
            others
        } else {
            recordings
        }
    }
}

pub(crate) const fn is_of_shot(file: &PlannedFile) -> bool {
    matches!(file.role, IngestRole::Frame | IngestRole::ShotAudio)
}

fn camera_cards(listing: &IngestListing, files: &[PlannedFile], name: Option<&str>) -> Vec<String> {
    let roots: BTreeSet<&str> = files
        .iter()
        .zip(&listing.files)
        .filter(|(file, _)| file.action != IngestAction::Skip)
        .filter_map(|(_, listed)| camera_root_in(name?, &listed.path))
        .collect();
    roots.into_iter().map(str::to_owned).collect()
}

/// The indexes of the card's files. Shots and empty files alone don't make a card, but a watch folder
/// may have moved the other files away.
fn files_of_card(listing: &IngestListing, files: &[PlannedFile], mode: Mode) -> Vec<usize> {
    let indexes: Vec<usize> = (0..files.len())
        .filter(|&index| {
            files[index].action != IngestAction::Skip && files[index].role != IngestRole::Frame
        })
        .collect();
    let is_card = mode == Mode::ScanCard
        || indexes
            .iter()
            .any(|&index| listing.files[index].size_bytes > 0 && !is_of_shot(&files[index]));
    if is_card { indexes } else { Vec::new() }
}

fn choose_transfer(file: &mut PlannedFile, size_bytes: u64, has_card: bool) {
    let is_media = matches!(file.role, IngestRole::Media | IngestRole::ShotAudio);
    if size_bytes == 0 && has_card {
        file.action = IngestAction::Empty;
    } else if size_bytes == 0 {
        Skip::Empty.apply(file);
    } else if has_card && !is_media && size_bytes <= u64::from(batch::FILE_BYTES_MAX) {
        file.action = IngestAction::Batch;
    }
}
