//! Pure: plans an import's subclips and markers, so that all are checked before any is created.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use api_types::editing::timeline_import::{ImportCut, ImportMarker, ImportOutcome};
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
use protocol::subclip::Mode;
use uuid::Uuid;

use crate::editing::error::EditError;
use crate::editing::export::model;
use crate::editing::source::{Source, checked_name};
use crate::review::comment;

/// The additions to each video. Items that are already in the video or in the plan are skipped.
#[derive(Debug)]
pub(super) struct Plan {
    additions: BTreeMap<VideoId, Vec<Addition>>,
    /// The stored and planned comments of each video for which the import has markers.
    comments: BTreeMap<VideoId, KnownComments>,
    new_id: fn() -> Uuid,
}

/// The result of adding one event to a plan.
#[derive(Debug, Clone, Copy)]
pub(super) struct PlannedEvent {
    /// `None` if the event only has markers.
    pub(super) subclip: Option<SubclipId>,
    pub(super) outcome: ImportOutcome,
    pub(super) new_markers: u64,
}

impl Plan {
    /// An empty plan. `new_id` generates the ids of new subclips and markers.
    pub(super) fn new(new_id: fn() -> Uuid) -> Self {
        Self {
            additions: BTreeMap::new(),
            comments: BTreeMap::new(),
            new_id,
        }
    }

    /// Adds the markers and the subclip of a confirmed event. `source` is the event's video.
    pub(super) fn add_event(
        &mut self,
        catalog: &Catalog,
        source: &Source,
        cut: &ImportCut,
        handles: u64,
        mode: Mode,
    ) -> Result<PlannedEvent, EditError> {
        let frames = source.with_handles(frames_of(cut), handles)?;
        let new_markers = self.add_markers(catalog, cut.video_id, source, &cut.markers)?;
        // A still has no subclips, and must not fail the import of the other events.
        let video = catalog.video(cut.video_id);
        let probe = video.and_then(|video| video.probe.as_deref());
        let (subclip, outcome) = if cut.markers_only || probe.is_some_and(Probe::is_still) {
            (None, ImportOutcome::Marker)
        } else {
            let name = cut.name.as_deref().map(checked_name).transpose()?;
            let (subclip, outcome) =
                self.add_subclip(catalog, cut.video_id, source, frames, name, mode);
            (Some(subclip), outcome)
        };
        Ok(PlannedEvent {
            subclip,
            outcome,
            new_markers,
        })
    }

    pub(super) fn into_additions(self) -> Vec<Addition> {
        self.additions.into_values().flatten().collect()
    }

    /// Adds a subclip, unless one exists with the same frames and, if given, the same name.
    fn add_subclip(
        &mut self,
        catalog: &Catalog,
        video: VideoId,
        source: &Source,
        frames: FrameRange,
        name: Option<String>,
        mode: Mode,
    ) -> (SubclipId, ImportOutcome) {
        let planned = self.additions.entry(video).or_default();
        let is_same = |other_frames: FrameRange, other_name: &str| {
            other_frames == frames
                && name
                    .as_ref()
                    .is_none_or(|name| is_same_name(other_name, name.trim()))
        };
        let stored = known(catalog, video, frames, name.as_deref());
        let known = stored.or_else(|| {
            planned.iter().find_map(|addition| match addition {
                Addition::Subclip(new) if is_same(new.frames, &new.name) => Some(new.subclip),
                _ => None,
            })
        });
        if let Some(subclip) = known {
            return (subclip, ImportOutcome::Known);
        }
        let subclip = SubclipId::from_uuid((self.new_id)());
        planned.push(Addition::Subclip(CreateSubclip {
            subclip,
            video,
            name: name.unwrap_or_else(|| source.name_at(frames.start)),
            frames,
            mode,
        }));
        (subclip, ImportOutcome::New)
    }

    /// Adds the markers that are new, and returns their number.
    fn add_markers(
        &mut self,
        catalog: &Catalog,
        video: VideoId,
        source: &Source,
        markers: &[ImportMarker],
    ) -> Result<u64, EditError> {
        let planned = self.additions.entry(video).or_default();
        let mut count = 0;
        for new in markers {
            let frames = source.checked(FrameRange {
                start: new.in_frame,
                end: new.out_frame,
            })?;
            let text = comment::text(&new.text);
            let known = self.comments.entry(video);
            let known = known.or_insert_with(|| model::known(catalog, video));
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
            count += 1;
            let create = CreateComment {
                comment: CommentId::from_uuid((self.new_id)()),
                video,
                frames,
                colour: new.colour,
                text: marker.text,
                author: marker.author,
                ..Default::default()
            };
            planned.push(Addition::Comment(create, Vec::new()));
        }
        Ok(count)
    }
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
    let mut subclips = catalog.subclips_of_video(video);
    let known = subclips.find(|subclip| {
        subclip.frames == frames && name.is_none_or(|name| is_same_name(&subclip.name, name.trim()))
    });
    known.map(|subclip| subclip.id)
}
