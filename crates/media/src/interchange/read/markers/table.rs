//! Pure: reads markers from Premiere's Markers panel export and from our own CSV.
//!
//! Premiere's "CSV" is tab-separated and unquoted, and its headings are localised. Its columns are
//! therefore identified by position: name, description, in, out, duration, type.

use protocol::media::{FrameRange, FrameRate};

use super::super::colour;
use super::super::rows::{rows, without_apostrophe};
use super::{Length, Marker, MarkerPosition, Span, is_timecode, joined};

/// The columns that identify our own CSV export.
const NEEDED: [&str; 5] = ["video", "subclip", "in", "out", "kind"];

pub(super) fn read(text: &str) -> Vec<Marker> {
    if is_own(text) {
        return own(text);
    }
    let quoted = premiere(rows(text));
    // Also try without quoting: in Premiere's own output, a leading quotation mark is literal text.
    let plain = text.lines().map(|line| {
        let cells = line.split('\t');
        cells.map(str::to_owned).collect::<Vec<_>>()
    });
    let plain = premiere(plain);
    if plain.len() > quoted.len() {
        plain
    } else {
        quoted
    }
}

/// Whether the first line has the column headings of our own CSV export.
fn is_own(text: &str) -> bool {
    let head = rows(text).next().unwrap_or_default();
    NEEDED
        .iter()
        .all(|name| head.iter().any(|cell| cell == name))
}

fn premiere(rows: impl Iterator<Item = Vec<String>>) -> Vec<Marker> {
    let markers = rows.filter_map(|row| {
        let [name, description, start, end, ..] = row.as_slice() else {
            return None;
        };
        if !is_timecode(start) {
            return None;
        }
        Some(Marker {
            text: joined(without_apostrophe(name), without_apostrophe(description)),
            author: String::new(),
            colour: colour(row.get(6).map_or("", |cell| cell.trim())),
            at: MarkerPosition::Timecode {
                start: start.trim().to_owned(),
                length: Length::Until(end.trim().to_owned()),
            },
        })
    });
    markers.collect()
}

/// Reads our own CSV export, which gives each marker's video and frame numbers.
fn own(text: &str) -> Vec<Marker> {
    let mut rows = rows(text);
    let head = rows.next().unwrap_or_default();
    let markers = rows.filter_map(|row| {
        let cell = |name: &str| {
            let column = head.iter().position(|cell| cell == name)?;
            Some(without_apostrophe(row.get(column)?).trim())
        };
        if cell("kind")? != "marker" {
            return None;
        }
        let text = cell("marker").unwrap_or_default().to_owned();
        let frame = |name: &str| cell(name)?.parse::<u64>().ok();
        let frames = frame("in_frame").zip(frame("out_frame"));
        let at = match frames.zip(cell("frame_rate").and_then(rate)) {
            Some(((start, end), rate)) => MarkerPosition::Media {
                files: vec![cell("video")?.to_owned()],
                in_file: Span {
                    frames: FrameRange { start, end },
                    rate,
                },
                on_timeline: None,
            },
            None => MarkerPosition::Timecode {
                start: cell("in")?.to_owned(),
                length: Length::Until(cell("out").unwrap_or_default().to_owned()),
            },
        };
        Some(Marker {
            text,
            author: cell("author").unwrap_or_default().to_owned(),
            colour: colour(cell("colour").unwrap_or_default()),
            at,
        })
    });
    markers.collect()
}

/// Parses a frame rate such as `25` or `30000/1001`.
fn rate(text: &str) -> Option<FrameRate> {
    let (num, den) = text.split_once('/').unwrap_or((text, "1"));
    FrameRate::new(num.parse().ok()?, den.parse().ok()?)
}
