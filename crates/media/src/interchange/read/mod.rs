//! Pure: timeline import: reads EDLs, timelines and tables, and matches them to videos.

pub(super) mod ale;
mod audio_files;
mod cells;
mod columns;
mod conflict;
mod conform;
mod edl;
mod fcp7xml;
mod fcpxml;
pub mod fields;
pub mod grades;
mod json;
pub(super) mod limit;
pub mod markers;
mod matching;
mod merge;
mod names;
mod otio;
mod place;
mod range;
pub(super) mod rows;
mod table;
mod time_map;
mod time_remap;
mod visible;
pub(crate) mod xml;

pub use conflict::{Conflict, Origin, PartStart};
pub use limit::Limit;
pub use matching::{Candidate, Library, Match, Offer, Reason};
pub use names::{NameFilter, stem};
pub use place::Place;
pub use range::{Doubt, Placed, Point, Points, Range};
pub use visible::{Certainty, Transitions};

use percent_encoding::percent_decode_str;
use protocol::grade::{self, Cdl};
use protocol::marker::Colour;
use protocol::media::{FrameRange, FrameRate};
use protocol::subclip::Clock;
use roxmltree::Document;

use self::limit::{Budget, LINES_MAX};
use crate::text;

/// Maximum number of events in a list.
pub const CUTS_MAX: usize = 10_000;

/// Number of folders at the end of a path that are compared.
const FOLDERS_MAX: usize = 64;

/// A parsed EDL, timeline or table: its events, and counts of the skipped items.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct List {
    pub kind: Kind,
    pub title: Option<String>,
    /// The timeline's own frame rate, if the file has one. An EDL's is nominal: 24 can mean 23.976.
    pub rate: Option<FrameRate>,
    /// The events without duplicates, in the order in which they appear in the file.
    pub cuts: Vec<Cut>,
    pub left_out: LeftOut,
    /// Full sentences about the encoding and the timing.
    warnings: Vec<String>,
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
    /// Events that could not be parsed.
    pub unreadable: usize,
}

/// An event: a range of a media file that a list uses.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct Cut {
    /// The event number of an EDL, as it is written.
    pub number: Option<String>,
    /// The numbers of the later events of an EDL that were merged into this one.
    pub repeated_by: Vec<String>,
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
    pub transitions: Transitions,
    pub certainty: Certainty,
    /// Whether the timeline plays it at another speed, in reverse or as a freeze frame.
    pub changes_speed: bool,
    /// Start and end on the timeline, in a unit of the list's format. Merging the events clears it.
    pub record: Option<(i64, i64)>,
    /// Length of the file, at the frame rate of `range`.
    pub media_frames: Option<u64>,
    /// Start timecode of the file in frames since midnight, at the frame rate of `range`.
    pub media_timecode: Option<u64>,
    pub markers: Vec<ClipMarker>,
    /// Whether this entry only carries markers and is not an edit.
    pub is_marker: bool,
    /// Whether the event uses only the audio.
    pub is_audio: bool,
    /// Whether it matches a still with its file name, whatever its range is. Parsers never set it.
    pub can_hold_still: bool,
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
    #[error(transparent)]
    Limit(#[from] Limit),
}

/// Parses an EDL, timeline or table for [`Purpose::Subclips`].
///
/// # Errors
/// As for [`parse_for`].
pub fn parse(bytes: impl AsRef<[u8]>) -> Result<List, Error> {
    parse_for(bytes.as_ref(), Purpose::Subclips)
}

/// Parses an EDL, timeline or table. The result can have no events.
///
/// # Errors
/// The input is not text, or not in a supported format.
pub fn parse_for(bytes: &[u8], purpose: Purpose) -> Result<List, Error> {
    let decoded = decode(bytes)?;
    let mut list = parse_text(&decoded.text, purpose)?;
    list.warnings.extend(decoded.warning());
    Ok(list)
}

/// Decodes a file, unless it has a well-known format that can't be imported.
pub(super) fn decode(bytes: &[u8]) -> Result<text::Decoded, Error> {
    if let Some((what, instead)) = other(bytes) {
        return Err(Error::Other { what, instead });
    }
    Ok(limit::decode(bytes)?)
}

/// What a list is read for, which decides the events that it has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// Of the events that use the same frames of a video, only the first is listed.
    Subclips,
    /// Repeats are listed, and so are audio files that play between the videos. The items play one
    /// after another, so transitions add no frames.
    Stringout,
    /// Repeats are listed, and so is audio that lasts longer than its video, as in a split edit.
    Pull,
}

