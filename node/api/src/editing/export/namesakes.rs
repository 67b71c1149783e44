//! Pure: warns if a file that isn't in an export could be at the path of one that is.
//!
//! A download separates only its own files, so an earlier one can have the wrong file. Videos
//! in the trash count too, because a download can be older than their deletion.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};
use std::iter::{once, successors};
use std::sync::Arc;

use catalog::Catalog;
use catalog::access::users::Permissions;
use catalog::library::query::{VideoCursor, VideoOrder, VideoQuery};
use catalog::library::video::Video;
use media::interchange::Format;
use protocol::id::{CardId, VideoId};
use protocol::name::{folded, natural_key};

use super::model::Exported;
use super::paths::{Link, has_paths, listed};
use super::zip_paths::{ZipPaths, file_name};
use crate::view::proxy_name;

/// Number of videos that are read at a time. Most names are unique.
const PAGE_SIZE: usize = 16;

/// Equal names within the export, and the current paths of proxies in ZIP downloads, are left to
/// [`super::paths::assign`].
pub(super) fn warning(
    catalog: &Catalog,
    permissions: &Permissions,
    format: Format,
    media_folder: &str,
    zip: &ZipPaths,
    exported: &[Exported],
) -> Option<String> {
    let has_paths = has_paths(format, media_folder);
    let media_folder = match format {
        Format::AvidMarkers | Format::Csv | Format::ResolveMarkers => return None,
        Format::Edl | Format::EdlLongReels => "",
        _ => media_folder,
    };

    let files = exported.iter().flat_map(|one| {
        let recorded = one.recorded.iter().map(|link| (link.video, link, false));
        once((one.video, &one.link, one.proxy.is_some())).chain(recorded)
    });
    let included: BTreeSet<VideoId> = files.clone().map(|(id, ..)| id).collect();
    let separated_proxies: BTreeSet<VideoId> = exported
        .iter()
        .filter(|one| has_paths && one.proxy.is_some())
        .filter(|one| one.source.location != one.link.location(media_folder))
        .map(|one| one.video)
        .collect();

    let trash = Trash::of(catalog, permissions);

    let mut ambiguous = BTreeSet::new();
    for (id, link, is_proxy) in files.filter(|(id, ..)| !separated_proxies.contains(id)) {
        let Some(video) = catalog.video(id) else {
            continue;
        };

        let location = link.location(media_folder);
        let path = folded(location.plain());
        let is_other_file = |other: &Video| {
            !included.contains(&other.id) && (other.blob.is_none() || other.blob != video.blob)
        };
        let is_rival = |other: &Video| {
            if !is_other_file(other) {
                return false;
            }

            let raw = catalog.raw_original_of(other).filter(|_| !is_proxy);
            let file = raw.map_or(other, |(_, raw)| raw);
            let mut rival = Link::new(catalog, file, &link.name, is_proxy);
            rival.card = rival.card.or_else(|| trash.card_name(file));
            folded(rival.location(media_folder).plain()) == path || was_at_path(catalog, file, link)
        };

        // The paths of proxies are compared across projects, as in `ZipPaths`.
        let is_compared =
            |other: &&Video| other.project == video.project || (has_paths && is_proxy);
        let mut trashed = trash.namesakes(video, is_proxy).filter(is_compared);
        let mut with_proxies = zip
            .namesakes(link)
            .filter(|_| is_proxy)
            .filter_map(|id| catalog.video(id));
        if namesakes(catalog, video, is_proxy).any(|other| is_rival(&other))
            || trashed.any(is_rival)
            || with_proxies.any(|other| is_other_file(other) && was_at_path(catalog, other, link))
        {
            ambiguous.insert(location.plain().to_owned());
        }
    }

    let paths = listed(&ambiguous.iter().map(String::as_str).collect())?;
    Some(format!(
        "There are other files with these names, so the NLE can link to the wrong one: {paths}. The other files can be in the trash or in another project. Check these clips after the import, or download only the exported videos to an empty folder and link to that."
    ))
}

