//! Matches a folder, or a single file in it, to a camera card by content.
//!
//! A folder belongs to a stored card if both have the same name, share a recording, and have no
//! path with different recordings. If a client chooses its own card key, each file is checked
//! separately instead. Frames aren't files of a card, so callers compare the shots themselves.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use catalog::Catalog;
use catalog::library::video::Video;
use catalog::upload::card::Slot;
use coordinator::raft;
use node_base::card_manifest::{
    CardManifest, CardMatch, ID_PREFIX, ManifestFile, is_recording, sample_ranges,
};
use node_storage::blob;
use protocol::id::{BlobHash, CardId, NodeId, ProjectId, VideoId};
use protocol::name::is_same;
use protocol::upload::card::{CardLocation, is_raw_footage, is_video};
use protocol::upload::{ChunkHash, Layout};
use tracing::warn;

use super::known_files::read_ranges;

/// The id under which `card` is stored in `project`. An existing card of the project keeps its id.
pub fn stored_id(catalog: &Catalog, card: CardId, project: ProjectId) -> CardId {
    if is_in_project(catalog, card, project) {
        card
    } else {
        card.in_project(project)
    }
}

fn is_in_project(catalog: &Catalog, card: CardId, project: ProjectId) -> bool {
    catalog.projects_of_card(card).any(|own| own == project)
}

/// The file that is stored at `path` on a card.
pub fn file_at(catalog: &Catalog, card: CardId, path: &str) -> Option<Arc<Video>> {
    let path = path.to_owned();
    let id = catalog.file_at(&Slot { card, path })?;
    catalog.video(id).cloned()
}

/// Whether an empty file can be added at `path`. It replaces a sidecar file or a document, but never
/// a recording.
pub fn accepts_empty_file(catalog: &Catalog, card: CardId, path: &str) -> bool {
    file_at(catalog, card, path).is_none_or(|stored| !stored.is_media() && !is_recording(path))
}

/// The nodes that are offline. It is empty while this node is disconnected, because it can't add a
/// copy to a video then.
pub fn offline_nodes(catalog: &raft::Handle) -> BTreeSet<NodeId> {
    if catalog.is_disconnected() {
        return BTreeSet::new();
    }
    catalog.offline_nodes()
}

/// Whether the original has intact copies, but only on `offline` nodes.
pub(super) fn is_unreachable(video: &Video, offline: &BTreeSet<NodeId>) -> bool {
    video.in_place.is_none()
        && video.intact_copies().next().is_some()
        && video.intact_copies().all(|node| offline.contains(&node))
}

/// Derives the card id to use instead of `card` when that card already holds different recordings.
pub fn successor(card: CardId) -> CardId {
    CardId::of_key(&format!("after {card}"))
}

/// Whether a folder has video or camera raw files. Unrelated shots often share their other files.
pub fn has_footage(manifest: &CardManifest) -> bool {
    manifest
        .files
        .iter()
        .any(|file| is_video(&file.path) || is_raw_footage(&file.path))
}

/// Extra information about a card, from its shots or a watched folder's journal.
#[derive(Debug, Default)]
pub struct CardHistory {
    /// Cards that are candidates regardless of their name, because the folder may have been
    /// renamed.
    pub renamed: BTreeSet<CardId>,
    /// A card that matches without a shared recording, because its files were just moved away.
    pub continued: Option<CardId>,
    /// Stored originals that are incomplete copies of the folder's files.
    pub incomplete: BTreeSet<BlobHash>,
    /// The stored ids of cards that never match, because they have the shots of another folder.
    pub excluded: BTreeSet<CardId>,
    /// The hash of the path of a folder with shots. It is part of a new card's id, so that folders
    /// that differ only in their frames stay apart even if they arrive at the same time.
    pub source: Option<BlobHash>,
}

/// Known properties of a file that is being added to a card.
#[derive(Debug, Clone, Copy)]
pub struct Incoming {
    pub video: Option<VideoId>,
    pub size_bytes: u64,
    pub blob: Option<BlobHash>,
    pub first_chunk: Option<ChunkHash>,
}

