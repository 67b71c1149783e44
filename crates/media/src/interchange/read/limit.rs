//! Pure: the limits that bound the time and memory of an import.

use roxmltree::Node;

use super::markers::MARKERS_MAX;
use super::{Cut, Point, Range};
use crate::text::{self, Decoded};

/// Maximum size of a file as UTF-8. A code page can expand to three times its size.
const DECODED_MAX_BYTES: usize = 40 << 20;

/// Maximum number of lines in a table or an EDL. A full Excel sheet has 1,048,576 rows.
pub(crate) const LINES_MAX: usize = 2_200_000;

/// Maximum length of a cell, a comment or any other text that is imported.
pub(super) const VALUE_MAX_BYTES: usize = 64 << 10;

/// Maximum length of a file name or an ID.
pub(super) const NAME_MAX_BYTES: usize = 4096;

/// Maximum memory for all clips and markers, before duplicates are merged.
const EXPANDED_MAX_BYTES: usize = 36 << 20;

/// Maximum memory for the names that are matched to videos, which takes longer than reading them.
const MATCHED_MAX_BYTES: usize = 12 << 20;

/// Maximum number of elements that are read, including the repeats of nested sequences.
const VISITS_MAX: usize = 20_000_000;

/// Reading this much text counts as one visit.
pub(super) const VISIT_BYTES: usize = 16;

// Estimated memory without the text. Constants keep the limits equal on all platforms.
const STRING_BYTES: usize = 32;
const RECORD_BYTES: usize = 384;

/// A limit that a file exceeds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the file has more than {most} {what}; split it, or export less")]
pub struct Limit {
    pub most: usize,
    pub what: &'static str,
}

impl Limit {
    pub(super) const fn check(count: usize, most: usize, what: &'static str) -> Result<(), Self> {
        if count > most {
            return Err(Self { most, what });
        }
        Ok(())
    }
}

/// Counts what a reader builds and visits. The size of a file bounds neither, because any number of
/// events can refer to one long name or one nested sequence.
#[derive(Debug, Default)]
pub(super) struct Budget {
    expanded_bytes: usize,
    matched_bytes: usize,
    visits: usize,
}

impl Budget {
    /// Counts an event with its markers.
    pub(super) fn add_cut(&mut self, cut: &Cut) -> Result<(), Limit> {
        Limit::check(cut.markers.len(), MARKERS_MAX, "markers on one clip")?;
        for name in &cut.files {
            Limit::check(name.len(), NAME_MAX_BYTES, "bytes in one file name")?;
        }

        for marker in &cut.markers {
            self.add_record([&marker.text, &marker.author])?;
        }
        if let Some(Err(error)) = &cut.grade {
            self.add_text(&error.to_string())?;
        }
        self.add_record(texts(cut))
    }

    /// Counts a clip, a media file or a marker with these texts.
    pub(super) fn add_record<'a>(
        &mut self,
        texts: impl IntoIterator<Item = &'a String>,
    ) -> Result<(), Limit> {
        self.add_bytes(RECORD_BYTES)?;
        texts.into_iter().try_for_each(|text| self.add_text(text))
    }

    pub(super) fn add_text(&mut self, text: &str) -> Result<(), Limit> {
        Limit::check(text.len(), VALUE_MAX_BYTES, "bytes in one value")?;
        self.add_bytes(weight(text))
    }

    fn add_bytes(&mut self, bytes: usize) -> Result<(), Limit> {
        self.expanded_bytes += bytes;
        let what = "bytes of clips and markers when it is expanded";
        Limit::check(self.expanded_bytes, EXPANDED_MAX_BYTES, what)
    }

    /// Counts the names of an event that will be matched to videos.
    pub(super) fn match_cut(&mut self, cut: &Cut) -> Result<(), Limit> {
        texts(cut).try_for_each(|text| self.match_name(text))
    }

    pub(super) fn match_name(&mut self, name: &str) -> Result<(), Limit> {
        self.matched_bytes += weight(name);
        let what = "bytes of names, paths and comments when it is expanded";
        Limit::check(self.matched_bytes, MATCHED_MAX_BYTES, what)
    }

    /// Counts reading an XML element, and `levels` levels of its descendants.
    pub(super) fn visit(&mut self, node: Node<'_, '_>, levels: usize) -> Result<(), Limit> {
        let bytes: usize = if node.is_text() {
            node.text().map_or(0, str::len)
        } else {
            node.attributes()
                .map(|it| it.name().len() + it.value().len())
                .sum()
        };
        self.add_visits(1 + bytes / VISIT_BYTES)?;

        if levels > 0 {
            for child in node.children() {
                self.visit(child, levels - 1)?;
            }
        }
        Ok(())
    }

    pub(super) fn add_visits(&mut self, count: usize) -> Result<(), Limit> {
        self.visits += count;
        Limit::check(self.visits, VISITS_MAX, "elements when it is expanded")
    }
}

/// Decodes an imported file.
pub(crate) fn decode(bytes: &[u8]) -> Result<Decoded, text::Error> {
    let decoded = text::decode(bytes)?;
    text::check_size(&decoded.text, DECODED_MAX_BYTES)?;
    Ok(decoded)
}

/// The texts of an event, except for its markers.
fn texts(cut: &Cut) -> impl Iterator<Item = &String> {
    let points = match &cut.range {
        Range::Points(points) => [points.start.as_ref(), points.end.as_ref()],
        Range::Frames { .. } => [None, None],
    };
    let points = points.into_iter().filter_map(|point| match point? {
        Point::Timecode(text) | Point::Time { text, .. } | Point::Unreadable(text) => Some(text),
        Point::Number(_) | Point::Frame(_) | Point::FrameNumber(_) => None,
    });
    let labels = [
        &cut.name,
        &cut.episode,
        &cut.shot,
        &cut.reel,
        &cut.short_reel,
        &cut.card,
        &cut.date,
        &cut.video_id,
    ];

    labels
        .into_iter()
        .flatten()
        .chain(&cut.files)
        .chain(&cut.folders)
        .chain(points)
}

/// The estimated cost of a text in bytes.
fn weight(text: &str) -> usize {
    let of_byte = |byte: u8| match byte {
        // Each folder of a path becomes a string.
        b'/' | b'\\' => STRING_BYTES,
        // The JSON of the response escapes control characters.
        0..0x20 => 6,
        // Text that isn't ASCII needs Unicode normalisation.
        0x80.. => 3,
        _ => 1,
    };
    STRING_BYTES + text.bytes().map(of_byte).sum::<usize>()
}
