//! Removes delivered files, and the folders that were created for them.

use std::io;

use node_base::delivery_journal::Journals;
use node_base::delivery_journal::record::Entry;
use tracing::{info, warn};

use super::folder::Folder;
use super::moved::has_alias;
use super::write::is_unchanged;

type Changes = Vec<(String, Option<Entry>)>;

/// Removes the file at `path` if it is still the one that was delivered. A file that a user has
/// created or modified is kept, and is no longer tracked.
///
/// # Errors
/// The disk fails, or the file is in use.
pub(super) fn remove(folder: &Folder, journals: &mut Journals, path: &str) -> io::Result<()> {
    let Some(file) = journals.delivered().file(path).cloned() else {
        return Ok(());
    };
    let (above, name) = path.rsplit_once('/').unwrap_or(("", path));
    let parent = match folder.root.below(above) {
        Ok(parent) => Some(parent),
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => return Err(error),
    };
    if let Some(parent) = parent.filter(|_| !file.was_there)
        && let Some(found) = parent.inspect(name)?
        && !has_alias(&folder.root, journals.delivered(), path, &found)
    {
        if is_unchanged(&parent, name, &file)? {
            parent.remove_file(name)?;
            parent.sync()?;
            info!(path, "removed a delivered file");
        } else {
            warn!(path, "kept a delivered file because it was modified");
        }
    }
    let mut changes = vec![(path.to_owned(), None)];
    changes.extend(prune(folder, journals, path));
    journals.record(&folder.own, &folder.node, changes)
}

/// Removes the folders above `path` that are empty and were created for delivered files.
pub(super) fn prune(folder: &Folder, journals: &Journals, path: &str) -> Changes {
    let mut removed = Changes::new();
    let mut path = path;
    while let Some((above, _)) = path.rsplit_once('/') {
        let (over, name) = above.rsplit_once('/').unwrap_or(("", above));
        let parent = folder.root.below(over);
        if !journals.delivered().has_folder(above)
            || parent.is_ok_and(|parent| parent.remove_folder(name).is_err())
        {
            break;
        }
        removed.push((above.to_owned(), None));
        path = above;
    }
    removed
}
