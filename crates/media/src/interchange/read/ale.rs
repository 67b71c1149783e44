//! Pure: reads Avid Log Exchange (ALE) files, which are tables of clips and timecodes.

use super::range::{Point, Points, Range};
use super::{Cut, Kind, List, parts, table};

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
    is(text.lines().next().unwrap_or_default(), "heading")
}

/// Whether `line` contains only `word`, ignoring the separators that spreadsheets pad it with.
fn is(line: &str, word: &str) -> bool {
    let line = line.trim_matches(|c: char| c.is_whitespace() || [';', ',', '"'].contains(&c));
    line.eq_ignore_ascii_case(word)
}

pub(super) fn read(text: &str) -> List {
    let mut list = List::new(Kind::Ale);
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    // The lines `Column` and `Data` precede the column names and the clips.
    let heading: Vec<&str> = lines
        .by_ref()
        .take_while(|line| !is(line, "column"))
        .collect();
    // Some applications put several key-value pairs on one line.
    let heading: Vec<&str> = heading.iter().flat_map(|line| line.split('\t')).collect();
    let told = |name: &str| {
        let mut pairs = heading
            .windows(2)
            .filter(|pair| pair[0].trim().eq_ignore_ascii_case(name));
        pairs.next().map(|pair| pair[1].trim())
    };
    let per_second = told("FPS").and_then(table::rate);
    let names = lines.next().unwrap_or_default();
    // Detect the separator, because a spreadsheet may have replaced the tabs when it saved the
    // file.
    let separator = [';', ',', '\t']
        .into_iter()
        .max_by_key(|mark| names.matches(*mark).count());
    let cells = |line: &str| -> Vec<String> {
        let cells = line.split(separator.unwrap_or('\t'));
        cells
            .map(|cell| cell.trim().trim_matches('"').to_owned())
            .collect()
    };
    let head = cells(names);
    let rows = lines.skip_while(|line| is(line, "data"));
    let cuts = rows.filter_map(|line| {
        let row = cells(line);
        let cell = |name: &str| {
            let columns = head.iter().enumerate();
            let mut columns = columns.filter(|(_, head)| head.eq_ignore_ascii_case(name));
            let cell =
                columns.find_map(|(index, _)| row.get(index).filter(|cell| !cell.is_empty()));
            cell.cloned()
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
        let start = cell("Start").map(Point::Timecode);
        let (end, length) = (cell("End"), cell("Duration"));
        let points = Points {
            is_length: end.is_none() && length.is_some(),
            end: end.or(length).map(Point::Timecode),
            start,
            per_second,
            speed: None,
        };
        let tracks = cell("Tracks").unwrap_or_default();
        let reel = REELS.into_iter().find_map(cell);
        (points.start.is_some() || !files.is_empty()).then(|| Cut {
            name,
            files,
            folders,
            reel,
            range: Range::Points(points),
            is_audio: !tracks.is_empty() && !tracks.to_ascii_uppercase().contains('V'),
            ..Cut::default()
        })
    });
    list.cuts = cuts.collect();
    list
}
