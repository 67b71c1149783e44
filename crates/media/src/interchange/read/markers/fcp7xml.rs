//! Pure: reads markers from Final Cut Pro 7 XML, which Premiere and Resolve also write.

use std::collections::BTreeMap;

use protocol::marker::Colour;
use protocol::media::{FrameRange, FrameRate};
use roxmltree::{Document, Node};

use super::super::fcp7xml::{File, child, files, number, rate, text};
use super::{Budget, Limit, List, Marker, MarkerPosition, Span, collect, joined};
use crate::interchange::fcp7xml::premiere_colour;

pub(super) fn read(document: &Document<'_>, nodes: &[Node<'_, '_>]) -> Result<List, Limit> {
    let mut budget = Budget::default();
    let files = files(document, &mut budget)?;
    let mut parents = BTreeMap::new();
    let mut begins = BTreeMap::new();
    let markers = nodes.iter().filter_map(|&node| {
        let element = node.parent_element()?;
        let parent = parents
            .entry(element.id().get())
            .or_insert_with(|| Parent::of(element, &files, &mut begins));
        let rate = parent.rate?;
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
        let at = if element.has_tag_name("sequence") {
            MarkerPosition::Timeline(span(parent.begin?))
        } else {
            // Titles and nested sequences have no file.
            let own_name = || parent.name.map(str::to_owned).into_iter().collect();
            MarkerPosition::Media {
                files: parent.file.map_or_else(own_name, |file| file.names.clone()),
                in_file: span(parent.subclip_offset.unwrap_or(0)),
                on_timeline: parent.on_timeline(start, end),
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
    let markers = collect(markers, &mut budget)?;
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
    Ok(List {
        markers,
        is_drop_frame: false,
        timeline,
        ..List::default()
    })
}

/// The start timecode of a sequence, in frames since midnight.
fn begin(sequence: Node<'_, '_>) -> u64 {
    let timecode = child(sequence, "timecode");
    let frame = timecode.and_then(|timecode| number(timecode, "frame"));
    frame.unwrap_or(0)
}

/// The clip or sequence of a marker. It is read once, because it can have thousands of markers.
struct Parent<'a> {
    rate: Option<FrameRate>,
    name: Option<&'a str>,
    file: Option<&'a File>,
    subclip_offset: Option<u64>,
    /// The in and out points.
    used: Option<(u64, u64)>,
    /// The position in the sequence; `None` for a clip under a transition.
    start: Option<u64>,
    /// The start timecode of the sequence, if there is one.
    begin: Option<u64>,
}

impl<'a> Parent<'a> {
    /// `begins` caches the start timecodes of sequences by node ID.
    fn of(
        node: Node<'a, '_>,
        files: &'a BTreeMap<&str, File>,
        begins: &mut BTreeMap<u32, u64>,
    ) -> Self {
        let file = node.descendants().find(|it| it.has_tag_name("file"));
        let sequence = node.ancestors().find(|it| it.has_tag_name("sequence"));
        Self {
            rate: rate(node),
            name: text(node, "name"),
            file: file.and_then(|file| files.get(file.attribute("id")?)),
            subclip_offset: child(node, "subclipinfo").and_then(|info| number(info, "startoffset")),
            used: number(node, "in").zip(number(node, "out")),
            start: number(node, "start"),
            begin: sequence.map(|it| *begins.entry(it.id().get()).or_insert_with(|| begin(it))),
        }
    }

    /// Maps frames of a clip to its sequence; `None` if the sequence does not use them.
    fn on_timeline(&self, start: u64, end: u64) -> Option<Span> {
        let (first, last) = self.used?;
        if !(first..last).contains(&start) {
            return None;
        }

        let at = self
            .begin?
            .checked_add(self.start?)?
            .checked_add(start - first)?;
        let frames = FrameRange {
            start: at,
            end: at.saturating_add(end - start),
        };
        Some(Span {
            frames,
            rate: self.rate?,
        })
    }
}
