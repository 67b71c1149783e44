//! Answers a plan's questions from the catalogue, the originals and the frame lists.
//!
//! Each question locks the catalogue by itself, so that a large plan delays no commit.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api_types::upload::ingest::{IngestFile, IngestListing, IngestRequest};
use catalog::access::caller::Caller;
use catalog::access::users::LIBRARY_NAME;
use catalog::upload::duplicate::Incoming;
use catalog::upload::manifest::ManifestEntry;
use ingest_plan::{
    CardLookup, Draft, Duplicate, Library, Occupant, StoredCard, StoredSequence, UNREADABLE,
    is_recording,
};
use node_base::card_manifest::{CardManifest, ManifestFile};
use node_ingest::sequence::stored_sequence;
use node_ingest::upload::card_identity::{CardHistory, has_footage, offline_nodes};
use protocol::id::{BlobHash, FolderId, NodeId, ProjectId, VideoId};
use protocol::upload::{Detect, Intake};
use tokio::time::Instant;

use crate::access::permissions::Access;
use crate::state::Api;
use crate::upload::card_match::matcher;
use crate::upload::project::names_destination;

/// How long one plan waits for the frame lists of sequences that have just arrived by another path.
const INDEXED_WITHIN: Duration = Duration::from_secs(5);
const POLL_EVERY: Duration = Duration::from_millis(50);

/// The target project of one listing.
pub(super) struct ProjectLibrary {
    api: Api,
    project: ProjectId,
    into: Option<FolderId>,
    offline: BTreeSet<NodeId>,
    /// The card with its name, once it is identified.
    card: Option<(StoredCard, String)>,
    /// The paths of the card's intact recordings whose samples match.
    sampled_paths: BTreeSet<String>,
    /// The candidates of each shot.
    sequences: Vec<Vec<StoredSequence>>,
    /// The indexes of the shots that have left `project` for a restricted one.
    pub(super) restricted_shots: Vec<usize>,
}

impl ProjectLibrary {
    pub(super) fn new(api: &Api, project: ProjectId, into: Option<FolderId>) -> Self {
        Self {
            api: api.clone(),
            project,
            into,
            offline: offline_nodes(&api.catalog),
            card: None,
            sampled_paths: BTreeSet::new(),
            sequences: Vec::new(),
            restricted_shots: Vec::new(),
        }
    }

    /// Identifies the draft's card, and reads the frame lists that its shots are compared with.
    pub(super) async fn fetch(
        &mut self,
        caller: Caller,
        access: &Access,
        request: &IngestRequest,
        draft: &Draft,
    ) {
        let manifest = samples(&request.listing, draft);
        if draft.card_name.is_some() && manifest.is_none() {
            return;
        }

        let projects = self.projects_of_shots(caller, request, draft);
        if draft.has_only_shots()
            && let Some(&Some(first)) = projects.first()
            && projects.iter().all(|project| *project == Some(first))
        {
            self.project = first;
        }

        let deadline = Instant::now() + INDEXED_WITHIN;
        for (index, project) in projects.into_iter().enumerate() {
            let is_restricted = |id| self.api.catalog.read(|all| all.is_restricted(id));
            if project.is_none_or(|id| id != self.project && is_restricted(id)) {
                self.restricted_shots.push(index);
            }

            let project = project.unwrap_or(self.project);
            let (videos, is_exact) = self.candidates(draft, index, project);
            let mut found = Vec::new();
            for video in videos {
                while !is_exact && is_pending(&self.api, video) && Instant::now() < deadline {
                    tokio::time::sleep(POLL_EVERY).await;
                }
                let stored = Box::pin(stored_sequence(&self.api.originals, video, is_exact)).await;
                found.extend(stored.filter(|stored| self.can_take(stored, draft, index)));
            }
            self.sequences.push(found);
        }

        if let Some(manifest) = manifest
            && let Some(history) = self.card_history(request, draft, &manifest)
        {
            Box::pin(self.identify_card(access, manifest, &history, request.options.detect)).await;
        }
    }

    /// A sequence from another path must have every frame, because two shots can share a slate.
    fn can_take(&self, stored: &StoredSequence, draft: &Draft, index: usize) -> bool {
        let intake = &draft.plan.intakes[draft.plan.shots[index].intake];
        let mut frames = draft.shots[index].frames.iter();

        stored.is_exact
            || !self
                .api
                .catalog
                .read(|all| all.is_from_other_path(stored.video, intake))
            || frames.all(|(number, _)| stored.list.get(*number).is_some())
    }

