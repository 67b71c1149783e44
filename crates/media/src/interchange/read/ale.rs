//! Pure: reads Avid Log Exchange (ALE) files, which are tables of clips and timecodes.

use std::collections::BTreeMap;

use protocol::id::VideoId;

use super::columns::{Role, column};
use super::range::{Point, Points, Range, fields};
use super::rows::{
    self, FILLED_MAX, HEADING_MAX_BYTES, Quotes, Row, SEPARATORS, Splitter, TITLES_MAX, heading,
    is_total,
};
use super::{Budget, Cut, Error, Kind, Limit, List, grades, parts, table};
use crate::interchange::ale::NATIVE;

/// Names that different applications give to the file name column.
const FILES: [&str; 7] = [
    "Source File Name",
    "Source File",
    "Source File Path",
    "Source Path",
    "Filename",
    "File Name",
    "UNC",
];

/// Names of the reel column.
const REELS: [&str; 4] = ["Tape", "Reel", "Reel Name", "TapeID"];

pub(super) fn is_one(text: &str) -> bool {
    let has = |word, count| text.lines().take(count).any(|line| is(line, word));
    has("heading", 1) || (has("heading", TITLES_MAX) && has("column", usize::MAX))
}

/// The non-empty cells of a line, without the quotation marks that spreadsheets add.
fn cells(line: &str) -> impl Iterator<Item = &str> {
    let cells = line.trim_matches(SEPARATORS).split(SEPARATORS);
    let cells = cells.map(|cell| cell.trim().trim_matches('"'));
    cells.filter(|cell| !cell.is_empty())
}

/// Whether the first non-empty cell of `line` is `word`.
fn is(line: &str, word: &str) -> bool {
    cells(line)
        .next()
        .is_some_and(|cell| cell.eq_ignore_ascii_case(word))
}

/// Whether a cell is the heading of a column that identifies a clip.
fn is_heading(cell: &str) -> bool {
    let mut known = FILES.into_iter().chain(["Name", "Start"]);
    let cell = heading(cell);
    known.any(|name| heading(name) == cell)
}

/// The cells of an ALE.
pub(crate) struct Sections {
    /// The keys and values above the `Column` line. Some applications put several on one line.
    settings: Vec<String>,
    /// The column names and then the clips, each with its line number.
    pub(crate) rows: Vec<(Row, usize)>,
}

/// Splits an ALE. Its column names are the first line below `Column` with a cell that `is_heading`
/// accepts. `None` if there is no such line, or if `text` is not an ALE.
pub(crate) fn sections(
    text: &str,
    is_heading: impl Fn(&str) -> bool,
) -> Result<Option<Sections>, Limit> {
    let mut lines = text.lines().zip(1_usize..);
    let Some((_, column)) = lines.find(|(line, _)| is(line, "column")) else {
        return Ok(None);
    };
    let header = lines.by_ref().take(TITLES_MAX).find(|(line, _)| {
        cells(line)
            .take(FILLED_MAX)
            .any(|cell| cell.len() <= HEADING_MAX_BYTES && is_heading(cell))
    });
    let Some(header) = header else {
        return Ok(None);
    };

    // A spreadsheet may have replaced the tabs when it saved the file.
    let separator = SEPARATORS
        .into_iter()
        .max_by_key(|mark| header.0.matches(*mark).count());
    let mut splitter = Splitter::new(separator.unwrap_or('\t'), Quotes::Enclosing);
    let mut rows = Vec::new();
    let mut has_data_line = false;
    // Split line by line, so that a stray quotation mark can't join two clips.
    for (mut line, number) in std::iter::once(header).chain(lines) {
        if rows.len() == 1 && !has_data_line && is(line, "data") {
            has_data_line = true;
        } else if let Some(row) = splitter.next_row(&mut line)? {
            rows.push((row, number));
        }
    }
    if !has_data_line && !is_one(text) {
        return Ok(None);
    }

    let mut settings = Vec::new();
    for mut line in text.lines().take(column - 1) {
        let cells = splitter.next_row(&mut line)?.into_iter().flatten();
        settings.extend(cells.filter(|cell| (1..=HEADING_MAX_BYTES).contains(&cell.len())));
        Limit::check(settings.len(), FILLED_MAX, "values in its heading")?;
    }
    Ok(Some(Sections { settings, rows }))
}

