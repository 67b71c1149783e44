//! Pure: reads markers from tables: Premiere's Markers panel export, our own CSV, and spreadsheets.
//!
//! Columns are identified by their headings. If the header is missing or in an unknown language,
//! the table is read only if its contents prove that it has Premiere's order of columns.

use std::collections::BTreeMap;

use protocol::media::{FrameRange, FrameRate};

use super::super::columns::{Role, column, tokens};
use super::super::range::fields;
use super::super::rows::{
    Row, TITLES_MAX, can_be_header, cell, filled, heading, is_total, position,
};
use super::super::{cells, colour};
use super::{Error, Length, Marker, MarkerPosition, Span, is_timecode, joined};

const IN: &str = "the marker's timecode, such as \"In\"";
const TEXT: &str = "the marker's text, such as \"Marker Name\" or \"Description\"";

// Parts of normalised headings, in the languages of Premiere.
const NAMES: &str = "name nom titel title label имя 名 이름";
const DESCRIPTIONS: &str =
    "descri beschreibung comment kommentar note text описание 説明 描述 说明 설명";
const AUTHORS: &str = "author autor auteur commenter user";
const COLOURS: &str = "colo farbe couleur";

/// Last words of headings such as `Comment ID` and `Commented At`.
const DETAILS: &str = "id no nr number count date time timestamp at on by type status url link";

/// Reads a table with a header; `None` if it has no header that is understood.
pub(super) fn read(rows: &[Row]) -> Option<Result<Vec<Marker>, Error>> {
    let above = rows.iter().take(TITLES_MAX).enumerate();
    let mut above = above
        .take_while(|(_, row)| !row.iter().any(|cell| is_timecode(cell)))
        .filter(|(_, row)| can_be_header(row));
    above.find_map(|(index, header)| {
        let rows = &rows[index + 1..];
        if ["kind", "video"]
            .iter()
            .all(|name| position(header, name).is_some())
        {
            return Some(own(header, rows));
        }
        Some(Ok(Columns::of(header)?.read(rows)))
    })
}

/// Reads a table in Premiere's order: name, description, in, out, duration, type.
pub(super) fn read_without_header(rows: &[Row]) -> Result<Vec<Marker>, Error> {
    let has_timecode = |row: &Row| filled(row) > 1 && row.iter().any(|cell| is_timecode(cell));
    let Some(first) = rows.iter().position(has_timecode) else {
        return Ok(Vec::new());
    };
    let is_premiere = |row: &Row| {
        let seconds = |index: usize| {
            let [hours, minutes, seconds, _] = fields(cell(row, index)?)?.numbers;
            Some((hours * 60 + minutes) * 60 + seconds)
        };
        matches!([0, 1, 2, 3, 4].map(seconds), [None, None, Some(start), Some(end), Some(length)]
            if start <= end && (end - start).abs_diff(length) <= 1)
    };
    if !rows.iter().filter(|row| has_timecode(row)).all(is_premiere) {
        let mut headings = rows[..first].iter().take(TITLES_MAX);
        let has_start = headings.any(|header| can_be_header(header) && start(header).is_some());
        return Err(Error::Column(if has_start { TEXT } else { IN }));
    }
    let columns = Columns {
        name: Some(0),
        description: Some(1),
        start: 2,
        end: Some(3),
        duration: Some(4),
        author: None,
        colour: Some(6),
    };
    Ok(columns.read(&rows[first..]))
}

/// The indices of a table's columns.
#[derive(Debug)]
struct Columns {
    name: Option<usize>,
    description: Option<usize>,
    start: usize,
    end: Option<usize>,
    duration: Option<usize>,
    author: Option<usize>,
    colour: Option<usize>,
}

/// The best column with a role.
fn with_role(header: &[String], role: Role) -> Option<usize> {
    let columns = header.iter().enumerate().rev();
    let columns = columns.filter_map(|(index, name)| Some((index, column(name)?)));
    let columns = columns.filter(|(_, column)| column.role == role);
    columns
        .max_by_key(|(_, column)| column.rank)
        .map(|(index, _)| index)
}

/// The column with the marker's position on the timeline.
fn start(header: &[String]) -> Option<usize> {
    position(header, "recordin")
        .or_else(|| with_role(header, Role::In))
        .or_else(|| position(header, "timecode"))
        .or_else(|| position(header, "tc"))
}

