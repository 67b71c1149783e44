//! Reports the plan of a pull, what was downloaded, and the events that are missing.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use api_types::editing::pull::{
    MissingEvent, Pull, PullDownload, PullFile, PullFileKind, PullFileStatus,
};
use serde_json::json;

use crate::missing::Missing;
use crate::progress::Bars;
use crate::{Shared, output, table};

#[derive(Debug)]
pub(super) struct Report {
    pub(super) bars: Bars,
    /// The path of the pull list in the folder, once it is saved.
    pub(super) list: Option<String>,
    /// The paths of the whole originals that have been announced.
    originals: BTreeSet<String>,
    /// The warnings that have been printed.
    warnings: BTreeSet<String>,
    /// Why a file of the pull was not saved, by its path.
    failures: BTreeMap<String, String>,
    /// Files that this run downloaded. Each frame of an image sequence counts.
    downloaded: u64,
    downloaded_bytes: u64,
    /// Downloads that were verified only by their size.
    unverified: u64,
}

impl Report {
    pub(super) fn new(shared: &Shared) -> Self {
        Self {
            bars: Bars::new(shared),
            list: None,
            originals: BTreeSet::new(),
            warnings: BTreeSet::new(),
            failures: BTreeMap::new(),
            downloaded: 0,
            downloaded_bytes: 0,
            unverified: 0,
        }
    }

    /// Prints the whole originals, the files and the warnings of the first response.
    pub(super) fn plan(&mut self, pull: &Pull) {
        self.announce_originals(pull);
        if self.bars.is_json() {
            self.bars.event("plan", crate::json!({ "pull": pull }));
        } else if !pull.files.is_empty() {
            let rows: Vec<_> = pull.files.iter().map(row).collect();
            table::print(["FILE", "FRAMES", "SIZE", "FORMAT"], &rows);
            self.print(&totals(pull));
        }
        self.warn(pull);
    }

    /// Prints the whole originals and the warnings that a later response adds.
    pub(super) fn update(&mut self, pull: &Pull) {
        self.announce_originals(pull);
        self.warn(pull);
    }

    /// Warns of a file of an earlier pull that has changed, because a conform could still find it.
    pub(super) fn changed(&mut self, path: &str) {
        self.warn_once(&format!(
            "{path} has changed since it was pulled, so this pull doesn't use it. Remove it from the folder before you conform."
        ));
    }

    pub(super) fn downloaded(&mut self, download: &PullDownload) {
        self.downloaded += 1;
        self.downloaded_bytes += download.size_bytes;
        self.unverified += u64::from(download.blake3.is_none());
    }

    /// Records why the file at `path` was not saved. The first reason counts.
    pub(super) fn fail(&mut self, path: &str, reason: &str) {
        let failure = self.failures.entry(path.to_owned());
        failure.or_insert_with(|| reason.to_owned());
    }

    /// The events that the node lists as missing, and those of the files that were not saved.
    pub(super) fn missing(&self, pull: &Pull) -> Vec<MissingEvent> {
        let unsaved = pull.events.iter().filter_map(|event| {
            let reason = self.failures.get(&event.path)?;
            Some(MissingEvent {
                event: event.event.clone(),
                media: event.source.clone(),
                start: None,
                end: None,
                cause: "failed".to_owned(),
                reason: format!("{} could not be downloaded: {reason}", event.path),
            })
        });
        pull.missing.iter().cloned().chain(unsaved).collect()
    }

    /// Prints the totals and the missing events. A dry run has no `folder`.
    pub(super) fn finish(&self, pull: &Pull, folder: Option<&Path>, missing: &mut Missing) {
        match folder {
            Some(folder) => self.print_saved(folder),
            None => self.print("This was a dry run, so nothing was written."),
        }

        for event in self.missing(pull) {
            let fields =
                json!({ "number": event.event, "media": event.media, "cause": event.cause });
            missing.add_with(&event_name(&event), &event.reason, fields);
        }

        let summary = json!({
            "complete": missing.count() == 0,
            "dry_run": folder.is_none(),
            "files": pull.files.len(),
            "existing": existing(pull),
            "downloaded": self.downloaded,
            "downloaded_bytes": self.downloaded_bytes,
            "unverified": self.unverified,
            "missing": missing.count(),
            "list": self.list,
        });
        self.bars.event("summary", summary);
    }

    fn announce_originals(&mut self, pull: &Pull) {
        for file in &pull.files {
            let Some(reason) = &file.reason else {
                continue;
            };
            if !self.originals.insert(file.path.clone()) {
                continue;
            }

            self.print(reason);
            let fields = json!({
                "path": file.path,
                "source": file.source,
                "size_bytes": file.size_bytes,
            });
            self.bars.event("whole_original", fields);
        }
    }

    fn warn(&mut self, pull: &Pull) {
        let estimate = pull.estimate.as_ref();
        let obstacle = estimate.and_then(|estimate| estimate.reason.as_ref());
        for warning in pull.warnings.iter().chain(obstacle) {
            self.warn_once(warning);
        }
    }

