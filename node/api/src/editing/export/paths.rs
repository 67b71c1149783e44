//! Pure: gives each file that an export links to a path that no other file has.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};
use std::iter::once;
use std::path::PathBuf;

use catalog::Catalog;
use catalog::library::video::Video;
use media::archive::paths;
use media::interchange::{Format, Location};
use node_base::listing::frames::{join, split};
use protocol::id::{BlobHash, VideoId};
use protocol::name::{folded, portable, portable_name};

use super::model::Exported;
use super::zip_paths::{ZipPaths, file_name};
use crate::view;

/// Maximum number of paths or names in a warning.
const NAMED_MAX: usize = 4;

/// A file that an export links to.
#[derive(Debug, Clone)]
pub(crate) struct Link {
    pub(super) video: VideoId,
    /// The hash of an original. Copies of one file can share a path.
    pub(super) blob: Option<BlobHash>,
    /// Its name in an export without folders.
    pub(super) name: String,
    /// Its path on its card, on external storage or in a delivery folder, or else its name.
    pub(super) path: String,
    pub(super) card: Option<String>,
    /// Its folder in the library, if it has no other path. Its source folder would reveal the
    /// uploader's paths to viewers.
    pub(super) library_folder: Option<String>,
    /// The name of the original, after which a folder of its own is named.
    pub(super) original_name: String,
    /// Its path on this node, if the export uses that without a media folder.
    pub(super) local: Option<PathBuf>,
}

impl Link {
    /// Links to the original of `video`, or to its edit proxy in the same folder.
    pub(crate) fn new(catalog: &Catalog, video: &Video, name: &str, is_proxy: bool) -> Self {
        let in_place_frames = video
            .sequence()
            .filter(|sequence| sequence.origin.source_storage().is_some());
        let slot = video.slots.first().filter(|_| in_place_frames.is_none());
        let stored = in_place_frames
            .map(catalog::sequence::Sequence::path)
            .or_else(|| slot.map(|slot| slot.path.clone()))
            .or_else(|| video.in_place.as_ref().map(|file| file.path.clone()));

        // Renaming a video doesn't rename its file on a card or on external storage.
        let path = stored.as_deref().map(|stored| {
            let (folder, file) = stored.rsplit_once('/').unwrap_or(("", stored));
            match (video.sequence(), is_proxy) {
                (Some(_), _) => join(folder, name),
                (None, true) => join(folder, &view::proxy_name(file)),
                (None, false) => stored.to_owned(),
            }
        });

        let card = slot.and_then(|slot| catalog.card(slot.card));
        let library_folder = video.folder.filter(|_| stored.is_none());
        Self {
            video: video.id,
            blob: video.blob.filter(|_| !is_proxy),
            name: name.to_owned(),
            path: path.unwrap_or_else(|| name.to_owned()),
            card: card.map(|card| card.name.clone()),
            library_folder: library_folder.map(|id| catalog.folder_path(id)),
            original_name: file_name(stored.as_deref().unwrap_or(&video.filename)).to_owned(),
            local: None,
        }
    }

    /// Keeps the folders, and replaces the file name.
    pub(crate) fn named(mut self, name: &str) -> Self {
        self.path = join(split(&self.path).0, name);
        self
    }

    /// Its location if no other file has the same one.
    pub(super) fn location(&self, media_folder: &str) -> Location {
        match (media_folder, &self.local) {
            ("", None) => Location::Name(self.name.clone()),
            ("", Some(path)) => Location::Path(path.to_string_lossy().into_owned()),
            _ => Location::within(media_folder, self.card.as_deref(), &self.path),
        }
    }

    /// The part of its location that is in a download; `None` for a path on this node.
    fn path_in_download(&self, media_folder: &str) -> Option<String> {
        if media_folder.is_empty() {
            return self.local.is_none().then(|| self.name.clone());
        }

        let card = self
            .card
            .as_deref()
            .filter(|_| media_folder.contains("{card}"));
        Some(join(card.unwrap_or_default(), &self.path))
    }

    /// Its path below its card or its folder in the library.
    pub(super) fn path_in_own_folder(&self) -> String {
        let folder = self.card.as_deref().or(self.library_folder.as_deref());
        join(folder.unwrap_or_default(), &self.path)
    }

    /// A path that no other video has.
    fn path_below_id(&self) -> String {
        let folder = paths::distinct(&portable_name(&self.original_name), &self.video.to_string());
        join(&folder, &self.path)
    }

    fn is_same_file(&self, other: &Self) -> bool {
        self.video == other.video || (self.blob.is_some() && self.blob == other.blob)
    }
}

