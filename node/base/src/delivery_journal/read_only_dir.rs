//! Replaces `dir.rs` on macOS and Windows, where the client reads journals and never writes them.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// A folder to read.
#[derive(Debug)]
pub struct Dir(PathBuf);

impl Dir {
    /// # Errors
    /// There is no such folder, or it cannot be read.
    pub fn open(path: &Path) -> io::Result<Self> {
        fs::read_dir(path).map(|_| Self(path.to_owned()))
    }

    /// Opens a file for reading.
    ///
    /// # Errors
    /// `name` is not a regular file, or it cannot be read.
    pub fn read(&self, name: &str) -> io::Result<File> {
        let path = self.0.join(name);
        if !fs::symlink_metadata(&path)?.is_file() {
            return Err(io::Error::other(format!("{name:?} is not a regular file")));
        }
        File::open(path)
    }

    /// Lists the entries of the folder, skipping names that are not valid Unicode.
    ///
    /// # Errors
    /// The disk fails.
    pub fn names(&self) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(&self.0)? {
            names.extend(entry?.file_name().into_string());
        }
        Ok(names)
    }
}
