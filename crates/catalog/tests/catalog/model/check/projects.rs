//! Whatever belongs to a video is in that video's project.
//!
//! All IDs in a record must lead to one project. They are read from the record's `Debug` text, so a
//! new record or field is checked until it is listed here as an exception.

use std::collections::HashMap;

use catalog::editing::audio_sync::{AudioSyncRecord, SyncState};
use catalog::snapshot::Record;

use super::*;

const NIL: &str = "00000000-0000-0000-0000-000000000000";

/// The records that can refer to several projects, by the start of their text.
const UNBOUND_RECORDS: &[&str] = &[
    // These belong to the cluster or to a user.
    "Account(",
    "Pool(",
    "Review(Inbox(",
    // These describe the past.
    "Archive(Folder(",
    "Notify(Delivery(",
    "Notify(Notice(",
    "Review(Leading(",
    "Review(Visit(",
    // Their second ID is only a key or a position.
    "SyncedAudio(Until(",
    "Transcript(Correction(",
];

/// The fields that can refer to another project, each with a type that its record contains.
const UNBOUND_FIELDS: &[(&str, &str)] = &[
    // These have no effect until the video is moved back.
    ("Moved", "bins"),
    ("Share", "items"),
    ("Stringout", "video"),
    // Only the folder's path is used, in the video's own project.
    ("Destination", "into"),
    ("Trashed", "folder"),
    // These say where something came from. Deleting the source loses nothing.
    ("Attachment", "series"),
    ("AudioInput", "generation"),
    ("AudioInput", "video"),
    ("Carried", "from"),
    ("Guest", "share"),
    ("Problem", "file"),
    ("Proxy", "rule"),
    ("SpeechRecipe", "recording"),
    ("Video", "rules"),
    // The follower takes over the file if the other video is deleted.
    ("InPlace", "follows"),
    // The candidates for `parts`, and its reverse.
    ("Spanned", "joining"),
    ("Spanned", "owners"),
    ("Spanned", "retry_with"),
];

/// The inputs that videos in several projects can share. Each of these projects protects them.
const SHARED_FIELDS: &[(&str, &str)] = &[
    ("Spanned", "parts"),
    ("SyncedAudio", "recording"),
    ("Video", "shown_from"),
];

/// The references that lead from one project into another.
#[derive(Default)]
pub(in crate::model) struct Crossings {
    /// Descriptions of those that no exception allows.
    pub(in crate::model) forbidden: Vec<String>,
    /// The shared inputs, each with the project of a video that uses it.
    shared: Vec<(VideoId, ProjectId)>,
}

impl Crossings {
    pub(in crate::model) fn of(catalog: &Catalog) -> Self {
        let mut crossings = Self::default();
        if !catalog.level().keeps_files_with_video() {
            return crossings;
        }

        let texts: Vec<String> = catalog
            .records()
            .filter(is_checked)
            .map(|record| format!("{record:?}"))
            .filter(|text| !UNBOUND_RECORDS.iter().any(|start| text.starts_with(start)))
            .collect();
        let records: Vec<_> = texts.iter().map(|text| references(text)).collect();
        let projects = projects_by_id(catalog, &records);

        for record in &records {
            let resolved: Vec<_> = record
                .iter()
                .filter_map(|reference| Some((*reference, *projects.get(reference.id())?)))
                .collect();
            if resolved.windows(2).any(|pair| pair[0].1 != pair[1].1) {
                crossings.add(resolved);
            }
        }
        crossings
    }

