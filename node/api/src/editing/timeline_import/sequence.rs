//! Pure: arranges confirmed events as a new timeline for export.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use api_types::editing::timeline_import::{ImportCut, ImportCuts};
use catalog::Catalog;
use catalog::editing::stringout::timeline::DEFAULT_FORMAT;
use media::interchange::read::CUTS_MAX;
use media::interchange::{Marker, Stringout, Subclip};
use protocol::id::VideoId;
use protocol::media::{FrameRange, FrameRate};
use protocol::stringout::{Conform, Format, ItemKind};
use protocol::subclip::Clock;

use super::plan;
use crate::editing::error::EditError;
use crate::editing::export::model::{self, Exported, MediaFiles};
use crate::editing::source::Source;

/// The events that use one video.
#[derive(Debug)]
pub(super) struct VideoEvents<'a> {
    pub(super) video: VideoId,
    /// Each event with its position in the timeline.
    cuts: Vec<(usize, &'a ImportCut)>,
}

/// Groups events by video, in order of first use. Events that only have markers are skipped.
pub(super) fn by_video(cuts: &[ImportCut]) -> Result<Vec<VideoEvents<'_>>, EditError> {
    let mut videos: Vec<VideoEvents<'_>> = Vec::new();
    let mut indices = BTreeMap::new();
    for (position, cut) in cuts.iter().filter(|cut| !cut.markers_only).enumerate() {
        if position >= CUTS_MAX {
            let detail = format!("A timeline can have at most {CUTS_MAX} events.");
            return Err(EditError::invalid("too_many_cuts", detail));
        }
        let index: usize = *indices.entry(cut.video_id).or_insert_with(|| {
            videos.push(VideoEvents {
                video: cut.video_id,
                cuts: Vec::new(),
            });
            videos.len() - 1
        });
        videos[index].cuts.push((position, cut));
    }
    Ok(videos)
}

/// Prepares a video for export, with `events` in place of its own subclips and markers.
pub(super) fn exported(
    catalog: &Catalog,
    media: MediaFiles,
    events: &VideoEvents<'_>,
    handles: u64,
) -> Result<Exported, EditError> {
    let mut exported = model::exported(catalog, media, events.video)?;
    let source = Source::in_catalog(catalog, events.video)?;
    let list = &mut exported.source;
    let subclips = events.cuts.iter().map(|(position, cut)| {
        let name = cut.name.clone();
        let mut frames = source.with_handles(plan::frames_of(cut), handles)?;
        // As in the imported timeline, an NLE holds the last frame until the out point.
        if cut.out_frame == list.frames {
            frames.end += cut.held_frames.min(u32::MAX.into());
        }
        Ok::<_, EditError>(Subclip {
            name: name.unwrap_or_else(|| source.filename().to_owned()),
            frames,
            position: *position,
        })
    });
    list.subclips = subclips.collect::<Result<_, _>>()?;
    let markers = events.cuts.iter().flat_map(|(_, cut)| &cut.markers);
    let markers = markers.map(|marker| {
        let frames = source.checked(FrameRange {
            start: marker.in_frame,
            end: marker.out_frame,
        })?;
        Ok::<_, EditError>(Marker {
            frames,
            colour: marker.colour,
            text: marker.text.clone(),
            author: marker.author.clone(),
            resolved: false,
        })
    });
    list.markers = markers.collect::<Result<_, _>>()?;
    list.markers.sort_by_key(|marker| marker.frames.start);
    list.markers.dedup();
    list.approvals.clear();
    Ok(exported)
}

/// Lays out the events at the timeline's frame rate, as a string-out does. Returns `None` if they
/// are all videos that already have that rate and count their timecode alike.
pub(super) fn conformed(
    exported: &[Exported],
    request: &ImportCuts,
) -> Result<Option<Stringout>, EditError> {
    let sources = exported.iter().map(|one| &one.source);
    let videos = sources.clone().filter(|it| it.kind == ItemKind::Video);
    let rate = request.frame_rate.unwrap_or_else(|| main_rate(exported));
    if Clock::starting(rate, "00:00:00:00").is_err() {
        let detail = format!("Timecode doesn't support a frame rate of {rate} fps.");
        return Err(EditError::invalid("no_timecode", detail));
    }

    let main = videos.clone().find(|it| it.clock.rate() == rate);
    let counting = main.map(|it| it.clock.start().counting());
    if sources.clone().all(|it| {
        let clock = &it.clock;
        (it.kind, clock.rate(), Some(clock.start().counting())) == (ItemKind::Video, rate, counting)
    }) {
        return Ok(None);
    }

    let cuts: Vec<&ImportCut> = request.cuts.iter().filter(|it| !it.markers_only).collect();
    let mut lengths = vec![0; cuts.len()];
    for source in sources {
        for event in &source.subclips {
            let conform = Conform {
                source: event.frames,
                source_rate: source.clock.rate(),
                rate,
            };
            lengths[event.position] = match (source.kind, cuts[event.position].hold_ms) {
                (ItemKind::Still, Some(hold_ms)) => rate.frames_in_ms(hold_ms),
                _ => conform.frames(),
            };
        }
    }

    let items = lengths.into_iter().scan(0, |end: &mut u64, length| {
        let start = *end;
        *end += length;
        Some(FrameRange { start, end: *end })
    });
    let size = main
        .or_else(|| videos.clone().next())
        .map_or(DEFAULT_FORMAT.size, |it| it.frame_format.display);
    Ok(Some(Stringout {
        format: Format { size, rate },
        items: items.collect(),
    }))
}

/// The frame rate of the videos that fill most of the timeline.
fn main_rate(exported: &[Exported]) -> FrameRate {
    let mut durations_ns: BTreeMap<(u32, u32), u128> = BTreeMap::new();
    for source in exported.iter().map(|one| &one.source) {
        let rate = source.clock.rate();
        let frames = source.subclips.iter().map(|it| it.frames.len()).sum();
        if source.kind == ItemKind::Video {
            *durations_ns.entry((rate.num(), rate.den())).or_default() +=
                u128::from(rate.frame_to_ns(frames));
        }
    }

    let longest = durations_ns.into_iter().max_by_key(|(_, ns)| *ns);
    longest
        .and_then(|((num, den), _)| FrameRate::new(num, den))
        .unwrap_or(DEFAULT_FORMAT.rate)
}
