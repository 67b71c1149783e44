//! Verifies a worker's result before it is reported: hashes every file and parses every fragment.
//!
//! The worker is not trusted. A result counts only if the files on disk are exactly those of the
//! manifest and the manifest is exactly what the task asked for: as many frames as the source, in
//! every rendition, with the source's timestamps and the same cuts.

mod file;
pub mod jpeg;
mod seams;
mod sheets;
mod speech;
mod stringout;
mod subtitles;
mod tracks;
pub mod waveform;
pub mod webp;

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::BlobHash;
use protocol::job::Unit;
use protocol::media::Resolution;
use protocol::media::isobmff::fragment;
use protocol::media::manifest::{Manifest, Object, Still};
use protocol::media::probe::Probe;
use protocol::media::probe_check;
use protocol::worker::{StillsTask, Task};

use crate::hls;
pub use seams::seams;

/// Why a result was rejected.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("{}: {source}", path.display())]
    Io { path: PathBuf, source: io::Error },
    #[error("the manifest cannot be read: {0}")]
    Manifest(serde_json::Error),
    #[error(transparent)]
    Listing(#[from] hls::manifest::Error),
    #[error("{what} should be {expected}, but is {found}")]
    Mismatch {
        what: String,
        expected: String,
        found: String,
    },
    #[error("the file name {0:?} is not allowed")]
    Name(String),
    #[error("the file {0} is listed twice")]
    Twice(String),
    #[error("the file {0} is not listed")]
    Unlisted(String),
    #[error("{name} is damaged: {source}")]
    Boxes {
        name: String,
        source: fragment::Error,
    },
    #[error("{0} is not a complete image")]
    Image(String),
    #[error("{0} is not a valid waveform file")]
    Peaks(String),
    #[error("{0}")]
    Probe(String),
    #[error("the worker returned a result of the wrong type")]
    WrongOutput,
}

impl Error {
    #[expect(
        clippy::needless_pass_by_value,
        reason = "numbers and texts alike, as they are"
    )]
    fn mismatch(what: impl Into<String>, expected: impl ToString, found: impl ToString) -> Self {
        Self::Mismatch {
            what: what.into(),
            expected: expected.to_string(),
            found: found.to_string(),
        }
    }

    /// Returns an error unless `expected` equals `found`.
    fn unless_equal<T: PartialEq + ToString>(
        what: impl Into<String>,
        expected: &T,
        found: &T,
    ) -> Result<(), Self> {
        if expected == found {
            Ok(())
        } else {
            Err(Self::mismatch(
                what,
                expected.to_string(),
                found.to_string(),
            ))
        }
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        match error {
            Error::Io { .. } => Self::new(
                FailureClass::Resource,
                FailureCode::ResultUnreadable,
                "The node could not read the rendered files to verify them. Check its disk.",
                error.to_string(),
            ),
            error => Self::new(
                FailureClass::Verification,
                FailureCode::ResultMismatch,
                format!("The rendered output failed verification: {error}."),
                "",
            ),
        }
    }
}

/// Maximum size of a manifest. A day of video in three renditions needs a tenth of this.
const MANIFEST_MAX: u64 = 64 << 20;
const OBJECTS_MAX: usize = 200_000;
const STILL_MAX: u64 = 16 << 20;

/// Verifies the folder of a finished attempt against `task`, and adds the positions of keyframes to
/// its manifest.
///
/// Reads every file once, with blocking I/O.
///
/// # Errors
/// The first mismatch found.
pub fn unit(folder: &Path, task: &Task) -> Result<Manifest, Error> {
    let mut manifest = read_manifest(folder)?;
    // Keyframe positions are determined here and not taken from the worker.
    for track in &mut manifest.tracks {
        for segment in &mut track.segments {
            segment.keys.clear();
        }
    }
    let listed = check_names(&manifest)?;
    check_folder(folder, &listed)?;
    for object in manifest.objects() {
        check_bytes(folder, object)?;
    }
    match task {
        Task::Ladder(task) => {
            tracks::ladder(folder, &mut manifest, task)?;
            sheets::check(folder, &manifest, task)?;
            write_manifest(folder, &manifest)?;
        }
        Task::Audio(task) => {
            tracks::audio(folder, &manifest, task)?;
            sheets::outlines(folder, &manifest, task)?;
        }
        Task::Stills(task) => stills(folder, &manifest, task)?,
        Task::Subtitles(task) => subtitles::check(folder, &manifest, task)?,
        Task::File(task) => file::check(folder, &manifest, task)?,
        Task::StringoutPiece(task) => {
            stringout::piece(folder, &mut manifest, task)?;
            write_manifest(folder, &manifest)?;
        }
        Task::StringoutAudio(task) => stringout::audio(folder, &manifest, task)?,
        Task::Speech(task) => speech::check(folder, &manifest, task)?,
        _ => return Err(Error::WrongOutput),
    }
    Ok(manifest)
}

