//! Inspects and clears a worker's output folder.

use std::path::{Path, PathBuf};
use std::time::SystemTime;
use std::{fs, io};

/// The entries of `folder`. A request without an output folder has an empty path.
pub(super) fn list(folder: &Path) -> io::Result<Vec<PathBuf>> {
    if folder.as_os_str().is_empty() {
        return Ok(Vec::new());
    }
    fs::read_dir(folder)?
        .map(|entry| Ok(entry?.path()))
        .collect()
}

/// When a file in `folder` or below it was last written. `None` if there is no file.
pub(super) fn last_write(folder: &Path) -> Option<SystemTime> {
    let (mut paths, mut newest) = (list(folder).ok()?, None);
    while let Some(path) = paths.pop() {
        // The worker can rename or remove an entry at any time.
        match fs::symlink_metadata(&path) {
            Ok(entry) if entry.is_dir() => paths.extend(list(&path).unwrap_or_default()),
            Ok(entry) => newest = newest.max(entry.modified().ok()),
            Err(_) => {}
        }
    }
    newest
}

/// Removes all entries of `folder` except those in `keep`, without following symbolic links.
pub(super) fn clear(folder: &Path, keep: &[PathBuf]) -> io::Result<()> {
    for path in list(folder)?.iter().filter(|path| !keep.contains(path)) {
        if fs::symlink_metadata(path)?.is_dir() {
            fs::remove_dir_all(path)?;
        } else {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clearing_keeps_every_input() {
        let scratch = tempfile::tempdir().unwrap();
        let folder = scratch.path();
        let inputs = ["audio.wav", "layout.json", "scripts/__main__.py"];
        fs::create_dir_all(folder.join("scripts")).unwrap();
        for name in inputs {
            fs::write(folder.join(name), name).unwrap();
        }
        let keep = list(folder).unwrap();

        fs::write(folder.join("engine.json"), "{").unwrap();
        fs::create_dir_all(folder.join("partial/nested")).unwrap();
        std::os::unix::fs::symlink("scripts", folder.join("link")).unwrap();
        clear(folder, &keep).unwrap();

        assert_eq!(list(folder).unwrap().len(), inputs.len());
        for name in inputs {
            assert_eq!(fs::read_to_string(folder.join(name)).unwrap(), name);
        }
    }
}
