//! Generates uploads with intakes, and the reports about their sidecar files.

use catalog::upload::sidecar::{Comparison, Problem, SidecarCommand};
use protocol::grade::Cdl;
use protocol::id::BlobHash;
use protocol::upload::{Destination, Detect, Intake};

use super::*;

/// Files that all callers upload again and again, so that they merge and pair. The first is also on
/// external storage.
pub(in crate::model) const COMMON_FILES: [&str; 4] = ["san.mov", "take.mov", "take.cdl", "day.mhl"];

impl Generator<'_> {
    /// An upload of one of [`COMMON_FILES`]. Most are duplicates if their project has that file.
    pub(super) fn common_upload(&mut self) -> Option<OpenUpload> {
        let name = self.rng.pick(COMMON_FILES)?;
        let mut intake = intake_of(name);

        intake.destination = Destination {
            into: self.project_folder(),
            path: self.rng.below(3).to_string(),
        };
        intake.ignores_source = self.rng.one_in(4);
        match self.rng.below(8) {
            0 => intake.detect = Detect::FILE,
            1 => intake.source_folder.push_str("/other"),
            _ => {}
        }

        Some(OpenUpload {
            filename: name.to_owned(),
            intake: Some(Box::new(intake)),
            ..self.upload()
        })
    }

    pub(super) fn sidecar(&mut self, command: &mut SidecarCommand) -> Option<()> {
        let catalog = self.catalog;
        if catalog.level() < FormatLevel::FIFTH {
            return None;
        }
        let checksum_tasks = catalog
            .videos()
            .filter_map(|file| catalog.checksum_task(file.id));

        match command {
            SidecarCommand::Graded(report) => {
                let task = self.rng.pick(catalog.due_grades())?;
                let grade = Cdl::parse(None, self.rng.pick(["0.5", "0.8"])).ok()?;

                (report.video, report.revision) = (task.video, task.revision);
                report.found = task.file.map(|file| (file.id, grade));
                report.problem = None;
            }
            SidecarCommand::Verify(files) => {
                let task = self
                    .rng
                    .pick(checksum_tasks.filter(|task| !task.below.is_empty()))?;
                *files = task.below.iter().map(|coverage| coverage.file).collect();
            }
            SidecarCommand::Verified(reports) => {
                let task = self.rng.pick(checksum_tasks)?;
                let list = task.own.first().and_then(|coverage| coverage.lists.first());
                let report = reports.first_mut()?;

                (report.file, report.revision, report.blob) = (task.file, task.revision, task.blob);
                (report.comparison, report.problem) = match list {
                    Some(list) if self.rng.one_in(2) => (
                        Comparison::Mismatch,
                        Some(Problem::new(list.id, "the md5 differs")),
                    ),
                    Some(_) => (Comparison::Intact, None),
                    None => (Comparison::Incomplete, None),
                };
            }
        }
        Some(())
    }
}

/// The intake that a plan gives one of [`COMMON_FILES`].
pub(in crate::model) fn intake_of(name: &str) -> Intake {
    Intake {
        source_folder: "/mnt/day".to_owned(),
        detect: Detect::ALL,
        is_sidecar: name.rsplit('.').next() != Some("mov"),
        ..Intake::default()
    }
}

/// The content of an uploaded file. Only that of [`COMMON_FILES`] repeats.
pub(in crate::model) fn content_of(name: &str, number: u64) -> BlobHash {
    if COMMON_FILES.contains(&name) {
        BlobHash::of(name.as_bytes())
    } else {
        blob(number)
    }
}
