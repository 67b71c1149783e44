//! Downloads the files of a pull, while the node renders the others.

use std::collections::BTreeMap;
use std::time::Duration;

use api_types::editing::pull::{LIST_NAME, NewPull, Pull, PullFileStatus};
use tokio::time::{Instant, sleep_until};

use super::ROUTE;
use super::folder::Record;
use super::report::Report;
use crate::client::Client;
use crate::client::transfer::{Failure, cannot_write};
use crate::output::Folder;
use crate::render::estimate;
use crate::{Error, table};

/// Shortest time between two polls that show no progress, in case the node doesn't wait.
const IDLE_POLL_MIN: Duration = Duration::from_millis(250);

/// Saves the files, the pull list and the checksums. Afterwards, `pull` is the last response.
pub(super) async fn all(
    client: &Client,
    mut folder: Folder,
    request: &NewPull,
    pull: &mut Pull,
    report: &mut Report,
) -> Result<(), Error> {
    let failures = Box::pin(download(client, &mut folder, request, pull, report)).await;
    report.totals = folder.totals;

    // The saved files get their checksums even if the pull has stopped.
    let finished = folder.finish();
    let failed_downloads = failures?;
    finished?;

    if !failed_downloads.is_empty() {
        // The node lists their events as missing, also in the pull list.
        let request = NewPull {
            failed_downloads,
            finished_files: Some(pull.finished_files),
            dry_run: true,
            ..request.clone()
        };
        *pull = client.long_poll(ROUTE, &request).await?;
    }

    if let Some(list) = &pull.list_csv {
        let path = folder.put("list", LIST_NAME, list.as_bytes()).await;
        report.list = Some(Failure::split(path)??);
    }
    if pull.missing.is_empty() {
        folder
            .discard_partials()
            .map_err(|error| cannot_write(&error))?;
    }
    folder.finish()
}

/// Saves the files as they become ready. Returns why a file was not saved, by its path.
async fn download(
    client: &Client,
    folder: &mut Folder,
    request: &NewPull,
    pull: &mut Pull,
    report: &mut Report,
) -> Result<BTreeMap<String, String>, Error> {
    let (mut attempted, mut failures) = (BTreeMap::new(), BTreeMap::new());
    let status = report.bars.status_line();
    loop {
        let files = table::count(pull.files.len() as u64, "file");
        let text = format!("{} of {files} rendered", pull.finished_files);
        status.set(estimate::with_estimate(&text, pull.estimate.as_ref()));
        report
            .bars
            .waiting("Pull", pull.finished_files, &pull.waiting_because);

        let (mut downloads, mut owners) = (Vec::new(), Vec::new());
        for file in &pull.files {
            let record = Record::of(file);
            if file.status != PullFileStatus::Ready || attempted.get(&file.path) == Some(&record) {
                continue;
            }

            // The node may have rendered a damaged file again.
            failures.remove(&file.path);
            if file.downloads.is_empty() {
                failures.insert(file.path.clone(), "the node sent no download".to_owned());
            }
            folder
                .add_memo(&record)
                .map_err(|error| cannot_write(&error))?;
            downloads.extend(file.downloads.iter().map(|it| (record.key(it), it.clone())));
            owners.extend(file.downloads.iter().map(|_| &file.path));
            attempted.insert(file.path.clone(), record);
        }

        let results = Box::pin(folder.save(client, &report.bars, downloads)).await?;
        for (path, result) in owners.into_iter().zip(results) {
            if let Err(error) = result {
                failures
                    .entry(path.clone())
                    .or_insert_with(|| error.to_string());
            }
        }
        if pull.is_finished {
            return Ok(failures);
        }

        *pull = next_state(client, request, pull.finished_files).await?;
        report.update(pull);
    }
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
