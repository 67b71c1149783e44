//! Whatever belongs to a video is in that video's project.
//!
//! All IDs in a record must lead to one project. They are read from the record's `Debug` text, so a
//! new record or field is checked until it is listed here as an exception.

use std::collections::HashMap;

use catalog::editing::audio_sync::SyncState;
use catalog::snapshot::Record;
use protocol::format_level::FormatLevel;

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
    "Transcript(Language(",
];

/// The fields that can refer to another project, each with a type that its record contains.
const UNBOUND_FIELDS: &[(&str, &str)] = &[
    // These have no effect until the video is moved back.
    ("Moved", "bins"),
    ("ReviewLink", "items"),
    ("Stringout", "cut_comments"),
    ("Stringout", "video"),
    // Only the folder's path is used, in the video's own project.
    ("Destination", "into"),
    // `check_ingest` checks the folders of listed items.
    ("Video", "folder"),
    // These say where something came from. Deleting the source loses nothing.
    ("Attachment", "series"),
    ("AudioInput", "generation"),
    ("AudioInput", "video"),
    ("Carried", "from"),
    ("Guest", "review_link"),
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
    // Videos in several projects can share these. `check_shared_inputs` checks their protection.
    ("Spanned", "parts"),
    ("SyncedAudio", "recording"),
    ("Video", "shown_from"),
];

/// The fields that refer to another project although no exception allows it, each with an example.
pub(in crate::model) fn crossing_fields(catalog: &Catalog) -> BTreeMap<String, String> {
    let mut fields = BTreeMap::new();
    if catalog.level() < FormatLevel::FIFTH {
        return fields;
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
        let mut resolved: Vec<_> = record
            .iter()
            .filter_map(|reference| Some((*reference, *projects.get(reference.id())?)))
            .collect();
        // Finding the names of fields is slow, and few records need it.
        if resolved.windows(2).all(|pair| pair[0].1 == pair[1].1) {
            continue;
        }

        resolved.retain(|(reference, _)| !reference.is_unbound());
        for (reference, project) in &resolved {
            if *project != resolved[0].1 {
                let kind = reference.text.split(' ').next().unwrap_or_default();
                let field = format!("{kind} {}", reference.field());
                fields.insert(field, reference.text.to_owned());
            }
        }
    }
    fields
}

impl Step<'_> {
    /// Checks that an input was purged only as the other projects that used it allow.
    pub(super) fn check_shared_inputs(&self, rules: &mut Rules) {
        let (before, after) = (self.before, self.after);
        if before.level() < FormatLevel::FIFTH {
            return;
        }

        let files = before.originals_after(None);
        for file in files.filter(|file| after.original(file.id).is_none()) {
            let dependants = before.originals_after(None).filter(|video| {
                video.shown_from == Some(file.id)
                    || video.span().parts.contains(&file.id)
                    || before
                        .synced_audio(video.id, file.id)
                        .is_some_and(|pair| pair.state == SyncState::Accepted)
            });
            for video in dependants.filter(|video| video.project != file.project) {
                let project = before.project(video.project);
                let lock = project.and_then(|project| project.locked_until);
                let is_allowed = self.role(video.project) == Some(AccessLevel::Manager)
                    && lock.is_none_or(|until| until <= after.at());
                rules.push((is_allowed, Broken::PurgedByOtherProject));
            }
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

    fn is_unbound(self) -> bool {
        let own = self.field();
        let before = &self.text[..self.start];
        UNBOUND_FIELDS
            .iter()
            .any(|(kind, field)| *field == own && before.contains(&format!("{kind} {{")))
    }
}

/// Leaves out the logs, which are large.
const fn is_checked(record: &Record) -> bool {
    !matches!(
        record,
        Record::AuditEntry(_) | Record::Session(_) | Record::Staged(..) | Record::StoredReplies(_)
    )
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
