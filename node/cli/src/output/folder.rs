//! Writes files whose names Reelmesh chooses, and detects conflicts with existing files.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use protocol::name::portable_name;
use protocol::name::{composed, folded, shortened};
use protocol::upload::card::check_path;

use super::super::{Error, Kind};
use super::cannot_write;
use super::part::{NewFolders, Part};

/// Bytes per read.
const READ_BYTES: usize = 1 << 20;

/// An output folder, which is created with its first file.
///
/// If the content is known in advance, [`Self::inspect`] every file, [`Self::check`], and then
/// [`Self::stage`] and [`Self::place`] each. Otherwise stage all files and [`Self::commit`] them.
#[derive(Debug)]
pub(crate) struct Folder {
    root: PathBuf,
    force: bool,
    existing: BTreeMap<PathBuf, Existing>,
    folders: Rc<NewFolders>,
}

/// The state of an output path before the command writes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Existing {
    Missing,
    Same,
    /// A file with other content, or a symbolic link that does not lead to the same content.
    Different,
    /// A folder or device has the name, or a file has the name of a parent folder.
    Blocked,
}

impl Folder {
    /// With `force`, different files are replaced.
    pub(crate) fn new(root: &Path, force: bool) -> Self {
        Self {
            root: root.to_owned(),
            force,
            existing: BTreeMap::new(),
            folders: Rc::default(),
        }
    }

    /// Returns the output path for `name`. Names come from a node and are untrusted: one could
    /// point outside the folder.
    fn path(&self, name: &str) -> Result<PathBuf, Error> {
        check_path(name).map_err(|error| {
            let message = format!("{name:?} was not downloaded: {error}");
            Error::new(Kind::Refused, message)
        })?;
        if cfg!(windows) && !is_valid_on_windows(name) {
            let message = format!("{name:?} was not downloaded: Windows does not allow this name");
            let error = Error::new(Kind::Refused, message);
            return Err(
                error.hint("download a ZIP archive instead, in which such files are renamed")
            );
        }
        Ok(self.root.join(name))
    }

    /// Returns whether the file `name` already has this content. If so, `see` has received all of it.
    pub(crate) async fn inspect(
        &mut self,
        name: &str,
        size_bytes: u64,
        blake3: &str,
        see: &mut dyn FnMut(&[u8]),
    ) -> Result<bool, Error> {
        let path = self.path(name)?;
        self.inspect_path(path, size_bytes, blake3, see).await
    }

    async fn inspect_path(
        &mut self,
        path: PathBuf,
        size_bytes: u64,
        blake3: &str,
        see: &mut dyn FnMut(&[u8]),
    ) -> Result<bool, Error> {
        let existing = compare(&path, size_bytes, blake3, see).await;
        let existing = existing.map_err(|error| {
            let message = format!("cannot read {}: {error}", path.display());
            Error::new(Kind::Failed, message)
        })?;
        if self.existing.insert(path.clone(), existing).is_some() {
            let message = format!("two output files are named {}", path.display());
            return Err(Error::new(Kind::Refused, message));
        }
        Ok(existing == Existing::Same)
    }

    /// Fails with a list of all inspected files that cannot be written.
    pub(crate) fn check(&self) -> Result<(), Error> {
        let mut conflicts = Vec::new();
        let mut can_force = false;
        let mut names = BTreeMap::new();
        for (path, existing) in &self.existing {
            let shown = path.display();
            match existing {
                Existing::Different if !self.force => {
                    can_force = true;
                    conflicts.push(format!("{shown} exists with different content"));
                }
                Existing::Blocked => conflicts.push(format!(
                    "{shown} is not a regular file, or its parent is not a folder"
                )),
                _ => {}
            }
            if let Some(other) = names.insert(folded(&path.to_string_lossy()), path)
                && self.ignores_case()?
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
    pub(crate) fn create_subfolder(&self, name: &str) -> Result<(), Error> {
        let path = self.path(name)?;
        fs::create_dir_all(&path).map_err(cannot_write(&path))
    }

    /// Starts writing the file `name`, which is a relative path.
    pub(crate) fn stage(&self, name: &str) -> Result<Part, Error> {
        Part::staged(&self.path(name)?, 0o666, Rc::clone(&self.folders))
    }

    /// Renames `part` to its final name. A file that appeared after the inspection is never
    /// replaced.
    pub(crate) fn place(&self, part: Part) -> Result<(), Error> {
        match self.existing.get(&part.path) {
            Some(Existing::Same) => Ok(()),
            Some(Existing::Different) => part.rename(self.force),
            _ => part.rename(false),
        }
    }

    /// Closes the finished `parts` and checks their paths for conflicts.
    pub(crate) async fn prepare(&mut self, parts: &mut [Part]) -> Result<(), Error> {
        for part in parts {
            part.close()?;
            if !self.existing.contains_key(&part.path) {
                let (path, blake3) = (part.path.clone(), part.blake3());
                self.inspect_path(path, part.size_bytes(), &blake3, &mut |_| ())
                    .await?;
            }
        }
        self.check()
    }

    /// Places all `parts`, or none if there is a conflict. Returns their paths.
    pub(crate) async fn commit(mut self, mut parts: Vec<Part>) -> Result<Vec<PathBuf>, Error> {
        self.prepare(&mut parts).await?;
        let mut placed: Vec<PathBuf> = Vec::new();
        for part in parts {
            let path = part.path.clone();
            if let Err(error) = self.place(part) {
                placed.retain(|path| self.existing.get(path) == Some(&Existing::Missing));
                for path in &placed {
                    fs::remove_file(path).map_err(cannot_write(path))?;
                }
                return Err(error);
            }
            placed.push(path);
        }
        Ok(placed)
    }
}

async fn compare(
    path: &Path,
    size_bytes: u64,
    blake3: &str,
    see: &mut dyn FnMut(&[u8]),
) -> io::Result<Existing> {
    let found = match fs::metadata(path) {
        Ok(found) => found,
        Err(_) if path.is_symlink() => return Ok(Existing::Different),
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Existing::Missing),
        Err(error) if error.kind() == ErrorKind::NotADirectory => return Ok(Existing::Blocked),
        Err(error) => return Err(error),
    };
    if !found.is_file() {
        return Ok(Existing::Blocked);
    }
    if found.len() != size_bytes {
        return Ok(Existing::Different);
    }
    let mut file = File::open(path)?;
    let (mut hasher, mut buffer) = (Box::<blake3::Hasher>::default(), vec![0; READ_BYTES]);
    loop {
        let length = file.read(&mut buffer)?;
        if length == 0 {
            break;
        }
        hasher.update(&buffer[..length]);
        see(&buffer[..length]);
        // Lets Ctrl-C interrupt the comparison of a large file.
        tokio::task::yield_now().await;
    }
    Ok(if hasher.finalize().to_hex().as_str() == blake3 {
        Existing::Same
    } else {
        Existing::Different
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
