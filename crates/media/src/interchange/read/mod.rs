//! Pure: timeline import: reads EDLs, timelines and tables, and matches them to videos.

pub(super) mod ale;
mod cells;
mod columns;
mod conflict;
mod conform;
mod edl;
mod fcp7xml;
mod fcpxml;
pub mod fields;
pub mod grades;
pub mod markers;
mod matching;
mod merge;
mod names;
mod otio;
mod place;
mod range;
pub(super) mod rows;
mod table;

pub use conflict::{Conflict, Origin, PartStart};
pub use matching::{Candidate, Library, Match, Offer, Reason};
pub use names::{NameFilter, stem};
pub use place::Place;
pub use range::{Doubt, Placed, Point, Points, Range};

use percent_encoding::percent_decode_str;
use protocol::grade::{self, Cdl};
use protocol::marker::Colour;
use protocol::media::{FrameRange, FrameRate};
use protocol::subclip::Clock;
use roxmltree::{Document, ParsingOptions};

use crate::text::{self, Legacy};

/// Maximum number of events in a list.
pub const CUTS_MAX: usize = 10_000;

/// A parsed EDL, timeline or table: its events, and counts of the skipped items.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct List {
    pub kind: Kind,
    pub title: Option<String>,
    /// The events without duplicates, in the order in which they appear in the file.
    pub cuts: Vec<Cut>,
    pub left_out: LeftOut,
}

/// The detected format of a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Ale,
    Edl,
    Fcp7xml,
    Fcpxml,
    Otio,
    Table,
}

/// Counts of the items that were skipped because they do not use a video.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct LeftOut {
    /// Titles, colour mattes and other items without a file.
    pub titles: usize,
    pub disabled: usize,
    /// Events from audio-only files.
    pub audio_only: usize,
    /// Timeline markers, as in a marker EDL.
    pub markers: usize,
    /// Table rows with totals, units or a repeated header.
    pub rows: usize,
    /// Event lines of an EDL that could not be parsed.
    pub unreadable: usize,
}

/// An event: a range of a media file that a list uses.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Cut {
    /// The clip name; `None` if the list gives only the file name.
    pub name: Option<String>,
    /// Possible names of the media file. Some NLEs write a path or omit the extension.
    pub files: Vec<String>,
    /// Folders of the file, if the list has its path.
    pub folders: Vec<String>,
    /// The value of an `Episode` column.
    pub episode: Option<String>,
    /// The name of a shot, if the list has no other name for the file.
    pub shot: Option<String>,
    pub reel: Option<String>,
    /// The abbreviation that this list uses for the reel.
    pub short_reel: Option<String>,
    /// Name of the camera card.
    pub card: Option<String>,
    /// The recording date, in the notation of the list.
    pub date: Option<String>,
    /// The id that an export gives to a video whose name is not unique.
    pub video_id: Option<String>,
    /// Frame rate of the file.
    pub media_rate: Option<FrameRate>,
    pub range: Range,
    /// Length of the file, at the frame rate of `range`.
    pub media_frames: Option<u64>,
    /// Start timecode of the file in frames since midnight, at the frame rate of `range`.
    pub media_timecode: Option<u64>,
    pub markers: Vec<ClipMarker>,
    /// Whether this entry only carries markers and is not an edit.
    pub is_marker: bool,
    /// Whether the event uses only the audio.
    pub is_audio: bool,
    /// The ASC CDL of an event in an EDL or an ALE.
    pub grade: Option<Result<Cdl, grade::Error>>,
}

/// A marker on an event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClipMarker {
    pub text: String,
    pub author: String,
    pub colour: Colour,
    pub position: MarkerPosition,
}

/// The position of a marker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MarkerPosition {
    /// The marker is as far after the event's in point as the record timecode `marker` is after the
    /// record timecode `start`.
    After { start: String, marker: String },
    /// A source range, in the same notation as the event's.
    In(Range),
}

/// Why a file cannot be imported as a timeline.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Text(#[from] text::Error),
    #[error(
        "the file format is not supported; use an EDL, FCPXML, Final Cut Pro 7 XML, OTIO, ALE, or a CSV with columns such as File, In and Out"
    )]
    Unknown,
    #[error("the file is empty")]
    Empty,
    #[error("the table has no column for {0}; add a header that names it")]
    Column(&'static str),
    #[error("the file is {what}; {instead}")]
    Other {
        what: &'static str,
        instead: &'static str,
    },
    #[error("the file is not valid JSON: {0}")]
    Json(String),
    #[error("the file is not valid XML: {0}")]
    Xml(String),
    #[error("the file has more than {CUTS_MAX} events")]
    TooMany,
}

/// Parses an EDL, timeline or table. The result can have no events.
///
/// # Errors
/// The input is not text, or not in a supported format.
pub fn parse(bytes: impl AsRef<[u8]>) -> Result<List, Error> {
    parse_as(bytes.as_ref(), Legacy::Windows1252, Duplicates::Merge)
}

