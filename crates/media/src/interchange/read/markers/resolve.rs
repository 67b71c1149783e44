//! Pure: reads the EDL that Resolve writes for "Timeline Markers to EDL".
//!
//! Each marker's timecodes are followed by `text |C:ResolveColorRed |M:name |D:1`. The text is
//! optional and can span several lines.

use super::super::{colour, edl};
use super::{Length, List, MARKERS_MAX, Marker, MarkerPosition, is_timecode, joined};

pub(super) fn read(text: &str) -> List {
    let mut list = List::default();
    let mut start = None;
    let mut note = String::new();
    for line in edl::lines(text) {
        // The caller refuses such a list.
        if list.markers.len() > MARKERS_MAX {
            break;
        }

        let line: &str = &line;
        if let Some(counting) = line.strip_prefix("FCM:") {
            list.is_drop_frame = counting.trim() == "DROP FRAME";
        } else if let Some(record) = record_in(line) {
            start = Some(record.to_owned());
            note.clear();
        } else if let Some((last, tags)) = line.split_once("|C:") {
            note.push_str(last);
            if let Some(start) = start.take() {
                list.markers.extend(marker(&start, &note, tags));
            }
        } else {
            note.extend([line, "\n"]);
        }
    }
    list
}

/// Where the marker begins on the timeline: the third of four timecodes at the end of a line.
fn record_in(line: &str) -> Option<&str> {
    let words: Vec<&str> = line.split_whitespace().collect();
    let (head, timecodes) = words.split_at_checked(words.len().checked_sub(4)?)?;
    let is_event = head.first()?.parse::<u32>().is_ok();
    let are_timecodes = timecodes.iter().all(|word| is_timecode(word));
    (is_event && are_timecodes).then_some(timecodes[2])
}

/// Builds the marker at timecode `start`. `tags` is the rest of its line, from the colour onwards.
fn marker(start: &str, note: &str, tags: &str) -> Option<Marker> {
    let (name_of_colour, rest) = tags.split_once("|M:")?;
    let (name, length) = rest.rsplit_once("|D:").unwrap_or((rest, "1"));
    let name_of_colour = name_of_colour.trim();
    let plain = name_of_colour.strip_prefix("ResolveColor");
    Some(Marker {
        text: joined(name, note),
        author: String::new(),
        colour: colour(plain.unwrap_or(name_of_colour)),
        at: MarkerPosition::Timecode {
            start: start.to_owned(),
            length: Length::Frames(length.trim().parse().unwrap_or(1)),
        },
    })
}
