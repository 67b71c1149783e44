//! Pure: computes from the catalogue which files belong in a delivery folder.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use catalog::Catalog;
use catalog::library::in_place::Loss;
use catalog::library::video::Video;
use catalog::upload::card::Slot;
use node_base::config::FileKind;
use node_base::delivery_journal::record::{File, OnCard, Source, Subject};
use protocol::id::{BlobHash, CardId, GenerationId, NodeId, ProjectId, VideoId};
use protocol::time::Timestamp;

use super::names;

/// Name of the folder beside the original in which NLEs look for proxies.
const PROXIES: &str = "Proxy";
const SUBCLIPS: &str = "Subclips";

/// Folder with the checksum files that came with a card. Its files are not listed in the delivered
/// checksum file.
const MHL_FOLDER: &str = "ascmhl/";

/// Selects the files to deliver.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rules {
    /// Only videos of this project.
    pub project: Option<ProjectId>,
    /// The restricted projects other than `project`. Their files don't belong in the folder.
    pub restricted: BTreeSet<ProjectId>,
    /// Only edit proxies of this preset.
    pub preset: Option<String>,
    pub files: BTreeSet<FileKind>,
    /// The nodes whose proxies are delivered before they are in the origin.
    pub nearby: BTreeSet<NodeId>,
}

/// A file that belongs in the delivery folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DesiredFile {
    pub source: Source,
    /// Relative to the folder of its card, or to the delivery folder; may be empty. Not sanitised.
    pub folder: String,
    /// Name without extension.
    pub stem: String,
    /// Creation time. If two files have the same name, the older one gets it.
    pub since: Timestamp,
    pub original: OriginalState,
    pub is_outdated: bool,
}

/// The state of the original that a delivered file was made from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OriginalState {
    Uploaded,
    InPlace,
    /// The in-place file is missing.
    Gone,
    /// A different file has its path.
    Replaced,
}

impl OriginalState {
    fn of(video: &Video) -> Self {
        if let Some(sequence) = video.sequence().filter(|it| it.storage().is_some()) {
            return if sequence.is_missing {
                Self::Gone
            } else {
                Self::InPlace
            };
        }
        let location = video.in_place.as_deref().filter(|_| video.slots.is_empty());
        match location.map(|location| location.missing.map(|missing| missing.why)) {
            None => Self::Uploaded,
            Some(None) => Self::InPlace,
            Some(Some(Loss::Gone)) => Self::Gone,
            Some(Some(Loss::Replaced)) => Self::Replaced,
        }
    }
}

/// A card with files in the folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Card {
    pub name: String,
    pub since: Timestamp,
}

/// The desired state: all files that belong in the delivery folder.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DesiredFiles {
    pub(super) videos: BTreeMap<VideoId, Vec<(Subject, DesiredFile)>>,
    pub(super) lists: BTreeMap<CardId, DesiredFile>,
    /// Includes cards that no longer have any files.
    pub(super) cards: BTreeMap<CardId, Card>,
    /// The in-place videos in the trash.
    pub(super) trashed: BTreeSet<VideoId>,
    /// The videos with a delivered proxy that no longer exist. An upload from an outage ends like
    /// this if the other side has received the same file, whose proxy then gets its name.
    pub(super) vanished: BTreeSet<VideoId>,
}

/// An original on a card.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Original {
    pub path: String,
    pub size_bytes: u64,
    /// `None` for an empty file.
    pub blake3: Option<BlobHash>,
}

impl DesiredFiles {
    pub fn files(&self) -> impl Iterator<Item = (Subject, &DesiredFile)> {
        let videos = self.videos.values().flatten();
        let lists = self.lists.iter();
        let lists = lists.map(|(card, file)| (Subject::ChecksumFile { card: *card }, file));
        videos
            .map(|(subject, file)| (subject.clone(), file))
            .chain(lists)
    }

    pub fn card(&self, id: CardId) -> Option<&Card> {
        self.cards.get(&id)
    }

    /// Recomputes the desired files of a video. Returns whether they changed.
    pub fn update(&mut self, catalog: &Catalog, rules: &Rules, id: VideoId) -> bool {
        let video = catalog.video(id).filter(|video| rules.includes(video));
        let new = video.map_or_else(Vec::new, |video| of_video(catalog, rules, video));
        for card in new.iter().filter_map(|(subject, _)| subject.card()) {
            self.add_card(catalog, card);
        }
        let old = if new.is_empty() {
            self.videos.remove(&id).unwrap_or_default()
        } else {
            let old = self.videos.insert(id, new.clone());
            old.unwrap_or_default()
        };
        old != new
    }

