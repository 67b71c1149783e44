//! Pure: reads NLE marker lists, to import them onto the video rendered from that timeline.
//!
//! The lists give timeline positions, and the timeline's start timecode can differ from the
//! video's.

mod avid;
mod fcp7xml;
mod fcpxml;
mod known;
mod placement;
mod resolve;
mod table;

pub use known::KnownComments;
pub use placement::{Missed, Placed, Video};

use protocol::marker::Colour;
use protocol::media::{FrameRange, FrameRate};
use roxmltree::Node;

use super::rows::{self, Quotes, Splitter};
use super::{Budget, LINES_MAX, Limit, limit, other, xml};
use crate::text;

/// Maximum number of markers in a list. The limit on a video's comments is lower.
pub(super) const MARKERS_MAX: usize = 10_000;

/// The markers of one timeline.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct List {
    pub markers: Vec<Marker>,
    /// A sentence that names the code page, if one was guessed.
    pub encoding_warning: Option<String>,
    /// Whether the list declares drop-frame timecode.
    is_drop_frame: bool,
    /// The timeline itself, if the list describes it.
    timeline: Option<Timeline>,
}

/// A marker of a list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Marker {
    /// The marker's text, which can span several lines.
    pub text: String,
    pub author: String,
    pub colour: Colour,
    at: MarkerPosition,
}

/// The position of a marker.
#[derive(Debug, Clone, PartialEq, Eq)]
enum MarkerPosition {
    /// A timecode on the timeline.
    Timecode { start: String, length: Length },
    /// A range in a media file, and on the timeline if it is used there.
    Media {
        /// Possible names of the file.
        files: Vec<String>,
        in_file: Span,
        on_timeline: Option<Span>,
    },
    /// A position that applies only to the video with this file name.
    InFile(String, Box<Self>),
    /// A range on the timeline, in frames since midnight like the timeline's start.
    Timeline(Span),
}

/// The duration of a marker.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Length {
    Frames(u64),
    /// The marker lasts until this timecode.
    Until(String),
    /// The duration as a timecode.
    Timecode(String),
}

/// A frame range at a rate that can differ from the video's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Span {
    frames: FrameRange,
    rate: FrameRate,
}

/// The extent of a timeline, in frames since midnight.
type Timeline = Span;

/// Why markers cannot be read or placed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Text(#[from] text::Error),
    #[error(
        "the file has no markers in a supported format; use a Resolve marker EDL, an Avid marker text file, a Premiere Pro marker CSV, FCPXML, Final Cut Pro 7 XML, or a CSV exported from Reelmesh"
    )]
    Unknown,
    #[error("the file is empty")]
    Empty,
    #[error("the file is {0}; export the markers again, or save the sheet as CSV")]
    Other(&'static str),
    #[error("the table has no column for {0}; add a header that names it")]
    Column(&'static str),
    #[error(
        "the marker at {0} doesn't have Media Composer's columns: author, timecode, track, colour and text; export the markers again"
    )]
    AvidColumns(String),
    #[error("the file is not valid XML: {0}")]
    Xml(String),
    #[error("the file has more than {MARKERS_MAX} markers")]
    TooMany,
    #[error(transparent)]
    Limit(#[from] Limit),
    #[error(
        "{timecode} is not a valid timecode at the video's frame rate of {rate} fps; export the markers from a timeline with that frame rate"
    )]
    Rate { timecode: String, rate: FrameRate },
    #[error("{0:?} is not a valid timecode at the video's frame rate")]
    Start(String),
    #[error("the timeline could start at either {0} or {1}; specify its start timecode")]
    Ambiguous(String, String),
}

/// Parses a marker list, keeping its order.
///
/// # Errors
/// The input is not text, or has no markers in a supported format.
pub fn parse(bytes: &[u8]) -> Result<List, Error> {
    if let Some((what, _)) = other(bytes) {
        return Err(Error::Other(what));
    }
    let decoded = limit::decode(bytes)?;
    let mut list = match decoded.text.trim_start().chars().next() {
        None => return Err(Error::Empty),
        Some('<') => of_xml(&decoded.text)?,
        Some(_) => of_lines(&decoded.text)?,
    };
    list.encoding_warning = decoded.warning();

    match list.markers.len() {
        0 => return Err(Error::Unknown),
        1..=MARKERS_MAX => {}
        _ => return Err(Error::TooMany),
    }

    let mut budget = Budget::default();
    for marker in &list.markers {
        // Markers are matched to the existing comments by these.
        budget.match_name(&marker.text)?;
        budget.match_name(&marker.author)?;
        marker.at.count_names(&mut budget)?;
    }
    Ok(list)
}