/// Reads the manifest in `folder`, and checks that it lists only files that `unit` can have. Their
/// names are then safe to create, here and in the origin.
///
/// A name has the extension of a media file and contains the hash of its content, so it can't
/// replace a playlist or a different file of another unit once [`unit()`] has checked that hash.
///
/// # Errors
/// The first problem found.
pub fn listing(folder: &Path, unit: Unit) -> Result<Manifest, Error> {
    let bytes = read_bounded(&folder.join(Manifest::FILE_NAME), MANIFEST_MAX)?;
    let manifest = hls::manifest::parse(unit, &bytes)?;
    check_names(&manifest)?;
    Ok(manifest)
}

/// Checks the plausibility of a reported probe.
///
/// # Errors
/// [`Error::Probe`] with the implausible fact.
pub fn facts(probe: &Probe) -> Result<(), Error> {
    probe_check::check(probe).map_err(Error::Probe)
}

/// Reads the manifest in `folder` without checking it.
///
/// # Errors
/// [`Error::Io`], [`Error::Manifest`].
pub fn read_manifest(folder: &Path) -> Result<Manifest, Error> {
    let path = folder.join(Manifest::FILE_NAME);
    let bytes = read_bounded(&path, MANIFEST_MAX)?;
    let manifest: Manifest = serde_json::from_slice(&bytes).map_err(Error::Manifest)?;
    if manifest.objects().count() > OBJECTS_MAX {
        let found = manifest.objects().count();
        return Err(Error::mismatch("the number of files", OBJECTS_MAX, found));
    }
    Ok(manifest)
}

/// Rewrites the manifest with keyframe positions. The write is atomic, because playlists are being
/// generated from it concurrently.
fn write_manifest(folder: &Path, manifest: &Manifest) -> Result<(), Error> {
    let path = folder.join(Manifest::FILE_NAME);
    let bytes = serde_json::to_vec(manifest).map_err(Error::Manifest)?;
    let temp = path.with_extension("tmp");
    let written = fs::write(&temp, bytes).and_then(|()| fs::rename(&temp, &path));
    written.map_err(|source| io_error(&path, source))
}

/// The listed objects by name, after checking that every name is safe to join to a folder.
fn check_names(manifest: &Manifest) -> Result<BTreeMap<&str, &Object>, Error> {
    let mut listed = BTreeMap::new();
    for object in manifest.objects() {
        let name = object.name.as_str();
        if !is_safe(name) || !name.contains(&object.blake3.short()) {
            return Err(Error::Name(name.chars().take(80).collect()));
        }
        if listed.insert(name, object).is_some() {
            return Err(Error::Twice(name.to_owned()));
        }
    }
    Ok(listed)
}

/// Whether a name has at most two parts of `[a-z0-9._-]+`, none of them only dots. A folder has no
/// dot, so that it can't take the name of a file such as the multivariant playlist.
fn is_safe(name: &str) -> bool {
    let is_part = |part: &str| {
        part.len() <= 100
            && part.bytes().any(|byte| byte.is_ascii_alphanumeric())
            && !part.starts_with('.')
            && part
                .bytes()
                .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'_' | b'-'))
    };
    match name.split_once('/') {
        Some((folder, file)) => is_part(folder) && !folder.contains('.') && is_part(file),
        None => is_part(name),
    }
}

/// Checks that `folder` contains exactly the listed files with their sizes, and no links or
/// devices.
fn check_folder(folder: &Path, listed: &BTreeMap<&str, &Object>) -> Result<(), Error> {
    let mut found = 0;
    let mut pending = vec![(folder.to_owned(), String::new())];
    while let Some((folder, prefix)) = pending.pop() {
        let failed = |source| io_error(&folder, source);
        for entry in fs::read_dir(&folder).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
            // Does not follow links.
            let metadata = entry.metadata().map_err(failed)?;
            if metadata.is_dir() && prefix.is_empty() {
                pending.push((entry.path(), format!("{name}/")));
            } else if metadata.is_file() && name == Manifest::FILE_NAME {
            } else if let Some(object) = listed.get(name.as_str())
                && metadata.is_file()
            {
                let what = format!("the size of {name} in bytes");
                Error::unless_equal(what, &object.size_bytes, &metadata.len())?;
                found += 1;
            } else {
                return Err(Error::Unlisted(name.chars().take(80).collect()));
            }
        }
    }
    Error::unless_equal("the number of files", &listed.len(), &found)
}

