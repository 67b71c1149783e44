//! Pure: writes a video's markers in the format that Media Composer's Markers window imports.
//!
//! Each marker is one line with tab-separated author, timecode, track, colour, text and length in
//! frames.

use std::fmt::Write as _;

use super::{Error, Named, edl, timeline_markers};

/// Placeholder for a missing author, because the column must not be empty.
const NO_AUTHOR: &str = "Reelmesh";

pub(super) fn write(sources: &[Named<'_>]) -> Result<String, Error> {
    let named = timeline_markers::only(sources)?;
    edl::check_rate(&named.filename, named.clock())?;
    let start = timeline_markers::start(named);
    let mut text = String::new();
    for same in timeline_markers::by_frame(named) {
        let first = &same[0].marker;
        let author = match first.author.as_str() {
            "" => NO_AUTHOR,
            author => author,
        };
        let own = match first.text.as_str() {
            "" => "Marker",
            text => text,
        };
        let others = same[1..]
            .iter()
            .map(|placed| timeline_markers::text_with_author(&placed.marker));
        let texts: Vec<String> = std::iter::once(own.to_owned()).chain(others).collect();
        let _ = writeln!(
            text,
            "{author}\t{}\tV1\t{}\t{}\t{}",
            start.plus(first.frames.start),
            first.colour.as_str(),
            texts.join(" / "),
            first.frames.len(),
        );
    }
    Ok(text)
}