    fn add(&mut self, mut record: Vec<(Reference<'_>, ProjectId)>) {
        record.retain(|(reference, _)| !reference.is_in(UNBOUND_FIELDS));
        let Some(&(_, own)) = record.first() else {
            return;
        };

        for (reference, _) in record.iter().filter(|(_, project)| *project != own) {
            if reference.is_in(SHARED_FIELDS) {
                let file = reference.id().parse().expect("it is a known ID");
                self.shared.push((file, own));
            } else {
                let field = reference.field();
                self.forbidden
                    .push(format!("`{field}` in {}", reference.text));
            }
        }
    }
}

impl Step<'_> {
    /// Checks that an input was purged only as the projects that used it allow.
    pub(super) fn check_shared_inputs(&self, rules: &mut Rules) {
        let is_gone = |id| self.after.original(id).is_none();
        let mut files = self.before.originals_after(None);
        if !files.any(|file| file.blob.is_some() && is_gone(file.id)) {
            return;
        }

        for (file, project) in Crossings::of(self.before).shared {
            let lock = self
                .before
                .project(project)
                .and_then(|project| project.locked_until);
            let is_allowed = self.role(project) == Some(AccessLevel::Manager)
                && lock.is_none_or(|until| until <= self.after.at());
            rules.push((is_allowed || !is_gone(file), Broken::PurgedByOtherProject));
        }
    }

    pub(in crate::model) fn moves_files(&self) -> bool {
        self.before.videos().any(|old| {
            self.after
                .video(old.id)
                .is_some_and(|new| new.project != old.project)
        })
    }

    /// Whether two videos that shared a subtitle file are now in different projects.
    pub(in crate::model) fn separates_subtitles(&self) -> bool {
        self.before.videos().any(|file| {
            let projects: BTreeSet<ProjectId> = self
                .before
                .attachments_of_file(file.id)
                .filter_map(|attachment| self.after.original(attachment.video))
                .map(|video| video.project)
                .collect();
            projects.len() > 1
        })
    }
}

/// An ID in the text of a record.
#[derive(Clone, Copy)]
struct Reference<'a> {
    text: &'a str,
    start: usize,
}

impl<'a> Reference<'a> {
    fn id(self) -> &'a str {
        &self.text[self.start..self.start + NIL.len()]
    }

    /// The name of the last field before it. The keys of maps don't count.
    fn field(self) -> &'a str {
        self.text[..self.start]
            .rsplit(' ')
            .filter_map(|word| word.strip_suffix(':'))
            .find(|name| {
                name.chars()
                    .all(|letter| letter.is_alphanumeric() || letter == '_')
            })
            .unwrap_or_default()
    }

    fn is_in(self, fields: &[(&str, &str)]) -> bool {
        let own = self.field();
        let before = &self.text[..self.start];
        fields
            .iter()
            .any(|(kind, field)| *field == own && before.contains(&format!("{kind} {{")))
    }
}

/// Leaves out the logs, which are large, and the audio matches that are only suggested or rejected.
fn is_checked(record: &Record) -> bool {
    match record {
        Record::AuditEntry(_)
        | Record::Session(_)
        | Record::Staged(..)
        | Record::StoredReplies(_) => false,
        Record::SyncedAudio(AudioSyncRecord::Pair(pair)) => pair.state == SyncState::Accepted,
        _ => true,
    }
}

fn references(text: &str) -> Vec<Reference<'_>> {
    let is_uuid = |word: &str| [13, 18, 23].iter().all(|at| word.as_bytes()[*at] == b'-');

    text.match_indices('-')
        .filter_map(|(hyphen, _)| hyphen.checked_sub(8))
        .filter(|start| text.get(*start..*start + NIL.len()).is_some_and(is_uuid))
        .map(|start| Reference { text, start })
        // The nil UUID is the default project, and the default value of every other ID.
        .filter(|reference| reference.id() != NIL || reference.field() == "project")
        .collect()
}

/// A record with an ID of its own is in the project of the first thing that it refers to.
fn projects_by_id(catalog: &Catalog, records: &[Vec<Reference<'_>>]) -> HashMap<String, ProjectId> {
    let files = catalog.originals_after(None);
    let mut projects: HashMap<String, ProjectId> = catalog
        .projects()
        .map(|project| (project.id.to_string(), project.id))
        .chain(files.map(|file| (file.id.to_string(), file.project)))
        .collect();

    for record in records {
        let project = record
            .iter()
            .find_map(|reference| projects.get(reference.id()).copied());
        if let Some((first, project)) = record.first().zip(project)
            && first.field() == "id"
        {
            projects.insert(first.id().to_owned(), project);
        }
    }
    projects
}