fn parse_text(text: &str, purpose: Purpose) -> Result<List, Error> {
    let budget = &mut Budget::default();
    let first = text.trim_start().chars().next().ok_or(Error::Empty)?;
    let list = match first {
        '{' => otio::read(text, budget)?,
        '<' => of_xml(&xml::parse(text)?, purpose, budget)?,
        _ => of_lines(text, budget)?,
    };
    Limit::check(
        list.title.as_ref().map_or(0, String::len),
        limit::VALUE_MAX_BYTES,
        "bytes in its title",
    )?;
    merge::merged(list, purpose, budget)
}

fn of_lines(text: &str, budget: &mut Budget) -> Result<List, Error> {
    text::check_lines(text, LINES_MAX)?;
    let text = text.trim_start_matches(|c: char| c.is_whitespace() && c != '\t');
    if ale::is_one(text) {
        ale::read(text, budget)
    } else if edl::has_events(text) {
        edl::read(text, budget)
    } else {
        match table::read(text, budget) {
            Err(Error::Unknown) if edl::has_header(text) => edl::read(text, budget),
            list => list,
        }
    }
}

/// Detects unsupported formats that users often try to import. Returns a description and advice.
fn other(bytes: &[u8]) -> Option<(&'static str, &'static str)> {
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

fn of_xml(document: &Document<'_>, purpose: Purpose, budget: &mut Budget) -> Result<List, Error> {
    match document.root_element().tag_name().name() {
        "fcpxml" => fcpxml::read(document, purpose, budget),
        "xmeml" => fcp7xml::read(document, budget),
        _ => Err(Error::Unknown),
    }
}

/// The file name at the end of a path or URL, and the folders before it.
fn parts(path: &str) -> (Option<String>, Vec<String>) {
    // Only the end of an overlong path is used.
    let start = path.len().saturating_sub(limit::VALUE_MAX_BYTES);
    let path = &path[path.floor_char_boundary(start)..];

    // `%04d` is the frame number of an image sequence, not an encoded control character.
    let mut pieces = path.split('%');
    let mut path = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        if let [b'0', width @ b'1'..=b'9', b'd', ..] = piece.as_bytes() {
            path.extend(std::iter::repeat_n('#', usize::from(width - b'0')));
            path.push_str(&piece[3..]);
        } else {
            path.extend(["%", piece]);
        }
    }

    let path = percent_decode_str(&path).decode_utf8_lossy();
    let mut parts = path.rsplit(['/', '\\']).map(str::trim);
    let name = parts.next().filter(|name| !name.is_empty());
    let folders = parts.filter(|part| !part.is_empty()).take(FOLDERS_MAX);
    let mut folders: Vec<String> = folders.map(str::to_owned).collect();
    folders.reverse();
    (name.map(str::to_owned), folders)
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
            rate: None,
            cuts: Vec::new(),
            left_out: LeftOut::default(),
            warnings: Vec::new(),
        }
    }

    fn push(&mut self, cut: Cut, budget: &mut Budget) -> Result<(), Limit> {
        budget.add_cut(&cut)?;
        self.cuts.push(cut);
        Ok(())
    }

    /// Lets the events match held stills, or else skips the audio files.
    pub fn allow_stills_and_audio(&mut self, is_allowed: bool) {
        let count = self.cuts.len();
        self.cuts.retain(|cut| is_allowed || !cut.is_audio_file());
        self.left_out.audio_only += count - self.cuts.len();

        for cut in &mut self.cuts {
            cut.can_hold_still = is_allowed;
        }
    }

    /// Gives the events from index `first` on the timeline position of the item that contains them.
    fn set_record(&mut self, first: usize, record: Option<(i64, i64)>) {
        for cut in &mut self.cuts[first..] {
            cut.record = record;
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
        let problem = match self.kind {
            Kind::Edl => ["that is not valid EDL", "that are not valid EDL"],
            _ => ["that could not be read"; 2],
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
                &format!("event {}", problem[0]),
                &format!("events {}", problem[1]),
            ),
        ]
        .into_iter()
        .flatten()
        .collect();
        warnings.extend_from_slice(&self.warnings);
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

    /// Whether its file name is that of an audio file.
    pub fn is_audio_file(&self) -> bool {
        self.files.first().is_some_and(|file| names::is_audio(file))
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
