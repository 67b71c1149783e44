//! Pure: rules for the paths of a listing, which the scanners of folders share.

use std::collections::BTreeSet;

use protocol::upload::card;
pub(crate) use protocol::upload::card::{has_extension, split};

/// Maximum depth of subfolders to read.
pub const DEPTH_MAX: usize = 24;

/// Names that operating systems create on removable media.
const SYSTEM_FILES: [&str; 13] = [
    ".ds_store",
    ".documentrevisions-v100",
    ".fseventsd",
    ".metadata_never_index",
    ".spotlight-v100",
    ".temporaryitems",
    ".trashes",
    ".volumeicon.icns",
    "$recycle.bin",
    "desktop.ini",
    "lost+found",
    "system volume information",
    "thumbs.db",
];

/// File extensions of photos and image sequences.
const STILLS: [&str; 18] = [
    "ari", "arw", "arx", "cr2", "cr3", "dng", "dpx", "exr", "heic", "hif", "jpeg", "jpg", "nef",
    "orf", "raf", "rw2", "tif", "tiff",
];

/// Folders in which cameras keep thumbnails, which they may rewrite.
const THUMBNAIL_FOLDERS: [&str; 2] = ["icon", "thmbnl"];

/// The number of files that a card must have (`CardLocation::files`).
///
/// `paths` lists the files in its folder and those that the card already has, in any order. Stored
/// files count, because they would otherwise make up for new ones that are still missing.
pub fn file_count<'a>(paths: impl IntoIterator<Item = &'a str>, skipped: usize) -> u32 {
    let paths: BTreeSet<&str> = paths.into_iter().collect();
    u32::try_from(paths.len() + skipped).unwrap_or(u32::MAX)
}

/// Whether the file is video, audio, camera raw or a photo. Cameras write these once, whereas they
/// rewrite index files, sidecars and thumbnails.
pub fn is_recording(path: &str) -> bool {
    let lower = path.to_ascii_lowercase();
    let extension = lower
        .rsplit_once('.')
        .map_or("", |(_, extension)| extension);
    let folder = lower.rsplit('/').nth(1).unwrap_or_default();
    let is_still = STILLS.contains(&extension) && !THUMBNAIL_FOLDERS.contains(&folder);
    is_still || card::is_video(path) || card::is_audio(path) || card::is_raw(path)
}

/// Whether an operating system created the entry, so that skipping it need not be reported.
pub fn is_system_file(name: &str) -> bool {
    name.starts_with("._") || SYSTEM_FILES.contains(&name.to_ascii_lowercase().as_str())
}

/// Joins two paths, either of which can be empty.
pub(crate) fn join(start: &str, end: &str) -> String {
    let needs_slash = !start.is_empty() && !end.is_empty() && !start.ends_with('/');
    [start, end].join(if needs_slash { "/" } else { "" })
}