/// Whether a document in `format` has the paths of its files, not only their names.
pub(super) const fn has_paths(format: Format, media_folder: &str) -> bool {
    match format {
        Format::AvidMarkers
        | Format::Csv
        | Format::ResolveMarkers
        | Format::Edl
        | Format::EdlLongReels => false,
        Format::Ale(_) => !media_folder.is_empty(),
        _ => true,
    }
}

/// The links of an export, in the order of their files in the document.
pub(super) fn links(exported: &[Exported]) -> impl Iterator<Item = &Link> {
    exported
        .iter()
        .flat_map(|one| once(&one.link).chain(&one.recorded))
}

/// Sets the location of every file. Returns a warning if different files have the same name, and
/// `media_folder` doesn't tell them apart in this `format`.
pub(super) fn assign(
    format: Format,
    media_folder: &str,
    zip: &ZipPaths,
    exported: &mut [Exported],
) -> Option<String> {
    let links: Vec<&Link> = links(exported).collect();
    let (locations, separated) = distinct(&links, media_folder, zip);

    let warning = match format {
        Format::AvidMarkers | Format::Csv | Format::ResolveMarkers => None,
        _ if has_paths(format, media_folder) => separated_warning(&locations, &separated),
        _ => equal_names_warning(exported),
    };

    let targets = exported.iter_mut().flat_map(|one| {
        let source = &mut one.source;
        let recorded = source
            .recording
            .iter_mut()
            .flat_map(|recording| &mut recording.files);
        once(&mut source.location).chain(recorded.map(|file| &mut file.location))
    });
    for (target, location) in targets.zip(locations) {
        *target = location;
    }
    warning
}

/// Takes the files of a ZIP download with their paths. Returns the indices of those that share a
/// path with a different file, there or in `zip`, each with the path at which an export expects it.
///
/// No file keeps the shared path, because an export of only the other one would link to it.
pub(crate) fn separate(files: &[(Link, String)], zip: &ZipPaths) -> Vec<(usize, String)> {
    let links: Vec<&Link> = files.iter().map(|(link, _)| link).collect();
    let mut locations: Vec<Location> = files
        .iter()
        .map(|(_, path)| Location::Name(path.clone()))
        .collect();

    let is_taken = |index: usize| zip.is_taken(links[index].video, &files[index].1);
    let taken = (0..files.len()).filter(|&index| is_taken(index)).collect();
    let moved = move_apart(&links, "", zip, taken, &mut locations);

    moved
        .into_iter()
        .map(|index| {
            let (link, shared) = &files[index];
            match locations[index].plain() {
                path if folded(path) == folded(shared) => (index, link.path_below_id()),
                path => (index, path.to_owned()),
            }
        })
        .collect()
}

/// Returns the location of each link, and the indices of those that had to be separated.
fn distinct(
    links: &[&Link],
    media_folder: &str,
    zip: &ZipPaths,
) -> (Vec<Location>, BTreeSet<usize>) {
    let mut locations: Vec<Location> = links
        .iter()
        .map(|link| link.location(media_folder))
        .collect();

    let is_taken = |link: &Link| {
        let path = link.path_in_download(media_folder);
        path.is_some_and(|path| zip.is_taken(link.video, &path))
    };
    let taken = (0..links.len())
        .filter(|&index| is_taken(links[index]))
        .collect();
    let separated = move_apart(links, media_folder, zip, taken, &mut locations);
    (locations, separated)
}

/// Adds a folder to the locations that are `taken` or shared, and returns their indices.
fn move_apart(
    links: &[&Link],
    media_folder: &str,
    zip: &ZipPaths,
    taken: BTreeSet<usize>,
    locations: &mut [Location],
) -> BTreeSet<usize> {
    let locate = |path: String| match media_folder {
        "" => Location::Name(path),
        _ => Location::within(media_folder, None, &path),
    };

    let mut moved = taken;
    moved.extend(conflicts(links, locations.iter().map(Location::plain)));
    for &index in &moved {
        let link = links[index];
        let path = Some(link.path_in_own_folder()).filter(|path| !zip.is_taken(link.video, path));
        locations[index] = locate(path.unwrap_or_else(|| link.path_below_id()));
    }

    // Few downloads have these folders, so the NLE asks for the files instead of linking a wrong one.
    for index in conflicts(links, locations.iter().map(Location::plain)) {
        locations[index] = locate(links[index].path_below_id());
        moved.insert(index);
    }
    moved
}

/// The indices of the links that share their path with a different file. Case is ignored, as on
/// macOS and Windows.
fn conflicts<'a>(links: &[&Link], paths: impl Iterator<Item = &'a str>) -> Vec<usize> {
    let mut groups: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for (index, path) in paths.enumerate() {
        groups
            .entry(folded(&portable(path)))
            .or_default()
            .push(index);
    }

    groups
        .into_values()
        .filter(|group| {
            group
                .iter()
                .any(|&index| !links[index].is_same_file(links[group[0]]))
        })
        .flatten()
        .collect()
}

