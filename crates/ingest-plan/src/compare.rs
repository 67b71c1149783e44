//! Pure: the second step of a plan, which finds the files and frames that the library already has.

use std::collections::{BTreeMap, BTreeSet};

use api_types::upload::ingest::{IngestAction, IngestFile, IngestListing, PlannedCard};
use protocol::id::{CardId, VideoId};
use protocol::upload::{Detect, card};

use crate::UNREADABLE;
use crate::draft::Draft;
use crate::library::{CardLookup, Duplicate, Library, Occupant, StoredCard, StoredSequence};
use crate::paths::{file_count, is_recording, join};
use crate::shots::Shot;

impl Draft {
    /// Completes the plan. `listing` must be the one that the draft was made from.
    pub fn compare(&mut self, listing: &IngestListing, library: &dyn Library) {
        let (project, folder) = library.destination();
        self.plan.project = project;
        self.plan.destination = join(&folder, &self.plan.destination);

        let mut stored_card = None;
        if let Some(name) = self.card_name.clone() {
            let card = match library.card() {
                CardLookup::NeedsSamples => {
                    self.request_samples(listing);
                    // The hashes of frames can be needed to identify the card too.
                    self.compare_shots(listing, library, false);
                    return;
                }
                CardLookup::ByOldestFile => self.card_by_oldest_file(listing, &name),
                CardLookup::Found(card) => card.clone(),
            };

            let paths = self
                .card_files
                .iter()
                .map(|&index| listing.files[index].path.as_str())
                .chain(card.paths.keys().map(String::as_str));
            self.plan.card = Some(PlannedCard {
                id: card.id,
                key: card.key.clone(),
                name,
                files: file_count(paths, self.skipped),
            });
            stored_card = Some(card);
        }

        self.compare_files(listing, library, stored_card.as_ref());
        self.compare_shots(listing, library, stored_card.is_some());
        self.plan.is_final = self
            .plan
            .files
            .iter()
            .all(|file| file.action != IngestAction::Hash);
    }

    /// The sequence that each shot continues or duplicates, by the shot's path; `None` until the
    /// frames that decide this are hashed.
    pub fn sequences_of_shots(
        &self,
        listing: &IngestListing,
        library: &dyn Library,
    ) -> Option<BTreeMap<String, Option<VideoId>>> {
        let mut draft = self.clone();
        draft.compare_shots(listing, library, false);
        if draft
            .plan
            .files
            .iter()
            .any(|file| file.action == IngestAction::Hash)
        {
            return None;
        }

        let shots = draft.plan.shots.into_iter();
        Some(shots.map(|shot| (shot.path, shot.video)).collect())
    }

    fn request_samples(&mut self, listing: &IngestListing) {
        for index in self.identifying_files(listing) {
            if listing.files[index].sample.is_none() {
                self.plan.files[index].action = IngestAction::Sample;
            }
        }
    }

    fn card_by_oldest_file(&self, listing: &IngestListing, name: &str) -> StoredCard {
        let files = self.card_files.iter().map(|&index| {
            let file = &listing.files[index];
            (
                file.path.as_str(),
                file.size_bytes,
                file.modified_ms.unwrap_or(0),
            )
        });
        let key = card::key(name, files);
        StoredCard {
            id: CardId::of_key(&key),
            key,
            paths: BTreeMap::new(),
        }
    }

    fn compare_files(
        &mut self,
        listing: &IngestListing,
        library: &dyn Library,
        card: Option<&StoredCard>,
    ) {
        let mut matched = BTreeSet::new();

        for (file, listed) in self.plan.files.iter_mut().zip(&listing.files) {
            let Some(intake) = file.intake.filter(|_| file.action != IngestAction::Skip) else {
                continue;
            };
            let intake = &self.plan.intakes[intake];
            let occupant = card.and_then(|card| card.paths.get(&listed.path).copied());
            self.plan
                .warnings
                .extend(changed_recording(listed, occupant));
            if file.action == IngestAction::Empty || occupant == Some(Occupant::Hidden) {
                continue;
            }

            let finds_duplicates = intake.detect.has(Detect::DUPLICATES);
            let Some(own_hash) = listed.blake3 else {
                if occupant.is_some()
                    || (finds_duplicates && library.may_be_duplicate(listed, intake))
                {
                    file.action = IngestAction::Hash;
                }
                continue;
            };

            let duplicate = match occupant {
                Some(Occupant::File {
                    video,
                    hash,
                    needs_bytes,
                }) if hash == own_hash => Some(Duplicate { video, needs_bytes }),
                // Equal files at two paths of a card are two items, so an item matches only once.
                None if finds_duplicates && own_hash != UNREADABLE => library
                    .duplicate_of(listed, intake)
                    .filter(|found| card.is_none() || matched.insert(found.video)),
                // Only an upload can replace a card's file, because it protects the earlier one.
                _ => None,
            };
            file.video = duplicate.map(|found| found.video);
            if duplicate.is_some_and(|found| !found.needs_bytes) {
                file.action = IngestAction::Stored;
            } else if duplicate.is_some() || occupant.is_some() {
                // A batch would decline it.
                file.action = IngestAction::Send;
            }
        }
    }

