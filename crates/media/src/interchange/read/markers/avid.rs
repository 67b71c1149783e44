//! Pure: reads the text file that Media Composer's Markers window exports.
//!
//! It has no header. Its columns are author, timecode, track, colour, text and length in frames.

use super::super::rows::{Row, cell, filled, is_total};
use super::super::{cells, colour};
use super::{Error, Length, Marker, MarkerPosition, is_timecode};

/// The marker colours of Media Composer.
const COLOURS: &str = "red green blue cyan magenta yellow black white pink forest denim violet purple orange grey gold";

/// Returns `None` if no row has the columns of a marker.
pub(super) fn read(rows: &[Row]) -> Option<Result<Vec<Marker>, Error>> {
    let first = rows.iter().position(|row| marker(row).is_some())?;
    let mut markers: Vec<Marker> = Vec::new();
    for (index, row) in rows.iter().enumerate() {
        let timecode = row.iter().find(|cell| is_timecode(cell));
        if let Some(marker) = marker(row) {
            markers.push(marker);
        } else if let Some(timecode) = timecode.filter(|_| filled(row) > 2) {
            return Some(Err(Error::AvidColumns(timecode.trim().to_owned())));
        } else if index > first && !is_total(row) {
            continue_with(markers.last_mut()?, row);
        }
    }
    Some(Ok(markers))
}

fn marker(row: &[String]) -> Option<Marker> {
    let start = cell(row, 1).filter(|start| is_timecode(start))?;
    let name = cell(row, 3)?;
    let length = cell(row, 5).and_then(cells::frames);
    // Without a header, only the contents show that no column was deleted or moved.
    let is_colour = COLOURS
        .split(' ')
        .any(|known| name.eq_ignore_ascii_case(known));
    let is_track = cell(row, 2).is_some_and(|track| {
        let kind = track.trim_end_matches(|c: char| c.is_ascii_digit());
        ["V", "A", "D", "TC"].contains(&kind)
    });
    (is_colour || (is_track && length.is_some())).then(|| Marker {
        text: cell(row, 4).unwrap_or_default().to_owned(),
        author: cell(row, 0).unwrap_or_default().to_owned(),
        colour: colour(name),
        at: MarkerPosition::Timecode {
            start: start.to_owned(),
            // Older versions of Media Composer omit the length.
            length: Length::Frames(length.unwrap_or(1)),
        },
    })
}

/// Adds a further line of a multi-line text. The marker's length follows the last line.
fn continue_with(marker: &mut Marker, row: &[String]) {
    if let Some(line) = cell(row, 0) {
        marker.text.extend(["\n", line]);
    }
    if let MarkerPosition::Timecode { length, .. } = &mut marker.at
        && let Some(frames) = cell(row, 1).and_then(cells::frames)
    {
        *length = Length::Frames(frames);
    }
}
