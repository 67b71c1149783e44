//! Pure: reads markers from Final Cut Pro 7 XML, which Premiere and Resolve also write.

use protocol::marker::Colour;
use protocol::media::{FrameRange, FrameRate};
use roxmltree::{Document, Node};

use super::super::fcp7xml::{child, files, number, rate, text};
use super::{List, Marker, MarkerPosition, Span, joined};
use crate::interchange::fcp7xml::premiere_colour;

pub(super) fn read(document: &Document<'_>) -> List {
    let files = files(document);
    let nodes = document.descendants();
    let markers = nodes
        .filter(|node| node.has_tag_name("marker"))
        .filter_map(|node| {
            let parent = node.parent_element()?;
            let rate = rate(parent)?;
            let start = number(node, "in")?;
            // An out point of -1 means that the marker covers a single frame.
            let end = number(node, "out")
                .unwrap_or(0)
                .max(start.saturating_add(1));
            let span = |offset: u64| Span {
                frames: FrameRange {
                    start: start.saturating_add(offset),
                    end: end.saturating_add(offset),
                },
                rate,
            };
            let at = if parent.has_tag_name("sequence") {
                MarkerPosition::Timeline(span(begin(parent)))
            } else {
                let mut inner = parent.descendants();
                let file = inner.find(|node| node.has_tag_name("file"));
                let file = file.and_then(|file| files.get(file.attribute("id")?));
                // Titles and nested sequences have no file.
                let own_name = || text(parent, "name").map(str::to_owned);
                let names = file.map(|file| file.names.clone());
                let subclip = child(parent, "subclipinfo");
                let offset = subclip.and_then(|info| number(info, "startoffset"));
                MarkerPosition::Media {
                    files: names.unwrap_or_else(|| own_name().into_iter().collect()),
                    in_file: span(offset.unwrap_or(0)),
                    on_timeline: on_timeline(parent, start, end, rate),
                }
            };
            let name = text(node, "name").unwrap_or_default();
            let comment = text(node, "comment").unwrap_or_default();
            let own_colour = number(node, "pproColor");
            let own_colour = own_colour.and_then(|own| {
                let mut all = Colour::ALL.into_iter();
                all.find(|colour| u64::from(premiere_colour(*colour)) == own)
            });
            Some(Marker {
                text: joined(name, comment),
                author: String::new(),
                colour: own_colour.unwrap_or_default(),
                at,
            })
        });
    let markers = markers.collect();
    let sequence = document
        .descendants()
        .find(|node| node.has_tag_name("sequence"));
    let timeline = sequence.and_then(|sequence| {
        let start = begin(sequence);
        Some(Span {
            frames: FrameRange {
                start,
                end: start.saturating_add(number(sequence, "duration").unwrap_or(0)),
            },
            rate: rate(sequence)?,
        })
    });
    List {
        markers,
        is_drop_frame: false,
        timeline,
    }
}

/// The start timecode of a sequence, in frames since midnight.
fn begin(sequence: Node<'_, '_>) -> u64 {
    let timecode = child(sequence, "timecode");
    let frame = timecode.and_then(|timecode| number(timecode, "frame"));
    frame.unwrap_or(0)
}

/// Maps frames of a clip to its sequence; `None` if the sequence does not use them.
fn on_timeline(clip: Node<'_, '_>, start: u64, end: u64, rate: FrameRate) -> Option<Span> {
    let sequence = clip
        .ancestors()
        .find(|node| node.has_tag_name("sequence"))?;
    let (first, last) = (number(clip, "in")?, number(clip, "out")?);
    if !(first..last).contains(&start) {
        return None;
    }
    // `start` is -1 for a clip under a transition, which yields `None`.
    let at = begin(sequence)
        .checked_add(number(clip, "start")?)?
        .checked_add(start - first)?;
    let frames = FrameRange {
        start: at,
        end: at.saturating_add(end - start),
    };
    Some(Span { frames, rate })
}