/// Parses a list once for each encoding that it could have. The results differ only in their names,
/// so the correct one is the one whose names match known videos.
///
/// # Errors
/// The same as for [`parse`].
pub fn parse_each(bytes: &[u8], duplicates: Duplicates) -> Result<Vec<List>, Error> {
    let usual = parse_as(bytes, Legacy::Windows1252, duplicates)?;
    let mut lists = vec![usual];
    if text::decode(bytes, Legacy::Refused).is_err() {
        let others = text::LEGACY_ENCODINGS.into_iter();
        let others =
            others.filter_map(|encoding| parse_as(bytes, Legacy::As(encoding), duplicates).ok());
        for list in others {
            if !lists.contains(&list) {
                lists.push(list);
            }
        }
    }
    Ok(lists)
}

/// What to do with events that use the same frames of a video.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Duplicates {
    /// List the first only, as for subclips.
    Merge,
    /// List each, as for a string-out.
    Keep,
}

fn parse_as(bytes: &[u8], legacy: Legacy, duplicates: Duplicates) -> Result<List, Error> {
    if let Some((what, instead)) = other(bytes) {
        return Err(Error::Other { what, instead });
    }
    let text = text::decode(bytes, legacy)?;
    let text = text.trim_start_matches(|c: char| c.is_whitespace() && c != '\t');
    let start = text.trim_start();
    let list = if start.is_empty() {
        return Err(Error::Empty);
    } else if start.starts_with('{') {
        otio::read(start)?
    } else if start.starts_with('<') {
        with_xml(bytes, start, |document| of_xml(document, duplicates))??
    } else if ale::is_one(text) {
        ale::read(text)?
    } else if edl::has_events(text) {
        edl::read(text)
    } else {
        match table::read(text) {
            Err(Error::Unknown) if edl::has_header(text) => edl::read(text),
            list => list?,
        }
    };
    merge::merged(list, duplicates)
}

/// Detects unsupported formats that users often try to import. Returns a description and advice.
pub(super) fn other(bytes: &[u8]) -> Option<(&'static str, &'static str)> {
    let has = |part: &[u8]| bytes.windows(part.len()).any(|window| window == part);
    let list = "export the timeline as an EDL, FCPXML or Final Cut Pro 7 XML";
    Some(match bytes {
        [b'P', b'K', 3, 4, ..] if has(b"xl/") || has(b"opendocument.spreadsheet") => {
            ("a spreadsheet workbook", "save it as CSV")
        }
        [b'P', b'K', 3, 4, ..] => ("a ZIP archive", "extract it first"),
        [0xd0, 0xcf, 0x11, 0xe0, ..] => ("an AAF or a legacy Excel workbook", {
            "export an EDL, or save the sheet as CSV"
        }),
        [0x1f, 0x8b, ..] => ("a compressed project file", list),
        [b'{', b'\\', b'r', b't', b'f', ..] => ("rich text (RTF)", "save it as plain text"),
        [b'%', b'P', b'D', b'F', ..] => ("a PDF", list),
        _ => return None,
    })
}

/// Repairs XML from applications that do not escape names: removes illegal characters and escapes
/// bare `&`.
fn repaired(text: &str) -> String {
    let is_refused = |c: char| c.is_control() && !c.is_whitespace();
    let text = text.replace(is_refused, "").replace('\u{b}', "");
    let mut parts = text.split('&');
    let mut repaired = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let name = part.split_once(';').map_or("", |(name, _)| name);
        let is_name = |c: char| c.is_ascii_alphanumeric() || c == '#';
        let is_entity = (1..=8).contains(&name.len()) && name.chars().all(is_name);
        repaired.push_str(if is_entity { "&" } else { "&amp;" });
        repaired.push_str(part);
    }
    repaired
}

/// Parses an XML document from an NLE.
fn xml(text: &str) -> Result<Document<'_>, Error> {
    let options = ParsingOptions {
        // Allow a DTD, because NLEs write a DOCTYPE declaration, although it contains no
        // definitions.
        allow_dtd: true,
        ..ParsingOptions::default()
    };
    let document = Document::parse_with_options(text, options);
    document.map_err(|error| Error::Xml(error.to_string()))
}

