//! Pure: reads the marker lists of edit software, to put them onto the video of the same timeline.
//!
//! Lists give places on a timeline, whose first frame may have another timecode than the video.

mod avid;
mod fcp7xml;
mod fcpxml;
mod known;
mod place;
mod resolve;
mod table;

pub use known::Known;
pub use place::{Missed, Placed, Video};

use protocol::marker::Colour;
use protocol::media::{FrameRange, FrameRate};

use super::xml;
use crate::text::{self, Legacy};

/// Maximum number of markers in a list; a video holds fewer.
const MARKERS_MAX: usize = 10_000;

/// The markers of one timeline.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct List {
    pub markers: Vec<Marker>,
    /// Whether the list says that its timecodes count with drop-frame.
    is_drop_frame: bool,
    /// The timeline itself, if the list describes it.
    timeline: Option<Timeline>,
}

/// A marker of a list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Marker {
    /// May have several lines.
    pub text: String,
    pub author: String,
    pub colour: Colour,
    at: Place,
}

/// Where a marker stands.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Place {
    /// On the timeline.
    Timecode { start: String, length: Length },
    /// In a media file, and perhaps on the timeline.
    Media {
        /// Names that the file may have.
        files: Vec<String>,
        in_file: Span,
        on_timeline: Option<Span>,
    },
    /// On the timeline, counted like its start.
    Timeline(Span),
}

/// How long a marker is.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Length {
    Frames(u64),
    /// Up to this timecode.
    Until(String),
}

/// Frames at a rate that need not be that of the video.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Span {
    frames: FrameRange,
    rate: FrameRate,
}

/// A timeline: its first frame on a 24-hour clock, and all that follow.
type Timeline = Span;

/// Why markers cannot be read or placed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Text(#[from] text::Error),
    #[error(
        "it has no markers in a known form; use a marker EDL of Resolve, the text file of Avid, the CSV of Premiere, FCPXML, the XML of Final Cut Pro 7, or a CSV as `export` writes it"
    )]
    Unknown,
    #[error("it is not valid XML: {0}")]
    Xml(String),
    #[error("it has more than {MARKERS_MAX} markers")]
    TooMany,
    #[error(
        "{timecode} does not exist at the video's {rate} frames a second; export the markers from a timeline with this rate"
    )]
    Rate { timecode: String, rate: FrameRate },
    #[error("{0:?} is not a timecode of the video's rate")]
    Start(String),
    #[error(
        "the markers fit a timeline that begins at {0} as well as one that begins at {1}; say which it is"
    )]
    Ambiguous(String, String),
}

/// The markers of a list, in its order.
///
/// # Errors
/// The bytes are not text, or have no markers in a known form.
pub fn parse(bytes: &[u8]) -> Result<List, Error> {
    let text = text::decode(bytes, Legacy::Windows1252)?;
    let list = if text.trim_start().starts_with('<') {
        of_xml(&text::decode_xml(bytes)?)?
    } else if text.contains("|M:") {
        resolve::read(&text)
    } else {
        let markers = [avid::read, table::read].into_iter();
        let markers = markers.map(|read| read(&text));
        List {
            markers: markers.max_by_key(Vec::len).unwrap_or_default(),
            ..List::default()
        }
    };
    match list.markers.len() {
        0 => Err(Error::Unknown),
        1..=MARKERS_MAX => Ok(list),
        _ => Err(Error::TooMany),
    }
}

fn of_xml(text: &str) -> Result<List, Error> {
    let document = xml(text).map_err(|error| Error::Xml(error.to_string()))?;
    match document.root_element().tag_name().name() {
        "fcpxml" => Ok(fcpxml::read(&document)),
        "xmeml" => Ok(fcp7xml::read(&document)),
        _ => Err(Error::Unknown),
    }
}

/// Whether a cell is written like a timecode, whatever its rate.
fn is_timecode(cell: &str) -> bool {
    let parts: Vec<&str> = cell.trim().split([':', ';', '.', ',']).collect();
    let is_number = |part: &&str| {
        (1..=3).contains(&part.len()) && part.bytes().all(|letter| letter.is_ascii_digit())
    };
    parts.len() == 4 && parts.iter().all(is_number)
}

/// A name and a longer text as one text. Many programs repeat the beginning of the text as the name,
/// or number the markers: `Marker 3`.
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
