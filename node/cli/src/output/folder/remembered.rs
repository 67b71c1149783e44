//! Fills a folder over several runs, with a journal of the name and the content of each file.
//!
//! The caller identifies a file by a key. A file that the journal doesn't have, or that has changed
//! since, is never replaced.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use api_types::library::download::Download;
use media::checksum::Algorithm;
use media::checksum::mhl::NewMhlEntry;
use protocol::name::{numbered, portable, portable_name};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::journal::{Journal, Record, Written};
use super::{Conflicts, Folder, Presence};
use crate::Error;
use crate::client::transfer::{Failure, cannot_write};
use crate::output::checksums::History;
use crate::output::{Digest, Expected};

/// Files per checksum file, which is built in memory.
const FILES_PER_LIST: usize = 5_000;

/// The differences between the commands that keep a journal.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Layout {
    /// The hidden folder for the journal and for incomplete files.
    pub(crate) state: &'static str,
    /// The middle part of the names of the checksum files.
    pub(crate) title: &'static str,
    /// Patterns of the files that ASC MHL tools skip; their defaults if it is empty.
    pub(crate) ignored: &'static [&'static str],
    pub(crate) conflicts: Conflicts,
}

impl Layout {
    /// Whether an earlier run has left a journal in `root`.
    pub(crate) fn exists_in(self, root: &Path) -> bool {
        root.join(self.state).join("journal").exists()
    }
}

impl Folder {
    /// Opens or creates a folder with a journal, and locks it. A dry run only inspects it.
    pub(crate) fn open(root: &Path, layout: Layout, is_dry_run: bool) -> Result<Self, Error> {
        let mut folder = Self::new(root, false);
        let state = root.join(layout.state);
        if !is_dry_run {
            let created = folder.folders.create(&state.join("partial"));
            created.map_err(|error| cannot_write(&error))?;
        }

        let journal = Journal::open(&state.join("journal"), layout, is_dry_run);
        folder.journal = Some(journal.map_err(|error| cannot_write(&error))?);
        folder.conflicts = layout.conflicts;
        Ok(folder)
    }

    /// Whether the folder has `file`. If the journal lacks it after a crash, it is added.
    pub(crate) async fn has(&mut self, key: &str, file: &Download) -> Result<Presence, Failure> {
        let presence = self.presence(key, &file.path, file.into()).await?;
        if let Presence::Same(digest) = &presence {
            self.remember(key, &file.path, digest, true)?;
        }
        Ok(presence)
    }

    /// Returns the path of the subfolder with this key, and chooses it in `parent` the first time.
    pub(crate) fn subfolder(&mut self, key: &str, parent: &str, name: &str) -> io::Result<String> {
        if let Some(record) = self.record(key)? {
            return Ok(record.path);
        }

        let preferred = format!("{parent}/{}", portable_name(name));
        let is_free = |path: &String| {
            let found = fs::symlink_metadata(self.root.join(path)).ok();
            !self.is_taken(path) && found.is_none_or(|found| found.is_dir())
        };
        let mut paths = (1_u64..).map(|number| numbered(&preferred, number));
        let path = paths.find(is_free).expect("there are enough numbers");

        self.journal().save(Record {
            key: key.to_owned(),
            path: path.clone(),
            file: None,
        })?;
        // Unlike a file, a folder can't be recognised by its content.
        self.journal().sync()?;
        Ok(path)
    }

    /// Writes or updates a small file that the checksum files don't list, and returns its path.
    pub(crate) async fn put(
        &mut self,
        key: &str,
        preferred: &str,
        content: &[u8],
    ) -> Result<String, Failure> {
        let digest = Digest::of(content);
        let (path, presence) = match self.unchanged(key).await? {
            Some((path, before)) if before == digest => (path, Presence::Same(before)),
            Some((path, _)) => (path, Presence::Different),
            None => self.choose(key, preferred, (&digest).into()).await?,
        };

        if !matches!(presence, Presence::Same(_)) {
            let mut part = self.stage(&path).map_err(Failure::Item)?;
            part.write_all(content)?;
            part.rename(presence == Presence::Different)?;
        }
        self.remember(key, &path, &digest, false)?;
        Ok(path)
    }

    /// Deletes the file that [`Self::put`] wrote for this key, unless it has changed since.
    pub(crate) async fn remove(&self, key: &str) -> Result<(), Failure> {
        if let Some((path, _)) = self.unchanged(key).await? {
            fs::remove_file(self.root.join(path))?;
        }
        Ok(())
    }

    /// Stores a value for [`Self::take_memos`] in later runs.
    pub(crate) fn add_memo(&mut self, memo: &impl Serialize) -> io::Result<()> {
        self.journal().add_memo(serde_json::to_value(memo)?)
    }

