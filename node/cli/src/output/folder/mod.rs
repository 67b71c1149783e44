//! Writes files whose names Reelmesh chooses, and detects conflicts with existing files.

mod journal;
mod remembered;
mod save;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use media::checksum::mhl;
use protocol::name::{composed, folded, portable_name, shortened};
use protocol::upload::card::check_path;

use super::part::{NewFolders, Part};
use super::{Digest, Expected, cannot_read, cannot_write};
use crate::client::transfer::Failure;
use crate::{Error, Kind};
use journal::{Journal, Written};
pub(crate) use remembered::Layout;
pub(crate) use save::{Saved, Totals};

/// An output folder, which is created with its first file.
///
/// [`Self::save`] downloads a list of files. If their content isn't known in advance,
/// [`Self::stage`] them all and [`Self::commit`] them.
#[derive(Debug)]
pub(crate) struct Folder {
    root: PathBuf,
    conflicts: Conflicts,
    folders: Rc<NewFolders>,
    journal: Option<Journal>,
    /// Whether to hash the journal's files even if their size and modification time are unchanged.
    pub(crate) should_verify: bool,
    pub(crate) totals: Totals,
}

/// How a folder treats a different file at the path of a new one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Conflicts {
    /// Without a journal, nothing is written. With one, only that file fails.
    Refuse,
    Replace,
    /// The new file gets a number. This needs a journal.
    Number,
}

/// The state of a path, compared with the file that belongs there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Presence {
    Absent,
    Same(Digest),
    /// The size matches, but there is no hash to compare until the file is downloaded.
    Unknown,
    /// A file with other content, or a symbolic link that does not lead to the same content.
    Different,
    /// A folder or device has the name, or a file has the name of a parent folder.
    Blocked,
}

impl Folder {
    /// A folder without a journal. With `force`, different files are replaced.
    pub(crate) fn new(root: &Path, force: bool) -> Self {
        Self {
            root: root.to_owned(),
            conflicts: if force {
                Conflicts::Replace
            } else {
                Conflicts::Refuse
            },
            folders: Rc::default(),
            journal: None,
            should_verify: false,
            totals: Totals::default(),
        }
    }

    /// Starts writing the file `name`, which is a relative path.
    pub(crate) fn stage(&self, name: &str) -> Result<Part, Error> {
        Part::staged(&self.path(name)?, 0o666, Rc::clone(&self.folders))
    }

    /// Closes the finished `parts`, and checks their paths for conflicts.
    pub(crate) async fn prepare(&self, parts: &mut [Part]) -> Result<Vec<Presence>, Error> {
        let mut found = Vec::new();
        for part in &mut *parts {
            part.close().map_err(cannot_write(&part.path))?;
            let presence = inspect(&part.path, (&part.digest()).into(), None).await;
            found.push(presence.map_err(cannot_read(&part.path))?);
        }

        self.check(parts.iter().map(|part| part.path.clone()).zip(&found))?;
        Ok(found)
    }

    /// Places all `parts`, or none if there is a conflict. Returns their paths.
    pub(crate) async fn commit(&self, mut parts: Vec<Part>) -> Result<Vec<PathBuf>, Error> {
        let found = self.prepare(&mut parts).await?;
        let paths: Vec<PathBuf> = parts.iter().map(|part| part.path.clone()).collect();

        let mut new = Vec::new();
        for ((part, presence), path) in parts.into_iter().zip(found).zip(&paths) {
            if matches!(presence, Presence::Same(_)) {
                continue;
            }
            if let Err(error) = part.rename(presence == Presence::Different) {
                for path in new {
                    fs::remove_file(path).map_err(cannot_write(path))?;
                }
                return Err(cannot_write(path)(error));
            }
            if presence == Presence::Absent {
                new.push(path.as_path());
            }
        }
        self.folders.sync();
        Ok(paths)
    }

    /// Returns the output path for `name`. Names come from a node or from the journal, and are
    /// untrusted: one could point outside the folder.
    fn path(&self, name: &str) -> Result<PathBuf, Error> {
        let refused = |reason: &str| {
            Error::new(
                Kind::Refused,
                format!("{name:?} was not downloaded: {reason}"),
            )
        };
        let checked = name.split('/').try_for_each(check_path);
        checked.map_err(|error| refused(&error.to_string()))?;

        if cfg!(windows) && !is_valid_on_windows(name) {
            return Err(refused("Windows does not allow this name")
                .hint("download a ZIP archive instead, in which such files are renamed"));
        }
        let top = folded(name.split('/').next().unwrap_or_default());
        let journal = self.journal.as_ref();
        if journal.is_some_and(|it| top == it.layout.state || top == mhl::FOLDER) {
            return Err(refused("its folder is reserved"));
        }
        Ok(self.root.join(name))
    }