    /// Excludes the cards with shots, unless the folder shares one of these and no other differs.
    /// Returns `None` if frames have to be hashed first.
    fn card_history(
        &self,
        request: &IngestRequest,
        draft: &Draft,
        manifest: &CardManifest,
    ) -> Option<CardHistory> {
        let mut history = CardHistory::default();
        let options = &request.options;
        let compares_shots = options.detect.has(Detect::DUPLICATES) && !options.ignores_source;
        let has_footage = has_footage(manifest);
        // A script that uploads a card from another mount must not send its footage again.
        if has_footage && !compares_shots {
            return Some(history);
        }

        let source = source_of(&request.listing);
        history.source = (!draft.shots.is_empty()).then_some(source);
        let sequences = LazyCell::new(|| draft.sequences_of_shots(&request.listing, self));

        for card in matcher(&self.api, self.project).candidates(&manifest.name, &history) {
            let (own, others): (Vec<ManifestEntry>, Vec<ManifestEntry>) =
                self.api.catalog.read(|all| {
                    all.manifest(card)
                        .filter(|record| record.entry.pattern().is_some())
                        .map(|record| record.entry.clone())
                        .partition(|entry| {
                            // An upload can supply the frames that a watched card lacks.
                            let is_open =
                                entry.source.is_none() && all.confirmed_sequence(entry).is_none();
                            entry.source == Some(source) || (is_open && has_footage)
                        })
                });
            if others.is_empty() {
                continue;
            }

            let listed = sequences.as_ref()?;
            let are_equal = others.iter().filter_map(|entry| {
                let video = *listed.get(&entry.path)?;
                Some(video.is_some() && video == entry.sequence)
            });
            let is_same_folder = are_equal.min().unwrap_or(!own.is_empty());
            if !is_same_folder {
                history.excluded.insert(card);
            }
        }
        Some(history)
    }

    async fn identify_card(
        &mut self,
        access: &Access,
        manifest: CardManifest,
        history: &CardHistory,
        detect: Detect,
    ) {
        let found = matcher(&self.api, self.project)
            .identify(&manifest, history)
            .await;
        let unreachable: BTreeSet<String> = found.unreachable_paths.into_iter().collect();
        self.sampled_paths = found.stored_paths.into_iter().collect();
        // Without `duplicates`, a card that can be read from its archive isn't sent again.
        let wants_copies = detect.has(Detect::DUPLICATES) || self.sampled_paths.is_empty();

        let id = found.id;
        let mut paths = BTreeMap::new();
        self.api.catalog.read(|all| {
            for path in all.card(id).into_iter().flat_map(|card| &card.empty) {
                paths.insert(path.clone(), Occupant::Empty);
            }
            for (path, file) in all.files_of_card(id) {
                let occupant = match file.blob {
                    _ if !access.0.sees(file.project) => Occupant::Hidden,
                    None => Occupant::Uploading,
                    Some(hash) => Occupant::File {
                        video: file.id,
                        hash,
                        needs_bytes: all.lacks_original(file)
                            || unreachable.contains(path)
                            || (is_recording(path) && !self.sampled_paths.contains(path))
                            || (wants_copies && all.needs_bytes(file.id, &self.offline)),
                    },
                };
                paths.insert(path.to_owned(), occupant);
            }
        });

        let key = found.key;
        self.card = Some((StoredCard { id, key, paths }, manifest.name));
    }

    /// Frames can follow a shot that was moved to another project. `None` for a shot that refuses
    /// them, which is reported when it is opened.
    fn projects_of_shots(
        &self,
        caller: Caller,
        request: &IngestRequest,
        draft: &Draft,
    ) -> Vec<Option<ProjectId>> {
        let names_project = names_destination(request.project, request.options.into);
        let shots = draft.shots.iter().zip(&draft.plan.shots);
        shots
            .map(|(shot, planned)| {
                self.api.catalog.read(|all| {
                    all.project_for_upload(caller, names_project, &planned.folder, &shot.pattern)
                })
            })
            .collect()
    }