/// Whether `other` can have had the path of `link` on a card that has since been removed.
///
/// A removed card leaves no record. But its name and its folders are at the end of the path that the
/// file was uploaded from, and of its folder in the library unless that has changed. The slots of
/// `other` prove nothing: it keeps them in the trash, and it can be on another card too.
fn was_at_path(catalog: &Catalog, other: &Video, link: &Link) -> bool {
    if link.card.is_none() {
        return false;
    }

    let key = |folder: &str| folded(&format!("/{}", folder.replace('\\', "/")));
    let path = link.path_in_own_folder();
    let on_card = key(path.rsplit_once('/').map_or("", |(folder, _)| folder));

    let in_library = other.folder.map(|id| catalog.folder_path(id));
    let mut folders = other.source_folders.iter().chain(&in_library);
    folders.any(|folder| key(folder).ends_with(&on_card))
}

/// The trash of the projects that the user can see.
#[derive(Default)]
struct Trash<'a> {
    /// By each of the [`file_keys`] of their proxies.
    videos: BTreeMap<String, Vec<&'a Video>>,
    card_names: BTreeMap<CardId, &'a str>,
}

impl<'a> Trash<'a> {
    fn of(catalog: &'a Catalog, permissions: &Permissions) -> Self {
        let mut trash = Self::default();
        for trashed in catalog.trash() {
            let video = &trashed.video;
            if !permissions.sees(video.project) {
                continue;
            }

            for key in file_keys(video, true) {
                trash.videos.entry(key).or_default().push(video);
            }
            for card in trashed.cards() {
                trash.card_names.insert(card.id, &card.name);
            }
        }
        trash
    }

    /// The name of the card of `video`, if that card is in the trash.
    fn card_name(&self, video: &Video) -> Option<String> {
        let name = self.card_names.get(&video.slots.first()?.card)?;
        Some((*name).to_owned())
    }

    fn namesakes(&self, video: &Video, is_proxy: bool) -> impl Iterator<Item = &'a Video> {
        let names = file_keys(video, is_proxy);
        file_keys(video, true)
            .into_iter()
            .filter_map(|key| self.videos.get(&key))
            .flatten()
            .copied()
            .filter(move |other| !file_keys(other, is_proxy).is_disjoint(&names))
    }
}

/// Equal for two file names if the originals, or their proxies, have the same name.
fn file_key(filename: &str, is_proxy: bool) -> String {
    if is_proxy {
        folded(&proxy_name(filename))
    } else {
        folded(filename)
    }
}

/// The [`file_key`] of the name of `video`, and of its name on its card, which a rename doesn't change.
fn file_keys(video: &Video, is_proxy: bool) -> BTreeSet<String> {
    let on_card = video.slots.first().map(|slot| file_name(&slot.path));
    once(video.filename.as_str())
        .chain(on_card)
        .map(|name| file_key(name, is_proxy))
        .collect()
}

/// The videos whose original or proxy has the same name as that of `video`, which is one of them.
/// Other projects aren't searched, because the user may not have permission to see them.
fn namesakes(catalog: &Catalog, video: &Video, is_proxy: bool) -> impl Iterator<Item = Arc<Video>> {
    let name = file_key(&video.filename, is_proxy);

    // The originals of two proxies can differ in their extensions.
    let start = match video.filename.rsplit_once('.') {
        Some((stem, _)) => format!("{stem}."),
        None => video.filename.clone(),
    };
    let prefix = natural_key(&start);

    let project = video.project;
    let page_after = move |cursor: VideoCursor| {
        catalog.page_of_videos(&VideoQuery {
            projects: Some(BTreeSet::from([project])),
            order: VideoOrder::Filename,
            after: Some(cursor),
            limit: PAGE_SIZE,
            ..VideoQuery::default()
        })
    };
    let first = page_after(VideoCursor {
        key: start,
        id: VideoId::LEAST,
    });

    successors(Some(first), move |page| page.next.clone().map(page_after))
        .flat_map(|page| page.items)
        .take_while(move |other| natural_key(&other.filename).starts_with(&prefix))
        .filter(move |other| file_key(&other.filename, is_proxy) == name)
}
