//! Pure: reads the cut lists of edit software and of people, to find their pieces in the library.

mod ale;
mod cells;
mod columns;
mod edl;
mod fcp7xml;
mod fcpxml;
pub mod markers;
mod matching;
mod merge;
mod names;
mod otio;
mod range;
mod rows;
mod table;

pub use matching::{Candidate, Library, Match, Offer, Reason};
pub use names::{Wanted, stem};
pub use range::{Doubt, Placed, Point, Points, Range};

use percent_encoding::percent_decode_str;
use protocol::marker::Colour;
use protocol::media::FrameRange;
use protocol::subclip::Clock;
use roxmltree::{Document, ParsingOptions};

use crate::text::{self, Legacy};

/// Maximum number of cuts in a list.
pub const CUTS_MAX: usize = 10_000;

/// The cuts of a list, and what it has beside them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct List {
    pub kind: Kind,
    pub title: Option<String>,
    /// Each once, in the order of the list.
    pub cuts: Vec<Cut>,
    pub left_out: LeftOut,
}

/// What a list was read as.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Ale,
    Edl,
    Fcp7xml,
    Fcpxml,
    Otio,
    Table,
}

/// Numbers of items that are no cuts of a video.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct LeftOut {
    /// Titles, colours and other items without a file.
    pub titles: usize,
    pub disabled: usize,
    /// Cuts of files that have only sound.
    pub sounds: usize,
    /// Markers of a marker list.
    pub markers: usize,
}

/// A piece of a media file in a cut list.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Cut {
    /// `None` if the list has only the name of the file.
    pub name: Option<String>,
    /// Names that the media file may have: some programs write a path or leave out the extension.
    pub files: Vec<String>,
    /// Folders of the file, if the list has its path.
    pub folders: Vec<String>,
    pub reel: Option<String>,
    /// The shorter name that stands for the reel in this list.
    pub short_reel: Option<String>,
    pub range: Range,
    /// Length of the file, in the frames of `range`.
    pub media_frames: Option<u64>,
    /// First frame of the file on a 24-hour clock, in the frames of `range`.
    pub media_timecode: Option<u64>,
    pub markers: Vec<Note>,
    /// The list has markers here and no cut.
    pub is_marker: bool,
    /// The list uses only the sound.
    pub is_sound: bool,
}

/// A marker on a cut.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Note {
    pub text: String,
    pub author: String,
    pub colour: Colour,
    pub place: Place,
}

/// Where a marker stands.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Place {
    /// As far after the in point as the second timecode of the sequence is after the first.
    After { start: String, marker: String },
    /// In the media, like the cut itself.
    In(Range),
}

/// Why a file cannot be read as a cut list.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Text(#[from] text::Error),
    #[error(
        "it has none of the known formats; use an EDL, FCPXML, the XML of Final Cut Pro 7, OTIO, an ALE, or a table with columns such as File, In and Out"
    )]
    Unknown,
    #[error("it is {what}; {instead}")]
    Other {
        what: &'static str,
        instead: &'static str,
    },
    #[error("it is not valid JSON: {0}")]
    Json(String),
    #[error("it is not valid XML: {0}")]
    Xml(String),
    #[error("it has more than {CUTS_MAX} cuts")]
    TooMany,
}

/// Reads a cut list, which may have no cuts.
///
/// # Errors
/// The bytes are not text, or in no known format.
pub fn parse(bytes: impl AsRef<[u8]>) -> Result<List, Error> {
    parse_as(bytes.as_ref(), Legacy::Windows1252)
}

/// Reads a cut list in each of the encodings that it may have. Only names differ: the right list is the
/// one whose names are known.
///
/// # Errors
/// As [`parse`].
pub fn parse_each(bytes: &[u8]) -> Result<Vec<List>, Error> {
    let usual = parse(bytes)?;
    let mut lists = vec![usual];
    if text::decode(bytes, Legacy::Refused).is_err() {
        let others = text::UNTOLD.into_iter();
        let others = others.filter_map(|encoding| parse_as(bytes, Legacy::As(encoding)).ok());
        for list in others {
            if !lists.contains(&list) {
                lists.push(list);
            }
        }
    }
    Ok(lists)
}

