//! Pure: chooses the originals or the proxies of several videos, and their paths in a download.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use api_types::library::download::MissingFile;
use catalog::Catalog;
use catalog::access::users::Permission;
use catalog::editing::proxy::Proxy;
use catalog::library::video::{self, Video};
use media::archive::paths::distinct;
use node_base::listing::frames::{join, split};
use protocol::id::{CardId, VideoId};
use protocol::name::{folded, portable, portable_name};

use super::request::{Content, RequestedFile, assign_paths};
use crate::access::permissions::Access;
use crate::editing::export::model::{MediaFiles, newest_proxy};
use crate::editing::export::paths::{Link, separate};
use crate::editing::export::zip_paths::ZipPaths;
use crate::error::Error;
use crate::view;

/// Top-level folder of edit proxies. A proxy can have the same name as its original, which it would
/// replace when the download is saved beside the card. `Proxy` folders beside the originals are no
/// safer, because cameras record their own proxies there.
const PROXIES: &str = "Proxies";

#[derive(Debug)]
pub(super) struct Selection {
    pub(super) videos: Vec<VideoId>,
    pub(super) media: MediaFiles,
    /// Selects the proxies of this preset instead of the newest edit proxies.
    pub(super) preset: Option<String>,
    pub(super) has_separate_names: bool,
}

#[derive(Debug, Default)]
pub(super) struct Chosen {
    pub(super) files: Vec<RequestedFile>,
    /// The further files of spanned recordings, which were not selected themselves.
    pub(super) parts: BTreeSet<VideoId>,
    pub(super) unfinished: Vec<MissingFile>,
}

impl Selection {
    pub(super) fn choose(&self, catalog: &Catalog, access: &Access) -> Result<Chosen, Error> {
        let mut chosen = Chosen::default();
        let permission = match self.media {
            MediaFiles::Originals => Permission::DownloadOriginal,
            MediaFiles::Proxies => Permission::DownloadFile,
        };
        for id in &self.videos {
            access.check(catalog, permission, *id)?;
        }
        if self.media == MediaFiles::Originals {
            chosen.parts = self.parts(catalog, access);
        }

        let (mut videos, mut folder) = (Vec::new(), PROXIES.to_owned());
        for id in self.videos.iter().chain(&chosen.parts) {
            let video = catalog.video(*id);
            let video: &Video = video.ok_or_else(|| Error::video_not_found(*id))?;

            let file = match (self.media, self.proxy(catalog, *id)) {
                (MediaFiles::Originals, _) if video.blob.is_some() => original(catalog, video),
                (MediaFiles::Proxies, Some(proxy)) => {
                    // An NLE must not find a review file or a master among the edit proxies.
                    if !proxy.preset.is_for_editing() {
                        folder = portable_name(&proxy.preset.name);
                    }
                    proxy_file(catalog, video, proxy)
                }
                _ => {
                    chosen.unfinished.extend(self.unfinished(video));
                    continue;
                }
            };
            chosen.files.push(file);
            videos.push(video);
        }

        if self.has_separate_names {
            self.separate_names(catalog, access, &videos, &mut chosen.files);
            separate_cards(&mut chosen.files);
        }
        assign_paths(&mut chosen.files);
        if self.media == MediaFiles::Proxies {
            for file in &mut chosen.files {
                file.path = join(&folder, &file.path);
            }
        }
        Ok(chosen)
    }

    /// The further files of the videos that the caller can download and hasn't selected.
    fn parts(&self, catalog: &Catalog, access: &Access) -> BTreeSet<VideoId> {
        let is_allowed = |id: &VideoId| {
            let checked = access.check(catalog, Permission::DownloadOriginal, *id);
            checked.is_ok()
        };
        let videos = self.videos.iter().filter_map(|id| catalog.video(*id));
        let parts = videos.flat_map(|video| video.span().parts.iter().copied());

        let mut parts: BTreeSet<VideoId> = parts.filter(is_allowed).collect();
        for id in &self.videos {
            parts.remove(id);
        }
        parts
    }

