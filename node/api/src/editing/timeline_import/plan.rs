//! Pure: plans the subclip and the markers of an imported event.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use api_types::editing::timeline_import::{ImportCut, ImportCuts, ImportOutcome};
use catalog::Catalog;
use catalog::command::CreateSubclip;
use catalog::editing::bulk_add::Addition;
use catalog::review::comment::CreateComment;
use media::interchange::Marker;
use media::interchange::read::markers::KnownComments;
use protocol::id::{CommentId, SubclipId, VideoId};
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::name::is_same as is_same_name;
use uuid::Uuid;

use crate::editing::error::EditError;
use crate::editing::export::model;
use crate::editing::source::{Source, checked_name};
use crate::review::comment;

/// What one event adds to its video. Items that the video already has are skipped.
#[derive(Debug)]
pub(super) struct PlannedEvent {
    pub(super) additions: Vec<Addition>,
    /// `None` if the event only has markers.
    pub(super) subclip: Option<SubclipId>,
    pub(super) outcome: ImportOutcome,
    pub(super) new_markers: u64,
}

/// Plans the markers and the subclip of a confirmed event. `source` is the event's video, and
/// `new_id` generates the ids of new subclips and markers.
pub(super) fn event(
    catalog: &Catalog,
    source: &Source,
    cut: &ImportCut,
    request: &ImportCuts,
    new_id: fn() -> Uuid,
) -> Result<PlannedEvent, EditError> {
    let frames = source.with_handles(frames_of(cut), request.handles)?;
    let mut additions = new_markers(catalog, source, cut, new_id)?;
    let new_markers = additions.len() as u64;

    // A still has no subclips, and must not fail the import of the other events.
    let video = catalog.video(cut.video_id);
    let probe = video.and_then(|video| video.probe.as_deref());
    let (subclip, outcome) = if cut.markers_only || probe.is_some_and(Probe::is_still) {
        (None, ImportOutcome::Marker)
    } else {
        let name = cut.name.as_deref().map(checked_name).transpose()?;
        if let Some(subclip) = known(catalog, cut.video_id, frames, name.as_deref()) {
            (Some(subclip), ImportOutcome::Known)
        } else {
            let subclip = SubclipId::from_uuid(new_id());
            additions.push(Addition::Subclip(CreateSubclip {
                subclip,
                video: cut.video_id,
                name: name.unwrap_or_else(|| source.name_at(frames.start)),
                frames,
                mode: request.mode.unwrap_or_default(),
            }));
            (Some(subclip), ImportOutcome::New)
        }
    };

    Ok(PlannedEvent {
        additions,
        subclip,
        outcome,
        new_markers,
    })
}

/// The comments for those markers of an event that its video doesn't have.
fn new_markers(
    catalog: &Catalog,
    source: &Source,
    cut: &ImportCut,
    new_id: fn() -> Uuid,
) -> Result<Vec<Addition>, EditError> {
    // The stored and planned comments on each frame that has a marker.
    let mut comments: BTreeMap<u64, KnownComments> = BTreeMap::new();
    let mut additions = Vec::new();
    for new in &cut.markers {
        let frames = source.checked(FrameRange {
            start: new.in_frame,
            end: new.out_frame,
        })?;
        let text = comment::text(&new.text);
        let known = comments.entry(frames.start);
        let known = known.or_insert_with(|| model::known(catalog, cut.video_id, frames));
        if known.has(frames.start, &text) {
            continue;
        }

        let marker = Marker {
            frames,
            colour: new.colour,
            text,
            author: new.author.trim().to_owned(),
            resolved: false,
        };
        known.add(&marker, &[]);
        let create = CreateComment {
            comment: CommentId::from_uuid(new_id()),
            video: cut.video_id,
            frames,
            colour: new.colour,
            text: marker.text,
            author: marker.author,
            ..Default::default()
        };
        additions.push(Addition::Comment(create, Vec::new()));
    }
    Ok(additions)
}

/// The frames of an event, without handles.
pub(super) const fn frames_of(cut: &ImportCut) -> FrameRange {
    FrameRange {
        start: cut.in_frame,
        end: cut.out_frame,
    }
}

/// Finds an existing subclip of the video with the same frames and, if given, the same name.
pub(super) fn known(
    catalog: &Catalog,
    video: VideoId,
    frames: FrameRange,
    name: Option<&str>,
) -> Option<SubclipId> {
    let mut subclips = catalog.subclips_with_frames(video, frames);
    let known = subclips.find(|it| name.is_none_or(|name| is_same_name(&it.name, name.trim())));
    known.map(|subclip| subclip.id)
}
