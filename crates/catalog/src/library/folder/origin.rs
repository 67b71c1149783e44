//! Pure: the directories that a file came from, as lists of folder names.

use protocol::upload::card::split;

use super::FOLDER_NAME_MAX_CHARS;
use crate::Catalog;
use crate::library::video::Video;

/// Converts any path into valid folder names.
pub(super) fn names(path: &str) -> Vec<String> {
    path.split(['/', '\\'])
        .map(|name| {
            let printable = name.chars().filter(|letter| !letter.is_control());
            let name: String = printable.take(FOLDER_NAME_MAX_CHARS).collect();
            name.trim().to_owned()
        })
        .filter(|name| !matches!(name.as_str(), "" | "." | ".."))
        .collect()
}

/// The names of a directory, after the name of its card or storage.
pub(super) fn joined((root, directory): (&str, &str)) -> Vec<String> {
    names(&format!("{root}/{directory}"))
}

/// The name of the card and the directory, for each of the file's paths on cards.
pub(super) fn on_cards<'a>(
    catalog: &'a Catalog,
    file: &'a Video,
) -> impl Iterator<Item = (&'a str, &'a str)> {
    file.slots.iter().filter_map(move |slot| {
        let card = catalog.card(slot.card)?;
        Some((card.name.as_str(), split(&slot.path).0))
    })
}

/// The storage and the directory of in-place media.
pub(super) fn in_place(file: &Video) -> Option<(&str, &str)> {
    if let Some(sequence) = file.sequence() {
        return Some((sequence.origin.source_storage()?, sequence.folder.as_str()));
    }

    let location = file.in_place.as_deref()?;
    Some((location.folder.as_str(), split(&location.path).0))
}

/// The first directory that a client has named for the file.
pub(super) fn source(file: &Video) -> Option<&str> {
    let of_frames = file.sequence().map(|sequence| &sequence.folder);
    let source = of_frames.or_else(|| file.source_folders.last())?;

    Some(source.as_str()).filter(|source| !source.is_empty())
}

/// Whether a path starts at the root of a Unix or Windows file system. Clients send the network
/// path `\\server\share` as `UNC/server/share`.
pub(super) fn is_absolute(path: &str) -> bool {
    path.starts_with("UNC/")
        || matches!(
            path.as_bytes(),
            [b'/' | b'\\', ..] | [_, b':', b'/' | b'\\', ..]
        )
}

#[cfg(test)]
mod tests {
    use super::is_absolute;

    #[test]
    fn a_windows_network_path_is_absolute() {
        for path in ["UNC/nas/media/Day 1", "D:/Day 1", "/mnt/Day 1"] {
            assert!(is_absolute(path), "{path}");
        }
        assert!(!is_absolute("UNCUT/Day 1"));
    }
}