    fn warn_once(&mut self, warning: &str) {
        if self.warnings.insert(warning.to_owned()) {
            let line = table::printable(&format!("Warning: {warning}"));
            self.bars
                .report(&line, "warning", json!({ "message": warning }));
        }
    }

    fn print_saved(&self, folder: &Path) {
        self.print(&format!(
            "Downloaded {} ({}) to {}.",
            table::count(self.downloaded, "file"),
            table::bytes(self.downloaded_bytes),
            folder.display()
        ));
        if self.unverified > 0 {
            let files = table::count(self.unverified, "file");
            self.print(&format!("Verified by size only: {files}."));
        }
        if let Some(list) = &self.list {
            self.print(&format!("Pull list: {}", folder.join(list).display()));
        }
    }

    /// Prints a line on standard output, unless the output is JSON.
    fn print(&self, line: &str) {
        if !self.bars.is_json() {
            let line = table::printable(line);
            self.bars.suspend(|| output::report(None, line));
        }
    }
}

fn row(file: &PullFile) -> [String; 4] {
    let size = match file.status {
        PullFileStatus::Existing => "in the folder".to_owned(),
        PullFileStatus::Failed => "failed".to_owned(),
        _ => table::bytes(file.size_bytes),
    };
    let frames = match file.kind {
        PullFileKind::Original => "all".to_owned(),
        _ => file.out_frame.saturating_sub(file.in_frame).to_string(),
    };
    let format = file.format.as_ref();
    let format = format.map_or_else(String::new, |format| format.description.clone());
    [file.path.clone(), frames, size, format]
}

fn totals(pull: &Pull) -> String {
    let files = pull.files.iter();
    let files = files.filter(|file| file.status != PullFileStatus::Failed);
    let files = table::count(files.count() as u64, "file");
    let events = table::count(pull.events.len() as u64, "event");
    let kept = match existing(pull) {
        0 => String::new(),
        count => format!(", {count} already in the folder"),
    };
    let estimate = if pull.is_finished { "" } else { "about " };
    let size = table::bytes(pull.size_bytes);
    format!("{files} for {events}{kept}; {estimate}{size} to download.")
}

/// The number of files that earlier pulls have saved.
fn existing(pull: &Pull) -> usize {
    let files = pull.files.iter();
    files
        .filter(|file| file.status == PullFileStatus::Existing)
        .count()
}

fn event_name(missing: &MissingEvent) -> String {
    match (missing.event.as_str(), missing.media.as_str()) {
        ("", "") => "event".to_owned(),
        ("", media) => media.to_owned(),
        (event, "") => format!("event {event}"),
        (event, media) => format!("event {event} ({media})"),
    }
}

#[cfg(test)]
mod tests {
    use protocol::id::VideoId;

    use super::*;

    /// A pull with the events 001 and 002 in `a.mov`, 003 in `b.mov`, and an unmatched one.
    fn pull() -> Pull {
        let file = |path: &str, status: &str| {
            json!({
                "path": path, "kind": "movie", "status": status, "video_id": VideoId::LEAST,
                "source": "A001.mxf", "in_frame": 10, "out_frame": 60, "fingerprint": "f",
                "size_bytes": 2048, "downloads": [],
            })
        };
        let event = |number: &str, path: &str| {
            json!({
                "event": number, "video_id": VideoId::LEAST, "source": "A001.mxf", "in_frame": 10,
                "out_frame": 60, "head_handle": 0, "tail_handle": 0, "path": path,
            })
        };
        let pull = json!({
            "files": [file("a.mov", "queued"), file("b.mov", "existing")],
            "events": [event("001", "a.mov"), event("002", "a.mov"), event("003", "b.mov")],
            "missing": [{ "event": "004", "media": "B002", "cause": "unmatched", "reason": "No match." }],
            "warnings": [], "finished_files": 1, "is_finished": false, "size_bytes": 2048,
        });
        serde_json::from_value(pull).unwrap()
    }

    #[test]
    fn the_plan_counts_the_files_of_earlier_pulls() {
        let pull = pull();
        assert_eq!(row(&pull.files[1]), ["b.mov", "50", "in the folder", ""]);
        assert_eq!(
            totals(&pull),
            "2 files for 3 events, 1 already in the folder; about 2.05 kB to download."
        );
    }

    #[test]
    fn each_event_of_a_failed_download_is_missing() {
        let mut report = Report::new(&Shared {
            json: true,
            to: None,
            usual: String::new(),
            api_token: None,
        });
        report.fail("a.mov", "it broke off");
        report.fail("replaced.mov", "it has expired");

        let line = |event: &MissingEvent| format!("{}: {}", event_name(event), event.reason);
        let lines: Vec<String> = report.missing(&pull()).iter().map(line).collect();
        assert_eq!(
            lines,
            [
                "event 004 (B002): No match.",
                "event 001 (A001.mxf): a.mov could not be downloaded: it broke off",
                "event 002 (A001.mxf): a.mov could not be downloaded: it broke off",
            ]
        );
    }
}