    /// Recomputes the desired checksum file of a card. Returns whether it changed.
    pub fn update_list(&mut self, catalog: &Catalog, rules: &Rules, id: CardId) -> bool {
        let card = catalog.card(id);
        let card = card.filter(|_| rules.files.contains(&FileKind::ChecksumFiles));
        let originals = card.and_then(|_| originals(catalog, rules, id));
        let file = card.zip(originals).map(|(card, originals)| DesiredFile {
            source: source(&originals),
            folder: String::new(),
            stem: names::stem(&card.name),
            since: card.created_at,
            original: OriginalState::Uploaded,
            is_outdated: false,
        });
        let Some(file) = file else {
            return self.lists.remove(&id).is_some();
        };
        self.add_card(catalog, id);
        let old = self.lists.insert(id, file.clone());
        old != Some(file)
    }

    fn add_card(&mut self, catalog: &Catalog, id: CardId) {
        if let Some(card) = catalog.card(id) {
            self.cards.entry(id).or_insert_with(|| Card {
                name: card.name.clone(),
                since: card.created_at,
            });
        }
    }
}

impl Rules {
    pub(super) fn includes(&self, video: &Video) -> bool {
        match self.project {
            Some(project) => video.project == project,
            None => !self.restricted.contains(&video.project),
        }
    }

    /// Whether the rendered file `id` belongs in the folder.
    pub(super) fn delivers(&self, catalog: &Catalog, id: GenerationId) -> bool {
        let video = catalog
            .generation(id)
            .and_then(|it| catalog.video(it.video));
        let Some(video) = video.filter(|video| self.includes(video)) else {
            return false;
        };

        let files = of_video(catalog, self, video);
        files.iter().any(|(_, file)| match file.source {
            Source::Proxy { generation, .. } | Source::Subclip { generation } => generation == id,
            Source::Card(_) => false,
        })
    }

    /// Whether `file` is from a restricted project. Its video can be in the trash.
    pub(super) fn restricts(&self, catalog: &Catalog, file: &File) -> bool {
        let is_restricted = |video: &Video| self.restricted.contains(&video.project);
        match file.subject {
            Subject::Proxy { video, .. } | Subject::Subclip { video, .. } => {
                catalog.original(video).is_some_and(is_restricted)
            }
            Subject::ChecksumFile { card } => {
                let mut files = catalog.files_of_card(card);
                files.any(|(_, file)| is_restricted(file))
            }
        }
    }
}

fn of_video(catalog: &Catalog, rules: &Rules, video: &Video) -> Vec<(Subject, DesiredFile)> {
    if !video.is_media() {
        return Vec::new();
    }
    let mut files = Vec::new();
    let mut locations: Vec<Option<OnCard>> = video
        .slots
        .iter()
        .map(|slot| {
            let (card, path) = (slot.card, slot.path.clone());
            Some(OnCard { card, path })
        })
        .collect();
    if locations.is_empty() {
        locations.push(None);
    }
    let proxies = catalog.proxies_of_video(video.id).filter_map(|proxy| {
        let preset = rules.preset.as_ref();
        // NLEs link to the delivered file, so a review file is only delivered if its preset is named.
        let is_needed = match preset {
            Some(preset) => *preset == proxy.preset.name,
            None => proxy.preset.is_for_editing(),
        };
        let unpublished = catalog.unpublished_file(proxy);
        let unpublished = unpublished.filter(|(_, node)| rules.nearby.contains(node));
        let generation = proxy.rendered.or_else(|| Some(unpublished?.0.id));
        let generation = generation.filter(|_| is_needed)?;
        Some((proxy.id, generation))
    });
    // Proxies are sorted oldest first.
    let newest = proxies.last();
    let newest = newest.filter(|_| rules.files.contains(&FileKind::Proxies));
    for on in locations {
        let (folder, name) = original_path(video, on.as_ref().map(|on| &*on.path));
        if let Some((proxy, generation)) = newest {
            let plain = video.sequence().map(|_| video.plain_filename());
            let name = plain.as_deref().unwrap_or(name);
            let file = DesiredFile {
                source: Source::Proxy { proxy, generation },
                folder: path(folder, PROXIES),
                stem: names::stem_of_file(name),
                since: video.created_at,
                original: OriginalState::of(video),
                is_outdated: catalog.is_outdated(generation),
            };
            let on = on.clone();
            files.push((
                Subject::Proxy {
                    video: video.id,
                    on,
                },
                file,
            ));
        }
        if !rules.files.contains(&FileKind::Subclips) {
            continue;
        }
        for subclip in catalog.subclips_of_video(video.id) {
            let Some(generation) = subclip.rendered else {
                continue;
            };
            let file = DesiredFile {
                source: Source::Subclip { generation },
                folder: path(folder, SUBCLIPS),
                stem: names::stem(&subclip.name),
                since: subclip.created_at,
                // NLEs do not link subclip files by the name of the original.
                original: OriginalState::Uploaded,
                is_outdated: catalog.is_outdated(generation),
            };
            let (video, subclip, on) = (video.id, subclip.id, on.clone());
            files.push((Subject::Subclip { video, subclip, on }, file));
        }
    }
    files
}

