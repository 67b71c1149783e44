//! Keeps binaries for format level 1 out of the data folder, and holds up an upgrade from level 6.

use std::fs::{self, File};
use std::{io, path::Path};

use protocol::format_level::{FormatLevel, FormatLevels};
use rustix::fs::{CWD, RenameFlags, renameat_with};

use crate::app::data_folder::{HELD, LOCK};

/// The format levels that a node supports while its file lacks keys that an administrator has to
/// choose.
pub(crate) const LEVELS_WITHOUT_CHOICES: FormatLevels = FormatLevels {
    newest: FormatLevel::SIXTH,
    ..FormatLevels::OWN
};

/// Replaces the lock file by a folder, and returns the locked file in it.
pub(crate) fn lock_out_first_level(path: &Path) -> io::Result<File> {
    let (lock, beside) = (path.join(LOCK), path.join("lock.new"));
    match fs::remove_dir_all(&beside) {
        Err(error) if error.kind() == io::ErrorKind::NotADirectory => fs::remove_file(&beside)?,
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    fs::create_dir(&beside)?;
    let held = File::create(beside.join(HELD))?;
    held.try_lock()?;
    // Swap atomically, so that the lock path always exists and no other process can take it.
    if renameat_with(CWD, &beside, CWD, &lock, RenameFlags::EXCHANGE).is_ok() {
        fs::remove_file(&beside)?;
    } else {
        // Some network file systems cannot exchange two names.
        fs::remove_file(&lock)?;
        fs::rename(&beside, &lock)?;
    }
    durable::sync(path)?;
    Ok(held)
}