/// Whether a column identifies a clip's media, so that a custom field must not have its name.
pub(crate) fn identifies_media(name: &str) -> bool {
    let mut others = REELS.into_iter().chain(["Episode"]);
    is_heading(name) || is_date(name) || others.any(|other| heading(other) == heading(name))
}

fn is_date(name: &str) -> bool {
    column(name).is_some_and(|column| column.role == Role::Date)
}

fn point(text: String) -> Point {
    match fields(&text) {
        Some(_) => Point::Timecode(text),
        None => Point::Unreadable(text),
    }
}

/// The timecodes at the clip's own rate, from our export of mixed frame rates. NLEs keep custom
/// columns when a clip is trimmed, so they count only while they agree with the `listed` points.
fn native(listed: &Points, [start, end, rate]: [Option<String>; 3]) -> Option<Points> {
    let (start, end, own) = (start?, end?, table::rate(&rate?)?);
    for (text, point) in [(&start, &listed.start), (&end, &listed.end)] {
        let mut numbers = fields(text)?.numbers;
        numbers[3] = numbers[3].checked_mul(listed.per_second?)? / own;
        match point {
            Some(Point::Timecode(text)) if fields(text)?.numbers == numbers => {}
            _ => return None,
        }
    }
    Some(Points {
        per_second: Some(own),
        ..Points::timecodes(&start, &end)
    })
}

pub(super) fn read(text: &str, budget: &mut Budget) -> Result<List, Error> {
    let no_columns = || Error::Column("\"Name\" or \"Start\" below a \"Column\" line");
    let mut list = List::new(Kind::Ale);
    let Sections { settings, rows } = sections(text, is_heading)?.ok_or_else(no_columns)?;
    let mut rows = rows.into_iter().map(|(row, _)| row);
    let rate = rows::position(&settings, "fps").map(|index| index + 1);
    let per_second = rows::cell(&settings, rate).and_then(table::rate);
    let head = rows.next().ok_or_else(no_columns)?;
    let date = head.iter().position(|name| is_date(name));
    let mut columns: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for (index, name) in head.iter().enumerate() {
        columns.entry(heading(name)).or_default().push(index);
    }

    let mut totals = 0;
    let rows = rows.filter(|row| {
        let is_total = is_total(row) && !row.iter().any(|cell| fields(cell).is_some());
        totals += usize::from(is_total);
        !is_total
    });
    let cuts = rows.filter_map(|row| {
        let cell = |name: &str| {
            let cell = columns
                .get(&heading(name))?
                .iter()
                .take_while(|index| **index < row.len())
                .find_map(|index| rows::cell(&row, *index));
            cell.map(str::to_owned)
        };
        let mut files = Vec::new();
        let mut folders = Vec::new();
        for text in FILES.into_iter().filter_map(cell) {
            let (name, path) = parts(&text);
            files.extend(name.filter(|name| !files.contains(name)));
            folders.extend(path);
        }
        let name = cell("Name");
        files.extend(name.clone().filter(|name| !files.contains(name)));
        let start = cell("Start").map(point);
        let (end, length) = (cell("End"), cell("Duration"));
        let points = Points {
            is_length: end.is_none() && length.is_some(),
            end: end.or(length).map(point),
            start,
            per_second,
            ..Points::default()
        };
        let points = native(&points, NATIVE.map(cell)).unwrap_or(points);
        let tracks = cell("Tracks").unwrap_or_default();
        let reel = REELS.into_iter().find_map(cell);
        (points.start.is_some() || !files.is_empty()).then(|| Cut {
            name,
            files,
            folders,
            episode: cell("Episode"),
            reel,
            date: rows::cell(&row, date).map(str::to_owned),
            video_id: cell("Video ID").filter(|id| id.parse::<VideoId>().is_ok()),
            range: Range::Points(points),
            is_audio: !tracks.is_empty() && !tracks.to_ascii_uppercase().contains('V'),
            grade: grades::of_columns(&[cell("ASC_SOP"), cell("ASC_SAT")]),
            ..Cut::default()
        })
    });
    for cut in cuts {
        list.push(cut, budget)?;
    }
    list.left_out.rows = totals;
    Ok(list)
}