    fn compare_shots(&mut self, listing: &IngestListing, library: &dyn Library, is_on_card: bool) {
        // Two shots of one listing never share a sequence.
        let mut matched: BTreeSet<VideoId> = (0..self.shots.len())
            .flat_map(|index| library.sequences(index))
            .filter(|stored| stored.is_exact)
            .map(|stored| stored.video)
            .collect();

        for index in 0..self.shots.len() {
            let shot = &self.shots[index];
            self.plan.shots[index].needs_confirmation = is_on_card && !shot.has_skipped_frames;
            let candidates: Vec<&StoredSequence> = library
                .sequences(index)
                .iter()
                .filter(|stored| {
                    stored.is_exact
                        || (!matched.contains(&stored.video) && may_be_same(shot, listing, stored))
                })
                .collect();

            let mut needs_hashes = false;
            for &(number, file) in &shot.frames {
                let listed = &listing.files[file];
                let mut frames = candidates.iter().filter_map(|stored| stored.frame(number));
                if listed.blake3.is_none()
                    && frames.any(|frame| frame.size_bytes == listed.size_bytes)
                {
                    self.plan.files[file].action = IngestAction::Hash;
                    needs_hashes = true;
                }
            }

            // The oldest wins, but an uploaded sequence saves storing the frames twice.
            let best = candidates.iter().min_by_key(|stored| stored.is_in_place);
            if !needs_hashes && let Some(stored) = best {
                matched.insert(stored.video);
                self.use_sequence(index, listing, stored);
            }
        }
    }

    fn use_sequence(&mut self, index: usize, listing: &IngestListing, stored: &StoredSequence) {
        let shot = &mut self.shots[index];
        let planned = &mut self.plan.shots[index];
        planned.video = Some(stored.video);
        planned.is_duplicate = !stored.is_exact || stored.project != self.plan.project;

        let has_frames = stored.is_pending || stored.list.files() > 0;
        let shares_frame = shot
            .frames
            .iter()
            .any(|(number, _)| stored.frame(*number).is_some());
        planned.is_disjoint = has_frames && !shares_frame && !shot.frames.is_empty();

        let mut stored_frames = 0;
        for &(number, file) in &shot.frames {
            let Some(frame) = stored.frame(number) else {
                continue;
            };
            if frame.hash.is_none() || frame.hash != listing.files[file].blake3 {
                planned.replaced_frames += 1;
            } else if stored.is_available(frame) {
                self.plan.files[file].action = IngestAction::Stored;
                self.plan.files[file].video = Some(stored.video);
                stored_frames += 1;
            }
        }

        if !stored.is_in_place
            && stored_frames == shot.frames.len()
            && !shot.has_skipped_frames
            && !stored.is_pending
        {
            planned.needs_confirmation = false;
            shot.stored_as = Some((stored.video, stored.revision));
        }
    }
}

/// Warns if a card has another recording at the file's path.
fn changed_recording(file: &IngestFile, occupant: Option<Occupant>) -> Option<String> {
    let path = &file.path;
    let Occupant::File { video, hash, .. } = occupant.filter(|_| is_recording(path))? else {
        return None;
    };
    if file.size_bytes == 0 {
        return Some(format!(
            "{path} is now empty. The recording that was uploaded earlier is kept."
        ));
    }

    let own_hash = file.blake3?;
    (own_hash != hash && own_hash != UNREADABLE).then(|| format!(
        "{path} differs from the file that was uploaded earlier, so one of them may be damaged. The earlier one is kept as {video}, in the library or the trash."
    ))
}

/// Whether the two share a frame, and no known size or hash differs. An in-place sequence must have
/// exactly the shot's frames: it takes no others, and stays in place until all are uploaded.
fn may_be_same(shot: &Shot, listing: &IngestListing, stored: &StoredSequence) -> bool {
    let mut shared = 0;
    for &(number, file) in &shot.frames {
        let Some(frame) = stored.frame(number) else {
            continue;
        };
        let listed = &listing.files[file];
        let may_be_equal = frame.size_bytes == listed.size_bytes
            && frame.hash.is_some()
            && listed.blake3.is_none_or(|hash| frame.hash == Some(hash));
        if !may_be_equal {
            return false;
        }
        shared += 1;
    }

    let is_whole =
        || shared == shot.frames.len() && shot.frames.len() as u64 == stored.list.files();
    shared > 0 && (!stored.is_in_place || is_whole())
}
