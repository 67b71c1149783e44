//! Downloads a list of files into a folder, several at a time.

use std::path::{Path, PathBuf};
use std::rc::Rc;

use api_types::library::download::{Download, DownloadList};
use futures::StreamExt as _;
use serde::Serialize;
use serde_json::json;
use tokio::sync::Semaphore;

use super::{Conflicts, Folder, Presence, inspect};
use crate::client::Client;
use crate::client::transfer::{Failure, warn_outdated};
use crate::missing::Missing;
use crate::output::Digest;
use crate::output::part::{NewFolders, Part};
use crate::progress::{Bars, Progress};
use crate::{Error, Kind, table};

/// Downloads at a time, so that some receive data while others wait for the disk.
const PARALLEL: usize = 4;
/// The same for small files, which mostly wait for round trips and share their disk commits.
const SMALL_PARALLEL: usize = 16;
const SMALL_BYTES: u64 = 1 << 20;

/// A file that is in the folder.
#[derive(Debug)]
pub(crate) struct Saved {
    /// Relative to the folder, separated by `/`.
    pub(crate) path: String,
    pub(crate) digest: Digest,
}

#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(crate) struct Totals {
    /// Files that this run downloaded.
    pub(crate) downloaded: u64,
    pub(crate) downloaded_bytes: u64,
    /// Files that were already in the folder.
    pub(crate) present: u64,
    /// Files that were verified only by their size.
    pub(crate) unverified: u64,
}

impl Folder {
    /// Saves a list from the node, and adds the files that the folder then lacks to `missing`.
    pub(crate) async fn save_list(
        &mut self,
        client: &Client,
        bars: &Bars,
        list: &DownloadList,
        missing: &mut Missing,
    ) -> Result<Vec<Saved>, Error> {
        missing.add_files(&list.missing);
        let files = list.files.iter().map(|it| (it.path.clone(), it.clone()));
        let results = Box::pin(self.save(client, bars, files.collect())).await?;

        let mut saved = Vec::new();
        for (file, result) in list.files.iter().zip(results) {
            match result {
                Ok(file) => saved.push(file),
                Err(error) => missing.add(&file.path, &error.to_string()),
            }
        }

        // All footage can be used without these folders.
        for path in &list.empty_folders {
            if let Err(error) = self.create_subfolder(path) {
                bars.say(&table::printable(&format!("Warning: {error}")));
            }
        }
        Ok(saved)
    }

    /// Downloads the files that the folder lacks, and returns the result of each. A file has a key,
    /// by which the journal knows it. It gets its name only once it is verified and synced.
    pub(crate) async fn save(
        &mut self,
        client: &Client,
        bars: &Bars,
        mut files: Vec<(String, Download)>,
    ) -> Result<Vec<Result<Saved, Error>>, Error> {
        let mut found = Vec::new();
        let status = bars.status_line();
        for (key, file) in &mut files {
            status.set(table::printable(&format!("Checking {}", file.path)));
            found.push(Failure::split(self.locate(bars, key, file).await)?);
        }
        drop(status);

        if self.journal.is_none() {
            let names = files.iter().map(|(_, file)| self.root.join(&file.path));
            let found = names.zip(&found);
            self.check(found.filter_map(|(path, it)| Some((path, it.as_ref().ok()?))))?;
        }

        let sink = Sink {
            client,
            bars,
            root: self.root.clone(),
            can_replace: self.conflicts == Conflicts::Replace,
            folders: Rc::clone(&self.folders),
            partials: self.journal.is_some().then(|| self.partial_folder()),
            large: Semaphore::new(PARALLEL),
        };
        let jobs = files.iter().zip(found).enumerate();
        let jobs = futures::stream::iter(jobs).map(|(index, ((key, file), presence))| {
            let saved = Box::pin(sink.save(key, file, presence));
            async move { (index, saved.await) }
        });
        let mut jobs = jobs.buffer_unordered(SMALL_PARALLEL);

        let mut results = Vec::new();
        while let Some((index, result)) = jobs.next().await {
            let (key, file) = &files[index];
            let result = result.and_then(|(digest, is_new)| {
                self.remember(key, &file.path, &digest, true)?;
                self.count(bars, file, is_new);
                let path = file.path.clone();
                Ok(Saved { path, digest })
            });
            results.push((index, Failure::split(result)?));
            self.checkpoint()?;
        }
        self.folders.sync();

        results.sort_by_key(|(index, _)| *index);
        Ok(results.into_iter().map(|(_, result)| result).collect())
    }

