//! Pure: recognises a storage whose name has changed.
//!
//! The default name is the last component of the path, so a new mount point renames the storage.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;

use catalog::Catalog;
use protocol::id::VideoId;
use protocol::upload::FileState;

/// Number of videos of a former storage that are looked for on this one.
const SAMPLE: usize = 100;

/// The storages in the catalogue that are no longer in the configuration.
pub(super) fn unconfigured<'a>(
    catalog: &'a Catalog,
    configured: &BTreeSet<String>,
) -> Vec<&'a str> {
    let folders = catalog.folders();
    let folders = folders.filter(|folder| !configured.contains(&folder.name));
    folders.map(|folder| folder.name.as_str()).collect()
}

/// The video that had a file with this path, size and time on one of the `former` storages.
pub(super) fn video(
    catalog: &Catalog,
    former: &[&str],
    path: &str,
    state: FileState,
) -> Option<VideoId> {
    former.iter().find_map(|name| {
        let video = catalog.video_in_folder(name, path)?;
        video.state_in_place()?.matches(state).then_some(video.id)
    })
}

/// A former storage whose videos were imported again from the storage `name`, because their paths or
/// modification times have changed.
pub(super) fn duplicated(
    catalog: &Catalog,
    configured: &BTreeSet<String>,
    name: &str,
) -> Option<String> {
    let former = unconfigured(catalog, configured)
        .into_iter()
        .find(|former| {
            let videos = catalog.videos_in_folder(former, None).take(SAMPLE);
            let mut videos = videos.filter(|video| video.state_in_place().is_some());
            videos.any(|video| {
                let copies = video.blob.iter();
                let copies = copies.flat_map(|blob| catalog.videos_of_blob(blob));
                let mut newer = copies.take(SAMPLE).filter(|copy| copy.id > video.id);
                newer.any(|copy| copy.in_place.as_deref().is_some_and(|it| it.folder == name))
            })
        });
    former.map(str::to_owned)
}