fn separated_warning(locations: &[Location], separated: &BTreeSet<usize>) -> Option<String> {
    let paths = separated.iter().map(|&index| locations[index].plain());

    let paths = listed(&paths.collect())?;
    Some(format!(
        "Different files have the same name, so the export expects them in separate folders: {paths}. Check these clips when you relink."
    ))
}

/// The warning for a document that has neither folders nor separate recordings.
fn equal_names_warning(exported: &[Exported]) -> Option<String> {
    let links: Vec<&Link> = exported.iter().map(|one| &one.link).collect();
    let equal = conflicts(&links, links.iter().map(|link| link.name.as_str()));

    let names = equal.iter().map(|&index| links[index].name.as_str());
    let names = listed(&names.collect())?;
    Some(format!(
        "Different files have the same name, and this export has no folders to tell them apart: {names}. Relink by reel and timecode, or export XML or OTIO."
    ))
}

pub(super) fn listed(names: &BTreeSet<&str>) -> Option<String> {
    let first: Vec<&str> = names.iter().copied().take(NAMED_MAX).collect();
    match names.len() {
        0 => None,
        1..=NAMED_MAX => Some(first.join(", ")),
        count => Some(format!(
            "{} and {} more",
            first.join(", "),
            count - NAMED_MAX
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn link(number: u128, card: Option<&str>, path: &str) -> Link {
        Link {
            video: VideoId::from_uuid(uuid::Uuid::from_u128(number)),
            blob: None,
            name: path.rsplit('/').next().unwrap().to_owned(),
            path: path.to_owned(),
            card: card.map(str::to_owned),
            library_folder: None,
            original_name: "a.mxf".to_owned(),
            local: None,
        }
    }

    #[track_caller]
    fn check(links: &[&Link], media_folder: &str, expected: &[&str]) {
        let (locations, _) = distinct(links, media_folder, &ZipPaths::default());
        let paths: Vec<&str> = locations.iter().map(Location::plain).collect();
        assert_eq!(paths, expected);
    }

    #[test]
    fn only_files_with_the_same_path_get_more_folders() {
        let first = link(1, Some("A"), "CLIP/C1.MP4");
        let second = link(2, Some("B"), "CLIP/c1.mp4");
        let other = link(3, Some("B"), "CLIP/C2.MP4");

        let links = [&first, &second, &other];
        check(&links, "", &["A/CLIP/C1.MP4", "B/CLIP/c1.mp4", "C2.MP4"]);
        check(
            &links,
            "/m",
            &["/m/A/CLIP/C1.MP4", "/m/B/CLIP/c1.mp4", "/m/CLIP/C2.MP4"],
        );
        assert!(
            distinct(&links, "/m/{card}", &ZipPaths::default())
                .1
                .is_empty()
        );
        check(&[&first, &first], "", &["C1.MP4", "C1.MP4"]);
    }

    #[test]
    fn library_folders_separate_uploads_unless_they_are_copies() {
        let mut first = link(1, None, "a.wav");
        let mut second = link(2, None, "a.wav");
        second.library_folder = Some("Day 2/Audio".to_owned());
        check(&[&first, &second], "", &["a.wav", "Day 2/Audio/a.wav"]);

        first.blob = Some(BlobHash::of(b"pcm"));
        second.blob = first.blob;
        check(&[&first, &second], "", &["a.wav", "a.wav"]);
    }

    #[test]
    fn no_file_in_a_zip_download_keeps_a_shared_path() {
        let mut files = [
            (link(1, None, "a.mov"), "a.mov"),
            (link(2, None, "a.mov"), "a.mov"),
            (link(3, None, "b.mov"), "b.mov"),
            (link(4, Some("X"), "C1.mov"), "X/C1.mov"),
            (link(5, Some("X"), "C1.mov"), "X/C1.mov"),
            (link(6, Some("Y"), "C1.mov"), "Y/C1.mov"),
        ]
        .map(|(link, path)| (link, path.to_owned()));
        files[1].0.library_folder = Some("Day 2".to_owned());

        let by_id = |index: usize| {
            let (link, _) = &files[index];
            (index, link.path_below_id())
        };
        let by_folder = (1, "Day 2/a.mov".to_owned());
        assert_eq!(
            separate(&files, &ZipPaths::default()),
            [by_id(0), by_folder, by_id(3), by_id(4)]
        );
    }

    #[test]
    fn ids_separate_cards_with_the_same_name() {
        let [first, second] = [1, 2].map(|number| link(number, Some("Untitled"), "C1.MXF"));
        let path = |link: &Link| format!("/m/{}", link.path_below_id());
        check(
            &[&first, &second],
            "/m/{card}",
            &[&path(&first), &path(&second)],
        );
    }
}