impl MarkerPosition {
    fn count_names(&self, budget: &mut Budget) -> Result<(), Limit> {
        match self {
            Self::Timecode { start, .. } => budget.match_name(start),
            Self::Media { files, .. } => files.iter().try_for_each(|it| budget.match_name(it)),
            Self::InFile(file, at) => {
                budget.match_name(file)?;
                at.count_names(budget)
            }
            Self::Timeline(_) => Ok(()),
        }
    }
}

fn of_lines(text: &str) -> Result<List, Error> {
    text::check_lines(text, LINES_MAX)?;
    if text.contains("|M:") && super::edl::has_events(text) {
        Ok(resolve::read(text))
    } else if super::ale::is_one(text) {
        Err(Error::Unknown)
    } else {
        Ok(List {
            markers: of_table(text)?,
            ..List::default()
        })
    }
}

/// Reads a table with whichever separator and quoting gives the most markers.
fn of_table(text: &str) -> Result<Vec<Marker>, Error> {
    let read = |splitter: Splitter| -> Result<Vec<Marker>, Error> {
        let rows = splitter.split(text)?;
        let markers = table::read(&rows).or_else(|| avid::read(&rows));
        markers.unwrap_or_else(|| table::read_without_header(&rows))
    };
    // In an NLE's own output, quotation marks are literal text even if they come in pairs. Later
    // results win a tie.
    let literal = Splitter::new('\t', Quotes::Literal);
    let quoted = rows::SEPARATORS.map(|separator| Splitter::new(separator, Quotes::Enclosing));
    let results = [literal].into_iter().chain(quoted).map(read);
    let best = results.max_by_key(|result| match result {
        Ok(markers) => {
            let is_valid = |marker: &&Marker| match &marker.at {
                MarkerPosition::Timecode { start, .. } => is_timecode(start),
                _ => true,
            };
            (markers.iter().filter(is_valid).count(), 0)
        }
        Err(Error::Limit(_)) => (0, 2),
        Err(_) => (0, 1),
    });
    best.expect("there are several separators")
}

fn of_xml(text: &str) -> Result<List, Error> {
    let document = &xml::parse(text).map_err(|error| match error {
        super::Error::Xml(why) => Error::Xml(why),
        super::Error::Limit(limit) => Error::Limit(limit),
        _ => Error::Unknown,
    })?;
    let nodes = document.descendants();
    let markers: Vec<Node<'_, '_>> = nodes
        .filter(|node| matches!(node.tag_name().name(), "marker" | "chapter-marker"))
        .take(MARKERS_MAX + 1)
        .collect();
    if markers.len() > MARKERS_MAX {
        return Err(Error::TooMany);
    }

    match document.root_element().tag_name().name() {
        "fcpxml" => Ok(fcpxml::read(document, &markers)?),
        "xmeml" => Ok(fcp7xml::read(document, &markers)?),
        _ => Err(Error::Unknown),
    }
}

/// Whether a cell looks like a timecode at any frame rate.
fn is_timecode(cell: &str) -> bool {
    super::range::fields(cell).is_some()
}

/// Collects markers, each of which has its own copy of its file's names.
fn collect(
    markers: impl Iterator<Item = Marker>,
    budget: &mut Budget,
) -> Result<Vec<Marker>, Limit> {
    markers
        .map(|marker| marker.at.count_names(budget).map(|()| marker))
        .collect()
}

/// Merges a marker's name and text. Drops a name that just repeats the start of the text or is a
/// default such as `Marker 3`, as in many NLEs.
fn joined(name: &str, text: &str) -> String {
    let (name, text) = (name.trim(), text.trim());
    let number = name.strip_prefix("Marker").map(str::trim);
    let is_numbered =
        number.is_some_and(|number| number.bytes().all(|letter| letter.is_ascii_digit()));
    if is_numbered || text.starts_with(name) {
        text.to_owned()
    } else if text.is_empty() {
        name.to_owned()
    } else {
        format!("{name}\n{text}")
    }
}

#[cfg(test)]
mod tests;