    fn proxy<'a>(&self, catalog: &'a Catalog, video: VideoId) -> Option<&'a Proxy> {
        let Some(name) = &self.preset else {
            return newest_proxy(catalog, video);
        };
        let finished = catalog
            .proxies_of_video(video)
            .filter(|proxy| proxy.preset.name == *name)
            .filter(|proxy| catalog.file_of_proxy(proxy).is_some());
        finished.last().map(AsRef::as_ref)
    }

    /// Why `video` has no file; `None` if it needs none.
    fn unfinished(&self, video: &Video) -> Option<MissingFile> {
        let probe = video.probe.as_deref();
        let is_footage = video.status != video::Status::Kept
            && probe.is_none_or(|it| !it.is_still() && !it.is_audio());

        let reason = match (self.media, &self.preset) {
            (MediaFiles::Originals, _) => "Its upload has not finished.".to_owned(),
            _ if !is_footage => return None,
            (_, None) => "It has no finished edit proxy.".to_owned(),
            (_, Some(name)) => format!("It has no finished file with the preset {name:?}."),
        };
        let name = video.filename.clone();
        Some(MissingFile { name, reason })
    }

    /// Moves different files with the same path into folders. There is a file for each video.
    fn separate_names(
        &self,
        catalog: &Catalog,
        access: &Access,
        videos: &[&Video],
        files: &mut [RequestedFile],
    ) {
        let is_proxy = self.media == MediaFiles::Proxies;
        let (mut movable, mut links) = (Vec::new(), Vec::new());
        for (video, file) in videos.iter().zip(files) {
            let path = match &file.card {
                None => file.path.clone(),
                Some((_, card)) if is_proxy => join(card, &file.path),
                // An NLE needs a card's structure to join spanned recordings.
                Some(_) => continue,
            };
            let name = split(&file.path).1;
            let link = Link::new(catalog, video, name, is_proxy);
            // A link expects the extension of an edit proxy.
            let is_review_file = is_proxy && name != view::proxy_name(name);
            links.push((
                if is_review_file {
                    link.named(name)
                } else {
                    link
                },
                path,
            ));
            movable.push(file);
        }

        let others = if is_proxy {
            ZipPaths::of(catalog, &access.0, links.iter().map(|(link, _)| link))
        } else {
            ZipPaths::default()
        };
        for (index, path) in separate(&links, &others) {
            movable[index].card = None;
            movable[index].path = path;
        }
    }
}

pub(super) fn original(catalog: &Catalog, video: &Video) -> RequestedFile {
    let slot = video.slots.first();
    let card = slot.and_then(|slot| catalog.card(slot.card));
    let (path, content) = match (slot.filter(|_| card.is_some()), video.sequence()) {
        (Some(slot), Some(_)) => (slot.path.clone(), Content::Shot(video.id, BTreeSet::new())),
        (Some(slot), None) => (slot.path.clone(), Content::Original(video.id)),
        (None, Some(_)) => (portable_name(&video.stem()), Content::Sequence(video.id)),
        (None, None) => (video.plain_filename(), Content::Original(video.id)),
    };

    RequestedFile {
        name: path.clone(),
        card: card.map(|card| (card.id, card.name.clone())),
        path,
        modified_at: video.created_at,
        content,
    }
}

fn proxy_file(catalog: &Catalog, video: &Video, proxy: &Proxy) -> RequestedFile {
    let original = original(catalog, video);
    let on_card = original.card.as_ref().map(|_| split(&original.path).0);
    let name = view::proxy_file_name(video, proxy);
    let path = join(on_card.unwrap_or_default(), &name);

    RequestedFile {
        name: path.clone(),
        path,
        content: Content::Proxy(proxy.id),
        ..original
    }
}

/// Renames cards that have the same name and a common path. None keeps the shared name, because an
/// export of the other would link to its files.
fn separate_cards(files: &mut [RequestedFile]) {
    let mut cards_by_path: BTreeMap<String, BTreeSet<CardId>> = BTreeMap::new();
    for file in &*files {
        if let Some((id, name)) = &file.card {
            let path = folded(&portable(&join(name, &file.path)));
            cards_by_path.entry(path).or_default().insert(*id);
        }
    }
    let shared = cards_by_path.into_values().filter(|cards| cards.len() > 1);
    let shared: BTreeSet<CardId> = shared.flatten().collect();

    for (id, name) in files.iter_mut().filter_map(|file| file.card.as_mut()) {
        if shared.contains(id) {
            *name = distinct(name, &id.to_string());
        }
    }
}