/// The folder and name of a video's original. `on_card` is its path on a card.
fn original_path<'a>(video: &'a Video, on_card: Option<&'a str>) -> (&'a str, &'a str) {
    if let Some(sequence) = video
        .sequence()
        .filter(|it| it.origin.source_storage().is_some())
    {
        return (&sequence.folder, &video.filename);
    }
    let in_place = video.in_place.as_deref().map(|location| &*location.path);
    // A video that is neither on a card nor in place has only a file name, which is not treated as
    // a path.
    on_card.or(in_place).map_or(("", &*video.filename), |path| {
        path.rsplit_once('/').unwrap_or(("", path))
    })
}

fn path(folder: &str, last: &str) -> String {
    let parts = folder.split('/').filter(|part| !part.is_empty());
    parts.chain([last]).collect::<Vec<_>>().join("/")
}

/// Returns the originals that a card's checksum file lists; `None` if one is still being uploaded,
/// or if there are none.
pub fn originals(catalog: &Catalog, rules: &Rules, card: CardId) -> Option<Vec<Original>> {
    // A card's own checksum file can have the delivered one's name, which would then fail to verify.
    let own_name = format!("{}.mhl", names::stem(&catalog.card(card)?.name));
    let is_listed =
        |path: &str| !path.starts_with(MHL_FOLDER) && !path.eq_ignore_ascii_case(&own_name);

    let files = catalog.files_of_card(card);
    let files = files.filter(|(path, file)| rules.includes(file) && is_listed(path));
    let mut originals = Vec::new();
    for (path, file) in files {
        originals.push(Original {
            path: path.to_owned(),
            size_bytes: file.size_bytes,
            blake3: Some(file.blob?),
        });
    }
    if originals.is_empty() {
        return None;
    }
    let empty = catalog.card(card).into_iter().flat_map(|card| &card.empty);
    originals.extend(empty.map(|path| Original {
        path: path.clone(),
        size_bytes: 0,
        blake3: None,
    }));
    originals.sort_by(|one, other| one.path.cmp(&other.path));
    Some(originals)
}

/// Returns a fingerprint of a card: a hash of the paths and hashes of its originals.
pub fn source(originals: &[Original]) -> Source {
    let mut hasher = blake3::Hasher::new();
    for Original { path, blake3, .. } in originals {
        // NUL is a safe separator, because paths contain no control characters.
        hasher.update(path.as_bytes()).update(b"\0");
        hasher.update(
            blake3
                .as_ref()
                .map_or(&[], |hash| hash.as_bytes().as_slice()),
        );
    }
    Source::Card(hasher.finalize().into())
}

/// Whether the source of `file` has been permanently deleted.
pub fn is_gone(catalog: &Catalog, file: &File) -> bool {
    match &file.subject {
        Subject::Proxy { video, .. } | Subject::Subclip { video, .. }
            if catalog.trashed(*video).is_some() =>
        {
            false
        }
        Subject::Proxy { video, on } => match file.source {
            // An offline proxy can be lost with its node, or with a video that the other side has
            // received too. Its file stays until the rule replaces it.
            Source::Proxy { proxy, .. } => {
                let slot = on.clone().map(|OnCard { card, path }| Slot { card, path });
                let successor = slot.and_then(|slot| catalog.file_at(&slot));
                catalog.proxy(proxy).is_none()
                    && !catalog.expects_first_proxy(successor.unwrap_or(*video))
            }
            _ => catalog.video(*video).is_none(),
        },
        Subject::Subclip { subclip, .. } => {
            let subclip = catalog.subclip(*subclip);
            subclip.is_none_or(|subclip| subclip.rendered.is_none())
        }
        Subject::ChecksumFile { card } => {
            let mut trash = catalog.trash();
            catalog.card(*card).is_none()
                && !trash.any(|one| one.video.slots.iter().any(|slot| slot.card == *card))
        }
    }
}
