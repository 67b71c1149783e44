//! Writes the CLI's output files. Commands must not write files any other way.
//!
//! `xtask` enforces this. A file that the user named is written as a [`Part`], and files that
//! Reelmesh names go through a [`Folder`]. Both write atomically, and replace a file only with
//! `--force`. Dropping either removes its temporary files and its new, empty folders. Commands run
//! under [`interruptible`] so that this also happens on Ctrl-C. A download continues the temporary
//! file that a killed command has left.

pub(crate) mod checksums;
mod destination;
mod digest;
pub(crate) mod folder;
mod interrupt;
mod part;
mod platform;
#[cfg(test)]
mod tests;

use std::fs;
use std::io;
use std::path::{Path, is_separator};

use super::{Error, Kind};
pub(super) use destination::Destination;
use digest::{Digest, Expected};
pub(super) use folder::{Folder, plain_name};
pub use interrupt::{Interrupt, interruptible};
pub use part::Part;

/// Writes `content` to the file that the user named. Like a shell redirection, it follows a
/// symbolic link and respects a read-only file. See [`Part::named`] for `force`.
pub(super) fn write(path: &Path, content: &[u8], force: bool) -> Result<(), Error> {
    let mut target = path.to_owned();
    if !is_stdout(path)
        && let Ok(found) = fs::metadata(path)
        && found.is_file()
    {
        if found.permissions().readonly() {
            return Err(cannot_write(path)(io::ErrorKind::PermissionDenied.into()));
        }
        target = fs::canonicalize(path).map_err(cannot_write(path))?;
    }
    let mut part = Part::named(&target, force)?;
    part.write(content)?;
    part.commit()
}

/// Whether `path` is an existing folder or ends with a slash.
pub(super) fn is_folder(path: &Path) -> bool {
    path.is_dir() || path.to_string_lossy().ends_with(is_separator)
}

/// Whether `path` is `-` or another name of standard output, such as `/dev/stdout`.
pub(super) fn is_stdout(path: &Path) -> bool {
    path.as_os_str() == "-" || platform::is_stdout(path)
}

/// The name of an output file in a message.
pub(super) fn name(path: &Path) -> String {
    if is_stdout(path) {
        "standard output".to_owned()
    } else {
        path.display().to_string()
    }
}

/// Prints a command's result: on standard error if its output `file` is standard output.
#[expect(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "this is the command line"
)]
pub(super) fn report(file: Option<&Path>, text: impl std::fmt::Display) {
    if file.is_some_and(is_stdout) {
        eprintln!("{text}");
    } else {
        println!("{text}");
    }
}

fn cannot_write(path: &Path) -> impl Fn(io::Error) -> Error + use<> {
    let path = path.display().to_string();
    move |error| Error::new(Kind::Failed, format!("cannot write {path}: {error}"))
}

fn cannot_read(path: &Path) -> impl Fn(io::Error) -> Error + use<> {
    let path = path.display().to_string();
    move |error| Error::new(Kind::Failed, format!("cannot read {path}: {error}"))
}

/// Prints a command's result: `value` as JSON, or else `text`.
#[expect(clippy::print_stdout, reason = "this is the command line")]
pub fn print(shared: &crate::Shared, value: &impl serde::Serialize, text: impl FnOnce() -> String) {
    if shared.json {
        println!("{}", crate::json!(value));
    } else {
        println!("{}", text());
    }
}