    async fn presence(
        &self,
        key: &str,
        name: &str,
        expected: Expected<'_>,
    ) -> Result<Presence, Failure> {
        let path = self.path(name)?;
        let written = self.written(key, name)?;

        // Without a hash from the node, an earlier download is the only evidence.
        let earlier = written.as_ref().map(|it| it.digest.blake3.as_str());
        let expected = Expected {
            blake3: expected.blake3.or(earlier),
            ..expected
        };
        let trusted = written.as_ref().filter(|_| !self.should_verify);
        let presence = inspect(&path, expected, trusted).await;
        presence.map_err(|error| Failure::Item(cannot_read(&path)(error)))
    }

    /// Fails with a list of all files that cannot be written.
    fn check<'a>(&self, files: impl Iterator<Item = (PathBuf, &'a Presence)>) -> Result<(), Error> {
        let (mut conflicts, mut can_force) = (Vec::new(), false);
        let mut names = BTreeMap::new();
        for (path, presence) in files {
            let shown = path.display();
            match presence {
                Presence::Different if self.conflicts == Conflicts::Refuse => {
                    can_force = true;
                    conflicts.push(format!("{shown} exists with different content"));
                }
                Presence::Blocked => conflicts.push(format!(
                    "{shown} is not a regular file, or its parent is not a folder"
                )),
                _ => {}
            }
            if let Some(other) = names.insert(folded(&path.to_string_lossy()), path.clone())
                && (other == path || self.ignores_case()?)
            {
                let other = other.display();
                conflicts.push(format!("{shown} and {other} are one name on this disk"));
            }
        }
        if conflicts.is_empty() {
            return Ok(());
        }

        let message = format!("no files were written:\n  {}", conflicts.join("\n  "));
        Err(Error::new(Kind::Refused, message).hint(if can_force {
            "choose another folder, or add --force to replace the existing files"
        } else {
            "choose another folder"
        }))
    }

    fn ignores_case(&self) -> Result<bool, Error> {
        let probe = self.stage("probe")?;
        let path = probe.temporary();
        Ok(path.is_some_and(|path| path.with_extension("PART").exists()))
    }

    /// Creates the folder `name`, which is a relative path. It stays even if it gets no files.
    fn create_subfolder(&self, name: &str) -> Result<(), Error> {
        let path = self.path(name)?;
        fs::create_dir_all(&path).map_err(cannot_write(&path))
    }
}

/// Hashes the file at `path` only if its size matches, and it has changed since it was `written`.
async fn inspect(
    path: &Path,
    expected: Expected<'_>,
    written: Option<&Written>,
) -> io::Result<Presence> {
    let found = match fs::metadata(path) {
        Ok(found) if !found.is_file() => return Ok(Presence::Blocked),
        Ok(found) if found.len() != expected.size_bytes => return Ok(Presence::Different),
        Ok(found) => found,
        Err(_) if path.is_symlink() => return Ok(Presence::Different),
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Presence::Absent),
        Err(error) if error.kind() == ErrorKind::NotADirectory => return Ok(Presence::Blocked),
        Err(error) => return Err(error),
    };
    let Some(blake3) = expected.blake3 else {
        return Ok(Presence::Unknown);
    };

    let digest = match written.filter(|written| written.describes(&found)) {
        Some(written) => written.digest.clone(),
        None => Digest::of_file(path).await?,
    };
    Ok(if digest.blake3 == blake3 {
        Presence::Same(digest)
    } else {
        Presence::Different
    })
}

/// Whether Windows would write `path` under exactly this name. It reads `C:a` as a drive, `a:b` as
/// a stream of the file `a`, `NUL` as a device and `a.` as `a`.
pub(super) fn is_valid_on_windows(path: &str) -> bool {
    path.split('/')
        .all(|part| portable_name(part) == composed(part.trim_start()))
}

/// Turns a name from a node into a single path component.
pub(crate) fn plain_name(name: &str) -> String {
    match name {
        _ if cfg!(windows) => portable_name(name),
        "" | "." | ".." => "_".to_owned(),
        _ => shortened(&name.replace(|c: char| c.is_control() || c == '/' || c == '\\', "_")),
    }
}
