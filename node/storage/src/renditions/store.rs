//! The folder `renditions/`: copies of rendered files and of the audit log's archive.
//!
//! A file gets its name only when it is complete and synced, and a unit's manifest only after all
//! files that it lists. All functions block.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::str::FromStr;

use catalog::render::generation::Generation;
use durable::sync;
use media::hls::{manifest, names, waveform};
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::manifest::{Manifest, Object};
use tempfile::NamedTempFile;

use crate::folders::Guard;

use crate::origin::AUDIT_FOLDER;
use crate::origin::keys::Key;
use crate::playlists;

/// Holds the fingerprint of a complete copy of a published generation. It isn't a valid key.
const COMPLETE_FILE: &str = ".complete";

/// Handle to the folder. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Store {
    root: PathBuf,
    /// The finished units that aren't published yet.
    outbox: PathBuf,
    guard: Guard,
}

/// The local files of one generation. The folder is created with the first file.
#[derive(Debug, Clone)]
pub struct Folder {
    store: Store,
    path: PathBuf,
}

impl Store {
    /// Creates the folder in `data_dir`, and removes the unfinished files of an earlier process.
    pub fn open(data_dir: &Path, guard: Guard) -> io::Result<Self> {
        let store = Self {
            root: data_dir.join("renditions"),
            outbox: data_dir.join("outbox"),
            guard,
        };
        if store.guard.admit().is_ok() {
            ignore_missing(fs::remove_dir_all(store.incoming()))?;
        }
        fs::create_dir_all(store.incoming())?;
        sync(data_dir)?;
        Ok(store)
    }

    pub fn folder(&self, video: VideoId, generation: GenerationId) -> Folder {
        Folder {
            store: self.clone(),
            path: self.root.join(names::folder(video, generation)),
        }
    }

    /// Opens the file `key`, and returns it with its size. See `ReadFile` for `fingerprint`.
    pub(super) fn open_file(
        &self,
        key: &str,
        fingerprint: Option<BlobHash>,
    ) -> Option<(File, u64)> {
        if let Some(path) = self.audit_path(key) {
            return open(&path);
        }

        let key = Key::parse(key)?;
        let folder = self.folder(key.video, key.generation);
        if !key.is_immutable()
            && let Some(fingerprint) = fingerprint
        {
            let path = folder.path.join(key.name);
            return open(&path).filter(|_| folder.is_complete(fingerprint));
        }
        open(&folder.path.join(key.name)).or_else(|| self.open_in_outbox(key))
    }

    fn open_in_outbox(&self, key: Key<'_>) -> Option<(File, u64)> {
        let units = fs::read_dir(self.outbox.join(key.generation.to_string())).ok()?;
        let manifest_of = key.name.strip_prefix("units/");
        let manifest_of = manifest_of.and_then(|name| name.strip_suffix(".json"));

        units.flatten().find_map(|unit| match manifest_of {
            Some(name) if unit.file_name() == name => open(&unit.path().join(Manifest::FILE_NAME)),
            None if key.is_immutable() => open(&unit.path().join(key.name)),
            _ => None,
        })
    }

    /// The keys of this node's copies of the audit log's archive.
    pub fn audit_keys(&self) -> io::Result<BTreeSet<String>> {
        let names = ids_in::<String>(&self.root.join(AUDIT_FOLDER))?;
        let keys = names.iter().map(|name| format!("{AUDIT_FOLDER}/{name}"));
        Ok(keys.filter(|key| self.audit_path(key).is_some()).collect())
    }

    pub fn read_audit_file(&self, key: &str) -> io::Result<Vec<u8>> {
        fs::read(self.audit_path(key).ok_or(io::ErrorKind::InvalidInput)?)
    }

    /// Stores a file of the audit log's archive; durable once this returns.
    pub fn write_audit_file(&self, key: &str, bytes: &[u8]) -> io::Result<()> {
        let path = self.audit_path(key).ok_or(io::ErrorKind::InvalidInput)?;
        durable::create_dir_all(&self.root.join(AUDIT_FOLDER), 0o700)?;

        let mut file = self.temporary_file()?;
        file.write_all(bytes)?;
        file.as_file().sync_all()?;
        file.persist(&path)?;
        durable::sync_parent(&path)
    }

