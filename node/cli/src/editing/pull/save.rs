//! Downloads the files of a pull in parallel, while the node renders the others.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::path::Path;
use std::time::Duration;

use api_types::editing::pull::{LIST_NAME, NewPull, Pull, PullDownload, PullFileStatus};
use futures::future::{LocalBoxFuture, OptionFuture};
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use serde_json::json;
use tokio::time::{Instant, sleep_until};

use super::ROUTE;
use super::folder::{Record, expected};
use super::report::Report;
use crate::client::Client;
use crate::client::transfer::{self, Failure, cannot_write};
use crate::output::mirror::{Destination, Mirror, Placed, Presence};
use crate::progress::{Bars, Progress, StatusLine};
use crate::render::estimate;
use crate::{Error, table};

/// Downloads at a time, so that some receive data while others wait for the disk.
const PARALLEL: usize = 4;

/// Shortest time between two polls that show no progress, in case the node doesn't wait.
const IDLE_POLL_MIN: Duration = Duration::from_millis(250);

/// Saves the files, the pull list and the checksums. Afterwards, `pull` is the last response.
pub(super) async fn all(
    client: &Client,
    mirror: Mirror,
    request: &NewPull,
    pull: &mut Pull,
    report: &mut Report,
) -> Result<(), Error> {
    let is_new = |status: &PullFileStatus| *status != PullFileStatus::Existing;
    let statuses = pull.files.iter().map(|file| file.status);
    report.bars.count(statuses.filter(is_new).count());

    let mut saver = Saver {
        mirror,
        report,
        records: BTreeMap::new(),
        queue: VecDeque::new(),
        failures: BTreeMap::new(),
    };
    let downloaded = Box::pin(saver.download(client, request, pull)).await;
    saver.report.bars.finish();

    // The saved files get their checksums even if the pull has stopped.
    saver.mirror.sync_placed();
    let listed = Box::pin(saver.mirror.finish()).await;
    downloaded?;
    listed.map_err(|error| cannot_write(&error))?;

    if !saver.failures.is_empty() {
        // The node lists their events as missing, also in the pull list.
        let request = NewPull {
            failed_downloads: std::mem::take(&mut saver.failures),
            finished_files: Some(pull.finished_files),
            dry_run: true,
            ..request.clone()
        };
        *pull = client.long_poll(ROUTE, &request).await?;
    }
    let finished = Box::pin(saver.finish(pull)).await;
    finished.map_err(|error| cannot_write(&error))
}

struct Saver<'a> {
    mirror: Mirror,
    report: &'a mut Report,
    /// The files whose downloads have been queued, by their paths.
    records: BTreeMap<String, Record>,
    queue: VecDeque<Job>,
    /// Why a file was not saved, by its path.
    failures: BTreeMap<String, String>,
}

struct Job {
    /// The path of the pull's file that the download is a part of.
    file: String,
    key: String,
    download: PullDownload,
    /// Whether it is the last download of its file.
    is_last: bool,
}

