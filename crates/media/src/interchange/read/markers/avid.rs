//! Pure: reads the text file that Media Composer's Markers window exports.
//!
//! Its columns are author, timecode, track, colour, text and length in frames, separated by tabs.

use super::super::colour;
use super::{Length, Marker, MarkerPosition, is_timecode};

pub(super) fn read(text: &str) -> Vec<Marker> {
    let mut markers: Vec<Marker> = Vec::new();
    for line in text.lines() {
        let cells: Vec<&str> = line.split('\t').map(str::trim).collect();
        match cells.as_slice() {
            [author, start, _track, name_of_colour, text, rest @ ..] if is_timecode(start) => {
                markers.push(Marker {
                    text: (*text).to_owned(),
                    author: (*author).to_owned(),
                    colour: colour(name_of_colour),
                    at: MarkerPosition::Timecode {
                        start: (*start).to_owned(),
                        length: Length::Frames(length(rest)),
                    },
                });
            }
            // A continuation line of a multi-line text.
            [more, rest @ ..] => {
                if let Some(marker) = markers.last_mut() {
                    let text = format!("{}\n{more}", marker.text);
                    text.trim_end().clone_into(&mut marker.text);
                    if let (MarkerPosition::Timecode { length, .. }, false) =
                        (&mut marker.at, rest.is_empty())
                    {
                        *length = Length::Frames(self::length(rest));
                    }
                }
            }
            [] => {}
        }
    }
    markers
}

/// Parses the marker's length from the columns after its text. Defaults to one frame, because older
/// versions of Media Composer omit it.
fn length(rest: &[&str]) -> u64 {
    let length = rest.first().and_then(|length| length.parse().ok());
    length.unwrap_or(1)
}
