//! Turns a request to change fields into commands, and into the request that reverts them.

use std::collections::BTreeMap;

use api_types::library::video::{FieldChangeGroup, FieldChanges};
use catalog::Catalog;
use catalog::library::fields::ChangeFields;
use catalog::library::video::Video;
use protocol::fields::{self, Changes, Fields, label};
use protocol::id::VideoId;

use crate::access::permissions::{Access, check_synced};
use crate::error::{Error, sentence};

/// Maximum number of videos in one change. Their ids fit into a request body.
const VIDEOS_MAX: usize = 10_000;
/// Maximum size of the changes, summed over all videos, because each gets its own copy.
const CHANGES_MAX_BYTES: usize = 32 << 20;

/// The commands of a request.
#[derive(Debug, Default)]
pub(super) struct Plan {
    pub commands: Vec<ChangeFields>,
    /// The videos that don't exist, or that the caller can't see.
    pub skipped: Vec<VideoId>,
}

impl Plan {
    pub(super) fn new(
        catalog: &Catalog,
        access: &Access,
        request: FieldChanges,
    ) -> Result<Self, Error> {
        let mut groups = vec![FieldChangeGroup {
            videos: request.videos,
            fields: request.fields,
            labels: request.labels,
            expected: Changes::new(),
        }];
        groups.extend(request.groups);
        check_size(&groups)?;

        let mut plan = Self::default();
        for group in groups {
            // Invalid changes are refused even if all videos are skipped.
            command(&Video::default(), &group.fields, &group.labels)?;
            super::fields::check(&Fields::new(), &group.expected)?;

            for id in group.videos {
                let Some(video) = catalog.video(id).filter(|it| access.0.sees(it.project)) else {
                    plan.skipped.push(id);
                    continue;
                };
                check_synced(catalog, id)?;
                plan.commands.push(ChangeFields {
                    expected: group.expected.clone(),
                    ..command(video, &group.fields, &group.labels)?
                });
            }
        }
        Ok(plan)
    }

    /// The request that restores the values and labels in `before`, unless the values have been
    /// changed again.
    pub(super) fn undo(&self, before: &Catalog) -> Option<FieldChanges> {
        let mut groups: BTreeMap<_, Vec<VideoId>> = BTreeMap::new();
        for command in &self.commands {
            let video = before.video(command.video)?;
            let values = fields::changed(&video.fields, &command.changes).ok()?;
            let labels = label::changed(&video.field_labels, &command.labels, &values).ok()?;
            if values != *video.fields || labels != video.field_labels {
                let changes = (
                    difference(&values, &video.fields),
                    difference(&labels, &video.field_labels),
                    difference(&video.fields, &values),
                );
                groups.entry(changes).or_default().push(video.id);
            }
        }

        let groups: Vec<_> = groups
            .into_iter()
            .map(|((fields, labels, expected), mut videos)| {
                videos.sort_unstable();
                videos.dedup();
                FieldChangeGroup {
                    videos,
                    fields,
                    labels,
                    expected,
                }
            })
            .collect();
        (!groups.is_empty()).then_some(FieldChanges {
            videos: Vec::new(),
            fields: Changes::new(),
            labels: Changes::new(),
            groups,
        })
    }
}

/// The checked command for one video. `values` are by name or label, and `labels` by name.
pub(super) fn command(
    video: &Video,
    values: &Changes,
    labels: &Changes,
) -> Result<ChangeFields, Error> {
    let invalid = |error: fields::Error| Error::bad_request("bad_field", sentence(&error));

    let mut command = ChangeFields::new(video.id, Changes::new());
    (command.changes, command.labels) =
        label::resolve(&video.field_labels, values).map_err(invalid)?;
    command.labels.extend(labels.clone());

    let result = fields::changed(&video.fields, &command.changes).map_err(invalid)?;
    label::changed(&video.field_labels, &command.labels, &result).map_err(invalid)?;
    Ok(command)
}

fn check_size(groups: &[FieldChangeGroup]) -> Result<(), Error> {
    let mut videos = 0;
    let mut size_bytes = 0_usize;
    for group in groups {
        let texts = [&group.fields, &group.labels, &group.expected]
            .into_iter()
            .flat_map(Changes::values);
        // A name that is too long for a field is a label, or an error.
        let labels = group
            .fields
            .keys()
            .filter(|name| name.len() > fields::FIELD_NAME_MAX_CHARS);
        let each_bytes: usize = texts.flatten().chain(labels).map(String::len).sum();
        videos += group.videos.len();
        size_bytes = size_bytes.saturating_add(each_bytes.saturating_mul(group.videos.len()));
    }

    if videos > VIDEOS_MAX || size_bytes > CHANGES_MAX_BYTES {
        let detail = format!(
            "The change is too large. Select at most {VIDEOS_MAX} videos, or change fewer fields at once."
        );
        return Err(Error::bad_request("limit_exceeded", detail));
    }
    Ok(())
}

/// The changes that turn `from` into `to`.
fn difference(from: &Fields, to: &Fields) -> Changes {
    from.keys()
        .chain(to.keys())
        .filter(|name| from.get(*name) != to.get(*name))
        .map(|name| (name.clone(), to.get(name).cloned()))
        .collect()
}