/// Compares folders and files with the cards of one project.
#[derive(Debug)]
pub struct Matcher<'a> {
    pub catalog: &'a raft::Handle,
    pub blobs: &'a blob::Store,
    /// Reads originals that are stored on other nodes.
    pub remote: Option<&'a blob::Fetcher>,
    pub project: ProjectId,
}

impl Matcher<'_> {
    /// Finds the card of a folder, or chooses the id for a new one. Changes nothing.
    pub async fn identify(&self, manifest: &CardManifest, history: &CardHistory) -> CardMatch {
        let files = manifest.identifying();
        let mut best: Option<(usize, CardId, Vec<String>)> = None;
        for card in self.candidates(&manifest.name, history) {
            let Some((shared, stored)) = self.compare(card, &files, history).await else {
                continue;
            };
            if shared > best.as_ref().map_or(0, |(most, ..)| *most) {
                best = Some((shared, card, stored));
            }
        }
        if let Some((_, card, stored)) = best {
            return self.matched(card, stored);
        }
        if let Some(card) = history.continued
            && let Some((_, stored)) = self.compare(card, &files, history).await
        {
            return self.matched(card, stored);
        }
        let mut card = manifest.new_id();
        if let Some(source) = history.source {
            card = CardId::of_key(&format!("{card} from {source}"));
        }
        loop {
            let id = self.catalog.read(|all| stored_id(all, card, self.project));
            if history.excluded.contains(&id) {
                // A successor would receive the later files of the excluded card.
                card = CardId::of_key(&format!("beside {card}"));
                continue;
            }
            if let Some((_, stored)) = self.compare(card, &files, history).await {
                return self.matched(card, stored);
            }
            card = successor(card);
        }
    }

    /// Chooses a location that replaces no existing recording: `location`, or the same path on a
    /// fallback card (see `successor`). Returns `None` if the card already has this content as
    /// another video.
    ///
    /// The exception is another copy of the same recording, whose hash the card expects.
    pub async fn destination(
        &self,
        location: CardLocation,
        file: Incoming,
    ) -> Option<CardLocation> {
        if file.blob.is_some() && file.blob == self.expected_replacement(&location, file) {
            return Some(location);
        }

        let is_protected = is_recording(&location.path);
        let mut card = location.card;
        loop {
            let next = successor(card);
            let (occupant, has_next) = self.catalog.read(|all| {
                let occupant = file_at(all, stored_id(all, card, self.project), &location.path);
                (occupant, all.card(next.in_project(self.project)).is_some())
            });
            let stays = match occupant {
                Some(occupant) if Some(occupant.id) == file.video => true,
                _ if !is_protected && !has_next => true,
                Some(occupant) => {
                    let is_same = self.has_content(&occupant, file).await;
                    // The card already has this content. Keep the existing video, which may have
                    // comments and delivered proxies.
                    if is_same && occupant.blob.is_some() && !occupant.is_sidecar() {
                        return None;
                    }
                    is_same
                }
                None => !has_next,
            };
            if stays {
                return Some(CardLocation { card, ..location });
            }
            card = next;
        }
    }

    /// The hash that a client has reported in place of the recording at `location`, which has the size
    /// of `file`. One of the two is then a faulty copy, because their samples have matched.
    fn expected_replacement(&self, location: &CardLocation, file: Incoming) -> Option<BlobHash> {
        let offline = offline_nodes(self.catalog);
        self.catalog.read(|all| {
            let card = stored_id(all, location.card, self.project);
            let stored = file_at(all, card, &location.path)?;
            let hash = all.expected_hash(card, &location.path)?;

            let was_sampled = is_recording(&location.path)
                && !stored.is_cold()
                && !is_unreachable(&stored, &offline);
            (was_sampled && stored.size_bytes == file.size_bytes && stored.blob? != hash)
                .then_some(hash)
        })
    }

    /// Whether `file` needs its hash before it is added to its card, because a file of the same size
    /// is at its path. Guessing would split a card whose recording is damaged or can't be read, or
    /// replace the record of an unchanged sidecar file.
    pub(super) async fn needs_hash(&self, location: &CardLocation, file: Incoming) -> bool {
        if file.blob.is_some() {
            return false;
        }
        if self.expected_replacement(location, file).is_some() {
            return true;
        }

        let (offline, is_protected) = (offline_nodes(self.catalog), is_recording(&location.path));
        let occupants: Vec<(Arc<Video>, bool)> = self.catalog.read(|all| {
            let cards = std::iter::successors(Some(location.card), |card| Some(successor(*card)));
            cards
                .map(|card| stored_id(all, card, self.project))
                .take_while(|card| all.card(*card).is_some())
                .filter_map(|card| file_at(all, card, &location.path))
                .filter(|video| video.size_bytes == file.size_bytes)
                .map(|video| {
                    let is_lost = all.lacks_original(&video);
                    (video, is_lost)
                })
                .collect()
        });
        for (video, is_lost) in occupants {
            let Some(blob) = video.blob else { continue };
            let is_damaged =
                is_lost || !video.damaged_copies.is_empty() || self.blobs.is_damaged(&blob);
            let is_archived = video.is_only_in_archives()
                || (!is_protected && video.archive_copies().next().is_some());
            let is_needed = if is_damaged || is_archived || is_unreachable(&video, &offline) {
                true
            } else if self.is_out_of_reach(&blob) {
                is_protected
            } else if let Some(first) = file.first_chunk {
                let is_same = self.starts_with(&video, first).await;
                is_same.is_none_or(|is_same| is_same && !is_protected)
            } else {
                let ranges = sample_ranges(file.size_bytes);
                is_protected && self.read_verified(&video, &ranges).await.is_none()
            };
            if is_needed {
                return true;
            }
        }
        false
    }

    /// Whether reading an original would probably have to wait for a node that is unreachable.
    pub(super) fn is_out_of_reach(&self, blob: &BlobHash) -> bool {
        self.catalog.is_disconnected() && !self.blobs.contains(blob)
    }

    /// The cards of the project that may match, newest first. Each is followed by its `NAME (2)` and
    /// so on.
    pub fn candidates(&self, name: &str, history: &CardHistory) -> Vec<CardId> {
        self.catalog.read(|all| {
            let renamed = history.renamed.iter();
            let renamed: BTreeSet<_> = renamed
                .map(|card| stored_id(all, *card, self.project))
                .collect();
            let mut cards: Vec<_> = all
                .cards()
                .filter(|card| is_same(&card.name, name.trim()) || renamed.contains(&card.id))
                .collect();
            cards.sort_by_key(|card| Reverse(card.created_at));
            cards
                .into_iter()
                .flat_map(|card| std::iter::once(card.id).chain(all.overflow_cards(card.id)))
                .filter(|card| is_in_project(all, *card, self.project))
                .filter(|card| !history.excluded.contains(card))
                .collect()
        })
    }

    /// Returns the number of `files` that the card has, and the paths of those that are complete
    /// recordings. Returns `None` if it has different content at one of the paths.
    async fn compare(
        &self,
        card: CardId,
        files: &[&ManifestFile],
        history: &CardHistory,
    ) -> Option<(usize, Vec<String>)> {
        let is_incomplete = |video: &Video| {
            video
                .blob
                .is_some_and(|blob| history.incomplete.contains(&blob))
        };

        // Many cards can have one name, and their first file usually rules them out.
        let pairs: Vec<(&ManifestFile, Arc<Video>)> = self.catalog.read(|all| {
            let card = stored_id(all, card, self.project);
            files
                .iter()
                .filter_map(|file| Some((*file, file_at(all, card, &file.path)?)))
                .map(|(file, video)| {
                    let can_match = file.size_bytes == video.size_bytes || is_incomplete(&video);
                    can_match.then_some((file, video))
                })
                .collect::<Option<Vec<_>>>()
        })?;

        let shared = pairs.len();
        let (mut stored, offline) = (Vec::new(), offline_nodes(self.catalog));
        for (file, video) in pairs {
            if is_incomplete(&video) {
                continue;
            }
            // An unfinished upload can only be compared by its size.
            let Some(blob) = video.blob else { continue };
            // If the original is cold or its node is down, only the size is compared. `destination`
            // still prevents that original from being replaced.
            if is_unreachable(&video, &offline) || video.is_cold() {
                continue;
            }
            let (ranges, sample) = (sample_ranges(file.size_bytes), file.sample);
            let is_sample = move |bytes: &[u8]| BlobHash::of(bytes) == sample;
            match self.has_bytes(&video, &ranges, is_sample).await {
                Some(true) => {}
                Some(false) => return None,
                // The file isn't sent again only because this node is disconnected.
                None if self.is_out_of_reach(&blob) && !video.is_only_in_archives() => {}
                // A damaged or unreadable original is sent again.
                None => continue,
            }
            // A lost original must be uploaded again, which repairs it.
            if is_recording(&file.path) && !self.catalog.read(|all| all.lacks_original(&video)) {
                stored.push(file.path.clone());
            }
        }
        Some((shared, stored))
    }

    fn matched(&self, card: CardId, stored_paths: Vec<String>) -> CardMatch {
        let offline = offline_nodes(self.catalog);
        self.catalog.read(|all| {
            let id = stored_id(all, card, self.project);
            let files = all.files_of_card(id);
            let unreachable = files.filter(|(_, file)| is_unreachable(file, &offline));
            CardMatch {
                id,
                key: format!("{ID_PREFIX}{card}"),
                stored_paths,
                unreachable_paths: unreachable.map(|(path, _)| path.to_owned()).collect(),
            }
        })
    }

    /// Whether `occupant` has the content of `file`. Returns false if the two cannot be compared.
    async fn has_content(&self, occupant: &Video, file: Incoming) -> bool {
        if occupant.size_bytes != file.size_bytes {
            return false;
        }
        // An unfinished upload has no hash yet. The size matches, so assume that the same file is
        // being uploaded again.
        let Some(blob) = occupant.blob else {
            return true;
        };
        if let Some(incoming) = file.blob {
            return incoming == blob;
        }
        let Some(first) = file.first_chunk else {
            return false;
        };
        self.starts_with(occupant, first).await == Some(true)
    }

    /// Whether the original of `video` has this first chunk; `None` if it can't be compared.
    async fn starts_with(&self, video: &Video, first: ChunkHash) -> Option<bool> {
        let layout = Layout::new(video.size_bytes)?;
        let ranges = [(0, layout.length(0))];
        let is_first = move |bytes: &[u8]| ChunkHash::of(layout, 0, bytes) == first;
        self.has_bytes(video, &ranges, is_first).await
    }

    /// Whether `ranges` of an original satisfy `is_expected`; `None` if they are damaged or can't be
    /// read. Only verified bytes count as a difference. Verifying reads whole chunks, so it is done
    /// only after a mismatch.
    async fn has_bytes(
        &self,
        video: &Video,
        ranges: &[(u64, u32)],
        is_expected: impl Fn(&[u8]) -> bool + Send + Sync,
    ) -> Option<bool> {
        let blob = video.blob?;
        match self.read(blob, ranges.to_vec()).await {
            Some(bytes) if is_expected(&bytes) => return Some(true),
            // In-place media may have no hashes yet.
            Some(_) if video.is_unread() => return Some(false),
            None if !self.blobs.contains(&blob) => return None,
            _ => {}
        }
        let bytes = self.read_verified(video, ranges).await?;
        Some(is_expected(&bytes))
    }

    /// Reads `ranges` of an original from an intact copy, and reports the damaged copies it finds.
    async fn read_verified(&self, video: &Video, ranges: &[(u64, u32)]) -> Option<Vec<u8>> {
        let blob = video.blob?;
        let remote = self.remote.filter(|_| !self.catalog.is_disconnected());
        let fetcher = match remote {
            Some(remote) => remote.clone(),
            None => blob::Fetcher::alone(self.blobs.clone(), self.catalog.clone()),
        };
        let read = Box::pin(async {
            let original = fetcher.open(blob, video.size_bytes).await?;
            original.verified_ranges(ranges).await
        });
        read.await
            .inspect_err(
                |error| warn!(%blob, %error, "cannot verify an original to identify a card"),
            )
            .ok()
    }

    async fn read(&self, blob: BlobHash, ranges: Vec<(u64, u32)>) -> Option<Vec<u8>> {
        if self.is_out_of_reach(&blob) {
            return None;
        }
        let read = read_ranges(self.blobs, self.remote, blob, ranges).await;
        read.inspect_err(|error| warn!(%blob, %error, "cannot read an original to identify a card"))
            .ok()
    }
}