    /// The memos of earlier runs, oldest first, except those that this version can't read.
    pub(crate) fn take_memos<T: DeserializeOwned>(&mut self) -> Vec<T> {
        let memos = std::mem::take(&mut self.journal().memos).into_iter();
        memos
            .filter_map(|memo| serde_json::from_value(memo).ok())
            .collect()
    }

    /// Deletes the incomplete files of earlier runs.
    pub(crate) fn discard_partials(&self) -> io::Result<()> {
        fs::read_dir(self.partial_folder())?.try_for_each(|entry| fs::remove_file(entry?.path()))
    }

    /// Writes a checksum file (ASC MHL) for the new files, and syncs the journal.
    pub(crate) fn finish(&mut self) -> Result<(), Error> {
        self.folders.sync();
        let (root, journal) = (self.root.clone(), self.journal());

        let entry = |record: &Record| {
            let digest = &record.file.as_ref()?.digest;
            Some(NewMhlEntry {
                path: record.path.clone(),
                size_bytes: digest.size_bytes,
                hashes: vec![(Algorithm::Xxh128, digest.xxh128.clone())],
                previous_path: None,
            })
        };
        let files: Vec<_> = journal.unlisted.iter().filter_map(entry).collect();
        if !files.is_empty() {
            let Layout { title, ignored, .. } = journal.layout;
            History::default().append(&root, title, ignored, files)?;
            journal
                .mark_listed()
                .map_err(|error| cannot_write(&error))?;
        }
        journal.sync().map_err(|error| cannot_write(&error))
    }

    /// Writes a checksum file if there are enough new files for one.
    pub(super) fn checkpoint(&mut self) -> Result<(), Error> {
        match &self.journal {
            Some(journal) if journal.unlisted.len() >= FILES_PER_LIST => self.finish(),
            _ => Ok(()),
        }
    }

    /// Finds the file with this key, or else reserves a free path for it, based on `preferred`.
    pub(super) async fn choose(
        &mut self,
        key: &str,
        preferred: &str,
        expected: Expected<'_>,
    ) -> Result<(String, Presence), Failure> {
        let mut own = self.record(key)?.map(|record| record.path);
        let preferred = portable(preferred);
        let mut numbered = (1_u64..).map(|number| numbered(&preferred, number));

        loop {
            let path = own.take();
            let path = path.or_else(|| numbered.find(|path| !self.is_taken(path)));
            let path = path.expect("there are enough numbers");

            match self.presence(key, &path, expected).await? {
                presence @ (Presence::Absent | Presence::Same(_)) => {
                    self.journal().reserve(&path);
                    return Ok((path, presence));
                }
                // No number helps if a file has the name of a parent folder.
                Presence::Blocked => fs::symlink_metadata(self.root.join(&path)).map(|_| ())?,
                Presence::Different | Presence::Unknown => {}
            }
        }
    }

    /// Records the file at `path`, unless the folder has no journal. If it `is_listed`, it is added
    /// to the next checksum file.
    pub(super) fn remember(
        &mut self,
        key: &str,
        path: &str,
        digest: &Digest,
        is_listed: bool,
    ) -> io::Result<()> {
        let before = self.written(key, path)?;
        let Some(journal) = &mut self.journal else {
            return Ok(());
        };

        let written = Written::new(digest.clone(), &fs::metadata(self.root.join(path))?);
        if before.as_ref() == Some(&written) {
            return Ok(());
        }
        let record = Record {
            key: key.to_owned(),
            path: path.to_owned(),
            file: Some(written),
        };
        if is_listed && before.is_none_or(|before| before.digest != *digest) {
            journal.add(record)
        } else {
            journal.save(record)
        }
    }

    pub(super) fn record(&self, key: &str) -> io::Result<Option<Record>> {
        self.journal.as_ref().map_or(Ok(None), |it| it.get(key))
    }

    /// The content that an earlier run has saved at `path` under this key.
    pub(super) fn written(&self, key: &str, path: &str) -> io::Result<Option<Written>> {
        let record = self.record(key)?.filter(|record| record.path == path);
        Ok(record.and_then(|record| record.file))
    }

    pub(super) fn partial_folder(&self) -> PathBuf {
        let state = self.journal.as_ref().map_or("", |it| it.layout.state);
        self.root.join(state).join("partial")
    }

    /// The path and the content of the file with this key, if it hasn't changed.
    async fn unchanged(&self, key: &str) -> Result<Option<(String, Digest)>, Failure> {
        let record = self.record(key)?;
        let Some((path, written)) = record.and_then(|it| Some((it.path, it.file?))) else {
            return Ok(None);
        };
        let presence = self.presence(key, &path, (&written.digest).into()).await?;
        Ok(matches!(presence, Presence::Same(_)).then_some((path, written.digest)))
    }

    fn is_taken(&self, path: &str) -> bool {
        self.journal.as_ref().is_some_and(|it| it.has_path(path))
    }

    fn journal(&mut self) -> &mut Journal {
        self.journal.as_mut().expect("the folder was opened")
    }
}