/// Parses the XML in `bytes`, repairing it if necessary, and passes it to `read`. `decoded` is used
/// if the file was re-saved in a different encoding than it declares.
fn with_xml<T>(bytes: &[u8], decoded: &str, read: impl Fn(&Document<'_>) -> T) -> Result<T, Error> {
    let declared = text::decode_xml(bytes);
    let text = declared.as_deref().unwrap_or(decoded).trim_start();
    match xml(text) {
        Ok(document) => Ok(read(&document)),
        Err(error) => Ok(read(&xml(&repaired(text)).map_err(|_| error)?)),
    }
}

fn of_xml(document: &Document<'_>, duplicates: Duplicates) -> Result<List, Error> {
    match document.root_element().tag_name().name() {
        "fcpxml" => fcpxml::read(document, duplicates),
        "xmeml" => fcp7xml::read(document),
        _ => Err(Error::Unknown),
    }
}

/// The file name at the end of a path or URL, and the folders before it.
fn parts(path: &str) -> (Option<String>, Vec<String>) {
    // `%04d` is the frame number of an image sequence, not an encoded control character.
    let path = (1..=9).fold(path.to_owned(), |path, width| {
        path.replace(&format!("%0{width}d"), &"#".repeat(width))
    });
    let path = percent_decode_str(&path).decode_utf8_lossy();
    let mut parts: Vec<String> = path
        .split(['/', '\\'])
        .map(|part| part.trim().to_owned())
        .collect();
    let name = parts.pop().filter(|name| !name.is_empty());
    parts.retain(|part| !part.is_empty());
    (name, parts)
}

impl Kind {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Ale => "ale",
            Self::Edl => "edl",
            Self::Fcp7xml => "fcp7xml",
            Self::Fcpxml => "fcpxml",
            Self::Otio => "otio",
            Self::Table => "csv",
        }
    }
}

impl List {
    fn new(kind: Kind) -> Self {
        Self {
            kind,
            title: None,
            cuts: Vec::new(),
            left_out: LeftOut::default(),
        }
    }

    /// Warnings about the skipped items, as full sentences.
    pub fn warnings(&self) -> Vec<String> {
        let LeftOut {
            titles,
            disabled,
            audio_only,
            markers,
            rows,
            unreadable,
        } = self.left_out;
        let describe = |count: usize, one: &str, several: &str| match count {
            0 => None,
            1 => Some(format!("Skipped 1 {one}.")),
            _ => Some(format!("Skipped {count} {several}.")),
        };
        let mut warnings: Vec<String> = [
            describe(titles, "title or generator", "titles or generators"),
            describe(disabled, "disabled clip", "disabled clips"),
            describe(audio_only, "audio-only clip", "audio-only clips"),
            describe(
                rows,
                "row with totals, units or headings",
                "rows with totals, units or headings",
            ),
            describe(
                unreadable,
                "event that is not valid EDL",
                "events that are not valid EDL",
            ),
        ]
        .into_iter()
        .flatten()
        .collect();
        if markers > 0 {
            warnings.push(format!(
                "Timeline markers ({markers}) were skipped. To keep them, import them as comments on the video exported from this timeline."
            ));
        }
        if self
            .cuts
            .iter()
            .any(|cut| cut.grade.iter().any(|it| *it != Ok(Cdl::IDENTITY)))
        {
            let text = "The file's grades (ASC CDL) are not imported with the timeline. Import them with `reelmesh grades import`.";
            warnings.push(text.to_owned());
        }
        if self.cuts.is_empty() {
            warnings.insert(
                0,
                "The file has no events that refer to media files.".to_owned(),
            );
        }
        warnings
    }
}

impl Default for Range {
    fn default() -> Self {
        Self::Points(Points::default())
    }
}

impl Cut {
    /// The file name or, failing that, the reel that the list gives.
    pub fn media(&self) -> &str {
        let media = self.files.first().or(self.reel.as_ref());
        media.map_or("", String::as_str)
    }

    /// The folders and the episode that the list gives.
    fn place(&self) -> Place {
        let mut place = Place::default();
        place.add_folders(&self.folders);
        if let Some(episode) = &self.episode {
            place.add_field("episode", episode);
        }
        place
    }
}

impl ClipMarker {
    /// The marker's frames in a video in which the event starts at frame `start`.
    pub fn on(&self, clock: &Clock, start: u64, length: u64) -> Option<FrameRange> {
        let range = match &self.position {
            MarkerPosition::In(range) => {
                return range.on(clock, length).map(|placed| placed.frames);
            }
            MarkerPosition::After {
                start: begin,
                marker,
            } => {
                let after = range::between(begin, marker, clock)?;
                let frame = start.checked_add(after)?;
                FrameRange {
                    start: frame,
                    end: frame + 1,
                }
            }
        };
        range.is_within(length).then_some(range)
    }
}

/// Maps an NLE's marker colour to the nearest Reelmesh colour.
fn colour(name: &str) -> Colour {
    match name.to_ascii_lowercase().as_str() {
        "yellow" | "orange" | "lemon" | "sand" | "cream" => Colour::Yellow,
        "green" | "mint" => Colour::Green,
        "cyan" | "sky" => Colour::Cyan,
        "blue" => Colour::Blue,
        "magenta" | "purple" | "pink" | "fuchsia" | "lavender" | "rose" => Colour::Magenta,
        _ => Colour::Red,
    }
}

#[cfg(test)]
mod tests;