fn check_bytes(folder: &Path, object: &Object) -> Result<(), Error> {
    let path = folder.join(&object.name);
    let failed = |source| io_error(&path, source);
    let mut file = File::open(&path).map_err(failed)?;
    let found = BlobHash::of_reader(&mut file).map_err(failed)?;
    Error::unless_equal(
        format!("the hash of {}", object.name),
        &object.blake3,
        &found,
    )
}

fn stills(folder: &Path, manifest: &Manifest, task: &StillsTask) -> Result<(), Error> {
    Error::unless_equal("the number of tracks", &0, &manifest.tracks.len())?;
    let classes = |classes: &mut dyn Iterator<Item = u32>| {
        let mut classes: Vec<u32> = classes.collect();
        classes.sort_unstable();
        format!("{classes:?}")
    };
    let expected = classes(&mut task.widths.iter().copied());
    for ending in [".jpg", ".webp"] {
        let stills = manifest.stills.iter();
        let stills = stills.filter(|still| still.object.name.ends_with(ending));
        let found = classes(&mut stills.map(|still| still.width_class));
        let what = format!("the list of {ending} poster widths");
        Error::unless_equal(what, &expected, &found)?;
    }
    let (expected, found) = (task.widths.len() * 2, manifest.stills.len());
    Error::unless_equal("the number of posters", &expected, &found)?;
    raw_probe(folder, manifest)?;
    manifest
        .stills
        .iter()
        .try_for_each(|still| check_still(folder, still, task.probe.video.display))
}

/// Maximum size of a raw probe.
const RAW_PROBE_MAX: u64 = 16 << 20;

/// Checks that the raw probe, if any, is JSON.
fn raw_probe(folder: &Path, manifest: &Manifest) -> Result<(), Error> {
    let Some(found) = manifest.raw_probe.as_ref() else {
        return Ok(());
    };
    let bytes = read_bounded(&folder.join(&found.name), RAW_PROBE_MAX)?;
    serde_json::from_slice::<serde::de::IgnoredAny>(&bytes)
        .map(drop)
        .map_err(Error::Manifest)
}

fn check_still(folder: &Path, still: &Still, source: Resolution) -> Result<(), Error> {
    let name = &still.object.name;
    let bytes = read_bounded(&folder.join(name), STILL_MAX)?;
    let found = match name.rsplit_once('.') {
        Some((_, "webp")) => webp::resolution(&bytes),
        _ => jpeg::resolution(&bytes),
    };
    let found = found.ok_or_else(|| Error::Image(name.clone()))?;
    Error::unless_equal(format!("the size of {name}"), &still.resolution, &found)?;
    let widest = still.width_class.min(source.width.max(2));
    if found.width > widest {
        let what = format!("the width of {name}");
        return Err(Error::mismatch(
            what,
            format!("at most {widest}"),
            found.width,
        ));
    }
    Ok(())
}

fn read_bounded(path: &Path, max: u64) -> Result<Vec<u8>, Error> {
    let failed = |source| io_error(path, source);
    let file = File::open(path).map_err(failed)?;
    let mut bytes = Vec::new();
    file.take(max + 1).read_to_end(&mut bytes).map_err(failed)?;
    if bytes.len() as u64 > max {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let what = format!("the size of {name} in bytes");
        return Err(Error::mismatch(what, format!("at most {max}"), "larger"));
    }
    Ok(bytes)
}

/// Reads `count` bytes of `file` at `offset`; the caller has checked the bounds.
fn read_at(file: &File, path: &Path, offset: u64, count: usize) -> Result<Vec<u8>, Error> {
    let mut bytes = vec![0; count];
    file.read_exact_at(&mut bytes, offset)
        .map_err(|source| io_error(path, source))?;
    Ok(bytes)
}

fn io_error(path: &Path, source: io::Error) -> Error {
    Error::Io {
        path: path.to_owned(),
        source,
    }
}

#[cfg(test)]
mod tests;