    pub fn remove_audit_file(&self, key: &str) -> io::Result<()> {
        self.guard.admit()?;
        fs::remove_file(self.audit_path(key).ok_or(io::ErrorKind::InvalidInput)?)
    }

    fn audit_path(&self, key: &str) -> Option<PathBuf> {
        let (folder, name) = key.split_once('/')?;
        let is_valid = folder == AUDIT_FOLDER && names::is_valid(name) && !name.contains('/');
        is_valid.then(|| self.root.join(key))
    }

    /// The videos that have local files.
    pub(super) fn videos(&self) -> io::Result<Vec<VideoId>> {
        ids_in(&self.root.join("hls"))
    }

    /// The generations of `video` that have local files.
    pub(super) fn generations(&self, video: VideoId) -> io::Result<Vec<GenerationId>> {
        ids_in(&self.root.join(format!("hls/{video}")))
    }

    pub(super) fn free_bytes(&self) -> io::Result<u64> {
        let stat = rustix::fs::statvfs(&self.root)?;
        Ok(stat.f_bavail.saturating_mul(stat.f_frsize))
    }

    /// Creates a file for [`Folder::add_file`].
    pub(super) fn temporary_file(&self) -> io::Result<NamedTempFile> {
        fs::create_dir_all(self.incoming())?;
        NamedTempFile::new_in(self.incoming())
    }

    fn incoming(&self) -> PathBuf {
        self.root.join("incoming")
    }
}

impl Folder {
    /// Hard-links the verified result in the folder `from`, and makes it durable.
    pub fn add_unit(&self, unit: Unit, from: &Path) -> io::Result<()> {
        let bytes = fs::read(from.join(Manifest::FILE_NAME))?;
        let manifest = manifest::parse(unit, &bytes).map_err(io::Error::other)?;
        for object in manifest.objects() {
            let source = from.join(&object.name);
            sync(&source)?;
            link(&source, &self.path.join(&object.name))?;
        }
        self.add_manifest(unit, &manifest, &bytes)
    }

    /// Hard-links a unit into the empty folder `to`, laid out like a worker's result.
    pub fn link_unit(&self, unit: Unit, to: &Path) -> io::Result<()> {
        for object in self.manifest(unit)?.objects() {
            link(&self.path.join(&object.name), &to.join(&object.name))?;
        }
        let manifest = self.path.join(names::unit_manifest(unit));
        link(&manifest, &to.join(Manifest::FILE_NAME))
    }

    /// The manifest of a unit that is stored completely.
    pub fn manifest(&self, unit: Unit) -> io::Result<Manifest> {
        let bytes = fs::read(self.path.join(names::unit_manifest(unit)))?;
        manifest::parse(unit, &bytes).map_err(io::Error::other)
    }

    /// Writes the playlists, indexes and joined waveforms of a generation whose units are all here.
    pub fn write_playlists(&self, generation: &Generation) -> io::Result<()> {
        if !generation.has_playlists() {
            return Ok(());
        }

        let mut manifests = BTreeMap::new();
        for unit in generation.units.keys() {
            manifests.insert(*unit, self.manifest(*unit)?);
        }
        let texts = playlists::whole(generation, &manifests).map_err(io::Error::other)?;
        let mut files: Vec<(String, Vec<u8>)> = texts
            .into_iter()
            .map(|(name, text)| (name, text.into_bytes()))
            .collect();
        for waveform in waveform::list(&manifests) {
            if waveform.parts.is_empty() {
                continue;
            }
            let parts = waveform.parts.iter();
            let parts = parts.map(|part| fs::read(self.path.join(&part.object.name)));
            let joined = waveform.join(&parts.collect::<io::Result<Vec<_>>>()?);
            let joined = joined.ok_or_else(|| io::Error::other("the waveforms don't match"))?;
            files.push((waveform.name, joined));
        }
        for (name, bytes) in &files {
            self.write(name, bytes)?;
        }
        self.sync_parents(files.iter().map(|(name, _)| name.as_str()))
    }