impl Saver<'_> {
    async fn download(
        &mut self,
        client: &Client,
        request: &NewPull,
        pull: &mut Pull,
    ) -> Result<(), Error> {
        let mut running = FuturesUnordered::new();
        let mut poll: Option<LocalBoxFuture<'_, Result<Pull, Error>>> = None;
        let status = self.report.bars.status_line();
        show_progress(&self.report.bars, &status, pull);
        self.enqueue(pull)?;
        loop {
            while running.len() < PARALLEL
                && let Some(job) = self.queue.pop_front()
            {
                match self.prepare(&job).await {
                    Ok(Some(destination)) => {
                        let bars = self.report.bars.clone();
                        running.push(run_job(client, bars, job, destination).boxed_local());
                    }
                    Ok(None) => self.complete(&job, Ok(()))?,
                    Err(failure) => self.complete(&job, Err(failure))?,
                }
            }
            // Each poll makes the node plan the pull again, so wait until work runs short.
            if poll.is_none() && !pull.is_finished && self.queue.len() < PARALLEL {
                poll = Some(next_state(client, request, pull.finished_files).boxed_local());
            }

            let step = tokio::select! {
                Some((job, placed)) = running.next() => Step::Downloaded(job, placed),
                Some(state) = OptionFuture::from(poll.as_mut()) => Step::Polled(state),
                else => return Ok(()),
            };
            match step {
                Step::Downloaded(job, placed) => {
                    let result = placed.and_then(|placed| self.add(&job, placed));
                    self.complete(&job, result)?;
                }
                Step::Polled(state) => {
                    poll = None;
                    *pull = state?;
                    self.report.update(pull);
                    show_progress(&self.report.bars, &status, pull);
                    self.enqueue(pull)?;
                }
            }
        }
    }

    /// Queues the downloads of the files that have become ready.
    fn enqueue(&mut self, pull: &Pull) -> Result<(), Error> {
        for file in &pull.files {
            if file.status != PullFileStatus::Ready {
                continue;
            }
            let record = Record::of(file);
            if self.records.get(&file.path) == Some(&record) {
                continue;
            }
            if file.downloads.is_empty() {
                let reason = "the node sent no download".to_owned();
                self.failures.insert(file.path.clone(), reason);
                continue;
            }

            // The node may have rendered a damaged file again.
            self.failures.remove(&file.path);
            let stored = self.mirror.add_memo(&record);
            stored.map_err(|error| cannot_write(&error))?;
            for (index, download) in file.downloads.iter().enumerate() {
                self.queue.push_back(Job {
                    file: file.path.clone(),
                    key: record.key(download),
                    download: download.clone(),
                    is_last: index + 1 == file.downloads.len(),
                });
            }
            self.records.insert(file.path.clone(), record);
        }
        Ok(())
    }

    /// Returns where to download to, or `None` if an earlier run has saved the download.
    async fn prepare(&mut self, job: &Job) -> Result<Option<Destination>, Failure> {
        let path = &job.download.path;
        let content = expected(&job.download);
        match self.mirror.presence(&job.key, path, content).await? {
            Presence::Present => Ok(None),
            Presence::Absent => Ok(Some(self.mirror.destination(&job.key, path, content)?)),
            Presence::Different => Err(Failure::Item(format!(
                "{path} has other content; run the command again to use another name"
            ))),
        }
    }

    fn add(&mut self, job: &Job, placed: Placed) -> Result<(), Failure> {
        self.mirror.add_placed(placed)?;
        self.report.downloaded(&job.download);
        Ok(())
    }

    fn complete(&mut self, job: &Job, result: Result<(), Failure>) -> Result<(), Error> {
        if job.is_last {
            self.report.bars.one_more();
        }
        match result {
            Ok(()) => {}
            Err(Failure::Item(reason)) => {
                self.failures.entry(job.file.clone()).or_insert(reason);
            }
            Err(Failure::Fatal(error)) => return Err(error),
        }
        Ok(())
    }

    async fn finish(&mut self, pull: &Pull) -> io::Result<()> {
        if let Some(list) = &pull.list_csv {
            let path = self.mirror.put("list", LIST_NAME, list.as_bytes()).await?;
            self.report.list = Some(path);
        }
        if pull.missing.is_empty() {
            self.mirror.discard_partials()?;
        }
        self.mirror.finish().await
    }
}

fn show_progress(bars: &Bars, status: &StatusLine, pull: &Pull) {
    bars.waiting("Pull", pull.finished_files, &pull.waiting_because);

    let files = table::count(pull.files.len() as u64, "file");
    let text = format!("{} of {files} rendered", pull.finished_files);
    status.set(estimate::with_estimate(&text, pull.estimate.as_ref()));
}

enum Step {
    Downloaded(Job, Result<Placed, Failure>),
    Polled(Result<Pull, Error>),
}

async fn run_job(
    client: &Client,
    bars: Bars,
    job: Job,
    destination: Destination,
) -> (Job, Result<Placed, Failure>) {
    let path = &job.download.path;
    let size_bytes = job.download.size_bytes;
    let progress = Progress::new(&bars, Path::new(path), &table::printable(path), size_bytes);
    let placed = Box::pin(fetch(client, &job.download, destination, &progress)).await;
    progress.clear();
    if placed.is_ok() {
        progress.event("downloaded", json!({ "size_bytes": size_bytes }));
    }
    (job, placed)
}

async fn fetch(
    client: &Client,
    download: &PullDownload,
    destination: Destination,
    progress: &Progress,
) -> Result<Placed, Failure> {
    let Some(route) = download.url.strip_prefix("/api/v1/") else {
        let reason = "the node sent an address outside its API";
        return Err(Failure::Item(reason.to_owned()));
    };
    let source = format!("/{route}");

    let mut partial = destination.partial().await?;
    let received = transfer::download(client, &source, expected(download), &mut partial, progress);
    Box::pin(received).await?;
    Ok(destination.place(partial).await?)
}

/// Waits until more than `finished_files` have finished, or the node's long poll ends.
async fn next_state(
    client: &Client,
    request: &NewPull,
    finished_files: u64,
) -> Result<Pull, Error> {
    let earliest = Instant::now() + IDLE_POLL_MIN;
    let request = NewPull {
        finished_files: Some(finished_files),
        ..request.clone()
    };
    let pull: Pull = client.long_poll(ROUTE, &request).await?;
    if pull.finished_files == finished_files && !pull.is_finished {
        sleep_until(earliest).await;
    }
    Ok(pull)
}