impl Columns {
    /// Returns `None` unless the header names a timecode and a text.
    fn of(header: &[String]) -> Option<Self> {
        let start = start(header)?;
        let with_word = |words: &str, taken: &[Option<usize>]| {
            let free = (0..header.len()).filter(|index| !taken.contains(&Some(*index)));
            let found = free.filter(|index| {
                // `Clip Name` and `Reel Name` are not the name of the marker.
                let is_free = column(&header[*index]).is_none_or(|found| found.role == Role::Name);
                let name = heading(&header[*index]);
                is_free && words.split(' ').any(|word| name.contains(word))
            });
            found.min_by_key(|index| is_detail(&header[*index]))
        };
        let comment = header.iter().position(|head| is_user_comment(head));
        let author = with_word(AUTHORS, &[comment]);
        let description = with_word(DESCRIPTIONS, &[author]);
        let name = with_word(NAMES, &[author, description]).or_else(|| position(header, "marker"));
        name.or(description)?;
        let is_record = position(header, "recordin").is_some();
        Some(Self {
            name,
            description,
            start,
            end: if is_record {
                position(header, "recordout")
            } else {
                with_role(header, Role::Out)
            },
            duration: with_role(header, Role::Duration),
            author,
            // Premiere's seventh column has no heading.
            colour: with_word(COLOURS, &[]).or_else(|| cell(header, 6).is_none().then_some(6)),
        })
    }

    fn read(&self, rows: &[Row]) -> Vec<Marker> {
        let markers = rows.iter().filter_map(|row| {
            let text = |index: Option<usize>| cell(row, index).unwrap_or_default();
            let start = text(Some(self.start));
            let marker = joined(text(self.name), text(self.description));
            // Keep markers with an invalid timecode, so that they are reported. Skip totals, units
            // and repeated headers.
            let is_invalid =
                start.contains(char::is_numeric) || (start.is_empty() && !marker.is_empty());
            if !is_timecode(start) && (!is_invalid || row.len() < 2 || is_total(row)) {
                return None;
            }
            let length = match (cell(row, self.end), text(self.duration)) {
                (Some(end), _) => Length::Until(end.to_owned()),
                (None, length) if is_timecode(length) => Length::Timecode(length.to_owned()),
                (None, length) => Length::Frames(cells::frames(length).unwrap_or(1)),
            };
            Some(Marker {
                text: marker,
                author: text(self.author).to_owned(),
                colour: colour(text(self.colour)),
                at: MarkerPosition::Timecode {
                    start: start.to_owned(),
                    length,
                },
            })
        });
        markers.collect()
    }
}

/// Whether a heading names a detail of a comment or a user, as `Note #` and `User ID` do.
fn is_detail(head: &str) -> bool {
    let last = tokens(head).pop().unwrap_or_default();
    head.contains('#') || DETAILS.split(' ').any(|word| word == last)
}

/// Whether a heading names the text although it mentions the author, as `User Comment` does.
fn is_user_comment(head: &str) -> bool {
    let name = heading(head);
    let mut endings = AUTHORS
        .split(' ')
        .filter_map(|word| name.strip_prefix(word));
    endings.any(|ending| matches!(ending, "comment" | "comments" | "note" | "notes"))
}

/// Reads our own CSV export, which gives each marker's video and frame numbers.
fn own(header: &[String], rows: &[Row]) -> Result<Vec<Marker>, Error> {
    let mut columns: BTreeMap<String, usize> = BTreeMap::new();
    for (index, name) in header.iter().enumerate() {
        columns.entry(heading(name)).or_insert(index);
    }
    let index = |name: &str| columns.get(name).copied();
    index("marker").ok_or(Error::Column("the marker's text, \"marker\""))?;
    index("in")
        .or_else(|| index("inframe"))
        .ok_or(Error::Column(IN))?;
    let markers = rows.iter().filter_map(|row| {
        let text = |name: &str| cell(row, index(name)).unwrap_or_default();
        if !text("kind").eq_ignore_ascii_case("marker") {
            return None;
        }
        let frames = cells::frames(text("inframe")).zip(cells::frames(text("outframe")));
        let file = text("video").to_owned();
        let at = if let Some(((start, end), rate)) = frames.zip(rate(text("framerate"))) {
            MarkerPosition::Media {
                files: vec![file],
                in_file: Span {
                    frames: FrameRange { start, end },
                    rate,
                },
                on_timeline: None,
            }
        } else {
            let at = MarkerPosition::Timecode {
                start: text("in").to_owned(),
                length: Length::Until(text("out").to_owned()),
            };
            MarkerPosition::InFile(file, Box::new(at))
        };
        Some(Marker {
            text: text("marker").to_owned(),
            author: text("author").to_owned(),
            colour: colour(text("colour")),
            at,
        })
    });
    Ok(markers.collect())
}

/// Parses a frame rate such as `25` or `30000/1001`.
fn rate(text: &str) -> Option<FrameRate> {
    let (num, den) = text.split_once('/').unwrap_or((text, "1"));
    FrameRate::new(num.parse().ok()?, den.parse().ok()?)
}