    /// Inspects the path of `file`, and changes it if the folder numbers conflicting files.
    async fn locate(
        &mut self,
        bars: &Bars,
        key: &str,
        file: &mut Download,
    ) -> Result<Presence, Failure> {
        if self.conflicts != Conflicts::Number {
            return self.presence(key, &file.path, (&*file).into()).await;
        }

        let before = self.record(key)?.map(|record| record.path);
        let (path, presence) = self.choose(key, &file.path, (&*file).into()).await?;
        if let Some(before) = before.filter(|before| *before != path) {
            bars.say(&table::printable(&format!(
                "{before} differs from the original and was left unchanged. The original is saved as {path}."
            )));
        }
        file.path = path;
        Ok(presence)
    }

    fn count(&mut self, bars: &Bars, file: &Download, is_new: bool) {
        let totals = &mut self.totals;
        totals.unverified += u64::from(file.blake3.is_none());
        totals.present += u64::from(!is_new);
        totals.downloaded += u64::from(is_new);
        totals.downloaded_bytes += if is_new { file.size_bytes } else { 0 };

        if file.outdated {
            warn_outdated(&file.path);
        }
        if is_new && self.journal.is_some() {
            let fields = json!({ "size_bytes": file.size_bytes });
            bars.file_event(Path::new(&file.path), "downloaded", fields);
        }
    }
}

/// The part of a folder that concurrent downloads share.
struct Sink<'a> {
    client: &'a Client,
    bars: &'a Bars,
    root: PathBuf,
    can_replace: bool,
    folders: Rc<NewFolders>,
    /// The folder in which incomplete files stay after a failure.
    partials: Option<PathBuf>,
    large: Semaphore,
}

impl Sink<'_> {
    /// Also returns whether the file was downloaded.
    async fn save(
        &self,
        key: &str,
        file: &Download,
        presence: Result<Presence, Error>,
    ) -> Result<(Digest, bool), Failure> {
        let conflict = || {
            let message = format!("{} exists with different content", file.path);
            Failure::Item(Error::new(Kind::Refused, message))
        };
        let presence = match presence.map_err(Failure::Item)? {
            Presence::Same(digest) => return Ok((digest, false)),
            Presence::Different if !self.can_replace => return Err(conflict()),
            Presence::Blocked => return Err(conflict()),
            presence => presence,
        };

        let is_large = file.size_bytes > SMALL_BYTES;
        let _turn = self.large.acquire_many(is_large.into()).await;
        let mut part = self.download(key, file).await?;
        part.sync_in_background().await?;
        let digest = part.digest();

        if presence == Presence::Unknown && !self.can_replace {
            let found = inspect(&part.path, (&digest).into(), None).await?;
            let is_same = matches!(found, Presence::Same(_));
            return is_same.then_some((digest, false)).ok_or_else(conflict);
        }
        // A file that appeared after the inspection is never replaced.
        part.rename(presence != Presence::Absent)?;
        Ok((digest, true))
    }

    /// Continues after the content that an earlier run has downloaded.
    async fn download(&self, key: &str, file: &Download) -> Result<Part, Failure> {
        // The same path can get other content in a later run.
        let identity = format!("{key} {}", file.blake3.as_deref().unwrap_or_default());
        let (path, partials) = (self.root.join(&file.path), self.partials.as_deref());
        let mut part = Part::resumed(&path, &identity, partials, Rc::clone(&self.folders)).await?;

        let name = table::printable(&file.path);
        let progress = Progress::new(self.bars, Path::new(&file.path), &name, file.size_bytes);
        let received = self
            .client
            .download_listed(file, &mut part, &progress, partials.is_some());
        let received = Box::pin(received).await;
        progress.clear();
        received.map(|()| part)
    }
}