    pub(super) fn has(&self, object: &Object) -> bool {
        fs::metadata(self.path.join(&object.name)).is_ok_and(|it| it.len() == object.size_bytes)
    }

    /// Syncs `file`, and moves it to `name`.
    pub(super) fn add_file(&self, name: &str, file: NamedTempFile) -> io::Result<()> {
        file.as_file().sync_all()?;
        let path = self.path.join(name);
        create_parent(&path)?;
        file.persist(path)?;
        Ok(())
    }

    /// Completes a unit whose files have been added. `bytes` is the text of `manifest`.
    pub(super) fn add_manifest(
        &self,
        unit: Unit,
        manifest: &Manifest,
        bytes: &[u8],
    ) -> io::Result<()> {
        ignore_missing(fs::remove_file(self.path.join(COMPLETE_FILE)))?;
        self.sync_parents(manifest.objects().map(|object| object.name.as_str()))?;
        let name = names::unit_manifest(unit);
        self.write(&name, bytes)?;
        self.sync_parents([name.as_str()].into_iter())
    }

    /// Records that all units and playlists match the published generation with `fingerprint`.
    pub(super) fn mark_complete(&self, fingerprint: BlobHash) -> io::Result<()> {
        self.write(COMPLETE_FILE, fingerprint.as_bytes())?;
        sync(&self.path)
    }

    pub(super) fn is_complete(&self, fingerprint: BlobHash) -> bool {
        fs::read(self.path.join(COMPLETE_FILE)).is_ok_and(|found| found == fingerprint.as_bytes())
    }

    /// Removes all files. An interrupted removal leaves no manifest that lists a missing file.
    pub(super) fn remove(&self) -> io::Result<()> {
        self.store.guard.admit()?;
        ignore_missing(fs::remove_file(self.path.join(COMPLETE_FILE)))?;
        ignore_missing(fs::remove_dir_all(self.path.join("units")))?;
        ignore_missing(fs::remove_dir_all(&self.path))?;
        // This fails while the video has another generation.
        drop(self.path.parent().map(fs::remove_dir));
        Ok(())
    }

    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let mut file = self.store.temporary_file()?;
        file.write_all(bytes)?;
        self.add_file(name, file)
    }

    /// Syncs every folder between the store's root and the files `names`.
    fn sync_parents<'a>(&self, names: impl Iterator<Item = &'a str>) -> io::Result<()> {
        let mut folders = BTreeSet::new();
        for name in names {
            let path = self.path.join(name);
            let parents = path.ancestors().skip(1);
            let parents = parents.take_while(|parent| parent.starts_with(&self.store.root));
            folders.extend(parents.map(Path::to_owned));
        }
        folders.iter().rev().try_for_each(|folder| sync(folder))
    }
}

/// Opens a regular file, and returns it with its size.
fn open(path: &Path) -> Option<(File, u64)> {
    let file = File::open(path).ok()?;
    let metadata = file.metadata().ok().filter(fs::Metadata::is_file)?;
    Some((file, metadata.len()))
}

/// Hard-links a file unless `to` exists. Units share their init segments.
fn link(from: &Path, to: &Path) -> io::Result<()> {
    create_parent(to)?;
    match fs::hard_link(from, to) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
        linked => linked,
    }
}

fn create_parent(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)
}

fn ignore_missing(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// The entries of `folder` that are named like an id.
fn ids_in<T: FromStr>(folder: &Path) -> io::Result<Vec<T>> {
    let entries = match fs::read_dir(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let mut ids = Vec::new();
    for entry in entries {
        let name = entry?.file_name();
        ids.extend(name.to_str().and_then(|name| name.parse::<T>().ok()));
    }
    Ok(ids)
}
