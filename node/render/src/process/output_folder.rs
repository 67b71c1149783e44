//! Removes a worker's files from its output folder.

use std::path::{Path, PathBuf};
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