    /// The sequences to compare a shot with, and whether that is the one with its folder and pattern.
    fn candidates(&self, draft: &Draft, index: usize, project: ProjectId) -> (Vec<VideoId>, bool) {
        let shot = &draft.shots[index];
        let planned = &draft.plan.shots[index];
        let intake = &draft.plan.intakes[planned.intake];
        let first = shot.frames.first().map(|(number, _)| *number);

        self.api.catalog.read(|all| {
            let equivalent = all.equivalent_pattern(project, &planned.folder, &shot.pattern, first);
            let pattern = equivalent.as_ref().unwrap_or(&shot.pattern);
            if let Some(exact) = all.find_sequence(project, &planned.folder, pattern) {
                return (vec![exact.id], true);
            }
            // Two versions can share their name and their first frames, so the source must count.
            if intake.ignores_source {
                return (Vec::new(), false);
            }

            let incoming = Incoming {
                project,
                filename: &planned.pattern,
                size_bytes: shot.size_bytes,
                card: None,
                in_place: None,
                intake,
            };
            let mut similar = all.similar_sequences(&incoming);
            similar.retain(|video| all.takes_packs(*video));
            (similar, false)
        })
    }

    fn incoming<'a>(&'a self, file: &'a IngestFile, intake: &'a Intake) -> Incoming<'a> {
        let path = file.path.as_str();
        Incoming {
            project: self.project,
            filename: path.rsplit_once('/').map_or(path, |(_, name)| name),
            size_bytes: file.size_bytes,
            card: self
                .card
                .as_ref()
                .map(|(card, name)| (card.id, name.as_str(), path)),
            in_place: None,
            intake,
        }
    }
}

impl Library for ProjectLibrary {
    fn destination(&self) -> (ProjectId, String) {
        self.api.catalog.read(|all| {
            let name = all
                .project(self.project)
                .map_or(LIBRARY_NAME, |project| project.name.as_str());
            let shown = match self.into.map(|folder| all.folder_path(folder)) {
                Some(path) if !path.is_empty() => format!("{name}/{path}"),
                _ => name.to_owned(),
            };
            (self.project, shown)
        })
    }

    fn card(&self) -> CardLookup<'_> {
        self.card
            .as_ref()
            .map_or(CardLookup::NeedsSamples, |(card, _)| {
                CardLookup::Found(card)
            })
    }

    fn may_be_duplicate(&self, file: &IngestFile, intake: &Intake) -> bool {
        let incoming = self.incoming(file, intake);
        self.api.catalog.read(|all| all.may_be_duplicate(&incoming))
    }

    fn duplicate_of(&self, file: &IngestFile, intake: &Intake) -> Option<Duplicate> {
        let incoming = self.incoming(file, intake);
        let hash = file.blake3?;
        let is_damaged = self.api.blobs.is_damaged(&hash);

        self.api.catalog.read(|all| {
            let video = all.duplicate_of(&incoming, hash)?;
            let needs_bytes = is_damaged || all.needs_bytes(video, &self.offline);
            Some(Duplicate { video, needs_bytes })
        })
    }

    fn sequences(&self, shot: usize) -> &[StoredSequence] {
        self.sequences
            .get(shot)
            .map(Vec::as_slice)
            .unwrap_or_default()
    }
}

/// The hash of as much of the folder's path as the client knows.
pub(super) fn source_of(listing: &IngestListing) -> BlobHash {
    let path = listing.source_folder.as_ref().or(listing.name.as_ref());
    BlobHash::of(path.map_or("", String::as_str).as_bytes())
}

/// The samples that identify the card; `None` until the client has sent them all.
fn samples(listing: &IngestListing, draft: &Draft) -> Option<CardManifest> {
    let mut files = Vec::new();
    for index in draft.identifying_files(listing) {
        let file = &listing.files[index];
        let sample = file.sample?;
        if sample != UNREADABLE {
            files.push(ManifestFile {
                path: file.path.clone(),
                size_bytes: file.size_bytes,
                sample,
            });
        }
    }
    Some(CardManifest {
        name: draft.card_name.clone()?,
        project: None,
        files,
    })
}

fn is_pending(api: &Api, video: VideoId) -> bool {
    api.catalog
        .read(|all| all.pending_packs_of(video).next().is_some())
}
