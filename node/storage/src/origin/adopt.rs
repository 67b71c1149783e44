//! Publishes a file by hard link, if the origin is a folder on the same file system.
//!
//! Nothing is copied or written twice.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// Number of temporary names to try for a link. Names that are in use were left by crashes.
const DRAFTS_MAX: u32 = 64;

/// Links `source` as the object at `parts` below `folder`. The file must already be synced and
/// never change again. Durable once this returns.
///
/// # Errors
/// The files are on different file systems, the file system has no hard links, or the disk fails.
pub(super) fn adopt<'a>(
    folder: &Path,
    parts: impl Iterator<Item = &'a str>,
    source: &Path,
) -> io::Result<()> {
    let target = prepare(folder, parts)?;
    let (draft, ()) = draft(&target, |draft| fs::hard_link(source, draft))?;
    publish(&draft, &target)
}

/// Whether `part` is a plain name. `object_store` percent-encodes other characters, so it would
/// look for the object at a different path.
pub(super) fn is_plain(part: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'-');
    part.bytes().all(is_allowed) && !part.starts_with('.') && !part.is_empty()
}

/// Returns the path of the object at `parts`, and creates its parent folders.
pub(super) fn prepare<'a>(
    folder: &Path,
    parts: impl Iterator<Item = &'a str>,
) -> io::Result<PathBuf> {
    let mut target = folder.to_owned();
    for part in parts {
        if !is_plain(part) {
            return Err(io::Error::from(io::ErrorKind::InvalidInput));
        }
        target.push(part);
    }
    make(folder, target.parent().unwrap_or(folder))?;
    Ok(target)
}

/// Renames a synced temporary file to `target`, or else deletes it. Durable once this returns.
pub(super) fn publish(draft: &Path, target: &Path) -> io::Result<()> {
    // Atomic: readers get either the old object or the new one.
    if let Err(error) = fs::rename(draft, target) {
        drop(fs::remove_file(draft));
        return Err(error);
    }
    // Renaming between two links to the same file does nothing (rename(2)), so the temporary one
    // may remain.
    match fs::remove_file(draft) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    durable::sync_parent(target)
}

/// Calls `create` with a free temporary name of the form that `object_store` uses and omits from
/// listings.
pub(super) fn draft<T>(
    target: &Path,
    create: impl Fn(&Path) -> io::Result<T>,
) -> io::Result<(PathBuf, T)> {
    for number in 1..=DRAFTS_MAX {
        let mut name = target.as_os_str().to_owned();
        name.push(format!("#{number}"));
        let draft = PathBuf::from(name);
        match create(&draft) {
            Ok(created) => return Ok((draft, created)),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            Err(error) => return Err(error),
        }
    }
    Err(io::Error::from(io::ErrorKind::AlreadyExists))
}

/// Creates `within` and its parents up to `folder`, and syncs each.
fn make(folder: &Path, within: &Path) -> io::Result<()> {
    if within.is_dir() {
        return Ok(());
    }
    let above = within.parent().filter(|above| above.starts_with(folder));
    if let Some(above) = above {
        make(folder, above)?;
    }
    match fs::create_dir(within) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
        _ => {}
    }
    above.map_or(Ok(()), durable::sync)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_linked_file_replaces_an_older_object() {
        let dir = tempfile::tempdir().expect("a folder");
        let (folder, object) = (dir.path().join("origin"), "hls/a/clip.mp4");
        fs::create_dir(&folder).expect("made");
        for text in ["first", "second", "second"] {
            let source = dir.path().join(text);
            fs::write(&source, text).expect("written");
            // Simulate a temporary link that was left by a crash.
            fs::create_dir_all(folder.join("hls/a")).expect("made");
            fs::write(folder.join("hls/a/clip.mp4#1"), "half").expect("written");
            adopt(&folder, object.split('/'), &source).expect("linked");
            fs::remove_file(&source).expect("removed");
            let read = fs::read_to_string(folder.join(object)).expect("there");
            assert_eq!(read, text);
        }
        let left = fs::read_dir(folder.join("hls/a")).expect("there").count();
        assert_eq!(left, 2, "the object, and what the crash left");
    }

    #[test]
    fn names_outside_the_folder_are_rejected() {
        let dir = tempfile::tempdir().expect("a folder");
        let source = dir.path().join("a");
        fs::write(&source, "a").expect("written");
        for key in ["../b", "a/../../b", "", "a//b", "%41", "a/.b"] {
            let linked = adopt(&dir.path().join("origin"), key.split('/'), &source);
            assert!(linked.is_err(), "{key}");
        }
        assert!(!dir.path().join("b").exists());
    }
}
