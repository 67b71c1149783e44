//! Pure: finds the paths at which a ZIP download can have the proxy of another video.
//!
//! An export and a download needn't have the same videos, so this compares all that have a proxy.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use catalog::Catalog;
use catalog::access::users::Permissions;
use protocol::id::{CardId, VideoId};
use protocol::name::{folded, portable};

use super::paths::Link;
use crate::view::{camera_name, proxy_name};

/// The paths of proxies below a ZIP archive's folder `Proxies`. The default has none.
#[derive(Debug, Default)]
pub(crate) struct ZipPaths {
    videos: BTreeMap<String, BTreeSet<VideoId>>,
    /// The videos whose proxies have each file name, in any folder.
    names: BTreeMap<String, BTreeSet<VideoId>>,
    /// The cards of each folder name. All but one of them get a numbered folder.
    cards: BTreeMap<String, BTreeSet<CardId>>,
}

impl ZipPaths {
    /// The proxies that can have the file name of one of `links`. Hidden projects are left out,
    /// because the result would reveal their names.
    pub(crate) fn of<'a>(
        catalog: &Catalog,
        permissions: &Permissions,
        links: impl Iterator<Item = &'a Link>,
    ) -> Self {
        let names: BTreeSet<String> = links
            .flat_map(|link| [file_key(&link.name), file_key(&link.path)])
            .flat_map(|name| unnumbered(&name).into_iter().chain([name]))
            .collect();
        let videos = catalog
            .proxies()
            .filter(|proxy| proxy.preset.is_for_editing())
            .filter_map(|proxy| catalog.video(proxy.video))
            .filter(|video| permissions.sees(video.project));

        let mut paths = Self::default();
        let mut cards = BTreeSet::new();
        for video in videos {
            let slot = video.slots.first();
            cards.extend(slot.map(|slot| slot.card));

            let name = proxy_name(&camera_name(video));
            if names.contains(&key(&name)) {
                paths.add(&Link::new(catalog, video, &name, true));
            }
        }

        for card in cards.into_iter().filter_map(|id| catalog.card(id)) {
            let folder = key(&card_folder(&card.name));
            paths.cards.entry(folder).or_default().insert(card.id);
        }
        paths
    }

    /// Whether a video other than `video` can have its proxy at `path`.
    pub(super) fn is_taken(&self, video: VideoId, path: &str) -> bool {
        let path = key(path);
        let videos_at = |path: &str| self.videos.get(path).into_iter().flatten();
        let has_other = |path: &str| videos_at(path).any(|other| *other != video);

        let is_numbered_file = unnumbered(&path).is_some_and(|plain| videos_at(&plain).count() > 1);
        let is_on_numbered_card = path.split_once('/').is_some_and(|(folder, inside)| {
            unnumbered(folder).is_some_and(|plain| {
                self.cards.get(&plain).is_some_and(|cards| cards.len() > 1)
                    && has_other(&format!("{plain}/{inside}"))
            })
        });

        has_other(&path) || is_numbered_file || is_on_numbered_card
    }

    /// The videos whose proxies have the file name of `link`, which can be one of them.
    pub(super) fn namesakes(&self, link: &Link) -> impl Iterator<Item = VideoId> {
        let videos = self.names.get(&file_key(&link.path));
        videos.into_iter().flatten().copied()
    }

    /// Adds the usual path of a proxy, and the one that it has with separate names.
    fn add(&mut self, link: &Link) {
        let namesakes = self.names.entry(file_key(&link.path)).or_default();
        namesakes.insert(link.video);

        let usual = match &link.card {
            Some(card) => format!("{}/{}", card_folder(card), link.path),
            None => link.name.clone(),
        };

        for path in [usual, link.path_in_own_folder()] {
            let videos = self.videos.entry(key(&path)).or_default();
            videos.insert(link.video);
        }
    }
}

fn card_folder(name: &str) -> String {
    name.replace('/', "_")
}

pub(super) fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

fn file_key(path: &str) -> String {
    key(file_name(path))
}

/// Equal for two paths that are the same file once they are extracted.
fn key(path: &str) -> String {
    folded(&portable(path))
}

/// The path from which [`protocol::name::numbered`] can have made `path`.
fn unnumbered(path: &str) -> Option<String> {
    let (start, end) = path.rsplit_once('-')?;
    let extension = end.trim_start_matches(|letter: char| letter.is_ascii_digit());

    let has_number = extension.len() < end.len() && !end.starts_with('0');
    (has_number && (extension.is_empty() || extension.starts_with('.')))
        .then(|| format!("{start}{extension}"))
}
