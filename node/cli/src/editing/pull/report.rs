//! Reports the plan of a pull, what was downloaded, and the events that are missing.

use std::collections::BTreeSet;
use std::path::Path;

use api_types::editing::pull::{MissingEvent, Pull, PullFile, PullFileKind, PullFileStatus};
use serde_json::json;

use crate::missing::Missing;
use crate::output::folder::Totals;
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
    /// Each frame of an image sequence counts as a file.
    pub(super) totals: Totals,
}

impl Report {
    pub(super) fn new(shared: &Shared) -> Self {
        Self {
            bars: Bars::new(shared),
            list: None,
            originals: BTreeSet::new(),
            warnings: BTreeSet::new(),
            totals: Totals::default(),
        }
    }

    /// Prints the whole originals, the totals and the warnings of the first response. Only a dry run
    /// lists the files now, because their ranges can change until they are ready.
    pub(super) fn plan(&mut self, pull: &Pull, is_dry_run: bool) {
        self.announce_originals(pull);
        if is_dry_run {
            self.print_files(pull);
        }
        if self.bars.is_json() {
            self.bars.event("plan", crate::json!({ "pull": pull }));
        } else if !pull.files.is_empty() {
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

    /// Prints the saved files and the missing events. A dry run has no `folder`.
    pub(super) fn finish(&self, pull: &Pull, folder: Option<&Path>, missing: &mut Missing) {
        match folder {
            Some(folder) => self.print_saved(pull, folder),
            None => self.print("This was a dry run, so nothing was written."),
        }

        for event in &pull.missing {
            let fields =
                json!({ "number": event.event, "media": event.media, "cause": event.cause });
            missing.add_with(&event_name(event), &event.reason, fields);
        }

        let summary = crate::json!({
            "complete": missing.count() == 0,
            "dry_run": folder.is_none(),
            "files": pull.files.len(),
            "existing": existing(pull),
            "downloaded": self.totals.downloaded,
            "downloaded_bytes": self.totals.downloaded_bytes,
            "unverified": self.totals.unverified,
            "missing": missing.count(),
            "list": self.list,
            "pull": pull,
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

    fn print_files(&self, pull: &Pull) {
        if !self.bars.is_json() && !pull.files.is_empty() {
            let rows: Vec<_> = pull.files.iter().map(row).collect();
            table::print(["FILE", "FRAMES", "SIZE", "FORMAT"], &rows);
        }
    }

    fn print_saved(&self, pull: &Pull, folder: &Path) {
        self.print_files(pull);
        self.print(&format!(
            "Downloaded {} ({}) to {}.",
            table::count(self.totals.downloaded, "file"),
            table::bytes(self.totals.downloaded_bytes),
            folder.display()
        ));
        if self.totals.unverified > 0 {
            let files = table::count(self.totals.unverified, "file");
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
    let count = file.out_frame.saturating_sub(file.in_frame);
    let frames = match (file.kind, file.status) {
        (_, PullFileStatus::Failed) => String::new(),
        (PullFileKind::Original, _) => "all".to_owned(),
        (_, status) if file.has_whole_gops && status != PullFileStatus::Ready => {
            format!("about {count}")
        }
        _ => count.to_string(),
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
    fn the_frames_of_whole_gops_are_an_estimate_until_they_are_copied() {
        let mut file = pull().files.remove(0);
        file.has_whole_gops = true;
        assert_eq!(row(&file)[1], "about 50");
        file.status = PullFileStatus::Ready;
        assert_eq!(row(&file)[1], "50");
    }
}
