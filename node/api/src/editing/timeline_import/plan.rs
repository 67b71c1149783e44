//! Collects an import's subclips and markers, so that all are checked before any is created.

use std::collections::BTreeMap;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::CreateClip;
use catalog::editing::bulk_add::Addition;
use catalog::review::comment::CreateMarker;
use protocol::cluster::format_level::{Only, Since};
use protocol::http::editing::timeline_import::{ImportMarker, ImportOutcome};
use protocol::id::{ClipId, MarkerId, VideoId};
use protocol::media::FrameRange;
use protocol::subclip::Mode;

use crate::editing::subclip::Source;
use crate::error::Error;
use crate::review::comment;
use crate::server::idempotency::new_id;
use crate::state::Api;

/// The additions to each video. Items that are already in the video or in the plan are skipped.
#[derive(Debug, Default)]
pub(crate) struct Plan(BTreeMap<VideoId, Vec<Addition>>);

impl Plan {
    /// Adds a subclip, unless one exists with the same frames and, if given, the same name.
    pub(crate) fn add_clip(
        &mut self,
        api: &Api,
        video: VideoId,
        source: &Source,
        frames: FrameRange,
        name: Option<String>,
        mode: Mode,
    ) -> (ClipId, ImportOutcome) {
        let planned = self.0.entry(video).or_default();
        let is_same = |other_frames: FrameRange, other_name: &str| {
            other_frames == frames && name.as_ref().is_none_or(|name| other_name == name.trim())
        };
        let stored = api
            .catalog
            .read(|catalog| known(catalog, video, frames, name.as_deref()));
        let known = stored.or_else(|| {
            planned.iter().find_map(|addition| match addition {
                Addition::Clip(new) if is_same(new.frames, &new.name) => Some(new.clip),
                _ => None,
            })
        });
        if let Some(clip) = known {
            return (clip, ImportOutcome::Known);
        }
        let clip = ClipId::from_uuid(new_id());
        planned.push(Addition::Clip(CreateClip {
            clip,
            video,
            name: name.unwrap_or_else(|| source.name_at(frames.start)),
            frames,
            mode,
        }));
        (clip, ImportOutcome::New)
    }

    /// Adds the markers that are new, and returns their number.
    pub(crate) fn add_markers(
        &mut self,
        api: &Api,
        video: VideoId,
        source: &Source,
        markers: &[ImportMarker],
    ) -> Result<u64, Error> {
        let planned = self.0.entry(video).or_default();
        let mut count = 0;
        for new in markers {
            let frames = source.checked(FrameRange {
                start: new.in_frame,
                end: new.out_frame,
            })?;
            let text = comment::text(&new.text);
            let is_same = |other: FrameRange, other_text: &str| {
                other.start == frames.start && other_text == text
            };
            let is_stored = api.catalog.read(|catalog| {
                let mut markers = catalog.markers_of_video(video);
                markers.any(|marker| is_same(marker.frames, &marker.text))
            });
            let is_planned = |one: &Addition| matches!(one, Addition::Marker(new, _) if is_same(new.frames, &new.text));
            if is_stored || planned.iter().any(is_planned) {
                continue;
            }
            count += 1;
            let create = CreateMarker {
                marker: MarkerId::from_uuid(new_id()),
                video,
                frames,
                colour: new.colour,
                text,
                author: new.author.trim().to_owned(),
                is_shared: Since(false),
                carried: Since(None),
            };
            planned.push(Addition::Marker(create, Vec::new()));
        }
        Ok(count)
    }

    /// Creates everything atomically. If the catalogue rejects any item, nothing is created.
    pub(crate) async fn commit(self, api: &Api, caller: Caller) -> Result<(), Error> {
        let additions = self.0.into_values().flatten().collect();
        api.catalog
            .propose(caller, Command::Add(Only(additions)))
            .await?;
        Ok(())
    }
}

/// Finds an existing subclip of the video with the same frames and, if given, the same name.
pub(super) fn known(
    catalog: &catalog::Catalog,
    video: VideoId,
    frames: FrameRange,
    name: Option<&str>,
) -> Option<ClipId> {
    let mut clips = catalog.clips_of_video(video);
    let known = clips
        .find(|clip| clip.frames == frames && name.is_none_or(|name| clip.name == name.trim()));
    known.map(|clip| clip.id)
}
