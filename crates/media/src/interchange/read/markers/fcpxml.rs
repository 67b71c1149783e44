//! Pure: reads the markers in FCPXML, as Final Cut Pro and Resolve write it.

use std::collections::BTreeMap;

use protocol::marker::Colour;
use protocol::media::{FrameRange, FrameRate};
use roxmltree::{Document, Node};

use super::super::conform::{Formats, Speed};
use super::super::fcpxml::{FLICKS, assets, attribute, signed, time};
use super::{Budget, Limit, List, Marker, MarkerPosition, Span, collect};

pub(super) fn read(document: &Document<'_>, nodes: &[Node<'_, '_>]) -> Result<List, Limit> {
    let mut budget = Budget::default();
    let assets = assets(document, &mut budget)?;
    let formats = Formats::of(document);
    // By node ID. A clip is read once, because it can have thousands of markers.
    let mut clips = BTreeMap::new();
    let mut timings = BTreeMap::new();
    let markers = nodes.iter().filter_map(|&node| {
        let clip = node.parent_element()?;
        let start = time(node, "start")?;
        let length = time(node, "duration").unwrap_or(0);
        let (asset, name, clip_start) = clips.entry(clip.id().get()).or_insert_with(|| {
            let media = clip.attribute("ref").or_else(|| {
                // Up to version 1.5, a `clip` element wraps the `video` element.
                let video = clip.children().find(|child| child.has_tag_name("video"))?;
                video.attribute("ref")
            });
            let asset = media.and_then(|id| assets.get(id));
            (
                asset,
                attribute(clip, "name"),
                time(clip, "start").unwrap_or(0),
            )
        });
        let on_timeline =
            on_timeline(clip, start, &formats, &mut timings).map(|start| span(start, length));
        let at = match (*asset, on_timeline) {
            (Some(asset), on_timeline) => MarkerPosition::Media {
                files: asset.names.clone(),
                // Depending on the NLE, clip times may or may not include the media's start
                // timecode.
                in_file: span(start.checked_sub(asset.start).unwrap_or(start), length),
                on_timeline,
            },
            // Titles, gaps and compound clips have no file.
            (None, Some(span)) => MarkerPosition::Timeline(span),
            (None, None) => MarkerPosition::Media {
                files: name.iter().cloned().collect(),
                in_file: span(start.saturating_sub(*clip_start), length),
                on_timeline: None,
            },
        };
        Some(Marker {
            text: attribute(node, "value").unwrap_or_default(),
            author: attribute(node, "note").unwrap_or_default(),
            colour: Colour::default(),
            at,
        })
    });
    let markers = collect(markers, &mut budget)?;
    let sequence = document
        .descendants()
        .find(|node| is_of_project(*node))
        .map(|sequence| {
            let start = time(sequence, "tcStart").unwrap_or(0);
            span(start, time(sequence, "duration").unwrap_or(0))
        });
    Ok(List {
        markers,
        is_drop_frame: false,
        timeline: sequence,
        ..List::default()
    })
}

/// The position of a clip in its container, in flicks.
struct Timing {
    offset: u64,
    start: u64,
    duration: Option<u64>,
    speed: Speed,
}

impl Timing {
    fn of(node: Node<'_, '_>, formats: &Formats<'_>) -> Option<Self> {
        Some(Self {
            offset: time(node, "offset")?,
            start: time(node, "start").unwrap_or(0),
            duration: time(node, "duration"),
            speed: Speed::of(node, formats),
        })
    }
}

/// Maps time `at` of a clip to the project's timeline; `None` if the timeline does not use it.
fn on_timeline(
    clip: Node<'_, '_>,
    mut at: u64,
    formats: &Formats<'_>,
    timings: &mut BTreeMap<u32, Option<Timing>>,
) -> Option<u64> {
    for node in clip.ancestors() {
        if is_of_project(node) {
            return Some(at);
        }
        let timing = timings
            .entry(node.id().get())
            .or_insert_with(|| Timing::of(node, formats));
        let Some(timing) = timing else {
            // The primary storyline shares the time base of its sequence.
            if node.has_tag_name("spine") {
                continue;
            }
            return None;
        };
        let inside = at.checked_sub(timing.start)?;
        let inside = u64::try_from(timing.speed.on_timeline(signed(inside))).ok()?;
        if timing.duration.is_some_and(|duration| inside >= duration) {
            return None;
        }
        at = timing.offset.checked_add(inside)?;
    }
    None
}

/// Whether `node` is a project's sequence rather than that of a compound clip.
fn is_of_project(node: Node<'_, '_>) -> bool {
    let is_project = |parent: Node<'_, '_>| parent.has_tag_name("project");
    node.has_tag_name("sequence") && node.parent_element().is_some_and(is_project)
}

fn span(start: u64, length: u64) -> Span {
    Span {
        frames: FrameRange {
            start,
            end: start.saturating_add(length),
        },
        rate: FrameRate::new(FLICKS, 1).expect("not zero"),
    }
}