fn parse_as(bytes: &[u8], legacy: Legacy) -> Result<List, Error> {
    if let Some((what, instead)) = other(bytes) {
        return Err(Error::Other { what, instead });
    }
    let text = text::decode(bytes, legacy)?;
    // Some programs write a second byte-order mark.
    let text = text.trim_start_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
    let list = if text.starts_with('{') {
        otio::read(text)?
    } else if text.starts_with('<') {
        match text::decode_xml(bytes) {
            Ok(declared) => of_xml(declared.trim_start_matches('\u{feff}'))?,
            // Saved again in another encoding than the one that it declares.
            Err(_) => of_xml(text)?,
        }
    } else if ale::is_one(text) {
        ale::read(text)
    } else if edl::is_one(text) {
        edl::read(text)
    } else {
        table::read(text).ok_or(Error::Unknown)?
    };
    merge::merged(list)
}

/// Files that people take for cut lists, and what to do with them.
fn other(bytes: &[u8]) -> Option<(&'static str, &'static str)> {
    let has = |part: &[u8]| bytes.windows(part.len()).any(|window| window == part);
    let list = "export an EDL, FCPXML or the XML of Final Cut Pro 7";
    Some(match bytes {
        [b'P', b'K', 3, 4, ..] if has(b"xl/") || has(b"opendocument.spreadsheet") => {
            ("a workbook of a spreadsheet", "save the table as CSV")
        }
        [b'P', b'K', 3, 4, ..] => ("a ZIP archive", "unpack it"),
        [0xd0, 0xcf, 0x11, 0xe0, ..] => ("an AAF or an old workbook", {
            "export an EDL, or save the table as CSV"
        }),
        [0x1f, 0x8b, ..] => ("a compressed project", list),
        [b'{', b'\\', b'r', b't', b'f', ..] => ("formatted text", "save it as plain text"),
        [b'%', b'P', b'D', b'F', ..] => ("a PDF", list),
        _ => return None,
    })
}

/// What programs forget when they write names into XML: characters that it does not have, and `&`.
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

/// An XML document of edit software.
fn xml(text: &str) -> Result<Document<'_>, Error> {
    let options = ParsingOptions {
        // Such files name their document type, without definitions of their own.
        allow_dtd: true,
        ..ParsingOptions::default()
    };
    let document = Document::parse_with_options(text, options);
    document.map_err(|error| Error::Xml(error.to_string()))
}

fn of_xml(text: &str) -> Result<List, Error> {
    let repaired;
    let document = match xml(text) {
        Ok(document) => document,
        Err(error) => {
            repaired = self::repaired(text);
            xml(&repaired).map_err(|_| error)?
        }
    };
    match document.root_element().tag_name().name() {
        "fcpxml" => fcpxml::read(&document),
        "xmeml" => fcp7xml::read(&document),
        _ => Err(Error::Unknown),
    }
}

/// The file name at the end of a path or URL, and the folders before it.
fn parts(path: &str) -> (Option<String>, Vec<String>) {
    let path = percent_decode_str(path).decode_utf8_lossy();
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

    /// What the list has beside its cuts, in full sentences.
    pub fn remarks(&self) -> Vec<String> {
        let LeftOut {
            titles,
            disabled,
            sounds,
            markers,
        } = self.left_out;
        let told = |count: usize, one: &str, several: &str| match count {
            0 => None,
            1 => Some(format!("One {one} is left out.")),
            _ => Some(format!("{count} {several} are left out.")),
        };
        let mut remarks: Vec<String> = [
            told(titles, "title without a file", "titles without a file"),
            told(disabled, "disabled cut", "disabled cuts"),
            told(sounds, "cut of a sound file", "cuts of sound files"),
        ]
        .into_iter()
        .flatten()
        .collect();
        if markers > 0 {
            remarks.push(format!(
                "The list has markers of a timeline ({markers}), which belong onto the video of that timeline: import them as notes there."
            ));
        }
        if self.cuts.is_empty() {
            remarks.insert(0, "The list has no cuts of media files.".to_owned());
        }
        remarks
    }
}

impl Default for Range {
    fn default() -> Self {
        Self::Points(Points::default())
    }
}

impl Cut {
    /// File or reel that the list names.
    pub fn media(&self) -> &str {
        let media = self.files.first().or(self.reel.as_ref());
        media.map_or("", String::as_str)
    }
}

impl Note {
    /// The frame of the marker on a video in which the cut begins at frame `start`.
    pub fn on(&self, clock: &Clock, start: u64, length: u64) -> Option<FrameRange> {
        let range = match &self.place {
            Place::In(range) => return range.on(clock, length).map(|placed| placed.frames),
            Place::After {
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

/// Our colour that is nearest to a colour of edit software.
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
